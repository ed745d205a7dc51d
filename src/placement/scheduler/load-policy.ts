/**
 * The policy for load. Each round tries its remedies from cheap to permanent: it moves leaders, by
 * replica set (leader-gathering.ts) or else singly, and considers a split (load-splits.ts) only for
 * a node that stays short of CPU and has no leader to give away.
 */
import type { ShardId } from '../../base/ids.ts'
import { replicaOn } from '../../shard/descriptor.ts'
import { GatheringRound } from './leader-gathering.ts'
import type { LedShard } from './leader-loads.ts'
import { LeaderRound, type LeaderMove, type LeadersInput } from './leader-round.ts'
import { LoadHistory } from './load-history.ts'
import { splitVerdict, type Verdict } from './load-splits.ts'
import type { ReplicaSetIndex } from './replica-set-index.ts'

export class LoadPolicy {
  readonly history = new LoadHistory()
  /** The last round's verdicts, for the split checker: one for each node that found no relief. */
  readonly verdicts = new Map<ShardId, Verdict & LedShard>()

  /** Returns the transfers to request. Without `index`, all leaders are kept spread. */
  round(input: LeadersInput, nowMs: number, index?: ReplicaSetIndex): readonly LeaderMove[] {
    const { history, verdicts } = this
    const round = new LeaderRound(input)
    history.record(round, nowMs)
    const sets = index && new GatheringRound(round, index, history)
    evictLeaders(round, sets)
    sets?.plan()
    spreadLeaders(round, sets)
    verdicts.clear()
    for (const node of history.short) {
      const [busiest] = round.loads.largestFirst(node)
      if (round.relieved.has(node) || busiest === undefined) history.relieved(node, 'transfer')
      else {
        const verdict = splitVerdict(round, busiest, history.isSplitDue(node))
        if (!('token' in verdict)) history.splitWouldNotHelp(node)
        verdicts.set(busiest.shard, { ...verdict, ...busiest })
      }
    }
    return round.moves
  }

  splitStarted({ shard, leader }: LedShard): void {
    this.verdicts.delete(shard)
    this.history.relieved(leader, 'split')
  }
}

/** Moves leaders off broken replicas, and off nodes that are draining or should not lead. */
function evictLeaders(round: LeaderRound, sets: GatheringRound | undefined): void {
  const { shards, hosts, observations } = round.input
  const evict = (shard: LedShard): void => {
    const candidates = round.candidates(shard)
    const home = sets?.homeOf(shard)
    const to =
      candidates.find((node) => node === home) ?? round.loads.leastLoaded(candidates, shard.load)
    if (to !== undefined) round.move(shard, to, 'evict')
  }
  for (const [shard, broken] of observations.broken) {
    const [led, descriptor] = [round.ledShard(shard), shards.byShard(shard)]
    const place = led && descriptor && replicaOn(descriptor, led.leader)
    if (led && place && broken.includes(place.replica)) evict(led)
  }
  for (const [node, led] of round.loads.misplaced()) {
    // The node may be unreachable only from placement. If it really cannot lead, its followers will
    // elect another leader.
    if (hosts.indexOf(node) !== undefined && !hosts.isLive(node)) continue
    // It evicts its leaders itself, except those that an administrator has chosen.
    if (observations.nodes.get(node)?.isDistant === true) continue
    const askedLast = led.toSorted((a, b) => Number(round.wasAsked(a)) - Number(round.wasAsked(b)))
    for (const shard of askedLast) if (round.hasBudgetFor(shard)) evict(shard)
  }
}

/** Each transfer reduces the imbalance of two nodes, so balancing converges. */
function spreadLeaders(round: LeaderRound, sets: GatheringRound | undefined): void {
  const { loads } = round
  for (const node of loads.overloaded()) {
    for (const shard of loads.largestFirst(node)) {
      if (!loads.isOverloaded(node)) break
      if (!round.hasBudgetFor(shard) || round.wasAsked(shard)) continue
      if (round.isFixed(shard) || sets?.covers(shard) === true) continue
      const to = loads.leastLoaded(round.candidates(shard), shard.load)
      if (to !== undefined && loads.helps(shard.load, node, to)) round.move(shard, to, 'balance')
    }
  }
}
