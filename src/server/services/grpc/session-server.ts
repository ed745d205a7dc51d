/**
 * The server side of a session: one multiplexed bidirectional stream with many requests and
 * responses per frame, matched by id in any order. Responses are encoded as they complete and sent
 * together at the end of the event loop turn.
 *
 * A session's open requests are limited in number and bytes. Those of a disconnected client keep
 * their tickets until they finish. As backpressure, a client that does not read its responses has
 * its requests left unread.
 *
 * A bad request does not affect others. If it cannot be decoded, is too large or reuses the id of
 * an open request, it gets an error response, under its own id if that is usable and otherwise
 * under 0. Only a structurally invalid frame ends the session.
 */
import { messageOf } from '../../../base/message-of.ts'
import { HighChurnMap } from '../../../base/high-churn-map.ts'
import { Metadata, status, type ServerDuplexStream, type StatusObject } from '@grpc/grpc-js'
import { responseMarginMs } from '../../../base/response-margin.ts'
import type { Timer } from '../../../base/clock.ts'
import { invalid, RingKvError } from '../../../base/errors.ts'
import { unknownRequest } from '../../../base/version.ts'
import { bytesMaxOf, shrinkResponse } from '../../../net/wire/response-size.ts'
import { asRingKvError, encodeError, statusOfError } from '../../../net/wire/error-codec.ts'
import { cutOff, progressOf, streamOf } from '../../../net/grpc/grpc-internals.ts'
import { useDirectServerFrames } from '../../../net/grpc/direct-frames.ts'
import { FrameQueue, MessageTooLarge } from '../../../net/grpc/frame-queue.ts'
import { credentialsOf, type Identify, type Identity } from '../../../net/grpc/caller.ts'
import { decodeClientId } from '../../../net/wire/operation-id-codec.ts'
import { wire, wireReader, type WireReader } from '../../../net/wire/protobuf.ts'
import { UNCOUNTED_REQUEST_BYTES } from '../../../net/wire/request-bounds.ts'
import { summaryOf, undecodable, unknownEnumInBody } from '../../../net/wire/request-check.ts'
import { requestReader } from '../../../net/wire/scalar-run.ts'
import { actorOf } from '../../../net/wire/request-context.ts'
import type { Connections } from '../intake/connections.ts'
import type { Intake } from '../intake/intake.ts'
import type { Evictable } from '../../flow/memory/pool.ts'
import { SMALL_BYTES } from '../../flow/memory/response-pool.ts'
import type { Ticket, TicketOwner } from '../intake/ticket.ts'
import type { SessionHandler, SessionRequester } from '../../../net/session/request-handler.ts'
import { LARGE_BYTES, type WorkClass } from '../../../flow/work-class.ts'
import { BYTE_COST, ELEMENT_COST, REQUEST_COST } from '../../flow/scheduling/work-costs.ts'
import { admissionClassOf } from '../intake/admission-class.ts'

export interface SessionLimits {
  /** Maximum number of requests without a response. */
  readonly openRequests: number
  /** Maximum bytes of those requests. With a quarter as many unsent, requests are not read. */
  readonly openBytes: number
  /**
   * A client that reads none of its pending responses for this many milliseconds is disconnected.
   */
  readonly slowReaderMs: number
}

export interface KvServiceOptions {
  readonly intake: Intake
  readonly connections: Pick<Connections, 'ofSession' | 'admitClient'>
  readonly limits: SessionLimits
  /** The node's hybrid clock, read once per frame. */
  readonly clockReading: () => number
  /** Authenticates a caller. Undefined = the cluster is insecure. */
  readonly identify?: Identify | undefined
  readonly checks: SessionChecks
}

/** What a request passes before it is decoded (request-checks.ts). */
interface SessionChecks {
  callerProblem(
    identity: Identity | undefined,
    describe: () => { readonly address: string; readonly action: string },
  ): RingKvError | undefined
  count(type: string, bytes: Uint8Array): number | RingKvError
}

