/**
 * A single event of the store's actor. In nearly every version it is both the dot and the only
 * event in the clock, so one object implements both interfaces. This saves memory: the cache holds
 * hundreds of thousands of heads, and a separate dot and clock would take four objects for one
 * number.
 */
import type { Dot, VectorClock } from './version.ts'

export class StoreEvent implements VectorClock, Dot {
  /** The store's actor for the shard's incarnation. */
  readonly actor: string
  readonly counter: number
  readonly dropped = 0

  constructor(actor: string, counter: number) {
    this.actor = actor
    this.counter = counter
  }

  get actors(): readonly string[] {
    return [this.actor]
  }

  get counters(): readonly number[] {
    return [this.counter]
  }
}
