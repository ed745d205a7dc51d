/** Determines what this node can reliably report about a shard's leader. */
import type { NodeId, ShardId } from '../../../base/ids.ts'
import { isVoting, type Descriptor } from '../../../shard/descriptor.ts'
import type { LocalShards } from './local-shards.ts'
import type { ShardRouter } from './shard-router.ts'

/**
 * `none`: a local replica knows no leader although a majority of voters is live. `unknown`: this
 * node has too little information.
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
}

/** The known leader, unless its node is no longer live: it may then have been deposed. */
export function liveLeaderOf(options: LeadershipOptions, shard: ShardId): NodeId | undefined {
  const { self, router, local, isLive } = options
  const by = router.leaderOf(shard)?.node
  return by !== undefined && (by === self ? local.leads(shard) : isLive(by)) ? by : undefined
}

export function leadershipOf(options: LeadershipOptions, descriptor: Descriptor): Leadership {
  const { self, local, hasReplica, isLive } = options
  const { shard, replicas } = descriptor
  const by = liveLeaderOf(options, shard)
  if (by === self) {
    // A hibernating leader does not step down when it loses its quorum.
    const voting = replicas.filter(({ role }) => isVoting(role))
    const lost = voting.filter(({ node }) => node !== self && !isLive(node))
    if (lost.length > voting.length / 2) return { kind: 'unknown' }
  }
  if (by !== undefined) return { kind: 'led', by }
  const voters = replicas.filter(({ role }) => role === 'voter')
  const liveVoters = voters.filter(({ node }) => node === self || isLive(node))
  const isConclusive = hasReplica(shard) && liveVoters.length > voters.length / 2
  return { kind: isConclusive && local.leaderOf(shard) === undefined ? 'none' : 'unknown' }
}
