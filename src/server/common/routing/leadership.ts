/** Determines what this node can reliably report about a shard's leader. */
import type { NodeId, ShardId } from '../../../base/ids.ts'
import type { Descriptor } from '../../../shard/descriptor.ts'
import type { LocalShards } from './local-shards.ts'
import type { ShardRouter } from './shard-router.ts'

/**
 * `none`: the shard has lost its quorum while most of the cluster is reachable, or a local replica
 * knows no leader. `unknown`: this node has too little information.
 */
export type Leadership =
  { readonly kind: 'led'; readonly by: NodeId } | { readonly kind: 'none' | 'unknown' }

export interface LeadershipOptions {
  readonly self: NodeId
  readonly router: Pick<ShardRouter, 'leaderOf'>
  readonly local: Pick<LocalShards, 'leads' | 'leaderOf'>
  readonly hasReplica: (shard: ShardId) => boolean
  /** Whether the node is live according to the failure detector. */
  readonly isLive: (node: NodeId) => boolean
  /** Whether this node reaches so few others that it may be the one that is cut off. */
  readonly isInMinority: () => boolean
}

/** The known leader, unless its node is no longer live: it may then have been deposed. */
export function liveLeaderOf(options: LeadershipOptions, shard: ShardId): NodeId | undefined {
  const { self, router, local, isLive } = options
  const by = router.leaderOf(shard)?.node
  return by !== undefined && (by === self ? local.leads(shard) : isLive(by)) ? by : undefined
}

export function leadershipOf(options: LeadershipOptions, descriptor: Descriptor): Leadership {
  const { local, hasReplica, isInMinority } = options
  const { shard } = descriptor
  // A hibernating leader does not step down when it loses its quorum, so the quorum comes first.
  if (!hasQuorum(options, descriptor)) return { kind: isInMinority() ? 'unknown' : 'none' }
  const by = liveLeaderOf(options, shard)
  if (by !== undefined) return { kind: 'led', by }
  return { kind: hasReplica(shard) && local.leaderOf(shard) === undefined ? 'none' : 'unknown' }
}

/** A joint membership needs a live majority of both its configurations. */
function hasQuorum({ self, isLive }: LeadershipOptions, { replicas }: Descriptor): boolean {
  // The live voters of each configuration, minus the others.
  let [oldMargin, newMargin] = [0, 0]
  for (const { node, role } of replicas) {
    const vote = node === self || isLive(node) ? 1 : -1
    if (role === 'voter' || role === 'outgoing') oldMargin += vote
    if (role === 'voter' || role === 'incoming') newMargin += vote
  }
  return oldMargin > 0 && newMargin > 0
}
