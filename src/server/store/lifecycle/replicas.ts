/** The registry of this node's replicas. It also dispatches the router's requests to them. */
import { PLACEMENT_SHARD, timestamp, type ShardId, type Timestamp } from '../../../base/ids.ts'
import {
  rejected,
  type CommandCall,
  type ReadCall,
  type CallRejection,
} from '../../common/calls/calls.ts'
import { NONE } from '../../../raft/index.ts'
import type { KnownLeader } from '../../common/cluster/leader-table.ts'
import type { Survivor } from '../../../net/peer/survivor-codec.ts'
import type { MembersResponse, MembersRequest } from '../../../net/peer/transport.ts'
import type { ShardMachine } from '../../../shard/machine.ts'
import type { PlacementReplica } from '../placement/placement-replica.ts'
import type { RaftDriver } from '../multiraft/raft-driver.ts'
import { NOT_LEADER_RESPONSE, type KvReplica } from '../replica/kv-replica.ts'
import { serveOrdered } from '../replica/read/ordered-read.ts'
import type { LocalShards } from '../../common/routing/local-shards.ts'
import { survivorOf } from './lost-shards.ts'

export class Replicas implements LocalShards {
  placement: PlacementReplica | undefined
  private readonly shards = new Map<ShardId, KvReplica>()
  /** Shards whose replica is being destroyed. */
  private readonly removing = new Set<ShardId>()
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

  /** Number of voters that know no leader. A replica that joins or leaves its shard is none. */
  get leaderlessCount(): number {
    let count = 0
    for (const { raft } of this.shards.values()) {
      const isLeaderless = raft.leader === NONE && !raft.isRetired
      if (isLeaderless && raft.confState.voters.includes(raft.id)) count++
    }
    return count
  }

  /**
   * Unregisters a replica that is being destroyed. No replica of its shard may be created until
   * `endRemoval`.
   */
  beginRemoval(shard: ShardId): void {
    if (shard === PLACEMENT_SHARD) this.placement = undefined
    else this.shards.delete(shard)
    this.removing.add(shard)
  }

  endRemoval(shard: ShardId): void {
    this.removing.delete(shard)
  }

  isBeingRemoved(shard: ShardId): boolean {
    return this.removing.has(shard)
  }

  /**
   * Describes the local replica for the recovery of a lost shard; undefined if there is none, or it
   * is empty.
   */
  survivor(shard: ShardId): Survivor | undefined {
    const replica = this.shards.get(shard)
    return replica === undefined || replica.raft.lastIndex === 0 ? undefined : survivorOf(replica)
  }

  /** Executes one step of a membership change, if the local replica is the leader. */
  changeMembers(request: MembersRequest): MembersResponse {
    const { shard } = request
    const replica = shard === PLACEMENT_SHARD ? this.placement : this.shards.get(shard)
    return replica?.changeMembers(request) ?? NOT_LEADER_RESPONSE
  }

  // ---- LocalShards

  leads(shard: ShardId): boolean {
    return this.shards.get(shard)?.serving ?? false
  }

  submit(shard: ShardId, call: CommandCall): void {
    const replica = this.shards.get(shard)
    if (replica === undefined) call.onOutcome(noReplica(shard))
    else replica.submit(call)
  }

  read(shard: ShardId, call: ReadCall): void {
    const replica = this.shards.get(shard)
    if (replica === undefined) call.onReadOutcome(noReplica(shard))
    else if (call.read.kind === 'ordered') serveOrdered(this, replica, call, call.read)
    else replica.read(call)
  }

  closedUpTo(shard: ShardId): Timestamp {
    return this.shards.get(shard)?.closedUpTo ?? timestamp(0)
  }

  machineOf(shard: ShardId): ShardMachine | undefined {
    return this.shards.get(shard)?.machine
  }

  leaderOf(shard: ShardId): KnownLeader | undefined {
    return this.shards.get(shard)?.knownLeader
  }

  suspectLeader(shard: ShardId): void {
    if (this.shards.get(shard)?.serving === false) this.driver.touch(shard)
  }
}

function noReplica(shard: ShardId): CallRejection {
  return rejected('NOT_LEADER', `shard ${shard} has no replica on this node`)
}
