/**
 * What the death of another node, and its return, mean for the groups of this one
 * (docs/design/02-raft.md "Hibernation"). A group that sleeps notices neither by itself.
 *
 * - The shards that a dead node led wake. In each of them one replica, the heir, campaigns first.
 * - A leader that hears no quorum any more asks for its own succession.
 * - A leader may fall asleep without the members that are away. It wakes when one of their nodes is
 *   heard again, so that the replica there catches up.
 * - A node that has restarted wakes all leaders of its replicas, which wait to hear from them.
 */
import type { NodeId, ReplicaId, ShardId } from '../../base/ids.ts'
import { NONE, quorumVote } from '../../raft/index.ts'
import type { PeerLiveness } from '../peers/peer-liveness.ts'
import type { Replica } from './raft-group.ts'

/** A node with more replicas may be busy for long when they are all awake (docs/decisions/0046). */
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
  /** A leader here hears no quorum of its group any more. */
  readonly unheard: (group: Group) => void
}

export class Absences<Group extends SleepingGroup> {
  private readonly options: AbsencesOptions<Group>
  /** The shards that fell asleep without a node. */
  private readonly leftBehind = new Map<NodeId, Set<ShardId>>()
  /** Dead nodes because of which leaders here may still have to give up. */
  private readonly silent = new Set<NodeId>()

  constructor(options: AbsencesOptions<Group>) {
    this.options = options
  }

  /** @param died the nodes that count as dead from this tick on */
  tick(died: readonly NodeId[]): void {
    for (const peer of died) {
      this.wakeLedBy(peer)
      this.silent.add(peer)
    }
    if (this.silent.size > 0) this.judgeSilent()
  }

  /** A beat has come from the peer. */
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

  /** Whether the nodes of a majority of the group's voters are heard. */
  hearsQuorum({ replica }: Group): boolean {
    return quorumVote(replica.node.confState, (id) => this.hears(replica, id)) === 'won'
  }

  /** Members of the replica's group on nodes that are not heard. */
  awayOf(replica: Replica): readonly ReplicaId[] {
    const away: ReplicaId[] = []
    for (const id of replica.node.progress.keys()) {
      if (!this.hears(replica, id) && replica.nodeOf(id) !== undefined) away.push(id)
    }
    return away
  }

  /** The leader falls asleep without these members. */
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
      // One that is awake has its own timeout. Among many, that may be stretched.
      if (
        !(group.hibernation.isHibernating || this.hasMany) ||
        node.isLeader ||
        node.leader === NONE
      )
        continue
      if (group.replica.nodeOf(node.leader) !== dead) continue
      const isHeir = node.id === this.heirOf(group)
      this.options.wake(group)
      node.succeed(isHeir)
    }
  }

  /** Who shall follow the leader of the group; not the same one everywhere. */
  private heirOf({ replica }: Group): ReplicaId | undefined {
    const { leader, confState } = replica.node
    const others = confState.voters.filter((id) => id !== leader && this.hears(replica, id))
    return others[replica.shard % others.length]
  }

  /** A node with many replicas does not give up all that it leads for one pause of a peer. */
  private judgeSilent(): void {
    const { silent, hasMany } = this
    const { liveness } = this.options
    for (const peer of silent) if (liveness.isAlive(peer)) silent.delete(peer)
    const dead = [...silent].filter((peer) => !hasMany || liveness.misses(peer))
    for (const peer of dead) silent.delete(peer)
    if (dead.length > 0) this.giveUpUnheard(dead)
  }

  /**
   * These nodes are dead, or cannot be heard while they hear this one: then they would wait for as
   * long as its leaders send heartbeats. A leader that hears no quorum commits nothing any more, so
   * it asks for its own succession.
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
