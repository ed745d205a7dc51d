/** The shards of each replica set, as of one version of the shard map. */
import type { NodeId, ShardId } from '../../base/ids.ts'
import { addTo } from '../../base/maps.ts'
import type { ShardMap } from '../map/shard-map.ts'
import { replicaSetKey } from '../state/replica-sets.ts'

export class ReplicaSetIndex {
  /** The `replicaSetKey` of every set. */
  readonly keys: readonly number[]
  private readonly map: ShardMap
  private readonly shards = new Map<number, ShardId[]>()

  constructor(map: ShardMap) {
    this.map = map
    for (const slot of map.slots()) {
      addTo(this.shards, replicaSetKey(this.membersAt(slot)), map.shardAt(slot))
    }
    this.keys = [...this.shards.keys()]
  }

  shardsOf(key: number): readonly ShardId[] {
    return this.shards.get(key) ?? []
  }

  /** The nodes of the shard's replicas; none if there is no such shard. */
  membersOf(shard: ShardId): NodeId[] {
    const slot = this.map.slotOfShardId(shard)
    return slot < 0 ? [] : this.membersAt(slot)
  }

  private membersAt(slot: number): NodeId[] {
    const members: NodeId[] = []
    const count = this.map.replicaCountAt(slot)
    for (let position = 0; position < count; position++) {
      members.push(this.map.nodeAt(slot, position))
    }
    return members
  }
}
