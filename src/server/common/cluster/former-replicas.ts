/**
 * Remembers the nodes of recently removed replicas. An operator stores only the id of the replica
 * that it removes, but the event history names nodes. This cache is local and best-effort: it has
 * only the removals that this process has observed.
 */
import type { NodeId, ReplicaId, ShardId } from '../../../base/ids.ts'
import type { ClusterView, MapDelta } from '../../../placement/map/cluster-view.ts'

/** Maximum number of entries; several times the length of the operator history. */
export const FORMER_REPLICAS_MAX = 1024

export class FormerReplicas {
  /** Nodes by `shard/replica`, oldest first. */
  private readonly nodes = new Map<string, NodeId>()

  /** Records the replicas that `delta` removes. Call it before the delta is applied to `view`. */
  observe(view: ClusterView, { placement, descriptors }: MapDelta): void {
    for (const { shard, replicas } of placement ? [placement, ...descriptors] : descriptors) {
      for (const { replica, node } of view.descriptorOf(shard)?.replicas ?? []) {
        if (replicas.some((place) => place.replica === replica)) continue
        this.nodes.set(`${shard}/${replica}`, node)
        if (this.nodes.size > FORMER_REPLICAS_MAX)
          this.nodes.delete(this.nodes.keys().next().value!)
      }
    }
  }

  nodeOf(shard: ShardId, replica: ReplicaId): NodeId | undefined {
    return this.nodes.get(`${shard}/${replica}`)
  }
}
