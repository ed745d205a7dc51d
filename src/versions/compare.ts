/**
 * Conflict detection with version vectors: has the writer seen every event of the key's newest
 * version, the head? It has seen the clock of the context that its read returned, and the dots of
 * its own offline edits since then.
 *
 * A phone and a laptop read a key whose clock is {store: 10}, and edit it offline. A write with
 * that context then compares like this:
 *
 * | the head's clock        | own dots      | result                                        |
 * | ----------------------- | ------------- | --------------------------------------------- |
 * | {store: 10}             | phone: 20     | follows: the context is that of the head      |
 * | {store: 10, phone: 20}  | phone: 20, 30 | follows: the phone missed only its own edit   |
 * | {store: 10, phone: 20}  | laptop: 25    | `CONCURRENT`: each has an event of its own    |
 * | {store: 10, phone: 20}  | none          | `STALE`: an online write after an older read  |
 *
 * `compareWithHead` makes this comparison on the server. The SDK's `compareClocks`
 * (client/wire/clocks.ts), which the README calls, runs it in both directions: two clocks are
 * `concurrent` if neither has seen all events of the other.
 *
 * The timestamps of a key's versions increase, and each version's clock dominates all earlier ones.
 * A context with the head's timestamp has therefore seen everything. A context with a lower
 * timestamp has missed a write, unless the only writes it missed are the writer's own offline
 * edits, which its own dots then cover. A context that cannot come from the key's history yields
 * `unknown`.
 *
 * Clocks are bounded, so old entries are pruned. The last section says what that leaves open.
 */
import type { Timestamp } from '../base/ids.ts'
import type { AnyVersion } from './outline.ts'
import type { Context, Dot, UnknownCause } from './version.ts'
import { clocksEqual, counterOf, greatestCounter } from './vector-clock.ts'

export type Comparison =
  /** The writer has missed nothing: the new version succeeds the head, or is the key's first. */
  | { readonly kind: 'follows' }
  | MissedComparison
  | { readonly kind: 'unknown'; readonly cause: UnknownCause }

/** The writer has missed an event, so the write conflicts. */
export interface MissedComparison {
  readonly kind: 'missed'
  readonly relation: 'STALE' | 'CONCURRENT'
  /** If true, trust the context only if its version is in the key's history with the same clock. */
  readonly needsAncestor: boolean
}

/**
 * The events that the writer has seen. The own dots are ascending and above every counter of the
 * context.
 */
export interface Seen {
  readonly context: Context
  readonly actor: string
  readonly ownDots: readonly number[]
  /** See `WriteInput.prunedDots`. */
  readonly prunedDots?: readonly Dot[] | undefined
}

export const FOLLOWS: Comparison = { kind: 'follows' }

/**
 * Compares a write with the key's newest version. The caller has already excluded duplicates and
 * contexts of other incarnations.
 */
export function compareWithHead(seen: Seen, head: AnyVersion): Comparison {
  const { context, ownDots } = seen
  const cause = ownDots.length === 0 ? undefined : ownDotProblem(seen, head)
  if (cause !== undefined) return unknown(cause)
  if (context.timestamp >= head.timestamp) {
    const isHead = context.timestamp === head.timestamp && clocksEqual(context.clock, head.clock)
    return isHead ? FOLLOWS : unknown('AHEAD')
  }
  const excess = excessOf(context, head)
  if (excess === 'certain') return unknown('AHEAD')
  if (ownDots.length === 0) {
    return { kind: 'missed', relation: 'STALE', needsAncestor: excess === 'possible' }
  }
  return coversHead(seen, head)
    ? FOLLOWS
    : { kind: 'missed', relation: 'CONCURRENT', needsAncestor: excess === 'possible' }
}

/**
 * The comparison of version vectors: whether the context and the own dots together cover every
 * event of the head, including those that were pruned from its clock.
 */
