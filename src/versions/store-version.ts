/**
 * Creates versions whose dot belongs to the store's actor. The dot's counter is the write
 * timestamp, so counters never restart, even after a key is deleted and collected. If an offline
 * edit has put a higher counter into the key's clock (even one that has since been pruned), the
 * counter is one above the clock's greatest.
 */
import { assert } from '../base/assert.ts'
import type { Timestamp } from '../base/ids.ts'
import { storeActor } from './actor.ts'
import { StoreEvent } from './store-event.ts'
import type { Value } from './value.ts'
import { advanceClock, greatestCounter } from './vector-clock.ts'
import type { Dot, VectorClock, Version } from './version.ts'

/** The store's next dot on a key with `clock`. */
export function nextStoreDot(
  clock: VectorClock,
  writeTimestamp: Timestamp,
  incarnation: string,
): Dot {
  const counter = Math.max(writeTimestamp, greatestCounter(clock) + 1)
  return { actor: storeActor(incarnation), counter }
}

/**
 * Creates the version that adds one event of the store to `clock`, which is undefined if the key
 * has no version yet.
 */
export function storeVersion(
  clock: VectorClock | undefined,
  writeTimestamp: Timestamp,
  incarnation: string,
  author: string,
  expiry: Timestamp,
  value: Value | undefined,
): Version {
  const store = storeActor(incarnation)
  if (clock === undefined || (clock instanceof StoreEvent && clock.actor === store)) {
    const counter =
      clock === undefined ? writeTimestamp : Math.max(writeTimestamp, clock.counter + 1)
    const event = new StoreEvent(store, counter)
    return { timestamp: writeTimestamp, clock: event, dot: event, author, expiry, value }
  }
  const dot = nextStoreDot(clock, writeTimestamp, incarnation)
  const next = advanceClock(clock, dot.actor, dot.counter)
  return { timestamp: writeTimestamp, clock: next, dot, author, expiry, value }
}

/**
 * Moves a transaction's version from its prepare timestamp to the commit timestamp `at`. If the
 * version's dot is the store's, the dot moves to `at` too. Other dots stay unchanged.
 * @param at must not be below the version's timestamp
 */
export function redateVersion(
  version: Version,
  at: Timestamp,
  storeDot: boolean,
  incarnation: string,
): Version {
  const { clock, dot, author, expiry, value } = version
  assert(
    at >= version.timestamp,
    () => `commit timestamp ${at} is below the version's timestamp ${version.timestamp}`,
  )
  // The dot is above every other counter in the clock, so a dot created now would have the greater
  // of its counter and `at`.
  if (!storeDot || at <= dot.counter) return { timestamp: at, clock, dot, author, expiry, value }
  assert(dot.actor === storeActor(incarnation), () => `dot of ${dot.actor} is not the store's`)
  if (clock instanceof StoreEvent) {
    const event = new StoreEvent(dot.actor, at)
    return { timestamp: at, clock: event, dot: event, author, expiry, value }
  }
  const moved = { actor: dot.actor, counter: at }
  const advanced = advanceClock(clock, dot.actor, at)
  return { timestamp: at, clock: advanced, dot: moved, author, expiry, value }
}
