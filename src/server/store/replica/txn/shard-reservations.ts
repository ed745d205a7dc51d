/**
 * Connects a leader's reservation table (txn/reservations.ts) to its calls: the requests that
 * reserve, renew and release keys and ranges, and the commands that would write a reserved one.
 *
 * A reservation belongs to an operation id, so the commit with that id passes it and ends it.
 *
 * A last step (txn/last-step.ts) holds locks on other shards, for which a holder may be waiting:
 *
 * - It passes a holder that is still acquiring its keys. That one reads its rows afterwards.
 * - It waits for any other holder, but only briefly, since the holder's function may read one of
 *   the locked keys. It is then rejected, which releases its locks.
 *
 * A commit turn is reserved under a name of its own. Turns are taken after all other reservations,
 * and their holder only commits, so they add no cycle.
 */
import { operationKey, timestamp, type KeyRef } from '../../../../base/ids.ts'
import { currentScope } from '../../../../flow/request-scope.ts'
import {
  RESERVATION_LEASE_MS,
  RESERVATION_MARGIN_MS,
  RESERVATION_WAIT_MS,
  STARVATION_MICROS,
} from '../../../../base/reservation-limits.ts'
import { isRecorded } from '../../../../shard/commands/index.ts'
import {
  isLastStep,
  takesLocks,
  type Command,
  type RecordedCommand,
} from '../../../../shard/messages/command.ts'
import type { ReservationRead, ReserveRead } from '../../../../shard/messages/request.ts'
import {
  ReservationTable,
  type Claim,
  type ReservationRequest,
  type ReservationResult,
} from '../../../../txn/reservations.ts'
import {
  refusedBy,
  rejected,
  type CallRejection,
  type CommandCall,
  type ReadCall,
  type ReadOutcome,
} from '../../../common/calls/calls.ts'
import { nameOf, writtenNames, writtenRanges } from '../command-keys.ts'
import type { LeaderReads } from '../read/leader-reads.ts'
import type { Proposals } from '../proposals.ts'
import type { ReplicaContext } from '../replica-context.ts'
import { ReservationGrants, reservedReply, type Grant } from './reservation-grants.ts'
import { isRangeName, keyOfClaim, ReservedRanges } from './reserved-ranges.ts'

const LIMITS = { leaseMs: RESERVATION_LEASE_MS, waitersMax: 16_384, bytesMax: 32 * 2 ** 20 }
/** Estimated memory of one claim besides its name, in bytes. */
const CLAIM_BYTES = 100
/**
 * A write stops waiting and ignores the reservations when this share of its timeout is left, or
 * this many milliseconds. A reservation must not make it fail.
 */
const WRITE_MARGIN_SHARE = 0.25
const WRITE_MARGIN_MS = 100
/** Starts the name of a commit turn, before that of its key. */
const TURN_MARK = '~'

/** Thousands of requests are ahead, and frequent retries would slow them down. */
const LONG_QUEUE = { message: 'too many transactions wait for this key', retryAfterMs: 3000 }
const DIED = rejected('RETRY', 'another transaction has reserved a key; try again')
const ENDED = rejected('RETRY', 'the transaction with this operation id has ended')
const TURN_AFTER_WAIT: ReadOutcome = {
  kind: 'read',
  reply: { kind: 'reserved', isHeld: true, hasWaited: true, rows: [], readAt: timestamp(0) },
}

type Request = ReservationRequest & (Grant | { readonly write: CommandCall })

export class ShardReservations {
  private readonly replica: ReplicaContext
  private readonly proposals: Proposals
  private readonly table: ReservationTable<Request>
  private readonly ranges = new ReservedRanges()
  private readonly grants: ReservationGrants
  private readonly retry: (call: CommandCall) => void
  private readonly onWait: (call: CommandCall | ReadCall, reserved: KeyRef) => void
  /** Writes that have had their turn. They do not queue again. */
  private readonly admitted = new WeakSet<CommandCall>()
  /** Requests for commit turns that have had to wait. */
  private readonly waited = new WeakSet<ReadCall | CommandCall>()
  private isDelivering = false

  /**
   * @param retry resubmits a command that no longer has to wait
   * @param onWait called when a request has entered a queue
   */
  constructor(
    replica: ReplicaContext,
    { proposals, reads }: { readonly proposals: Proposals; readonly reads: LeaderReads },
    retry: (call: CommandCall) => void,
    onWait: (call: CommandCall | ReadCall, reserved: KeyRef) => void,
  ) {
    const { monotonic } = replica.environment
    this.replica = replica
    this.proposals = proposals
    this.table = new ReservationTable({ ...LIMITS, nowMs: () => monotonic.monotonicMs() })
    this.grants = new ReservationGrants(replica, proposals, reads)
    this.retry = retry
    this.onWait = onWait
  }

  get isEmpty(): boolean {
    return this.table.isEmpty && this.grants.isEmpty
  }

