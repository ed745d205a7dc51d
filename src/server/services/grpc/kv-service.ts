/**
 * The gRPC Kv service: sessions, and a method for every request type. Such a method wraps its
 * message in the `Request` that a session would carry and passes it to the same handler, so both
 * calling styles have the same semantics.
 */
import { Metadata, type sendUnaryData, type ServerWritableStream } from '@grpc/grpc-js'
import { RingKvError } from '../../../base/errors.ts'
import { responseMarginMs } from '../../../base/response-margin.ts'
import type { Identity } from '../../../net/grpc/caller.ts'
import { encodeFrame } from '../../../net/grpc/frame-builder.ts'
import { cutOff, progressOf, streamOf } from '../../../net/grpc/grpc-internals.ts'
import { EncodedResponse, type Handlers, type KV_SERVICE } from '../../../net/grpc/services.ts'
import type { RequestHandler, SessionHandler } from '../../../net/session/request-handler.ts'
import { encodeError, statusOfError } from '../../../net/wire/error-codec.ts'
import { WRITE_KINDS, type WriteKind } from '../../../net/wire/operation-table.ts'
import { wire, type MessageType } from '../../../net/wire/protobuf.ts'
import { sizeOfRequest, UndecodableRequest } from '../../../net/wire/request-check.ts'
import { bytesMaxOf, RESPONSE_BYTES_MAX, shrinkResponse } from '../../../net/wire/response-size.ts'
import type { Intake } from '../intake/intake.ts'
import type { Evictable } from '../../flow/memory/pool.ts'
import { serveSession, type KvServiceOptions } from './session-server.ts'
import type { Ticket, TicketOwner } from '../intake/ticket.ts'
import { BYTE_COST } from '../../flow/scheduling/work-costs.ts'

export type RequestBody = NonNullable<wire.Request['body']>
type ResponseBody = Exclude<NonNullable<wire.Response['body']>, 'error'>
/** A unary call has the members that are used without a check for a stream. */
type GrpcCall = ServerWritableStream<object, EncodedResponse> & {
  /** Set by request-checks.ts in a secure cluster. */
  readonly identity?: Identity
  /** Set by request-checks.ts if it has counted any. */
  readonly elements?: number
}

/** Every call carries one request, so its id is constant. */
const ONLY_ID = 1
/**
 * Minimum timeout of a request that arrived before its deadline, in milliseconds: its response may
 * be available immediately. 0 would select the default timeout.
 */
export const TIMEOUT_MS_MIN = 0.5
const NO_BYTES = Buffer.alloc(0)

type Bodies = readonly [request: RequestBody, response: ResponseBody]

const WRITE_METHODS = Object.fromEntries(
  WRITE_KINDS.map((kind): [string, Bodies] => [
    kind[0]!.toUpperCase() + kind.slice(1),
    [kind, 'written'],
  ]),
) as Record<Capitalize<WriteKind>, Bodies>

/** The fields of `Request` and `Response` that the messages of each method stand for. */
export const METHODS = {
  ...WRITE_METHODS,
  Get: ['get', 'get'],
  BatchGet: ['batchGet', 'batchGet'],
  Scan: ['scan', 'scan'],
  Watch: ['watch', 'watch'],
  ScanPage: ['scan', 'scan'],
  Query: ['query', 'query'],
  Count: ['count', 'count'],
  QueryPartition: ['queryPartition', 'query'],
  CountPartition: ['countPartition', 'count'],
  ListLength: ['listLength', 'listRange'],
  ListRange: ['listRange', 'listRange'],
  ListWait: ['listWait', 'listWait'],
  DeleteRange: ['deleteRange', 'rangeDeleted'],
  BatchPut: ['batchPut', 'batchPut'],
  Transact: ['transact', 'transact'],
  Begin: ['begin', 'begin'],
  Commit: ['commit', 'transact'],
  Resolve: ['resolve', 'resolve'],
  Acknowledge: ['acknowledge', 'acknowledge'],
  Reserve: ['reserve', 'reserve'],
  RenewReservation: ['renew', 'reservation'],
  ReleaseReservation: ['release', 'reservation'],
  Conflicts: ['conflicts', 'conflicts'],
  History: ['history', 'history'],
  Receipts: ['receipts', 'receipts'],
} as const satisfies Record<string, Bodies>

