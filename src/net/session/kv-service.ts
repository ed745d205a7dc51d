/**
 * The gRPC Kv service: sessions, and a unary method for every request type. A unary method wraps
 * its message in the `Request` that a session would carry and passes it to the same handler, so
 * both calling styles have the same semantics.
 */
import {
  Metadata,
  type sendUnaryData,
  type ServerDuplexStream,
  type ServerUnaryCall,
  type ServerWritableStream,
} from '@grpc/grpc-js'
import { responseMarginMs } from '../../base/response-margin.ts'
import type { Clock } from '../../base/clock.ts'
import { RingKvError } from '../../base/errors.ts'
import { runInScope } from '../../base/request-scope.ts'
import { RESPONSE_BYTES_MAX, shrinkResponse } from '../wire/response-size.ts'
import { encodeError, statusOfError } from '../wire/error-codec.ts'
import type { Admission } from './admission.ts'
import { ClientRequest, type RequestOwner } from './client-request.ts'
import type { ClientTraffic } from './client-traffic.ts'
import { REQUEST_BYTES, tooManyOpen, type Reader } from './open-requests.ts'
import { encodeMessage, wire, type MessageType } from '../wire/protobuf.ts'
import { sizeOfRequest, UndecodableRequest } from '../wire/request-check.ts'
import type { Requester, RequestHandler, SessionHandler } from './request-handler.ts'
import { credentialsOf, type Identity } from '../grpc/caller.ts'
import { cutOffCall } from '../grpc/grpc-internals.ts'
import { EncodedResponse, KV_SERVICE, type Handlers } from '../grpc/services.ts'
import { serveSession, type SessionServerOptions } from './session-server.ts'
import { WRITE_KINDS, type WriteKind } from '../wire/operations.ts'

export interface KvServiceOptions extends SessionServerOptions {
  readonly clock: Clock
  /** Counts the running unary calls. `UnaryGate` decides which ones start. */
  readonly admission?: Admission
}

export type RequestBody = NonNullable<wire.Request['body']>
type ResponseBody = Exclude<NonNullable<wire.Response['body']>, 'error'>
type UnaryCall = ServerUnaryCall<unknown, unknown>
type ScanCall = ServerWritableStream<wire.ScanRequest, EncodedResponse>
type WatchCall = ServerWritableStream<wire.WatchRequest, EncodedResponse>

/** Every call carries one request, so its id is constant. */
const ONLY_ID = 1
/**
 * Minimum timeout of a request that arrived before its deadline, in milliseconds: its response may
 * be available immediately.
 */
const TIMEOUT_MS_MIN = 0.5

type Bodies = readonly [request: RequestBody, response: ResponseBody]

const WRITE_METHODS = Object.fromEntries(
  WRITE_KINDS.map((kind): [string, Bodies] => [
    kind[0]!.toUpperCase() + kind.slice(1),
    [kind, 'written'],
  ]),
) as Record<Capitalize<WriteKind>, Bodies>

/** For each unary method, the fields of `Request` and `Response` that its messages stand for. */
export const UNARY_METHODS = {
  ...WRITE_METHODS,
  Get: ['get', 'get'],
  BatchGet: ['batchGet', 'batchGet'],
  ScanPage: ['scan', 'scan'],
  ListLength: ['listLength', 'listRange'],
  ListRange: ['listRange', 'listRange'],
  ListWait: ['listWait', 'listWait'],
  DeleteRange: ['deleteRange', 'rangeDeleted'],
  BatchPut: ['batchPut', 'batchPut'],
  Transact: ['transact', 'transact'],
  Begin: ['begin', 'begin'],
  Commit: ['commit', 'transact'],
  Resolve: ['resolve', 'resolve'],
  Reserve: ['reserve', 'reserve'],
  RenewReservation: ['renew', 'reservation'],
  ReleaseReservation: ['release', 'reservation'],
  Conflicts: ['conflicts', 'conflicts'],
  History: ['history', 'history'],
} as const satisfies Record<string, Bodies>

