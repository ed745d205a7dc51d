/**
 * Whether replicas here may go by the map that this node has (docs/design/06-placement.md "Lost
 * majority"). While a node was away, a shard may have been given up and another one put in its
 * place. So a node that comes back after `nodeDownAfter` elects no leaders until it has a map that
 * is current. Others only count a node as lost after this time, and it counts from earlier on.
 *
 * A node that was not away goes on while placement is silent: reads and writes do not need
 * placement.
 *
 * A long suspend of the machine shows only as a forward step of the wall clock, which may also have
 * been set. That must cost no elections, so the map is first only _in doubt_: leaders stay, but
 * hold back requests until placement responds.
 */
import type { Clock } from '../../base/clock.ts'
import { SuspendDetector } from '../../base/suspend-detector.ts'

/** How often the time is kept. A node that stops in between counts as away for longer. */
const KEEP_EVERY_MS = 30_000
/** If placement has not confirmed a map in doubt after this time, the node counts as away. */
const DOUBT_MS_MAX = 5_000

export interface MapTrustOptions {
  /** Of the machine. */
  readonly clock: Clock
  readonly downAfterMs: number
  /** When the map was last known to be current, as kept; milliseconds since 1970. */
  readonly keptMs: number | undefined
  readonly keep: (atMs: number) => void
  /** The replicas here may, or may not, take part in elections. */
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
  /** Monotonic time since which the map is in doubt; undefined = it is not. */
  private doubtSinceMs: number | undefined

  constructor(options: MapTrustOptions) {
    this.options = options
    const { clock, keptMs } = options
    this.suspends = new SuspendDetector(clock)
    const nowMs = clock.wallMicros() / 1000
    const awayMs = nowMs - (keptMs ?? nowMs)
    this.lastTickMs = clock.monotonicMs()
    // A clock that was set back does not say for how long the node was away.
    this.currentMs = awayMs < 0 ? -Infinity : this.lastTickMs - awayMs
  }

  /** Replicas of an earlier life are back. */
  begin(): void {
    // Nobody has measured for how long they were away.
    if (this.options.keptMs === undefined) this.currentMs = -Infinity
    if (this.isAway(this.options.clock.monotonicMs())) this.set(false)
  }

  /** Reads the clocks, so it holds from the first request after a resume. */
  isInDoubt(): boolean {
    this.noteSuspend()
    return this.doubtSinceMs !== undefined
  }

  /** Call often, and before leaders do anything: the process may have stood still for long. */
  tick(): void {
    this.noteSuspend()
    const nowMs = this.options.clock.monotonicMs()
    if (nowMs - (this.doubtSinceMs ?? nowMs) >= DOUBT_MS_MAX) this.set(false)
    const hasPaused = nowMs - this.lastTickMs >= this.options.downAfterMs / 2
    if (hasPaused && this.isAway(nowMs)) this.set(false)
    this.lastTickMs = nowMs
  }

  /** The placement leader has answered a question of `ageMs` ago. */
  heard(isCurrent: boolean, ageMs: number): void {
    const { clock, keep } = this.options
    const isInDoubt = this.isInDoubt()
    const nowMs = clock.monotonicMs()
    if (!isCurrent) {
      if (!isInDoubt && this.isAway(nowMs)) this.set(false)
      return
    }
    // The process may have stood still while the answer lay there.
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
