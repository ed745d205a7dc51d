/**
 * Brings every call to its end: picks the node, sends, tries again where that is safe, and ends it
 * at its deadline.
 *
 * What makes repeating safe (docs/design/05-transactions.md "When an answer is final"): a write
 * keeps its operation id; from the second send on it is marked `resent`, so that only an answer
 * recorded by the shard counts. An answer to the only send is final. A refusal that a gateway may
 * give without a record says nothing about an earlier send: such a write ends with
 * `OUTCOME_UNKNOWN`, never as failed.
 */
import { assert } from '../../base/assert.ts'
import type { Clock, Scheduler, Timer } from '../../base/clock.ts'
import { refusalError, RingKvError, type ErrorCode } from '../../base/errors.ts'
import { keyBytes } from '../../base/ids.ts'
import { OperationIds } from '../../base/operation-ids.ts'
import type { Random } from '../../base/random.ts'
import { backoffMs } from '../../base/backoff.ts'
import { Call, Detour, type CallInit, type CallOwner, type Header, type Way } from './call.ts'
import { ClusterClock } from './cluster-clock.ts'
import {
  closedError,
  decodeError,
  outcomeUnknown,
  retryAfterMs,
  type RetryAfterDetails,
} from '../wire/errors.ts'
import { HeldCalls } from './held-calls.ts'
import { OpenCalls } from './open-calls.ts'
import { Routes } from './routes.ts'
import { SessionPool, type SessionSlot } from './session-pool.ts'
import type { OpenSession, WireResponse } from './session.ts'

/** Deadlines are looked at this often. */
const SWEEP_MS = 20
const RETRY_BASE_MS = 4
const RETRY_MAX_MS = 400
/** The server gives up a little before the client does, so that its explanation still arrives. */
const ANSWER_MARGIN_MS = 50
/** When a call for a node that is too busy may be made again. */
const TOO_BUSY: RetryAfterDetails = { retryAfterMs: 100 }
/** How many nodes are dialled at once when all sessions have fallen silent. */
const NODES_LOOKED_FOR = 3

/**
 * Refusals that a node may give without asking the shard's outcome table, and that do not follow
 * from the request's bytes alone. If an earlier send of the write may have arrived, they say
 * nothing about that send.
 */
const NOT_FINAL_IF_UNCERTAIN: ReadonlySet<ErrorCode> = new Set<ErrorCode>([
  'UNAUTHENTICATED',
  'PERMISSION_DENIED',
  'KEYSPACE_UNKNOWN',
  'QUOTA_EXCEEDED',
  'DISK_FULL',
  'CLOCK_AHEAD',
  'UNIMPLEMENTED',
  'INTERNAL',
])

export interface DispatcherOptions {
  readonly clock: Pick<Clock, 'monotonicMs'>
  /** Carries the cluster's time forward between readings. Default `clock`. */
  readonly elapsed?: Pick<Clock, 'monotonicMs'>
  readonly scheduler: Scheduler
  readonly random: Random
  readonly openSession: OpenSession
  readonly seeds: readonly string[]
  readonly actor: string
  /** 16 random bytes. */
  readonly clientId: Uint8Array
  /** The cluster that `openSession` is restricted to. */
  readonly cluster?: { readonly id: string | undefined }
}

export class Dispatcher implements CallOwner {
  readonly ids: OperationIds
  readonly clusterClock: ClusterClock
  readonly routes = new Routes()
  readonly random: Random
  readonly scheduler: Scheduler
  private readonly clock: Pick<Clock, 'monotonicMs'>
  private readonly pool: SessionPool
  /** Runs only while a call is open, so that an idle program is not woken. */
  private sweeper: Timer | undefined
  private readonly openCalls = new OpenCalls()
  /** Calls that wait for any session to open. */
  private parked: Call[] = []
  private readonly held = new HeldCalls({
    send: (call, slot, remainingMs) => this.transmit(call, slot, remainingMs),
    refuse: (call, { address }) => {
      this.scheduler.endOfTurn(() => this.giveUp(call, tooBusy(`node ${address}`)))
    },
  })
  private newest = 0
  private newestWrite = 0
  private watches = 0
  private closed = false
  private readonly openWaiters: (() => void)[] = []
  private readonly foreignListeners: (() => void)[] = []
  private readonly closeListeners = new Set<() => void>()
  private readonly cluster: DispatcherOptions['cluster']

