/**
 * The leader's side of Raft membership changes (joint consensus) and leadership transfers. The
 * placement group requests one step at a time, and repeats the request until the shard map reflects
 * it. Each request carries the epoch that it is based on, so a late or duplicate request has no
 * effect.
 *
 * The only thing that the leader proposes on its own is the `settle` command, which finalizes a
 * membership. It does so after it has applied the entry that leaves the joint configuration.
 */
import type { NodeId, ReplicaId } from '../../../base/ids.ts'
import {
  TRANSFER_BEGUN,
  type MembersResponse,
  type MembersRequest,
} from '../../../net/peer/transport.ts'
import { SNAPSHOT_NOTE } from '../../../placement/state/operator.ts'
import type { ProgressView } from '../../../raft/index.ts'
import {
  isJointMembership,
  isVoting,
  sameEpoch,
  type Descriptor,
  type Epoch,
} from '../../../shard/descriptor.ts'
import { changeProblem, logChange, type MembershipChange } from '../../../shard/membership.ts'
import { internalCall } from '../../common/calls/calls.ts'
import type { Tolerated } from '../../common/peers/peer-health.ts'
import type { SnapshotProgress } from './environment.ts'
import type { LeaderRaft, ReplicaContext } from './replica-context.ts'
import type { Proposals } from './proposals.ts'

/**
 * A replica has caught up when, on this many consecutive polls, it had the whole log as of the
 * previous poll.
 */
const CAUGHT_UP_POLLS = 2

/**
 * Maximum number of entries by which a transferee may lag. Requests are blocked until it has them.
 */
const TRANSFEREE_LAG_MAX = 64

type Swap = Extract<MembershipChange, { kind: 'swap' }>

/** A Raft group whose membership can be changed: a key-value shard or the placement group. */
export interface ReconfigurableGroup {
  readonly raft: LeaderRaft
  readonly descriptor: Descriptor
  readonly isBeingSplit: boolean
  nodeOf(replica: ReplicaId): NodeId | undefined
  isLive(nodeId: NodeId): boolean
  /** Whether the node is live and eligible for leadership. */
  mayLead(nodeId: NodeId, tolerated?: Tolerated): boolean
  /** Whether a follower is catching up by a streamed snapshot. */
  hasCatchUp?(): boolean
  snapshotProgress?(replica: ReplicaId): SnapshotProgress | undefined
  /** Why the replica cannot get the snapshot that it needs; empty if nothing prevents it. */
  snapshotRefusal?(replica: ReplicaId): string
  /** Schedules a turn of the Raft driver. */
  wake(): void
  /** Proposes the command that finalizes the membership of this epoch. */
  finalize(epoch: Epoch, onDone: () => void): void
}

export class MemberChanges {
  private readonly group: ReconfigurableGroup
  private isFinalizing = false
  /**
   * An administrator has transferred leadership to this replica, so leader balancing must not move
   * it.
   */
  isPinned = false
  /**
   * The replica polled last, the last log index at that time, and its count of consecutive
   * caught-up polls.
   */
  private lastPoll:
    | { readonly id: ReplicaId; readonly end: number; readonly caughtUpPolls: number }
    | undefined

  constructor(group: ReconfigurableGroup) {
    this.group = group
  }

  /** Whether the membership is finalized and has only voters. */
  get isIdle(): boolean {
    const { settled, replicas } = this.group.descriptor
    return settled && replicas.every(({ role }) => role === 'voter')
  }

  /** Executes one step. The caller must have checked that this leader is serving. */
  executeStep({ epoch, step }: MembersRequest): MembersResponse {
    const { descriptor, raft, isBeingSplit } = this.group
    this.group.wake()
    if (!sameEpoch(epoch, descriptor.epoch))
      return pending('the shard map does not have the latest change yet')
    if (step.kind === 'catch-up') return this.catchUp(step.replica)
    if (step.kind === 'lead') return this.transferLeadership(step.replica, step.forBalance)
    if (isJointMembership(descriptor)) return pending('a voter change is in progress')
    if (isBeingSplit) return pending('the shard is being split')
    const change = step.kind === 'swap' ? this.nextSwap(step) : step
    if (typeof change === 'string') return pending(change)
    const problem = changeProblem(descriptor, change)
    if (problem !== undefined) return pending(problem)
    const proposed = raft.proposeConfChange(logChange(descriptor, change))
    return pending(typeof proposed === 'object' ? '' : `the change cannot be proposed: ${proposed}`)
  }

  /** Call a few times per second while this leader is serving. */
  tick(): void {
    const { descriptor } = this.group
    if (this.isFinalizing || descriptor.settled || isJointMembership(descriptor)) return
    this.isFinalizing = true
    this.group.finalize(descriptor.epoch, () => {
      this.isFinalizing = false
    })
    this.group.wake()
  }

  /**
   * Transfers leadership to `id`. An administrator's choice stays pinned for as long as that
   * replica leads.
   */
  private transferLeadership(id: ReplicaId, forBalance: boolean): MembersResponse {
    const { descriptor, raft } = this.group
    if (id === raft.id) {
      this.isPinned ||= !forBalance
      return { ...pending(''), done: true }
    }
    if (forBalance && this.isPinned)
      return pending('an administrator has placed the leader on this node')
    // The next leader would have to send the snapshot from its beginning.
    if (forBalance && this.group.hasCatchUp?.() === true)
      return pending('a replica is catching up by snapshot')
    const target = descriptor.replicas.find(({ replica }) => replica === id)
    if (target?.role !== 'voter')
      return pending(`replica ${id} is not a voter, or is being removed`)
    if (!this.mayLead(id, forBalance ? undefined : 'distance'))
      return pending(`node ${target.node} is unresponsive or not eligible for leadership`)
    const progress = this.progressOf(id)
    if (progress?.state !== 'replicate' || raft.lastIndex - progress.match > TRANSFEREE_LAG_MAX) {
      return pending('the target replica has not caught up')
    }
    raft.transferLeader(id)
    return pending(TRANSFER_BEGUN)
  }

