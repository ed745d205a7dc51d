/**
 * The leader-only state of a replica: proposals, lock waiters, reservations, reads, watches, splits
 * and membership changes. The replica creates this object when it is elected and discards it when
 * it steps down, so nothing here outlives the term.
 *
 * The leader starts serving once an entry of its own term is applied, because everything
 * acknowledged by earlier leaders is then applied too.
 */
import { assert } from '../../../base/assert.ts'
import { operationKey, timestamp, type KeyRef } from '../../../base/ids.ts'
import type { MembersResponse, MembersRequest } from '../../../net/peer/transport.ts'
import type { ReadState } from '../../../raft/index.ts'
import type { ReleasedLocks } from '../../../shard/evaluation/entry-context.ts'
import { takesLocks, type Batch, type CommandOf } from '../../../shard/messages/command.ts'
import type { CommandReply } from '../../../shard/messages/request.ts'
import type { CommandCall, ReadCall } from '../../common/calls/calls.ts'
import { DeferredForgets } from './txn/deferred-forgets.ts'
import { isCommitOrAbort } from './txn/projected-locks.ts'
import { leadershipLost, notLeader, rangeChanged, type ReplicaContext } from './replica-context.ts'
import { Proposals, type Proposal } from './proposals.ts'
import { reconfigurableShard, MemberChanges } from './member-changes.ts'
import { LeaderReads } from './read/leader-reads.ts'
import { SplitProposal } from './split-proposal.ts'
import { TransactionSweeper } from './txn/transaction-sweeper.ts'
import { LockWaiters } from './txn/lock-waiters.ts'
import { ShardReservations } from './txn/shard-reservations.ts'
import { ShardWatches } from './watch/shard-watches.ts'

export class ShardLeader {
  readonly term: number
  private readonly replica: ReplicaContext
  private readonly proposals: Proposals
  private readonly forgets: DeferredForgets
  private readonly lockWaiters: LockWaiters
  private readonly reads: LeaderReads
  private readonly watches: ShardWatches
  private readonly split: SplitProposal
  private readonly members: MemberChanges
  private readonly sweeper: TransactionSweeper
  /** Exists only while there are reservations, so that other shards pay nothing for them. */
  private reservations: ShardReservations | undefined
  private hasEnded = false
  /**
   * The last batch was not proposed because the node was resuming from a suspend. Each tick
   * retries.
   */
  private isHeldBack = false
  /** A request has arrived since the last hibernation check. */
  private hadRequest = false

  constructor(replica: ReplicaContext) {
    const retry = (call: CommandCall): void => this.retry(call)
    this.replica = replica
    this.term = replica.raft.term
    this.proposals = new Proposals(replica, ({ command }) => {
      if (takesLocks(command)) this.lockWaiters.released(command.id)
    })
    this.forgets = new DeferredForgets(this.proposals)
    this.lockWaiters = new LockWaiters(
      replica.environment.meters.limits.locks,
      retry,
      (command) => this.proposals.hasCopyOf(command),
      (call, locked) => this.waitsForLock(call, locked),
    )
    this.reads = new LeaderReads(replica, this, this.proposals)
    this.split = new SplitProposal(replica, this.proposals, retry)
    this.members = new MemberChanges(reconfigurableShard(replica, this.proposals))
    this.watches = new ShardWatches(replica, this, this.proposals)
    this.sweeper = new TransactionSweeper(replica, this.lockWaiters)
  }

  /** Whether this leader may serve requests. That also requires the node to know cluster time. */
  get serving(): boolean {
    const { raft, machine, environment } = this.replica
    return (
      !this.hasEnded &&
      raft.isLeader &&
      raft.term === this.term &&
      machine.appliedTerm === this.term &&
      environment.conditions.isTimeKnown &&
      environment.conditions.settings.isMigrating !== true
    )
  }

  /** The caller must have checked `serving`. The same holds for `read`. */
  submit(call: CommandCall): void {
    const { machine } = this.replica
    if (call.rangeEpoch !== machine.descriptor.epoch.range) {
      call.onOutcome(rangeChanged(this.replica))
      return
    }
    this.recordRequest()
    if (call.command.kind === 'split') {
      this.split.request(call, call.command)
      return
    }
    if (call.command.kind === 'forget' || call.command.kind === 'acknowledge') {
      this.forgets.add(call, this.replica.environment.monotonic.monotonicMs())
      // A hibernating replica would get no ticks.
      this.wake()
      return
    }
    // A command never bypasses a wait queue, even if the key is unlocked right now. Otherwise
    // readers could starve a writer.
    if (!this.lockWaiters.isEmpty && !this.isDuplicate(call) && this.lockWaiters.joinQueue(call))
      return
    this.propose(call)
  }

  read(call: ReadCall): void {
    const { read } = call
    if (call.rangeEpoch !== this.replica.machine.descriptor.epoch.range) {
      call.onReadOutcome(rangeChanged(this.replica))
      return
    }
    if (read.kind === 'changes') {
      this.watches.poll(call, read)
      return
    }
    this.recordRequest()
    if ('id' in read) this.openReservations().serve(call, read)
    else this.reads.serve(call)
  }

