/**
 * Responds to the reservation requests that have acquired all their keys. A grant first waits for
 * the writes of those keys that were proposed before it, because they would invalidate the holder's
 * reads. It then reads the rows as an ordinary MVCC read, at a timestamp that needs no other wait.
 */
import { timestamp, type Key, type KeyspaceId, type Timestamp } from '../../base/ids.ts'
import { runInScope, type RequestScope } from '../../base/request-scope.ts'
import type { ReadRow, ReservedKey, ReserveRead } from '../../shard/messages/request.ts'
import type { CallRejection, ReadCall, ReadOutcome } from '../calls/calls.ts'
import { rowBytes } from '../calls/row-bytes.ts'
import { nameOf, writtenNames } from './command-keys.ts'
import type { LeaderReads } from './leader-reads.ts'
import type { Proposals } from './proposals.ts'
import type { ReplicaContext } from './replica-context.ts'

/**
 * A grant omits its rows if they exceed this many bytes. The holder may need only a part of them,
 * such as the head of a long list.
 */
const ROWS_BYTES_MAX = 32 * 1024
const NO_ROWS: readonly ReadRow[] = []

export interface Grant {
  readonly call: ReadCall
  readonly read: ReserveRead
  readonly scope: RequestScope | undefined
  /** Monotonic time at which the request stops waiting, in milliseconds. */
  readonly untilMs: number
}

export class ReservationGrants {
  private readonly replica: ReplicaContext
  private readonly proposals: Proposals
  private readonly reads: LeaderReads
  private waiting: Grant[] = []

  constructor(replica: ReplicaContext, proposals: Proposals, reads: LeaderReads) {
    this.replica = replica
    this.proposals = proposals
    this.reads = reads
  }

  get isEmpty(): boolean {
    return this.waiting.length === 0
  }

  add(grant: Grant): void {
    const { call, read, scope, untilMs } = grant
    if (!this.isBeingWritten(read.keys)) {
      runInScope(scope, () => this.readRows(call, read))
    } else if (untilMs <= this.replica.environment.monotonic.monotonicMs()) {
      call.onReadOutcome(reservedReply(false))
    } else {
      this.waiting.push(grant)
      this.proposals.expedite()
    }
  }

  /** Checks every waiting grant again. */
  retry(): void {
    for (const grant of this.waiting.splice(0)) this.add(grant)
  }

  rejectAll(rejection: CallRejection): void {
    for (const { call } of this.waiting.splice(0)) call.onReadOutcome(rejection)
  }

  /** Blind writers share their keys with other writes, so they wait for none. */
  private isBeingWritten(reserved: readonly ReservedKey[]): boolean {
    const keys = reserved.filter(({ mode }) => mode !== 'write')
    if (keys.some((key) => this.isLocked(key))) return true
    const names = new Set(keys.map(nameOf))
    const { keyspaces } = this.replica.environment.conditions.settings
    return this.proposals.hasPending(({ command }) =>
      writtenNames(command, names, keyspaces).some((name) => names.has(name)),
    )
  }

  /** A holder that needs no row only has to follow the lock's commit in the log. */
  private isLocked({ keyspace, key, withRow }: ReservedKey): boolean {
    const lock = this.replica.machine.locks.readBlocker(keyspace, key, Infinity)
    return lock !== undefined && (withRow || !this.proposals.locks.isReleasing(lock.holder.id))
  }

  private readRows(call: ReadCall, read: ReserveRead): void {
    const now = this.replica.environment.clock.pin()
    const at = timestamp(Math.max(read.at, Math.min(now, this.reads.firstUnappliedTimestamp - 1)))
    const wanted = read.keys.filter(({ withRow }) => withRow)
    const rows: ReadRow[] = []
    // The keys are sorted, so those of one keyspace are adjacent.
    const readNext = (): void => {
      const keyspace = wanted[rows.length]?.keyspace
      if (keyspace === undefined) {
        call.onReadOutcome(reservedReply(true, at, rows))
        return
      }
      const keys = wanted.filter((each) => each.keyspace === keyspace).map(({ key }) => key)
      this.readKeyspace(call, { keyspace, keys, at }, (outcome) => {
        if (outcome.kind === 'read' && outcome.reply.kind === 'rows') {
          rows.push(...outcome.reply.rows)
          const bytes = rows.reduce((sum, row) => sum + rowBytes(row), 0)
          if (bytes <= ROWS_BYTES_MAX) readNext()
          else call.onReadOutcome(reservedReply(true, at))
        } else {
          const isTooLarge = outcome.kind === 'rejected' && outcome.code === 'ANSWER_TOO_LARGE'
          call.onReadOutcome(isTooLarge ? reservedReply(true, at) : outcome)
        }
      })
    }
    readNext()
  }

  private readKeyspace(
    { rangeEpoch, deadlineMs, marks }: ReadCall,
    get: { readonly keyspace: KeyspaceId; readonly keys: Key[]; readonly at: Timestamp },
    onReadOutcome: (outcome: ReadOutcome) => void,
  ): void {
    this.reads.submit({
      read: { kind: 'get', ...get },
      rangeEpoch,
      deadlineMs,
      marks,
      onReadOutcome,
    })
  }
}

/** The reply to a `reserve`, `renew` or `release`. */
export function reservedReply(isHeld: boolean, readAt = timestamp(0), rows = NO_ROWS): ReadOutcome {
  return { kind: 'read', reply: { kind: 'reserved', isHeld, rows, readAt } }
}
