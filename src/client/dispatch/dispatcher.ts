/**
 * Drives every call to completion: picks a node, sends the request, retries with backoff where that
 * is safe, hedges requests to unresponsive nodes, and enforces the deadline.
 *
 * Retries are safe because a write keeps its operation id, which shards deduplicate. From the
 * second send on it is marked `resent`, so that only a reply recorded by the shard is returned. A
 * response to the only send is final. A rejection that a gateway can issue without a record proves
 * nothing about an earlier send, so such a write ends with `OUTCOME_UNKNOWN` and is never reported
 * as failed.
 */
import { assert } from '../../base/assert.ts'
import type { Clock, Scheduler, Timer } from '../../base/clock.ts'
import { hasCode, rejectionError, RingKvError, type ErrorCode } from '../../base/errors.ts'
import { keyBytes, keyOfBytes } from '../../base/ids.ts'
import { OperationIds, type Keep, type SentId } from '../../base/operation-ids.ts'
import type { Random } from '../../base/random.ts'
import { backoffMs } from '../../base/backoff.ts'
import {
  Call,
  HedgedAttempt,
  type CallInit,
  type CallOwner,
  type Header,
  type Attempt,
} from './call.ts'
import { OwnWrites } from './own-writes.ts'
import { ClusterClock } from './cluster-clock.ts'
import {
  closedError,
  decodeError,
  outcomeUnknown,
  retryAfterMs,
  type OperationKey,
  type RetryAfterDetails,
} from '../wire/errors.ts'
import { CallQueues } from './call-queues.ts'
import { ContendedKeys } from './contended-keys.ts'
import { FollowerGateways } from './follower-gateways.ts'
import { LastMarks } from './last-marks.ts'
import { OpenCalls } from './open-calls.ts'
import { Routes } from './routes.ts'
import { SessionPool, type PoolOptions, type SessionSlot } from './session-pool.ts'
import type { WireResponse, WireRoutes } from './session.ts'
import type { Tracer } from './tracer.ts'

/** Interval between deadline checks, in milliseconds. */
const SWEEP_MS = 20
const RETRY_BASE_MS = 4
const RETRY_MAX_MS = 400
/** The server's timeout is this much shorter than the client's, so that its error still arrives. */
const RESPONSE_MARGIN_MS = 50
/** The retry delay to suggest when the client itself rejects a call for an overloaded node. */
const TOO_BUSY: RetryAfterDetails = { retryAfterMs: 100 }
/** The timeout of a request to keep an unknown outcome, in milliseconds. */
const KEEP_TIMEOUT_MS = 10_000
const CONTENDED_KEY = 'the contended key'
/** Number of nodes that are dialed in parallel when all sessions have become unresponsive. */
const FAILOVER_DIALS = 3
/**
 * After an outage, the first node to respond would get the whole backlog, and forward it at twice
 * the cost. A backlog of this many calls waits this many milliseconds for its leaders' sessions.
 */
const BACKLOG_CALLS = 256
const BACKLOG_WAIT_MS = 700

/**
 * Rejections that a node may issue without consulting the shard's outcome table, and that do not
 * follow from the request's bytes alone: a size limit, too, may have been lowered since.
 * They prove nothing about an earlier send of the write.
 */
const NOT_FINAL_IF_UNCERTAIN: ReadonlySet<ErrorCode> = new Set<ErrorCode>([
  'UNAUTHENTICATED',
  'PERMISSION_DENIED',
  'KEYSPACE_UNKNOWN',
  'QUOTA_EXCEEDED',
  'DISK_FULL',
  'KEY_INVALID',
  'VALUE_TOO_LARGE',
  'TXN_TOO_LARGE',
  'CLOCK_AHEAD',
  'UNIMPLEMENTED',
  'INTERNAL',
])

