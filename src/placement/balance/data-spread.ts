/** The bytes that each node holds and its share of all bytes, now and after planned moves. */
import type { NodeId, ShardId } from '../../base/ids.ts'
import type { DomainRule } from './domain-rule.ts'
import type { PlacementNode } from './failure-domains.ts'
import { ringShares } from './shard-count.ts'

export interface HeldShard {
  /** Size of one replica. */
  readonly bytes: number
  readonly nodes: readonly NodeId[]
}

/** The nodes that should hold the replicas. */
export interface Holders {
  readonly list: readonly PlacementNode[]
  readonly replicas: number
  readonly rule: DomainRule | undefined
}

export interface NodeData {
  readonly bytes: number
  /** The bytes that it would hold if all were spread perfectly; 0 if it should hold none. */
  readonly share: number
}

/** With `to` 0 the scheduler chooses the target. With `removes`, it chooses the source. */
export interface ProjectedMove {
  readonly shard: ShardId
  readonly from: NodeId | 0
  readonly to: NodeId | 0
  readonly removes?: boolean
  /** The fraction of the shard that moves; undefined = all of it. */
  readonly fraction?: number
}

/** Open choices are predicted from the replica counts, as the scheduler makes them. */
export function dataSpread(
  shards: ReadonlyMap<ShardId, HeldShard>,
  { list, replicas, rule }: Holders,
  moves: readonly ProjectedMove[] = [],
): Map<NodeId, NodeData> {
  const fractions = list.length === 0 ? [] : ringShares(list, replicas, rule)
  const weights = new Map(list.map(({ id }, at) => [id, fractions[at]!]))
  const held = new Map(list.map(({ id }) => [id, { bytes: 0, count: 0 }]))
  const add = (node: NodeId, bytes: number, count: number): void => {
    const before = held.get(node) ?? { bytes: 0, count: 0 }
    held.set(node, { bytes: before.bytes + bytes * count, count: before.count + count })
  }
  const pressure = (node: NodeId, more: number): number =>
    (held.get(node)!.count + more) / (weights.get(node) || Number.MIN_VALUE)
  for (const { bytes, nodes } of shards.values()) for (const node of nodes) add(node, bytes, 1)
  const moved = new Map<ShardId, readonly NodeId[]>()
  for (const { shard, removes = false, fraction = 1, ...move } of moves) {
    const found = shards.get(shard)
    if (found === undefined) continue
    const nodes = moved.get(shard) ?? found.nodes
    const spare = nodes.filter((node) => removes && rule?.canSpare(nodes, node) !== false)
    const from = removes ? least(spare, (node) => -pressure(node, 0)) : move.from
    const staying = nodes.filter((node) => node !== from)
    const isFree = (node: NodeId) => !nodes.includes(node) && !rule?.conflict(staying, node)
    const to = removes
      ? 0
      : move.to || least([...weights.keys()].filter(isFree), (node) => pressure(node, 1))
    if (to === 0 && !removes) continue
    if (from !== 0) add(from, found.bytes, -fraction)
    if (to !== 0) add(to, found.bytes, fraction)
    moved.set(shard, to === 0 ? staying : [...staying, to])
  }
  const total = [...held.values()].reduce((sum, { bytes }) => sum + bytes, 0)
  const perWeight = total / (fractions.reduce((sum, fraction) => sum + fraction, 0) || 1)
  return new Map(
    [...held].map(([node, { bytes }]) => {
      const share = Math.round(perWeight * (weights.get(node) ?? 0))
      return [node, { bytes: Math.max(0, Math.round(bytes)), share }]
    }),
  )
}

/** 0 if there are no nodes. */
function least(nodes: readonly NodeId[], cost: (node: NodeId) => number): NodeId | 0 {
  return nodes.length === 0 ? 0 : nodes.reduce((a, b) => (cost(b) < cost(a) ? b : a))
}
