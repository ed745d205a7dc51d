/**
 * The server side of `Internal.Forward`. It passes each request to the node, batches the responses
 * of one event loop turn into a frame, and applies backpressure by not reading requests while the
 * caller does not read its responses. Large replies to reads wait long before that.
 */
import { Metadata, type ServerDuplexStream } from '@grpc/grpc-js'
import type { Scheduler } from '../../base/clock.ts'
import { nodeId, timestamp, type NodeId } from '../../base/ids.ts'
import { runInScope, type RequestScope } from '../../flow/request-scope.ts'
import { WaitQueue } from '../../flow/wait-queue.ts'
import type { Waiter } from '../../flow/waiter.ts'
import { POPPED_BYTES_MAX, responseTooLarge } from '../wire/response-size.ts'
import { decodeForwardRequest, encodeForwardResponse, localRejection } from './forward-codec.ts'
import { useDirectServerFrames } from '../grpc/direct-frames.ts'
import { FrameQueue, MessageTooLarge } from '../grpc/frame-queue.ts'
import type { NetLog } from '../grpc/net-log.ts'
import { readFrame } from './peer-frames.ts'
import { rejectMisdirected, type Identity } from './peer-identity.ts'
import { wire } from '../wire/protobuf.ts'
import type { ForwardResponse, NodeHandlers } from './transport.ts'

const FRAME_BYTES = 1 << 18
/** Bytes of unsent responses at which the caller's requests are no longer read. */
const UNSENT_BYTES_MAX = 32 << 20
/** Unsent bytes at which a reply of more than `SMALL_BYTES` waits. */
const BACKLOG_BYTES_MAX = 4 << 20
const SMALL_BYTES = 16 << 10

/**
 * A reply carries at most one client response or one stored value, plus the overhead of its own
 * encoding. A gateway needs the whole list for a range of it.
 */
const FORWARD_BYTES_MAX = POPPED_BYTES_MAX + (4 << 20)

const FRAME_CLOCK = 1
const FRAME_REPLIES = 2

export interface ForwardServerOptions extends Identity {
  readonly scheduler: Scheduler
  readonly clockReading: () => number
  readonly log: NetLog
}

type Call = ServerDuplexStream<Buffer, Buffer>

const decodeFrame = (bytes: Buffer): wire.ForwardFrame => wire.ForwardFrame.decode(bytes)

export class ForwardServer {
  private readonly call: Call
  private readonly options: ForwardServerOptions
  private readonly handlers: NodeHandlers
  private readonly responses: FrameQueue
  /** The requests that wait for room, and the bytes promised to earlier ones. */
  private readonly waiting: WaitQueue
  private reservedBytes = 0
  private from: NodeId | undefined
  private ended = false

  constructor(call: Call, options: ForwardServerOptions, handlers: NodeHandlers) {
    this.call = call
    this.options = options
    this.handlers = handlers
    this.waiting = new WaitQueue(
      handlers.replyWaits(),
      () => this.responses.unsentBytes + this.reservedBytes < BACKLOG_BYTES_MAX,
    )
    useDirectServerFrames(call, BACKLOG_BYTES_MAX)
    this.responses = new FrameQueue(call, {
      scheduler: options.scheduler,
      frameBytes: FRAME_BYTES,
      bytesInFlight: BACKLOG_BYTES_MAX,
      finish: (frame) => frame.addUint64(FRAME_CLOCK, options.clockReading()),
      flushed: () => this.throttle(),
    })
    call.on('data', (frame: Buffer) => this.received(frame))
    call.on('end', () => this.end())
    call.on('cancelled', () => this.end())
    call.on('error', () => this.end())
  }

  private received(bytes: Buffer): void {
    if (this.ended) return
    const frame = readFrame(this.call, this.options.log, 'ForwardFrame', bytes, decodeFrame)
    if (frame === undefined) return
    const from = this.from ?? this.acceptHello(frame)
    if (from === undefined) return
    if (frame.clock !== 0) this.handlers.clockReading(timestamp(frame.clock))
    for (const request of frame.requests) this.handle(from, request)
  }

  private acceptHello(frame: wire.ForwardFrame): NodeId | undefined {
    const { call, options } = this
    const rejection = rejectMisdirected(options, frame, call.getPeer(), options.log)
    if (rejection !== undefined) {
      call.emit('error', rejection)
      return undefined
    }
    this.from = nodeId(frame.node)
    // The headers notify the caller that the stream is accepted.
    call.sendMetadata(new Metadata())
    return this.from
  }

  private handle(from: NodeId, request: wire.ForwardRequest.$Properties): void {
    const id = request.id ?? 0
    let hasResponded = false
    let reserved = 0
    const respond = (sendResponse: ForwardResponse): void => {
      this.reservedBytes -= reserved
      reserved = 0
      if (!this.ended && !hasResponded) this.sendResponse(id, sendResponse)
      hasResponded = true
    }
    const scope: RequestScope = {
      commandSent: () => undefined,
      admitsReply: (bytes, waiter) => {
        // If reservations counted here, each dropped reply would cause the next to be dropped.
        const isBacklogged = this.responses.unsentBytes >= BACKLOG_BYTES_MAX
        if (bytes <= SMALL_BYTES || reserved > 0 || !isBacklogged) return true
        const done: Waiter['done'] = (refusal) => {
          if (hasResponded) return
          if (refusal === undefined) this.reservedBytes += reserved = bytes
          waiter.done(refusal)
        }
        this.waiting.add({ ...waiter, done })
        return false
      },
      failed: (error) => {
        this.options.log({ kind: 'handler-failed', where: 'forwarded request', error })
        const message = `node ${this.options.node} failed on this request; see its log`
        respond(localRejection('INTERNAL', message, (request.command?.length ?? 0) > 0))
      },
    }
    runInScope(scope, () => this.handlers.forward(from, decodeForwardRequest(request), respond))
  }

  /** One oversized response must not end the stream, which also carries other responses. */
  private sendResponse(id: number, sendResponse: ForwardResponse): void {
    const message = encodeForwardResponse(id, sendResponse)
    try {
      this.responses.add(FRAME_REPLIES, wire.ForwardReply, message, FORWARD_BYTES_MAX)
    } catch (error) {
      if (!(error instanceof MessageTooLarge)) throw error
      const { code, message: text } = responseTooLarge(error.size)
      const rejection = localRejection(code, text, sendResponse.kind === 'reply')
      this.responses.add(FRAME_REPLIES, wire.ForwardReply, encodeForwardResponse(id, rejection))
    }
  }

  private throttle(): void {
    this.waiting.wake()
    const stuck = this.responses.unsentBytes >= UNSENT_BYTES_MAX
    if (stuck === this.call.isPaused()) return
    if (stuck) this.call.pause()
    else this.call.resume()
  }

  private end(): void {
    if (this.ended) return
    this.ended = true
    this.responses.stop()
    this.call.end()
  }
}