export interface DispatcherOptions extends Omit<PoolOptions, 'hello'> {
  /** Extrapolates cluster time between readings. Default: `clock`. */
  readonly elapsed?: Pick<Clock, 'monotonicMs'>
  readonly actor: string
  /** The authenticated user, to whom a secure cluster binds the operation ids. */
  readonly user?: string | undefined
  /** 16 random bytes. */
  readonly clientId: Uint8Array
  /** The cluster that `openSession` is restricted to. */
  readonly cluster?: { readonly id: string | undefined }
}

/** The timestamps that a client's later reads must not fall behind. Siblings share them. */
interface Seen {
  /** The newest timestamp in any response. */
  newest: number
  readonly ownWrites: OwnWrites
}

export class Dispatcher implements CallOwner {
  readonly ids: OperationIds
  readonly clusterClock: ClusterClock
  readonly routes = new Routes()
  readonly random: Random
  readonly scheduler: Scheduler
  /** While set, every request asks for a trace. */
  tracer: Tracer | undefined
  private readonly clock: Pick<Clock, 'monotonicMs'>
  private readonly pool: SessionPool
  private readonly followers: FollowerGateways
  private readonly lastMarks: LastMarks
  /** Runs only while a call is open, so that an idle program is not woken up. */
  private sweeper: Timer | undefined
  private readonly openCalls = new OpenCalls()
  /** Calls that wait for a session to open. */
  private parked: Call[] = []
  /** Runs while a backlog waits for its leaders' sessions. */
  private backlogTimer: Timer | undefined
  private readonly contended = new ContendedKeys({
    nowMs: () => this.nowMs(),
    resume: (call) => this.send(call, undefined),
    reject: (call) => this.shed(call, CONTENDED_KEY),
  })
  private readonly queues = new CallQueues({
    send: (call, slot, remainingMs) => this.transmit(call, slot, remainingMs),
    reject: (call, { address }) => this.shed(call, `node ${address}`),
  })
  private readonly seen: Seen
  private watches = 0
  private closed = false
  /** Resolves when `close` has ended the sessions. */
  private closing = Promise.resolve()
  private readonly openWaiters: (() => void)[] = []
  private readonly foreignListeners: (() => void)[] = []
  private readonly closeListeners = new Set<() => void>()
  private readonly options: DispatcherOptions

  constructor(options: DispatcherOptions, seen: Seen = { newest: 0, ownWrites: new OwnWrites() }) {
    this.seen = seen
    this.clock = options.clock
    this.scheduler = options.scheduler
    this.random = options.random
    this.options = options
    this.clusterClock = new ClusterClock(options.elapsed ?? options.clock)
    this.ids = new OperationIds(options.clientId, options.clock, () => this.clusterClock.now())
    const hello = { client: options.clientId, actor: options.actor }
    this.pool = new SessionPool(
      { ...options, hello },
      {
        opened: () => this.sessionOpened(),
        suspect: () => this.onSuspect(),
        foreign: () => this.onForeignNode(),
        clock: (reading) => this.clusterClock.merge(reading),
        routes: (routes) => this.onRoutes(routes),
        addresses: () => this.routes.addresses(),
        isWanted: (address) => options.seeds.includes(address) || this.routes.hasAddress(address),
      },
    )
    this.followers = new FollowerGateways(this.routes, this.pool)
    this.lastMarks = new LastMarks({
      ids: this.ids,
      scheduler: this.scheduler,
      clusterTime: () => this.clusterClock.now(),
      sessionOf: (address) => this.pool.connected(address)?.session,
    })
    this.pool.start()
  }

  nowMs(): number {
    return this.clock.monotonicMs()
  }

  /**
   * The newest timestamp in any response. A transaction that starts at or above it sees all of this
   * client's writes.
   */
  get newestTimestamp(): number {
    return this.seen.newest
  }

  get ownWrites(): OwnWrites {
    return this.seen.ownWrites
  }

