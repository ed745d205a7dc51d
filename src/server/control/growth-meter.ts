/**
 * Estimates each keyspace's write rate. Every MVCC version occupies disk space until its retention
 * ends, so this is the figure for capacity planning. It needs no counters on the write path: a
 * shard, including its history, grows by the size of each new version and shrinks only by garbage
 * collection, so the sum of its increases between reports is the amount written. Writes in the same
 * report interval as a collection are missed.
 *
 * The rate covers the last ten to twenty minutes, or less after a change of placement leader.
 */
import type { KeyspaceId } from '../../base/ids.ts'
import type { KeyspaceGrowth } from '../../net/peer/transport.ts'
import { storedBytes, type KeyspaceUse } from '../../shard/state/usage.ts'

const PERIOD_MS = 600_000

interface Period {
  readonly startMs: number
  readonly bytes: Map<KeyspaceId, number>
}

export class GrowthMeter {
  private before: Period | undefined
  private current: Period

  constructor(nowMs: number) {
    this.current = { startMs: nowMs, bytes: new Map() }
  }

  /** Records a shard's usage report `now`, given its previous report `before`. */
  record(before: readonly KeyspaceUse[], now: readonly KeyspaceUse[], nowMs: number): void {
    this.rotate(nowMs)
    const { bytes } = this.current
    for (const use of now) {
      const { keyspace } = use
      const known = before.find((each) => each.keyspace === keyspace)
      const grown = storedBytes(use) - (known === undefined ? 0 : storedBytes(known))
      if (grown > 0) bytes.set(keyspace, (bytes.get(keyspace) ?? 0) + grown)
    }
  }

  growth(nowMs: number): KeyspaceGrowth[] {
    this.rotate(nowMs)
    const periods = this.before === undefined ? [this.current] : [this.before, this.current]
    const seconds = Math.floor((nowMs - periods[0]!.startMs) / 1000)
    const keyspaces = new Set(periods.flatMap(({ bytes }) => [...bytes.keys()]))
    return [...keyspaces].map((keyspace) => {
      const bytes = periods.reduce((sum, period) => sum + (period.bytes.get(keyspace) ?? 0), 0)
      return { keyspace, bytes, seconds }
    })
  }

  private rotate(nowMs: number): void {
    const elapsedMs = nowMs - this.current.startMs
    if (elapsedMs < PERIOD_MS) return
    // After a gap of a whole period, the earlier data is discarded.
    const startMs = nowMs - (elapsedMs % PERIOD_MS)
    const isNext = elapsedMs < 2 * PERIOD_MS
    this.before = isNext ? this.current : { startMs: startMs - PERIOD_MS, bytes: new Map() }
    this.current = { startMs, bytes: new Map() }
  }
}