  constructor(options: DispatcherOptions) {
    this.clock = options.clock
    this.scheduler = options.scheduler
    this.random = options.random
    this.cluster = options.cluster
    this.clusterClock = new ClusterClock(options.elapsed ?? options.clock)
    this.ids = new OperationIds(options.clientId, options.clock, () => this.clusterClock.now())
    const hello = { client: options.clientId, actor: options.actor }
    this.pool = new SessionPool(
      { ...options, hello },
      {
        opened: () => this.sessionOpened(),
        doubtful: () => this.becameDoubtful(),
        foreign: () => this.foundForeign(),
        clock: (reading) => this.clusterClock.merge(reading),
        routes: (routes) => this.routes.apply(routes),
        addresses: () => this.routes.addresses(),
        isWanted: (address) => options.seeds.includes(address) || this.routes.hasAddress(address),
      },
    )
    this.pool.start()
  }

  nowMs(): number {
    return this.clock.monotonicMs()
  }

  /**
   * The newest timestamp in any answer: a transaction that begins at or above it sees all of this
   * client's writes.
   */
  get newestTimestamp(): number {
    return this.newest
  }

  /** The newest timestamp of this client's own writes: a read that is not older sees them. */
  get newestWriteTimestamp(): number {
    return this.newestWrite
  }

