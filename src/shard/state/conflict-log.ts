/**
 * The replicated log of a shard's recent conflicts, which `kvctl why KEY` reads. It holds every
 * conflict detected at apply, resolved or rejected, with its explanation as structured data. Its
 * size is bounded by dropping the oldest rows. The bound is fixed by the evaluation version,
 * because apply must not read node configuration. Memory holds only the keys and sizes of the rows,
 * plus the rows that the engine may not have written yet.
 *
 * Conflicts that a cross-shard transaction resolves are logged at commit, not at prepare. Otherwise
 * the log would show merges that never took effect.
 */
import type { Segment, ShardId } from '../../base/ids.ts'
import type { Row } from '../../storage/engine.ts'
import type { WriteBatch } from '../../storage/write-batch.ts'
import {
  conflictKey,
  decodeConflictKey,
  shardTableBounds,
  underShard,
  type ConflictPosition,
  type KeyBounds,
} from '../rows/keys.ts'
import { encodeConflict, type ConflictRecord } from '../rows/conflict-codec.ts'

const LOG_BYTES_MAX = 256 * 1024

interface Place {
  readonly key: Buffer
  readonly bytes: number
}

export class ConflictLog {
  private readonly segment: Segment
  private readonly shard: ShardId
  /** The retained rows, oldest first, starting at index `first`. */
  private places: Place[] = []
  private first = 0
  private bytes = 0
  /** Rows added since the last `stage`. */
  private added: Row[] = []
  /** Rows in write batches that the engine has not confirmed, by batch number. */
  private staged: { readonly sequence: number; readonly rows: readonly Row[] }[] = []
  private dropped: Buffer[] = []

  constructor(segment: Segment, shard: ShardId) {
    this.segment = segment
    this.shard = shard
  }

  /** Total bytes of all rows. It is the same on every replica. */
  get size(): number {
    return this.bytes
  }

  /** The engine key range of the log. */
  get bounds(): KeyBounds {
    return shardTableBounds('conflicts', this.segment, this.shard)
  }

  /** The keys and times of the last `count` records, newest first. */
  latest(count: number): ConflictPosition[] {
    const places = this.places.slice(Math.max(this.first, this.places.length - count))
    return places.reverse().map(({ key }) => decodeConflictKey(key))
  }

  /** Appends a record. Records must be added in key order. */
  add(record: ConflictRecord): void {
    const value = encodeConflict(record)
    const key = conflictKey(this.segment, this.shard, record.at, record.keyspace, record.key)
    this.added.push({ key, value })
    this.keep({ key, bytes: key.length + value.length })
    while (this.bytes > LOG_BYTES_MAX && this.places.length - this.first > 1) this.dropOldest()
  }

  private keep(place: Place): void {
    this.places.push(place)
    this.bytes += place.bytes
  }

  private dropOldest(): void {
    const place = this.places[this.first]!
    this.first += 1
    this.bytes -= place.bytes
    this.dropped.push(place.key)
    if (this.first > 256 && this.first * 2 > this.places.length) {
      this.places = this.places.slice(this.first)
      this.first = 0
    }
  }

  stage(sequence: number, batch: WriteBatch): void {
    for (const { key, value } of this.added) batch.put(key, value)
    for (const key of this.dropped) batch.delete(key)
    if (this.added.length > 0) this.staged.push({ sequence, rows: this.added })
    this.added = []
    this.dropped = []
  }

  /** Reports that the engine has written all batches up to `sequence`. */
  cleanUpTo(sequence: number): void {
    while (this.staged.length > 0 && this.staged[0]!.sequence <= sequence) this.staged.shift()
  }

  /**
   * Creates the log of the right-hand shard of a split, with copies of all rows.
   * @param rows this log's rows, as returned by `allRows`
   */
  copyFor(shard: ShardId, rows: readonly Row[]): ConflictLog {
    const copy = new ConflictLog(this.segment, shard)
    for (const { key, value } of rows) {
      const ownKey = underShard(key, shard)
      copy.added.push({ key: ownKey, value })
      copy.keep({ key: ownKey, bytes: key.length + value.length })
    }
    return copy
  }

  load(rows: readonly Row[]): void {
    for (const { key, value } of rows) this.keep({ key, bytes: key.length + value.length })
  }

  /** Rows that the engine may not have, oldest first. */
  unwritten(): readonly Row[] {
    return [...this.staged.flatMap(({ rows }) => rows), ...this.added]
  }

  /**
   * All rows of the log, oldest first, as of the call to `unwritten`. `stored` may have been read
   * from the engine at any later time. Rows that the log has dropped since then are omitted.
   */
  allRows(stored: readonly Row[], unwritten: readonly Row[]): Row[] {
    const oldest = this.places[this.first]?.key
    if (oldest === undefined) return []
    const rows = new Map<string, Row>()
    for (const row of [...stored, ...unwritten]) {
      if (row.key.compare(oldest) >= 0) rows.set(row.key.toString('latin1'), row)
    }
    return [...rows.values()].sort((a, b) => a.key.compare(b.key))
  }
}
