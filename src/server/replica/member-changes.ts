/**
 * What a leader does to exchange its shard's members (docs/design/06-placement.md "Replacing a
 * replica"). Placement asks for one step at a time, again and again, until the map shows it. Each
 * request names the epoch that it goes by, so a late or repeated one changes nothing.
 *
 * By itself the leader only logs that a membership is settled. It does so after it has applied the
 * entry that left the earlier ones.
 */
import type { NodeId, ReplicaId } from '../../base/ids.ts'
import {
  TRANSFER_BEGUN,
  type MembersAnswer,
  type MembersRequest,
} from '../../net/peer/transport.ts'
import type { ProgressView } from '../../raft/index.ts'
import {
  isJointMembership,
  isVoting,
  sameEpoch,
  type Descriptor,
  type Epoch,
} from '../../shard/descriptor.ts'
import { changeProblem, logChange, type MembershipChange } from '../../shard/membership.ts'
import { ownCall } from '../calls/calls.ts'
import type { LeaderCore, LedReplica } from './led-replica.ts'
import type { Proposals } from './proposals.ts'

/**
 * A replica has caught up when it has, so many times in a row, all that the log had when placement
 * asked before.
 */
const CLOSE_LOOKS = 2

/** Entries that the next leader may be behind: callers wait until it has them. */
const LAG_ENTRIES_MAX = 64

type Swap = Extract<MembershipChange, { kind: 'swap' }>

/** A Raft group whose members its leader changes: a key-value shard, or the placement group. */
export interface ChangingGroup {
  readonly node: LeaderCore
  readonly descriptor: Descriptor
  readonly isBeingSplit: boolean
  nodeOf(replica: ReplicaId): NodeId | undefined
  lives(node: NodeId): boolean
  /** Whether the node lives and could lead. */
  mayLead(node: NodeId): boolean
  /** Asks for a turn of the driver. */
  wake(): void
  /** Logs that the membership of this epoch is settled. */
  settle(epoch: Epoch, answered: () => void): void
}

export class MemberChanges {
  private readonly group: ChangingGroup
  private settling = false
  /** A person has asked for this leader. */
  private isWanted = false
  /** The replica that placement asked after last, and the end of the log at that time. */
  private last: { readonly id: ReplicaId; readonly end: number; readonly close: number } | undefined

  constructor(group: ChangingGroup) {
    this.group = group
  }

  /** Nothing is left to do: the membership is settled, and nobody is catching up. */
  get isIdle(): boolean {
    const { settled, replicas } = this.group.descriptor
    return settled && replicas.every(({ role }) => role === 'voter')
  }

  /** The caller has made sure that this leader serves. */
  take({ epoch, step }: MembersRequest): MembersAnswer {
    const { descriptor, node, isBeingSplit } = this.group
    this.group.wake()
    if (!sameEpoch(epoch, descriptor.epoch)) return waits('the map does not have the last change')
    if (step.kind === 'catch-up') return this.catchUp(step.replica)
    if (step.kind === 'lead') return this.giveLead(step.replica, step.forBalance)
    if (isJointMembership(descriptor)) return waits('voters are being exchanged')
    if (isBeingSplit) return waits('the shard is being split')
    const change = step.kind === 'swap' ? this.nextSwap(step) : step
    if (typeof change === 'string') return waits(change)
    const problem = changeProblem(descriptor, change)
    if (problem !== undefined) return waits(problem)
    const proposed = node.proposeConfChange(logChange(descriptor, change))
    return waits(typeof proposed === 'object' ? '' : `the change cannot be logged: ${proposed}`)
  }

  /** Call a few times a second while this leader serves. */
  tick(): void {
    const { descriptor } = this.group
    if (this.settling || descriptor.settled || isJointMembership(descriptor)) return
    this.settling = true
    this.group.settle(descriptor.epoch, () => {
      this.settling = false
    })
    this.group.wake()
  }

