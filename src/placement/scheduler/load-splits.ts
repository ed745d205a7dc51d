/** Weighs what a split would gain from idle nodes against the two-phase commits that it adds. */
import type { NodeId } from '../../base/ids.ts'
import { hasCpuRoom, isNearlyIdle, isSaturated, isShortOfCpu } from './cpu-load.ts'
import { HYSTERESIS, IDLE_LOAD, type LedShard } from './leader-loads.ts'
import type { LeaderRound } from './leader-round.ts'
import { splitPoint } from './split-point.ts'

/** With fewer requests a second for each core, other work is the likely cause of a shortage. */
const SPLIT_LOAD_MIN = 200
/**
 * A split must add this many times more capacity than work. The estimate leaves out further cuts
 * and smaller batches: where it gives twice as much, six throttled nodes serve no more transfers.
 */
const GAIN_MARGIN = 4

/** The capacity and the work that a split would add, as fractions of the present ones. */
export type Estimate = Readonly<Record<'gain' | 'cost', number>>

export type Verdict =
  | { readonly is: 'few-requests' | 'busier-shard' | 'changing' }
  | { readonly is: 'no-room' | 'not-saturated' | 'hot-partition' }
  | (Estimate & { readonly is: 'transactions-cross' })
  | (Estimate & { readonly is: 'useful' | 'due'; readonly token: number; readonly epoch: number })

/** @param busiest the busiest shard of a leader that is short of CPU */
export function splitVerdict(round: LeaderRound, busiest: LedShard, isDue: boolean): Verdict {
  const { shard, leader, load } = busiest
  const { loads, input } = round
  const descriptor = input.shards.byShard(shard)
  // Copies cost CPU, and a shortage that they cause is no reason for a permanent split.
  if (!descriptor || input.hosts.hasSuccessors || round.operated.has(shard))
    return { is: 'changing' }
  const requestsOf = (node: NodeId): number =>
    loads.largestFirst(node).reduce((sum, led) => sum + led.load - IDLE_LOAD, 0)
  // With less than one replica's share of its leader's requests, it is small enough to move whole.
  const isSmall = load * descriptor.replicas.length < requestsOf(leader)
  if (isSmall || load < SPLIT_LOAD_MIN * (round.cpuOf(leader)!.quota ?? 1))
    return { is: 'few-requests' }
  const peers = round.candidates(busiest)
  const takers = peers.filter((node) => hasCpuRoom(round.cpuOf(node)))
  if (takers.length === 0) return { is: 'no-room' }
  const spare = takers.reduce((sum, node) => sum + round.cpuOf(node)!.spare, 0)
  const gain = spare / (1 + takers.length - spare)
  const pays = (work: number): boolean => work * GAIN_MARGIN < gain
  // The idle followers are kept for a clearly busier shard that can split.
  const isPreferred = (led: LedShard): boolean => {
    const { loadMiddle, crossingCost = 0 } = input.observations.shards.get(led.shard)!
    return led.load > load * HYSTERESIS && loadMiddle !== undefined && pays(crossingCost)
  }
  if (
    peers.some(
      (node) => isShortOfCpu(round.cpuOf(node)) && loads.largestFirst(node).some(isPreferred),
    )
  )
    return { is: 'busier-shard' }
  const { loadMiddle, crossingCost: cost = 0 } = input.observations.shards.get(shard)!
  // Reads gain in full from another leader. Writes that only use up a quota can still batch more.
  const isMostlyReads = takers.some((node) => isNearlyIdle(round.cpuOf(node)))
  if (!isMostlyReads && !isSaturated(round.cpuOf(leader))) return { is: 'not-saturated' }
  if (loadMiddle === undefined && cost === 0) return { is: 'hot-partition' }
  if (loadMiddle === undefined || !pays(cost)) return { is: 'transactions-cross', gain, cost }
  const parts = 1 + Math.max(1, takers.filter((node) => requestsOf(node) === 0).length)
  const token = splitPoint(descriptor.range, loadMiddle, parts)
  return { is: isDue ? 'due' : 'useful', token, epoch: descriptor.epoch.range, gain, cost }
}
