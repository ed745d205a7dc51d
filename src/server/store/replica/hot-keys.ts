/**
 * Finds the busiest keys among the shards that a node leads, in bounded memory. Requests are
 * sampled by each shard's `LoadMeter`; lock waits and conflicts are all counted. When the table is
 * full its colder half is dropped, so eviction can only lower a key's count.
 */
import type { KeyRef, ShardId } from '../../../base/ids.ts'

const KEYS_MAX = 512
/** Under load, one in this many requests is sampled on average. */
const SAMPLE_INTERVAL = 32
/** The interval starts at 1 and grows by 1 after this many samples, so a light load is exact. */
const SAMPLES_PER_STEP = 8

export interface LoadCounts {
  requests: number
  lockWaits: number
  conflicts: number
}

export interface KeyCounts extends KeyRef, LoadCounts {
  readonly shard: ShardId
}

export class HotKeys {
  /** The shards that have sampled a request since the last status report. */
  readonly sampledShards = new Set<ShardId>()
  private table = new Map<string, KeyCounts>()
  private samples = 0
  private randomState = 1

  /**
   * The number of requests until a shard's next sample. It varies, because a fixed interval would
   * see only one key of a client that cycles through several.
   */
  nextInterval(): number {
    const mean = Math.min(SAMPLE_INTERVAL, 1 + Math.floor(this.samples++ / SAMPLES_PER_STEP))
    // The minimal standard generator of Park and Miller.
    this.randomState = (this.randomState * 48_271) % 2_147_483_647
    return 1 + (this.randomState % (2 * mean - 1))
  }

  /** The key's counters in the current period, for the caller to increase. */
  countsOf(shard: ShardId, { keyspace, key }: KeyRef): LoadCounts {
    const name = `${shard}/${keyspace}/${key}`
    let counts = this.table.get(name)
    if (counts === undefined) {
      if (this.table.size >= KEYS_MAX) this.evict()
      counts = { shard, keyspace, key, requests: 0, lockWaits: 0, conflicts: 0 }
      this.table.set(name, counts)
    }
    return counts
  }

  /** The counts of the current period. */
  get counts(): KeyCounts[] {
    return [...this.table.values()]
  }

  /** Starts a new period. */
  reset(): void {
    this.table = new Map()
    this.samples = 0
  }

  private evict(): void {
    // A lock wait or a conflict weighs as much as one sample.
    const weight = ({ requests, lockWaits, conflicts }: LoadCounts): number =>
      requests + (lockWaits + conflicts) * SAMPLE_INTERVAL
    const weights = Float64Array.from(this.table.values(), weight).sort()
    const median = weights[KEYS_MAX / 2]!
    for (const [name, counts] of this.table) if (weight(counts) <= median) this.table.delete(name)
  }
}