function coversHead(seen: Seen, head: AnyVersion): boolean {
  const { actors, counters, dropped } = head.clock
  const { context, prunedDots } = seen
  if (prunedDots === undefined && dropped > context.clock.dropped) return false
  const covers = (actor: string, counter: number): boolean => {
    const own = actor === seen.actor ? seen.ownDots.at(-1)! : 0
    return counter <= Math.max(own, counterOf(context.clock, actor))
  }
  return (
    actors.every((actor, at) => covers(actor, counters[at]!)) &&
    (prunedDots ?? []).every(({ actor, counter }) => covers(actor, counter))
  )
}

/**
 * Compares a write with a key that has no version. If the writer has seen a version, it was either
 * garbage-collected or never existed on this key. An edit made at or before the GC point is not
 * accepted either, because it may have been applied, deleted and collected since.
 */
export function compareWithNothing(seen: Seen, gcPoint: Timestamp): Comparison {
  const { context, ownDots } = seen
  const madeAt = ownDots[0] ?? context.timestamp
  if (gcPoint > 0 && madeAt <= gcPoint) return unknown('COLLECTED')
  if (context.timestamp === 0 && greatestCounter(context.clock) === 0) return FOLLOWS
  return unknown(context.timestamp <= gcPoint ? 'COLLECTED' : 'AHEAD')
}

/**
 * Whether the write was already applied: its last own dot is the actor's newest event on the key.
 * This is checked before any comparison.
 */
export function isDuplicate(head: AnyVersion | undefined, writer: Omit<Seen, 'context'>): boolean {
  return head !== undefined && newestOwnCounter(head, writer) === writer.ownDots.at(-1)
}

/** The counter of the writer's newest event on the key; 0 if none is known. */
export function newestOwnCounter(
  head: AnyVersion,
  { actor, prunedDots }: Omit<Seen, 'context'>,
): number {
  const inClock = counterOf(head.clock, actor)
  return inClock > 0 ? inClock : (prunedDots?.find((dot) => dot.actor === actor)?.counter ?? 0)
}

function unknown(cause: UnknownCause): Comparison {
  return { kind: 'unknown', cause }
}

// ---- contexts and dots that may not fit the key's history ---------------------------------------
//
// Clock pruning leaves three questions open:
//
// - Did the key ever have an event that is in the context but not in the head's clock? The event
//   may belong to a time before the key was deleted and garbage-collected. The caller decides by
//   looking up the context's version in history (`needsAncestor`).
// - Has an own dot been applied before?
// - Has the actor made another event since the context was read?
//
// The record of pruned entries answers the last two (pruned-dots.ts). Without it they yield
// `unknown`, which may reject a harmless write but never accepts a harmful one.

/** Why the own dots cannot be their actor's next events on this key, or undefined if they can. */
function ownDotProblem(seen: Seen, head: AnyVersion): UnknownCause | undefined {
  const { context, actor, ownDots } = seen
  const { clock } = head
  const newest = newestOwnCounter(head, seen)
  const isComplete = seen.prunedDots !== undefined
  if (ownDots.at(-1)! < newest) return 'OWN_DOT_OLD'
  if (!isComplete && ownDots[0]! <= clock.dropped) return 'PRUNED'
  if (newest > 0) {
    const contained = counterOf(context.clock, actor) >= newest || ownDots.includes(newest)
    return contained ? undefined : 'PREVIOUS_DOT_MISSING'
  }
  // The actor's previous event may have been pruned since the context was read.
  return !isComplete && clock.dropped > context.clock.dropped ? 'PRUNED' : undefined
}

/** Whether the context contains an event that the head's clock does not. */
function excessOf(context: Context, head: AnyVersion): 'none' | 'possible' | 'certain' {
  const { actors, counters, dropped } = context.clock
  if (dropped > head.clock.dropped) return 'certain'
  // Events pruned from the context may date from before the key was deleted and collected.
  let excess: 'none' | 'possible' = dropped > 0 ? 'possible' : 'none'
  for (let at = 0; at < actors.length; at++) {
    const known = counterOf(head.clock, actors[at]!)
    if (counters[at]! <= known) continue
    if (known > 0 || counters[at]! > head.clock.dropped) return 'certain'
    excess = 'possible'
  }
  return excess
}
