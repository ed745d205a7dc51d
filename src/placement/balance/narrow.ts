/**
 * Extends a rebalancing plan with the moves that bring the scatter width within its bound. It tries
 * layouts that keep fewer and fewer of the present replica sets (regroup.ts), and takes the first
 * that is narrow enough. If that needs more moves than one plan may have, the plan takes a step
 * toward the copysets of a new cluster. Those depend only on the nodes, so later plans continue it.
 */
import type { Sliced } from '../../base/sliced.ts'
import type { Layout } from './layout.ts'
import { regrouped, regroupedAnew } from './regroup.ts'

/** If the bound is out of reach, regrouping must lower the scatter width to this fraction. */
const WORTH_REGROUPING = 0.75
/** Maximum number of times that the search gives up some of the present replica sets. */
const ATTEMPTS_MAX = 6
/** Fraction of its target by which a partial plan may change a node's replica count. */
const STEP_TOLERANCE = 0.05
/** Sizes are rounded to this unit, so that small changes do not change the plan. */
const SIZE_UNIT_BYTES = 64 * 2 ** 20

/** The nodes of each shard. */
type Members = readonly (readonly number[])[]

export interface NarrowingGoal {
  /** The members before the plan. */
  readonly original: Members
  /** In bytes: each shard's size, the space that its copy needs, and each node's free space. */
  readonly sizes: readonly number[]
  readonly needs: readonly number[]
  readonly free: readonly number[]
  readonly scatterWidth: number
  readonly movesMax: number
  /** Balances a layout with these members, and counts its peers. */
  readonly balanced: (members: number[][]) => Sliced<Layout>
}

/** The members after the plan; those of the balanced `layout` if regrouping is of no use. */
export function* narrowed(layout: Layout, goal: NarrowingGoal): Sliced<Members> {
  const { original, scatterWidth: bound, movesMax, balanced } = goal
  const sizes = goal.sizes.map((bytes) => Math.round(bytes / SIZE_UNIT_BYTES))
  const widthOf = ({ peers }: Layout): number => peers!.scatterWidth
  const step = Math.ceil(bound / ATTEMPTS_MAX)
  let best = layout
  for (let kept = bound; widthOf(best) > bound && kept > -step; kept -= step) {
    const attempt = yield* balanced(yield* regrouped(layout, sizes, kept))
    if (widthOf(attempt) < widthOf(best)) best = attempt
  }
  if (best === layout || widthOf(best) > Math.max(bound, widthOf(layout) * WORTH_REGROUPING)) {
    return layout.members
  }
  let members: Members = best.members
  if (movesBetween(original, members) > movesMax) {
    const target = yield* regroupedAnew(layout, sizes)
    members = yield* stepToward(target, layout, movesMax - movesBetween(original, layout.members))
  }
  return isReachable(members, layout, goal) ? members : layout.members
}

function movesBetween(before: Members, after: Members): number {
  return after.reduce((sum, nodes, shard) => sum + without(nodes, before[shard]!).length, 0)
}

function without(nodes: readonly number[], others: readonly number[]): number[] {
  return nodes.filter((node) => !others.includes(node))
}

/** Gives shards their target members within `moves`, while the replica counts stay about equal. */
function* stepToward(target: Members, layout: Layout, moves: number): Sliced<Members> {
  const members: (readonly number[])[] = [...layout.members]
  const changes = new Int32Array(layout.loads.length)
  const mayChange = (by: number) => (node: number) =>
    (changes[node]! + by) * by <= Math.max(1, layout.targets[node]! * STEP_TOLERANCE)
  for (let [left, before] = [moves, Infinity]; left < before;) {
    before = left
    for (const [shard, nodes] of target.entries()) {
      layout.effort.add(10 * nodes.length)
      if (layout.effort.isSpent()) yield
      const [gained, lost] = [without(nodes, members[shard]!), without(members[shard]!, nodes)]
      if (gained.length > left || !gained.every(mayChange(1)) || !lost.every(mayChange(-1)))
        continue
      for (const node of gained) changes[node]!++
      for (const node of lost) changes[node]!--
      members[shard] = nodes
      left -= gained.length
    }
  }
  return members
}

/**
 * Whether every node that gains replicas accepts them, and has the space for its net gain and for
 * the largest one besides, which may arrive before another has left.
 */
function isReachable(members: Members, layout: Layout, goal: NarrowingGoal): boolean {
  const { original, needs, free } = goal
  const gained = new Float64Array(free.length)
  const largest = new Float64Array(free.length).fill(-1)
  members.forEach((after, shard) => {
    const size = needs[shard]!
    for (const node of without(original[shard]!, after)) gained[node]! -= size
    for (const node of without(after, original[shard]!)) {
      gained[node]! += size
      largest[node] = Math.max(largest[node]!, size)
    }
  })
  return largest.every((size, node) => {
    const needed = size + Math.max(0, gained[node]!)
    return size < 0 || (layout.acceptsReplicas(node) && needed <= free[node]!)
  })
}