/** The implementation to add to a server together with `KV_SERVICE`. */
export function kvService(
  handler: SessionHandler,
  options: KvServiceOptions,
): Handlers<typeof KV_SERVICE> {
  const methods = Object.entries(METHODS).map(([name, bodies]) => [
    name,
    (call: GrpcCall, callback?: sendUnaryData<unknown>) =>
      new Call(handler, options, bodies, call, callback).start(),
  ])
  return {
    ...(Object.fromEntries(methods) as Handlers<typeof KV_SERVICE>),
    Session: (call: Parameters<typeof serveSession>[0]) => serveSession(call, handler, options),
  }
}

/** The request that a session would have carried. */
export function requestOf(body: RequestBody, message: unknown, timeoutMs: number): wire.Request {
  const request = new wire.Request()
  request.id = ONLY_ID
  request.timeoutMs = timeoutMs
  request[body] = message as never
  request.body = body
  return request
}

/**
 * A unary call, or the stream of a scan or a watch. A stream has backpressure: its next response is
 * requested only after the previous one has been sent.
 */
class Call implements TicketOwner, Evictable {
  readonly client = ''
  readonly actor = ''
  readonly identity: Identity | undefined
  private readonly handler: RequestHandler
  private readonly intake: Intake
  private readonly bodies: Bodies
  private readonly call: GrpcCall
  /** Undefined for a stream. */
  private readonly callback: sendUnaryData<unknown> | undefined
  private ticket: Ticket | undefined = undefined
  /** One margin for the whole call, so that a stream ends with an error trailer however long. */
  private marginMs = 0
  private isEnded = false
  private address: string | undefined = undefined

  constructor(
    handler: RequestHandler,
    { intake }: KvServiceOptions,
    bodies: Bodies,
    call: GrpcCall,
    callback: sendUnaryData<unknown> | undefined,
  ) {
    this.identity = call.identity
    this.handler = handler
    this.intake = intake
    this.bodies = bodies
    this.call = call
    this.callback = callback
  }

  get peer(): string {
    return (this.address ??= this.call.getPeer())
  }

  get progress(): number {
    return progressOf(streamOf(this.call))
  }

  get connected(): boolean {
    return !this.isEnded && !this.call.cancelled
  }

  /** Milliseconds until the deadline, which may be past or infinitely far. */
  private get leftMs(): number {
    return Number(this.call.getDeadline()) - this.intake.options.clock.wallMicros() / 1000
  }

  start(): void {
    const { intake, call, leftMs } = this
    const [body] = this.bodies
    const size = sizeOfRequest(call.request)
    intake.bytes.received += size
    const ticket = problemOf(call.request, leftMs) ?? intake.admit(this, size)
    if (ticket instanceof RingKvError) {
      intake.rejected(body, ticket.code)
      this.send({ error: encodeError(ticket) })
      return
    }
    this.ticket = ticket
    if (call.elements !== undefined) ticket.holdElements(call.elements)
    this.marginMs = responseMarginMs(leftMs)
    // gRPC also emits `cancelled` after the last byte has been sent.
    call.on('cancelled', () => {
      intake.pools.responses.hold(this, 0)
      // A unary request may be a write, which continues until it has its response.
      if (this.callback === undefined) this.end()
    })
    if (this.callback !== undefined && body !== 'listWait') ticket.run()
    this.submit(Math.max(TIMEOUT_MS_MIN, leftMs - this.marginMs))
  }

  respond(_id: number, response: wire.Response.$Properties): void {
    const ticket = this.ticket!
    ticket.respondInTurn(BYTE_COST, () => this.send(ticket.checked(response)))
  }

  requestFailed(_ticket: Ticket, error: wire.Error.$Properties): void {
    this.send({ error })
  }

  evict(): void {
    this.end()
    cutOff(streamOf(this.call))
  }

  private submit(timeoutMs: number): void {
    const given = timeoutMs === Infinity ? 0 : timeoutMs
    this.ticket!.submit(this.handler, requestOf(this.bodies[0], this.call.request, given))
  }

