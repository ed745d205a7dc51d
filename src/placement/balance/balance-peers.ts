/**
 * Balances replica counts like balance.ts, and with as few moves, but chooses the moves that create
 * the fewest new peers (peer-counts.ts). A new node thus takes many replicas from few replica sets,
 * and nodes that join together take over whole shards. balance.ts finishes whatever is left.
 */
import type { Sliced } from '../../base/sliced.ts'
import type { Layout } from './layout.ts'
import type { PeerCounts } from './peer-counts.ts'

/** Number of donors whose best shard a search of all shards keeps as a candidate. */
const DONORS_MAX = 32
/** Number of candidates beyond which the shards of a receiver's new peers are not added. */
const CANDIDATES_MAX = 512
/** Cost of rating one move, in `WorkBudget` steps. */
const STEPS_PER_RATING = 20

interface Choice {
  readonly shard: number
  readonly position: number
  readonly node: number
  readonly cost: number
}

export function* balanceAmongPeers(layout: Layout, peers: PeerCounts): Sliced<void> {
  const nodes = Array.from(layout.loads.keys())
  const receivers = nodes
    .filter((node) => layout.isUnderloaded(node))
    .sort((a, b) => layout.pressure(a) - layout.pressure(b) || a - b)
  if (receivers.length === 0 && !nodes.some((node) => layout.isOverloaded(node))) return
  const shardsOf = nodes.map(() => new Set<number>())
  for (const [shard, members] of layout.members.entries()) {
    for (const node of members) shardsOf[node]!.add(shard)
    layout.effort.add(STEPS_PER_RATING * members.length)
    if (layout.effort.isSpent()) yield
  }
  const balancer = new PeerBalancer(layout, peers, shardsOf, receivers)
  for (const node of receivers) yield* balancer.fill(node)
  for (const node of nodes) yield* balancer.shed(node)
}

class PeerBalancer {
  private readonly layout: Layout
  private readonly peers: PeerCounts
  private readonly shardsOf: Set<number>[]
  /**
   * The replicas that the receivers lack, minus those that overloaded nodes must give away. Only so
   * many can come from other nodes without causing further moves.
   */
  private slack = 0

  constructor(
    layout: Layout,
    peers: PeerCounts,
    shardsOf: Set<number>[],
    receivers: readonly number[],
  ) {
    this.layout = layout
    this.peers = peers
    this.shardsOf = shardsOf
    for (const node of layout.loads.keys()) this.slack -= layout.overload(node)
    for (const node of receivers) {
      this.slack += Math.floor(layout.targets[node]!) - layout.loads[node]!
    }
  }

  /** Gives the node replicas up to its target. */
  *fill(node: number): Sliced<void> {
    const { layout } = this
    let candidates = new Set<number>()
    while (layout.hasCapacity(node)) {
      let best = yield* this.bestOffer(candidates, node)
      if (best === undefined) {
        candidates = yield* this.search(node)
        best = yield* this.bestOffer(candidates, node)
        if (best === undefined) return
      }
      const members = layout.members[best.shard]!
      if (!layout.isOverloaded(members[best.position]!)) this.slack--
      for (const peer of members) {
        if (candidates.size >= CANDIDATES_MAX || this.peers.arePeers(peer, node)) continue
        for (const shard of this.shardsOf[peer]!) candidates.add(shard)
      }
      this.move(best)
    }
  }

  /** Moves replicas off the node until it is no longer overloaded. */
  *shed(donor: number): Sliced<void> {
    const { layout, peers } = this
    while (layout.isOverloaded(donor)) {
      const open = Array.from(layout.loads.keys())
        .filter((node) => layout.loads[node]! < layout.targets[node]!)
        .sort((a, b) => layout.pressure(a) - layout.pressure(b) || a - b)
      let best: Choice | undefined
      const rated = new Set<string>()
      for (const shard of this.shardsOf[donor]!) {
        const members = layout.members[shard]!
        const set = members.toSorted((a, b) => a - b).join()
        if (rated.has(set) || rated.size === DONORS_MAX) continue
        rated.add(set)
        const position = members.indexOf(donor)
        for (const node of open) {
          if (!this.allows(shard, position, node)) continue
          const cost = peers.costOfReplacing(members, position, node)
          if (best === undefined || cost < best.cost) best = { shard, position, node, cost }
        }
        layout.effort.add(STEPS_PER_RATING * open.length)
        if (layout.effort.isSpent()) yield
      }
      if (best === undefined) return
      this.move(best)
    }
  }

  /** Searches all shards for the cheapest ones to move to `node`, one per donor. */
  private *search(node: number): Sliced<Set<number>> {
    const { layout } = this
    const byDonor = new Map<number, Choice>()
    for (let shard = 0; shard < layout.members.length; shard++) {
      const choice = this.offer(shard, node)
      if (layout.effort.isSpent()) yield
      if (choice === undefined) continue
      const donor = layout.members[shard]![choice.position]!
      if (choice.cost < (byDonor.get(donor)?.cost ?? Infinity)) byDonor.set(donor, choice)
    }
    const best = [...byDonor.values()].sort((a, b) => a.cost - b.cost).slice(0, DONORS_MAX)
    return new Set(best.map(({ shard }) => shard))
  }

  private *bestOffer(shards: Iterable<number>, node: number): Sliced<Choice | undefined> {
    let best: Choice | undefined
    for (const shard of shards) {
      const choice = this.offer(shard, node)
      if (this.layout.effort.isSpent()) yield
      if (choice !== undefined && choice.cost < (best?.cost ?? Infinity)) best = choice
    }
    return best
  }

  /** The cheapest way to give `node` a replica of the shard; undefined if there is none. */
  private offer(shard: number, node: number): Choice | undefined {
    const { layout } = this
    const members = layout.members[shard]!
    let best: Choice | undefined
    layout.effort.add(STEPS_PER_RATING * members.length)
    for (let position = 0; position < members.length; position++) {
      const donor = members[position]!
      if (!this.mayDonate(donor) || !this.allows(shard, position, node)) continue
      // Between equal moves, the fuller donor wins.
      const cost =
        this.peers.costOfReplacing(members, position, node) - layout.pressure(donor) / 1000
      if (best === undefined || cost < best.cost) best = { shard, position, node, cost }
    }
    return best
  }

  private mayDonate(node: number): boolean {
    const { layout } = this
    return layout.isOverloaded(node) || (this.slack > 0 && layout.isAboveTarget(node))
  }

  private allows(shard: number, position: number, node: number): boolean {
    const { layout } = this
    return (
      layout.canReceive(shard, node) &&
      layout.domains.allows(layout.members[shard]!, position, node)
    )
  }

  private move({ shard, position, node }: Choice): void {
    this.shardsOf[this.layout.members[shard]![position]!]!.delete(shard)
    this.shardsOf[node]!.add(shard)
    this.layout.replace(shard, position, node)
  }
}
