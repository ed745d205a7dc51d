/**
 * Sizes the HTTP/2 receive windows of a server's connections. grpc-js leaves them at 64 KiB, which
 * limits an upload to that much per round trip. A large window for every connection would defeat
 * backpressure, because each stream that the server stops reading buffers a whole window.
 *
 * A connection therefore gets a large window only while it carries much data, and only as many
 * client connections get one as a memory budget allows. The others keep working with 64 KiB.
 */
import type { ServerHttp2Session, ServerHttp2Stream } from 'node:http2'
import type { Server } from '@grpc/grpc-js'
import type { Scheduler, Timer } from '../../base/clock.ts'
import { EvictingBudget } from '../../base/evicting-budget.ts'
import { socketName } from './connection-limiter.ts'
import { cutOff, http2ServersOf } from './grpc-internals.ts'

const KIB = 2 ** 10
/** HTTP/2's initial window, in bytes. */
export const SMALL_WINDOW_BYTES = 64 * KIB - 1
export const LARGE_WINDOW_BYTES = 2048 * KIB
export const WINDOW_CHECK_INTERVAL_MS = 2_000
/** A connection gets the large window when it receives this many bytes within one interval. */
const GROW_BYTES = 48 * KIB
/** It keeps the window while it receives this many bytes per interval. */
const KEEP_BYTES = 512 * KIB
/** Bytes between two window updates that show a sender its progress, as the small window does. */
const PROGRESS_BYTES = 32 * KIB
const FRAME_BYTES = 16 * KIB
/** HTTP/2's largest window, in bytes. */
const WINDOW_BYTES_MAX = 2 ** 31 - 1

interface ReceiveWindowOptions {
  /** The most that streams of clients may buffer because of large windows, in bytes. */
  readonly bytesMax: number
  /** Whether the connection with this name is a node's. Those do not count against the budget. */
  readonly isNode: (name: string) => boolean
  readonly scheduler: Pick<Scheduler, 'every'>
}

interface Connection {
  readonly session: ServerHttp2Session
  readonly isNode: boolean
  /** Streams that buffer more than a small window allows. */
  readonly backlogged: Set<ServerHttp2Stream>
  /** Bytes received in the interval with the number `interval`. */
  recentBytes: number
  interval: number
  /** Bytes received since the last progress update. */
  unreportedBytes: number
  /** The window of the connection as a whole, in bytes. It is replenished on arrival. */
  windowBytes: number
  /** The interval in which it last got the large window; undefined if it never had one. */
  grownIn: number | undefined
}

export class ReceiveWindows {
  private readonly options: ReceiveWindowOptions
  private readonly connections = new WeakMap<object, Connection>()
  private readonly large = new Set<Connection>()
  private largeOfClients = 0
  /** The window applies to each stream, so a connection with many could exceed its allowance. */
  private readonly buffered: EvictingBudget<ServerHttp2Stream>
  private interval = 0
  private readonly timer: Timer

  constructor(options: ReceiveWindowOptions) {
    this.options = options
    this.buffered = new EvictingBudget(options.bytesMax, (stream) => discard(stream))
    this.timer = options.scheduler.every(WINDOW_CHECK_INTERVAL_MS, () => this.check())
  }

  /** Call this once the server is listening. */
  watch(server: Server): void {
    for (const listener of http2ServersOf(server)) {
      listener.on('stream', (stream) => this.watchStream(stream))
    }
  }

  close(): void {
    this.timer.cancel()
  }

  private watchStream(stream: ServerHttp2Stream): void {
    const session = stream.session as ServerHttp2Session | undefined
    // The connection may have ended right after the headers of this call.
    if (session === undefined) return
    const connection = this.connections.get(session) ?? this.add(session)
    // A paused stream emits no event when data arrives.
    const push = stream.push.bind(stream)
    stream.push = (chunk: Buffer | null) => {
      const wantsMore = push(chunk)
      if (chunk !== null && !session.destroyed) this.received(connection, stream, chunk.length)
      return wantsMore
    }
  }

  private add(session: ServerHttp2Session): Connection {
    const connection: Connection = {
      session,
      isNode: this.options.isNode(socketName(session.socket)),
      backlogged: new Set(),
      recentBytes: 0,
      interval: this.interval,
      unreportedBytes: 0,
      windowBytes: LARGE_WINDOW_BYTES,
      grownIn: undefined,
    }
    this.connections.set(session, connection)
    session.once('close', () => this.release(connection))
    return connection
  }

  private received(connection: Connection, stream: ServerHttp2Stream, bytes: number): void {
    if (connection.interval !== this.interval) connection.recentBytes = 0
    connection.interval = this.interval
    connection.recentBytes += bytes
    if (connection.recentBytes >= GROW_BYTES) this.grow(connection)
    if (connection.grownIn === undefined) return
    reportProgress(connection, bytes)
    if (!connection.isNode) this.trackBacklog(connection, stream)
  }

  private grow(connection: Connection): void {
    if (this.large.has(connection) || connection.session.pendingSettingsAck) return
    if (!connection.isNode) {
      if ((this.largeOfClients + 1) * LARGE_WINDOW_BYTES > this.options.bytesMax) return
      this.largeOfClients++
    }
    this.large.add(connection)
    connection.grownIn = this.interval
    connection.session.setLocalWindowSize(connection.windowBytes)
    connection.session.settings({ initialWindowSize: LARGE_WINDOW_BYTES })
  }

  private trackBacklog({ backlogged }: Connection, stream: ServerHttp2Stream): void {
    if (stream.closed || excessOf(stream) === 0) return
    const account = (): void => this.buffered.setUsage(stream, stream.closed ? 0 : excessOf(stream))
    if (!backlogged.has(stream)) {
      backlogged.add(stream)
      stream.on('data', account).once('close', () => {
        backlogged.delete(stream)
        account()
      })
    }
    account()
  }

  private check(): void {
    for (const connection of this.large) {
      const { session, grownIn, interval, recentBytes, backlogged } = connection
      const isBusy = interval === this.interval && recentBytes >= KEEP_BYTES
      if (isBusy || grownIn === this.interval || session.destroyed) continue
      if (session.pendingSettingsAck || [...backlogged].some((it) => excessOf(it) > 0)) continue
      session.settings({ initialWindowSize: SMALL_WINDOW_BYTES })
      this.release(connection)
    }
    this.interval++
  }

  private release(connection: Connection): void {
    if (this.large.delete(connection) && !connection.isNode) this.largeOfClients--
  }
}

/** Unread bytes beyond those that a stream with the small window can hold. */
function excessOf({ readableLength, readableHighWaterMark }: ServerHttp2Stream): number {
  return Math.max(0, readableLength - readableHighWaterMark - FRAME_BYTES - SMALL_WINDOW_BYTES)
}

/** A closed stream would keep its unread data until it is read. */
function discard(stream: ServerHttp2Stream): void {
  cutOff({ stream })
  stream.destroy()
}

/**
 * HTTP/2 sends a window update only after half a window. On a slow link the sender would receive
 * nothing for that long, and take the server for dead. Growing the window by a byte forces an
 * update, which unlike a ping needs no acknowledgment behind the queued data.
 */
function reportProgress(connection: Connection, bytes: number): void {
  connection.unreportedBytes += bytes
  if (connection.unreportedBytes < PROGRESS_BYTES) return
  connection.unreportedBytes = 0
  connection.windowBytes = Math.min(connection.windowBytes + 1, WINDOW_BYTES_MAX)
  connection.session.setLocalWindowSize(connection.windowBytes)
}
