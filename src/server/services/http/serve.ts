/**
 * The steps of every request. The cheap ones come first: a request is admitted and its caller is
 * authenticated before its body is read.
 */
import type { IncomingMessage } from 'node:http'
import type { FastifyReply, FastifyRequest } from 'fastify'
import { FatalError, invalid, rejectionError, RingKvError } from '../../../base/errors.ts'
import { REQUEST_BYTES_MAX } from '../../../net/grpc/channel.ts'
import type { Connection } from '../intake/connections.ts'
import { UNCOUNTED_BYTES } from '../../flow/memory/pools.ts'
import { asRingKvError } from '../../../net/wire/error-codec.ts'
import { hasBody, readBody } from './body.ts'
import { authenticate, checkHeaders, checkNotFromPage } from './checks.ts'
import { awaitTurn } from './protocol.ts'
import { Exchange } from './exchange.ts'
import { mediaTypeOf } from './media-types.ts'
import type { ApiOptions } from './options.ts'
import { problemReply, type Reply } from './replies.ts'
import { validated } from './request-schemas.ts'
import { Responder } from './responder.ts'
import { KEY_PATH, type Route } from './route.ts'
import { bytesOfParameter, percentDecoded, queryOf, utf8Of } from './target.ts'
import { admissionClassOf } from '../intake/admission-class.ts'

/** The limit on the body of a request that needs no credentials, in bytes. */
const ANONYMOUS_BYTES_MAX = 8 << 10
const NO_BYTES = Buffer.alloc(0)

/** What all requests of a server share. */
export interface Serving {
  readonly options: ApiOptions
  readonly isStopping: () => boolean
}

/** The parts of the path, still percent-encoded. */
interface PathParameters {
  readonly keyspace?: string
  readonly collection?: string
  readonly index?: string
  readonly '*'?: string
}

/** One request, from its headers to its response. */
export class Call {
  private readonly serving: Serving
  private readonly route: Route
  private readonly request: FastifyRequest
  private readonly reply: FastifyReply
  private readonly connection: Connection
  private readonly exchange: Exchange
  private readonly responder: Responder

  constructor(serving: Serving, route: Route, request: FastifyRequest, reply: FastifyReply) {
    const { options, isStopping } = serving
    this.serving = serving
    this.route = route
    this.request = request
    this.reply = reply
    this.connection = options.connections.of(request.raw.socket)
    this.exchange = new Exchange(options, request.raw.socket, this.connection.peer)
    this.responder = new Responder(options, reply, isStopping)
  }

  /** Rejects only with a `FatalError`. */
  async serve(): Promise<void> {
    try {
      const reply = await this.execute().catch((error: unknown) => this.replyTo(error))
      if (reply !== undefined) this.responder.send(reply)
    } catch (error) {
      this.report(error)
      this.responder.evict()
    } finally {
      this.exchange.end()
    }
  }

  private async execute(): Promise<Reply | undefined> {
    const { route, exchange, responder } = this
    const { options } = this.serving
    const { raw, originalUrl } = this.request
    const { headers } = raw
    await awaitTurn(options, this.connection, this.reply.raw)
    const query = validated(route.query, queryOf(originalUrl), 'the query')
    const timeoutMs = query.timeoutMs ?? options.timeouts.requestMs
    const waitedMs = await this.awaitStart(raw, timeoutMs)
    if (waitedMs === undefined) throw options.intake.limits.calls.error()
    if (!exchange.connected) return undefined
    this.checkCaller()
    checkHeaders(headers, route.headers)
    const parameters = this.request.params as PathParameters
    const { keyspace, key } = targetOf(route, parameters, query.key)
    const type =
      route.body === undefined ? '' : mediaTypeOf(headers['content-type'], Object.keys(route.body))
    const body = hasBody(raw)
      ? await readBody(raw, this.reply.raw, bodyBytesMax(route), options)
      : NO_BYTES
    exchange.admit(originalUrl.length + body.length, timeoutMs - waitedMs)
    await exchange.turnFor(body.length)
    return route.handle({
      exchange,
      responder,
      keyspace,
      collection: nameOf(parameters.collection, 'the collection'),
      index: nameOf(parameters.index, 'the index'),
      key,
      query,
      headers,
      type,
      body,
      detach: () => exchange.detach(),
    })
  }

