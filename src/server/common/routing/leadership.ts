/** Determines what this node can reliably report about a shard's leader. */
import type { NodeId, ShardId } from '../../../base/ids.ts'
import type { ClusterView } from '../../../placement/map/cluster-view.ts'
import { DEFAULT_LIVENESS } from '../../../placement/scheduler/liveness-tracker.ts'
import type { Descriptor } from '../../../shard/descriptor.ts'
import type { LocalShards } from './local-shards.ts'
import type { ShardRouter } from './shard-router.ts'

/**
 * `none`: the shard has lost its quorum while most of the cluster is reachable, or a local replica
 * knows no leader. `unknown`: this node has too little information.
 */
export type Leadership =
  | { readonly kind: 'led'; readonly by: NodeId }
  | { readonly kind: 'none' | 'unknown' }

export interface LeadershipOptions {
  readonly self: NodeId
  readonly router: Pick<ShardRouter, 'leaderOf'>
  readonly local: Pick<LocalShards, 'leads' | 'leaderOf'>
  readonly hasReplica: (shard: ShardId) => boolean
  /** The failure detector. */
  readonly peers: {
    isLive(node: NodeId): boolean
    isUnresponsive(node: NodeId): boolean
    silentMs(node: NodeId): number
    /** Whether this node reaches so few others that it may be the one that is cut off. */
    readonly isInMinority: boolean
  }
  readonly cluster: { readonly view: ClusterView }
}

/** The time in which placement records a failure, even if it must first elect a leader. */
const RECORDED_WITHIN_MS = 2 * DEFAULT_LIVENESS.suspectAfterMs

/** The known leader, unless its node is no longer live: it may then have been deposed. */
export function liveLeaderOf(options: LeadershipOptions, shard: ShardId): NodeId | undefined {
  const { self, router, local, peers } = options
  const by = router.leaderOf(shard)?.node
  return by !== undefined && (by === self ? local.leads(shard) : peers.isLive(by)) ? by : undefined
}

export function leadershipOf(options: LeadershipOptions, descriptor: Descriptor): Leadership {
  const { self, local, hasReplica, peers } = options
  const { shard } = descriptor
  const by = liveLeaderOf(options, shard)
  // A hibernating leader does not step down when it loses its quorum, so the quorum comes first.
  if (!hasLiveQuorum(options, descriptor)) {
    if (peers.isInMinority) return { kind: 'unknown' }
    if (!hasQuorum(descriptor, (node) => !hasFailed(options, node))) return { kind: 'none' }
    return by === undefined || by === self ? { kind: 'unknown' } : { kind: 'led', by }
  }
  if (by !== undefined) return { kind: 'led', by }
  return { kind: hasReplica(shard) && local.leaderOf(shard) === undefined ? 'none' : 'unknown' }
}

/** Tells a dead node from one that is busy, not connected yet, or cut off only from this node. */
function hasFailed(options: LeadershipOptions, node: NodeId): boolean {
  const { self, peers } = options
  const { view } = options.cluster
  if (node === self || peers.isLive(node)) return false
  if (view.node(node)?.liveness !== 'up') return true
  if (peers.silentMs(node) < RECORDED_WITHIN_MS) return peers.isUnresponsive(node)
  // A placement group that works would have recorded the failure by now.
  return view.placement === undefined || !hasLiveQuorum(options, view.placement)
}

function hasLiveQuorum({ self, peers }: LeadershipOptions, descriptor: Descriptor): boolean {
  return hasQuorum(descriptor, (node) => node === self || peers.isLive(node))
}

/** A joint membership needs a majority of both its configurations. */
function hasQuorum({ replicas }: Descriptor, counts: (node: NodeId) => boolean): boolean {
  // The voters of each configuration that count, minus the others.
  let [oldMargin, newMargin] = [0, 0]
  for (const { node, role } of replicas) {
    const vote = counts(node) ? 1 : -1
    if (role === 'voter' || role === 'outgoing') oldMargin += vote
    if (role === 'voter' || role === 'incoming') newMargin += vote
  }
  return oldMargin > 0 && newMargin > 0
}