/** A frame is closed once it reaches this many bytes. */
const FRAME_BYTES = 1 << 18
/** Bounds the memory used by a first frame that consists of empty hellos. */
const HELLO_PARTS_MAX = 1024

// Field numbers and wire types of the frames in kv.proto, which are decoded and encoded here field
// by field.
const CLIENT_FRAME_HELLO = 1
const CLIENT_FRAME_REQUESTS = 2
const CLIENT_FRAME_RENEWAL = 3
const SERVER_FRAME_RESPONSES = 1
const SERVER_FRAME_CLOCK = 2
const SERVER_FRAME_ROUTES = 3
const SERVER_FRAME_LEAVING = 4
const SERVER_FRAME_CUT_OFF = 5
const SERVER_FRAME_CPU_STATE = 6
/** The response id for a request whose own id is missing, unreadable or in use. */
const NO_ID = 0
const LENGTH_DELIMITED = 2

type Call = ServerDuplexStream<Buffer, Buffer>

/** Serves one call of `Kv.Session` until either side ends it. */
export function serveSession(call: Call, handler: SessionHandler, options: KvServiceOptions): void {
  new ServerSession(call, handler, options).start()
}

class ServerSession implements SessionRequester, Evictable, TicketOwner {
  client = ''
  actor = ''
  wantsRoutes = false
  wantsCpuState = false
  connected = true
  identity: Identity | undefined
  readonly peer: string

  private readonly call: Call
  private readonly handler: SessionHandler
  private readonly options: KvServiceOptions
  private readonly intake: Intake
  private readonly limits: SessionLimits
  private readonly responses: FrameQueue
  /** Requests without a response yet, by id. */
  private readonly open = new HighChurnMap<number, Ticket>()
  private openBytes = 0
  /** The number of requests that wait to be decoded. */
  private waiting = 0
  private hasHello = false
  /** Once set, only counted requests are checked here. The gateway authorizes all of them. */
  private hasPassedChecks = false
  private draining = false
  /** The rest of the last frame. The stream is paused while there is one. */
  private unread: WireReader | undefined
  private isReading = false
  private isWaitingForTurn = false
  private leaving = false
  private isCutOff = false
  private cpuState: wire.CpuState | undefined
  /** The slow-reader timeout; runs while responses are pending. */
  private slowReaderTimer: Timer | undefined

  constructor(call: Call, handler: SessionHandler, options: KvServiceOptions) {
    this.call = call
    this.handler = handler
    this.options = options
    this.limits = options.limits
    this.intake = options.intake
    this.peer = call.getPeer()
    this.identity = options.identify?.(credentialsOf(call))
    this.responses = new FrameQueue(call, {
      scheduler: this.intake.options.scheduler,
      frameBytes: FRAME_BYTES,
      finish: (frame) => {
        frame.addUint64(SERVER_FRAME_CLOCK, options.clockReading())
        if (this.leaving) frame.addUint64(SERVER_FRAME_LEAVING, 1)
        if (this.isCutOff) frame.addUint64(SERVER_FRAME_CUT_OFF, 1)
        if (this.cpuState !== undefined) frame.addUint64(SERVER_FRAME_CPU_STATE, this.cpuState)
      },
      flushed: () => this.flushed(),
    })
  }

  get progress(): number {
    return progressOf(streamOf(this.call))
  }

  start(): void {
    const { call } = this
    useDirectServerFrames(call)
    call.on('data', (frame: Buffer) => this.received(frame))
    call.on('end', () => this.drain())
    call.on('cancelled', () => this.disconnect())
    call.on('error', () => this.disconnect())
    call.on('close', () => this.disconnect())
    // Send the headers immediately: they notify the client that the session is open.
    call.sendMetadata(new Metadata())
  }

