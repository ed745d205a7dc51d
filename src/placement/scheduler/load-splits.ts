/**
 * Decides which shards split for load. More shards make every write more expensive, so a split pays
 * only if the leader is short of CPU and another replica's node could lead a part. Leader balancing
 * acts sooner, so a shortage that lasts is one that moving whole shards has not relieved.
 */
import type { NodeId, ShardId, Timestamp } from '../../base/ids.ts'
import { addTo } from '../../base/maps.ts'
import type { ShardMap } from '../map/shard-map.ts'
import { hasCpuRoom, isNearlyIdle, isSaturated, isShortOfCpu } from './cpu-load.ts'
import { SPLIT_LOAD_MIN } from './load-middle.ts'
import type { Observations } from './observations.ts'
import { splitPoint } from './split-point.ts'

/**
 * How long a shortage must last, in microseconds. Shards never merge, so this doubles whenever the
 * cluster has split as many shards as it has nodes within `RECENT_US`.
 */
const SHORT_FOR_US = 60_000_000
const RECENT_US = 3_600_000_000
/**
 * Time without a shortage is subtracted this many times. A brief gap, such as a leader transfer,
 * thus only delays a split, whereas bursts that take two thirds of the time or less never add up.
 */
const RELIEF_WEIGHT = 2
/** Nothing is known about a longer time between two rounds, so it counts as relief. */
const ROUND_INTERVAL_US_MAX = 15_000_000
/** A shard with less than this fraction of its leader's requests is small enough to move whole. */
const LEADER_SHARE_MIN = 0.3

export interface LoadSplit {
  readonly shard: ShardId
  /** Undefined if a split would not help; see `loadMiddle`. */
  readonly token: number | undefined
}

interface Shortage {
  lastedUs: number
  /** Whether the last round saw it. */
  isOngoing: boolean
  /** Whether a split would help. A change starts a new shortage, so no single sample decides. */
  readonly hasToken: boolean
}

export class LoadSplits {
  private readonly shortages = new Map<NodeId, Shortage>()
  private lastRoundAt = 0
  private recent: Timestamp[] = []

  /** The shards that should split now: at most one for each leader. */
  due(shards: ShardMap, observations: Observations, now: Timestamp): LoadSplit[] {
    const { shortages } = this
    this.recent = this.recent.filter((at) => now - at < RECENT_US)
    const doublings = Math.floor(this.recent.length / Math.max(1, observations.nodes.size))
    const requiredUs = SHORT_FOR_US * 2 ** doublings
    this.advanceTo(now, requiredUs)
    const due: LoadSplit[] = []
    for (const [leader, led] of ledByShortNodes(observations)) {
      const split = usefulSplit(leader, led, shards, observations)
      if (split === undefined) continue
      const [known, hasToken] = [shortages.get(leader), split.token !== undefined]
      const lastedUs = known?.hasToken === hasToken ? known.lastedUs : 0
      shortages.set(leader, { lastedUs, isOngoing: true, hasToken })
      if (lastedUs >= requiredUs) due.push(split)
    }
    return due
  }

  /** Records that a shard of this leader is being split. */
  started(leader: NodeId | 0, now: Timestamp): void {
    if (leader !== 0) this.shortages.delete(leader)
    this.recent.push(now)
  }

  /** The cap makes a long shortage, whose split was blocked, fade as fast as any other. */
  private advanceTo(now: Timestamp, capUs: number): void {
    const elapsedUs = now - this.lastRoundAt
    this.lastRoundAt = now
    for (const [node, shortage] of this.shortages) {
      const lasts = shortage.isOngoing && elapsedUs <= ROUND_INTERVAL_US_MAX
      const changeUs = lasts ? elapsedUs : -RELIEF_WEIGHT * elapsedUs
      shortage.lastedUs = Math.min(capUs, shortage.lastedUs + changeUs)
      shortage.isOngoing = false
      if (shortage.lastedUs <= 0) this.shortages.delete(node)
    }
  }
}

function ledByShortNodes({ shards, nodes }: Observations): Map<NodeId, ShardId[]> {
  const led = new Map<NodeId, ShardId[]>()
  shards.forEach(({ leader, load }, shard) => {
    if (leader === 0 || load === 0) return
    if (isShortOfCpu(nodes.get(leader)?.cpuLoad)) addTo(led, leader, shard)
  })
  return led
}

/** A split of the leader's busiest shard, if another node could take a part of it. */
function usefulSplit(
  leader: NodeId,
  led: readonly ShardId[],
  shards: ShardMap,
  { shards: reports, nodes }: Observations,
): LoadSplit | undefined {
  const loadOf = (shard: ShardId): number => reports.get(shard)!.load
  const shard = led.reduce((most, each) => (loadOf(each) > loadOf(most) ? each : most))
  const total = led.reduce((sum, each) => sum + loadOf(each), 0)
  const descriptor = shards.byShard(shard)
  if (descriptor === undefined) return undefined
  if (loadOf(shard) < Math.max(SPLIT_LOAD_MIN, total * LEADER_SHARE_MIN)) return undefined
  const takers = descriptor.replicas.filter(({ node, role }) => {
    const report = nodes.get(node)
    if (node === leader || role !== 'voter' || report === undefined) return false
    return !report.shouldNotLead && hasCpuRoom(report.cpuLoad)
  })
  if (takers.length === 0) return undefined
  // Reads gain in full from another leader. Writes gain little, and a split cannot be undone.
  const isMostlyReads = takers.some(({ node }) => isNearlyIdle(nodes.get(node)?.cpuLoad))
  if (!isMostlyReads && !isSaturated(nodes.get(leader)?.cpuLoad)) return undefined
  const { loadMiddle } = reports.get(shard)!
  const token = loadMiddle && splitPoint(descriptor.range, loadMiddle, takers.length + 1)
  return { shard, token }
}
