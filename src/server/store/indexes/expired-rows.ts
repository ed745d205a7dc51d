/**
 * Moves the index rows of expired documents that a query has passed to a table of their own, so
 * that later queries need not pass them. They stay there until their heads are collected.
 *
 * The expiry is part of a row's key, so no write can make such a row live again. Only a query at an
 * earlier timestamp needs it. One that must keep its timestamp reads both tables
 * (shard/reads/expired-listing.ts). Any other is refused, which makes its gateway take a new
 * timestamp, so rows are not moved while a running query needs them.
 */
import { ByteReader, ByteWriter } from '../../../base/bytes.ts'
import { timestamp, type Timestamp } from '../../../base/ids.ts'
import { slicesOf } from '../../../base/iterators.ts'
import type { IndexRow, IndexTable } from '../../../shard/rows/index-rows.ts'
import { INDEX_EXPIRED_KEY } from '../../../shard/rows/keys.ts'
import type { Engine } from '../../../storage/engine.ts'
import { WriteBatch } from '../../../storage/write-batch.ts'

/** A row stays this long after its expiry, for queries on their way, in microseconds. */
const GRACE_MICROS = 2_000_000
/** A query counts as running for one to two such periods after a request, in milliseconds. */
const RUNNING_MS = 5000
/** Fewer rows are not worth a write. */
const ROWS_MIN = 64
const BATCH_ROWS = 2000

export class ExpiredRows {
  /** Rows that expire up to this timestamp may have left their table, in any index. */
  removedUpTo = timestamp(0)
  /** Those up to this one may be in neither table, because a release before 0.18 deleted them. */
  lostUpTo = timestamp(0)
  private readonly engine: Engine
  /** The oldest timestamp of a query, for the current period and the one before it. */
  private readonly oldest = new Map<number, number>()
  private isMoving = false

  constructor(engine: Engine) {
    this.engine = engine
  }

  async load(tables: readonly IndexTable[]): Promise<void> {
    const stored = await this.engine.get(INDEX_EXPIRED_KEY)
    if (stored === undefined) return
    const reader = new ByteReader(stored)
    this.removedUpTo = timestamp(reader.varint())
    this.lostUpTo = reader.remaining === 0 ? this.removedUpTo : timestamp(reader.varint())
    for (const table of tables) {
      const moved = await this.engine.iterate({ ...table.expiredBounds, limit: 1 })
      if (moved.length > 0) table.movedUpTo = this.removedUpTo
    }
  }

  /** Call when a query arrives. */
  keepFor(at: Timestamp, nowMs: number): void {
    const { oldest } = this
    const period = Math.floor(nowMs / RUNNING_MS)
    oldest.set(period, Math.min(oldest.get(period) ?? Infinity, at))
    for (const each of oldest.keys()) if (each < period - 1) oldest.delete(each)
  }

  /** @param at the timestamp of the query that has passed these rows */
  async move(table: IndexTable, passed: readonly IndexRow[], at: Timestamp): Promise<void> {
    const upTo = Math.min(at - GRACE_MICROS, ...this.oldest.values())
    const rows = passed.filter(({ expiry }) => expiry <= upTo)
    if (this.isMoving || rows.length < ROWS_MIN) return
    this.isMoving = true
    for (const { expiry } of rows) if (expiry > this.removedUpTo) this.removedUpTo = expiry
    const mark = new ByteWriter().varint(this.removedUpTo).varint(this.lostUpTo).finish()
    for (const slice of slicesOf(rows, BATCH_ROWS)) {
      const batch = new WriteBatch().put(INDEX_EXPIRED_KEY, mark)
      for (const row of slice) table.moveExpired(batch, row)
      await this.engine.write(batch)
    }
    this.isMoving = false
  }
}
