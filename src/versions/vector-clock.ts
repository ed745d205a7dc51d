/**
 * Version vectors with pruning. A clock records the events that a version has seen, as the greatest
 * counter of each actor.
 *
 * Counters are hybrid timestamps and never restart. A clock has a bounded number of entries. Beyond
 * the bound, the entries with the smallest counters are pruned, and `dropped` is the greatest
 * counter among them. A clock therefore has complete information about events above `dropped` and
 * none about the rest. Invariants: actors are unique and sorted, and every counter is above
 * `dropped`. `clockProblem` checks them on decoded input.
 *
 * All functions are pure, and clocks share unchanged arrays.
 */
import { assert } from '../base/assert.ts'
import type { Dot, VectorClock } from './version.ts'
import { compareActors, isStoreActor } from './actor.ts'

export const EMPTY_CLOCK: VectorClock = { actors: [], counters: [], dropped: 0 }

/** The greatest counter of `actor`; 0 if the clock has none. */
export function counterOf(clock: VectorClock, actor: string): number {
  const at = clock.actors.indexOf(actor)
  return at < 0 ? 0 : clock.counters[at]!
}

/** The greatest counter in the clock, dropped ones included; 0 for the empty clock. */
export function greatestCounter(clock: VectorClock): number {
  let greatest = clock.dropped
  for (const counter of clock.counters) if (counter > greatest) greatest = counter
  return greatest
}

/** The counter of an offline edit that `clock` has and `before` lacks, if there is one. */
export function offlineCounterSince(clock: VectorClock, before: VectorClock): number | undefined {
  return clock.counters.find((counter, at) => {
    const actor = clock.actors[at]!
    return !isStoreActor(actor) && counter > counterOf(before, actor)
  })
}

/** The clock after the event `(actor, counter)`, which must be new to it. */
export function advanceClock(clock: VectorClock, actor: string, counter: number): VectorClock {
  const { actors, counters, dropped } = clock
  const at = actors.indexOf(actor)
  if (at >= 0) {
    assert(
      counter > counters[at]!,
      () => `counter ${counter} of ${actor} is not above ${counters[at]!}`,
    )
    return { actors, counters: counters.with(at, counter), dropped }
  }
  assert(counter > dropped, () => `counter ${counter} of ${actor} is not above dropped ${dropped}`)
  let place = 0
  while (place < actors.length && actors[place]! < actor) place++
  return {
    actors: actors.toSpliced(place, 0, actor),
    counters: counters.toSpliced(place, 0, counter),
    dropped,
  }
}

/**
 * Prunes the clock to at most `limit` (≥ 2) entries. One entry is reserved for the store, so that
 * its next event always fits. Drops the entries with the smallest counters, including all ties.
 */
export function pruneClock(clock: VectorClock, limit: number, store: string): VectorClock {
  assert(limit >= 2, () => `the clock limit must be at least two actors, not ${limit}`)
  const { actors, counters } = clock
  if (actors.length < limit) return clock
  const named = counters.filter((_, at) => actors[at] !== store).sort((a, b) => a - b)
  const excess = named.length - (limit - 1)
  return excess <= 0 ? clock : dropThrough(clock, named[excess - 1]!)
}

/** The clock without the entries at or below `counter`, which must be above its `dropped`. */
export function dropThrough(clock: VectorClock, counter: number): VectorClock {
  const kept = (_: unknown, at: number): boolean => clock.counters[at]! > counter
  return {
    actors: clock.actors.filter(kept),
    counters: clock.counters.filter(kept),
    dropped: counter,
  }
}

export function clocksEqual(a: VectorClock, b: VectorClock): boolean {
  if (a === b) return true
  if (a.actors.length !== b.actors.length || a.dropped !== b.dropped) return false
  for (let at = 0; at < a.actors.length; at++) {
    if (a.counters[at] !== b.counters[at] || a.actors[at] !== b.actors[at]) return false
  }
  return true
}

/**
 * The total order of events: by counter, then by the actor's bytes. The version with the greater
 * dot is called the *higher* version.
 */
export function compareDots(a: Dot, b: Dot): number {
  return a.counter - b.counter || compareActors(a.actor, b.actor)
}

/** The invariant that a clock violates, as a phrase, or undefined if it is valid. */
export function clockProblem(clock: VectorClock): string | undefined {
  const { actors, counters, dropped } = clock
  for (let at = 0; at < actors.length; at++) {
    if (counters[at]! <= dropped) return `counter ${counters[at]!} is not above dropped ${dropped}`
    if (at > 0 && actors[at - 1]! >= actors[at]!) return `actors are not sorted at ${at}`
  }
  return undefined
}
