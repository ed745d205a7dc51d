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
import type { Clock } from '../../base/clock.ts'
import { SuspendDetector } from '../../base/suspend-detector.ts'

/**
 * Interval at which the time of the last confirmation is persisted. After a restart, the node
 * overestimates its time offline by up to this much.
 */
const KEEP_EVERY_MS = 30_000
/** If placement has not confirmed a map in doubt within this time, the node counts as offline. */
const DOUBT_MS_MAX = 5_000

export interface MapTrustOptions {
  /** The machine's own clock, not cluster time. */
  readonly clock: Clock
  readonly downAfterMs: number
  /** The persisted time at which the map was last known to be current, in Unix milliseconds. */
  readonly keptMs: number | undefined
  readonly keep: (atMs: number) => void
  /** Called when local replicas must leave elections (false), or may rejoin them (true). */
  readonly changed: (trusted: boolean) => void
}

export class MapTrust {
  private readonly options: MapTrustOptions
  /** Monotonic milliseconds at which the map was last known to be current. */
  private currentMs: number
  private lastKeptMs = -Infinity
  private lastTickMs: number
  private trusted = true
  private readonly suspends: SuspendDetector
  /** The part of the detector's `missedMs` that `currentMs` accounts for. */
  private missedMs = 0
  /** Monotonic time since which the map is in doubt; undefined if it is not. */
  private doubtSinceMs: number | undefined

  constructor(options: MapTrustOptions) {
    this.options = options
    const { clock, keptMs } = options
    this.suspends = new SuspendDetector(clock)
    const nowMs = clock.wallMicros() / 1000
    const awayMs = nowMs - (keptMs ?? nowMs)
    this.lastTickMs = clock.monotonicMs()
    // If the clock was set back, the time offline is unknown.
    this.currentMs = awayMs < 0 ? -Infinity : this.lastTickMs - awayMs
  }

  /** Call at startup if the node has replicas from an earlier run. */
  begin(): void {
    // Without a persisted time, the time offline is unknown.
    if (this.options.keptMs === undefined) this.currentMs = -Infinity
    if (this.isAway(this.options.clock.monotonicMs())) this.set(false)
  }

  /** Reads the clocks, so the result is correct from the first request after a resume. */
  isInDoubt(): boolean {
    this.noteSuspend()
    return this.doubtSinceMs !== undefined
  }

  /** Call at every tick, before leaders act: the process may have been paused for a long time. */
  tick(): void {
    this.noteSuspend()
    const nowMs = this.options.clock.monotonicMs()
    if (nowMs - (this.doubtSinceMs ?? nowMs) >= DOUBT_MS_MAX) this.set(false)
    const hasPaused = nowMs - this.lastTickMs >= this.options.downAfterMs / 2
    if (hasPaused && this.isAway(nowMs)) this.set(false)
    this.lastTickMs = nowMs
  }

  /** Records the placement leader's response to a status report that was sent `ageMs` ago. */
  heard(isCurrent: boolean, ageMs: number): void {
    const { clock, keep } = this.options
    const isInDoubt = this.isInDoubt()
    const nowMs = clock.monotonicMs()
    if (!isCurrent) {
      if (!isInDoubt && this.isAway(nowMs)) this.set(false)
      return
    }
    // The process may have been paused while the response sat in a buffer.
    if (ageMs >= this.options.downAfterMs) return
    this.currentMs = nowMs - ageMs
    this.set(true)
    if (nowMs - this.lastKeptMs < KEEP_EVERY_MS) return
    this.lastKeptMs = nowMs
    keep(Math.floor(clock.wallMicros() / 1000 - ageMs))
  }

  private noteSuspend(): void {
    const stepMs = this.suspends.missedMs - this.missedMs
    if (stepMs <= 0) return
    const { clock, downAfterMs } = this.options
    const nowMs = clock.monotonicMs()
    this.missedMs += stepMs
    this.currentMs -= stepMs
    if (this.trusted && stepMs >= downAfterMs / 2 && this.isAway(nowMs)) this.doubtSinceMs ??= nowMs
  }

  private isAway(nowMs: number): boolean {
    return nowMs - this.currentMs >= this.options.downAfterMs
  }

  private set(trusted: boolean): void {
    this.doubtSinceMs = undefined
    if (trusted === this.trusted) return
    this.trusted = trusted
    this.options.changed(trusted)
  }
}
