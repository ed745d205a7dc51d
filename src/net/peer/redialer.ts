/**
 * Maintains one long-lived stream to a peer: dials, waits until the peer accepts the stream, and
 * redials with exponential backoff (100 ms to 1 s) whenever it ends. Each attempt uses a new
 * connection with its own timeout, because grpc-js has no connect timeout.
 */
import { messageOf } from '../../base/message-of.ts'
import { AssertionError } from '../../base/assert.ts'
import type { ClientReadableStream } from '@grpc/grpc-js'
import type { Scheduler, Timer } from '../../base/clock.ts'
import type { Connection } from '../grpc/connection.ts'
import { useDirectClientFrames } from '../grpc/direct-frames.ts'

const PAUSE_MS_MIN = 100
const PAUSE_MS_MAX = 1000
const CONNECT_TIMEOUT_MS = 3000

/** A server-streaming or bidirectional client call. */
type StreamCall = ClientReadableStream<Buffer>

export interface RedialerOptions<Call extends StreamCall> {
  readonly scheduler: Scheduler
  /** Creates a new connection. */
  readonly dial: () => Connection
  /** Starts the stream on that connection. */
  readonly open: (client: Connection) => Call
  /** The peer accepted the stream. */
  readonly up: (call: Call) => void
  /** Handles a frame. Throws on malformed bytes, which closes the stream. */
  readonly data: (call: Call, frame: Buffer) => void
  /** The stream has ended; `wasUp` is false for a failed attempt. */
  readonly down: (reason: string, wasUp: boolean) => void
}

export class Redialer<Call extends StreamCall> {
  private readonly options: RedialerOptions<Call>
  private pauseMs = PAUSE_MS_MIN
  private timer: Timer | undefined
  private client: Connection | undefined
  private call: Call | undefined
  private isUp = false
  private stopped = false

  constructor(options: RedialerOptions<Call>) {
    this.options = options
  }

  start(): void {
    this.stopped = false
    const client = this.options.dial()
    const call = this.options.open(client)
    this.client = client
    this.call = call
    this.timer = this.options.scheduler.after(CONNECT_TIMEOUT_MS, () => {
      this.lost(call, `no connection within ${CONNECT_TIMEOUT_MS} ms`)
    })
    useDirectClientFrames(call)
    call.on('metadata', () => this.accepted(call))
    call.on('data', (frame: Buffer) => this.received(call, frame))
    call.on('end', () => this.lost(call, 'the peer ended the stream'))
    call.on('error', (error: Error) => this.lost(call, error.message))
    call.on('status', (result) => this.lost(call, result.details))
  }

  /** Ends the stream. No callback runs until the next `start`. */
  stop(): void {
    this.stopped = true
    this.disconnect()
  }

  /** Redials immediately, unless the stream is up. */
  redialNow(): void {
    if (this.isUp || this.stopped) return
    this.disconnect()
    this.start()
  }

  private accepted(call: Call): void {
    if (this.call !== call || this.isUp) return
    this.isUp = true
    this.pauseMs = PAUSE_MS_MIN
    this.timer?.cancel()
    this.options.up(call)
  }

  private received(call: Call, frame: Buffer): void {
    if (this.call !== call) return
    try {
      this.options.data(call, frame)
    } catch (error) {
      // Malformed bytes end the stream. A failed assertion is a local bug and must not be mistaken
      // for that.
      if (error instanceof AssertionError) throw error
      this.lost(call, messageOf(error))
    }
  }

  private lost(call: Call, reason: string): void {
    if (this.call !== call) return
    const wasUp = this.isUp
    this.disconnect()
    this.options.down(reason, wasUp)
    if (this.stopped) return
    this.timer = this.options.scheduler.after(this.pauseMs, () => this.start())
    this.pauseMs = Math.min(this.pauseMs * 2, PAUSE_MS_MAX)
  }

  private disconnect(): void {
    const { call, client } = this
    this.call = undefined
    this.client = undefined
    this.isUp = false
    this.timer?.cancel()
    call?.cancel()
    client?.close()
  }
}
