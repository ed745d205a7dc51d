/** How much data each node holds, for the list of nodes and for plans. */
import type { NodeId, ShardId } from '../../../base/ids.ts'
import type { ClusterReports } from '../../../net/peer/transport.ts'
import type { wire } from '../../../net/wire/protobuf.ts'
import {
  dataSpread,
  type HeldShard,
  type NodeData,
  type ProjectedMove,
} from '../../../placement/balance/data-spread.ts'
import type { ClusterView } from '../../../placement/map/cluster-view.ts'
import { enforcedRule } from '../../../placement/state/enforced-rule.ts'
import { mayHoldReplicas } from '../../../placement/state/nodes.ts'
import type { PlanningInput } from './preflight.ts'

/** The most pairs of an open move and a possible target that a projection may compare. */
const CHOICES_MAX = 500_000

/** Empty while the size of some shard is unknown. */
export function currentData(view: ClusterView, reports: ClusterReports): Map<NodeId, NodeData> {
  const sizes = new Map(reports.shards.map((each) => [each.shard, each.approximateBytes]))
  const shards = heldShards(view, (shard) => sizes.get(shard))
  if (shards === undefined || reports.replicasWanted === 0) return new Map()
  const replicas = reports.replicasWanted
  const list = view.nodes().filter(mayHoldReplicas)
  return dataSpread(shards, { list, replicas, rule: enforcedRule(view, replicas) })
}

interface Change {
  /** Nodes that will hold nothing. */
  readonly leaving?: readonly NodeId[]
  /** The new replication factor. */
  readonly replicas?: number
}

/** Empty while the size of some shard is unknown, or if there are too many open choices. */
export function projectedData(
  moves: readonly ProjectedMove[],
  input: PlanningInput,
  { leaving = [], replicas = input.replicas }: Change = {},
): wire.PlannedNode.$Properties[] {
  const { view, hosts, observations } = input
  const shards = heldShards(view, (shard) => observations.shards.get(shard)?.bytes)
  const choices = moves.filter(({ to }) => to === 0).length * hosts.list.length
  if (shards === undefined || choices > CHOICES_MAX) return []
  const before = dataSpread(shards, {
    list: hosts.list,
    replicas: input.replicas,
    rule: hosts.rule,
  })
  const list = hosts.list.filter(({ id }) => !leaving.includes(id))
  const after = dataSpread(shards, { list, replicas, rule: enforcedRule(view, replicas) }, moves)
  return [...before]
    .sort(([a], [b]) => a - b)
    .map(([node, { bytes, share }]) => ({
      node,
      bytesBefore: bytes,
      shareBefore: share,
      bytesAfter: after.get(node)?.bytes ?? 0,
      shareAfter: after.get(node)?.share ?? 0,
    }))
}

/** A successor that has yet to join is node 0, and takes the bytes and the share of `from`. */
export function dataWithNewNode(
  from: NodeId,
  input: PlanningInput,
): wire.PlannedNode.$Properties[] {
  const nodes = projectedData([], input)
  const old = nodes.find(({ node }) => node === from)
  if (old === undefined) return nodes
  const emptied = { ...old, bytesAfter: 0, shareAfter: 0 }
  const successor = { ...old, node: 0, bytesBefore: 0, shareBefore: 0 }
  return [...nodes.map((each) => (each === old ? emptied : each)), successor]
}

/** A new replica counts from when its predecessor leaves. */
function heldShards(
  view: ClusterView,
  sizeOf: (shard: ShardId) => number | undefined,
): Map<ShardId, HeldShard> | undefined {
  const shards = new Map<ShardId, HeldShard>()
  for (const { shard, replicas } of view.shards.descriptors()) {
    const bytes = sizeOf(shard)
    if (bytes === undefined) return undefined
    const holders = replicas.filter(({ role }) => role === 'voter' || role === 'outgoing')
    shards.set(shard, { bytes, nodes: holders.map(({ node }) => node) })
  }
  return shards
}
