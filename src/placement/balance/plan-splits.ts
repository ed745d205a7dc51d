/**
 * Rebalances a cluster whose shards are too few to be divided evenly. It cuts the shards into parts
 * of about equal width, and plans the moves of those parts (plan.ts). Since the splits come first,
 * a new node receives its share and nothing else moves. The parts are as wide as evenness allows,
 * because shards never merge.
 */
import { shardId, TOKEN_END, type NodeId } from '../../base/ids.ts'
import type { Sliced } from '../../base/sliced.ts'
import type { TaskMove } from '../state/task.ts'
import { WORTH_MOVING_BYTES } from './balance-bytes.ts'
import type { PlanShard, ReplicaMove } from './plan.ts'
import { EVEN_WITHIN, roundingError } from './shard-count.ts'

/** With this many replicas on an average node, moving whole shards is precise enough. */
const ENOUGH_REPLICAS = 16
/** The most replicas on an average node after the splits. */
const REPLICAS_MAX = 32
/** Maximum number of ways to cut the shards for which moves are planned. */
const ATTEMPTS_MAX = 6
/** If evenness is out of reach, splits must lower the deviation to this fraction. */
const WORTH_SPLITTING = 2 / 3

export interface PlannedMove extends TaskMove {
  readonly from: NodeId
  /** The fraction of `shard` that moves; undefined = all of it. */
  readonly fraction?: number
}

export interface BalancePlan {
  /** The tokens at which shards split before anything moves, ascending. */
  readonly splits: readonly number[]
  readonly moves: readonly PlannedMove[]
}

export interface SplitPlanInput {
  /** All shards, in ring order. */
  readonly shards: readonly PlanShard[]
  /** The fraction of the ring that each node should hold. */
  readonly shares: ReadonlyMap<NodeId, number>
  readonly maySplit: boolean
  /** Whether moves may serve to reduce the peers per node, even if they even out nothing. */
  readonly regroups: boolean
  /** Whether a drained node may return, so that only new nodes justify splits. */
  readonly mayRegainNodes: boolean
  readonly planMoves: (shards: readonly PlanShard[]) => Sliced<readonly ReplicaMove[]>
}

/** A shard, or a part of one. */
interface Part extends PlanShard {
  readonly whole: PlanShard
  /** The number of tokens in the part, and the number of parts of its shard. */
  readonly width: number
  readonly parts: number
}

export const NO_PLAN: BalancePlan = { splits: [], moves: [] }

export function* planWithSplits(input: SplitPlanInput): Sliced<BalancePlan> {
  const { shards, shares, planMoves } = input
  let best: BalancePlan = { splits: [], moves: yield* planMoves(shards) }
  if (shards.length * meanOf(shares) >= ENOUGH_REPLICAS) return best
  const wholes = cut(shards, TOKEN_END)
  const [before, after] = [deviation(wholes, [], shares), deviation(wholes, best.moves, shares)]
  const least = Math.min(after.tokens, after.bytes)
  if (least <= EVEN_WITHIN && input.regroups) return best
  // One replica set has split before the others. Equal replica counts would unbalance the data.
  if (before.tokens <= EVEN_WITHIN && after.bytes >= before.bytes) return NO_PLAN
  if (!input.maySplit || Math.min(least, before.tokens) <= EVEN_WITHIN) return best
  // Without a new node, as in a cluster that shrinks step by step, only much data justifies splits.
  const holders = new Set(shards.flatMap(({ nodes }) => nodes))
  const nodeBytes = shards.reduce((sum, { bytes }) => sum + bytes, 0) * meanOf(shares)
  const isWorthIt = !input.mayRegainNodes && nodeBytes * least >= WORTH_MOVING_BYTES
  if (holders.size === shares.size && !isWorthIt) return best
  let bound = Math.max(EVEN_WITHIN, least * WORTH_SPLITTING)
  for (const width of yield* partWidths(wholes, shares)) {
    // Parts have no shard ids yet, so they are numbered while their moves are planned.
    const parts = cut(shards, width).map((part, index) => ({ ...part, shard: shardId(index + 1) }))
    const moves = yield* planMoves(parts)
    const { tokens } = deviation(parts, moves, shares)
    if (tokens > bound) continue
    best = planOf(parts, moves)
    if (tokens <= EVEN_WITHIN) break
    bound = tokens * WORTH_SPLITTING
  }
  return best
}