  /** The newest timestamp of this client's own writes. A read at or above it sees them. */
  get newestWriteTimestamp(): number {
    return this.ownWrites.newest
  }

  /** Calls back when the first session opens; immediately if one is open. */
  whenOpen(run: () => void): void {
    if (this.pool.openCount > 0) run()
    else this.openWaiters.push(run)
  }

  /** Calls back whenever a node of another cluster is found at an address. */
  onForeign(run: () => void): void {
    this.foreignListeners.push(run)
  }

  /** Calls back when the client is closed. Returns the function that unsubscribes. */
  onClose(run: () => void): () => void {
    this.closeListeners.add(run)
    return () => this.closeListeners.delete(run)
  }

  /** Undefined if no node has reported one. */
  get clusterId(): string | undefined {
    return this.options.cluster?.id
  }

  /** Returns `WRONG_CLUSTER` if all (or any) of the addresses belong to other clusters. */
  clusterMismatch(of: 'all' | 'any'): RingKvError | undefined {
    if (!(of === 'all' ? this.pool.isAllForeign : this.pool.hasForeign)) return undefined
    const reasons = this.pool.failures().join('; ')
    return rejectionError('WRONG_CLUSTER', `no node of the cluster can be reached (${reasons})`)
  }

  /** Addresses of the nodes that can be used now. */
  openAddresses(): string[] {
    return this.pool.openAddresses()
  }

  /** The reasons why nodes are unreachable, one per address. */
  connectionFailures(): string[] {
    return this.pool.failures()
  }

  get isClosed(): boolean {
    return this.closed
  }

  /** Whether any call other than a long poll is open. */
  get hasRequests(): boolean {
    return this.openCalls.hasRequests
  }

  /** A dispatcher for the same cluster and user, with its own sessions. It closes with this one. */
  sibling(clientId: Uint8Array): Dispatcher {
    const seeds = [...new Set([...this.openAddresses(), ...this.options.seeds])]
    const sibling = new Dispatcher({ ...this.options, seeds, clientId }, this.seen)
    this.onClose(() => {
      this.closing = Promise.all([this.closing, sibling.close()]).then(() => undefined)
    })
    return sibling
  }

  /** Returns a watch id that is unique within this client. */
  nextWatch(): number {
    return ++this.watches
  }

  /** A header with a new operation id for a write that waits at most `timeoutMs`. */
  newHeader(timeoutMs: number): Header {
    assert(this.clusterClock.known, 'an id was generated before any node reported the time')
    return { id: this.ids.mint(timeoutMs), lowWater: 0, resent: false }
  }

  /** Starts a call. `done` is called exactly once, never synchronously. */
  submit(init: CallInit): Call {
    const call = new Call(this, init)
    this.openCalls.add(call)
    const refusal = this.closed ? closedError() : this.routes.versionError()
    if (refusal !== undefined) this.scheduler.endOfTurn(() => this.giveUp(call, refusal))
    else {
      this.sweeper ??= this.scheduler.every(SWEEP_MS, () => this.sweep())
      this.send(call, undefined)
    }
    return call
  }

  /**
   * Ends a call that its caller has aborted. A write that was sent ends with an unknown outcome.
   */
  cancel(call: Call, why: string): void {
    this.giveUp(call, rejectionError('DEADLINE', why))
  }

  /** Fails all calls at once. The sessions end after delivering the last low-water marks. */
  close(): Promise<void> {
    if (this.closed) return this.closing
    this.closed = true
    this.sweeper?.cancel()
    this.backlogTimer?.cancel()
    for (const call of this.openCalls.expired(Infinity)) {
      this.giveUp(call, closedError())
    }
    this.parked = []
    this.closing = new Promise((resolve) =>
      this.lastMarks.close(() => {
        this.pool.close()
        resolve()
      }),
    )
    for (const run of this.closeListeners) run()
    return this.closing
  }

  // ---- responses --------------------------------------------------------------------------------

