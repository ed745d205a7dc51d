/**
 * The Kv service for a gRPC server: sessions, and the unary twins of every request. A twin puts its
 * message into the same `Request` that a session would carry and hands it to the same handler, so
 * both ways to call have one meaning.
 */
import {
  Metadata,
  type sendUnaryData,
  type ServerDuplexStream,
  type ServerUnaryCall,
  type ServerWritableStream,
} from '@grpc/grpc-js'
import { answerMarginMs } from '../../base/answer-margin.ts'
import type { Clock } from '../../base/clock.ts'
import { RingKvError } from '../../base/errors.ts'
import { runInScope } from '../../base/request-scope.ts'
import { ANSWER_BYTES_MAX, shrunkAnswer } from '../wire/answer-size.ts'
import { encodeError, statusOfError } from '../wire/error-codec.ts'
import { ClientRequest, type RequestOwner } from './client-request.ts'
import { REQUEST_BYTES, tooManyOpen, type Reader } from './open-requests.ts'
import { encodeMessage, wire, type MessageType } from '../wire/protobuf.ts'
import { sizeOfRequest, UndecodableRequest } from '../wire/request-check.ts'
import type { Requester, RequestHandler, SessionHandler } from './request-handler.ts'
import { shownBy, type Identity } from '../grpc/caller.ts'
import { cutOffCall } from '../grpc/grpc-internals.ts'
import { EncodedAnswer, KV_SERVICE, type Handlers } from '../grpc/services.ts'
import { serveSession, type SessionServerOptions } from './session-server.ts'

export interface KvServiceOptions extends SessionServerOptions {
  readonly clock: Clock
}

type RequestBody = NonNullable<wire.Request['body']>
type ResponseBody = Exclude<NonNullable<wire.Response['body']>, 'error'>
type UnaryCall = ServerUnaryCall<unknown, unknown>
type ScanCall = ServerWritableStream<wire.ScanRequest, EncodedAnswer>
type WatchCall = ServerWritableStream<wire.WatchRequest, EncodedAnswer>

/** Every call carries one request, so its id needs no counting. */
const ONLY_ID = 1
/** A request that came in time gets at least this much: its answer may be there already. */
const TIMEOUT_MS_MIN = 0.5

/** The implementation to add to a server together with `KV_SERVICE`. */
export function kvService(
  handler: SessionHandler,
  options: KvServiceOptions,
): Handlers<typeof KV_SERVICE> {
  const unary = (request: RequestBody, response: ResponseBody) => {
    return (call: UnaryCall, callback: sendUnaryData<unknown>) => {
      new UnaryRequester(call, response, callback).start(handler, request, options)
    }
  }
  return {
    Session: (call: ServerDuplexStream<Buffer, Buffer>) => serveSession(call, handler, options),
    Get: unary('get', 'get'),
    BatchGet: unary('batchGet', 'batchGet'),
    ScanPage: unary('scan', 'scan'),
    Scan: (call: ScanCall) => new StreamRequester(call, scanStep).start(handler, options),
    Watch: (call: WatchCall) => new StreamRequester(call, watchStep).start(handler, options),
    Put: unary('put', 'written'),
    Delete: unary('delete', 'written'),
    Increment: unary('increment', 'written'),
    ListAppend: unary('listAppend', 'written'),
    ListPrepend: unary('listPrepend', 'written'),
    ListRemove: unary('listRemove', 'written'),
    DeleteRange: unary('deleteRange', 'rangeDeleted'),
    BatchPut: unary('batchPut', 'batchPut'),
    Transact: unary('transact', 'transact'),
    Begin: unary('begin', 'begin'),
    Commit: unary('commit', 'transact'),
    Resolve: unary('resolve', 'resolve'),
    Conflicts: unary('conflicts', 'conflicts'),
    History: unary('history', 'history'),
  }
}

/** The request that a session would have carried. */
function requestOf(body: RequestBody, message: unknown, timeoutMs: number): wire.Request {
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
  return leftMs === undefined ? 0 : Math.max(TIMEOUT_MS_MIN, leftMs - answerMarginMs(leftMs))
}

