/**
 * The split checker splits shards for three reasons:
 *
 * - **Size.** A shard above the split size (split-size.ts) splits at its median token by size.
 * - **Load.** A shard that has been hot for a minute splits at its median token by requests, unless
 *   moving whole shards can spread the load. Shards never merge and each makes requests more
 *   expensive, so this stops at a number of replicas per node.
 * - **Growth.** In a cluster that has outgrown its initial shards, the widest ranges are halved
 *   until every node can lead shards.
 *
 * If a single token has all the data or load, a split cannot help, and that is only reported.
 */
import { hasFeature } from '../../base/features.ts'
import type { ShardId, Timestamp } from '../../base/ids.ts'
import type { ClusterView } from '../map/cluster-view.ts'
import type { ClusterRecord } from '../state/placement-state.ts'
import type { Observations } from './observations.ts'
import type { Round } from './round.ts'
import { splitBytes, splitSettings } from './split-size.ts'

/**
 * Requests per second above which a shard is hot. The effective limit is at least half of a node's
 * average load.
 */
const HOT_LOAD = 2000
const HOT_FOR_US = 60_000_000
/** Shards per node of a grown cluster. With one, leader balancing would leave some nodes out. */
const SHARDS_PER_NODE = 2
/** A cluster with fewer initial shards per member was made so on purpose. */
const INITIAL_SHARDS_PER_MEMBER = 4
/** Shares are sums of fractions. A share this close to an integer is treated as that integer. */
const ROUNDING = 1e-6

export interface SplitInput {
  readonly view: ClusterView
  readonly observations: Observations
  /** The number of nodes that can hold replicas. */
  readonly nodes: number
  readonly origin: Pick<ClusterRecord, 'initialShards' | 'members'> | undefined
}

export class SplitChecker {
  /** When each hot shard first exceeded the load limit. */
  private hotSince = new Map<ShardId, Timestamp>()

  propose(round: Round, input: SplitInput): void {
    const settings = splitSettings(input.view)
    const { shards } = input.observations
    const isOversized = (shard: ShardId, bytes: number): boolean =>
      bytes > settings.splitMinBytes && bytes > splitBytes(settings, replicasBeside(round, shard))
    const oversized: [ShardId, number][] = []
    const busy: ShardId[] = []
    let totalLoad = 0
    shards.forEach(({ bytes, load }, shard) => {
      if (isOversized(shard, bytes)) oversized.push([shard, bytes])
      if (load > HOT_LOAD) busy.push(shard)
      totalLoad += load
    })
    const halfOfNode = totalLoad / Math.max(1, input.observations.nodes.size) / 2
    const hot = busy.filter((shard) => shards.get(shard)!.load > halfOfNode)
    // Each split may raise the split size of the next, so the largest shards go first.
    for (const [shard, bytes] of oversized.sort(([, a], [, b]) => b - a)) {
      const { byteMiddle, loadMiddle } = shards.get(shard)!
      if (isOversized(shard, bytes)) split(round, shard, byteMiddle ?? loadMiddle)
    }
    for (const shard of this.hotForLong(hot, round.context.now, shards)) {
      const { bytes, loadMiddle } = shards.get(shard)!
      if (round.claimed.has(shard) || isOversized(shard, bytes)) continue
      const isAllowed = replicasBeside(round, shard) < settings.loadSplitReplicas
      if (isAllowed || loadMiddle === undefined) split(round, shard, loadMiddle)
      else round.wait('size', shard, 'PAUSED', 'its nodes have reached loadSplitReplicas')
    }
    splitForGrowth(round, input)
  }

  /** The shards that have been hot for long enough, the hottest first. */
  private hotForLong(
    hot: readonly ShardId[],
    now: Timestamp,
    shards: Observations['shards'],
  ): ShardId[] {
    this.hotSince = new Map(hot.map((shard) => [shard, this.hotSince.get(shard) ?? now]))
    return [...this.hotSince]
      .filter(([, since]) => now - since >= HOT_FOR_US)
      .map(([shard]) => shard)
      .sort((a, b) => shards.get(b)!.load - shards.get(a)!.load)
  }
}

function split(round: Round, shard: ShardId, token: number | undefined): void {
  if (token === undefined) {
    if (!round.claimed.has(shard)) round.wait('size', shard, 'HOT_TOKEN')
  } else if (round.claim('size', shard)) round.propose('size', shard, { kind: 'split', token })
}

/**
 * The replicas on the shard's fullest node, including those that running operators add, or on an
 * average node if that has more. With the average alone, some replica sets would use up all splits
 * and replicas would have to move. Without it, new nodes would cut up the first shards they get.
 */
function replicasBeside({ context: { shards, targets } }: Round, shard: ShardId): number {
  const slot = shards.slotOfShardId(shard)
  let most = Math.floor(targets.meanShare + ROUNDING)
  for (let position = 0; slot >= 0 && position < shards.replicaCountAt(slot); position++) {
    most = Math.max(most, targets.scaledLoad(shards.nodeAt(slot, position)))
  }
  return most
}

function splitForGrowth(round: Round, { view, nodes, origin }: SplitInput): void {
  if (origin === undefined || !hasFeature(view, 'largeShards')) return
  const { initialShards, members } = origin
  if (nodes <= initialShards || initialShards < INITIAL_SHARDS_PER_MEMBER * members.length) return
  const { shards, running } = round.context
  const pending = [
    ...[...running.values()].map(({ action }) => action),
    ...round.commands.flatMap((command) => ('request' in command ? [command.request] : [])),
  ].filter(({ kind }) => kind === 'split')
  const missing = SHARDS_PER_NODE * nodes - shards.size
  // One wave at a time, since the halves of a wide range may be the widest ranges again.
  if (missing <= 0 || pending.length > 0) return
  const widthAt = (slot: number): number => shards.endAt(slot) - shards.startAt(slot)
  const slots = [...shards.slots()].sort((a, b) => widthAt(b) - widthAt(a))
  const widest = slots.filter((slot) => widthAt(slot) > 0.75 * widthAt(slots[0]!))
  for (const slot of widest.slice(0, missing)) {
    split(round, shards.shardAt(slot), shards.startAt(slot) + Math.floor(widthAt(slot) / 2))
  }
}
