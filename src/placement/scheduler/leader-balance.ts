/**
 * Leader balancing: chooses the leadership transfers of one round. Leaders first move off broken
 * replicas, and off nodes that are draining or should not lead. Then the shards of each replica set
 * are gathered on one node (leader-gathering.ts). Where that does not apply, single shards move to
 * even out the request load.
 */
import type { NodeId } from '../../base/ids.ts'
import { replicaOn } from '../../shard/descriptor.ts'
import type { GatheringRound } from './leader-gathering.ts'
import type { LedShard } from './leader-loads.ts'
import { LeaderRound, type LeaderMove, type LeadersInput } from './leader-round.ts'

/**
 * The most useful transfers right now.
 * @param gather see `LeaderGathering.begin`; undefined = all leaders are kept spread
 */
export function leaderMoves(
  input: LeadersInput,
  gather?: (round: LeaderRound) => GatheringRound,
): readonly LeaderMove[] {
  const round = new LeaderRound(input)
  const sets = gather?.(round)
  evictLeaders(round, (shard) => sets?.homeOf(shard))
  sets?.plan()
  spreadLeaders(round, (shard) => sets?.covers(shard) !== true)
  return round.moves
}

/** @param homeOf the node that should lead the shard if it can */
function evictLeaders(round: LeaderRound, homeOf: (shard: LedShard) => NodeId | undefined): void {
  const { shards, hosts, observations } = round.input
  const evict = (shard: LedShard): void => {
    const candidates = round.candidates(shard)
    const home = homeOf(shard)
    const to =
      candidates.find((node) => node === home) ?? round.loads.leastLoaded(candidates, shard.load)
    if (to !== undefined) round.move(shard, to, true)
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
function spreadLeaders(round: LeaderRound, mayMove: (shard: LedShard) => boolean): void {
  const { loads } = round
  for (const node of loads.overloaded()) {
    for (const shard of loads.largestFirst(node)) {
      if (!loads.isOverloaded(node)) break
      if (!round.hasBudgetFor(shard) || round.wasAsked(shard)) continue
      if (round.isFixed(shard) || !mayMove(shard)) continue
      const to = loads.leastLoaded(round.candidates(shard), shard.load)
      if (to !== undefined && loads.helps(shard.load, node, to)) round.move(shard, to)
    }
  }
}
