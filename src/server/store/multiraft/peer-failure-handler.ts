/**
 * Applies the failure detector's verdicts to the local Raft groups. A hibernating group has no
 * timers, so it cannot notice by itself that a node has failed or returned.
 *
 * - When a node fails, the groups that it led wake. In each, one designated successor campaigns
 *   first, which avoids split votes. Where leaders are gathered, the groups that are awake do the
 *   same, so that all shards of a replica set elect one node.
 * - A leader that no longer has a live quorum asks its followers to elect a successor.
 * - A leader may hibernate without the members on failed nodes. It wakes when such a node returns,
 *   so that the replica there catches up.
 * - When a node restarts, the leaders of its replicas wake, because those replicas are waiting for
 *   a heartbeat.
 */
import type { NodeId, ReplicaId, ShardId } from '../../../base/ids.ts'
import { NONE, quorumVote } from '../../../raft/index.ts'
import type { FailureDetector } from '../../common/peers/failure-detector.ts'
import type { Replica } from './replica.ts'
import { commonSuccessors } from './successors.ts'

/**
 * With more replicas than this, a node can be busy for a long time when all of them are awake, so
 * it is slower to act on timeouts.
 */
export const MANY_REPLICAS = 1000

interface WakeableGroup {
  readonly replica: Replica
  readonly hibernation: { readonly isHibernating: boolean }
}

interface PeerFailureHandlerOptions<Group> {
  readonly self: NodeId
  readonly groups: ReadonlyMap<ShardId, Group>
  readonly failureDetector: FailureDetector
  /** Whether the node has no health flag set. */
  readonly isHealthy: (node: NodeId) => boolean
  /** Whether the shards of a replica set should have one leader. */
  readonly gathersLeaders: () => boolean
  readonly wake: (group: Group) => void
  /** Called for a local leader when the nodes of a quorum are no longer live. */
  readonly quorumLost: (group: Group) => void
}

export class PeerFailureHandler<Group extends WakeableGroup> {
  private readonly options: PeerFailureHandlerOptions<Group>
  /** For each failed node, the shards that hibernated without it. */
  private readonly hibernatedWithout = new Map<NodeId, Set<ShardId>>()
  /** Failed nodes for which it is not yet decided whether local leaders have lost their quorum. */
  private readonly suspects = new Set<NodeId>()
  /** The groups in which this node campaigns at the next tick, with the failed leader's term. */
  private readonly succeeding = new Map<Group, number>()

  constructor(options: PeerFailureHandlerOptions<Group>) {
    this.options = options
  }

  /**
   * Returns whether a local replica may have become due to campaign.
   * @param failed the peers that the failure detector reported in this tick
   */
  tick(failed: readonly NodeId[]): boolean {
    const hasSuccessors = this.succeeding.size > 0
    if (hasSuccessors) this.startSuccessors()
    for (const peer of failed) {
      this.wakeLedBy(peer)
      this.suspects.add(peer)
    }
    if (this.suspects.size > 0) this.checkSuspects()
    return hasSuccessors || failed.length > 0
  }

  /**
   * Whether a follower that has timed out should wait for the failure detector, which is about to
   * name a successor. The shortest election timeouts end a few ticks before its verdict.
   */
  awaitsVerdict({ replica }: Group): boolean {
    const { failureDetector, gathersLeaders } = this.options
    const { leader } = replica.raft
    const node = leader === NONE ? undefined : replica.nodeOf(leader)
    return node !== undefined && failureDetector.isFailing(node) && gathersLeaders()
  }

  /** Call for every peer heartbeat that arrives. */
  heartbeatReceived(peer: NodeId, hasRestarted: boolean): void {
    const { groups, wake } = this.options
    if (hasRestarted) {
      this.wakeLedBy(peer)
      this.wakeFollowedBy(peer)
    }
    for (const shard of this.hibernatedWithout.get(peer) ?? []) {
      const group = groups.get(shard)
      if (group !== undefined) wake(group)
    }
    this.hibernatedWithout.delete(peer)
  }

  /** Whether a majority of the group's voters is on live nodes. */
  hasLiveQuorum({ replica }: Group): boolean {
    return quorumVote(replica.raft.confState, (id) => this.isLive(replica, id)) === 'won'
  }

  /** The members of the replica's group whose nodes are not live. */
  absentMembers(replica: Replica): readonly ReplicaId[] {
    const absent: ReplicaId[] = []
    for (const id of replica.raft.progress.keys()) {
      if (!this.isLive(replica, id) && replica.nodeOf(id) !== undefined) absent.push(id)
    }
    return absent
  }

