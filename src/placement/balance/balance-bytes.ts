/**
 * Balances data size across nodes, after balance.ts has balanced replica counts. A node above its
 * share moves a replica to a node below its share, or swaps a large replica for a small one, so
 * that replica counts stay balanced. Small absolute differences are ignored: a few mebibytes do not
 * justify a move, however uneven the ratio.
 */
import type { Sliced } from '../../base/sliced.ts'
import type { Layout } from './layout.ts'
import type { PeerCounts } from './peer-counts.ts'

/** A node counts as balanced while it exceeds its share by less than this many bytes. */
export const WORTH_MOVING_BYTES = 256 * 1024 * 1024
/** Largest fraction of the imbalance between two nodes that one move may transfer. */
const USEFUL_SHARE = 0.75
/** Maximum number of the receiver's replicas that are considered for a swap. */
const PARTNERS_MAX = 64
/** Number of the emptiest nodes that are considered as receivers besides the peers of peers. */
const EMPTIEST_MAX = 8

/** @param sizes replica size of each shard in bytes, in layout order */
export function* balanceBytes(
  layout: Layout,
  sizes: readonly number[],
  tolerance: number,
): Sliced<void> {
  const nodeBytes = new Float64Array(layout.loads.length)
  let total = 0
  layout.members.forEach((members, shard) => {
    for (const node of members) nodeBytes[node]! += sizes[shard]!
    total += members.length * sizes[shard]!
  })
  const replicas = layout.targets.reduce((sum, target) => sum + target, 0)
  const shares = layout.targets.map((target) => (total * target) / Math.max(replicas, 1e-9))
  const exchange = new ByteExchange(layout, sizes, nodeBytes, shares)
  // Every move reduces the imbalance of two nodes, so the loop terminates. It runs until a pass
  // moves nothing, so that planning again on the result yields an empty plan.
  let moves: number
  do {
    moves = layout.moves
    const overloaded = exchange.overloaded(tolerance)
    if (overloaded.length === 0) return
    yield
    exchange.listShards()
    yield
    for (const node of overloaded) yield* exchange.offload(node)
  } while (layout.moves > moves)
}

class ByteExchange {
  private readonly layout: Layout
  private readonly sizes: readonly number[]
  private readonly nodeBytes: Float64Array
  private readonly shares: Float64Array
  /** Each node's shards in ring order, as of the start of the pass. */
  private shardsOf: number[][] = []

  constructor(
    layout: Layout,
    sizes: readonly number[],
    nodeBytes: Float64Array,
    shares: Float64Array,
  ) {
    this.layout = layout
    this.sizes = sizes
    this.nodeBytes = nodeBytes
    this.shares = shares
  }

  /** Nodes that exceed their share by more than the tolerance, most overloaded first. */
  overloaded(tolerance: number): number[] {
    return Array.from(this.nodeBytes.keys())
      .filter((node) => {
        return this.excess(node) > Math.max(this.shares[node]! * tolerance, WORTH_MOVING_BYTES)
      })
      .sort((a, b) => this.excess(b) - this.excess(a) || a - b)
  }

  listShards(): void {
    this.shardsOf = Array.from(this.layout.loads, () => [])
    this.layout.members.forEach((members, shard) => {
      for (const node of members) this.shardsOf[node]!.push(shard)
    })
  }

  /** Moves replicas off `node` until it is at its share or no move helps. */
  *offload(node: number): Sliced<void> {
    const { sizes, layout } = this
    const own = [...this.shardsOf[node]!].sort((a, b) => sizes[b]! - sizes[a]! || a - b)
    const underloaded = Array.from(this.nodeBytes.keys())
      .filter((other) => this.excess(other) < 0)
      .sort((a, b) => this.excess(a) - this.excess(b) || a - b)
    if (layout.peers !== undefined) yield* this.offloadToPeers(node, own, underloaded, layout.peers)
    for (const shard of own) {
      for (const receiver of underloaded) {
        if (this.excess(node) <= 0) return
        layout.effort.add(PARTNERS_MAX)
        if (layout.effort.isSpent()) yield
        if (this.tryMove(shard, node, receiver)) break
      }
    }
  }

  /** Tries the moves in the order of the new peers that they create, fewest first. */
  private *offloadToPeers(
    node: number,
    own: readonly number[],
    underloaded: readonly number[],
    peers: PeerCounts,
  ): Sliced<void> {
    const { layout } = this
    const near = new Set(own.flatMap((shard) => layout.members[shard]!))
    const receivers = underloaded.filter((other, rank) => {
      return rank < EMPTIEST_MAX || [...near].some((peer) => peers.arePeers(peer, other))
    })
    while (this.excess(node) > 0) {
      const options: { shard: number; receiver: number; cost: number }[] = []
      for (const shard of own) {
        layout.effort.add(PARTNERS_MAX * receivers.length)
        if (layout.effort.isSpent()) yield
        for (const receiver of receivers) {
          if (this.excess(receiver) >= 0 || !this.fits(shard, node, receiver)) continue
          options.push({ shard, receiver, cost: this.scatterCost(shard, node, receiver) })
        }
      }
      options.sort((a, b) => a.cost - b.cost)
      if (!options.some(({ shard, receiver }) => this.tryMove(shard, node, receiver))) return
    }
  }

  private scatterCost(shard: number, from: number, to: number): number {
    const members = this.layout.members[shard]!
    return this.layout.peers?.costOfReplacing(members, members.indexOf(from), to) ?? 0
  }

  /** Bytes by which the node exceeds its share; negative if it is below. */
  private excess(node: number): number {
    return this.nodeBytes[node]! - this.shares[node]!
  }

  /**
   * Tries to move the shard's replica from `node` to `receiver`, possibly in exchange for a smaller
   * one. Returns whether it moved.
   */
  private tryMove(shard: number, node: number, receiver: number): boolean {
    const size = this.sizes[shard]!
    // A move must clearly reduce the imbalance between the two nodes.
    const gap = (this.excess(node) - this.excess(receiver)) * USEFUL_SHARE
    if (!this.fits(shard, node, receiver)) return false
    const { layout } = this
    if (size <= gap && layout.staysInBalance(node, -1) && layout.staysInBalance(receiver, 1)) {
      this.move(shard, node, receiver)
      return true
    }
    const [partner] = this.shardsOf[receiver]!.slice(0, PARTNERS_MAX)
      .filter((other) => {
        const difference = size - this.sizes[other]!
        return difference > 0 && difference <= gap && this.fits(other, receiver, node)
      })
      .sort((a, b) => this.scatterCost(a, receiver, node) - this.scatterCost(b, receiver, node))
    if (partner === undefined) return false
    this.move(shard, node, receiver)
    this.move(partner, receiver, node)
    return true
  }

  private fits(shard: number, from: number, to: number): boolean {
    const members = this.layout.members[shard]!
    const position = members.indexOf(from)
    if (position < 0 || !this.layout.canReceive(shard, to)) return false
    return this.layout.domains.allows(members, position, to)
  }

  private move(shard: number, from: number, to: number): void {
    const size = this.sizes[shard]!
    this.layout.replace(shard, this.layout.members[shard]!.indexOf(from), to)
    this.nodeBytes[from]! -= size
    this.nodeBytes[to]! += size
  }
}
