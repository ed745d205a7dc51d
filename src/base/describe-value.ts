/** Safe formatting of untrusted values in error messages. */
import { quoted } from './printable.ts'
import { truncated } from './text.ts'

/**
 * Describes a value of unknown type for an error message: a primitive by its value (long strings
 * are truncated), anything else by its kind. Never throws, unlike `String(value)` on an object
 * whose `toString` is not a function, which JSON input can contain.
 */
export function describeValue(value: unknown): string {
  switch (typeof value) {
    case 'string':
      return truncated(value, TEXT_MAX)
    case 'number':
    case 'boolean':
    case 'bigint':
    case 'undefined':
      return String(value)
    default:
      if (value === null) return 'null'
      return Array.isArray(value) ? 'a list' : 'an object'
  }
}

/** Like `describeValue`, but tells `2`, `2n` and `"2"` apart. */
export function describeTyped(value: unknown): string {
  if (typeof value === 'bigint') return `${value}n`
  return typeof value === 'string' ? quoted(describeValue(value)) : describeValue(value)
}

const TEXT_MAX = 80
