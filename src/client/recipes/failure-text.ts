/** Describes what a program has thrown, for a dead letter or a warning. */
import { inspect } from 'node:util'

/** How many levels of causes are followed, and how many errors of one aggregate. */
const DEPTH_MAX = 3
const PARTS_MAX = 5

/** Never throws, whatever getters, proxies or cycles the value has. */
export function failureText(thrown: unknown, depth = 0): string {
  try {
    return textOf(thrown, depth)
  } catch {
    return 'a thrown value that cannot be read'
  }
}

function textOf(thrown: unknown, depth: number): string {
  if (typeof thrown === 'string') return thrown || 'an empty string was thrown'
  const fields = Object(thrown) as Record<string, unknown>
  const { message, code, name, stack, cause, errors } = fields
  // Errors of another realm fail `instanceof`.
  const isError = typeof stack === 'string' || thrown instanceof Error
  if (!isText(message) && !isError) return shown(thrown)
  const head = [message || undefined, code, name].find((part) => part !== undefined)
  const text = isText(head) ? head : shown(head)
  if (depth >= DEPTH_MAX) return text
  // A failed `fetch` or connection gives its reason only here.
  const inner = [...(Array.isArray(errors) ? (errors as unknown[]).slice(0, PARTS_MAX) : []), cause]
  const reasons = inner
    .filter((part) => part !== undefined)
    .map((part) => failureText(part, depth + 1))
    .filter((reason) => !text.includes(reason))
  return reasons.length === 0 ? text : `${text}: ${[...new Set(reasons)].join('; ')}`
}

function isText(value: unknown): value is string {
  return typeof value === 'string' && value !== ''
}

function shown(value: unknown): string {
  return inspect(value, { breakLength: Infinity })
}
