/**
 * Truncates conflict explanations to a bounded size, keeping enough of each value to understand the
 * conflict. A client can read the full values by their version timestamps. All explanations in one
 * response share a budget, so a transaction that conflicts on a thousand keys explains every
 * conflict, but each one briefly.
 *
 * The conflict log stores sides truncated to `SIDE_BOUNDS`, so changing those bounds or the
 * truncation requires a new evaluation version.
 */
import { typeOf } from './types/index.ts'
import { valueBytes } from './value-codec.ts'
import type { Value } from './value.ts'
import type { ConflictExplanation, ConflictSide, FieldsDetail, VectorClock } from './version.ts'

/** How much of each side of a conflict to keep. */
export interface SideBounds {
  readonly valueBytes: number
  readonly clockActors: number
}

/** The limits when a response has a single explanation. */
export const SIDE_BOUNDS: SideBounds = { valueBytes: 4096, clockActors: 64 }

/**
 * Approximate budget, in bytes, for all values in one response. The clocks have a second budget of
 * the same size.
 */
const RESPONSE_BYTES = 1024 * 1024
const SIDES = 3
const CLOCK_ENTRY_BYTES = 80
const CLOCK_ACTORS_MIN = 4

/** The limits for each of `count` explanations in one response. */
export function sideBoundsOf(count: number): SideBounds {
  const share = Math.floor(RESPONSE_BYTES / (SIDES * Math.max(1, count)))
  const actors = Math.max(CLOCK_ACTORS_MIN, Math.floor(share / CLOCK_ENTRY_BYTES))
  return {
    valueBytes: Math.min(SIDE_BOUNDS.valueBytes, share),
    clockActors: Math.min(SIDE_BOUNDS.clockActors, actors),
  }
}

/** Returns `explanation` itself if it is small enough. */
export function truncateExplanation(
  explanation: ConflictExplanation,
  bounds: SideBounds,
): ConflictExplanation {
  const base = explanation.base && truncateSide(explanation.base, bounds)
  const theirs = explanation.theirs && truncateSide(explanation.theirs, bounds)
  const mine = truncateSide(explanation.mine, bounds)
  const isWhole =
    base === explanation.base && theirs === explanation.theirs && mine === explanation.mine
  const truncated = isWhole ? explanation : { ...explanation, base, theirs, mine }
  const { detail } = explanation
  // A merge already limits the fields to what one explanation alone may have.
  if (detail?.kind !== 'fields' || bounds.valueBytes >= SIDE_BOUNDS.valueBytes) return truncated
  return { ...truncated, detail: truncateFields(detail, SIDES * bounds.valueBytes) }
}

/** Keeps the first field, and as many more as fit in `limit` bytes. */
function truncateFields(detail: FieldsDetail, limit: number): FieldsDetail {
  let bytes = 0
  const fields = detail.fields.filter(({ path, base, theirs, mine }, index) => {
    bytes += path.length
    for (const side of [base, theirs, mine]) bytes += side?.value.length ?? 0
    return index === 0 || bytes <= limit
  })
  return { ...detail, fields }
}

/** Returns `side` itself if it is small enough. */
export function truncateSide(side: ConflictSide, bounds: SideBounds): ConflictSide {
  const value = side.value && truncateValue(side.value, bounds.valueBytes)
  const clock = truncateClock(side.clock, bounds.clockActors)
  return value === side.value && clock === side.clock
    ? side
    : { ...side, value, clock, truncated: true }
}

/** Keeps the `limit` newest events of a clock. */
function truncateClock(clock: VectorClock, limit: number): VectorClock {
  const { actors, counters, dropped } = clock
  if (actors.length <= limit) return clock
  const newest = actors
    .map((_, at) => at)
    .sort((a, b) => counters[b]! - counters[a]! || a - b)
    .slice(0, limit)
    .sort((a, b) => a - b)
  return {
    actors: newest.map((at) => actors[at]!),
    counters: newest.map((at) => counters[at]!),
    dropped,
  }
}

/** Returns `value` itself if it is small enough, otherwise the longest prefix that fits. */
export function truncateValue(value: Value, limit: number): Value {
  return valueBytes(value) <= limit ? value : typeOf(value).truncate(value, limit)
}
