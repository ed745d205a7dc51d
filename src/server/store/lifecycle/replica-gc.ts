/**
 * Replica GC: finds the local replicas that have been removed from their shards, and has them
 * destroyed (replica-removal.ts). A replica is checked when it starts and when its shard changes in
 * the cluster map, and then once a second until it can be destroyed.
 */
import { PLACEMENT_SHARD, type NodeId, type ShardId } from '../../../base/ids.ts'
import type { MapDelta } from '../../../placement/map/cluster-view.ts'
import { replicaOn } from '../../../shard/descriptor.ts'
import type { ClusterState } from '../../common/cluster/cluster-state.ts'
import type { PlacementReplica } from '../placement/placement-replica.ts'
import type { KvReplica } from '../replica/kv-replica.ts'
import { mayDestroy } from './replica-removal.ts'

type LocalReplica = KvReplica | PlacementReplica

export interface ReplicaGcOptions {
  readonly self: NodeId
  readonly cluster: Pick<ClusterState, 'view'>
  /** Looks up the local replica of any shard, including the placement group. */
  readonly replica: (shard: ShardId) => LocalReplica | undefined
  readonly isBeingCreated: (shard: ShardId) => boolean
  /** Destroys the replica. Returns false, and does nothing, if it is still needed locally. */
  readonly remove: (replica: LocalReplica) => boolean
}

export class ReplicaGc {
  private readonly options: ReplicaGcOptions
  /** Shards whose local replica the map no longer lists, or was being created when it changed. */
  private readonly due = new Set<ShardId>()

  constructor(options: ReplicaGcOptions) {
    this.options = options
  }

  mapChanged({ descriptors, placement }: MapDelta): void {
    if (placement !== undefined && this.isRemoved(PLACEMENT_SHARD)) this.due.add(PLACEMENT_SHARD)
    for (const { shard } of descriptors)
      if (this.isRemoved(shard) || this.options.isBeingCreated(shard)) this.due.add(shard)
  }

  /** A lagging replica can apply a split after the map has moved the right-hand shard away. */
  replicaStarted(shard: ShardId): void {
    if (this.isRemoved(shard)) this.due.add(shard)
  }

  /** Call once a second. */
  tick(): void {
    const { cluster, replica, isBeingCreated, remove } = this.options
    for (const shard of this.due) {
      if (isBeingCreated(shard)) continue
      const local = replica(shard)
      const onMap = cluster.view.descriptorOf(shard)
      if (local === undefined || onMap === undefined || !this.isRemoved(shard))
        this.due.delete(shard)
      else if (mayDestroy(local, onMap) && remove(local)) this.due.delete(shard)
    }
  }

  private isRemoved(shard: ShardId): boolean {
    const { self, cluster, replica } = this.options
    const local = replica(shard)
    const onMap = cluster.view.descriptorOf(shard)
    if (local === undefined || onMap === undefined) return false
    return replicaOn(onMap, self)?.replica !== local.id
  }
}
