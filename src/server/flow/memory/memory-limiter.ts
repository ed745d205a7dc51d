/**
 * Keeps a node within its memory limit. Caches, tables and pools each have a share of the limit
 * (config/memory.ts), but the process also uses memory that they do not count: garbage,
 * fragmentation and copies of large messages. These grow with the bytes in transit, so the limiter
 * keeps a multiple of those free, and thus acts before the limit is reached.
 *
 * Its first steps halve the caches. The next ones halve the pools, so that requests wait or fail
 * with `OVERLOADED`. They never reach zero, because a node that rejects everything could not
 * recover.
 */

/** Sets a limit to `share` of the configured one: above 0, at most 1. */
type LimitTo = (share: number) => void

const CACHE_STEPS = 3
const POOL_STEPS = 3
/** The bytes to keep free for each byte in transit. */
const HEADROOM_FACTOR = 3
/** An excess takes one step at once for each such fraction of the limit. */
const EXCESS_PER_STEP = 1 / 32
/** An excess that lasts for this many milliseconds takes another step. */
const STEP_MS = 1_000
/** Hysteresis: a step is undone only while usage is below this fraction of the limit. */
const LOW_USAGE_RATIO = 0.9
/** Milliseconds of low usage after which a step of the caches is undone. Pools need `STEP_MS`. */
const CACHE_RECOVERY_MS = 6_000

export class MemoryLimiter {
  private readonly limitBytes: number
  private readonly limitCaches: LimitTo
  private readonly limitPools: LimitTo
  private steps = 0
  private steppedMs = -Infinity
  private lowSinceMs = 0
  private cacheShareMax = 1

  constructor(limitBytes: number, limitCaches: LimitTo, limitPools: LimitTo) {
    this.limitBytes = limitBytes
    this.limitCaches = limitCaches
    this.limitPools = limitPools
  }

  /** Whether any limit is currently lowered. */
  get isUnderPressure(): boolean {
    return this.steps > 0
  }

  /** Takes `share` of the caches' budget for another use, as far as the caches can shrink. */
  reserve(share: number): void {
    const cacheShareMax = Math.max(2 ** -CACHE_STEPS, 1 - share)
    if (cacheShareMax === this.cacheShareMax) return
    this.cacheShareMax = cacheShareMax
    this.limitCaches(this.cacheShare)
  }

  private get cacheShare(): number {
    return Math.min(this.cacheShareMax, 2 ** -Math.min(this.steps, CACHE_STEPS))
  }

  update(residentBytes: number, bytesInTransit: number, nowMs: number): void {
    const { steps } = this
    const usage = (residentBytes + HEADROOM_FACTOR * bytesInTransit) / this.limitBytes
    if (usage >= LOW_USAGE_RATIO) this.lowSinceMs = nowMs
    if (usage > 1) {
      const least = nowMs - this.steppedMs >= STEP_MS ? steps + 1 : steps
      this.stepTo(Math.max(least, Math.ceil((usage - 1) / EXCESS_PER_STEP)), nowMs)
    } else if (nowMs - this.lowSinceMs >= (steps > CACHE_STEPS ? STEP_MS : CACHE_RECOVERY_MS))
      this.stepTo(steps - 1, nowMs)
  }

  private stepTo(wanted: number, nowMs: number): void {
    const steps = Math.max(0, Math.min(wanted, CACHE_STEPS + POOL_STEPS))
    if (steps === this.steps) return
    this.steps = steps
    this.steppedMs = this.lowSinceMs = nowMs
    this.limitCaches(this.cacheShare)
    this.limitPools(2 ** Math.min(0, CACHE_STEPS - steps))
  }
}
