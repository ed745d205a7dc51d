/**
 * Graceful shutdown: drains a node so that its clients see no errors. The node first announces the
 * shutdown to readiness probes, peers and clients. It then transfers its leaderships while it still
 * serves every request, and finally waits for the requests in flight. Only then is it stopped.
 *
 * The caller sets a deadline. The drain ends early if waiting cannot help: when no other node stays
 * up, leaderships cannot move, and a request that needs a quorum may never complete.
 */
import type { Clock, Scheduler, Timer } from '../../base/clock.ts'

const POLL_MS = 10
/** How long to wait for clients with an open session to learn of the shutdown. */
const LINGER_MS = 300
/** Time after the leadership transfers at which the node starts to reject new requests. */
const REJECT_AFTER_MS = 1_000
/** How long to wait for requests in flight when no other node stays up. */
const LAST_NODE_WAIT_MS = 500

export interface GracefulShutdownOptions {
  readonly clock: Clock
  readonly scheduler: Scheduler
  /**
   * Starts leadership transfers. Returns how many local leaders another node could still replace.
   */
  readonly evictLeaders: () => number
  /** Number of requests and transactions in flight. */
  readonly inFlight: () => number
  /** Number of open client sessions. */
  readonly sessions: () => number
  /** Whether some other node is live and not stopping. Also true in a single-node cluster. */
  readonly clusterStaysUp: () => boolean
  /** Called once every leadership that can be transferred has been. */
  readonly onEvicted: () => void
  /** Makes the node reject new requests. */
  readonly rejectRequests: () => void
}

export class GracefulShutdown {
  private readonly options: GracefulShutdownOptions
  private readonly startedMs: number
  private readonly withinMs: number
  private evictedMs: number | undefined
  private isRejecting = false
  private timer: Timer | undefined
  private finish: () => void = () => undefined

  constructor(options: GracefulShutdownOptions, withinMs: number) {
    this.options = options
    this.withinMs = withinMs
    this.startedMs = options.clock.monotonicMs()
  }

  /** Resolves when the node can be stopped. */
  async drain(): Promise<void> {
    if (this.isDrained()) return
    await new Promise<void>((resolve) => {
      this.finish = resolve
      this.timer = this.options.scheduler.every(POLL_MS, () => {
        if (this.isDrained()) this.finishNow()
      })
    })
  }

  /** Ends the drain now. */
  finishNow(): void {
    this.timer?.cancel()
    this.finish()
  }

  private isDrained(): boolean {
    const { evictLeaders, inFlight, sessions, clusterStaysUp, clock } = this.options
    const nowMs = clock.monotonicMs()
    const ageMs = nowMs - this.startedMs
    if (ageMs >= this.withinMs) return true
    if (evictLeaders() > 0) return false
    if (this.evictedMs === undefined) {
      this.evictedMs = nowMs
      this.options.onEvicted()
    }
    const sinceEvictedMs = nowMs - this.evictedMs
    if (!this.isRejecting && sinceEvictedMs >= REJECT_AFTER_MS) {
      this.isRejecting = true
      this.options.rejectRequests()
    }
    if (inFlight() > 0) return sinceEvictedMs >= LAST_NODE_WAIT_MS && !clusterStaysUp()
    return sessions() === 0 || sinceEvictedMs >= LINGER_MS || !clusterStaysUp()
  }
}
