/**
 * Forecasts what a change of the members does to the shards. The cluster can plan only for nodes
 * that have joined, and by then it is about to split, so this runs its planner on the future nodes.
 * It assumes that all nodes are up and have space, and that new ones join together.
 */
import { nodeId, shardId, type NodeId } from '../../base/ids.ts'
import type { AdminClient } from '../../client/api/admin/admin-client.ts'
import { DomainRule } from '../../placement/balance/domain-rule.ts'
import type { PlacementNode } from '../../placement/balance/failure-domains.ts'
import { NO_PLAN, planWithSplits, type BalancePlan } from '../../placement/balance/plan-splits.ts'
import { planSlices, type PlanShard } from '../../placement/balance/plan.ts'
import { ringShares } from '../../placement/balance/shard-count.ts'
import { nodesOf, type Node, type Topology } from '../topology/topology.ts'
import { balancingOf } from './balancing.ts'

export interface Forecast {
  readonly shardsBefore: number
  readonly shardsAfter: number
  /** The bytes to copy. */
  readonly bytes: number
}

export interface MemberChange {
  readonly joining: readonly Node[]
  /** Node ids. */
  readonly leaving: readonly number[]
}

interface Future {
  readonly nodes: readonly PlacementNode[]
  readonly replicas: number
  readonly rule: DomainRule | undefined
}

export async function forecastOf(
  admin: AdminClient,
  topology: Topology,
  change: MemberChange,
): Promise<Forecast> {
  const nodes = await futureNodes(admin, topology, change)
  const replicas = (await admin.call('Status')).replicasWanted || topology.cluster.replicas
  const future = { nodes, replicas, rule: DomainRule.of(nodes, replicas) }
  const { shards, bytes } = refilled(await shardsOf(admin), future)
  const balances =
    (await balancingOf(admin)) !== 'off' && shards.every((shard) => shard.nodes.length === replicas)
  const { splits, moves } = balances ? balanced(shards, future) : NO_PLAN
  const sizes = new Map(shards.map((each) => [each.shard, each.bytes]))
  const moved = moves.reduce(
    (sum, { shard, fraction = 1 }) => sum + sizes.get(shard)! * fraction,
    0,
  )
  return {
    shardsBefore: shards.length,
    shardsAfter: shards.length + splits.length,
    bytes: Math.round(bytes + moved),
  }
}

async function futureNodes(
  admin: AdminClient,
  topology: Topology,
  { joining, leaving }: MemberChange,
): Promise<PlacementNode[]> {
  const known = await admin.list('nodes')
  const capacities = new Map(nodesOf(topology).map(({ address, capacity }) => [address, capacity]))
  const nextId = Math.max(0, ...known.map(({ id }) => id ?? 0)) + 1
  const staying = known
    .filter(({ id, intent }) => intent === 'member' && !leaving.includes(id ?? 0))
    .map(({ id, labels, address }) => {
      return {
        id: nodeId(id ?? 0),
        labels: labels ?? {},
        capacity: capacities.get(address ?? '') ?? 1,
      }
    })
  return [
    ...staying,
    ...joining.map(({ labels, capacity }, at) => ({ id: nodeId(nextId + at), labels, capacity })),
  ]
}

async function shardsOf(admin: AdminClient): Promise<PlanShard[]> {
  const shards = (await admin.list('shards')).map(
    ({ shard, start, approximateBytes, replicas }) => ({
      shard: shardId(shard ?? 0),
      start: start ?? 0,
      bytes: approximateBytes ?? 0,
      nodes: (replicas ?? []).flatMap(({ node, learner }) => (learner ? [] : nodeId(node ?? 0))),
    }),
  )
  return shards.sort((a, b) => a.start - b.start)
}

/** Gives each replica that cannot stay to the emptiest node that may take it, as a drain does. */
function refilled(
  before: readonly PlanShard[],
  { nodes, replicas, rule }: Future,
): { readonly shards: readonly PlanShard[]; readonly bytes: number } {
  const counts = new Map(nodes.map(({ id }) => [id, 0]))
  const loadOf = ({ id, capacity }: PlacementNode): number => counts.get(id)! / capacity
  const fits = (holders: readonly NodeId[], id: NodeId): boolean =>
    holders.length < replicas &&
    counts.has(id) &&
    !holders.includes(id) &&
    rule?.conflict(holders, id) === undefined
  const place = (holders: NodeId[], id: NodeId): void => {
    holders.push(id)
    counts.set(id, counts.get(id)! + 1)
  }
  const shards = before.map((shard) => {
    const holders: NodeId[] = []
    for (const id of shard.nodes) if (fits(holders, id)) place(holders, id)
    return { ...shard, nodes: holders }
  })
  let bytes = 0
  for (const shard of shards.filter((each) => each.nodes.length < replicas)) {
    for (const { id } of nodes.toSorted((a, b) => loadOf(a) - loadOf(b))) {
      if (!fits(shard.nodes, id)) continue
      place(shard.nodes, id)
      bytes += shard.bytes
    }
  }
  return { shards, bytes }
}

function balanced(shards: readonly PlanShard[], { nodes, replicas, rule }: Future): BalancePlan {
  const slices = planWithSplits({
    shards,
    shares: new Map(ringShares(nodes, replicas, rule).map((share, at) => [nodes[at]!.id, share])),
    planMoves: (parts) => planSlices(parts, nodes, replicas, { rule }),
    maySplit: true,
    regroups: false,
    mayRegainNodes: false,
  })
  for (;;) {
    const step = slices.next()
    if (step.done === true) return step.value
  }
}
