/**
 * Graceful shutdown: drains a node so that its clients see no errors. The node first announces the
 * shutdown to readiness probes, peers and clients. It then transfers its leaderships while it still
 * serves every request, and finally waits for the requests in flight. Only then is it stopped.
 *
 * The caller sets a deadline. The drain ends early if waiting cannot help: when no other node stays
 * up, leaderships cannot move, and a request that needs a quorum may never complete.
 */
import type { Clock, Scheduler, Timer } from '../../base/clock.ts'

const LOOK_MS = 10
/** How long to wait for clients with an open session to learn of the shutdown. */
const LINGER_MS = 300
/** Time after the leadership transfers at which the node starts to reject new requests. */
const REFUSE_AFTER_MS = 1_000
/** How long to wait for requests in flight when no other node stays up. */
const ALONE_MS = 500

export interface DepartureOptions {
  readonly clock: Clock
  readonly scheduler: Scheduler
  /**
   * Starts leadership transfers. Returns how many local leaders another node could still replace.
   */
  readonly giveAway: () => number
  /** Number of requests and transactions in flight. */
  readonly underWay: () => number
  /** Number of open client sessions. */
  readonly sessions: () => number
  /** Whether some other node is live and not stopping. Also true in a single-node cluster. */
  readonly isAccompanied: () => boolean
  /** Called once every leadership that can be transferred has been. */
  readonly moved: () => void
  /** Makes the node reject new requests. */
  readonly refuse: () => void
}

export class Departure {
  private readonly options: DepartureOptions
  private readonly beganMs: number
  private readonly withinMs: number
  private movedMs: number | undefined
  private refusing = false
  private timer: Timer | undefined
  private finish: () => void = () => undefined

  constructor(options: DepartureOptions, withinMs: number) {
    this.options = options
    this.withinMs = withinMs
    this.beganMs = options.clock.monotonicMs()
  }

  /** Resolves when the node can be stopped. */
  async over(): Promise<void> {
    if (this.isOver()) return
    await new Promise<void>((resolve) => {
      this.finish = resolve
      this.timer = this.options.scheduler.every(LOOK_MS, () => {
        if (this.isOver()) this.hurry()
      })
    })
  }

  /** Ends the drain now. */
  hurry(): void {
    this.timer?.cancel()
    this.finish()
  }

  private isOver(): boolean {
    const { giveAway, underWay, sessions, isAccompanied, clock } = this.options
    const nowMs = clock.monotonicMs()
    const ageMs = nowMs - this.beganMs
    if (ageMs >= this.withinMs) return true
    if (giveAway() > 0) return false
    if (this.movedMs === undefined) {
      this.movedMs = nowMs
      this.options.moved()
    }
    const sinceMovedMs = nowMs - this.movedMs
    if (!this.refusing && sinceMovedMs >= REFUSE_AFTER_MS) {
      this.refusing = true
      this.options.refuse()
    }
    if (underWay() > 0) return sinceMovedMs >= ALONE_MS && !isAccompanied()
    return sessions() === 0 || sinceMovedMs >= LINGER_MS || !isAccompanied()
  }
}