function handle(
  handler: RequestHandler,
  from: Requester,
  request: wire.Request,
  scope: ClientRequest,
): void {
  const body: unknown = request.body === undefined ? undefined : request[request.body]
  if (body instanceof UndecodableRequest) {
    from.respond(ONLY_ID, { error: encodeError(body.error) })
    return
  }
  runInScope(scope, () => handler.request(from, request))
}

/**
 * Counts what a call costs, from its request to its last answer, as sessions do for theirs. Returns
 * how to end that, or undefined if there is no room for it.
 */
function charged(request: unknown, { load, budget }: KvServiceOptions): (() => void) | undefined {
  const bytes = REQUEST_BYTES + sizeOfRequest(request)
  if (budget?.take(bytes) === false) return undefined
  load?.begun()
  let isOver = false
  return () => {
    if (isOver) return
    isOver = true
    load?.done()
    budget?.giveBack(bytes)
  }
}

class UnaryRequester implements Requester, Reader, RequestOwner {
  readonly client = ''
  readonly actor = ''
  identity: Identity | undefined
  private readonly call: UnaryCall
  private readonly expected: ResponseBody
  private readonly callback: sendUnaryData<unknown>
  private answered = false
  private scope: ClientRequest | undefined
  private over: (() => void) | undefined
  private untaken: KvServiceOptions['untaken']

  constructor(call: UnaryCall, expected: ResponseBody, callback: sendUnaryData<unknown>) {
    this.call = call
    this.expected = expected
    this.callback = callback
  }

  get peer(): string {
    return this.call.getPeer()
  }

  get connected(): boolean {
    return !this.answered && !this.call.cancelled
  }

  start(handler: RequestHandler, body: RequestBody, options: KvServiceOptions): void {
    this.identity = options.identify?.(shownBy(this.call))
    this.untaken = options.untaken
    this.over = charged(this.call.request, options)
    if (this.over === undefined) {
      this.respond(ONLY_ID, { error: encodeError(tooManyOpen()) })
      return
    }
    const leftMs = timeLeft(this.call, options.clock)
    if (leftMs !== undefined && leftMs <= 0) {
      this.respond(ONLY_ID, { error: encodeError(cameTooLate()) })
      return
    }
    const request = requestOf(body, this.call.request, timeoutOf(leftMs))
    this.scope = new ClientRequest(this, options.log, request)
    handle(handler, this, request, this.scope)
  }

  respond(_id: number, response: wire.Response.$Properties): void {
    runInScope(this.scope, () => this.send(this.scope?.checked(response) ?? response))
  }

  requestFailed(_request: ClientRequest, error: wire.Error.$Properties): void {
    this.send({ error })
  }

  private send(response: wire.Response.$Properties): void {
    if (this.answered) return
    // First, as it may throw: the error then takes the place of this response.
    const encoded = encodeAnswer(this.expected, response)
    this.answered = true
    this.over?.()
    if (!(encoded instanceof EncodedAnswer)) {
      this.callback(statusOfError(encoded))
      return
    }
    // gRPC says so when the last byte has left, too.
    this.call.once('cancelled', () => this.untaken?.holds(this, 0))
    this.untaken?.holds(this, encoded.bytes.length)
    this.callback(null, encoded)
  }

  cutOff(): void {
    cutOffCall(this.call)
  }
}

/**
 * How one kind of request goes on after an answer. `goOn` changes the request for the next answer,
 * or returns false if that was the last one.
 */
interface Step<Request, Response> {
  readonly body: 'scan' | 'watch'
  goOn(request: Request, answer: Response): boolean
}

const scanStep: Step<wire.ScanRequest, wire.ScanResponse.$Properties> = {
  body: 'scan',
  goOn: (request, { cursor }) => {
    request.cursor = cursor ?? NO_BYTES
    return request.cursor.length > 0
  },
}

const watchStep: Step<wire.WatchRequest, wire.WatchResponse.$Properties> = {
  body: 'watch',
  goOn: (request, { token }) => {
    request.token = token ?? NO_BYTES
    return true
  },
}

const NO_BYTES = Buffer.alloc(0)

/**
 * Runs a scan or a watch answer by answer: the next is asked for when the client has taken the one
 * before.
 */
