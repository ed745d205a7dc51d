/**
 * Finds an earlier timestamp for a query while the cluster seems unchanged, so that idle shards
 * seldom raise their read-timestamp bounds. The choice is only a prediction: each leader checks
 * it, and the page starts again at the current time if it was wrong. See
 * docs/internals/transactions.md "Queries of unchanged data".
 */
import { timestamp, TOKEN_END, type Timestamp } from '../../../base/ids.ts'
import type { ShardMachine } from '../../../shard/machine.ts'
import type { ScanPage } from '../codec/read-codec.ts'
import type { GatewayContext } from '../shared/context.ts'

/**
 * The greatest age of a timestamp, in microseconds. Callers take it for the present, and are
 * promised 2 s, of which the rest is for this node's clock offset.
 */
const AGE_MICROS_MAX = 1_500_000
/** The same as a share of the shortest retention, because callers may read any keyspace at it. */
const RETENTION_SHARE = 1 / 16
/**
 * How long to use the current time after a wrong prediction, in microseconds. The pause doubles
 * until one is right, because a node cannot foresee the changes of shards that it does not store.
 */
const PAUSE_MICROS_MIN = 250_000
const PAUSE_MICROS_MAX = 16_000_000

export class QueryTimestamps {
  readonly context: GatewayContext
  /** The last current time that a query read at. All shards have raised their bounds to it. */
  private lastAt = 0
  private pausedUntil = 0
  private pauseMicros = PAUSE_MICROS_MIN

  constructor(context: GatewayContext) {
    this.context = context
  }

  /**
   * @param page has the current time
   * @param floor the least timestamp that the client accepts
   * @returns undefined to read at the current time
   */
  earlier(page: ScanPage, floor: Timestamp): Timestamp | undefined {
    if (page.query === undefined) return undefined
    const now = page.at
    const machines = this.localMachines()
    const logged = machines.reduce((least, it) => Math.min(least, it.lastTimestamp), Infinity)
    const at = timestamp(Math.max(this.lastAt, machines.length === 0 ? 0 : logged))
    const least = Math.max(floor, this.oldestFor(page))
    const isUsable = least <= at && at < now && now >= this.pausedUntil
    if (isUsable && machines.every((machine) => machine.lastChangeBy(now) <= at)) return at
    this.lastAt = now
    return undefined
  }

  predicted(): void {
    this.pauseMicros = PAUSE_MICROS_MIN
  }

  mispredicted(now: Timestamp): void {
    this.lastAt = now
    if (now < this.pausedUntil) return
    this.pausedUntil = now + this.pauseMicros
    this.pauseMicros = Math.min(2 * this.pauseMicros, PAUSE_MICROS_MAX)
  }

  private oldestFor({ keyspace, at }: ScanPage): number {
    const { view, lastRestoredAt, leastRetentionMs } = this.context.cluster
    const { createdAt = at } = view.keyspace(keyspace) ?? {}
    const ageMicros = Math.min(AGE_MICROS_MAX, leastRetentionMs * 1000 * RETENTION_SHARE)
    return Math.max(createdAt, lastRestoredAt, at - ageMicros)
  }

  private localMachines(): Pick<ShardMachine, 'lastChangeBy' | 'lastTimestamp'>[] {
    const { shards, router } = this.context
    const slots = shards.overlapping({ start: 0, end: TOKEN_END })
    return slots.flatMap((slot) => router.options.local.machineOf(shards.shardAt(slot)) ?? [])
  }
}