/** The implementation to add to a server together with `KV_SERVICE`. */
export function kvService(
  handler: SessionHandler,
  options: KvServiceOptions,
): Handlers<typeof KV_SERVICE> {
  const unary = ([request, response]: Bodies) => {
    return (call: UnaryCall, callback: sendUnaryData<unknown>) => {
      new UnaryRequester(call, response, callback).start(handler, request, options)
    }
  }
  const methods = Object.entries(UNARY_METHODS).map(([name, bodies]) => [name, unary(bodies)])
  return {
    Session: (call: ServerDuplexStream<Buffer, Buffer>) => serveSession(call, handler, options),
    Scan: (call: ScanCall) => new StreamRequester(call, scanStep).start(handler, options),
    Watch: (call: WatchCall) => new StreamRequester(call, watchStep).start(handler, options),
    ...(Object.fromEntries(methods) as Record<
      keyof typeof UNARY_METHODS,
      ReturnType<typeof unary>
    >),
  }
}

/** The request that a session would have carried. */
export function requestOf(body: RequestBody, message: unknown, timeoutMs: number): wire.Request {
  const request = new wire.Request({ id: ONLY_ID, timeoutMs })
  Object.assign(request, { [body]: message, body })
  return request
}

/** Milliseconds until a call's deadline, which may be past; undefined = it has none. */
function timeLeft(call: Pick<UnaryCall, 'getDeadline'>, clock: Clock): number | undefined {
  const deadline = Number(call.getDeadline())
  return Number.isFinite(deadline) ? deadline - clock.wallMicros() / 1000 : undefined
}

/** The `timeout_ms` of a request that has `leftMs` left; 0 = no deadline. */
function timeoutOf(leftMs: number | undefined): number {
  return leftMs === undefined ? 0 : Math.max(TIMEOUT_MS_MIN, leftMs - responseMarginMs(leftMs))
}

function handle(
  handler: RequestHandler,
  from: Requester,
  request: wire.Request,
  scope: ClientRequest,
  traffic: ClientTraffic | undefined,
): void {
  const body: unknown = request.body === undefined ? undefined : request[request.body]
  if (body instanceof UndecodableRequest) {
    traffic?.rejected(request.body, body.error.code)
    from.respond(ONLY_ID, { error: encodeError(body.error) })
    return
  }
  runInScope(scope, () => handler.request(from, request))
}

/**
 * Admission control: charges a call to the node's budget from its request to its last response, as
 * sessions do. Returns a function that releases the charge, or undefined if the budget is
 * exhausted.
 */
function charge(
  body: RequestBody,
  request: unknown,
  { load, budget, traffic }: KvServiceOptions,
): (() => void) | undefined {
  const size = sizeOfRequest(request)
  const bytes = REQUEST_BYTES + size
  if (traffic !== undefined) traffic.bytes.received += size
  if (budget?.take(bytes) === false) {
    traffic?.rejected(body, 'OVERLOADED')
    return undefined
  }
  load?.begun()
  let isReleased = false
  return () => {
    if (isReleased) return
    isReleased = true
    load?.done()
    budget?.release(bytes)
  }
}

class UnaryRequester implements Requester, Reader, RequestOwner {
  readonly client = ''
  readonly actor = ''
  identity: Identity | undefined
  private readonly call: UnaryCall
  private readonly expected: ResponseBody
  private readonly callback: sendUnaryData<unknown>
  private hasResponded = false
  private scope: ClientRequest | undefined
  private release: (() => void) | undefined
  private finished: (() => void) | undefined
  private unsentResponses: KvServiceOptions['unsentResponses']
  private traffic: ClientTraffic | undefined

  constructor(call: UnaryCall, expected: ResponseBody, callback: sendUnaryData<unknown>) {
    this.call = call
    this.expected = expected
    this.callback = callback
  }

  get peer(): string {
    return this.call.getPeer()
  }

  get connected(): boolean {
    return !this.hasResponded && !this.call.cancelled
  }