  onResponse(call: Call, response: WireResponse, attempt: Attempt): void {
    const { slot } = attempt
    this.tracer?.responded(attempt, response, this.clock.monotonicMs())
    this.release(call, attempt, response.error == null)
    slot?.window.responded(response.error?.name === 'RETRY')
    if (slot !== undefined && !this.queues.isEmpty) this.drainQueue(slot)
    if (call.finished) return
    const { error } = response
    // Ignore a late rejection of an earlier attempt: the request has been hedged to another node.
    if (attempt !== call.attempt && error !== null && error !== undefined) return
    if (error === null || error === undefined) {
      if (call.header !== undefined) this.ids.acknowledge(call.header.id)
      const at = timestampOf(response)
      this.seen.newest = Math.max(this.seen.newest, at)
      if (call.header !== undefined || response.resolve?.timestamp) this.ownWrites.add(call, at)
      this.finish(call, undefined, response)
    } else {
      this.onRejected(call, decodeError(error), slot?.address)
    }
  }

  onBroken(call: Call, attempt: Attempt): void {
    const address = attempt.slot?.address
    this.release(call, attempt, false)
    if (call.finished || attempt !== call.attempt) return
    call.failures++
    call.uncertain = true
    call.lastError = rejectionError('NO_QUORUM', `the connection to ${address ?? 'a node'} broke`)
    if (call.kind === 'once') this.finish(call, call.lastError, undefined)
    else if (call.kind === 'transaction') this.finishUnknown(call, call.lastError.message)
    // The first retries fail over immediately. Later ones back off, so that a request that breaks
    // sessions cannot spin.
    else if (call.failures <= 2) this.scheduler.endOfTurn(() => this.send(call, address))
    else this.sendLater(call, address, 0)
  }

  private release(call: Call, attempt: Attempt, wasServed: boolean): void {
    const { slot } = attempt
    attempt.slot = undefined
    if (slot === undefined) return
    this.pool.released(slot, call.isLongPoll)
    if (!call.request.reserve) return
    slot.window.countReservations(-1)
    if (attempt === call.attempt) this.contended.ended(call, wasServed)
  }

  private onRejected(call: Call, error: RingKvError, by: string | undefined): void {
    const { header } = call
    if (error.retry === 'resolve' || error.code === 'INTERNAL') call.uncertain = true
    const isInconclusive =
      call.uncertain && header !== undefined && NOT_FINAL_IF_UNCERTAIN.has(error.code)
    if (error.retry === 'new-id' || (error.retry === 'no' && !isInconclusive)) {
      if (header !== undefined) this.ids.acknowledge(header.id)
      this.finish(call, error, undefined)
      return
    }
    call.failures++
    const timeoutMs = call.request.timeoutMs ?? 0
    call.firstTimeoutMs ||= timeoutMs
    // If refusals or an outage have used up most of the time, they are the cause, and not the node
    // that was asked in the last moment.
    const isCutShort = error.code === 'DEADLINE' && timeoutMs < call.firstTimeoutMs / 2
    if (!isCutShort || !hasCode(call.lastError, 'OVERLOADED', 'NO_QUORUM', 'DEADLINE'))
      call.lastError = error
    if (call.kind === 'once') this.finish(call, error, undefined)
    else if (isInconclusive || call.kind === 'transaction') this.finishUnknown(call, error.message)
    else {
      const avoid = error.code === 'SHUTTING_DOWN' ? by : undefined
      this.sendLater(call, avoid, retryAfterMs(error))
    }
  }

  // ---- attempts ---------------------------------------------------------------------------------