  respond(id: number, response: wire.Response.$Properties): void {
    const ticket = this.open.get(id)
    if (ticket === undefined) return
    if (!ticket.hasLargeResponse) this.complete(id, ticket, response)
    else {
      ticket.respondInTurn(BYTE_COST, () => {
        if (this.open.get(id) === ticket) this.complete(id, ticket, response)
      })
    }
  }

  private complete(id: number, ticket: Ticket, response: wire.Response.$Properties): void {
    this.open.delete(id)
    this.openBytes -= ticket.size
    ticket.release()
    this.sendResponse(id, ticket.checked(response), ticket)
  }

  requestFailed(ticket: Ticket, error: wire.Error.$Properties): void {
    if (this.open.get(ticket.id) === ticket) this.respond(ticket.id, { error })
    // A watch outlives the request that started it, and would now stall without an error. On a new
    // session the client resumes it from its token.
    else if (ticket.body === 'watch') this.endUnavailable('a watch failed on this node')
  }

  pushRoutes(routes: wire.Routes.$Properties): void {
    if (!this.connected) return
    this.responses.add(SERVER_FRAME_ROUTES, wire.Routes, routes)
  }

  notifyLeaving(): void {
    if (!this.connected || this.leaving) return
    this.leaving = true
    this.responses.addEmptyFrame()
  }

  notifyCutOff(isCutOff: boolean): void {
    if (!this.connected || this.isCutOff === isCutOff) return
    this.isCutOff = isCutOff
    this.responses.addEmptyFrame()
  }

  notifyCpuState(state: wire.CpuState): void {
    this.cpuState = state
    if (this.connected) this.responses.addEmptyFrame()
  }

  forceReauthentication(): void {
    this.endUnavailable('your permissions have changed, or your credentials have expired')
  }

  private endUnavailable(reason: string): void {
    this.end({ code: status.UNAVAILABLE, details: `${reason}: connect again` })
  }

  private end(failure: Partial<StatusObject>): void {
    if (!this.connected) return
    this.responses.flush()
    this.call.emit('error', failure)
    this.disconnect()
  }

  /** Admin clients and logins open an empty session to learn the cluster id. That needs no slot. */
  private takeSlot(): boolean {
    const { connections } = this.options
    const connection = connections.ofSession(streamOf(this.call)?.session)
    if (connection === undefined || connections.admitClient(connection)) return true
    this.end(statusOfError(encodeError(this.options.intake.limits.connections.refuse())))
    return false
  }

  private received(whole: Buffer): void {
    if (!this.connected || this.draining || !(this.hasHello || this.takeSlot())) return
    try {
      this.unread = requestReader(this.hasHello ? whole : this.readHello(whole))
    } catch (error) {
      this.endMalformed(error)
    }
    this.readOn()
  }

  /**
   * Handles the rest of the frame, as far as the scheduler has room. As backpressure, it reads
   * requests only while the client reads its responses.
   */
  private readOn(): void {
    if (this.isReading) return
    this.isReading = true
    try {
      while (this.unread !== undefined && this.mayRead) {
        if (this.unread.pos < this.unread.len) this.field(this.unread)
        else this.unread = undefined
      }
    } catch (error) {
      this.endMalformed(error)
    }
    this.isReading = false
    const waits = !this.mayRead
    if (!this.connected || waits === this.call.isPaused()) return
    if (waits) this.call.pause()
    else this.call.resume()
  }

  private get mayRead(): boolean {
    const { connected, isWaitingForTurn, responses, limits } = this
    return connected && !isWaitingForTurn && responses.unsentBytes < limits.openBytes / 4
  }

  private endMalformed(error: unknown): void {
    const reason = messageOf(error)
    this.intake.options.log({ kind: 'malformed-frame', peer: this.peer, reason })
    const details = error instanceof RingKvError ? reason : `the frame cannot be decoded: ${reason}`
    this.end({ code: status.INVALID_ARGUMENT, details })
  }

