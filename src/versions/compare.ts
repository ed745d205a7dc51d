/**
 * Conflict detection with version vectors: has the writer seen every event of the key's newest
 * version, the head? It has seen the clock of the context that its read returned.
 */
import type { Timestamp } from '../base/ids.ts'
import type { Context, UnknownCause, Version } from './version.ts'
import { clocksEqual, counterOf, greatestCounter } from './vector-clock.ts'

export type Comparison =
  /** The writer has missed nothing: the new version succeeds the head, or is the key's first. */
  | { readonly kind: 'follows' }
  /** With `needsAncestor`, trust the context only if history has its version, with its clock. */
  | { readonly kind: 'missed'; readonly needsAncestor: boolean }
  | { readonly kind: 'unknown'; readonly cause: UnknownCause }

export const FOLLOWS: Comparison = { kind: 'follows' }

/**
 * Compares an online write with the head. The timestamps of a key's versions increase, so a context
 * with a lower one has missed a write, provided that it comes from the key's history.
 */
export function compareWithHead(context: Context, head: Version): Comparison {
  if (context.timestamp >= head.timestamp) {
    const isHead = context.timestamp === head.timestamp && clocksEqual(context.clock, head.clock)
    return isHead ? FOLLOWS : unknown('AHEAD')
  }
  const excess = excessOf(context, head)
  if (excess === 'certain') return unknown('AHEAD')
  return { kind: 'missed', needsAncestor: excess === 'possible' }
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

/** Whether the context contains an event that the head's clock does not. */
function excessOf(context: Context, head: Version): 'none' | 'possible' | 'certain' {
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
