/**
 * Finds the peers whose response to a forwarded request is overdue. Only those need heartbeats at
 * the full rate, because a response shows as well as a heartbeat that a peer is reachable.
 */
import type { Clock, Scheduler, Timer } from '../../../base/clock.ts'
import type { NodeId } from '../../../base/ids.ts'
import type { WaitingRequests } from './waiting-requests.ts'

/** A peer is overdue once it has responded to no request for this many milliseconds. */
const OVERDUE_MS = 100

interface OverduePeersOptions {
  readonly clock: Pick<Clock, 'monotonicMs'>
  readonly scheduler: Pick<Scheduler, 'after'>
  /** Called repeatedly while the peer is overdue. */
  readonly monitor: (peer: NodeId) => void
}

export class OverduePeers {
  private readonly options: OverduePeersOptions
  private readonly waiting: WaitingRequests
  /** The peers that have responded since the last check. */
  private readonly responsive = new Set<NodeId>()
  /** Runs only while forwarded requests are in flight. */
  private timer: Timer | undefined

  constructor(options: OverduePeersOptions, waiting: WaitingRequests) {
    this.options = options
    this.waiting = waiting
  }

  forwarded(): void {
    if (this.timer !== undefined) return
    this.responsive.clear()
    this.timer = this.options.scheduler.after(OVERDUE_MS, () => this.check())
  }

  responded(peer: NodeId): void {
    this.responsive.add(peer)
  }

  close(): void {
    this.timer?.cancel()
  }

  private check(): void {
    const { clock, monitor } = this.options
    const nowMs = clock.monotonicMs()
    const awaited = this.waiting.awaitedPeers()
    for (const [peer, sinceMs] of awaited) {
      if (nowMs - sinceMs >= OVERDUE_MS && !this.responsive.has(peer)) monitor(peer)
    }
    this.timer = undefined
    if (awaited.size > 0) this.forwarded()
  }
}