  private waitForTurn(workClass: WorkClass): void {
    this.isWaitingForTurn = true
    this.intake.options.work.wait(workClass, this, () => {
      this.isWaitingForTurn = false
      this.readOn()
      if (this.draining) this.responses.scheduleFlush()
    })
  }

  /** Handles one field of a frame, unless it has to wait for the scheduler. */
  private field(reader: WireReader): void {
    const { pos } = reader
    const tag = reader.tag()
    const field = tag >>> 3
    const wireType = tag & 7
    if (wireType === LENGTH_DELIMITED && field === CLIENT_FRAME_REQUESTS) {
      if (!this.request(reader)) reader.pos = pos
    } else if (wireType === LENGTH_DELIMITED && field === CLIENT_FRAME_HELLO) {
      throw invalid('a session must send only one hello')
    } else if (wireType === LENGTH_DELIMITED && field === CLIENT_FRAME_RENEWAL) {
      this.renew(wire.Renewal.decode(reader, reader.size()).token)
    } else {
      reader.skipType(wireType, 0, field)
      this.intake.options.work.charge('write', ELEMENT_COST)
    }
  }

  /**
   * Opens the session, and returns its first frame without the hello. Protobuf allows that field
   * anywhere in the frame, and in several parts that are merged.
   */
  private readHello(frame: Buffer): Buffer {
    const reader = wireReader(frame)
    const parts: Uint8Array[] = []
    const others: Buffer[] = []
    let from = 0
    while (reader.pos < reader.len) {
      const start = reader.pos
      const tag = reader.tag()
      if (tag === ((CLIENT_FRAME_HELLO << 3) | LENGTH_DELIMITED)) {
        if (parts.push(reader.bytes()) > HELLO_PARTS_MAX)
          throw invalid('a session must send only one hello')
        others.push(frame.subarray(from, start))
        from = reader.pos
      } else reader.skipType(tag & 7, 0, tag >>> 3)
    }
    if (parts.length === 0) throw noHello()
    const hello = wire.Hello.decode(Buffer.concat(parts))
    this.client = decodeClientId(hello.client)
    this.actor = actorOf(hello.actor)
    this.wantsRoutes = hello.wantRoutes
    this.wantsCpuState = hello.wantCpuState
    this.hasHello = true
    this.handler.opened(this)
    return Buffer.concat([...others, frame.subarray(from)])
  }

  /**
   * A session cannot change its user, because its running requests were authorized for that user.
   */
  private renew(token: string): void {
    const next = this.options.identify?.({ certificate: undefined, untilMs: 0, token })
    if (next === undefined) return
    if (next.problem !== undefined) throw next.problem
    if (next.user !== this.identity?.user) throw invalid('the token belongs to another user')
    this.identity = next
  }

  /** Returns false if the request has to wait. Those behind it wait too, to keep their order. */
  private request(reader: WireReader): boolean {
    const size = reader.size()
    const start = reader.pos
    const end = start + size
    if (end > reader.len) throw new RangeError('a request extends beyond its frame')
    const { work } = this.intake.options
    if (size > LARGE_BYTES || !work.hasRoom('read') || !work.hasRoom('write')) {
      const workClass =
        size > LARGE_BYTES
          ? 'large'
          : admissionClassOf(summaryOf(reader.buf.subarray(start, end)).body)
      if (!work.hasRoom(workClass)) {
        this.waitForTurn(workClass)
        return false
      }
    }
    this.intake.bytes.received += size
    const isCheckDue = !this.hasPassedChecks || size > UNCOUNTED_REQUEST_BYTES
    const elements = isCheckDue ? this.check(reader.buf.subarray(start, end)) : 0
    const request = elements === undefined ? undefined : this.decode(reader, size)
    this.charge(request?.body, size, elements ?? 0)
    if (request !== undefined) this.accept(request, size, elements!)
    reader.pos = end
    return true
  }