  isContended(key: KeyRef): boolean {
    return this.table.isContended(nameOf(key))
  }

  serve(call: ReadCall, read: ReservationRead): void {
    const owner = operationKey(read.id)
    if (read.kind === 'reserve') this.reserve(call, read, owner)
    else if (read.kind === 'renew') call.onReadOutcome(reservedReply(this.table.renew(owner)))
    else {
      this.release(owner)
      call.onReadOutcome(reservedReply(false))
    }
  }

  /**
   * Queues or rejects a command that would write a key that another transaction has reserved.
   * Returns false if the command may be proposed.
   */
  intercept(call: CommandCall): boolean {
    const { command } = call
    if (!isRecorded(command) || this.admitted.has(call)) return false
    const owner = operationKey(command.id)
    const claims = this.claimsOf(command)
    const age = command.kind === 'prepare' ? command.age : (call.age ?? Infinity)
    const blocked = claims.filter(
      (claim) => this.isBlocked(owner, age, claim) && !this.passes(command, claim),
    )
    if (blocked.length === 0) return false
    if (!this.table.isHolder(owner) && this.isWorthWaiting(command, blocked)) {
      return this.enqueue(call, owner, claims)
    }
    if (this.mayBeLogged(call)) return false
    call.onOutcome(DIED)
    return true
  }

  /**
   * Called when a command has joined the open batch. The next holder's grant waits until it is
   * applied. A prepared transaction keeps its reservations until its commit or abort.
   */
  proposed(command: Command): void {
    if (takesLocks(command) || command.kind === 'keep' || !('id' in command)) return
    this.release(operationKey(command.id))
    if (command.kind === 'commit' || command.kind === 'abort') this.grants.retry()
  }

  release(owner: string): void {
    this.table.release(owner)
    this.deliver()
  }

  /** Called when the applied index has advanced. */
  applied(): void {
    this.grants.retry()
  }

  tick(): void {
    const { conditions, meters } = this.replica.environment
    meters.expiredReservations += this.table.expire(conditions.settings.reservationMaxMs)
    this.deliver()
    this.ranges.prune((owner) => this.table.isActive(owner))
    this.grants.retry()
  }

  /** Drops all reservations, and rejects every waiting call. */
  rejectAll(rejection: CallRejection): void {
    for (const request of this.table.clear()) {
      if ('write' in request) request.write.onOutcome(rejection)
      else request.call.onReadOutcome(rejection)
    }
    this.grants.rejectAll(rejection)
  }

  private reserve(call: ReadCall, read: ReserveRead, owner: string): void {
    const { machine, environment } = this.replica
    // A delayed duplicate would hold the keys for a whole lease.
    if (machine.isRecorded(read.id)) {
      call.onReadOutcome(ENDED)
      return
    }
    const { age, isOrdered, isLast } = read
    const claims = this.claimsOfRequest(owner, read)
    if (claims === undefined) {
      call.onReadOutcome(refusedBy(environment.meters.limits.reservations))
      return
    }
    const untilMs = environment.monotonic.monotonicMs() + read.waitMs
    const deadlineMs = Math.max(untilMs, call.deadlineMs - RESERVATION_MARGIN_MS)
    const terms = { owner, age, claims, isOrdered, isLast, untilMs, bytes: bytesOf(claims) }
    if (!this.submit(call, { ...terms, deadlineMs, call, read, scope: currentScope() })) {
      call.onReadOutcome(refusedBy(environment.meters.limits.reservations))
    }
  }

  /** Ranges can share a name, which is then claimed once. Undefined = there are too many. */
  private claimsOfRequest(owner: string, { keys }: ReserveRead): Claim[] | undefined {
    const claims = new Map<string, Claim>()
    for (const key of keys) {
      const mark = key.isCommitTurn ? TURN_MARK : ''
      const name = key.range ? this.ranges.add(owner, key, key.range) : mark + nameOf(key)
      if (name === undefined) return undefined
      const isMixed = (claims.get(name) ?? key).mode !== key.mode
      claims.set(name, { name, mode: isMixed ? 'update' : key.mode })
    }
    return sorted([...claims.values()])
  }

  /**
   * A holder has not queued for the ranges that its keys are in. It yields only to an older one, or
   * two holders could turn each other away, and not to one that may be waiting for its keys.
   */
  private isBlocked(owner: string, age: number, claim: Claim): boolean {
    const { table } = this
    const blockerAge = table.blockerAge(owner, claim)
    if (blockerAge === undefined || blockerAge > age + STARVATION_MICROS) return false
    if (!isRangeName(claim.name) || !table.isHolder(owner)) return true
    return table.hasOlderRunningHolder(owner, claim.name)
  }

  /** Whether a last step ignores the claim's holders. One that aborts writes nothing. */
  private passes(command: RecordedCommand, { name }: Claim): boolean {
    if (command.kind !== 'prepare' || command.last === undefined) return false
    if (command.last.abortRecord !== undefined) return true
    return !isRangeName(name) && !this.table.hasGrantedHolder(name)
  }