class StreamRequester<Request, Response> implements Requester, Reader, RequestOwner {
  readonly client = ''
  readonly actor = ''
  identity: Identity | undefined
  private readonly call: ServerWritableStream<Request, EncodedAnswer>
  private readonly step: Step<Request, Response>
  private next: (() => void) | undefined
  private scope: ClientRequest | undefined
  private over: () => void = () => undefined
  private untaken: KvServiceOptions['untaken']

  constructor(call: ServerWritableStream<Request, EncodedAnswer>, step: Step<Request, Response>) {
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
    this.identity = options.identify?.(shownBy(this.call))
    const leftMs = timeLeft(this.call, options.clock)
    // The margin of the whole stream, so that its last message is an error with a trailer, however
    // many answers came before.
    const marginMs = leftMs === undefined ? 0 : answerMarginMs(leftMs)
    const scope = new ClientRequest(this, options.log, requestOf(this.step.body, request, 0))
    this.scope = scope
    let first = true
    this.next = () => {
      const left = timeLeft(this.call, options.clock)
      const timeoutMs = left === undefined ? 0 : Math.max(TIMEOUT_MS_MIN, left - marginMs)
      if (!first && timeoutMs === TIMEOUT_MS_MIN) this.fail(encodeError(outOfTime(this.step.body)))
      else handle(handler, this, requestOf(this.step.body, request, timeoutMs), scope)
      first = false
    }
    this.untaken = options.untaken
    const over = charged(request, options)
    if (over === undefined) {
      this.fail(encodeError(tooManyOpen()))
      return
    }
    this.over = () => {
      over()
      this.untaken?.holds(this, 0)
    }
    this.call.on('error', () => this.over())
    this.call.on('cancelled', () => this.over())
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
    const answer = response[this.step.body] as Response | null | undefined
    const encoded = encodeAnswer(this.step.body, response)
    if (!(encoded instanceof EncodedAnswer)) {
      this.fail(encoded)
      return
    }
    const goesOn = this.step.goOn(this.call.request, answer!)
    // The callback runs when the answer has left, so at most one answer waits here for a slow
    // reader.
    this.untaken?.holds(this, encoded.bytes.length)
    this.call.write(encoded, () => this.taken(goesOn))
  }

  cutOff(): void {
    this.over()
    cutOffCall(this.call)
  }

  private fail(error: wire.Error.$Properties): void {
    this.call.emit('error', statusOfError(error))
  }

  private taken(goesOn: boolean): void {
    this.untaken?.holds(this, 0)
    if (!this.connected) return
    if (goesOn) this.next?.()
    else {
      this.over()
      this.call.end(new Metadata())
    }
  }
}

/**
 * The encoded body, or the error to answer instead. An answer that is too large fails only this
 * call.
 */
function encodeAnswer(
  body: ResponseBody,
  response: wire.Response.$Properties,
  isShrunk = false,
): EncodedAnswer | wire.Error.$Properties {
  const message = response[body]
  if (message === null || message === undefined) return response.error ?? unexpected()
  const bytes = encodeMessage(ANSWERS[body] as MessageType<unknown, unknown>, message)
  if (bytes.length <= ANSWER_BYTES_MAX || isShrunk) return new EncodedAnswer(bytes)
  return encodeAnswer(body, shrunkAnswer(response, bytes.length), true)
}

const ANSWERS: Readonly<Record<ResponseBody, unknown>> = {
  get: wire.GetResponse,
  batchGet: wire.BatchGetResponse,
  scan: wire.ScanResponse,
  written: wire.WriteResponse,
  batchPut: wire.BatchPutResponse,
  transact: wire.TransactResponse,
  begin: wire.BeginResponse,
  resolve: wire.ResolveResponse,
  conflicts: wire.ConflictsResponse,
  history: wire.HistoryResponse,
  rangeDeleted: wire.DeleteRangeResponse,
  watch: wire.WatchResponse,
}

/** No caller waits for the answer any more, so a write that is new must not happen. */
function cameTooLate(): RingKvError {
  return new RingKvError('DEADLINE', 'the deadline had passed when the request came')
}

function outOfTime(body: 'scan' | 'watch'): RingKvError {
  const message = `the ${body} has reached its deadline; go on from the last answer that came`
  return new RingKvError('DEADLINE', message)
}

function unexpected(): wire.Error.$Properties {
  return encodeError(new RingKvError('INTERNAL', 'the answer has another type'))
}
