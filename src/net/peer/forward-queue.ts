/**
 * Tracks the open requests of one forward stream, from `add` until each has exactly one response:
 * from the peer, from the end of the stream, or from its deadline.
 *
 * A request stays here, unencoded, until the stream has capacity for it. A request that fails while
 * it is unsent is therefore withdrawn and can never take effect. A command that was handed to the
 * stream may be appended to the log at any later time, so its failure sets `maybeLogged`, and the
 * gateway must not report it as failed.
 */
import { HighChurnMap } from '../../base/high-churn-map.ts'
import type { Clock, Scheduler } from '../../base/clock.ts'
import type { ErrorCode } from '../../base/errors.ts'
import type { NodeId } from '../../base/ids.ts'
import { localRejection } from './forward-codec.ts'
import type { ForwardResponse, ForwardRequest } from './transport.ts'

/** A frame is closed when its requests reach this size, in bytes. */
const FRAME_BYTES = 1 << 18
/** Upper estimate of the encoded fields of a request besides its command or read, in bytes. */
const REQUEST_OVERHEAD_BYTES = 32
/** Limit of unsent bytes for one peer; further requests are rejected at once. */
const UNSENT_BYTES_MAX = 32 << 20
/** Limit of requests without a response; further requests are rejected at once. */
const OPEN_REQUESTS_MAX = 65_536

/** A request as a stream receives it. */
export interface OutgoingRequest {
  readonly id: number
  readonly request: ForwardRequest
  /** Encoded size, estimated. */
  readonly bytes: number
  /** On the monotonic clock. The peer gets the time that is left, not `request.timeoutMs`. */
  readonly deadlineMs: number
}

/** The connection below a queue. Its owner calls `flush` when it has capacity again. */
export interface ForwardStream {
  hasCapacity(): boolean
  /** Sends the requests as one frame, which cannot be withdrawn. */
  send(requests: readonly OutgoingRequest[], nowMs: number): void
}

export interface ForwardQueueOptions {
  readonly clock: Clock
  readonly scheduler: Scheduler
}

type Done = (response: ForwardResponse) => void

interface OpenRequest extends OutgoingRequest {
  readonly done: Done
}

export class ForwardQueue {
  private readonly peer: NodeId
  private readonly stream: ForwardStream
  private readonly options: ForwardQueueOptions
  /** Oldest first. */
  private unsent: OpenRequest[] = []
  private unsentBytes = 0
  private readonly inFlight = new HighChurnMap<number, OpenRequest>()
  private lastId = 0
  private isFlushScheduled = false
  private readonly flushAfterTurn = (): void => {
    this.isFlushScheduled = false
    this.flush()
  }

  constructor(peer: NodeId, stream: ForwardStream, options: ForwardQueueOptions) {
    this.peer = peer
    this.stream = stream
    this.options = options
  }

  /** Number of requests without a response, sent or not. */
  get size(): number {
    return this.unsent.length + this.inFlight.size
  }

  /** Calls `done` exactly once, and never before `add` has returned. */
  add(request: ForwardRequest, done: Done): void {
    const { clock, scheduler } = this.options
    if (this.unsentBytes >= UNSENT_BYTES_MAX || this.size >= OPEN_REQUESTS_MAX) {
      const rejection = localRejection(
        'NO_QUORUM',
        `too many requests are queued for node ${this.peer}`,
        false,
      )
      scheduler.endOfTurn(() => done(rejection))
      return
    }
    const bytes = REQUEST_OVERHEAD_BYTES + ((request.command ?? request.read)?.length ?? 0)
    const deadlineMs = clock.monotonicMs() + request.timeoutMs
    this.unsent.push({ id: ++this.lastId, request, bytes, deadlineMs, done })
    this.unsentBytes += bytes
    if (this.isFlushScheduled) return
    this.isFlushScheduled = true
    scheduler.afterTurn(this.flushAfterTurn)
  }

  /** Sends unsent requests, oldest first, while the stream has capacity. */
  flush(): void {
    while (this.unsent.length > 0 && this.stream.hasCapacity()) {
      const { unsent } = this
      let count = 0
      let bytes = 0
      while (count < unsent.length && bytes < FRAME_BYTES) {
        const open = unsent[count++]!
        bytes += open.bytes
        this.inFlight.set(open.id, open)
      }
      this.unsentBytes -= bytes
      this.stream.send(unsent.splice(0, count), this.options.clock.monotonicMs())
    }
  }

  /** Handles the peer's response. A response to a request that has expired is ignored. */
  responded(id: number, response: ForwardResponse): void {
    const open = this.inFlight.get(id)
    if (open === undefined) return
    this.inFlight.delete(id)
    open.done(response)
  }

  /** Fails every request whose deadline is not after `nowMs`. */
  expire(nowMs: number): void {
    this.fail(nowMs, 'DEADLINE', `node ${this.peer} did not respond in time`)
  }

  /** The stream has ended: fails every request. */
  close(reason: string): void {
    this.fail(Infinity, 'NO_QUORUM', `the connection to node ${this.peer} broke: ${reason}`)
  }

  /** Removes all due requests before the first callback runs, because a callback may add more. */
  private fail(dueByMs: number, code: ErrorCode, message: string): void {
    const isDue = ({ deadlineMs }: OpenRequest): boolean => deadlineMs <= dueByMs
    const sent = [...this.inFlight.values()].filter(isDue)
    for (const { id } of sent) this.inFlight.delete(id)
    const withdrawn = this.unsent.filter(isDue)
    if (withdrawn.length > 0) this.unsent = this.unsent.filter((open) => !isDue(open))
    for (const { bytes } of withdrawn) this.unsentBytes -= bytes
    for (const { request, done } of sent) {
      done(localRejection(code, message, request.command !== undefined))
    }
    for (const { done } of withdrawn) {
      done(localRejection(code, `${message}; the request was not sent`, false))
    }
  }
}