  private send(call: Call, avoid: string | undefined): void {
    if (call.finished) return
    const nowMs = this.clock.monotonicMs()
    if (call.header !== undefined && nowMs >= call.deadlineMs) {
      // The write could take effect, but its caller would not wait for the response.
      const error = call.failures > 0 ? deadlineError(call, []) : notSentError()
      this.scheduler.endOfTurn(() => this.giveUp(call, error))
      return
    }
    const isReserve = call.request.reserve != null
    if (isReserve && this.contended.delays(call)) return
    const slot =
      call.isPinned === true ? this.pool.connected(call.node!) : this.pick(call, avoid, nowMs)
    if (slot?.session === undefined) {
      if (call.isPinned === true) this.scheduler.endOfTurn(() => this.giveUp(call, sessionEnded()))
      else this.parked.push(call)
      return
    }
    if (isReserve) this.contended.opened(call)
    // A retry bypasses the window: only a node can report the outcome of the earlier send.
    if (call.sends === 0 && call.mayBeQueued) this.queues.admit(call, slot, nowMs)
    else this.transmit(call, slot, call.deadlineMs - nowMs)
  }

  /** Returns whether the session accepted the request. */
  private transmit(call: Call, slot: SessionSlot, remainingMs: number): boolean {
    const { header, request } = call
    if (header !== undefined) {
      header.resent = call.sends > 0 || call.uncertain
      header.lowWater = this.ids.lowWater(header.id)
    }
    request.timeoutMs = Math.max(
      1,
      Math.floor(remainingMs - Math.min(RESPONSE_MARGIN_MS, remainingMs / 8)),
    )
    this.tracer?.sending(request, call.attempt, slot.address, this.clock.monotonicMs())
    try {
      slot.session!.send(request, call.attempt)
    } catch (error) {
      this.unsendable(call, error)
      return false
    }
    call.sends++
    call.attempt.slot = slot
    this.pool.requestSent(slot, call.isLongPoll)
    if (request.reserve) slot.window.countReservations(1)
    if (header !== undefined) this.lastMarks.sent(slot.address, header)
    call.onSent?.(slot.address)
    return true
  }

  private pick(call: Call, avoid: string | undefined, nowMs: number): SessionSlot | undefined {
    const { pool } = this
    if (call.key !== '' && call.anyReplica) {
      const nearby = pool.pickAmong(this.routes.replicasOf(call.keyspace, call.key), avoid)
      if (nearby !== undefined) return nearby
    }
    const preferred = this.preferredAddress(call)
    const slot = pool.pick(preferred, avoid)
    if (slot === undefined || preferred === undefined) return slot
    if (slot.address === preferred) {
      // New work must not escape the backpressure of an overloaded leader.
      const isDirect = call.sends > 0 || (call.mayBeQueued && this.queues.has(slot))
      return isDirect ? slot : this.followers.pick(call, slot, nowMs)
    }
    const mayWait = this.backlogTimer !== undefined && call.deadlineMs - nowMs > 2 * BACKLOG_WAIT_MS
    return mayWait && pool.isOpening(preferred) ? undefined : slot
  }

  private preferredAddress({ node, keyspace, key, anyReplica, request }: Call): string | undefined {
    if (key !== '') return this.routes.addressOf(keyspace, key)
    // Any other node would fetch the rows from the leader, and encode them a second time.
    const needsLeaders = !anyReplica && (request.scan ?? request.query ?? request.count) != null
    return node ?? (needsLeaders ? this.routes.addressOfAll() : undefined)
  }

  /**
   * Sends queued calls as the node's window allows, or reroutes them if the node is no longer in
   * use.
   */
  private drainQueue(slot: SessionSlot): void {
    if (this.pool.isInUse(slot)) this.queues.advance(slot, this.clock.monotonicMs())
    else for (const call of this.queues.takeAll(slot)) this.send(call, undefined)
  }

  /** The session did not accept the request, so nothing left this process. */
  private unsendable(call: Call, error: unknown): void {
    if (!(error instanceof RingKvError)) throw error
    call.failures++
    call.lastError = error
    if (error.retry === 'same-id' && call.kind !== 'once') this.sendLater(call, undefined, 0)
    else this.scheduler.endOfTurn(() => this.giveUp(call, error))
  }

