/** Nodes, layouts and metrics shared by the placement tests. */
import * as fc from 'fast-check'
import type { NodeId, ShardId } from '../../src/base/ids.ts'
import { nodeId, shardId, timestamp, TOKEN_END } from '../../src/base/ids.ts'
import { runToCompletion } from '../../src/base/sliced.ts'
import { ReplicaHosts } from '../../src/placement/scheduler/replica-hosts.ts'
import { NOTHING_OBSERVED } from '../../src/placement/scheduler/observations.ts'
import { TargetSelector } from '../../src/placement/scheduler/target-selector.ts'
import type { PlacementNode } from '../../src/placement/balance/failure-domains.ts'
import { initialPlacement } from '../../src/placement/balance/initial-placement.ts'
import type { NodeRecord } from '../../src/placement/state/nodes.ts'
import type { PlanShard, ReplicaMove } from '../../src/placement/balance/plan.ts'
import { planSlices } from '../../src/placement/balance/plan.ts'
import { profile } from './sample-commands.ts'

/** Node count, shards, replicas, zones: from a developer's three nodes to a thousand. */
export const EVEN_CLUSTERS: readonly (readonly [number, number, number, number])[] = [
  [3, 32, 3, 0],
  [4, 32, 3, 0],
  [5, 32, 3, 0],
  [5, 64, 5, 0],
  [6, 48, 3, 3],
  [10, 128, 3, 5],
  [30, 512, 3, 3],
  [60, 1000, 5, 6],
  [100, 2000, 3, 0],
  [300, 6000, 3, 10],
  [1000, 12_000, 3, 20],
]
/** Maximum load of the fullest node, as a multiple of the mean. */
export const LOAD_BOUND = 1.15

export const planOf = (
  shards: readonly PlanShard[],
  nodes: readonly PlacementNode[],
  replicas: number,
  takes?: (node: NodeId) => boolean,
): readonly ReplicaMove[] => runToCompletion(planSlices(shards, nodes, replicas, { takes }))

/** The layout after the replicas of node `gone` are rebuilt elsewhere, the way repair does it. */
export function repaired(
  shards: readonly PlanShard[],
  nodes: readonly PlacementNode[],
  gone: NodeId,
  replicas: number,
): PlanShard[] {
  const records = nodes.map((node): NodeRecord => {
    return {
      ...profile(7400, ''),
      identity: 'a disk',
      liveness: 'up',
      boot: { counter: 1, id: 'b' },
      intent: node.id === gone ? 'removed' : 'member',
      registeredAt: timestamp(1),
      ...node,
    }
  })
  const hosts = new ReplicaHosts(records, NOTHING_OBSERVED, replicas, undefined)
  const loads = Int32Array.from(loadsOf(shards, hosts.list).slice(0, hosts.list.length))
  const targets = new TargetSelector(hosts, loads, shards.length, replicas, () => true)
  return shards.map((shard) => {
    if (!shard.nodes.includes(gone)) return shard
    const staying = shard.nodes.filter((node) => node !== gone)
    const target = targets.choose(staying, shard.nodes, { strict: false, preferWaiting: false })
    if (target.kind !== 'node') throw new Error(`no node accepts a replica of shard ${shard.shard}`)
    targets.reserve(target.node)
    return { ...shard, nodes: [...staying, target.node] }
  })
}

/** Nodes 1 … `count`, assigned round-robin to `zones` zones if that is above 0. */
export function nodesOf(count: number, zones = 0): PlacementNode[] {
  return Array.from({ length: count }, (_, index) => ({
    id: nodeId(index + 1),
    capacity: 1,
    labels: zones > 0 ? { zone: `zone-${index % zones}` } : {},
  }))
}

export function equalStarts(shards: number): number[] {
  return Array.from({ length: shards }, (_, index) => Math.floor((index * TOKEN_END) / shards))
}

/** Shards 1 … n as a new cluster would place them. */
export function placed(
  shards: number,
  nodes: readonly PlacementNode[],
  replicas: number,
): PlanShard[] {
  const starts = equalStarts(shards)
  return initialPlacement(starts, nodes, replicas).map((preferred, index) => ({
    shard: shardId(index + 1),
    start: starts[index]!,
    bytes: 100 + index,
    nodes: preferred,
  }))
}

/** Applies a plan to a layout, checking that each move is valid at its turn. */
export function afterMoves(
  shards: readonly PlanShard[],
  moves: readonly ReplicaMove[],
): PlanShard[] {
  const nodesOfShard = new Map<ShardId, NodeId[]>(
    shards.map(({ shard, nodes }) => [shard, [...nodes]]),
  )
  for (const { shard, from, to } of moves) {
    const nodes = nodesOfShard.get(shard)!
    if (nodes.includes(to)) throw new Error(`shard ${shard} is on node ${to} already`)
    const at = nodes.indexOf(from)
    if (at < 0) throw new Error(`shard ${shard} is not on node ${from}`)
    nodes.splice(at, 1, to)
  }
  return shards.map((shard) => ({ ...shard, nodes: nodesOfShard.get(shard.shard)! }))
}

export function loadsOf(
  layout: readonly { readonly nodes: readonly NodeId[] }[],
  nodes: readonly PlacementNode[],
): number[] {
  const loads = new Map<NodeId, number>(nodes.map(({ id }) => [id, 0]))
  for (const shard of layout) {
    for (const node of shard.nodes) loads.set(node, (loads.get(node) ?? 0) + 1)
  }
  return [...loads.values()]
}

export const sumOf = (numbers: readonly number[]) => numbers.reduce((sum, n) => sum + n, 0)

/** Peak load divided by the mean, or 1 if integer rounding does not allow meeting the bound. */
export function peakOverMean(loads: readonly number[]): number {
  const mean = sumOf(loads) / loads.length
  const peak = Math.max(...loads)
  return peak <= Math.ceil(mean) ? 1 : peak / mean
}

/** Generates node sets with gaps in the ids, missing labels and differing capacities. */
export const anyNodes: fc.Arbitrary<PlacementNode[]> = fc.uniqueArray(
  fc.record({
    id: fc.integer({ min: 1, max: 500 }).map(nodeId),
    capacity: fc.constantFrom(0.25, 0.5, 1, 1, 1, 2, 4),
    labels: fc.record(
      {
        zone: fc.constantFrom('a', 'b', 'c', 'd'),
        rack: fc.constantFrom('r1', 'r2'),
        host: fc.constantFrom('h1', 'h2', 'h3'),
      },
      { requiredKeys: [] },
    ),
  }),
  { selector: ({ id }) => id, minLength: 1, maxLength: 24 },
)