  isContended(key: KeyRef): boolean {
    return this.reservations?.isContended(key) === true
  }

  get isPinned(): boolean {
    return this.members.isPinned
  }

  /** Executes one step of a membership change. */
  changeMembers(request: MembersRequest): MembersResponse {
    this.recordRequest()
    return this.members.executeStep(request)
  }

  /**
   * Called at the end of a turn. Proposes the open batch and starts the pending ReadIndex round.
   */
  closeBatch(): void {
    if (!this.serving) return
    this.isHeldBack = this.replica.environment.conditions.isResuming()
    if (this.isHeldBack) return
    const { forgets, proposals } = this
    if (!forgets.isEmpty && !proposals.isEmpty && proposals.mayPropose) forgets.submit()
    proposals.closeBatch()
    this.reads.closeRound()
  }

  readsConfirmed(states: readonly ReadState[]): void {
    this.reads.confirmed(states)
  }

  entriesReached(state: 'durable' | 'committed', index: number): void {
    this.proposals.entriesReached(state, index)
  }

  /** The decoded batch of an entry that this leader proposed. */
  batchOf(index: number, term: number): Batch | undefined {
    return this.proposals.peek(index, term)
  }

  /** Called when an entry has been applied. Completes the calls whose commands it contained. */
  completeEntry(
    index: number,
    term: number,
    replies: readonly CommandReply[],
    released: readonly ReleasedLocks[],
  ): void {
    const proposal = this.proposals.take(index, term)
    // Replies come first: a command in this entry may start waiting for a lock that the same entry
    // released.
    if (proposal !== undefined) this.completeCalls(proposal, replies)
    if (this.serving) for (const { holder } of released) this.lockWaiters.released(holder.id)
  }

  /** Rejects every waiting call after a split, so that its gateway routes it again. */
  onSplit(): void {
    if (!this.serving) return
    const rejection = rangeChanged(this.replica)
    this.proposals.rejectOpen(rejection)
    this.forgets.rejectAll(rejection)
    this.lockWaiters.rejectAll(rejection)
    this.reservations?.rejectAll(rejection)
    this.split.rejectAll(rejection)
    this.replica.environment.intents.rejectAll(this, rejection)
    // Followers learn from the next entry that the split is committed.
    this.proposals.raiseReadBound(this.replica.environment.clock.peek())
  }

  /**
   * Called when the applied index has advanced. `locksReleased` is true if a transaction has
   * finished.
   */
  applied(locksReleased: boolean): void {
    // Commands that accumulated in the meantime can be proposed now.
    if (!this.proposals.isEmpty && this.proposals.mayPropose) this.wake()
    if (!this.split.isIdle) this.split.tryPropose()
    this.reads.applied(locksReleased)
    this.reservations?.applied()
    this.watches.applied()
  }

  tick(nowMs: number): void {
    this.reads.tick(nowMs)
    if (!this.serving) return
    if (this.isHeldBack) this.wake()
    if (!this.lockWaiters.isEmpty) this.lockWaiters.tick(nowMs)
    if (this.reservations?.isEmpty === true) this.reservations = undefined
    this.reservations?.tick()
    if (!this.split.isIdle) this.split.tryPropose()
    this.forgets.tick(nowMs)
    // Commands also accumulate during a leadership transfer, which may have failed.
    this.proposals.expedite()
    this.members.tick()
    this.sweeper.tick(nowMs)
  }

  canHibernate(): boolean {
    const { hadRequest } = this
    const { machine } = this.replica
    this.hadRequest = false
    return (
      !hadRequest &&
      this.serving &&
      machine.locks.isEmpty &&
      this.proposals.isIdle &&
      this.forgets.isEmpty &&
      this.lockWaiters.isEmpty &&
      this.reservations === undefined &&
      this.reads.isIdle &&
      this.split.isIdle &&
      this.members.isIdle &&
      machine.unforgottenBefore(timestamp(Infinity), 1).length === 0
    )
  }

  /** Called when the replica steps down. Rejects every pending call. */
  end(): void {
    const rejection = leadershipLost(this.replica)
    this.hasEnded = true
    this.proposals.end(rejection)
    this.forgets.rejectAll(rejection)
    this.lockWaiters.rejectAll(rejection)
    this.reservations?.rejectAll(rejection)
    this.reads.rejectAll(rejection)
    this.watches.end(rejection)
    this.split.rejectAll(rejection)
    this.replica.environment.intents.rejectAll(this, rejection)
  }

  /** Retries a command that has been waiting. */
  private retry(call: CommandCall): void {
    if (this.serving) this.propose(call)
    else call.onOutcome(notLeader(this.replica))
  }

