/** Vector clocks for applications: reads them from contexts and conflicts, and compares them. */
import { types } from 'node:util'
import { describeTyped } from '../../base/describe-value.ts'
import { invalid } from '../../base/errors.ts'
import type { wire } from '../../net/wire/protobuf.ts'
import { hasSeen } from '../../versions/compare.ts'
import { peekContext } from '../../versions/context.ts'
import { clockProblem, clocksEqual, dropThrough } from '../../versions/vector-clock.ts'
import type { VectorClock as SortedClock } from '../../versions/version.ts'
import type { ConflictSide } from './conflicts.ts'

/** The writes to one key that a version has seen. */
export interface VectorClock {
  /**
   * The time of each actor's newest write, in microseconds since 1970. An offline session writes as
   * its `actor`. All other writes share the store's entry, whose name starts with `@`.
   */
  readonly counters: Readonly<Record<string, number>>
  /** Entries up to this counter have been pruned; 0 if the clock is complete. */
  readonly dropped: number
}

/**
 * How one clock relates to another.
 *
 * - `before`: the second has seen every write of the first, and more.
 * - `after`: the first has seen every write of the second, and more.
 * - `equal`: the clocks are the same.
 * - `concurrent`: each has seen a write that the other has not.
 * - `unknown`: the order depends on entries that were pruned.
 */
export type ClockOrder = 'before' | 'after' | 'equal' | 'concurrent' | 'unknown'

/** A node that truncates a side of a conflict keeps at least this many entries, the newest ones. */
const TRUNCATED_ACTORS_MIN = 4

/**
 * Returns the vector clock of a `context`, or of a side of a conflict. It sends no request. Entries
 * that a `truncated` side may have lost count as pruned.
 * @throws `INVALID_ARGUMENT` if the argument is neither.
 */
export function clockOf(source: Uint8Array | ConflictSide): VectorClock {
  const clock = types.isUint8Array(source) ? peekContext(source)?.clock : clockOfSide(source)
  if (clock === undefined) {
    throw invalid(
      `clockOf takes the "context" of a read or write, or a side of a conflict such as "theirs", not ${describeTyped(source)}`,
    )
  }
  const entries = clock.actors.map((actor, at) => [actor, clock.counters[at]!] as const)
  return { counters: Object.fromEntries(entries), dropped: clock.dropped }
}

/**
 * Compares two clocks of the same key, as the server does to detect a conflict. `before` means that
 * `a` is before `b`.
 * @throws `INVALID_ARGUMENT` if an argument is not a clock.
 */
export function compareClocks(a: VectorClock, b: VectorClock): ClockOrder {
  const [first, second] = [checked(a), checked(b)]
  if (clocksEqual(first, second)) return 'equal'
  const [firstSeen, secondSeen] = [isSeenBy(first, second), isSeenBy(second, first)]
  if (firstSeen === 'yes') return 'before'
  if (secondSeen === 'yes') return 'after'
  return firstSeen === 'no' && secondSeen === 'no' ? 'concurrent' : 'unknown'
}

/** Whether `other` has seen every write of `clock`, including those that were pruned from it. */
function isSeenBy(clock: SortedClock, other: SortedClock): 'yes' | 'no' | 'unknown' {
  // The server takes further pruning as proof of a later write, but truncation is no such proof.
  const seen = hasSeen(other, { ...clock, dropped: 0 })
  return seen === 'yes' && clock.dropped > 0 ? 'unknown' : seen
}

export function decodeClock({ counters, dropped }: wire.VectorClock.$Properties): VectorClock {
  return { counters: { ...counters }, dropped: dropped ?? 0 }
}

/** The form of a clock that src/versions works with. */
function sortedClock({ counters, dropped }: VectorClock): SortedClock {
  const actors = Object.keys(counters).sort()
  return { actors, counters: actors.map((actor) => counters[actor]!), dropped }
}

function clockOfSide(side: ConflictSide | undefined): SortedClock | undefined {
  const given = { counters: side?.clock, dropped: side?.clockDropped }
  if (!isClock(given)) return undefined
  const clock = sortedClock(given)
  const mayLackEntries = side?.truncated === true && clock.actors.length >= TRUNCATED_ACTORS_MIN
  return mayLackEntries ? dropThrough(clock, Math.min(...clock.counters)) : clock
}

function checked(clock: VectorClock): SortedClock {
  if (isClock(clock)) return sortedClock(clock)
  throw invalid(
    `compareClocks takes clocks from clockOf or history, not ${describeTyped(clock)}; for a side of a conflict, pass clockOf(side)`,
  )
}

function isClock(given: unknown): given is VectorClock {
  const { counters, dropped } = (given ?? {}) as Partial<VectorClock>
  if (Object.prototype.toString.call(counters) !== '[object Object]') return false
  const isCounter = (each: number | undefined): boolean => Number.isSafeInteger(each) && each! >= 0
  const areCounters = [dropped, ...Object.values(counters!)].every(isCounter)
  return areCounters && clockProblem(sortedClock(given as VectorClock)) === undefined
}
