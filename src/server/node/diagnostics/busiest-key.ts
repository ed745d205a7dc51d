/**
 * Finds a key with a high request rate over the last ten seconds. The window slides by seconds:
 * fixed periods would divide a short burst between two of them, and halve its rate.
 */
import type { KeyCounts } from '../../store/replica/hot-keys.ts'

const WINDOW_SECONDS = 10
/** How much too early a timer may fire, in milliseconds. */
const EARLY_MS = 100
/** Only the busiest keys of each second are kept, because keys may be long. */
const KEYS_PER_SECOND = 16
/** Requests per second from which a key is reported. */
const RATE_MIN = 200

export interface BusyKey {
  readonly id: string
  /** Requests per second in the window. */
  readonly requests: number
  /** Monotonic time at which the first window with such a rate began. */
  readonly sinceMs: number
}

export function idOfKey({ shard, keyspace, key }: KeyCounts): string {
  return `${shard}/${keyspace}/${key}`
}

export class BusiestKey {
  current: BusyKey | undefined
  /** The requests to the busiest keys in the latest seconds, oldest first. */
  private readonly seconds: { readonly startMs: number; readonly added: Map<string, number> }[] = []
  /** Each counter's requests at the last observation. */
  private readonly seen = new WeakMap<KeyCounts, number>()
  private seenAtMs: number

  constructor(nowMs: number) {
    this.seenAtMs = nowMs
  }

  /** Call once a second. A counter that is reset or evicted must be replaced by a new object. */
  observe(counters: readonly KeyCounts[], nowMs: number): void {
    const increases = counters.map((counter) => {
      const more = counter.requests - (this.seen.get(counter) ?? 0)
      this.seen.set(counter, counter.requests)
      return { counter, more }
    })
    const top = increases.sort((a, b) => b.more - a.more).slice(0, KEYS_PER_SECOND)
    const added = new Map(top.map(({ counter, more }) => [idOfKey(counter), more]))
    this.seconds.push({ startMs: this.seenAtMs, added })
    // A busy event loop skips calls, so the window is bounded by time and not by their number.
    while (nowMs - (this.seconds[1]?.startMs ?? nowMs) >= WINDOW_SECONDS * 1000 - EARLY_MS)
      this.seconds.shift()
    this.seenAtMs = nowMs
    this.current = this.find(nowMs)
  }

  private find(nowMs: number): BusyKey | undefined {
    const sums = new Map<string, number>()
    for (const { added } of this.seconds)
      for (const [id, count] of added) sums.set(id, (sums.get(id) ?? 0) + count)
    let [id, most] = ['', 0]
    for (const [each, sum] of sums) if (sum > most) [id, most] = [each, sum]
    const { startMs } = this.seconds[0]!
    const requests = most / Math.max(WINDOW_SECONDS, (nowMs - startMs) / 1000)
    if (requests < RATE_MIN) return undefined
    return { id, requests, sinceMs: this.current?.id === id ? this.current.sinceMs : startMs }
  }
}