  /** What a person wants lasts as long as this replica leads. */
  private giveLead(id: ReplicaId, forBalance: boolean): MembersAnswer {
    const { descriptor, node } = this.group
    if (id === node.id) {
      this.isWanted ||= !forBalance
      return { ...waits(''), done: true }
    }
    if (forBalance && this.isWanted) return waits('a person wants the lead to be here')
    const place = descriptor.replicas.find(({ replica }) => replica === id)
    if (place?.role !== 'voter') return waits(`replica ${id} is not a voter that stays`)
    if (!this.mayLead(id)) return waits(`node ${place.node} is silent, or should not lead now`)
    const progress = this.progressOf(id)
    if (progress?.state !== 'replicate' || node.lastIndex - progress.match > LAG_ENTRIES_MAX) {
      return waits('it has not caught up')
    }
    node.transferLeader(id)
    return waits(TRANSFER_BEGUN)
  }

  private catchUp(id: ReplicaId): MembersAnswer {
    const { node } = this.group
    const progress = node.progress.get(id)
    if (progress === undefined) return waits(`replica ${id} is no member`)
    const { last } = this
    const end = node.lastIndex
    const isClose = last?.id === id && progress.match >= last.end
    const close = isClose ? last.close + 1 : 0
    this.last = { id, end, close }
    const counts = { entries: progress.match, entriesTotal: end }
    if (close >= CLOSE_LOOKS) return { notLeader: false, done: true, note: '', ...counts }
    const note = progress.state === 'snapshot' ? 'it gets a snapshot' : 'it catches up'
    return { ...waits(note), ...counts }
  }

  /** What can be done of the swap now, or why nothing can. */
  private nextSwap({ add, remove }: Swap): Swap | string {
    const { descriptor, node } = this.group
    if (!descriptor.settled) return 'the last exchange of voters is not settled'
    const staying = descriptor.replicas
      .filter(({ role, replica }) => isVoting(role) && replica !== remove)
      .map(({ replica }) => replica)
    if (remove === node.id) {
      // The only voter must not go before the new one votes.
      if (staying.length === 0) return { kind: 'swap', add, remove: 0 }
      return this.handOver(staying)
    }
    const active = staying.filter((id) => this.answers(id))
    const voters = staying.length + (add === 0 ? 0 : 1)
    // The new voter may fail at any time: the others must do without it.
    const needed = Math.min(staying.length, Math.floor(voters / 2) + 1)
    return active.length < needed
      ? `${active.length} of the other replicas answer, and ${needed} must`
      : { kind: 'swap', add, remove }
  }

  /** Only a replica that stays can log that this one goes. */
  private handOver(staying: readonly ReplicaId[]): string {
    const { node } = this.group
    const fit = staying.filter((id) => this.mayLead(id))
    const matchOf = (id: ReplicaId): number => this.progressOf(id)?.match ?? 0
    const successor = fit.sort((a, b) => matchOf(b) - matchOf(a))[0]
    if (successor === undefined) return 'no other replica can lead'
    node.transferLeader(successor)
    return 'another replica takes the lead first'
  }

  /**
   * The core forgets at each quorum check who has answered, and hears nothing while the shard
   * sleeps. So the node counts, too: if it lives, the replica will answer.
   */
  private answers(id: ReplicaId): boolean {
    const { group } = this
    const place = group.nodeOf(id)
    return (
      id === group.node.id ||
      this.progressOf(id)?.recentlyActive === true ||
      (place !== undefined && group.lives(place))
    )
  }

  private mayLead(id: ReplicaId): boolean {
    const place = this.group.nodeOf(id)
    return place !== undefined && this.group.mayLead(place)
  }

  private progressOf(id: ReplicaId): ProgressView | undefined {
    return this.group.node.progress.get(id)
  }
}

/** A key-value shard, as its leader changes the members. */
export function changingShard(
  replica: LedReplica,
  proposals: Pick<Proposals, 'splitUnderWay' | 'submit'>,
): ChangingGroup {
  const { node, environment, shard } = replica
  return {
    node,
    get descriptor() {
      return replica.machine.descriptor
    },
    get isBeingSplit() {
      return proposals.splitUnderWay
    },
    nodeOf: (id) => replica.nodeOf(id),
    lives: (place) => environment.conditions.lives(place),
    mayLead: (place) => environment.conditions.mayLead(place),
    wake: () => environment.wake(shard),
    settle: ({ config, range }, answered) => {
      proposals.submit(ownCall({ kind: 'settle', config }, range, answered))
    },
  }
}

function waits(note: string): MembersAnswer {
  return { notLeader: false, done: false, note, entries: 0, entriesTotal: 0 }
}