  start(handler: RequestHandler, body: RequestBody, options: KvServiceOptions): void {
    this.identity = options.identify?.(credentialsOf(this.call))
    this.unsentResponses = options.unsentResponses
    this.traffic = options.traffic
    this.release = charge(body, this.call.request, options)
    if (this.release === undefined) {
      this.respond(ONLY_ID, { error: encodeError(tooManyOpen()) })
      return
    }
    const leftMs = timeLeft(this.call, options.clock)
    if (leftMs !== undefined && leftMs <= 0) {
      options.traffic?.rejected(body, 'DEADLINE')
      this.respond(ONLY_ID, { error: encodeError(arrivedTooLate()) })
      return
    }
    if (body !== 'listWait') this.finished = options.admission?.run()
    const request = requestOf(body, this.call.request, timeoutOf(leftMs))
    this.scope = new ClientRequest(this, options.log, request)
    handle(handler, this, request, this.scope, options.traffic)
  }

  respond(_id: number, response: wire.Response.$Properties): void {
    runInScope(this.scope, () => this.send(this.scope?.checked(response) ?? response))
  }

  requestFailed(_request: ClientRequest, error: wire.Error.$Properties): void {
    this.send({ error })
  }

  private send(response: wire.Response.$Properties): void {
    if (this.hasResponded) return
    // Encode first, because it may throw; the error then replaces this response.
    const encoded = encodeResponse(this.expected, response)
    this.hasResponded = true
    this.release?.()
    this.finished?.()
    if (!(encoded instanceof EncodedResponse)) {
      this.callback(statusOfError(encoded))
      return
    }
    // gRPC also emits `cancelled` after the last byte has been sent.
    this.call.once('cancelled', () => this.unsentResponses?.setUsage(this, 0))
    this.unsentResponses?.setUsage(this, encoded.bytes.length)
    if (this.traffic !== undefined) this.traffic.bytes.sent += encoded.bytes.length
    this.callback(null, encoded)
  }

  cutOff(): void {
    cutOffCall(this.call)
  }
}

/**
 * How a streaming request continues after a response. `advance` updates the request for the next
 * response, or returns false after the last one.
 */
interface Step<Request, Response> {
  readonly body: 'scan' | 'watch'
  advance(request: Request, body: Response): boolean
}

const scanStep: Step<wire.ScanRequest, wire.ScanResponse.$Properties> = {
  body: 'scan',
  advance: (request, { cursor }) => {
    request.cursor = cursor ?? NO_BYTES
    return request.cursor.length > 0
  },
}

const watchStep: Step<wire.WatchRequest, wire.WatchResponse.$Properties> = {
  body: 'watch',
  advance: (request, { token }) => {
    request.token = token ?? NO_BYTES
    return true
  },
}

const NO_BYTES = Buffer.alloc(0)

/**
 * Streams a scan or a watch with backpressure: the next response is requested only after the
 * previous one has been sent.
 */
class StreamRequester<Request, Response> implements Requester, Reader, RequestOwner {
  readonly client = ''
  readonly actor = ''
  identity: Identity | undefined
  private readonly call: ServerWritableStream<Request, EncodedResponse>
  private readonly step: Step<Request, Response>
  private next: (() => void) | undefined
  private scope: ClientRequest | undefined
  private release: () => void = () => undefined
  private unsentResponses: KvServiceOptions['unsentResponses']
  private traffic: ClientTraffic | undefined

  constructor(call: ServerWritableStream<Request, EncodedResponse>, step: Step<Request, Response>) {
    this.call = call
    this.step = step
  }

  get peer(): string {
    return this.call.getPeer()
  }

  get connected(): boolean {
    return !this.call.cancelled && !this.call.destroyed
  }