  /** Calls back once the first node has answered; at once if one has. */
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
    return this.cluster?.id
  }

  /** `WRONG_CLUSTER` if nodes of other clusters have all addresses, or any of them. */
  clusterMismatch(of: 'all' | 'any'): RingKvError | undefined {
    if (!(of === 'all' ? this.pool.isAllForeign : this.pool.hasForeign)) return undefined
    const reasons = this.pool.failures().join('; ')
    return refusalError('WRONG_CLUSTER', `no node of the cluster can be reached (${reasons})`)
  }

  /** Addresses of the nodes that can be used now. */
  openAddresses(): string[] {
    return this.pool.openAddresses()
  }

  /** Why nodes cannot be reached, one line each. */
  connectionFailures(): string[] {
    return this.pool.failures()
  }

  get isClosed(): boolean {
    return this.closed
  }

  /** A number for a watch, unique in this client. */
  nextWatch(): number {
    return ++this.watches
  }

  /** A header with a new operation id for a write that waits at most `timeoutMs`. */
  newHeader(timeoutMs: number): Header {
    assert(this.clusterClock.known, 'an id was minted before any node told the time')
    return { id: this.ids.mint(timeoutMs), lowWater: 0, resent: false }
  }

  /** Starts a call. `done` is called once, never inside this call. */
  submit(init: CallInit): Call {
    const call = new Call(this, init)
    this.openCalls.add(call)
    if (this.closed) this.scheduler.endOfTurn(() => this.giveUp(call, closedError()))
    else {
      this.sweeper ??= this.scheduler.every(SWEEP_MS, () => this.sweep())
      this.send(call, undefined)
    }
    return call
  }

  /**
   * Ends a call that its caller has given up. A write that was sent ends with an unknown outcome.
   */
  cancel(call: Call, why: string): void {
    this.giveUp(call, refusalError('DEADLINE', why))
  }

  close(): void {
    if (this.closed) return
    this.closed = true
    this.sweeper?.cancel()
    for (const call of this.openCalls.expired(Infinity)) {
      this.giveUp(call, closedError())
    }
    this.parked = []
    this.pool.close()
    for (const run of this.closeListeners) run()
  }

  // ---- answers ----------------------------------------------------------------------------------

  answered(call: Call, response: WireResponse, way: Way): void {
    const { slot } = way
    this.release(call, way)
    if (slot !== undefined && !this.held.isEmpty) this.advanceLine(slot)
    if (call.finished) return
    const { error } = response
    // A late refusal by a silent node does not count: another node has been asked since.
    if (way !== call.way && error !== null && error !== undefined) return
    if (error === null || error === undefined) {
      if (call.header !== undefined) this.ids.settle(call.header.id)
      const at = timestampOf(response)
      this.newest = Math.max(this.newest, at)
      if (call.header !== undefined) this.newestWrite = Math.max(this.newestWrite, at)
      this.finish(call, undefined, response)
    } else {
      this.refused(call, decodeError(error), slot?.address)
    }
  }

  broken(call: Call, way: Way): void {
    const address = way.slot?.address
    this.release(call, way)
    if (call.finished || way !== call.way) return
    call.failures++
    call.uncertain = true
    call.lastError = refusalError('NO_QUORUM', `the connection to ${address ?? 'a node'} broke`)
    if (call.kind === 'once') this.finish(call, call.lastError, undefined)
    else if (call.kind === 'transaction') this.finishUnknown(call, call.lastError.message)
    // At first another node is tried at once. Later tries wait: a request that breaks sessions must
    // not spin.
    else if (call.failures <= 2) this.scheduler.endOfTurn(() => this.send(call, address))
    else this.sendLater(call, address, 0)
  }

  private release(call: Call, way: Way): void {
    const { slot } = way
    way.slot = undefined
    if (slot !== undefined) this.pool.released(slot, call.isLongPoll)
  }

  private refused(call: Call, error: RingKvError, by: string | undefined): void {
    const { header } = call
    if (error.retry === 'resolve' || error.code === 'INTERNAL') call.uncertain = true
    const mute = call.uncertain && header !== undefined && NOT_FINAL_IF_UNCERTAIN.has(error.code)
    if (error.retry === 'new-id' || (error.retry === 'no' && !mute)) {
      if (header !== undefined) this.ids.settle(header.id)
      this.finish(call, error, undefined)
      return
    }
    call.failures++
    call.lastError = error
    if (call.kind === 'once') this.finish(call, error, undefined)
    else if (mute || call.kind === 'transaction') this.finishUnknown(call, error.message)
    else {
      const avoid = error.code === 'SHUTTING_DOWN' ? by : undefined
      this.sendLater(call, avoid, retryAfterMs(error))
    }
  }

  // ---- tries ------------------------------------------------------------------------------------

  private send(call: Call, avoid: string | undefined): void {
    if (call.finished) return
    const slot = this.pick(call, avoid)
    if (slot?.session === undefined) {
      this.parked.push(call)
      return
    }
    const nowMs = this.clock.monotonicMs()
    // What became of a call that was sent before, only a node can say.
    if (call.sends === 0 && call.mayBeHeld) this.held.admit(call, slot, nowMs)
    else this.transmit(call, slot, call.deadlineMs - nowMs)
  }

  /** Returns whether the session took the request. */
  private transmit(call: Call, slot: SessionSlot, remainingMs: number): boolean {
    const { header, request } = call
    if (header !== undefined) {
      header.resent = call.sends > 0 || call.uncertain
      header.lowWater = this.ids.lowWater(header.id)
    }
    request.timeoutMs = Math.max(
      1,
      Math.floor(remainingMs - Math.min(ANSWER_MARGIN_MS, remainingMs / 8)),
    )
    try {
      slot.session!.send(request, call.way)
    } catch (error) {
      this.unsendable(call, error)
      return false
    }
    call.sends++
    call.way.slot = slot
    this.pool.asked(slot, call.isLongPoll)
    return true
  }

  private pick({ node, keyspace, key, anyReplica }: Call, avoid: string | undefined) {
    if (key === '') return this.pool.pick(node, avoid)
    const nearby = anyReplica
      ? this.pool.pickAmong(this.routes.replicasOf(keyspace, key), avoid)
      : undefined
    return nearby ?? this.pool.pick(this.routes.addressOf(keyspace, key), avoid)
  }

  /** Held calls go to their node as it has room, or to another node if it is used no more. */
  private advanceLine(slot: SessionSlot): void {
    if (this.pool.isInUse(slot)) this.held.advance(slot, this.clock.monotonicMs())
    else for (const call of this.held.dissolve(slot)) this.send(call, undefined)
  }

  /** The session did not take the request: nothing left this process. */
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
    const { parked } = this
    this.parked = []
    for (const call of parked) this.send(call, undefined)
    if (this.pool.openCount > 0 && this.pool.hasDoubtful) this.leaveDoubtful()
  }

  /** Calls do not wait for their deadline if no address is left that could be the cluster's. */
  private foundForeign(): void {
    const mismatch = this.clusterMismatch('all')
    if (mismatch !== undefined)
      for (const call of this.parked.splice(0)) this.giveUp(call, mismatch)
    for (const run of this.foreignListeners) run()
  }

  /**
   * A session fell silent or its node is cut off. If no other session is open, other nodes are
   * dialled.
   */
  private becameDoubtful(): void {
    if (this.pool.openCount > 0) {
      this.leaveDoubtful()
      return
    }
    let looked = 0
    for (const address of this.routes.addresses()) {
      if (this.pool.prepare(address) && ++looked === NODES_LOOKED_FOR) return
    }
  }

  /**
   * Sends each call that waits for a silent or cut-off node to another node as well, once. The
   * first answer counts.
   */
  private leaveDoubtful(): void {
    for (const call of this.openCalls.expired(Infinity)) {
      const { slot } = call
      if (slot === undefined || call.way !== call || call.kind === 'once') continue
      if (!this.pool.isDoubtful(slot)) continue
      call.uncertain = true
      call.failures++
      call.lastError = refusalError('NO_QUORUM', `node ${slot.address} does not answer`)
      if (call.kind === 'transaction') this.finishUnknown(call, call.lastError.message)
      else {
        call.way = new Detour(call, this)
        this.send(call, slot.address)
      }
    }
  }

  private sweep(): void {
    const nowMs = this.clock.monotonicMs()
    for (const call of this.openCalls.expired(nowMs)) {
      this.giveUp(call, deadlineError(call, this.pool.failures()))
    }
    if (this.parked.length > 0) this.parked = this.parked.filter((call) => !call.finished)
    for (const slot of this.held.slots()) this.advanceLine(slot)
    this.pool.tick(nowMs)
    if (this.openCalls.isEmpty && !this.pool.owesAnswers) {
      this.sweeper?.cancel()
      this.sweeper = undefined
    }
  }

  // ---- ends -------------------------------------------------------------------------------------

  /** Ends a call without an answer. `error` is used if it is certain that nothing happened. */
  private giveUp(call: Call, error: RingKvError): void {
    if (call.finished) return
    const { header } = call
    const atLarge = call.uncertain || call.way.slot !== undefined
    if (header === undefined || !atLarge) {
      if (header !== undefined) this.ids.settle(header.id)
      this.finish(call, error, undefined)
    } else {
      this.finishUnknown(call, error.message)
    }
  }

  private finishUnknown(call: Call, why: string): void {
    const { header } = call
    if (header === undefined) {
      this.finish(call, refusalError('NO_QUORUM', why), undefined)
      return
    }
    const id = this.ids.operationId(header.id)
    const keys = call.keys ?? [{ keyspace: call.keyspace, key: keyBytes(call.key) }]
    this.ids.giveUp(header.id)
    const { clusterId } = this
    const operation = clusterId === undefined ? { id, keys } : { id, keys, clusterId }
    this.finish(call, outcomeUnknown(operation, why), undefined)
  }

  private finish(
    call: Call,
    error: RingKvError | undefined,
    response: WireResponse | undefined,
  ): void {
    call.finished = true
    call.retryTimer?.cancel()
    this.openCalls.remove(call)
    call.done(error, response)
  }
}

function timestampOf(response: WireResponse): number {
  const { written, get, transact } = response
  if (written) return written.timestamp ?? 0
  if (get) return get.readAt ?? 0
  if (transact) return transact.timestamp ?? 0
  return response.batchGet?.readAt ?? response.scan?.readAt ?? response.resolve?.timestamp ?? 0
}

function deadlineError(call: Call, connectionFailures: readonly string[]): RingKvError {
  if (call.isHeld) return tooBusy('the node')
  const last = call.lastError
  if (last !== undefined) {
    const code = last.code === 'OUTCOME_UNKNOWN' ? 'NO_QUORUM' : last.code
    const text = `${last.message} (tried ${call.failures} times until the deadline)`
    return refusalError(code, text, code === 'OVERLOADED' ? last.details : undefined)
  }
  if (call.sends > 0) return refusalError('DEADLINE', 'no answer before the deadline')
  const reasons = connectionFailures.length > 0 ? `: ${connectionFailures.join('; ')}` : ''
  return refusalError('DEADLINE', `no node could be reached before the deadline${reasons}`)
}

function tooBusy(node: string): RingKvError {
  return refusalError(
    'OVERLOADED',
    `${node} has more requests than it can answer in time`,
    TOO_BUSY,
  )
}