  /** Resolves with the milliseconds that the request has waited, or undefined if it is refused. */
  private async awaitStart(raw: IncomingMessage, timeoutMs: number): Promise<number | undefined> {
    const { queue, pools, limits } = this.serving.options.intake
    let start!: (waitedMs?: number) => void
    const started = new Promise<number | undefined>((resolve) => (start = resolve))
    queue.submit({
      admissionClass: admissionClassOf(this.route.kind),
      timeoutMs,
      start,
      refuse: start,
    })
    if (queue.waiting === 0 || !hasBody(raw)) return started
    // Up to 64 KiB of the body arrive meanwhile, without an event.
    const evict = (): void => {
      limits.uploads.refusals++
      start()
    }
    const upload = { evict }
    const push = raw.push.bind(raw)
    const count = (): void => {
      if (raw.readableLength > UNCOUNTED_BYTES) pools.uploads.hold(upload, raw.readableLength)
    }
    raw.push = (chunk) => {
      const wantsMore = push(chunk)
      count()
      return wantsMore
    }
    count()
    return started.finally(() => {
      raw.push = push
      pools.uploads.hold(upload, 0)
    })
  }

  /** The gateway checks the permissions on keys, and reports its denials in the same way. */
  private checkCaller(): void {
    const { route, exchange, connection } = this
    const { options } = this.serving
    const { headers } = this.request.raw
    try {
      if (options.access.isSecure && route.kind !== undefined) {
        exchange.identity = authenticate(headers, connection.certificate, options)
      }
      checkNotFromPage(headers, exchange.identity, options)
    } catch (error) {
      if (error instanceof RingKvError && error.code !== 'NO_QUORUM') {
        options.access.denials.notify({
          user: exchange.identity?.user ?? '',
          address: connection.peer,
          action: `kv.${route.kind ?? route.name}`,
          code: error.code,
          reason: error.message,
        })
      }
      throw error
    }
  }

  private replyTo(error: unknown): Reply {
    const { route, exchange } = this
    if (!(error instanceof RingKvError)) this.report(error)
    const known = asRingKvError(error)
    if (!exchange.hasAsked && route.kind !== undefined && route.kind !== 'admin')
      this.serving.options.intake.rejected(route.kind, known.code)
    return (route.replyTo ?? problemReply)(known)
  }

  private report(error: unknown): void {
    if (error instanceof FatalError) throw error
    this.serving.options.log({ kind: 'handler-failed', where: `HTTP ${this.route.name}`, error })
  }
}

function nameOf(encoded: string | undefined, what: string): string {
  return encoded === undefined ? '' : utf8Of(bytesOfParameter(percentDecoded(encoded))!, what)
}

function bodyBytesMax({ body, kind }: Route): number {
  if (body === undefined) return 0
  return kind === undefined ? ANONYMOUS_BYTES_MAX : REQUEST_BYTES_MAX
}

/** @throws RingKvError INVALID_ARGUMENT, KEY_INVALID */
function targetOf(
  route: Route,
  parameters: PathParameters,
  keyInQuery: string | undefined,
): { keyspace: string; key: Buffer } {
  const { keyspace: name, '*': rest = '' } = parameters
  if (name === '') throw invalid('the URL names no keyspace: the default one is "default"')
  const keyspace = nameOf(name, 'the keyspace')
  if (!route.path.endsWith(KEY_PATH)) return { keyspace, key: NO_BYTES }
  if (rest !== '' && keyInQuery !== undefined)
    throw invalid('the URL has a key in its path and in its query')
  const key = keyInQuery ?? percentDecoded(rest)
  if (key === '') throw rejectionError('KEY_INVALID', 'the URL names no key')
  return { keyspace, key: bytesOfParameter(key)! }
}
