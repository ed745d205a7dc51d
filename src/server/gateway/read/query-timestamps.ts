/**
 * Finds an earlier timestamp for a query of a collection that seems unchanged, so that idle shards
 * need not raise their read-timestamp bounds. The choice is only a prediction: each leader checks
 * it, and the page starts again at the current time if it was wrong. See
 * docs/internals/transactions.md "Queries of an unchanged collection".
 */
import { hasFeature } from '../../../base/features.ts'
import { timestamp, TOKEN_END, type Timestamp } from '../../../base/ids.ts'
import type { ScanPage } from '../codec/read-codec.ts'
import type { GatewayContext } from '../shared/context.ts'

/**
 * The greatest age of a timestamp, as a share of the shortest retention. Callers may read any
 * keyspace at it.
 */
const RETENTION_SHARE = 1 / 16
/**
 * How long to use the current time after a wrong prediction, in microseconds. The pause doubles
 * until one is right, because a node cannot foresee the changes of shards that it does not store.
 */
const PAUSE_MICROS_MIN = 250_000
const PAUSE_MICROS_MAX = 16_000_000
const COLLECTIONS_MAX = 1024

/** What a gateway remembers of the queries, or of the counts, of one collection. */
export class QueryHistory {
  /** The last current time that they read at. All their shards have raised their bounds to it. */
  lastAt = 0
  pausedUntil = 0
  private pauseMicros = PAUSE_MICROS_MIN

  predicted(): void {
    this.pauseMicros = PAUSE_MICROS_MIN
  }

  mispredicted(now: Timestamp): void {
    this.lastAt = now
    if (now < this.pausedUntil) return
    this.pausedUntil = now + this.pauseMicros
    this.pauseMicros = Math.min(2 * this.pauseMicros, PAUSE_MICROS_MAX)
  }
}

export class QueryTimestamps {
  private readonly context: GatewayContext
  private readonly histories = new Map<string, QueryHistory>()

  constructor(context: GatewayContext) {
    this.context = context
  }

  /**
   * @param page has the current time
   * @param floor the least timestamp that the client accepts
   * @returns undefined to read at the current time
   */
  earlier(
    page: ScanPage,
    floor: Timestamp,
  ): { readonly at: Timestamp; readonly history: QueryHistory } | undefined {
    if (page.query === undefined || !hasFeature(this.context.cluster.view, 'unloggedQueries'))
      return undefined
    const now = page.at
    const history = this.historyOf(page)
    const { changedAt, loggedUpTo } = this.localState(page)
    const at = timestamp(Math.max(history.lastAt, loggedUpTo))
    const least = Math.max(floor, changedAt, this.oldestFor(page))
    if (least <= at && at < now && now >= history.pausedUntil) return { at, history }
    history.lastAt = now
    return undefined
  }

  private historyOf({ keyspace, start }: ScanPage): QueryHistory {
    const { histories } = this
    const name = `${keyspace}/${start}`
    if (!histories.has(name)) {
      if (histories.size >= COLLECTIONS_MAX) histories.clear()
      histories.set(name, new QueryHistory())
    }
    return histories.get(name)!
  }

  private oldestFor({ keyspace, at }: ScanPage): number {
    const { view, lastRestoredAt, leastRetentionMs } = this.context.cluster
    const { createdAt = at } = view.keyspace(keyspace) ?? {}
    return Math.max(createdAt, lastRestoredAt, at - leastRetentionMs * 1000 * RETENTION_SHARE)
  }

  /** The collection's last change in any local replica, and the least of their shard times. */
  private localState(page: ScanPage): { changedAt: number; loggedUpTo: number } {
    const { shards, router } = this.context
    const { token } = page
    const tokens = { start: token ?? 0, end: token === undefined ? TOKEN_END : token + 1 }
    let [changedAt, least] = [0, Infinity]
    for (const slot of shards.overlapping(tokens)) {
      const machine = router.options.local.machineOf(shards.shardAt(slot))
      if (machine === undefined) continue
      changedAt = Math.max(changedAt, machine.lastChangeIn(page))
      least = Math.min(least, machine.lastTimestamp)
    }
    return { changedAt, loggedUpTo: least === Infinity ? 0 : least }
  }
}
