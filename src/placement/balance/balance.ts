/**
 * Balances replica counts in a layout with as few moves as possible. Each pass has two phases:
 *
 * 1. `fill`: an underloaded node (typically a new one) receives replicas up to its target. They
 *    come from overloaded nodes first, which must shed some anyway, then from any node above its
 *    target. The node's points on the ring select the shards: those that start just before them.
 * 2. `shed`: a node that is still overloaded moves replicas to the next nodes on the ring.
 *
 * When a node joins, the only moves are to that node, and their number is about its target.
 */
import { partitionPoint } from '../../base/binary-search.ts'
import type { Sliced } from '../../base/sliced.ts'
import type { Layout } from './layout.ts'

/**
 * One pass does nearly all the work. Further passes correct small imbalances that shedding causes.
 */
const PASSES_MAX = 16
/** Cost of examining one shard's members, in `WorkBudget` steps. */
const STEPS_PER_MEMBER = 5

/**
 * Moves replicas until every node is balanced, or no move that the failure domains allow would
 * help.
 */
export function* balance(layout: Layout): Sliced<void> {
  // Every move brings the loads closer to their targets, so this converges. The bound is a
  // safeguard.
  for (let pass = 0; pass < PASSES_MAX; pass++) {
    if (!(yield* balanceOnce(layout))) return
  }
}

/** Returns whether anything moved. */
function* balanceOnce(layout: Layout): Sliced<boolean> {
  const before = layout.moves
  const seen = { marks: new Uint32Array(layout.starts.length), enumeration: 0 }
  for (const [node, tokens] of pointsOfUnderloaded(layout)) {
    yield* fill(layout, node, tokens, seen)
  }
  yield* shed(layout)
  return layout.moves > before
}

/** Ring points of each underloaded node, the emptiest node first. */
function pointsOfUnderloaded(layout: Layout): [node: number, tokens: number[]][] {
  const { pointNodes, pointTokens } = layout.ring
  const points = new Map<number, number[]>()
  for (let node = 0; node < layout.loads.length; node++) {
    if (layout.isUnderloaded(node)) points.set(node, [])
  }
  if (points.size === 0) return []
  for (let point = 0; point < pointNodes.length; point++) {
    points.get(pointNodes[point]!)?.push(pointTokens[point]!)
  }
  return [...points].sort(([a], [b]) => layout.pressure(a) - layout.pressure(b) || a - b)
}

/** Whether `donor` may give a replica to the node that is being filled. */
type Donor = (layout: Layout, donor: number, receiver: number) => boolean

const DONORS: readonly Donor[] = [
  (layout, donor) => layout.isOverloaded(donor),
  (layout, donor) => layout.isAboveTarget(donor),
  // Last resort, only while the receiver is underloaded: any donor that remains at least as loaded
  // after the move.
  (layout, donor, receiver) =>
    layout.isUnderloaded(receiver) && layout.pressure(donor, -1) >= layout.pressure(receiver, 1),
]

function* fill(
  layout: Layout,
  node: number,
  tokens: readonly number[],
  seen: SeenShards,
): Sliced<void> {
  for (const donates of DONORS) {
    for (const shard of shardsBefore(layout.starts, tokens, seen)) {
      if (!layout.hasCapacity(node)) return
      layout.effort.add(STEPS_PER_MEMBER)
      if (layout.effort.isSpent()) yield
      if (!layout.canReceive(shard, node)) continue
      const position = donorPosition(layout, shard, node, donates)
      if (position >= 0) layout.replace(shard, position, node)
    }
  }
}

/** Position of the most loaded member that may hand its replica to `node`; −1 if none. */
function donorPosition(layout: Layout, shard: number, node: number, donates: Donor): number {
  const members = layout.members[shard]!
  let best = -1
  for (let position = 0; position < members.length; position++) {
    const donor = members[position]!
    if (!donates(layout, donor, node)) continue
    if (best >= 0 && layout.pressure(members[best]!) >= layout.pressure(donor)) continue
    if (layout.domains.allows(members, position, node)) best = position
  }
  return best
}

/**
 * Marks the shards that an enumeration has yielded. Shared, so that all enumerations reuse one
 * array.
 */
interface SeenShards {
  readonly marks: Uint32Array
  enumeration: number
}

/**
 * Yields every shard once: first the shard just before each token, then the one before that, and so
 * on.
 */
function* shardsBefore(
  starts: readonly number[],
  tokens: readonly number[],
  seen: SeenShards,
): Generator<number, void> {
  const heads = tokens.map((token) => lastAtOrBefore(starts, token))
  const mark = ++seen.enumeration
  let given = 0
  for (let back = 0; given < starts.length; back++) {
    for (const head of heads) {
      const shard = (head - back + starts.length) % starts.length
      if (seen.marks[shard] === mark) continue
      seen.marks[shard] = mark
      given++
      yield shard
    }
  }
}

/**
 * Index of the last start at or below `token`. If there is none, the ring wraps around to the last
 * index.
 */
function lastAtOrBefore(starts: readonly number[], token: number): number {
  const next = partitionPoint(starts.length, (at) => starts[at]! <= token)
  return next === 0 ? starts.length - 1 : next - 1
}

function* shed(layout: Layout): Sliced<void> {
  for (let shard = 0; shard < layout.members.length; shard++) {
    const members = layout.members[shard]!
    for (let position = 0; position < members.length; position++) {
      layout.effort.add(1)
      if (layout.effort.isSpent()) yield
      if (!layout.isOverloaded(members[position]!)) continue
      const receiver = layout.firstWithCapacity(shard, position)
      if (receiver !== undefined) layout.replace(shard, position, receiver)
    }
  }
}
