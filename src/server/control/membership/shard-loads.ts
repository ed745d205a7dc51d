/**
 * Measures the request rate of each shard that this node leads, for leader balancing and load-based
 * splits. Rates are rounded to steps of 25%, so that a steady load is reported only once.
 */
import type { Clock } from '../../../base/clock.ts'
import type { ShardId } from '../../../base/ids.ts'
import { crossingCost, loadMiddle } from '../../../placement/scheduler/load-middle.ts'
import type { KvReplica } from '../../store/replica/kv-replica.ts'

/** Requests per second below which a shard counts as idle. */
const LOAD_MIN = 50
const STEP = 1.25

export interface ShardLoad {
  /** Requests per second, rounded. */
  readonly load: number
  /** The token below which half of the requests fall; 0 = unknown, or a split would not help. */
  readonly loadMiddle: number
  readonly crossingCost: number
}

interface Measured extends ShardLoad {
  readonly count: number
  readonly atMs: number
}

const IDLE: ShardLoad = { load: 0, loadMiddle: 0, crossingCost: 0 }

export class ShardLoads {
  private readonly clock: Pick<Clock, 'monotonicMs'>
  private readonly measured = new Map<ShardId, Measured>()
  private readonly loaded = new Set<ShardId>()

  constructor(clock: Pick<Clock, 'monotonicMs'>) {
    this.clock = clock
  }

  /** Shards that had load at their last measurement. */
  get busy(): ReadonlySet<ShardId> {
    return this.loaded
  }

  /** The load since the last call for this shard. */
  measure({ shard, serving, descriptor, load: meter }: KvReplica): ShardLoad {
    if (!serving) {
      this.measured.delete(shard)
      this.loaded.delete(shard)
      return IDLE
    }
    const atMs = this.clock.monotonicMs()
    const before = this.measured.get(shard)
    const seconds = before === undefined ? 0 : (atMs - before.atMs) / 1000
    const rate = before === undefined || seconds <= 0 ? 0 : (meter.count - before.count) / seconds
    const load =
      rate < LOAD_MIN ? 0 : Math.round(STEP ** Math.round(Math.log(rate) / Math.log(STEP)))
    // Samples from before a split may belong to the other half.
    const samples = (load === 0 ? [] : meter.samples).filter(({ tokens }) =>
      tokens.every((token) => token < descriptor.range.end),
    )
    const middle = loadMiddle(samples) ?? 0
    const cost = middle === 0 ? 0 : crossingCost(samples, middle)
    const result = { load, loadMiddle: middle, crossingCost: cost }
    this.measured.set(shard, { ...result, count: meter.count, atMs })
    if (load > 0) this.loaded.add(shard)
    else this.loaded.delete(shard)
    return result
  }
}
