/**
 * The comparison of vector clocks, which detects conflicts: has the writer seen every event of the
 * key's newest version, the head? It has seen the clock of the context that its read returned.
 *
 * In the README, Ada and Bob fetch the key `door`, whose clock is {store: 10}, and edit it offline:
 *
 * | edit         | the writer's context | the head's clock     | has the writer seen the head? |
 * | ------------ | -------------------- | -------------------- | ----------------------------- |
 * | Ada's, at 20 | {store: 10}          | {store: 10}          | yes: the edit is applied      |
 * | Bob's, at 25 | {store: 10}          | {store: 10, ada: 20} | no: the edit is a conflict    |
 *
 * The conflict shows {store: 10, ada: 20} beside {store: 10, bob: 25}. Neither has seen the other,
 * so they are concurrent. The policy then merges the edits, picks one, or rejects Bob's.
 *
 * `hasSeen` is that comparison. Offline writes make it in evaluate-offline.ts, online writes in
 * `compareWithHead`, and the SDK's `compareClocks` in both directions (client/wire/clocks.ts).
 */
import type { Timestamp } from '../base/ids.ts'
import type { AnyVersion } from './outline.ts'
import type { Context, UnknownCause, VectorClock } from './version.ts'
import { clocksEqual, counterOf, greatestCounter } from './vector-clock.ts'

/**
 * Whether `clock` has seen every event of `other`: whether it has each actor's counter, or a higher
 * one. Clocks are bounded, so the answer is `unknown` if `clock` may have pruned what it lacks.
 */
export function hasSeen(clock: VectorClock, other: VectorClock): 'yes' | 'no' | 'unknown' {
  // Only a write prunes a clock, so `other` has seen a later one.
  if (other.dropped > clock.dropped) return 'no'
  let answer: 'yes' | 'unknown' = 'yes'
  for (let at = 0; at < other.actors.length; at++) {
    const counter = other.counters[at]!
    const known = counterOf(clock, other.actors[at]!)
    if (known >= counter) continue
    if (known > 0 || counter > clock.dropped) return 'no'
    answer = 'unknown'
  }
  return answer
}

export type Comparison =
  /** The writer has missed nothing: the new version succeeds the head, or is the key's first. */
  | { readonly kind: 'follows' }
  /** With `needsAncestor`, trust the context only if history has its version, with its clock. */
  | { readonly kind: 'missed'; readonly needsAncestor: boolean }
  | { readonly kind: 'unknown'; readonly cause: UnknownCause }

export const FOLLOWS: Comparison = { kind: 'follows' }

/**
 * Compares an online write with the head. The head has seen every earlier version of its key, so a
 * context that it has not seen is not from the key's history. An earlier one has missed a write.
 */
export function compareWithHead(context: Context, head: AnyVersion): Comparison {
  if (context.timestamp >= head.timestamp) {
    const isHead = context.timestamp === head.timestamp && clocksEqual(context.clock, head.clock)
    return isHead ? FOLLOWS : unknown('AHEAD')
  }
  const seen = hasSeen(head.clock, context.clock)
  if (seen === 'no') return unknown('AHEAD')
  // A pruned event may date from before the key was deleted and collected.
  return { kind: 'missed', needsAncestor: seen === 'unknown' || context.clock.dropped > 0 }
}

/**
 * Compares an online write with a key that has no version. If the writer has seen a version, it was
 * either garbage-collected or never existed on this key.
 */
export function compareWithNothing(context: Context, gcPoint: Timestamp): Comparison {
  if (gcPoint > 0 && context.timestamp <= gcPoint) return unknown('COLLECTED')
  if (context.timestamp === 0 && greatestCounter(context.clock) === 0) return FOLLOWS
  return unknown(context.timestamp <= gcPoint ? 'COLLECTED' : 'AHEAD')
}

export function unknown(cause: UnknownCause): Comparison {
  return { kind: 'unknown', cause }
}
