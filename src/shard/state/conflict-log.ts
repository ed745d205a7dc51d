/**
 * The replicated log of a shard's recent conflicts, which `kvctl why KEY` reads. It holds every
 * conflict detected at apply, resolved or rejected, with its explanation as structured data. Its
 * size is bounded by dropping the oldest rows. The bound is fixed by the evaluation version,
 * because apply must not read node configuration. Memory holds only the keys and sizes of the rows,
 * plus the rows that the engine may not have written yet.
 *
 * A record repeats values of its key, so it is part of the key's history: it is dropped once the
 * keyspace's GC point has passed it, or with the keyspace.
 *
 * Conflicts that a cross-shard transaction resolves are logged at commit, not at prepare. Otherwise
 * the log would show merges that never took effect.
 */
import type { KeyspaceId, Segment, ShardId } from '../../base/ids.ts'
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
import { encodeConflict, retainedFrom, type ConflictRecord } from '../rows/conflict-codec.ts'

const LOG_BYTES_MAX = 256 * 1024

interface Place {
  readonly key: Buffer
  readonly bytes: number
  readonly keyspace: KeyspaceId
  /** The GC point at which the row is dropped. */
  readonly due: number
}

const NO_DUES: ReadonlyMap<KeyspaceId, number> = new Map()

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
  /** The result of `dues`; undefined if the rows have changed since. */
  private knownDues: ReadonlyMap<KeyspaceId, number> | undefined = NO_DUES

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

  /** For each keyspace with records, the lowest GC point that drops one. */
  get dues(): ReadonlyMap<KeyspaceId, number> {
    if (this.knownDues !== undefined) return this.knownDues
    const dues = new Map<KeyspaceId, number>()
    for (const { keyspace, due } of this.places.slice(this.first))
      dues.set(keyspace, Math.min(due, dues.get(keyspace) ?? Infinity))
    return (this.knownDues = dues)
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
    this.keep({ key, value })
    while (this.bytes > LOG_BYTES_MAX && this.places.length - this.first > 1) this.dropOldest()
  }

  /** Drops the records of a keyspace that the GC point `point` has reached. */
  collect(keyspace: KeyspaceId, point: number): void {
    const first = this.dues.get(keyspace)
    if (first === undefined || first > point) return
    const kept: Place[] = []
    for (const place of this.places.slice(this.first)) {
      if (place.keyspace === keyspace && place.due <= point) this.drop(place)
      else kept.push(place)
    }
    this.places = kept
    this.first = 0
  }

  private keep({ key, value }: Row): void {
    const bytes = key.length + value.length
    const { keyspace } = decodeConflictKey(key)
    this.places.push({ key, bytes, keyspace, due: retainedFrom(key, value) })
    this.bytes += bytes
    this.knownDues = undefined
  }

  private drop({ key, bytes }: Place): void {
    this.bytes -= bytes
    this.dropped.push(key)
    this.knownDues = undefined
  }

  private dropOldest(): void {
    this.drop(this.places[this.first]!)
    this.first += 1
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
      const row = { key: underShard(key, shard), value }
      copy.added.push(row)
      copy.keep(row)
    }
    return copy
  }

  load(rows: readonly Row[]): void {
    for (const row of rows) this.keep(row)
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
    const rows = new Map([...stored, ...unwritten].map((row) => [row.key.toString('latin1'), row]))
    return this.places
      .slice(this.first)
      .flatMap(({ key }) => rows.get(key.toString('latin1')) ?? [])
  }
}