  /** Records that the leader hibernates without these members. */
  hibernatesWithout(leader: Replica, absent: readonly ReplicaId[]): void {
    for (const id of absent) {
      const node = leader.nodeOf(id)!
      this.hibernatedWithout.set(
        node,
        (this.hibernatedWithout.get(node) ?? new Set<ShardId>()).add(leader.shard),
      )
    }
  }

  private get hasManyReplicas(): boolean {
    return this.options.groups.size > MANY_REPLICAS
  }

  private wakeLedBy(failed: NodeId): void {
    const { groups, wake, gathersLeaders, isHealthy } = this.options
    const led = [...groups.values()].filter(({ replica }) => {
      const { isLeader, leader } = replica.raft
      return !isLeader && leader !== NONE && replica.nodeOf(leader) === failed
    })
    const successors = commonSuccessors(
      gathersLeaders() ? led.map(({ replica }) => replica) : [],
      (node) => this.isNodeLive(node) && isHealthy(node),
    )
    for (const group of led) {
      const { raft } = group.replica
      const successor = successors.get(group.replica)
      if (successor !== undefined) {
        wake(group)
        raft.wakeForFailover(false)
        if (raft.id === successor) this.succeeding.set(group, raft.term)
      } else if (group.hibernation.isHibernating || this.hasManyReplicas) {
        // An awake follower has its own election timeout, but with many replicas that may be
        // stretched.
        const isSuccessor = raft.id === this.successorOf(group)
        wake(group)
        raft.wakeForFailover(isSuccessor)
      }
    }
  }

  /**
   * The successor of a replica set campaigns one tick after the verdict. Its peers tick at other
   * moments, and ignore a candidate until they have reached the same verdict.
   */
  private startSuccessors(): void {
    for (const [{ replica }, term] of this.succeeding) {
      const { raft } = replica
      if (raft.term === term && raft.leader !== NONE) raft.wakeForFailover(true)
    }
    this.succeeding.clear()
  }

  /** The successor where leaders are spread. The shard id spreads the choice over the nodes. */
  private successorOf({ replica }: Group): ReplicaId | undefined {
    const { leader, confState } = replica.raft
    const others = confState.voters.filter((id) => id !== leader && this.isLive(replica, id))
    const healthy = others.filter((id) => this.options.isHealthy(replica.nodeOf(id)!))
    const candidates = healthy.length > 0 ? healthy : others
    return candidates[replica.shard % candidates.length]
  }

  /**
   * A node with many replicas waits until the peer is unresponsive, so that one pause of a peer
   * does not cost it all its leaderships.
   */
  private checkSuspects(): void {
    const { suspects, hasManyReplicas } = this
    const { failureDetector } = this.options
    for (const peer of suspects) if (failureDetector.isLive(peer)) suspects.delete(peer)
    const failed = [...suspects].filter(
      (peer) => !hasManyReplicas || failureDetector.isUnresponsive(peer),
    )
    for (const peer of failed) suspects.delete(peer)
    if (failed.length > 0) this.reportLostQuorums(failed)
  }

  /**
   * Reports the leaders that have lost their quorum with these nodes. In an asymmetric partition
   * the nodes still receive the leader's heartbeats, and would never start an election. The leader
   * can no longer commit, so it must ask for a successor.
   */
  private reportLostQuorums(failed: readonly NodeId[]): void {
    for (const group of this.options.groups.values()) {
      const { raft } = group.replica
      if (!raft.isLeader) continue
      const { voters } = raft.confState
      const isAffected = voters.some((id) => failed.includes(group.replica.nodeOf(id)!))
      if (isAffected && !this.hasLiveQuorum(group)) this.options.quorumLost(group)
    }
  }

  private wakeFollowedBy(peer: NodeId): void {
    for (const group of this.options.groups.values()) {
      const { raft } = group.replica
      if (!group.hibernation.isHibernating || !raft.isLeader) continue
      for (const id of raft.progress.keys()) {
        if (group.replica.nodeOf(id) === peer) this.options.wake(group)
      }
    }
  }

  private isLive(replica: Replica, id: ReplicaId): boolean {
    const node = replica.nodeOf(id)
    return node !== undefined && this.isNodeLive(node)
  }

  private isNodeLive(node: NodeId): boolean {
    return node === this.options.self || this.options.failureDetector.isLive(node)
  }
}
