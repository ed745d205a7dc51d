/**
 * Converts the load counters of a node's shards and keys to rates. A rate covers the current and
 * the previous period, so it is neither stale nor based on a moment.
 */
import type { Clock } from '../../../base/clock.ts'
import type { ShardId } from '../../../base/ids.ts'
import { SHARDS_PER_SLICE, type Sliced } from '../../../base/sliced.ts'
import type { HotKeys, KeyCounts, LoadCounts } from '../../store/replica/hot-keys.ts'
import type { LoadMeter } from '../../store/replica/load-meter.ts'
import { BusiestKey, idOfKey } from './busiest-key.ts'

const LOAD_PERIOD_MS = 10_000
/** A busy key is hot if it gets this share of the node's requests. */
const HOT_SHARE_MIN = 1 / 3
const NO_LOAD: Readonly<LoadCounts> = { requests: 0, lockWaits: 0, conflicts: 0 }

export interface ShardCounts extends LoadCounts {
  readonly shard: ShardId
}

/** A key that dominates the node's load. Its counts are per second. */
export interface DominantKey extends KeyCounts {
  /** Requests per second to all shards of the node. */
  readonly nodeRequests: number
  /** Monotonic time at which the key became busy. */
  readonly sinceMs: number
}

export interface LoadSources {
  readonly hotKeys: HotKeys
  replicas(): Iterable<{ readonly shard: ShardId; readonly load: LoadMeter }>
}

/** A meter's totals at the start of the previous and of the current period. */
interface Marks {
  previous: LoadCounts
  current: LoadCounts
}

export class LoadWindows {
  private readonly clock: Pick<Clock, 'monotonicMs'>
  private readonly sources: LoadSources
  private readonly marks = new WeakMap<LoadMeter, Marks>()
  private readonly busiest: BusiestKey
  private startMs: number
  private previous: { readonly startMs: number; readonly keys: readonly KeyCounts[] }

  constructor(clock: Pick<Clock, 'monotonicMs'>, sources: LoadSources) {
    this.clock = clock
    this.sources = sources
    this.startMs = clock.monotonicMs()
    this.previous = { startMs: this.startMs, keys: [] }
    this.busiest = new BusiestKey(this.startMs)
  }

  *everySecond(): Sliced<void> {
    const nowMs = this.clock.monotonicMs()
    const { hotKeys } = this.sources
    const keys = hotKeys.counts
    this.busiest.observe(keys, nowMs)
    if (nowMs - this.startMs < LOAD_PERIOD_MS) return
    this.previous = { startMs: this.startMs, keys }
    this.startMs = nowMs
    hotKeys.reset()
    let visited = 0
    for (const { load } of this.sources.replicas()) {
      this.mark(load)
      if (++visited % SHARDS_PER_SLICE === 0) yield
    }
  }

  /** Rates per second. */
  keys(): KeyCounts[] {
    const { seconds } = this
    const rates = new Map<string, KeyCounts>()
    for (const counts of [...this.previous.keys, ...this.sources.hotKeys.counts]) {
      const { requests, lockWaits, conflicts } = rates.get(idOfKey(counts)) ?? NO_LOAD
      rates.set(idOfKey(counts), {
        ...counts,
        requests: requests + counts.requests / seconds,
        lockWaits: lockWaits + counts.lockWaits / seconds,
        conflicts: conflicts + counts.conflicts / seconds,
      })
    }
    return [...rates.values()]
  }

  /** Rates per second of the shards that are not idle. */
  *shards(): Sliced<ShardCounts[]> {
    const rates: ShardCounts[] = []
    let { seconds } = this
    let visited = 0
    for (const { shard, load } of this.sources.replicas()) {
      const mark = this.marks.get(load)?.previous ?? NO_LOAD
      if (!isUnchanged(load, mark)) {
        rates.push({
          shard,
          requests: (load.count - mark.requests) / seconds,
          lockWaits: (load.lockWaits - mark.lockWaits) / seconds,
          conflicts: (load.conflicts - mark.conflicts) / seconds,
        })
      }
      if (++visited % SHARDS_PER_SLICE !== 0) continue
      yield
      seconds = this.seconds
    }
    return rates
  }

  *dominantKey(): Sliced<DominantKey | undefined> {
    const busy = this.busiest.current
    const rates = busy && this.keys().find((each) => idOfKey(each) === busy.id)
    if (busy === undefined || rates === undefined) return undefined
    // The share is taken over the two periods, for which the counts of the shards are known.
    const total = (yield* this.shards()).reduce((sum, { requests }) => sum + requests, 0)
    const share = Math.min(1, rates.requests / total)
    if (!(share >= HOT_SHARE_MIN)) return undefined
    const { requests, sinceMs } = busy
    return { ...rates, requests, nodeRequests: requests / share, sinceMs }
  }

  /** The length of the previous and the current period. */
  private get seconds(): number {
    return Math.max(1, (this.clock.monotonicMs() - this.previous.startMs) / 1000)
  }

  private mark(load: LoadMeter): void {
    const marks = this.marks.get(load)
    const previous = marks?.current ?? NO_LOAD
    const { count: requests, lockWaits, conflicts } = load
    const current = isUnchanged(load, previous) ? previous : { requests, lockWaits, conflicts }
    if (marks === undefined) this.marks.set(load, { previous, current })
    else {
      marks.previous = previous
      marks.current = current
    }
  }
}

function isUnchanged({ count, lockWaits, conflicts }: LoadMeter, mark: LoadCounts): boolean {
  return count === mark.requests && lockWaits === mark.lockWaits && conflicts === mark.conflicts
}
