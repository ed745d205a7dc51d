/**
 * Moves shards into few replica sets, to lower the scatter width of an existing cluster. The sets
 * that have the most shards stay. The other shards are assigned to new copysets (copysets.ts),
 * preferably to one in which they already have replicas. Every node keeps its replica count.
 */
import { addTo } from '../../base/maps.ts'
import type { Sliced } from '../../base/sliced.ts'
import { copysetsOf, type Copyset } from './copysets.ts'
import type { Layout } from './layout.ts'
import { PeerCounts } from './peer-counts.ts'

/** Fraction of an average node's bytes by which a new copyset may exceed its share. */
const BYTES_TOLERANCE = 0.03
/** Cost of processing one shard, in `WorkBudget` steps. */
const STEPS_PER_SHARD = 100

/** A copyset that is being filled. */
interface Bin {
  readonly nodes: readonly number[]
  /** The shards that it still lacks, and the bytes that remain of its share. */
  shards: number
  bytes: number
}

/**
 * The new members of every shard.
 * @param sizes replica size of each shard in any unit, in layout order
 * @param keptPeers the most peers that a node may have through the replica sets that stay
 */
export function* regrouped(
  layout: Layout,
  sizes: readonly number[],
  keptPeers: number,
): Sliced<number[][]> {
  const members = layout.members.map((nodes) => [...nodes])
  const moving = yield* shardsToMove(layout, keptPeers)
  // These counts come from valid replica sets, so they respect the limits of the domains.
  const counts = new Int32Array(layout.loads.length)
  for (const shard of moving) for (const node of members[shard]!) counts[node]!++
  yield
  const sets = copysetsOf(layout.domains, counts, moving.length)
  for (const [shard, nodes] of yield* assign(layout, sizes, moving, sets)) {
    members[shard] = [...nodes]
  }
  return members
}

/** The members of every shard in the copysets that a new cluster of these nodes would have. */
export function* regroupedAnew(layout: Layout, sizes: readonly number[]): Sliced<number[][]> {
  const shards = [...layout.members.keys()]
  const sets = copysetsOf(layout.domains, layout.targets, shards.length)
  const assigned = yield* assign(layout, sizes, shards, sets)
  return shards.map((shard) => [...assigned.get(shard)!])
}

function* shardsToMove(layout: Layout, keptPeers: number): Sliced<number[]> {
  const bySet = new Map<string, number[]>()
  for (const [shard, members] of layout.members.entries()) {
    const set = members.toSorted((a, b) => a - b).join()
    addTo(bySet, set, shard)
    yield* spend(layout, STEPS_PER_SHARD)
  }
  const kept = new PeerCounts(layout.loads.length)
  const widths = new Int32Array(layout.loads.length)
  const moving: number[] = []
  for (const shards of [...bySet.values()].sort((a, b) => b.length - a.length)) {
    const members = layout.members[shards[0]!]!
    const after = members.map((node) => {
      const strangers = members.filter((other) => other !== node && !kept.arePeers(node, other))
      return widths[node]! + strangers.length
    })
    if (Math.max(...after) <= keptPeers) {
      members.forEach((node, at) => (widths[node] = after[at]!))
      kept.addShard(members)
    } else for (const shard of shards) moving.push(shard)
    yield* spend(layout, STEPS_PER_SHARD)
  }
  return moving
}

/**
 * A shard that is already on one of the sets stays there. Of the others, the largest go first, so
 * that the small ones can even out the bytes.
 */
function* assign(
  layout: Layout,
  sizes: readonly number[],
  shards: readonly number[],
  sets: readonly Copyset[],
): Sliced<Map<number, readonly number[]>> {
  let bytesLeft = shards.reduce((sum, shard) => sum + sizes[shard]!, 0)
  const bins = sets.map((set): Bin => ({ ...set, bytes: (bytesLeft * set.shards) / shards.length }))
  const binsOf = Array.from(layout.loads, (): Bin[] => [])
  for (const bin of bins) for (const node of bin.nodes) binsOf[node]!.push(bin)
  const total = layout.members.reduce((sum, { length }, shard) => sum + length * sizes[shard]!, 0)
  const tolerance = (total / layout.loads.length) * BYTES_TOLERANCE
  const assigned = new Map<number, readonly number[]>()
  const put = (shard: number, bin: Bin): void => {
    bin.shards--
    bin.bytes -= sizes[shard]!
    bytesLeft -= sizes[shard]!
    assigned.set(shard, bin.nodes)
  }
  for (const shard of shards) {
    const members = layout.members[shard]!
    const own = binsOf[members[0]!]!.find((bin) => {
      return bin.shards > 0 && bin.nodes.every((node) => members.includes(node))
    })
    if (own !== undefined) put(shard, own)
    yield* spend(layout, STEPS_PER_SHARD)
  }
  const others = shards.filter((shard) => !assigned.has(shard))
  for (const shard of others.sort((a, b) => sizes[b]! - sizes[a]! || a - b)) {
    const [members, size] = [layout.members[shard]!, sizes[shard]!]
    const meanOfRest = (bytesLeft - size) / Math.max(1, shards.length - assigned.size - 1)
    const spare = (bin: Bin): number => bin.bytes - size - (bin.shards - 1) * meanOfRest
    const overlap = (bin: Bin): number => bin.nodes.filter((node) => members.includes(node)).length
    let open = members
      .flatMap((node) => binsOf[node]!)
      .filter((bin) => bin.shards > 0 && spare(bin) >= -tolerance)
    if (open.length === 0) {
      open = bins.filter((bin) => bin.shards > 0)
      open = [open.reduce((best, bin) => (spare(bin) > spare(best) ? bin : best))]
      layout.effort.add(bins.length)
    }
    put(shard, open.sort((a, b) => overlap(b) - overlap(a) || b.shards - a.shards)[0]!)
    yield* spend(layout, STEPS_PER_SHARD)
  }
  return assigned
}

function* spend({ effort }: Layout, steps: number): Sliced<void> {
  effort.add(steps)
  if (effort.isSpent()) yield
}
