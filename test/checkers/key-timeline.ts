/**
 * One key's operations, arranged for the search: the responses in time order, each with the
 * operations in flight at that moment. Only a response can refute an order, so the search advances
 * from one response to the next.
 */
import { groupBy } from './group-by.ts'
import type { Operation } from './history.ts'
import type { Model, Seen } from './model.ts'

/** An operation that may have taken effect, numbered by start time. */
export interface Placeable<Call, Response> {
  readonly number: number
  readonly operation: Operation<Call, Response>
  readonly seen: Seen<Response>
  readonly isWithoutEffect: boolean
  readonly isOverwrite: boolean
}

/** The arrival of a known response. */
interface Completion {
  /** The operation that completes, and so must have taken effect by now. */
  readonly due: number
  /** In-flight operations with a known response, `due` first. */
  readonly open: readonly number[]
  /** Number of operations with an unknown outcome that have started. */
  readonly unknownCount: number
}

export interface KeyTimeline<Call, Response> {
  readonly placeables: readonly Placeable<Call, Response>[]
  readonly completions: readonly Completion[]
  /** Operations with an unknown outcome, by start time. */
  readonly unknown: readonly number[]
  /** Operations with an unknown outcome, grouped by identical call; each group by start time. */
  readonly unknownGroups: readonly (readonly number[])[]
}

/**
 * Omits failed operations and reads with an unknown outcome, which constrain nothing. A start sorts
 * before an end with the same time, so the two operations count as concurrent.
 */
export function keyTimeline<State, Call, Response>(
  model: Model<State, Call, Response>,
  operations: readonly Operation<Call, Response>[],
): KeyTimeline<Call, Response> {
  const placeables = operations
    .flatMap((operation) => {
      const { outcome } = operation
      if (outcome.type === 'fail') return []
      const isWithoutEffect = model.isWithoutEffect(operation.call, outcome)
      if (outcome.type === 'info' && isWithoutEffect) return []
      const isOverwrite = model.isOverwrite(operation.call, outcome)
      return [{ operation, seen: outcome, isWithoutEffect, isOverwrite }]
    })
    .sort((one, other) => one.operation.start - other.operation.start)
    .map((placeable, number) => ({ number, ...placeable }))
  const byEnd = placeables
    .filter(({ seen }) => seen.type === 'ok')
    .sort((one, other) => one.operation.end - other.operation.end)
  const unknown: number[] = []
  const completions: Completion[] = []
  let open: number[] = []
  let started = 0
  for (const { number: due, operation } of byEnd) {
    for (; started < placeables.length; started++) {
      const next = placeables[started]!
      if (next.operation.start > operation.end) break
      ;(next.seen.type === 'ok' ? open : unknown).push(started)
    }
    const others = open.filter((number) => number !== due)
    completions.push({ due, open: [due, ...others], unknownCount: unknown.length })
    open = others
  }
  const unknownGroups = [
    ...groupBy(unknown, (number) => askedText(placeables[number]!.operation.call)).values(),
  ]
  return { placeables, completions, unknown, unknownGroups }
}

function askedText(call: unknown): string {
  return JSON.stringify(call, (_, value: unknown) =>
    typeof value === 'bigint' ? { bigint: String(value) } : value,
  )
}
