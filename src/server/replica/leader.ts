/**
 * What a replica owes its callers while it leads. The replica makes this object when it is elected,
 * and drops it when it is deposed: nothing here outlives the term.
 *
 * It serves when an entry of its term is applied, hence everything that was acknowledged before
 * (docs/design/02-raft.md "Reads").
 */
import { assert } from '../../base/assert.ts'
import { timestamp } from '../../base/ids.ts'
import type { MembersAnswer, MembersRequest } from '../../net/peer/transport.ts'
import type { ReadState } from '../../raft/index.ts'
import type { ReleasedLocks } from '../../shard/evaluation/entry-context.ts'
import type { Batch } from '../../shard/messages/command.ts'
import type { CommandReply } from '../../shard/messages/request.ts'
import type { CommandCall, ReadCall } from '../calls/calls.ts'
import { isEnd } from './foreseen-locks.ts'
import { ledElsewhere, notLedHere, rangeChanged, type LedReplica } from './led-replica.ts'
import { Proposals, type Proposal } from './proposals.ts'
import { changingShard, MemberChanges } from './member-changes.ts'
import { LeaderReads } from './reads.ts'
import { SplitProposal } from './split.ts'
import { Sweeps } from './sweeps.ts'
import { WaitingCommands } from './waiting.ts'
import { Watches } from './watches.ts'

export class ShardLeader {
  readonly term: number
  private readonly replica: LedReplica
  private readonly proposals: Proposals
  private readonly waiting: WaitingCommands
  private readonly reads: LeaderReads
  private readonly watches: Watches
  private readonly split: SplitProposal
  private readonly members: MemberChanges
  private readonly sweeps: Sweeps
  private hasEnded = false
  /** The last batch stayed open because the node was resuming: each tick tries again. */
  private isHeldBack = false
  /** A request has come since `mayRest` was last asked. */
  private wasAsked = false

  constructor(replica: LedReplica) {
    const goOn = (call: CommandCall): void => this.goOn(call)
    this.replica = replica
    this.term = replica.node.term
    this.proposals = new Proposals(replica, ({ command }) => {
      if (command.kind === 'prepare') this.waiting.released(command.id)
    })
    this.waiting = new WaitingCommands(goOn, (command) => this.proposals.isKnown(command))
    this.reads = new LeaderReads(replica, this, this.proposals)
    this.split = new SplitProposal(replica, this.proposals, goOn)
    this.members = new MemberChanges(changingShard(replica, this.proposals))
    this.watches = new Watches(replica, this, this.proposals)
    this.sweeps = new Sweeps(replica)
  }

  /** A leader that does not know the time serves no request. */
  get serving(): boolean {
    const { node, machine, environment } = this.replica
    return (
      !this.hasEnded &&
      node.isLeader &&
      node.term === this.term &&
      machine.appliedTerm === this.term &&
      environment.conditions.isTimeKnown
    )
  }

  /** The caller has made sure that this leader serves, here and in `read`. */
  submit(call: CommandCall): void {
    const { machine } = this.replica
    if (call.rangeEpoch !== machine.descriptor.epoch.range) {
      call.answered(rangeChanged(this.replica))
      return
    }
    this.noteRequest()
    if (call.command.kind === 'split') {
      this.split.ask(call, call.command)
      return
    }
    // No command overtakes a line, even if no lock is in the way just now: readers would starve a
    // writer.
    if (!this.waiting.isEmpty && !this.isOnRecord(call) && this.waiting.joinLine(call)) return
    this.propose(call)
  }

  read(call: ReadCall): void {
    const { read } = call
    if (call.rangeEpoch !== this.replica.machine.descriptor.epoch.range) {
      call.readAnswered(rangeChanged(this.replica))
      return
    }
    if (read.kind === 'changes') {
      this.watches.ask(call, read)
      return
    }
    this.noteRequest()
    this.reads.submit(call)
  }

  /** One step of a change of the shard's members. */
  changeMembers(request: MembersRequest): MembersAnswer {
    this.noteRequest()
    return this.members.take(request)
  }

  /** End of turn: proposes what has gathered. */
  closeBatch(): void {
    if (!this.serving) return
    this.isHeldBack = this.replica.environment.conditions.isResuming()
    if (this.isHeldBack) return
    this.proposals.closeBatch()
    this.reads.closeRound()
  }

  readsConfirmed(states: readonly ReadState[]): void {
    this.reads.confirmed(states)
  }

  /** The decoded batch of an entry that this leader proposed. */
  batchOf(index: number, term: number): Batch | undefined {
    return this.proposals.peek(index, term)
  }

  /** An entry was applied: answers the calls that are behind its commands. */
  answer(
    index: number,
    term: number,
    replies: readonly CommandReply[],
    released: readonly ReleasedLocks[],
  ): void {
    const proposal = this.proposals.take(index, term)
    // Answers first: a command of this very entry may have to wait for a lock that the same entry
    // released.
    if (proposal !== undefined) this.answerAll(proposal, replies)
    if (this.serving) for (const { holder } of released) this.waiting.released(holder.id)
  }