  /** If an earlier copy may be in the log, only the log can reject the command. */
  private mayBeLogged({ mustLog, command }: CommandCall): boolean {
    return mustLog || this.proposals.hasCopyOf(command)
  }

  /**
   * A commit that has read a reserved key or range would probably fail its validation after the
   * wait. A prepare must not wait, because it holds locks on other shards; see above for a last
   * step.
   */
  private isWorthWaiting(command: RecordedCommand, blocked: readonly Claim[]): boolean {
    if (takesLocks(command)) return false
    if (command.kind !== 'transact' && command.kind !== 'prepare') return true
    const read = new Set([...command.reads.map(nameOf), ...this.ranges.namesIn(command.ranges)])
    return !blocked.some(({ name }) => read.has(name))
  }

  /** A write waits for its keys in order, like a transaction that starts now. */
  private enqueue(write: CommandCall, owner: string, claims: readonly Claim[]): boolean {
    const { clock, monotonic } = this.replica.environment
    const leftMs = write.deadlineMs - monotonic.monotonicMs()
    if (leftMs <= WRITE_MARGIN_MS) return false
    const { command } = write
    const waitMs = Math.min(
      leftMs * (1 - WRITE_MARGIN_SHARE),
      leftMs - WRITE_MARGIN_MS,
      isLastStep(command) ? RESERVATION_WAIT_MS : Infinity,
    )
    return this.submit(write, {
      write,
      owner,
      claims: sorted(claims),
      isOrdered: true,
      isLast: true,
      age: command.kind === 'prepare' ? command.age : (write.age ?? clock.now()),
      bytes: write.bytes.length + bytesOf(claims),
      untilMs: monotonic.monotonicMs() + waitMs,
    })
  }

  /** Returns false if the table is full. */
  private submit(call: CommandCall | ReadCall, request: Request): boolean {
    const state = this.table.request(request)
    if (state === 'full') return false
    if (state.waitsFor !== undefined) {
      this.replica.environment.meters.limits.reservations.waits++
      const isTurn = state.waitsFor.startsWith(TURN_MARK)
      if (isTurn) this.waited.add(call)
      this.onWait(call, keyOfClaim(state.waitsFor.slice(isTurn ? TURN_MARK.length : 0)))
    }
    this.deliver()
    return true
  }

  private claimsOf(command: RecordedCommand): Claim[] {
    const { keyspaces } = this.replica.environment.conditions.settings
    const names = writtenNames(command, this.reservedKeys(), keyspaces)
    if (!this.ranges.isEmpty) names.push(...this.ranges.namesIn(writtenRanges(command, keyspaces)))
    return names.map((name) => ({ name, mode: 'write' }))
  }

  private *reservedKeys(): Iterable<string> {
    for (const name of this.table.names())
      if (!isRangeName(name) && !name.startsWith(TURN_MARK)) yield name
  }

  /** A delivery can release keys and so finish more requests. They join the same loop. */
  private deliver(): void {
    if (this.isDelivering) return
    this.isDelivering = true
    try {
      const { table } = this
      for (let next = table.takeResult(); next !== undefined; next = table.takeResult()) {
        this.finish(next)
      }
    } finally {
      this.isDelivering = false
    }
  }

  private finish({ request, verdict, wasParked }: ReservationResult<Request>): void {
    const limit = this.replica.environment.meters.limits.reservations
    if ('write' in request) {
      const { write } = request
      this.admitted.add(write)
      const givesUp = verdict === 'timed-out' && isLastStep(write.command)
      if (givesUp && !this.mayBeLogged(write)) write.onOutcome(DIED)
      else this.retry(write)
      this.table.release(request.owner)
    } else if (verdict === 'granted' && this.waited.has(request.call))
      request.call.onReadOutcome(TURN_AFTER_WAIT)
    else if (verdict === 'granted') this.grants.add(wasParked ? this.restarted(request) : request)
    else if (verdict === 'queue-full')
      request.call.onReadOutcome({ ...refusedBy(limit), ...LONG_QUEUE })
    else if (verdict === 'timed-out') request.call.onReadOutcome(reservedReply(false))
    else request.call.onReadOutcome(verdict === 'died' ? DIED : ENDED)
  }

  /** Gives a parked request the usual time to wait for the previous holder's write. */
  private restarted(request: ReservationRequest & Grant): Grant {
    const untilMs = this.replica.environment.monotonic.monotonicMs() + request.read.waitMs
    return { ...request, untilMs: Math.min(untilMs, request.deadlineMs!) }
  }
}

function sorted(claims: readonly Claim[]): Claim[] {
  return claims.toSorted((one, other) => (one.name < other.name ? -1 : 1))
}

function bytesOf(claims: readonly Claim[]): number {
  return claims.reduce((sum, { name }) => sum + CLAIM_BYTES + name.length, 0)
}
