/** The version and size of the cluster under test, which a result means little without. */
import { messageOf } from '../../base/message-of.ts'
import type { AdminClient } from '../../client/api/admin/admin-client.ts'
import { counted } from '../../syntax/counted.ts'

export type ClusterFacts =
  | {
      readonly id: string
      /** The releases that the nodes run; several during an upgrade. */
      readonly releases: readonly string[]
      readonly clusterVersion: number
      readonly nodes: number
      readonly nodesUp: number
      readonly shards: number
      /** Replicas per shard; undefined if placement did not respond. */
      readonly replicas: number | undefined
    }
  | { readonly unknown: string }

/** Returns the reason if the cluster does not tell: a user may have access to keys only. */
export async function clusterFactsOf(admin: AdminClient): Promise<ClusterFacts> {
  try {
    const [status, nodes, { version }] = await Promise.all([
      admin.call('Status'),
      admin.list('nodes'),
      admin.call('ShowVersion'),
    ])
    const releases = nodes.flatMap((node) =>
      node.version && node.state !== 'removed' ? [node.version] : [],
    )
    return {
      id: status.clusterId,
      releases: [...new Set([status.version, ...releases])],
      clusterVersion: version,
      nodes: status.nodes,
      nodesUp: status.nodesUp,
      shards: status.shards,
      replicas: status.replicasWanted || undefined,
    }
  } catch (error) {
    return { unknown: messageOf(error) }
  }
}

export function describeCluster(facts: ClusterFacts): string {
  if ('unknown' in facts) return `unknown: ${facts.unknown}`
  const { releases, clusterVersion, nodes, nodesUp, shards, replicas } = facts
  return [
    `RingKV ${releases.join(' and ')}`,
    `cluster version ${clusterVersion}`,
    `${counted(nodes, 'node')}${nodesUp < nodes ? ` (${nodesUp} up)` : ''}`,
    `${counted(shards, 'shard')}${replicas ? ` with ${counted(replicas, 'replica')}` : ''}`,
  ].join(', ')
}