  /** Turns every waiting call away: its gateway routes it again. */
  wasSplit(): void {
    if (!this.serving) return
    const refusal = rangeChanged(this.replica)
    this.proposals.refuseOpen(refusal)
    this.waiting.end(refusal)
    this.split.end(refusal)
    // Followers hear with the next entry that this one is committed.
    this.proposals.raiseCeiling(this.replica.environment.clock.peek())
  }

  /** The applied index has moved; `locksReleased`: some transaction ended. */
  applied(locksReleased: boolean): void {
    // What has gathered meanwhile may be proposed now.
    if (!this.proposals.isEmpty && this.proposals.mayPropose) this.wake()
    if (!this.split.isIdle) this.split.look()
    this.reads.applied(locksReleased)
    this.watches.applied()
  }

  tick(nowMs: number): void {
    this.reads.tick(nowMs)
    if (!this.serving) return
    if (this.isHeldBack) this.wake()
    if (!this.waiting.isEmpty) this.waiting.tick(nowMs)
    if (!this.split.isIdle) this.split.look()
    // Commands also gather while leadership moves; this move may have failed.
    this.proposals.hurry()
    this.members.tick()
    this.sweeps.tick(nowMs)
  }

  mayRest(): boolean {
    const { wasAsked } = this
    const { machine } = this.replica
    this.wasAsked = false
    return (
      !wasAsked &&
      this.serving &&
      machine.locks.isEmpty &&
      this.proposals.isIdle &&
      this.waiting.isEmpty &&
      this.reads.isIdle &&
      this.split.isIdle &&
      this.members.isIdle &&
      machine.unforgottenBefore(timestamp(Infinity), 1).length === 0
    )
  }

  /** The replica leads no more: every open call is answered. */
  end(): void {
    const refusal = ledElsewhere(this.replica)
    this.hasEnded = true
    this.proposals.end(refusal)
    this.waiting.end(refusal)
    this.reads.end(refusal)
    this.watches.end(refusal)
    this.split.end(refusal)
  }

  /** A command that has waited tries again. */
  private goOn(call: CommandCall): void {
    if (this.serving) this.propose(call)
    else call.answered(notLedHere(this.replica))
  }

  private propose(call: CommandCall): void {
    if (call.command.kind === 'prepare' && this.split.holdsBack) {
      this.split.hold(call)
      return
    }
    const block = this.proposals.locks.blockerOf(call.command)
    if (block !== undefined && !this.isOnRecord(call)) {
      const { holder, keyspace, key } = block
      this.waiting.wait(call, { id: holder.id, age: holder.age, keyspace, key })
      return
    }
    this.proposals.submit(call, this.mayRide(call))
    // Commands behind the end of a transaction need not wait for it.
    if (isEnd(call.command)) this.waiting.released(call.command.id)
    // What has to gather behind an entry under way is looked at again when that is applied.
    if (this.proposals.mayPropose) this.wake()
  }

  /**
   * The client of a transaction has its answer before the locks go, and commands for the same keys
   * may stand behind the commit in one entry. So a commit needs no entry of its own, which is dear,
   * unless somebody waits to see what it wrote. The next tick is the latest, and a shard with locks
   * does not sleep.
   */
  private mayRide({ command }: CommandCall): boolean {
    if (!isEnd(command) && command.kind !== 'forget') return false
    const isAwaited = this.reads.waitForLocks || !this.watches.isEmpty || !this.split.isIdle
    return !isAwaited && !this.replica.machine.locks.isEmpty
  }

  /**
   * A copy of what has happened or was refused changes nothing, so it waits for no lock. A prepare
   * does: it is foreseen to take locks, and its coordinator asks for the record.
   */
  private isOnRecord({ command }: CommandCall): boolean {
    const { machine } = this.replica
    return 'id' in command && command.kind !== 'prepare' && machine.isRecorded(command.id)
  }

  private answerAll({ calls }: Proposal, replies: readonly CommandReply[]): void {
    assert(replies.length === calls.length, 'one reply per command')
    for (let i = 0; i < replies.length; i++) {
      const call = calls[i]!
      const reply = replies[i]!
      if (reply.kind === 'locked') {
        // It waits, unless the holder is gone since (later commands of the same entry can have
        // ended it) or will be.
        this.goOn(call)
        continue
      }
      if (call.command.kind === 'prepare' && !tookHold(reply)) {
        this.waiting.released(call.command.id)
      }
      call.answered({ kind: 'reply', reply })
    }
  }

  private noteRequest(): void {
    this.wasAsked = true
    this.proposals.followLog()
  }

  private wake(): void {
    this.replica.environment.wake(this.replica.shard)
  }
}

/** Whether the prepare holds its locks now. */
function tookHold(reply: CommandReply): boolean {
  return reply.kind === 'participant' && reply.answer.kind === 'prepared'
}
