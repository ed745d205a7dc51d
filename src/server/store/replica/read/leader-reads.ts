/**
 * The wait lists for reads on a shard leader. Each read waits for one reason at a time; the rules
 * are in shard-read.ts. All reads of one event loop turn that need a ReadIndex heartbeat round
 * share a single round.
 */
import { HighChurnMap } from '../../../../base/high-churn-map.ts'
import type { KeyRef } from '../../../../base/ids.ts'
import type { ReadState } from '../../../../raft/index.ts'
import type { Read } from '../../../../shard/messages/request.ts'
import { rejected, type ReadCall, type CallRejection } from '../../../common/calls/calls.ts'
import type { ReplicaContext } from '../replica-context.ts'
import type { Proposals } from '../proposals.ts'
import { ShardRead, type ReadHost, type WaitReason } from './shard-read.ts'

/** The order in which waiting reads are rejected when the leader steps down. */
const REASONS = [
  'round',
  'lock',
  'readBound',
  'time',
  'index',
  'split',
] as const satisfies readonly WaitReason[]

type LeaderProposals = Pick<
  Proposals,
  | 'expedite'
  | 'peek'
  | 'raiseReadBound'
  | 'isSplitInFlight'
  | 'isReadBoundInFlight'
  | 'lastIndexAffecting'
>

interface Leader {
  readonly serving: boolean
  isContended(key: KeyRef): boolean
}

export class LeaderReads implements ReadHost {
  readonly replica: ReplicaContext
  readonly isLeader = true
  private readonly leader: Leader
  private readonly proposals: LeaderProposals
  /** Waiting reads by reason. The `index` list is sorted by log index. */
  private readonly waits: Record<WaitReason, ShardRead[]> = {
    round: [],
    lock: [],
    readBound: [],
    time: [],
    index: [],
    split: [],
  }
  /** In-flight heartbeat rounds and their reads. */
  private readonly rounds = new HighChurnMap<number, readonly ShardRead[]>()
  private lastRound = 0

  constructor(replica: ReplicaContext, leader: Leader, proposals: LeaderProposals) {
    this.replica = replica
    this.leader = leader
    this.proposals = proposals
  }

  get canServe(): boolean {
    return this.leader.serving
  }

  get isSplitInFlight(): boolean {
    return this.proposals.isSplitInFlight
  }

  get firstUnappliedTimestamp(): number {
    const { machine, raft } = this.replica
    // Membership change entries have no batch.
    for (let index = machine.appliedIndex + 1; index <= raft.lastIndex; index++) {
      const batch = this.proposals.peek(index, raft.term)
      if (batch !== undefined) return batch.writeTimestamp
    }
    return Infinity
  }

  lastIndexAffecting(read: Read, upTo: number): number {
    return this.proposals.lastIndexAffecting(read, upTo)
  }

  isContended(key: KeyRef): boolean {
    return this.leader.isContended(key)
  }

  /** Whether no read is waiting, except for the engine. */
  get isIdle(): boolean {
    return this.rounds.size === 0 && REASONS.every((reason) => this.waits[reason].length === 0)
  }

  /** Whether any read is waiting for a lock. */
  get hasLockWaiters(): boolean {
    return this.waits.lock.length > 0
  }

  submit(call: ReadCall): void {
    new ShardRead(this, call, call.deadlineMs).step()
  }

  /** Like `submit`, for a caller that has just checked that this replica is serving. */
  serve(call: ReadCall): void {
    new ShardRead(this, call, call.deadlineMs).start()
  }

  wait(read: ShardRead, reason: WaitReason): void {
    const reads = this.waits[reason]
    if (reason === 'index') {
      // Few entries are in flight, so the read usually goes last.
      let position = reads.length
      while (position > 0 && reads[position - 1]!.index > read.index) position--
      reads.splice(position, 0, read)
      return
    }
    reads.push(read)
    if (reason === 'readBound') this.raiseReadBoundFor(read)
    else if (reason === 'lock') this.proposals.expedite()
    else if (reason === 'round') this.replica.environment.wake(this.replica.shard)
  }

  /** Called at the end of a turn. Starts one heartbeat round for all reads that need one. */
  closeRound(): void {
    if (this.waits.round.length === 0) return
    const { raft, environment } = this.replica
    const round = ++this.lastRound
    const reads = this.take('round')
    if (raft.readIndex(round, environment.monotonic.monotonicMs())) this.rounds.set(round, reads)
    else for (const read of reads) read.redirect()
  }

  confirmed(states: readonly ReadState[]): void {
    for (const { context, index } of states) {
      const reads = this.rounds.get(context)
      if (reads === undefined) continue
      this.rounds.delete(context)
      for (const read of reads) read.confirmed(index)
    }
  }

  /**
   * Called when the applied index has advanced. `locksReleased` is true if a transaction has
   * finished.
   */
  applied(locksReleased: boolean): void {
    const { index, split, readBound, lock } = this.waits
    const { appliedIndex } = this.replica.machine
    if (index.length > 0 && index[0]!.index <= appliedIndex) {
      const later = index.findIndex((read) => read.index > appliedIndex)
      for (const read of index.splice(0, later < 0 ? index.length : later)) read.step()
    }
    if (split.length > 0 && !this.isSplitInFlight)
      for (const read of this.take('split')) read.step()
    if (readBound.length > 0) for (const read of this.take('readBound')) read.step()
    if (locksReleased && lock.length > 0) for (const read of this.take('lock')) read.unlocked()
  }

  /** Fails reads whose deadline has passed, and retries what the others are waiting for. */
  tick(nowMs: number): void {
    const { lock, readBound, time } = this.waits
    if (lock.length + readBound.length + time.length === 0) return
    this.expire('lock', nowMs)
    this.expire('readBound', nowMs)
    this.expire('time', nowMs)
    if (this.waits.time.length > 0) for (const read of this.take('time')) read.step()
    // The command that should raise the read-timestamp bound may have been rejected.
    for (const read of this.waits.readBound) this.raiseReadBoundFor(read)
  }

  rejectAll(rejection: CallRejection): void {
    for (const reads of this.rounds.values()) this.waits.round.push(...reads)
    this.rounds.clear()
    for (const read of REASONS.flatMap((reason) => this.take(reason))) read.respond(rejection)
  }

  private take(reason: WaitReason): readonly ShardRead[] {
    return this.waits[reason].splice(0)
  }

  private expire(reason: WaitReason, nowMs: number): void {
    const reads = this.waits[reason]
    if (!reads.some(({ untilMs }) => untilMs <= nowMs)) return
    for (const read of this.take(reason)) {
      if (read.untilMs > nowMs) reads.push(read)
      else read.respond(rejected('DEADLINE', 'the read was still waiting at its deadline'))
    }
  }

  private raiseReadBoundFor({ at }: ShardRead): void {
    const bound = at === 0 ? this.replica.environment.clock.peek() : at
    if (!this.proposals.isReadBoundInFlight(bound)) this.proposals.raiseReadBound(bound)
  }
}
