/**
 * Keeps a node near its memory limit. Caches, tables and buffers each have a share of the limit
 * (config/memory.ts), but the process also uses memory that they do not count: garbage,
 * fragmentation and bursts of large requests. While the resident size exceeds the limit, each check
 * halves the caches. If that is not enough, it halves all pools of the intake, so that requests
 * wait or fail with `OVERLOADED`. They never reach zero, because a node that rejects everything
 * could not recover.
 *
 * Both limits are restored step by step, more slowly than they were lowered.
 */
import { assert } from '../../base/assert.ts'

/** A cache or a budget whose limit can be lowered temporarily. */
export interface MemoryConsumer {
  /** Sets the limit to `share` of the configured one: above 0, at most 1. */
  limitTo(share: number): void
}

const CACHE_STEPS = 3
const REQUEST_STEPS = 3
/** Hysteresis: a limit is raised only while usage is below this fraction of the memory limit. */
const LOW_USAGE_RATIO = 0.9
/** Number of consecutive checks with low usage after which one step is undone. */
const LOW_USAGE_CHECKS = 6

export class MemoryLimiter {
  private readonly limitBytes: number
  private readonly caches: readonly MemoryConsumer[]
  private readonly requests: readonly MemoryConsumer[]
  private steps = 0
  private lowUsageChecks = 0

  constructor(
    limitBytes: number,
    caches: readonly MemoryConsumer[],
    requests: readonly MemoryConsumer[],
  ) {
    assert(limitBytes > 0, () => `the memory limit must be positive, not ${limitBytes}`)
    this.limitBytes = limitBytes
    this.caches = caches
    this.requests = requests
  }

  /** Whether any limit is currently lowered. */
  get isUnderPressure(): boolean {
    return this.steps > 0
  }

  /** Adjusts the limits to the current resident size. Call at regular intervals. */
  update(bytes: number): void {
    if (bytes > this.limitBytes) {
      this.lowUsageChecks = 0
      this.stepTo(Math.min(this.steps + 1, CACHE_STEPS + REQUEST_STEPS))
    } else if (bytes < this.limitBytes * LOW_USAGE_RATIO && this.steps > 0) {
      this.lowUsageChecks++
      if (this.lowUsageChecks < LOW_USAGE_CHECKS) return
      this.lowUsageChecks = 0
      this.stepTo(this.steps - 1)
    } else this.lowUsageChecks = 0
  }

  private stepTo(steps: number): void {
    if (steps === this.steps) return
    this.steps = steps
    const cacheSteps = Math.min(steps, CACHE_STEPS)
    for (const cache of this.caches) cache.limitTo(2 ** -cacheSteps)
    for (const requests of this.requests) requests.limitTo(2 ** (cacheSteps - steps))
  }
}
