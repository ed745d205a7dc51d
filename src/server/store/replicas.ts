/** The registry of this node's replicas. It also dispatches the router's requests to them. */
import { PLACEMENT_SHARD, timestamp, type ShardId, type Timestamp } from '../../base/ids.ts'
import { refused, type CommandCall, type ReadCall, type Refused } from '../calls/calls.ts'
import { NONE } from '../../raft/index.ts'
import type { KnownLeader } from '../cluster/leader-table.ts'
import type { Survivor } from '../../net/peer/survivor-codec.ts'
import type { MembersResponse, MembersRequest } from '../../net/peer/transport.ts'
import type { PlacementReplica } from '../control/placement-replica.ts'
import type { RaftDriver } from '../multiraft/raft-driver.ts'
import { NOT_LED, type KvReplica } from '../replica/kv-replica.ts'
import type { LocalShards } from '../routing/local-shards.ts'
import { survivorOf } from './lost-shards.ts'

export class Replicas implements LocalShards {
  placement: PlacementReplica | undefined
  private readonly shards = new Map<ShardId, KvReplica>()
  /** Shards whose replica is being destroyed. */
  private readonly leaving = new Set<ShardId>()
  private readonly driver: Pick<RaftDriver, 'touch'>

  constructor(driver: Pick<RaftDriver, 'touch'>) {
    this.driver = driver
  }

  /** Registers a new replica, or the new object of one whose state a snapshot has replaced. */
  set(replica: KvReplica): void {
    this.shards.set(replica.shard, replica)
  }

  replica(shard: ShardId): KvReplica | undefined {
    return this.shards.get(shard)
  }

  replicas(): IterableIterator<KvReplica> {
    return this.shards.values()
  }

  get count(): number {
    return this.shards.size
  }

  /** Number of replicas that know no leader. */
  get leaderlessCount(): number {
    let count = 0
    for (const { node } of this.shards.values()) {
      if (node.leader === NONE && !node.isRetired) count++
    }
    return count
  }

  /**
   * Unregisters a replica that is being destroyed. No replica of its shard may be created until
   * `endRemoval`.
   */
  beginLeaving(shard: ShardId): void {
    if (shard === PLACEMENT_SHARD) this.placement = undefined
    else this.shards.delete(shard)
    this.leaving.add(shard)
  }

  left(shard: ShardId): void {
    this.leaving.delete(shard)
  }

  isLeaving(shard: ShardId): boolean {
    return this.leaving.has(shard)
  }

  /**
   * Describes the local replica for the recovery of a lost shard; undefined if there is none, or it
   * is empty.
   */
  survivor(shard: ShardId): Survivor | undefined {
    const replica = this.shards.get(shard)
    return replica === undefined || replica.node.lastIndex === 0 ? undefined : survivorOf(replica)
  }

  /** Executes one step of a membership change, if the local replica is the leader. */
  changeMembers(request: MembersRequest): MembersResponse {
    const { shard } = request
    const replica = shard === PLACEMENT_SHARD ? this.placement : this.shards.get(shard)
    return replica?.changeMembers(request) ?? NOT_LED
  }

  // ---- LocalShards

  leads(shard: ShardId): boolean {
    return this.shards.get(shard)?.serving ?? false
  }

  submit(shard: ShardId, call: CommandCall): void {
    const replica = this.shards.get(shard)
    if (replica === undefined) call.answered(notHere(shard))
    else replica.submit(call)
  }

  read(shard: ShardId, call: ReadCall): void {
    const replica = this.shards.get(shard)
    if (replica === undefined) call.readAnswered(notHere(shard))
    else replica.read(call)
  }

  closedUpTo(shard: ShardId): Timestamp {
    return this.shards.get(shard)?.closedUpTo ?? timestamp(0)
  }

  leaderOf(shard: ShardId): KnownLeader | undefined {
    return this.shards.get(shard)?.knownLeader
  }

  doubtLeader(shard: ShardId): void {
    if (this.shards.get(shard)?.serving === false) this.driver.touch(shard)
  }
}

function notHere(shard: ShardId): Refused {
  return refused('NOT_LEADER', `shard ${shard} has no replica on this node`)
}
