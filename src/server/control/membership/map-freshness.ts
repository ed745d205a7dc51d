/**
 * Tracks whether this node's cluster map is fresh enough for its replicas to take part in
 * elections. While a node was offline, one of its shards may have been declared lost and replaced;
 * electing a leader for the old shard would cause a split brain. A node that was offline for
 * `nodeDownAfter` therefore stays out of elections until it has a current map. Other nodes consider
 * it down only after that time, and it starts counting earlier than they do.
 *
 * A node that was not offline continues when placement is unavailable: reads and writes do not
 * depend on placement.
 *
 * A long suspend of the machine is visible only as a forward step of the wall clock, which could
 * also be a clock adjustment. An adjustment must not cause elections, so the map is at first only
 * _in doubt_: leaders stay, but defer requests until placement responds.
 */
import type { Clock } from '../../../base/clock.ts'
import { SuspendDetector } from '../../../base/suspend-detector.ts'

/**
 * Interval at which the time of the last confirmation is persisted. After a restart, the node
 * overestimates its time offline by up to this much.
 */
const SAVE_INTERVAL_MS = 30_000
/** If placement has not confirmed a map in doubt within this time, the node counts as offline. */
const DOUBT_MS_MAX = 5_000

export interface MapFreshnessOptions {
  /** The machine's own clock, not cluster time. */
  readonly clock: Clock
  readonly downAfterMs: number
  /** The persisted time at which the map was last known to be current, in Unix milliseconds. */
  readonly savedMs: number | undefined
  readonly save: (atMs: number) => void
  /** Called when local replicas must leave elections (false), or may rejoin them (true). */
  readonly changed: (isFresh: boolean) => void
}

export class MapFreshness {
  private readonly options: MapFreshnessOptions
  /** Monotonic milliseconds at which the map was last known to be current. */
  private currentMs: number
  private lastSavedMs = -Infinity
  private lastTickMs: number
  private isFresh = true
  private readonly suspends: SuspendDetector
  /** The part of the detector's `missedMs` that `currentMs` accounts for. */
  private missedMs = 0
  /** Monotonic time since which the map is in doubt; undefined if it is not. */
  private doubtSinceMs: number | undefined

  constructor(options: MapFreshnessOptions) {
    this.options = options
    const { clock, savedMs } = options
    this.suspends = new SuspendDetector(clock)
    const nowMs = clock.wallMicros() / 1000
    const offlineMs = nowMs - (savedMs ?? nowMs)
    this.lastTickMs = clock.monotonicMs()
    // If the clock was set back, the time offline is unknown.
    this.currentMs = offlineMs < 0 ? -Infinity : this.lastTickMs - offlineMs
  }

  /** Call at startup if the node has replicas from an earlier run. */
  checkAtStartup(): void {
    // Without a persisted time, the time offline is unknown.
    if (this.options.savedMs === undefined) this.currentMs = -Infinity
    if (this.mayBeDeclaredDown(this.options.clock.monotonicMs())) this.setFresh(false)
  }

  /** Reads the clocks, so the result is correct from the first request after a resume. */
  isInDoubt(): boolean {
    this.detectSuspend()
    return this.doubtSinceMs !== undefined
  }

  /** Call at every tick, before leaders act: the process may have been paused for a long time. */
  tick(): void {
    this.detectSuspend()
    const nowMs = this.options.clock.monotonicMs()
    if (nowMs - (this.doubtSinceMs ?? nowMs) >= DOUBT_MS_MAX) this.setFresh(false)
    const hasPaused = nowMs - this.lastTickMs >= this.options.downAfterMs / 2
    if (hasPaused && this.mayBeDeclaredDown(nowMs)) this.setFresh(false)
    this.lastTickMs = nowMs
  }

  /** Records the placement leader's response to a status report that was sent `ageMs` ago. */
  recordResponse(isCurrent: boolean, ageMs: number): void {
    const { clock, save } = this.options
    const isInDoubt = this.isInDoubt()
    const nowMs = clock.monotonicMs()
    if (!isCurrent) {
      if (!isInDoubt && this.mayBeDeclaredDown(nowMs)) this.setFresh(false)
      return
    }
    // The process may have been paused while the response sat in a buffer.
    if (ageMs >= this.options.downAfterMs) return
    this.currentMs = nowMs - ageMs
    this.setFresh(true)
    if (nowMs - this.lastSavedMs < SAVE_INTERVAL_MS) return
    this.lastSavedMs = nowMs
    save(Math.floor(clock.wallMicros() / 1000 - ageMs))
  }

  private detectSuspend(): void {
    const stepMs = this.suspends.missedMs - this.missedMs
    if (stepMs <= 0) return
    const { clock, downAfterMs } = this.options
    const nowMs = clock.monotonicMs()
    this.missedMs += stepMs
    this.currentMs -= stepMs
    if (this.isFresh && stepMs >= downAfterMs / 2 && this.mayBeDeclaredDown(nowMs))
      this.doubtSinceMs ??= nowMs
  }

  private mayBeDeclaredDown(nowMs: number): boolean {
    return nowMs - this.currentMs >= this.options.downAfterMs
  }

  private setFresh(isFresh: boolean): void {
    this.doubtSinceMs = undefined
    if (isFresh === this.isFresh) return
    this.isFresh = isFresh
    this.options.changed(isFresh)
  }
}
