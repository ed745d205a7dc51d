/**
 * The keys on which this gateway's transactions have recently met others. One-shot transactions
 * reserve them (txn/one-shot-reservations.ts), and commits choose their order by them
 * (txn/commit-order.ts). They are only hints: a wrong one costs a round trip or a retry.
 *
 * A key is marked when a prepare of it loses, and again whenever its shard reports a concurrent
 * writer. A loss names only the shard, so it also marks keys that are never used again.
 */
import type { Clock } from '../../../base/clock.ts'
import type { KeyRef } from '../../../base/ids.ts'
import { qualifiedKey } from './shard-fragments.ts'

/** How long a key stays marked, in milliseconds. */
const CONTENDED_MS = 3000
const KEYS_MAX = 1024
/** One large transaction must not displace all other keys. */
const KEYS_PER_MARK_MAX = KEYS_MAX / 4

interface Mark {
  /** In monotonic milliseconds. */
  untilMs: number
  /** The commits that have used the key. It is halved every second. */
  heat: number
}

export class ContendedKeys {
  private readonly clock: Pick<Clock, 'monotonicMs'>
  /** The key that was marked longest ago comes first. */
  private readonly marks = new Map<string, Mark>()

  constructor(clock: Pick<Clock, 'monotonicMs'>) {
    this.clock = clock
  }

  get isEmpty(): boolean {
    return this.marks.size === 0
  }

  has({ keyspace, key }: KeyRef): boolean {
    return this.marks.has(qualifiedKey(keyspace, key))
  }

  /** Counts a commit that uses the key, and returns its heat; 0 if it is not contended. */
  use({ keyspace, key }: KeyRef): number {
    const mark = this.marks.get(qualifiedKey(keyspace, key))
    return mark === undefined ? 0 : ++mark.heat
  }

  mark(keys: readonly KeyRef[]): void {
    const { marks } = this
    const untilMs = this.clock.monotonicMs() + CONTENDED_MS
    for (const { keyspace, key } of keys.slice(0, KEYS_PER_MARK_MAX)) {
      const name = qualifiedKey(keyspace, key)
      const heat = marks.get(name)?.heat ?? 0
      marks.delete(name)
      marks.set(name, { untilMs, heat })
      if (marks.size > KEYS_MAX) marks.delete(marks.keys().next().value!)
    }
  }

  /** Call once per second. */
  forgetExpired(): void {
    const nowMs = this.clock.monotonicMs()
    for (const [name, mark] of this.marks) {
      if (mark.untilMs <= nowMs) this.marks.delete(name)
      else mark.heat /= 2
    }
  }
}
