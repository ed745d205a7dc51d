/**
 * Counts the shards that each pair of nodes shares. Two nodes that share one are _peers_, and a
 * node's number of peers is its _scatter width_. Nodes are indexes below the count given at
 * construction.
 */
export class PeerCounts {
  private readonly nodes: number
  /** Shared shards by pair; pairs that share none are absent. */
  private readonly shared = new Map<number, number>()

  constructor(nodes: number) {
    this.nodes = nodes
  }

  /** The average number of peers per node. */
  get scatterWidth(): number {
    return (2 * this.shared.size) / Math.max(1, this.nodes)
  }

  arePeers(a: number, b: number): boolean {
    return this.shared.has(this.pairOf(a, b))
  }

  addShard(members: readonly number[]): void {
    for (let first = 1; first < members.length; first++) {
      for (let second = 0; second < first; second++) {
        this.change(members[first]!, members[second]!, 1)
      }
    }
  }

  /** Records that `node` replaces the member at `position`; −1 = it joins all members. */
  replace(members: readonly number[], position: number, node: number): void {
    members.forEach((other, at) => {
      if (at === position) return
      if (position >= 0) this.change(other, members[position]!, -1)
      this.change(other, node, 1)
    })
  }

  /**
   * How much `replace` would scatter the layout; negative if it would concentrate it. A pair costs
   * more for its first shard than for any later one. Unlike the number of pairs, this measure also
   * rewards the moves that lead up to separating a pair.
   */
  costOfReplacing(members: readonly number[], position: number, node: number): number {
    let cost = 0
    for (let at = 0; at < members.length; at++) {
      if (at === position) continue
      const other = members[at]!
      cost += costOfNext(this.count(other, node))
      if (position >= 0) cost -= costOfNext(this.count(other, members[position]!) - 1)
    }
    return cost
  }

  private count(a: number, b: number): number {
    return this.shared.get(this.pairOf(a, b)) ?? 0
  }

  private change(a: number, b: number, by: number): void {
    const count = this.count(a, b) + by
    if (count === 0) this.shared.delete(this.pairOf(a, b))
    else this.shared.set(this.pairOf(a, b), count)
  }

  private pairOf(a: number, b: number): number {
    return a < b ? a * this.nodes + b : b * this.nodes + a
  }
}

/** The cost of one more shard for a pair that shares `shared`. */
function costOfNext(shared: number): number {
  return 1 / (shared + 1)
}