  private send(response: wire.Response.$Properties): void {
    const { call, callback, intake } = this
    if (this.isEnded) return
    // Encode first, because it may throw; the error then replaces this response.
    const encoded = encodeResponse(this.bodies[1], response)
    const isFailure = !(encoded instanceof EncodedResponse)
    if (isFailure || callback !== undefined) this.end()
    else this.ticket!.keepRows(0, 0)
    if (call.cancelled) return
    if (isFailure) {
      if (callback === undefined) call.emit('error', statusOfError(encoded))
      else callback(statusOfError(encoded))
      return
    }
    intake.bytes.sent += encoded.bytes.length
    if (callback !== undefined) callback(null, encoded)
    else {
      const hasMore = this.advance(response)
      call.write(encoded, () => this.sent(hasMore))
    }
    intake.pools.responses.holdResponse(this, encoded.bytes.length, encoded.bytes.length)
  }

  /** Updates the request of a stream for its next response. Returns false after the last one. */
  private advance({ scan, watch }: wire.Response.$Properties): boolean {
    const next = watch ? { token: watch.token ?? NO_BYTES } : { cursor: scan?.cursor ?? NO_BYTES }
    Object.assign(this.call.request, next)
    return next.cursor?.length !== 0
  }

  private sent(hasMore: boolean): void {
    this.intake.pools.responses.hold(this, 0)
    if (!this.connected) return
    const timeoutMs = this.leftMs - this.marginMs
    if (!hasMore) {
      this.end()
      this.call.end(new Metadata())
    } else if (timeoutMs > TIMEOUT_MS_MIN) this.submit(timeoutMs)
    else {
      const message = `the ${this.bodies[0]} has reached its deadline; resume from the last response`
      this.send({ error: encodeError(new RingKvError('DEADLINE', message)) })
    }
  }

  private end(): void {
    this.isEnded = true
    this.ticket?.release()
  }
}

function problemOf(request: object, leftMs: number): RingKvError | undefined {
  if (request instanceof UndecodableRequest) return request.error
  // The caller has stopped waiting, so a new write must not be executed.
  if (leftMs > 0) return undefined
  return new RingKvError('DEADLINE', 'the deadline had passed when the request arrived')
}

/**
 * Returns the encoded body, or the error to send instead. An oversized response fails only this
 * call.
 */
function encodeResponse(
  body: ResponseBody,
  response: wire.Response.$Properties,
  isShrunk = false,
): EncodedResponse | wire.Error.$Properties {
  const message = response[body]
  if (message === null || message === undefined) return response.error ?? unexpected()
  const bytes = encodeFrame(RESPONSE_TYPES[body] as MessageType<unknown, unknown>, message)
  // The caller's library may refuse a larger message, and a transaction can omit its results.
  const bytesMax = body === 'transact' ? RESPONSE_BYTES_MAX : bytesMaxOf(response)
  if (bytes.length <= bytesMax || isShrunk) return new EncodedResponse(bytes)
  return encodeResponse(body, shrinkResponse(response, bytes.length), true)
}

const RESPONSE_TYPES: Readonly<Record<ResponseBody, unknown>> = {
  get: wire.GetResponse,
  batchGet: wire.BatchGetResponse,
  scan: wire.ScanResponse,
  query: wire.QueryResponse,
  count: wire.CountResponse,
  written: wire.WriteResponse,
  batchPut: wire.BatchPutResponse,
  transact: wire.TransactResponse,
  begin: wire.BeginResponse,
  resolve: wire.ResolveResponse,
  acknowledge: wire.AcknowledgeResponse,
  reserve: wire.ReserveResponse,
  reservation: wire.ReservationResponse,
  conflicts: wire.ConflictsResponse,
  history: wire.HistoryResponse,
  receipts: wire.ReceiptsResponse,
  rangeDeleted: wire.DeleteRangeResponse,
  watch: wire.WatchResponse,
  listRange: wire.ListRangeResponse,
  listWait: wire.ListWaitResponse,
}

function unexpected(): wire.Error.$Properties {
  return encodeError(new RingKvError('INTERNAL', 'the response has an unexpected type'))
}
