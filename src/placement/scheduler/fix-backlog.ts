/**
 * Bounds the work of the replica checker per round. During the outage of a zone every shard needs a
 * fix that cannot start, and examining 100,000 shards takes seconds. A round therefore examines one
 * slice: the shards that are closest to losing their quorum, except those already found blocked.
 * The blocked ones take turns in the rest of the slice, and meanwhile keep their last result.
 * Shards with an administrator's request go first, because a deferred shard may stay claimed.
 */
import type { NodeId, ShardId } from '../../base/ids.ts'
import type { ShardMap } from '../map/shard-map.ts'
import type { OperatorReason } from '../state/operator.ts'
import type { Observations } from './observations.ts'
import type { ReplicaHosts } from './replica-hosts.ts'
import type { Round } from './round.ts'
import type { Waiting } from './waiting.ts'

/** Maximum number of shards examined per round. It is far above the limit on operators. */
const SLICE_SHARDS = 1000
/** The part of a slice that is reserved for blocked shards. */
const BLOCKED_SHARE = 0.25
/** The part of a slice that shards with an administrator's request may take. */
const REQUESTED_SHARE = 0.25

/** The result of examining a shard that got no operator. */
interface Blocked {
  /** Undefined if the shard needed no fix. */
  readonly waiting: Waiting | undefined
  readonly isClaimed: boolean
  /** Its `marginOf` at that time. */
  readonly margin: number
  /** The last round in which the shard was irregular. */
  seenIn: number
}

export interface BacklogInput {
  readonly shards: ShardMap
  readonly hosts: ReplicaHosts
  readonly broken: Observations['broken']
}

/** The division of one round's irregular shards, as slots of the map. */
export interface Slice {
  readonly examined: readonly number[]
  readonly deferred: readonly number[]
}

export class FixBacklog {
  /** In the order in which they were last examined. */
  private readonly blocked = new Map<ShardId, Blocked>()
  private live: ReadonlySet<NodeId> = new Set()
  private rounds = 0

  /**
   * Chooses the shards to examine in this round.
   * @param requested the shards that an administrator has asked to move or split
   */
  slice(irregular: readonly number[], input: BacklogInput, requested: ReadonlySet<ShardId>): Slice {
    const { blocked } = this
    if (irregular.length <= SLICE_SHARDS) {
      blocked.clear()
      return { examined: irregular, deferred: [] }
    }
    const { shards, hosts } = input
    const round = ++this.rounds
    this.live = new Set(hosts.list.map(({ id }) => id).filter((id) => hosts.isLive(id)))
    const byMargin = new Map<number, number[]>()
    const first: number[] = []
    for (const slot of irregular) {
      const shard = shards.shardAt(slot)
      const margin = this.marginOf(slot, input)
      const known = blocked.get(shard)
      const holdsUpRequest = requested.has(shard) && known?.isClaimed !== false
      if (holdsUpRequest && first.length < SLICE_SHARDS * REQUESTED_SHARE) first.push(slot)
      else if (known?.margin === margin) known.seenIn = round
      else if (byMargin.get(margin)?.push(slot) === undefined) byMargin.set(margin, [slot])
    }
    const urgent = [...byMargin].sort(([a], [b]) => a - b).map(([, slots]) => slots)
    const examined = [first, ...urgent]
      .flatMap((slots) => slots.slice(0, SLICE_SHARDS))
      .slice(0, Math.ceil(SLICE_SHARDS * (1 - BLOCKED_SHARE)))
    for (const [shard, { seenIn }] of blocked) {
      if (seenIn === round && examined.length === SLICE_SHARDS) continue
      if (seenIn === round) examined.push(shards.slotOfShardId(shard))
      blocked.delete(shard)
    }
    const chosen = new Set(examined)
    return { examined, deferred: irregular.filter((slot) => !chosen.has(slot)) }
  }

  /**
   * Remembers the results of the examined shards, and claims and reports the deferred ones.
   * @param waits why each examined shard that needs a fix is waiting; undefined = it is not
   */
  finish(
    { examined, deferred }: Slice,
    waits: ReadonlyMap<ShardId, Waiting | undefined>,
    round: Round,
    input: BacklogInput,
  ): void {
    if (deferred.length === 0) return
    const { shards } = input
    for (const slot of examined) {
      const shard = shards.shardAt(slot)
      const waiting = waits.get(shard)
      // A shard keeps its place at the head of the queue while no operator may start. One that
      // waits for a busy node takes turns, or it would starve the shards of the other nodes.
      const keepsPlace = waiting?.code === 'THROTTLED' && !round.admits(waiting.reason)
      if (waits.has(shard) && (waiting === undefined || keepsPlace)) continue
      const [isClaimed, margin] = [round.claimed.has(shard), this.marginOf(slot, input)]
      this.blocked.set(shard, { waiting, isClaimed, margin, seenIn: this.rounds })
    }
    for (const slot of deferred) {
      const shard = shards.shardAt(slot)
      const known = this.blocked.get(shard)
      if (known?.isClaimed !== false) round.claimed.add(shard)
      if (known === undefined) round.wait(this.likelyReason(slot, input), shard, 'THROTTLED')
      else if (known.waiting !== undefined) {
        round.wait(known.waiting.reason, shard, known.waiting.code, known.waiting.detail)
      }
    }
  }

  /** About twice the number of intact replicas on live hosts beyond half of all replicas. */
  private marginOf(slot: number, { shards, hosts, broken }: BacklogInput): number {
    const count = shards.replicaCountAt(slot)
    let intact = broken.size === 0 ? 0 : -(broken.get(shards.shardAt(slot))?.length ?? 0)
    for (let position = 0; position < count; position++) {
      const node = shards.nodeAt(slot, position)
      if (this.live.has(node) || (hosts.isDraining(node) && hosts.isLive(node))) intact++
    }
    return 2 * intact - count
  }

  /** The queue that would probably claim the shard. */
  private likelyReason(slot: number, input: BacklogInput): OperatorReason {
    const { shards, hosts } = input
    const count = shards.replicaCountAt(slot)
    if (count < hosts.wanted || this.marginOf(slot, input) < count) return 'repair'
    for (let position = 0; position < count; position++) {
      if (hosts.isDraining(shards.nodeAt(slot, position))) return 'vacate'
    }
    return 'domains'
  }
}