  private catchUp(id: ReplicaId): MembersResponse {
    const { raft } = this.group
    const progress = raft.progress.get(id)
    if (progress === undefined) return pending(`replica ${id} is not a member`)
    const { lastPoll } = this
    const end = raft.lastIndex
    const isCaughtUp = lastPoll?.id === id && progress.match >= lastPoll.end
    const caughtUpPolls = isCaughtUp ? lastPoll.caughtUpPolls + 1 : 0
    this.lastPoll = { id, end, caughtUpPolls }
    const counts = { entries: progress.match, entriesTotal: end }
    if (caughtUpPolls >= CAUGHT_UP_POLLS)
      return { notLeader: false, done: true, note: '', ...counts }
    if (progress.state !== 'snapshot')
      return { ...pending('the replica is catching up'), ...counts }
    const refusal = this.group.snapshotRefusal?.(id) ?? ''
    if (refusal !== '') return pending(refusal)
    const transfer = this.group.snapshotProgress?.(id)
    if (transfer === undefined) return { ...pending(SNAPSHOT_NOTE), ...counts }
    const { sentBytes, totalBytes } = transfer
    return {
      ...pending(SNAPSHOT_NOTE),
      transferring: true,
      entries: sentBytes,
      entriesTotal: totalBytes,
    }
  }

  /** The part of the swap that can be proposed now, or the reason why none can. */
  private nextSwap({ add, remove }: Swap): Swap | string {
    const { descriptor, raft } = this.group
    if (!descriptor.settled) return 'the previous voter change is not finalized yet'
    const remaining = descriptor.replicas
      .filter(({ role, replica }) => isVoting(role) && replica !== remove)
      .map(({ replica }) => replica)
    if (remove === raft.id) {
      // The only voter cannot be removed until the new one is a voter.
      if (remaining.length === 0) return { kind: 'swap', add, remove: 0 }
      return this.handOver(remaining)
    }
    const active = remaining.filter((id) => this.isResponsive(id))
    const voters = remaining.length + (add === 0 ? 0 : 1)
    // The new voter may fail at any time, so the remaining voters must form a quorum without it.
    const needed = Math.min(remaining.length, Math.floor(voters / 2) + 1)
    return active.length < needed
      ? `${active.length} of the other replicas are responsive, but ${needed} are required`
      : { kind: 'swap', add, remove }
  }

  /**
   * Transfers leadership first, because only a remaining replica can propose the removal of this
   * one.
   */
  private handOver(remaining: readonly ReplicaId[]): string {
    const { raft } = this.group
    const healthy = remaining.filter((id) => this.mayLead(id))
    const eligible =
      healthy.length > 0 ? healthy : remaining.filter((id) => this.mayLead(id, 'slowness'))
    const matchOf = (id: ReplicaId): number => this.progressOf(id)?.match ?? 0
    const successor = eligible.sort((a, b) => matchOf(b) - matchOf(a))[0]
    if (successor === undefined) return 'no other replica is eligible for leadership'
    raft.transferLeader(successor)
    return 'leadership is being transferred to another replica first'
  }

  /**
   * The Raft core resets its activity flags at each quorum check and receives nothing while the
   * shard hibernates. The liveness of the replica's node therefore counts too.
   */
  private isResponsive(id: ReplicaId): boolean {
    const { group } = this
    const node = group.nodeOf(id)
    return (
      id === group.raft.id ||
      this.progressOf(id)?.recentlyActive === true ||
      (node !== undefined && group.isLive(node))
    )
  }

  private mayLead(id: ReplicaId, tolerated?: Tolerated): boolean {
    const node = this.group.nodeOf(id)
    return node !== undefined && this.group.mayLead(node, tolerated)
  }

  private progressOf(id: ReplicaId): ProgressView | undefined {
    return this.group.raft.progress.get(id)
  }
}

/** Adapts a key-value shard to `ReconfigurableGroup`. */
export function reconfigurableShard(
  replica: ReplicaContext,
  proposals: Pick<Proposals, 'isSplitInFlight' | 'submit'>,
): ReconfigurableGroup {
  const { raft, environment, shard } = replica
  return {
    raft,
    get descriptor() {
      return replica.machine.descriptor
    },
    get isBeingSplit() {
      return proposals.isSplitInFlight
    },
    nodeOf: (id) => replica.nodeOf(id),
    isLive: (node) => environment.conditions.isLive(node),
    mayLead: (node, tolerated) => environment.conditions.mayLead(node, tolerated),
    hasCatchUp: () => environment.snapshots.hasCatchUp(shard),
    snapshotProgress: (id) => environment.snapshots.progressOf(shard, id),
    snapshotRefusal: (id) => environment.snapshots.refusalOf(shard, id),
    wake: () => environment.wake(shard),
    finalize: ({ config, range }, onDone) => {
      proposals.submit(internalCall({ kind: 'settle', config }, range, onDone))
    },
  }
}

function pending(note: string): MembersResponse {
  return { notLeader: false, done: false, note, entries: 0, entriesTotal: 0 }
}
