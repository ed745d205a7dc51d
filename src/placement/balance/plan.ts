/**
 * Computes a rebalancing plan: the replica moves that give every node its share of the load. A plan
 * is a pure function of its inputs, regardless of their order, so `kvctl rebalance` can show it
 * first and later execute exactly the same moves.
 *
 * The input must be well-placed shards: fully replicated, on eligible nodes, and within the
 * failure-domain limits. The replica checker fixes all other shards, with higher priority.
 */
import { assert } from '../../base/assert.ts'
import type { NodeId, ShardId } from '../../base/ids.ts'
import type { Sliced } from '../../base/sliced.ts'
import { balanceBytes } from './balance-bytes.ts'
import { balanceAmongPeers } from './balance-peers.ts'
import { balance } from './balance.ts'
import { DiskSpace } from './disk-space.ts'
import type { DomainRule } from './domain-rule.ts'
import type { PlacementNode } from './failure-domains.ts'
import { Layout } from './layout.ts'
import { Ring } from '../map/ring.ts'
import { PeerCounts } from './peer-counts.ts'
import { narrowed } from './narrow.ts'
import { EVEN_WITHIN } from './shard-count.ts'

/** Number of shards processed between two yields. */
const SHARDS_PER_SLICE = 2000

export interface PlanShard {
  readonly shard: ShardId
  /** First token of the shard's range. */
  readonly start: number
  /** Size of one replica, in bytes. */
  readonly bytes: number
  /** The free space that a new replica needs, if that is more. */
  readonly copyBytes?: number
  readonly nodes: readonly NodeId[]
}

export interface ReplicaMove {
  readonly shard: ShardId
  readonly from: NodeId
  readonly to: NodeId
}

export interface PlanOptions {
  /** Whether a node accepts new replicas. */
  readonly takes?: (node: NodeId) => boolean
  /** The bytes that a node can receive. */
  readonly freeBytes?: (node: NodeId) => number
  /** The failure-domain rule, if it is enforced. */
  readonly rule?: DomainRule | undefined
  /** The bound on the scatter width; 0 = none. With one, moves prefer existing peers. */
  readonly scatterWidth?: number
  /** The number of moves up to which the plan is extended only to meet that bound; default 0. */
  readonly regroupingMoves?: number
}

/**
 * Computes the moves, sorted by shard id. The moves of one shard are ordered so that each satisfies
 * the failure-domain limits.
 * @param nodes the nodes eligible to hold replicas; at least one
 */
export function* planSlices(
  shards: readonly PlanShard[],
  nodes: readonly PlacementNode[],
  replicas: number,
  options: PlanOptions = {},
): Sliced<readonly ReplicaMove[]> {
  const { takes = () => true, freeBytes = () => Infinity, rule, scatterWidth = 0 } = options
  const ring = new Ring(nodes)
  yield
  const indexOf = new Map(ring.nodes.map(({ id }, index) => [id, index]))
  const ordered = [...shards].sort((a, b) => a.start - b.start || a.shard - b.shard)
  const members: number[][] = []
  for (const { nodes: holders } of ordered) {
    if (members.length % SHARDS_PER_SLICE === 0) yield
    members.push(holders.map((node) => indexOf.get(node)!))
  }
  const starts = ordered.map(({ start }) => start)
  const sizes = ordered.map(({ bytes }) => bytes)
  const needs = ordered.map(({ bytes, copyBytes = bytes }) => copyBytes)
  const free = ring.nodes.map(({ id }) => freeBytes(id))
  function* balanced(from: number[][]): Sliced<Layout> {
    yield
    const layout = new Layout(ring, starts, from, replicas, EVEN_WITHIN, takes, rule)
    layout.space = new DiskSpace(needs, free)
    yield
    if (scatterWidth > 0) {
      layout.peers = yield* peersOf(layout)
      yield* balanceAmongPeers(layout, layout.peers)
    }
    yield* balance(layout)
    yield* balanceBytes(layout, sizes, EVEN_WITHIN)
    return layout
  }
  const movesMax = scatterWidth === 0 ? 0 : (options.regroupingMoves ?? 0)
  const original = movesMax === 0 ? [] : members.map((holders) => [...holders])
  const layout = yield* balanced(members)
  const goal = { original, sizes, needs, free, scatterWidth, movesMax, balanced }
  const final = movesMax === 0 ? layout.members : yield* narrowed(layout, goal)
  const moves: ReplicaMove[] = []
  for (const [position, shard] of ordered.entries()) {
    if (position % SHARDS_PER_SLICE === 0) yield
    const after = final[position]!
    if (after.every((node, at) => ring.nodes[node]!.id === shard.nodes[at])) continue
    const before = shard.nodes.map((node) => indexOf.get(node)!)
    for (const [from, to] of pairs(before, after, layout)) {
      moves.push({ shard: shard.shard, from: ring.nodes[from]!.id, to: ring.nodes[to]!.id })
    }
  }
  return moves.sort((a, b) => a.shard - b.shard)
}

function* peersOf({ loads, members }: Layout): Sliced<PeerCounts> {
  const peers = new PeerCounts(loads.length)
  for (const [shard, nodes] of members.entries()) {
    if (shard % SHARDS_PER_SLICE === 0) yield
    peers.addShard(nodes)
  }
  return peers
}

/**
 * Pairs the nodes that a shard loses with those that it gains, ordered so that every intermediate
 * placement satisfies the failure-domain limits. Such an order exists: between two valid
 * placements, moving the pair that shares the narrowest domain yields another valid placement.
 */
function* pairs(
  before: readonly number[],
  after: readonly number[],
  { domains }: Layout,
): Generator<readonly [from: number, to: number], void> {
  const current = [...before]
  const leaving = before.filter((node) => !after.includes(node))
  const gained = after.filter((node) => !before.includes(node))
  assert(leaving.length === gained.length, "a plan must not change a shard's replica count")
  while (leaving.length > 0) {
    const isAllowed = (from: number) => (to: number) =>
      domains.allows(current, current.indexOf(from), to)
    const first = Math.max(
      leaving.findIndex((from) => gained.some(isAllowed(from))),
      0,
    )
    const [from] = leaving.splice(first, 1) as [number]
    const [to] = gained.splice(Math.max(gained.findIndex(isAllowed(from)), 0), 1) as [number]
    current.splice(current.indexOf(from), 1)
    current.push(to)
    yield [from, to]
  }
}
