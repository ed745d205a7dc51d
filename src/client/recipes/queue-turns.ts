/**
 * Lets a job run alone. A job that crashes or blocks its process makes all jobs of that process
 * time out, and they would be delivered together until none had an attempt left. A job that keeps
 * timing out therefore waits for the running jobs, and later ones wait for it.
 *
 * A turn is taken before the claim, so that a job uses no attempt while it waits.
 */
import type { Timer } from '../../base/clock.ts'
import type { Runtime } from './runtime.ts'

/**
 * A job holds up others for at most this many milliseconds. Its handler may never end, or may wait
 * for one of them.
 */
const TURN_MS_MAX = 300_000

export class Turns {
  /** The ends of the turns that are running or waiting. */
  private readonly all = new Set<Promise<void>>()
  private readonly exclusive = new Set<Promise<void>>()

  /** Waits for the earlier turns that exclude this one. Returns the function that ends it. */
  async take(
    runtime: Runtime,
    isAlone: boolean,
    signal: AbortSignal | undefined,
  ): Promise<() => void> {
    const earlier = [...(isAlone ? this.all : this.exclusive)]
    let limit: Timer | undefined
    let end!: () => void
    const over = new Promise<void>((resolve) => {
      end = () => {
        limit?.cancel()
        this.all.delete(over)
        this.exclusive.delete(over)
        resolve()
      }
    })
    this.all.add(over)
    if (isAlone) this.exclusive.add(over)
    try {
      if (earlier.length > 0) await runtime.race(Promise.all(earlier), Infinity, signal)
      limit = runtime.after(TURN_MS_MAX, end)
    } catch (error) {
      end()
      throw error
    }
    return end
  }
}

const TURNS = new WeakMap<object, Turns>()

/** All queues of a client share their turns, since a crash ends the jobs of each. */
export function turnsOf({ connection }: Runtime): Turns {
  return TURNS.getOrInsertComputed(connection, () => new Turns())
}
