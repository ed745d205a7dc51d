/**
 * Sends the response to one request, whole or as a stream, and drops a client that does not read
 * it.
 */
import type { ServerResponse } from 'node:http'
import type { FastifyReply } from 'fastify'
import type { Evictable } from '../../flow/memory/pool.ts'
import { hasBody } from './body.ts'
import { JSON_PATCH_TYPE, MERGE_PATCH_TYPE } from './media-types.ts'
import type { ApiOptions } from './options.ts'
import { COMMON_HEADERS, type Headers, type Reply } from './replies.ts'

/**
 * How long the input of a connection is discarded before it is closed, in milliseconds. Closing it
 * with unread input would reset it, and the client might lose the response.
 */
export const LINGER_MS = 2_000

export class Responder implements Evictable {
  private readonly options: ApiOptions
  private readonly reply: FastifyReply
  private readonly response: ServerResponse
  private readonly isStopping: () => boolean

  constructor(options: ApiOptions, reply: FastifyReply, isStopping: () => boolean) {
    this.options = options
    this.reply = reply
    this.response = reply.raw
    this.isStopping = isStopping
  }

  /** Whether the client wants only the status and the headers. */
  get isHead(): boolean {
    return this.response.req.method === 'HEAD'
  }

  get peer(): string {
    return this.options.connections.of(this.response.req.socket).peer
  }

  /** Only the handle knows how much of a write is left. The timeouts of Node.js read it too. */
  get progress(): number {
    const { _handle } = this.response.req.socket as { _handle?: { writeQueueSize: number } | null }
    return _handle?.writeQueueSize ?? 0
  }

  private get isGone(): boolean {
    return this.response.req.socket.destroyed || this.response.writableEnded
  }

  send({ status, headers: own, body }: Reply): void {
    const { response } = this
    if (response.headersSent) this.evict()
    if (this.isGone) return
    const headers = this.begin(status, own)
    this.options.intake.bytes.sent += body?.length ?? 0
    const closes = headers['connection'] === 'close' || !response.shouldKeepAlive
    if (body !== undefined && closes && !response.req.complete && hasBody(response.req)) {
      this.sendAndLinger(status, headers, body)
      return
    }
    void this.reply.code(status).headers(headers).send(body)
    if (response.socket?.writableLength) void this.awaitReader('finish')
  }

  /** Starts a response of unknown length, with status 200. */
  open(headers: Headers): void {
    this.reply.hijack()
    if (!this.isGone) this.response.writeHead(200, this.begin(200, headers))
  }

  /** Resolves when the client can take more, or is gone. */
  async write(text: string): Promise<void> {
    if (this.isGone) return
    const bytes = Buffer.from(text)
    this.options.intake.bytes.sent += bytes.length
    if (!this.response.write(bytes)) await this.awaitReader('drain')
  }

  /** Writes text that may be left out, unless earlier text is still unsent. */
  writeIfIdle(text: string): void {
    if (!this.isGone && this.response.writableLength === 0) this.response.write(text)
  }

  close(): void {
    if (this.isGone) return
    this.response.end()
    void this.awaitReader('finish')
  }

  evict(): void {
    this.response.req.socket.destroy()
  }

  private begin(status: number, own: Headers): Headers {
    const { meters, clockReading } = this.options
    meters.httpResponded(status)
    const headers: Headers = { ...COMMON_HEADERS, ...own }
    const time = clockReading()
    if (time !== 0) headers['ringkv-time'] = time
    if (status === 415 && this.response.req.method === 'PATCH')
      headers['accept-patch'] = `${JSON_PATCH_TYPE}, ${MERGE_PATCH_TYPE}`
    if (this.isStopping()) headers['connection'] = 'close'
    return headers
  }

  private sendAndLinger(status: number, headers: Headers, body: Buffer): void {
    const { response } = this
    this.reply.hijack()
    response.writeHead(status, { ...headers, 'content-length': body.length }).write(body)
    const timer = this.options.scheduler.after(LINGER_MS, () => response.end())
    response.once('close', () => timer.cancel())
    response.req.once('end', () => response.end()).resume()
  }

  /**
   * Accounts for the unsent bytes until the event. The timeout of a socket restarts with progress.
   */
  private awaitReader(event: 'drain' | 'finish'): Promise<void> {
    const { response } = this
    const { intake, timeouts } = this.options
    return new Promise((resolve) => {
      const expired = (): void => this.evict()
      const done = (): void => {
        response.off(event, done).off('close', done).off('timeout', expired)
        // After `finish`, the server has set the timeout for an idle connection.
        if (event === 'drain') response.setTimeout(0)
        intake.pools.responses.hold(this, 0)
        resolve()
      }
      response.on(event, done).on('close', done).setTimeout(timeouts.slowReaderMs, expired)
      intake.pools.responses.holdResponse(this, response.writableLength, response.writableLength)
    })
  }
}