  start(handler: RequestHandler, options: KvServiceOptions): void {
    const { request } = this.call
    this.identity = options.identify?.(credentialsOf(this.call))
    const leftMs = timeLeft(this.call, options.clock)
    // One deadline margin for the whole stream, so that it ends with an error trailer regardless of
    // how many responses came before.
    const marginMs = leftMs === undefined ? 0 : responseMarginMs(leftMs)
    const scope = new ClientRequest(this, options.log, requestOf(this.step.body, request, 0))
    this.scope = scope
    let first = true
    this.next = () => {
      const left = timeLeft(this.call, options.clock)
      const timeoutMs = left === undefined ? 0 : Math.max(TIMEOUT_MS_MIN, left - marginMs)
      if (!first && timeoutMs === TIMEOUT_MS_MIN) this.fail(encodeError(outOfTime(this.step.body)))
      else
        handle(handler, this, requestOf(this.step.body, request, timeoutMs), scope, options.traffic)
      first = false
    }
    this.unsentResponses = options.unsentResponses
    this.traffic = options.traffic
    const release = charge(this.step.body, request, options)
    if (release === undefined) {
      this.fail(encodeError(tooManyOpen()))
      return
    }
    this.release = () => {
      release()
      this.unsentResponses?.setUsage(this, 0)
    }
    this.call.on('error', () => this.release())
    this.call.on('cancelled', () => this.release())
    this.next()
  }

  respond(_id: number, response: wire.Response.$Properties): void {
    runInScope(this.scope, () => this.send(response))
  }

  requestFailed(_request: ClientRequest, error: wire.Error.$Properties): void {
    this.send({ error })
  }

  private send(response: wire.Response.$Properties): void {
    if (!this.connected || this.call.writableEnded) return
    const body = response[this.step.body] as Response | null | undefined
    const encoded = encodeResponse(this.step.body, response)
    if (!(encoded instanceof EncodedResponse)) {
      this.fail(encoded)
      return
    }
    const hasMore = this.step.advance(this.call.request, body!)
    // The callback runs when the response has been sent, so at most one is buffered for a slow
    // reader.
    this.unsentResponses?.setUsage(this, encoded.bytes.length)
    if (this.traffic !== undefined) this.traffic.bytes.sent += encoded.bytes.length
    this.call.write(encoded, () => this.onSent(hasMore))
  }

  cutOff(): void {
    this.release()
    cutOffCall(this.call)
  }

  private fail(error: wire.Error.$Properties): void {
    this.call.emit('error', statusOfError(error))
  }

  private onSent(hasMore: boolean): void {
    this.unsentResponses?.setUsage(this, 0)
    if (!this.connected) return
    if (hasMore) this.next?.()
    else {
      this.release()
      this.call.end(new Metadata())
    }
  }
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
  const bytes = encodeMessage(RESPONSE_TYPES[body] as MessageType<unknown, unknown>, message)
  if (bytes.length <= RESPONSE_BYTES_MAX || isShrunk) return new EncodedResponse(bytes)
  return encodeResponse(body, shrinkResponse(response, bytes.length), true)
}

const RESPONSE_TYPES: Readonly<Record<ResponseBody, unknown>> = {
  get: wire.GetResponse,
  batchGet: wire.BatchGetResponse,
  scan: wire.ScanResponse,
  written: wire.WriteResponse,
  batchPut: wire.BatchPutResponse,
  transact: wire.TransactResponse,
  begin: wire.BeginResponse,
  resolve: wire.ResolveResponse,
  reserve: wire.ReserveResponse,
  reservation: wire.ReservationResponse,
  conflicts: wire.ConflictsResponse,
  history: wire.HistoryResponse,
  rangeDeleted: wire.DeleteRangeResponse,
  watch: wire.WatchResponse,
  listRange: wire.ListRangeResponse,
  listWait: wire.ListWaitResponse,
}

/** The caller has stopped waiting, so a new write must not be executed. */
function arrivedTooLate(): RingKvError {
  return new RingKvError('DEADLINE', 'the deadline had passed when the request arrived')
}

function outOfTime(body: 'scan' | 'watch'): RingKvError {
  const message = `the ${body} has reached its deadline; resume from the last response`
  return new RingKvError('DEADLINE', message)
}

function unexpected(): wire.Error.$Properties {
  return encodeError(new RingKvError('INTERNAL', 'the response has an unexpected type'))
}
