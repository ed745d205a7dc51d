/**
 * One connection for forwarded requests in the rig. The production `ForwardQueue` runs on top of a
 * stream that behaves like HTTP/2 over TCP. Its window is bounded. While the peer is paused or the
 * link is cut, requests fill the window and then wait in the queue. Those in the window arrive when
 * the fault ends, even if their deadline has passed and the router has sent them elsewhere.
 */
import type { Timer } from '../../../src/base/clock.ts'
import type { NodeId } from '../../../src/base/ids.ts'
import { ForwardQueue, type OutgoingRequest } from '../../../src/net/peer/forward-queue.ts'
import type { ForwardResponse, ForwardRequest } from '../../../src/net/peer/transport.ts'
import type { NodeTime } from './rig-time.ts'

/** Interval of deadline checks, as in the gRPC transport; requests fail up to this much early. */
const SWEEP_MS = 20

/** What a connection needs from the network. */
export interface ForwardLink {
  /** Bytes that may be sent and not yet read by the peer. */
  readonly windowBytes: () => number
  /**
   * @param consumed the request has left the window: the peer has read it, or it was dropped
   * @param responded the response has arrived at the sender
   */
  readonly send: (
    request: ForwardRequest,
    consumed: () => void,
    responded: (response: ForwardResponse) => void,
  ) => void
}

export class RigForwardConnection {
  private readonly time: NodeTime
  private readonly link: ForwardLink
  private readonly queue: ForwardQueue
  private bytesInWindow = 0
  private isBlocked = false
  private sweep: Timer | undefined

  constructor(peer: NodeId, time: NodeTime, link: ForwardLink) {
    this.time = time
    this.link = link
    const stream = {
      hasCapacity: (): boolean => {
        this.isBlocked = this.bytesInWindow >= link.windowBytes()
        return !this.isBlocked
      },
      send: (requests: readonly OutgoingRequest[], nowMs: number): void => {
        for (const request of requests) this.send(request, nowMs)
      },
    }
    this.queue = new ForwardQueue(peer, stream, { clock: time, scheduler: time })
  }

  forward(request: ForwardRequest, done: (response: ForwardResponse) => void): void {
    this.queue.add(request, done)
    this.scheduleSweep()
  }

  close(): void {
    this.queue.close('the node is down')
  }

  private send({ id, request, bytes, deadlineMs }: OutgoingRequest, nowMs: number): void {
    this.bytesInWindow += bytes
    const consumed = (): void => {
      this.bytesInWindow -= bytes
      if (this.isBlocked) this.time.after(0, () => this.queue.flush())
    }
    const timeoutMs = Math.max(1, Math.ceil(deadlineMs - nowMs))
    this.link.send({ ...request, timeoutMs }, consumed, (response) =>
      this.queue.responded(id, response),
    )
  }

  private scheduleSweep(): void {
    this.sweep ??= this.time.after(SWEEP_MS, () => {
      this.sweep = undefined
      this.queue.expire(this.time.monotonicMs() + SWEEP_MS)
      if (this.queue.size > 0) this.scheduleSweep()
    })
  }
}
