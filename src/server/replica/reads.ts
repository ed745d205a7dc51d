/**
 * Reads on a shard's leader wait here, each for one reason at a time; replica/read.ts has the
 * rules. All reads of a turn that need a heartbeat round share one.
 */
import { BusyMap } from '../../base/busy-map.ts'
import type { ReadState } from '../../raft/index.ts'
import { refused, type ReadCall, type Refused } from '../calls/calls.ts'
import type { LedReplica } from './led-replica.ts'
import type { Proposals } from './proposals.ts'
import { ShardRead, type ReadPlace, type Reason } from './read.ts'

/** The order in which waiting reads are answered when the leader is deposed. */
const REASONS = [
  'round',
  'lock',
  'ceiling',
  'time',
  'index',
  'split',
] as const satisfies readonly Reason[]

type LeaderProposals = Pick<Proposals, 'hurry' | 'peek' | 'raiseCeiling' | 'splitUnderWay'>

export class LeaderReads implements ReadPlace {
  readonly replica: LedReplica
  readonly isLeader = true
  private readonly leader: { readonly serving: boolean }
  private readonly proposals: LeaderProposals
  /** The reads by what they wait for. The list for `index` is in the order of indexes. */
  private readonly waits: Record<Reason, ShardRead[]> = {
    round: [],
    lock: [],
    ceiling: [],
    time: [],
    index: [],
    split: [],
  }
  /** Heartbeat rounds under way. */
  private readonly rounds = new BusyMap<number, readonly ShardRead[]>()
  private lastRound = 0

  constructor(
    replica: LedReplica,
    leader: { readonly serving: boolean },
    proposals: LeaderProposals,
  ) {
    this.replica = replica
    this.leader = leader
    this.proposals = proposals
  }

  get mayAnswer(): boolean {
    return this.leader.serving
  }

  get isSilent(): boolean {
    return this.proposals.splitUnderWay
  }

  get firstUnappliedStamp(): number {
    const { machine, node } = this.replica
    // Entries that change the membership have no batch.
    for (let index = machine.appliedIndex + 1; index <= node.lastIndex; index++) {
      const batch = this.proposals.peek(index, node.term)
      if (batch !== undefined) return batch.stamp
    }
    return Infinity
  }

  /** No read waits for anything but the engine. */
  get isIdle(): boolean {
    return this.rounds.size === 0 && REASONS.every((reason) => this.waits[reason].length === 0)
  }

  /** Whether a read waits for the end of a transaction. */
  get waitForLocks(): boolean {
    return this.waits.lock.length > 0
  }

  /** The caller has made sure that this replica serves. */
  submit(call: ReadCall): void {
    new ShardRead(this, call, call.deadlineMs).step()
  }

  wait(read: ShardRead, reason: Reason): void {
    const reads = this.waits[reason]
    if (reason === 'index') {
      // The read is nearly always the last: only a confirmed round can be behind what was proposed
      // meanwhile.
      let place = reads.length
      while (place > 0 && reads[place - 1]!.index > read.index) place--
      reads.splice(place, 0, read)
      return
    }
    reads.push(read)
    if (reason === 'ceiling') this.raiseCeilingFor(read)
    else if (reason === 'lock') this.proposals.hurry()
    else if (reason === 'round') this.replica.environment.wake(this.replica.shard)
  }

  /** End of turn: one heartbeat round for all reads that need one. */
  closeRound(): void {
    if (this.waits.round.length === 0) return
    const { node, environment } = this.replica
    const round = ++this.lastRound
    const reads = this.take('round')
    if (node.readIndex(round, environment.monotonic.monotonicMs())) this.rounds.set(round, reads)
    else for (const read of reads) read.sendElsewhere()
  }

  confirmed(states: readonly ReadState[]): void {
    for (const { context, index } of states) {
      const reads = this.rounds.get(context)
      if (reads === undefined) continue
      this.rounds.delete(context)
      for (const read of reads) read.confirmed(index)
    }
  }

  /** The applied index has moved; `locksReleased`: some transaction ended. */
  applied(locksReleased: boolean): void {
    const { index, split, ceiling, lock } = this.waits
    const { appliedIndex } = this.replica.machine
    if (index.length > 0 && index[0]!.index <= appliedIndex) {
      const later = index.findIndex((read) => read.index > appliedIndex)
      for (const read of index.splice(0, later < 0 ? index.length : later)) read.step()
    }
    if (split.length > 0 && !this.isSilent) for (const read of this.take('split')) read.step()
    if (ceiling.length > 0) for (const read of this.take('ceiling')) read.step()
    if (locksReleased && lock.length > 0) for (const read of this.take('lock')) read.unlocked()
  }

  /** Answers reads whose time is up, and asks again for what the others need. */
  tick(nowMs: number): void {
    this.expire('lock', nowMs)
    this.expire('ceiling', nowMs)
    this.expire('time', nowMs)
    if (this.waits.time.length > 0) for (const read of this.take('time')) read.step()
    // The command that was to raise the ceiling may have been refused.
    for (const read of this.waits.ceiling) this.raiseCeilingFor(read)
  }

  end(refusal: Refused): void {
    for (const reads of this.rounds.values()) this.waits.round.push(...reads)
    this.rounds.clear()
    for (const read of REASONS.flatMap((reason) => this.take(reason))) read.answer(refusal)
  }

  private take(reason: Reason): readonly ShardRead[] {
    return this.waits[reason].splice(0)
  }

  private expire(reason: Reason, nowMs: number): void {
    const reads = this.waits[reason]
    if (!reads.some(({ untilMs }) => untilMs <= nowMs)) return
    for (const read of this.take(reason)) {
      if (read.untilMs > nowMs) reads.push(read)
      else read.answer(refused('DEADLINE', 'the read waited until its deadline'))
    }
  }

  private raiseCeilingFor({ at }: ShardRead): void {
    this.proposals.raiseCeiling(at === 0 ? this.replica.environment.clock.peek() : at)
  }
}
