/**
 * Responds to the reservation requests that have acquired all their keys. A grant first waits for
 * the writes of those keys and ranges that were proposed before it, because they would invalidate
 * the holder's reads. It then reads the rows as an ordinary MVCC read, at a timestamp that needs no
 * other wait.
 *
 * The second phase of a commit is not waited for. The transaction is committed already, so its
 * intents are the newest rows, and the holder's prepare can share the commit's log entry.
 */
import { timestamp, type Key, type KeyspaceId, type Timestamp } from '../../../../base/ids.ts'
import { runInScope, type RequestScope } from '../../../../flow/request-scope.ts'
import { isLastStep, type Command, type CommandOf } from '../../../../shard/messages/command.ts'
import type { ReadRow, ReservedKey, ReserveRead } from '../../../../shard/messages/request.ts'
import { overlaps, type LockHolder, type LockRange } from '../../../../txn/locks.ts'
import type { CallRejection, ReadCall, ReadOutcome } from '../../../common/calls/calls.ts'
import { rowBytes } from '../../../common/calls/row-bytes.ts'
import { nameOf, writtenNames, writtenRanges } from '../command-keys.ts'
import type { LeaderReads } from '../read/leader-reads.ts'
import type { Proposals } from '../proposals.ts'
import type { ReplicaContext } from '../replica-context.ts'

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
    if (!this.isBeingWritten(read)) {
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

  /** Blind writers share their keys with other writes, so they wait for none. Nor do turns. */
  private isBeingWritten(read: ReserveRead): boolean {
    const reading = read.keys.filter(({ mode, isCommitTurn }) => mode !== 'write' && !isCommitTurn)
    if (reading.some(({ range }) => range && this.isRangeBeingWritten(range))) return true
    const keys = reading.filter(({ range }) => range === undefined)
    if (keys.some((key) => this.isLocked(key, read.at))) return true
    const names = new Set(keys.map(nameOf))
    const { keyspaces } = this.replica.environment.conditions.settings
    // Last steps pass the reservation until its rows are asked for (shard-reservations.ts).
    const counts = (command: Command): boolean => read.isLast || !isLastStep(command)
    return this.proposals.hasPending(
      ({ command }) =>
        counts(command) && writtenNames(command, names, keyspaces).some((name) => names.has(name)),
    )
  }

  /** A grant has no rows of a range, so it also waits until a commit is applied. */
  private isRangeBeingWritten(range: LockRange): boolean {
    const { machine, environment } = this.replica
    if (machine.locks.rangeBlocker(range, Infinity) !== undefined) return true
    const { keyspaces } = environment.conditions.settings
    return this.proposals.hasPending(({ command }) =>
      writtenRanges(command, keyspaces).some((written) => overlaps(written, range)),
    )
  }

  /** An intent says nothing about a timestamp in the future, below which others may still write. */
  private isLocked(reserved: ReservedKey, floor: Timestamp): boolean {
    const holder = this.lockHolderOf(reserved)
    if (holder === undefined) return false
    const release = this.releaseOf(holder)
    if (release === undefined) return true
    const isPast = floor <= this.replica.environment.clock.peek()
    return reserved.withRow && !(release.kind === 'commit' && isPast)
  }

  private lockHolderOf({ keyspace, key }: ReservedKey): LockHolder | undefined {
    return this.replica.machine.locks.readBlocker(keyspace, key, Infinity)?.holder
  }

  /** A commit below the prepare is that of an earlier use of the id, and releases nothing. */
  private releaseOf({
    id,
    prepareTimestamp,
  }: LockHolder): CommandOf<'commit' | 'abort'> | undefined {
    const release = this.proposals.locks.releaseOf(id)
    return release?.kind === 'commit' && release.at < prepareTimestamp ? undefined : release
  }

  private pendingCommitOf(reserved: ReservedKey): CommandOf<'commit'> | undefined {
    const holder = this.lockHolderOf(reserved)
    const release = holder && this.releaseOf(holder)
    return release?.kind === 'commit' ? release : undefined
  }

  private readRows(call: ReadCall, read: ReserveRead): void {
    const { machine, environment } = this.replica
    const wanted = read.keys.filter(({ withRow }) => withRow)
    const commits = wanted.map((key) => this.pendingCommitOf(key))
    const applied = Math.min(environment.clock.pin(), this.reads.firstUnappliedTimestamp - 1)
    const at = timestamp(Math.max(read.at, applied, ...commits.map((commit) => commit?.at ?? 0)))
    const intents = commits.map(
      (commit, i) => commit && machine.getCommitted(commit, wanted[i]!, at),
    )
    const rows: ReadRow[] = []
    // The keys are sorted, so those of one keyspace are adjacent.
    const readNext = (): void => {
      const keyspace = wanted[rows.length]?.keyspace
      if (keyspace === undefined) {
        call.onReadOutcome(reservedReply(true, at, rows))
        return
      }
      const positions = [...wanted.keys()].filter((i) => wanted[i]!.keyspace === keyspace)
      const keys = positions.filter((i) => intents[i] === undefined).map((i) => wanted[i]!.key)
      // Even without keys, the read makes the timestamp safe from later leaders.
      this.readKeyspace(call, { keyspace, keys, at }, (outcome) => {
        if (outcome.kind === 'read' && outcome.reply.kind === 'rows') {
          const stored = [...outcome.reply.rows]
          for (const i of positions) rows.push(intents[i] ?? stored.shift()!)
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
    { rangeEpoch, mapVersion, deadlineMs, marks }: ReadCall,
    get: { readonly keyspace: KeyspaceId; readonly keys: Key[]; readonly at: Timestamp },
    onReadOutcome: (outcome: ReadOutcome) => void,
  ): void {
    this.reads.submit({
      read: { kind: 'get', ...get },
      rangeEpoch,
      mapVersion,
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