/** The widths of parts that are worth planning for, widest first. */
function* partWidths(wholes: readonly Part[], shares: SplitPlanInput['shares']): Sliced<number[]> {
  const widest = wholes.reduce((most, { width }) => Math.max(most, width), 0)
  const [fractions, mean] = [[...shares.values()], meanOf(shares)]
  const even: number[] = []
  let closest = { widths: even, error: Infinity }
  for (let divisor = 2; even.length < ATTEMPTS_MAX; divisor++) {
    const width = widest / divisor
    const count = wholes.reduce((sum, whole) => sum + partsOf(whole.width, width), 0)
    if (count * mean > REPLICAS_MAX) break
    const error = roundingError(fractions, count)
    if (error <= EVEN_WITHIN) even.push(width)
    else if (error < closest.error) closest = { widths: [width], error }
    yield
  }
  return even.length > 0 ? even : closest.widths
}

/** Cuts each shard into equal parts of about `partWidth` tokens. */
function cut(shards: readonly PlanShard[], partWidth: number): Part[] {
  return shards.flatMap((whole, at) => {
    const width = (shards[at + 1]?.start ?? TOKEN_END) - whole.start
    const parts = partsOf(width, partWidth)
    const { bytes, copyBytes = bytes } = whole
    const sizes = { width: width / parts, bytes: bytes / parts, copyBytes: copyBytes / parts }
    return Array.from({ length: parts }, (_, index) => {
      const start = whole.start + Math.floor((index * width) / parts)
      return { ...whole, ...sizes, whole, parts, start }
    })
  })
}

function partsOf(width: number, partWidth: number): number {
  return Math.max(1, Math.round(width / partWidth))
}

function planOf(parts: readonly Part[], moves: readonly ReplicaMove[]): BalancePlan {
  return {
    splits: parts.filter(({ start, whole }) => start !== whole.start).map(({ start }) => start),
    moves: moves.map(({ shard, from, to }) => {
      const { whole, start, width, parts: count } = parts[shard - 1]!
      const part = count === 1 ? {} : { token: start + Math.floor(width / 2), fraction: 1 / count }
      return { shard: whole.shard, from, to, ...part }
    }),
  }
}

/**
 * The most by which a node misses its share after the moves, as a fraction. Keys are hashed, so
 * tokens predict the data; bytes show it, but are unknown for a while after a split.
 */
function deviation(
  parts: readonly Part[],
  moves: readonly ReplicaMove[],
  shares: SplitPlanInput['shares'],
): { readonly tokens: number; readonly bytes: number } {
  const byId = new Map(parts.map((part) => [part.shard, part]))
  const of = (size: 'width' | 'bytes'): number => {
    const total = parts.reduce((sum, part) => sum + part[size], 0)
    if (total === 0) return Infinity
    const held = new Map<NodeId, number>()
    const add = (node: NodeId, amount: number) => held.set(node, (held.get(node) ?? 0) + amount)
    for (const part of parts) for (const node of part.nodes) add(node, part[size])
    for (const { shard, from, to } of moves) {
      add(from, -byId.get(shard)![size])
      add(to, byId.get(shard)![size])
    }
    const misses = [...shares].map(([node, share]) => (held.get(node) ?? 0) / total / share - 1)
    return Math.max(...misses.map(Math.abs))
  }
  return { tokens: of('width'), bytes: of('bytes') }
}

function meanOf(shares: SplitPlanInput['shares']): number {
  return [...shares.values()].reduce((sum, share) => sum + share, 0) / shares.size
}