  private charge(body: wire.Request['body'], size: number, elements: number): void {
    const { work } = this.intake.options
    const cost = REQUEST_COST + elements * ELEMENT_COST + size * BYTE_COST
    const admissionClass = admissionClassOf(body)
    const workClass = size > LARGE_BYTES ? 'large' : admissionClass
    if (admissionClass === 'write') work.writeArrived()
    work.charge(workClass, cost)
  }

  /** Returns the number of elements if the request may be decoded now. If not, deals with it. */
  private check(bytes: Uint8Array): number | undefined {
    const { checks } = this.options
    const describe = () => ({
      address: this.peer,
      action: `kv.${summaryOf(bytes).body ?? 'unknown'}`,
    })
    const counted = checks.callerProblem(this.identity, describe) ?? checks.count('Request', bytes)
    this.hasPassedChecks = typeof counted === 'number'
    if (typeof counted !== 'number') this.malformed(bytes, counted, summaryOf(bytes).body)
    else if (this.intake.decoding.hasRoom(counted)) return counted
    // The copy does not retain the frame.
    else this.decodeLater(Buffer.from(bytes), counted)
    return undefined
  }

  /** Later requests may overtake this one, since those that hold the memory may wait for them. */
  private decodeLater(bytes: Buffer, elements: number): void {
    const { decoding, options } = this.intake
    const { timeoutMs, body } = summaryOf(bytes)
    const size = bytes.length
    const full = this.limitProblem(size)
    if (full !== undefined) {
      this.malformed(bytes, full, body)
      return
    }
    const sinceMs = options.clock.monotonicMs()
    this.waiting++
    this.openBytes += size
    decoding.wait({ size, timeoutMs }, (refusal) => {
      this.waiting--
      this.openBytes -= size
      if (!this.connected) return
      if (refusal !== undefined) {
        this.malformed(bytes, refusal, body)
        return
      }
      const request = this.decode(requestReader(bytes), size)
      if (request === undefined) return
      const waitedMs = Math.floor(options.clock.monotonicMs() - sinceMs)
      if (request.timeoutMs > 0) request.timeoutMs = Math.max(1, request.timeoutMs - waitedMs)
      this.accept(request, size, elements)
    })
  }

  /** Rejects a request that cannot be decoded. */
  private decode(reader: WireReader, size: number): wire.Request | undefined {
    const { pos: start, len: frameEnd } = reader
    try {
      return wire.Request.decode(reader, size)
    } catch (error) {
      reader.len = frameEnd
      const bytes = reader.buf.subarray(start, start + size)
      this.malformed(bytes, undecodable('Request', bytes, error))
      return undefined
    }
  }

  private accept(request: wire.Request, size: number, elements: number): void {
    const { id, body } = request
    if (id === 0 || this.open.has(id)) {
      const why = id === 0 ? 'a request needs an id' : `request id ${id} is already in use`
      this.reject(NO_ID, invalid(`${why}; the request was not processed`), body)
      return
    }
    const ticket = this.problemOf(request, size) ?? this.intake.admit(this, size)
    if (ticket instanceof RingKvError) {
      this.reject(id, ticket, body)
      return
    }
    if (elements > 0) ticket.holdElements(elements)
    this.open.set(id, ticket)
    this.openBytes += size
    const { timeoutMs } = request
    if (timeoutMs > 0) request.timeoutMs = timeoutMs - responseMarginMs(timeoutMs)
    ticket.submit(this.handler, request)
  }

  private problemOf(request: wire.Request, size: number): RingKvError | undefined {
    if (request.body === undefined) {
      const unknown = unknownRequest('a request without a body, or with a new one')
      return new RingKvError('UNIMPLEMENTED', unknown)
    }
    const problem = unknownEnumInBody(request as wire.Request & Readonly<Record<string, unknown>>)
    return problem ?? this.limitProblem(size)
  }