  private sendLater(call: Call, avoid: string | undefined, atLeastMs: number): void {
    const delayMs = backoffMs(call.failures, RETRY_BASE_MS, RETRY_MAX_MS, this.random)
    call.retryTimer = this.scheduler.after(Math.max(delayMs, atLeastMs), () =>
      this.send(call, avoid),
    )
  }

  private sessionOpened(): void {
    for (const run of this.openWaiters.splice(0)) run()
    if (this.parked.length >= BACKLOG_CALLS) {
      this.backlogTimer ??= this.scheduler.after(BACKLOG_WAIT_MS, () => {
        this.backlogTimer = undefined
        this.sendParked()
      })
    }
    this.sendParked()
    if (this.pool.openCount > 0 && this.pool.hasSuspect) this.hedgeSuspectCalls()
  }

  private sendParked(): void {
    for (const call of this.parked.splice(0)) this.send(call, undefined)
  }

  /** A node that was still starting at `connect` reports the cluster's version only now. */
  private onRoutes(routes: WireRoutes): void {
    this.routes.apply(routes)
    const error = this.routes.versionError()
    if (error === undefined) return
    for (const call of this.openCalls.expired(Infinity)) this.giveUp(call, error)
  }

  /** Fails parked calls before their deadline if every address belongs to another cluster. */
  private onForeignNode(): void {
    const mismatch = this.clusterMismatch('all')
    if (mismatch !== undefined)
      for (const call of this.parked.splice(0)) this.giveUp(call, mismatch)
    for (const run of this.foreignListeners) run()
  }

  /**
   * A session became unresponsive or its node is partitioned. Dials other nodes if no other session
   * is open.
   */
  private onSuspect(): void {
    if (this.pool.openCount > 0) {
      this.hedgeSuspectCalls()
      return
    }
    let dialed = 0
    for (const address of this.routes.addresses()) {
      if (this.pool.prepare(address) && ++dialed === FAILOVER_DIALS) return
    }
  }

  /**
   * Hedges each call that waits for a suspect node by also sending it to another node, at most
   * once. The first response wins.
   */
  private hedgeSuspectCalls(): void {
    for (const call of this.openCalls.expired(Infinity)) {
      const { slot } = call
      if (slot === undefined || call.attempt !== call || call.kind === 'once') continue
      if (call.isPinned === true || !this.pool.isSuspect(slot)) continue
      call.uncertain = true
      call.failures++
      const reason = this.pool.isSilent(slot)
        ? `node ${slot.address} does not respond`
        : `too few other nodes are reachable from node ${slot.address}`
      call.lastError = rejectionError('NO_QUORUM', reason)
      if (call.kind === 'transaction') this.finishUnknown(call, call.lastError.message)
      else {
        call.attempt = new HedgedAttempt(call, this)
        this.send(call, slot.address)
      }
    }
  }

  private sweep(): void {
    const nowMs = this.clock.monotonicMs()
    for (const call of this.openCalls.expired(nowMs)) {
      const isKept = this.contended.isWaiting(call)
      this.giveUp(call, isKept ? tooBusy(CONTENDED_KEY) : deadlineError(call, this.pool.failures()))
    }
    if (this.parked.length > 0) this.parked = this.parked.filter((call) => !call.finished)
    for (const slot of this.queues.slots()) this.drainQueue(slot)
    this.contended.tick()
    this.pool.tick(nowMs)
    if (this.openCalls.isEmpty && !this.pool.hasOutstanding) {
      this.sweeper?.cancel()
      this.sweeper = undefined
    }
  }

  // ---- completion -------------------------------------------------------------------------------

  /** Fails a call that has waited in the client, because `busy` would respond too late. */
  private shed(call: Call, busy: string): void {
    this.scheduler.endOfTurn(() => this.giveUp(call, tooBusy(busy)))
  }

