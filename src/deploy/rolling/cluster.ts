/** The view of the cluster, and the admin operations, that a rolling restart needs. */
import { ignoring } from '../../base/errors.ts'
import type { AdminClient } from '../../client/api/admin/admin-client.ts'

export interface Member {
  readonly id: number
  readonly address: string
  /** `up`, `suspect`, `down` or `unknown`. */
  readonly liveness: string
}

export interface Shard {
  readonly id: number
  /** The leader's node; 0 if unknown. */
  readonly leader: number
  /** The nodes of the voting replicas. */
  readonly voters: readonly number[]
}

export interface ClusterView {
  /** Excludes removed nodes. */
  readonly members: readonly Member[]
  readonly shards: readonly Shard[]
  readonly replicasWanted: number
  /** The node that leads the placement group; 0 if unknown. */
  readonly placementLeader: number
  /** The nodes that have a replica of the placement group. */
  readonly placementNodes: readonly number[]
  /** Descriptions of the running tasks. */
  readonly tasks: readonly string[]
}

export interface Cluster {
  /** Fetches the current state. Throws if no node responds. */
  view(): Promise<ClusterView>
  /**
   * Evicts leaders from the node for `forMs`, wherever another node can lead. 0 ends the eviction.
   */
  evictLeaders(node: number, forMs: number): Promise<void>
  /**
   * Makes the member the leader of the shards, without pinning it, unless it is too slow to lead.
   * Throws if that fails.
   */
  transferLeaders(member: Member, shards: readonly number[]): Promise<void>
  /** The member's applied index for each shard. Throws if it does not respond. */
  applied(member: Member): Promise<ReadonlyMap<number, number>>
}

/**
 * @param admin a client for any node
 * @param connect opens a client for one specific node; it is closed after the call
 */
export function clusterBy(admin: AdminClient, connect: (address: string) => AdminClient): Cluster {
  return {
    view: () => viewBy(admin),
    async evictLeaders(node, forMs) {
      await admin.call('RestNode', { node, forMs })
    },
    async transferLeaders({ id: to, address }, shards) {
      const client = connect(address)
      try {
        for (const shard of shards) {
          await client
            .call('TransferLeader', { shard, to, movable: true })
            .catch(ignoring('CONFLICT'))
        }
      } finally {
        client.close()
      }
    },
    async applied({ address }) {
      const client = connect(address)
      try {
        const shards = await client.list('shards')
        return new Map(shards.map(({ shard, appliedIndex }) => [shard ?? 0, Number(appliedIndex)]))
      } finally {
        client.close()
      }
    },
  }
}

async function viewBy(admin: AdminClient): Promise<ClusterView> {
  const [status, nodes, shards, tasks] = await Promise.all([
    admin.call('Status'),
    admin.list('nodes'),
    admin.list('shards'),
    admin.list('tasks'),
  ])
  return {
    members: nodes
      .filter(({ intent }) => intent !== 'removed')
      .map(({ id, address, liveness }) => ({
        id: id ?? 0,
        address: address ?? '',
        liveness: liveness ?? '',
      })),
    shards: shards.map(({ shard, leader, replicas }) => ({
      id: shard ?? 0,
      leader: leader ?? 0,
      voters: (replicas ?? []).flatMap(({ node, learner }) =>
        learner === true ? [] : [node ?? 0],
      ),
    })),
    replicasWanted: status.replicasWanted,
    placementLeader: status.placementLeader,
    placementNodes: status.placementNodes,
    tasks: tasks.filter(({ state }) => state === 'running').map(({ id, text }) => `${id}: ${text}`),
  }
}
