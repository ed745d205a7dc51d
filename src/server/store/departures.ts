/**
 * Finds replicas on this node that are gone from their shards, and has them destroyed
 * (replica-removal.ts). It looks at a replica when the map changes at its shard, and again each
 * second until the replica may go.
 */
import { PLACEMENT_SHARD, type NodeId, type ShardId } from '../../base/ids.ts'
import type { MapDelta } from '../../placement/view.ts'
import { replicaOn } from '../../shard/descriptor.ts'
import type { ClusterState } from '../cluster/cluster-state.ts'
import type { PlacementReplica } from '../control/placement-replica.ts'
import type { KvReplica } from '../replica/kv-replica.ts'
import { mayGo } from './replica-removal.ts'

type HeldReplica = KvReplica | PlacementReplica

export interface DeparturesOptions {
  readonly self: NodeId
  readonly cluster: Pick<ClusterState, 'view'>
  /** Of any shard, the placement group included. */
  readonly replica: (shard: ShardId) => HeldReplica | undefined
  /** Destroys the replica if nothing here still needs it; else false. */
  readonly remove: (replica: HeldReplica) => boolean
}

export class Departures {
  private readonly options: DeparturesOptions
  /** Shards whose replica here is not in the map. */
  private readonly due = new Set<ShardId>()

  constructor(options: DeparturesOptions) {
    this.options = options
  }

  /** How many replicas here are gone from their shards, and not destroyed yet. */
  get count(): number {
    return this.due.size
  }

  mapChanged({ descriptors, placement }: MapDelta): void {
    if (placement !== undefined && this.isGone(PLACEMENT_SHARD)) this.due.add(PLACEMENT_SHARD)
    for (const { shard } of descriptors) if (this.isGone(shard)) this.due.add(shard)
  }

  /** Call once a second. */
  tick(): void {
    const { cluster, replica, remove } = this.options
    for (const shard of this.due) {
      const here = replica(shard)
      const onMap = cluster.view.descriptorOf(shard)
      if (here === undefined || onMap === undefined || !this.isGone(shard)) this.due.delete(shard)
      else if (mayGo(here, onMap) && remove(here)) this.due.delete(shard)
    }
  }

  private isGone(shard: ShardId): boolean {
    const { self, cluster, replica } = this.options
    const here = replica(shard)
    const onMap = cluster.view.descriptorOf(shard)
    if (here === undefined || onMap === undefined) return false
    return replicaOn(onMap, self)?.replica !== here.replica
  }
}