  /** Ends a call without a response. `error` is used if the request certainly had no effect. */
  private giveUp(call: Call, error: RingKvError): void {
    if (call.finished) return
    const { header } = call
    const mayHaveArrived = call.uncertain || call.attempt.slot !== undefined
    if (header === undefined || !mayHaveArrived) {
      if (header !== undefined) this.ids.acknowledge(header.id)
      this.finish(call, error, undefined)
    } else {
      this.finishUnknown(call, error.message)
    }
  }

  private finishUnknown(call: Call, why: string): void {
    const { header } = call
    if (header === undefined) {
      this.finish(call, rejectionError('NO_QUORUM', why), undefined)
      return
    }
    const id = this.ids.operationId(header.id)
    const keys = call.keys ?? [{ keyspace: call.keyspace, key: keyBytes(call.key) }]
    this.ids.markUnknown(header.id, this.keepOf(header.id, keys))
    const { clusterId } = this
    const { user } = this.options
    const operation = { id, keys, ...(clusterId && { clusterId }), ...(user && { user }) }
    this.finish(call, outcomeUnknown(operation, why), undefined)
  }

  private keepOf(id: SentId, keys: readonly OperationKey[]): Keep {
    return (done) => {
      const [first] = keys
      if (first === undefined) {
        done(false)
        return
      }
      const call: CallInit = {
        kind: 'read',
        request: { acknowledge: { keep: { id, keys: [...keys] } } },
        header: undefined,
        keyspace: first.keyspace,
        key: keyOfBytes(first.key),
        keys: undefined,
        node: undefined,
        anyReplica: false,
        sentBefore: false,
        completes: true,
        deadlineMs: this.nowMs() + KEEP_TIMEOUT_MS,
        done: (_error, response) => done(response?.acknowledge?.kept === true),
      }
      // A session that breaks fails its calls before the pool learns of it.
      this.scheduler.endOfTurn(() => this.submit(call))
    }
  }

  private finish(
    call: Call,
    error: RingKvError | undefined,
    response: WireResponse | undefined,
  ): void {
    call.finished = true
    call.retryTimer?.cancel()
    this.openCalls.remove(call)
    if (call.request.reserve) this.contended.ended(call, false)
    call.done(error, response)
  }
}

function timestampOf(response: WireResponse): number {
  const { written, get, transact } = response
  if (written) return written.timestamp ?? 0
  if (get) return get.readAt ?? 0
  if (transact) return transact.timestamp ?? 0
  const read = response.batchGet ?? response.scan ?? response.listRange
  return read?.readAt ?? (response.resolve ?? response.rangeDeleted)?.timestamp ?? 0
}

function deadlineError(call: Call, connectionFailures: readonly string[]): RingKvError {
  if (call.isQueued) return tooBusy('the node')
  const last = call.lastError
  if (last !== undefined) {
    const code = last.code === 'OUTCOME_UNKNOWN' ? 'NO_QUORUM' : last.code
    const attempts = call.failures === 1 ? '1 attempt' : `${call.failures} attempts`
    const text = `${last.message} (${attempts} before the deadline)`
    return rejectionError(code, text, code === 'OVERLOADED' ? last.details : undefined)
  }
  if (call.sends > 0) return rejectionError('DEADLINE', 'no response before the deadline')
  const reasons = connectionFailures.length > 0 ? `: ${connectionFailures.join('; ')}` : ''
  return rejectionError('DEADLINE', `no node could be reached before the deadline${reasons}`)
}

function sessionEnded(): RingKvError {
  return rejectionError('NO_QUORUM', 'the session with the node has ended')
}

function notSentError(): RingKvError {
  return rejectionError('DEADLINE', 'the timeout ran out before the write was sent')
}

function tooBusy(node: string): RingKvError {
  return rejectionError(
    'OVERLOADED',
    `${node} has more requests than it can serve in time`,
    TOO_BUSY,
  )
}
