/**
 * Converts the load counters of a node's shards and keys to rates. A rate covers the current and
 * the previous period, so it is neither stale nor based on a moment.
 */
import type { Clock } from '../../base/clock.ts'
import type { ShardId } from '../../base/ids.ts'
import type { HotKeys, KeyCounts, LoadCounts } from '../replica/hot-keys.ts'
import type { LoadMeter } from '../replica/load-meter.ts'

const LOAD_PERIOD_MS = 10_000
/** A key is hot if it gets this many requests per second, and this share of the node's requests. */
const HOT_RATE_MIN = 200
const HOT_SHARE_MIN = 1 / 3

export interface ShardCounts extends LoadCounts {
  readonly shard: ShardId
}

/** A key that dominated the last complete period. Its counts are per second. */
export interface DominantKey extends KeyCounts {
  /** Requests per second to all shards of the node. */
  readonly nodeRequests: number
  /** Monotonic time at which the first such period began. */
  readonly sinceMs: number
}

export interface LoadSources {
  readonly hotKeys: HotKeys
  replicas(): Iterable<{ readonly shard: ShardId; readonly load: LoadMeter }>
}

export class LoadWindows {
  dominantKey: DominantKey | undefined
  private readonly clock: Pick<Clock, 'monotonicMs'>
  private readonly sources: LoadSources
  /** Each meter's totals at the start of the current period. */
  private readonly marks = new WeakMap<LoadMeter, LoadCounts>()
  private startMs: number
  private previous: {
    readonly startMs: number
    readonly keys: readonly KeyCounts[]
    readonly shards: readonly ShardCounts[]
  }

  constructor(clock: Pick<Clock, 'monotonicMs'>, sources: LoadSources) {
    this.clock = clock
    this.sources = sources
    this.startMs = clock.monotonicMs()
    this.previous = { startMs: this.startMs, keys: [], shards: [] }
  }

  everySecond(): void {
    const nowMs = this.clock.monotonicMs()
    if (nowMs - this.startMs < LOAD_PERIOD_MS) return
    const { hotKeys } = this.sources
    this.previous = { startMs: this.startMs, keys: hotKeys.counts, shards: this.countShards(true) }
    this.startMs = nowMs
    hotKeys.reset()
    this.dominantKey = this.findDominantKey()
  }

  /** Rates per second. */
  keys(): KeyCounts[] {
    const all = [...this.previous.keys, ...this.sources.hotKeys.counts]
    return this.ratesOf(all, ({ shard, keyspace, key }) => `${shard}/${keyspace}/${key}`)
  }

  /** Rates per second of the shards that are not idle. */
  shards(): ShardCounts[] {
    return this.ratesOf([...this.previous.shards, ...this.countShards(false)], ({ shard }) => shard)
  }

  private countShards(endsPeriod: boolean): ShardCounts[] {
    const counted: ShardCounts[] = []
    for (const { shard, load } of this.sources.replicas()) {
      const { count, lockWaits, conflicts } = load
      const mark = this.marks.get(load) ?? NO_LOAD
      if (count + lockWaits + conflicts === mark.requests + mark.lockWaits + mark.conflicts)
        continue
      counted.push({
        shard,
        requests: count - mark.requests,
        lockWaits: lockWaits - mark.lockWaits,
        conflicts: conflicts - mark.conflicts,
      })
      if (endsPeriod) this.marks.set(load, { requests: count, lockWaits, conflicts })
    }
    return counted
  }

  private ratesOf<Counts extends LoadCounts>(
    all: readonly Counts[],
    idOf: (counts: Counts) => unknown,
  ): Counts[] {
    const seconds = Math.max(1, (this.clock.monotonicMs() - this.previous.startMs) / 1000)
    const rates = new Map<unknown, Counts>()
    for (const counts of all) {
      const id = idOf(counts)
      const { requests, lockWaits, conflicts } = rates.get(id) ?? NO_LOAD
      rates.set(id, {
        ...counts,
        requests: requests + counts.requests / seconds,
        lockWaits: lockWaits + counts.lockWaits / seconds,
        conflicts: conflicts + counts.conflicts / seconds,
      })
    }
    return [...rates.values()]
  }

  private findDominantKey(): DominantKey | undefined {
    const [top] = this.keys().sort((a, b) => b.requests - a.requests)
    if (top === undefined || top.requests < HOT_RATE_MIN) return undefined
    const nodeRequests = this.shards().reduce((sum, { requests }) => sum + requests, 0)
    if (top.requests < HOT_SHARE_MIN * nodeRequests) return undefined
    const before = this.dominantKey
    const isSame = before?.key === top.key && before.keyspace === top.keyspace
    return { ...top, nodeRequests, sinceMs: isSame ? before.sinceMs : this.previous.startMs }
  }
}

const NO_LOAD: Readonly<LoadCounts> = { requests: 0, lockWaits: 0, conflicts: 0 }
