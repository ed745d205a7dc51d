/**
 * The leader's side of Raft membership changes (joint consensus) and leadership transfers. The
 * placement group requests one step at a time, and repeats the request until the shard map reflects
 * it. Each request carries the epoch that it is based on, so a late or duplicate request has no
 * effect.
 *
 * The only thing that the leader proposes on its own is the `settle` command, which finalizes a
 * membership. It does so after it has applied the entry that leaves the joint configuration.
 */
import type { NodeId, ReplicaId } from '../../base/ids.ts'
import {
  TRANSFER_BEGUN,
  type MembersResponse,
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
 * A replica has caught up when, on this many consecutive polls, it had the whole log as of the
 * previous poll.
 */
const CLOSE_LOOKS = 2

/**
 * Maximum number of entries by which a transferee may lag. Requests are blocked until it has them.
 */
const LAG_ENTRIES_MAX = 64

type Swap = Extract<MembershipChange, { kind: 'swap' }>

/** A Raft group whose membership can be changed: a key-value shard or the placement group. */
export interface ChangingGroup {
  readonly node: LeaderCore
  readonly descriptor: Descriptor
  readonly isBeingSplit: boolean
  nodeOf(replica: ReplicaId): NodeId | undefined
  lives(nodeId: NodeId): boolean
  /** Whether the node is live and eligible for leadership. */
  mayLead(nodeId: NodeId): boolean
  /** Schedules a turn of the Raft driver. */
  wake(): void
  /** Proposes the command that finalizes the membership of this epoch. */
  settle(epoch: Epoch, answered: () => void): void
}

export class MemberChanges {
  private readonly group: ChangingGroup
  private settling = false
  /** An administrator has requested leadership here, so leader balancing must not move it. */
  private isWanted = false
  /**
   * The replica polled last, the last log index at that time, and its count of consecutive
   * caught-up polls.
   */
  private last: { readonly id: ReplicaId; readonly end: number; readonly close: number } | undefined

  constructor(group: ChangingGroup) {
    this.group = group
  }

  /** Whether the membership is finalized and has only voters. */
  get isIdle(): boolean {
    const { settled, replicas } = this.group.descriptor
    return settled && replicas.every(({ role }) => role === 'voter')
  }

  /** Executes one step. The caller must have checked that this leader is serving. */
  take({ epoch, step }: MembersRequest): MembersResponse {
    const { descriptor, node, isBeingSplit } = this.group
    this.group.wake()
    if (!sameEpoch(epoch, descriptor.epoch))
      return waits('the shard map does not have the latest change yet')
    if (step.kind === 'catch-up') return this.catchUp(step.replica)
    if (step.kind === 'lead') return this.giveLead(step.replica, step.forBalance)
    if (isJointMembership(descriptor)) return waits('a voter change is in progress')
    if (isBeingSplit) return waits('the shard is being split')
    const change = step.kind === 'swap' ? this.nextSwap(step) : step
    if (typeof change === 'string') return waits(change)
    const problem = changeProblem(descriptor, change)
    if (problem !== undefined) return waits(problem)
    const proposed = node.proposeConfChange(logChange(descriptor, change))
    return waits(typeof proposed === 'object' ? '' : `the change cannot be proposed: ${proposed}`)
  }

  /** Call a few times per second while this leader is serving. */
  tick(): void {
    const { descriptor } = this.group
    if (this.settling || descriptor.settled || isJointMembership(descriptor)) return
    this.settling = true
    this.group.settle(descriptor.epoch, () => {
      this.settling = false
    })
    this.group.wake()
  }

  /**
   * Transfers leadership to `id`. An administrator's choice stays pinned for as long as that
   * replica leads.
   */
  private giveLead(id: ReplicaId, forBalance: boolean): MembersResponse {
    const { descriptor, node } = this.group
    if (id === node.id) {
      this.isWanted ||= !forBalance
      return { ...waits(''), done: true }
    }
    if (forBalance && this.isWanted)
      return waits('an administrator has placed the leader on this node')
    const place = descriptor.replicas.find(({ replica }) => replica === id)
    if (place?.role !== 'voter') return waits(`replica ${id} is not a voter, or is being removed`)
    if (!this.mayLead(id))
      return waits(`node ${place.node} is unresponsive or not eligible for leadership`)
    const progress = this.progressOf(id)
    if (progress?.state !== 'replicate' || node.lastIndex - progress.match > LAG_ENTRIES_MAX) {
      return waits('the target replica has not caught up')
    }
    node.transferLeader(id)
    return waits(TRANSFER_BEGUN)
  }

  private catchUp(id: ReplicaId): MembersResponse {
    const { node } = this.group
    const progress = node.progress.get(id)
    if (progress === undefined) return waits(`replica ${id} is not a member`)
    const { last } = this
    const end = node.lastIndex
    const isClose = last?.id === id && progress.match >= last.end
    const close = isClose ? last.close + 1 : 0
    this.last = { id, end, close }
    const counts = { entries: progress.match, entriesTotal: end }
    if (close >= CLOSE_LOOKS) return { notLeader: false, done: true, note: '', ...counts }
    const note =
      progress.state === 'snapshot'
        ? 'the replica is receiving a snapshot'
        : 'the replica is catching up'
    return { ...waits(note), ...counts }
  }

  /** The part of the swap that can be proposed now, or the reason why none can. */
  private nextSwap({ add, remove }: Swap): Swap | string {
    const { descriptor, node } = this.group
    if (!descriptor.settled) return 'the previous voter change is not finalized yet'
    const staying = descriptor.replicas
      .filter(({ role, replica }) => isVoting(role) && replica !== remove)
      .map(({ replica }) => replica)
    if (remove === node.id) {
      // The only voter cannot be removed until the new one is a voter.
      if (staying.length === 0) return { kind: 'swap', add, remove: 0 }
      return this.handOver(staying)
    }
    const active = staying.filter((id) => this.answers(id))
    const voters = staying.length + (add === 0 ? 0 : 1)
    // The new voter may fail at any time, so the remaining voters must form a quorum without it.
    const needed = Math.min(staying.length, Math.floor(voters / 2) + 1)
    return active.length < needed
      ? `${active.length} of the other replicas are responsive, but ${needed} are required`
      : { kind: 'swap', add, remove }
  }

  /**
   * Transfers leadership first, because only a remaining replica can propose the removal of this
   * one.
   */
  private handOver(staying: readonly ReplicaId[]): string {
    const { node } = this.group
    const fit = staying.filter((id) => this.mayLead(id))
    const matchOf = (id: ReplicaId): number => this.progressOf(id)?.match ?? 0
    const successor = fit.sort((a, b) => matchOf(b) - matchOf(a))[0]
    if (successor === undefined) return 'no other replica is eligible for leadership'
    node.transferLeader(successor)
    return 'leadership is being transferred to another replica first'
  }

  /**
   * The Raft core resets its activity flags at each quorum check and receives nothing while the
   * shard hibernates. The liveness of the replica's node therefore counts too.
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

/** Adapts a key-value shard to `ReconfigurableGroup`. */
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

function waits(note: string): MembersResponse {
  return { notLeader: false, done: false, note, entries: 0, entriesTotal: 0 }
}