  private propose(call: CommandCall): void {
    if (takesLocks(call.command) && this.split.defersPrepares) {
      this.split.defer(call)
      return
    }
    const { reservations } = this
    if (reservations !== undefined && !this.isDuplicate(call) && reservations.intercept(call)) {
      // A lock queue may have let this prepare go ahead, and would wait for it forever.
      if (takesLocks(call.command)) this.lockWaiters.released(call.command.id)
      return
    }
    const block = this.proposals.locks.blockerOf(call.command)
    if (block !== undefined && !this.isDuplicate(call)) {
      const { holder, keyspace, key } = block
      this.lockWaiters.wait(call, { id: holder.id, age: holder.age, keyspace, key })
      return
    }
    if (takesLocks(call.command) && !this.hasMemoryFor(call, call.command)) {
      this.lockWaiters.released(call.command.id)
      return
    }
    this.proposals.submit(call, this.canPiggyback(call))
    // Commands can be proposed right behind a commit or abort, without waiting for it to be
    // applied.
    if (isCommitOrAbort(call.command)) this.lockWaiters.released(call.command.id)
    reservations?.proposed(call.command)
    // Otherwise the batch waits behind an in-flight entry, and `applied` checks again.
    if (this.proposals.mayPropose) this.wake()
  }

  /** If not, the prepare waits for its turn (intent-memory.ts). */
  private hasMemoryFor(call: CommandCall, prepare: CommandOf<'prepare'>): boolean {
    const { machine, environment } = this.replica
    const bytes = machine.expectedRewrites(prepare)
    if (bytes === 0 || machine.isRecorded(prepare.id)) return true
    return environment.intents.admits(prepare, bytes, {
      owner: this,
      resume: () => this.retry(call),
      reject: (rejection) => call.onOutcome(rejection),
    })
  }

  /**
   * Whether a commit or abort can piggyback on the next entry instead of paying for its own. The
   * client has its response before the locks are released, and commands for the same keys can
   * follow the commit within one entry. So it is urgent only if a read, a watch, a split or a
   * prepare without memory is waiting for it. The next tick flushes it at the latest, since a shard
   * with locks does not hibernate. Likewise, the fence of a commit that a reservation has rejected
   * should not delay the holder's commit.
   */
  private canPiggyback({ command }: CommandCall): boolean {
    if (command.kind === 'resolve') return this.reservations?.isEmpty === false
    if (!isCommitOrAbort(command) || this.replica.environment.intents.hasWaiters) return false
    const isAwaited = this.reads.hasLockWaiters || !this.watches.isEmpty || !this.split.isIdle
    return !isAwaited && !this.replica.machine.locks.isEmpty
  }

  /**
   * Whether the command duplicates one with a recorded outcome. It then changes nothing and need
   * not wait for locks. Prepares are excluded: they are projected to take locks, and their
   * coordinator queries the record.
   */
  private isDuplicate({ command }: CommandCall): boolean {
    const { machine } = this.replica
    return 'id' in command && !takesLocks(command) && machine.isRecorded(command.id)
  }

  private completeCalls(
    { calls, index, stages }: Proposal,
    replies: readonly CommandReply[],
  ): void {
    assert(replies.length === calls.length, 'one reply per command')
    stages.applied(index)
    const deferred: CommandCall[] = []
    for (let i = 0; i < replies.length; i++) {
      const call = calls[i]!
      const reply = replies[i]!
      if (reply.kind === 'locked') {
        // The command waits, unless the holder has finished (possibly later in this entry) or is
        // about to.
        this.retry(call)
        continue
      }
      if (reply.kind === 'deferred') {
        deferred.push(call)
        continue
      }
      if (takesLocks(call.command) && !acquiredLocks(reply)) {
        this.lockWaiters.released(call.command.id)
        this.reservations?.release(operationKey(call.command.id))
      }
      call.onOutcome({ kind: 'reply', reply })
    }
    this.proposals.noteDeferred(calls, deferred)
    if (deferred.length === 0) return
    // Behind newer commands, they could be deferred again and again.
    for (const call of deferred) this.retry(call)
    this.proposals.moveToFront(new Set(deferred))
  }

  private openReservations(): ShardReservations {
    const { replica, proposals, reads } = this
    return (this.reservations ??= new ShardReservations(
      replica,
      { proposals, reads },
      (call) => this.retry(call),
      (call, reserved) => this.waitsForLock(call, reserved),
    ))
  }

  private waitsForLock(call: CommandCall | ReadCall, locked: KeyRef): void {
    // A command that moves on to wait for the next holder is still in the same wait.
    if (call.marks?.at(-1)?.stage === 'lock_wait') return
    this.replica.load.lockWait(locked)
    const { meters, monotonic } = this.replica.environment
    meters.lockWaits++
    call.marks?.push({ stage: 'lock_wait', atMs: monotonic.monotonicMs() })
  }

  private recordRequest(): void {
    this.hadRequest = true
    this.proposals.syncClockWithLog()
  }

  private wake(): void {
    this.replica.environment.wake(this.replica.shard)
  }
}

/** Whether the prepare has acquired its locks. */
function acquiredLocks(reply: CommandReply): boolean {
  return reply.kind === 'participant' && reply.response.kind === 'prepared'
}
