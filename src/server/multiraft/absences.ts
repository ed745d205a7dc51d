/**
 * Applies the failure detector's verdicts to the local Raft groups. A hibernating group has no
 * timers, so it cannot notice by itself that a node has failed or returned.
 *
 * - When a node fails, the groups that it led wake. In each, one designated successor campaigns
 *   first, which avoids split votes.
 * - A leader that no longer has a live quorum asks its followers to elect a successor.
 * - A leader may hibernate without the members on failed nodes. It wakes when such a node returns,
 *   so that the replica there catches up.
 * - When a node restarts, the leaders of its replicas wake, because those replicas are waiting for
 *   a heartbeat.
 */
import type { NodeId, ReplicaId, ShardId } from '../../base/ids.ts'
import { NONE, quorumVote } from '../../raft/index.ts'
import type { PeerLiveness } from '../peers/peer-liveness.ts'
import type { Replica } from './raft-group.ts'

/**
 * With more replicas than this, a node can be busy for a long time when all of them are awake, so
 * it is slower to act on timeouts.
 */
export const MANY_REPLICAS = 1000

interface SleepingGroup {
  readonly replica: Replica
  readonly hibernation: { readonly isHibernating: boolean }
}

interface AbsencesOptions<Group> {
  readonly self: NodeId
  readonly groups: ReadonlyMap<ShardId, Group>
  readonly liveness: PeerLiveness
  readonly wake: (group: Group) => void
  /** Called for a local leader when the nodes of a quorum are no longer live. */
  readonly unheard: (group: Group) => void
}

export class Absences<Group extends SleepingGroup> {
  private readonly options: AbsencesOptions<Group>
  /** For each failed node, the shards that hibernated without it. */
  private readonly leftBehind = new Map<NodeId, Set<ShardId>>()
  /** Failed nodes for which it is not yet decided whether local leaders have lost their quorum. */
  private readonly silent = new Set<NodeId>()

  constructor(options: AbsencesOptions<Group>) {
    this.options = options
  }

  /** @param failed the peers that the failure detector reported in this tick */
  tick(died: readonly NodeId[]): void {
    for (const peer of died) {
      this.wakeLedBy(peer)
      this.silent.add(peer)
    }
    if (this.silent.size > 0) this.judgeSilent()
  }

  /** Call for every peer heartbeat that arrives. */
  heard(peer: NodeId, hasRestarted: boolean): void {
    const { groups, wake } = this.options
    if (hasRestarted) {
      this.wakeLedBy(peer)
      this.wakeFollowedBy(peer)
    }
    for (const shard of this.leftBehind.get(peer) ?? []) {
      const group = groups.get(shard)
      if (group !== undefined) wake(group)
    }
    this.leftBehind.delete(peer)
  }

  /** Whether a majority of the group's voters is on live nodes. */
  hearsQuorum({ replica }: Group): boolean {
    return quorumVote(replica.node.confState, (id) => this.hears(replica, id)) === 'won'
  }

  /** The members of the replica's group whose nodes are not live. */
  awayOf(replica: Replica): readonly ReplicaId[] {
    const away: ReplicaId[] = []
    for (const id of replica.node.progress.keys()) {
      if (!this.hears(replica, id) && replica.nodeOf(id) !== undefined) away.push(id)
    }
    return away
  }

  /** Records that the leader hibernates without these members. */
  sleepsWithout(leader: Replica, away: readonly ReplicaId[]): void {
    for (const id of away) {
      const node = leader.nodeOf(id)!
      this.leftBehind.set(node, (this.leftBehind.get(node) ?? new Set<ShardId>()).add(leader.shard))
    }
  }

  private get hasMany(): boolean {
    return this.options.groups.size > MANY_REPLICAS
  }

  private wakeLedBy(dead: NodeId): void {
    for (const group of this.options.groups.values()) {
      const { node } = group.replica
      // An awake follower has its own election timeout, but with many replicas that may be
      // stretched.
      if (
        !(group.hibernation.isHibernating || this.hasMany) ||
        node.isLeader ||
        node.leader === NONE
      )
        continue
      if (group.replica.nodeOf(node.leader) !== dead) continue
      const isHeir = node.id === this.heirOf(group)
      this.options.wake(group)
      node.wakeForFailover(isHeir)
    }
  }

  /** The voter that should succeed the leader. The shard id spreads the choice over the nodes. */
  private heirOf({ replica }: Group): ReplicaId | undefined {
    const { leader, confState } = replica.node
    const others = confState.voters.filter((id) => id !== leader && this.hears(replica, id))
    return others[replica.shard % others.length]
  }

  /**
   * A node with many replicas waits until the peer is unresponsive, so that one pause of a peer
   * does not cost it all its leaderships.
   */
  private judgeSilent(): void {
    const { silent, hasMany } = this
    const { liveness } = this.options
    for (const peer of silent) if (liveness.isAlive(peer)) silent.delete(peer)
    const dead = [...silent].filter((peer) => !hasMany || liveness.misses(peer))
    for (const peer of dead) silent.delete(peer)
    if (dead.length > 0) this.giveUpUnheard(dead)
  }

  /**
   * Reports the leaders that have lost their quorum with these nodes. In an asymmetric partition
   * the nodes still receive the leader's heartbeats, and would never start an election. The leader
   * can no longer commit, so it must ask for a successor.
   */
  private giveUpUnheard(dead: readonly NodeId[]): void {
    for (const group of this.options.groups.values()) {
      const { node } = group.replica
      if (!node.isLeader) continue
      const { voters } = node.confState
      const isNews = voters.some((id) => dead.includes(group.replica.nodeOf(id)!))
      if (isNews && !this.hearsQuorum(group)) this.options.unheard(group)
    }
  }

  private wakeFollowedBy(peer: NodeId): void {
    for (const group of this.options.groups.values()) {
      const { node } = group.replica
      if (!group.hibernation.isHibernating || !node.isLeader) continue
      for (const id of node.progress.keys()) {
        if (group.replica.nodeOf(id) === peer) this.options.wake(group)
      }
    }
  }

  private hears(replica: Replica, id: ReplicaId): boolean {
    const { self, liveness } = this.options
    const node = replica.nodeOf(id)
    return node !== undefined && (node === self || liveness.isAlive(node))
  }
}