  /** Requests that wait to be decoded count as open. */
  private limitProblem(size: number): RingKvError | undefined {
    const { openBytes, limits } = this
    const count = this.open.size + this.waiting
    if (count < limits.openRequests && openBytes + size <= limits.openBytes) return undefined
    return this.options.intake.limits.session.refuse(
      `this session has ${count} requests with ${openBytes} bytes open; wait for responses before sending more`,
    )
  }

  /** Rejects a request that was not decoded. Its id may still be readable. */
  private malformed(bytes: Uint8Array, problem: RingKvError, body?: wire.Request['body']): void {
    const { id } = summaryOf(bytes)
    const known = id !== NO_ID && !this.open.has(id)
    if (!known) {
      this.intake.options.log({ kind: 'malformed-frame', peer: this.peer, reason: problem.message })
    }
    this.reject(known ? id : NO_ID, problem, body)
  }

  private reject(id: number, error: RingKvError, body?: wire.Request['body']): void {
    this.intake.rejected(body, error.code)
    this.sendResponse(id, { error: encodeError(error) })
  }

  private sendResponse(id: number, response: wire.Response.$Properties, ticket?: Ticket): void {
    if (!this.connected) return
    response.id = id
    try {
      const { responses, intake } = this
      const size = responses.add(
        SERVER_FRAME_RESPONSES,
        wire.Response,
        response,
        bytesMaxOf(response),
      )
      intake.bytes.sent += size
      if (size > SMALL_BYTES)
        intake.pools.responses.holdResponse(this, responses.pendingBytes, size)
    } catch (error) {
      if (error instanceof MessageTooLarge) {
        const shrunk = { ...shrinkResponse(response, error.size), id }
        this.responses.add(SERVER_FRAME_RESPONSES, wire.Response, shrunk)
        return
      }
      this.intake.options.log({ kind: 'handler-failed', where: 'encoding a response', error })
      const failed = { id, error: ticket?.errorFor(error) ?? encodeError(asRingKvError(error)) }
      this.responses.add(SERVER_FRAME_RESPONSES, wire.Response, failed)
    }
  }

  /** Ends a draining call once its last response has been sent. */
  private flushed(): void {
    const { pendingBytes } = this.responses
    this.intake.pools.responses.hold(this, pendingBytes)
    if (!this.connected) return
    if (pendingBytes > 0) this.slowReaderTimer ??= this.waitForReader()
    if (this.call.isPaused()) this.readOn()
    const isDone = this.unread === undefined && this.open.size + this.waiting === 0
    if (this.draining && isDone && this.responses.unsentBytes === 0) {
      this.draining = false
      this.call.end()
    }
  }

  private waitForReader(): Timer {
    const { acceptedFrames } = this.responses
    return this.intake.options.scheduler.after(this.limits.slowReaderMs, () => {
      this.slowReaderTimer = undefined
      if (this.responses.pendingBytes === 0) return
      if (this.responses.acceptedFrames === acceptedFrames) this.evict()
      else this.slowReaderTimer = this.waitForReader()
    })
  }

  /** Drops the pending responses. The client can resolve its writes by their operation ids. */
  evict(): void {
    if (!this.connected) return
    this.intake.options.log({ kind: 'slow-reader', peer: this.peer })
    this.disconnect()
    cutOff(streamOf(this.call))
  }

  /** The client has half-closed the stream; it still receives every response. */
  private drain(): void {
    this.draining = true
    this.responses.scheduleFlush()
  }

  private disconnect(): void {
    if (!this.connected) return
    this.connected = false
    this.unread = undefined
    this.slowReaderTimer?.cancel()
    this.responses.stop()
    this.intake.pools.responses.hold(this, 0)
    if (this.hasHello) this.handler.closed(this)
  }
}

function noHello(): RingKvError {
  return invalid('the first frame of a session must carry a hello')
}
