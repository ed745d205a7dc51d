/**
 * Computes the replica placement and the intended leaders of a new cluster. The result must be
 * deterministic across releases, because replaying the placement log computes it again.
 */
import type { NodeId } from '../../base/ids.ts'
import { runToCompletion } from '../../base/sliced.ts'
import { balance } from './balance.ts'
import { copysetsOf } from './copysets.ts'
import type { DomainRule } from './domain-rule.ts'
import type { PlacementNode } from './failure-domains.ts'
import { Layout } from './layout.ts'
import { Ring } from '../map/ring.ts'

/**
 * Allowed deviation from a node's target, as a fraction. Rebalancing has a wider tolerance, so it
 * leaves this layout alone.
 */
const TOLERANCE = 0.02
/** Number of leader assignment passes. Each pass refines the leader counts of the previous one. */
const LEADER_PASSES = 4

/**
 * The nodes for each of the ranges that start at `starts`: `replicas` nodes per range (or all, if
 * there are fewer), with the intended leader first. The result does not depend on the order of
 * `nodes`.
 * @param starts range starts, ascending
 * @param rule the failure-domain rule, if it is enforced; it may permit fewer replicas
 */
export function initialPlacement(
  starts: readonly number[],
  nodes: readonly PlacementNode[],
  replicas: number,
  rule?: DomainRule,
): readonly (readonly NodeId[])[] {
  const ring = new Ring(nodes)
  const members = starts.map(() => [])
  const layout = new Layout(ring, starts, members, replicas, TOLERANCE, () => true, rule)
  const wanted = rule?.spread(nodes.map(({ id }) => id)) ?? Math.min(replicas, nodes.length)
  for (let shard = 0; shard < starts.length; shard++) {
    for (let count = 0; count < wanted; count++) layout.add(shard, layout.choose(shard)!)
  }
  runToCompletion(balance(layout))
  leadersFirst(layout)
  return layout.members.map((chosen) => chosen.map((node) => ring.nodes[node]!.id))
}

/**
 * Like `initialPlacement`, but with few distinct replica sets (copysets.ts). Adjacent ranges get
 * different sets, so that a parallel scan uses many nodes.
 */
export function initialCopysets(
  starts: readonly number[],
  nodes: readonly PlacementNode[],
  replicas: number,
  rule?: DomainRule,
): readonly (readonly NodeId[])[] {
  const ring = new Ring(nodes)
  const members = starts.map(() => [])
  const layout = new Layout(ring, starts, members, replicas, TOLERANCE, () => true, rule)
  const wanted = rule?.spread(nodes.map(({ id }) => id)) ?? Math.min(replicas, nodes.length)
  const placeable = Math.round(layout.targets.reduce((sum, target) => sum + target, 0))
  // Without the rule, the limits of the levels can contradict each other and must be relaxed.
  if (placeable !== wanted * starts.length) return initialPlacement(starts, nodes, replicas, rule)
  copysetsOf(layout.domains, layout.targets, starts.length)
    .flatMap((set) => Array.from({ length: set.shards }, (_, turn) => ({ set, turn })))
    .sort((a, b) => a.turn - b.turn)
    .forEach(({ set }, shard) => {
      for (const node of set.nodes) layout.add(shard, node)
    })
  leadersFirst(layout)
  return layout.members.map((chosen) => chosen.map((node) => ring.nodes[node]!.id))
}

/**
 * Moves to the front of each shard's members the node that leads the fewest shards relative to its
 * target. Ties go to the earlier member.
 */
function leadersFirst(layout: Layout): void {
  const led = new Int32Array(layout.targets.length)
  const share = (node: number) => led[node]! / layout.targets[node]!
  for (let pass = 0; pass < LEADER_PASSES; pass++) {
    for (const members of layout.members) {
      if (pass > 0) led[members[0]!]!--
      let least = 0
      for (let position = 1; position < members.length; position++) {
        if (share(members[position]!) < share(members[least]!)) least = position
      }
      const [leader] = members.splice(least, 1)
      members.unshift(leader!)
      led[leader!]!++
    }
  }
}
