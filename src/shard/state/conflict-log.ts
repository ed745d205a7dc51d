/**
 * The replicated log of a shard's recent conflicts, which `kvctl why KEY` reads. It holds every
 * conflict detected at apply, resolved or rejected, with its explanation as structured data. Its
 * size is bounded by dropping the oldest rows. The bound is fixed by the evaluation version,
 * because apply must not read node configuration. Memory holds only the keys and sizes of the rows,
 * plus the rows that the engine may not have written yet.
 *
 * Records also end with the values in them (versions/record-end.ts). The leader proposes
 * `collect-conflicts` for a key when the GC point reaches one of its records, and again when it
 * reaches the key's deletion or expiry. That schedule is only in memory, so after a restart every
 * record is examined again. What the command drops does not depend on it.
 *
 * Conflicts that a cross-shard transaction resolves are logged at commit, not at prepare. Otherwise
 * the log would show merges that never took effect.
 */
import type { Key, KeyRef, KeyspaceId, Segment, ShardId } from '../../base/ids.ts'
import { LazyMap } from '../../base/lazy-map.ts'
import type { AnyVersion } from '../../versions/outline.ts'
import { hasEnded } from '../../versions/record-end.ts'
import type { Version } from '../../versions/version.ts'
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
import { encodeConflict, endOfConflict, type ConflictRecord } from '../rows/conflict-codec.ts'

const LOG_BYTES_MAX = 256 * 1024

interface Place {
  readonly key: Buffer
  readonly bytes: number
  readonly at: number
  /** See `ConflictExplanation`; Infinity if it has none. */
  readonly endsAt: number
  readonly owner: LoggedKey
  /** Whether the GC point has passed the record, and its key was found to live on. */
  isExamined: boolean
}

export type ListedConflict = ConflictPosition & Pick<Place, 'endsAt'>

/** A key that has records. */
interface LoggedKey extends KeyRef {
  records: number
  /** The earliest deletion or expiry of the key since its head was last examined. */
  mayEndAt: number
}

const NO_DUES: ReadonlyMap<KeyspaceId, number> = new Map()

export class ConflictLog {
  private readonly segment: Segment
  private readonly shard: ShardId
  /** The retained rows, oldest first, starting at index `first`. */
  private places: Place[] = []
  private first = 0
  private readonly keys = new LazyMap<string, LoggedKey>()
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

  /** For each keyspace with records, the lowest GC point at which one must be examined. */
  get dues(): ReadonlyMap<KeyspaceId, number> {
    if (this.knownDues !== undefined) return this.knownDues
    const dues = new Map<KeyspaceId, number>()
    for (const place of this.retained) {
      const { keyspace } = place.owner
      dues.set(keyspace, Math.min(dueOf(place), dues.get(keyspace) ?? Infinity))
    }
    return (this.knownDues = dues)
  }

  /** The keys with a record that must be examined at the GC point `point`. */
  dueKeys(keyspace: KeyspaceId, point: number): Key[] {
    const due = this.retained.filter((it) => it.owner.keyspace === keyspace && dueOf(it) <= point)
    return [...new Set(due.map(({ owner }) => owner.key))]
  }

  /** Whether the key has a record from `time` or earlier. */
  hasRecordUpTo(key: KeyRef, time: number): boolean {
    const owner = this.keys.get(nameOf(key))
    return this.retained.some((place) => place.owner === owner && place.at <= time)
  }

  private get retained(): Place[] {
    return this.places.slice(this.first)
  }

  /** The last `count` records without their contents, newest first. */
  latest(count: number): ListedConflict[] {
    const places = this.places.slice(Math.max(this.first, this.places.length - count))
    return places.reverse().map(({ key, endsAt }) => ({ ...decodeConflictKey(key), endsAt }))
  }

  /** Appends a record. Records must be added in key order. */
  add(record: ConflictRecord): void {
    const value = encodeConflict(record)
    const key = conflictKey(this.segment, this.shard, record.at, record.keyspace, record.key)
    this.added.push({ key, value })
    this.keep({ key, value })
    while (this.bytes > LOG_BYTES_MAX && this.places.length - this.first > 1) this.dropOldest()
  }

  /** Notes when a new head may end the records of its key, which still has the head before. */
  headWritten(key: KeyRef & { readonly timestamp: number | undefined }, head: Version): void {
    if (this.keys.size === 0) return
    // A transaction that deletes a key and creates it again writes no tombstone.
    const wasDeleted = head.value === undefined || (head.recreatedAt ?? 0) > (key.timestamp ?? 0)
    const at = wasDeleted ? head.timestamp : head.expiry
    const owner = at === 0 ? undefined : this.keys.get(nameOf(key))
    if (owner === undefined || owner.mayEndAt <= at) return
    owner.mayEndAt = at
    this.knownDues = undefined
  }

  /** Drops the records of a key that have ended by the GC point `point`. */
  collect(key: KeyRef, head: AnyVersion | undefined, point: number): void {
    const owner = this.keys.get(nameOf(key))
    if (owner === undefined) return
    this.dropAll((place) => place.owner === owner && hasEnded(place, head, point))
    for (const place of this.places)
      if (place.owner === owner && place.at <= point) place.isExamined = true
    owner.mayEndAt = (head?.value !== undefined && head.expiry) || Infinity
    this.knownDues = undefined
  }

  dropKeyspaces(isDropped: (keyspace: KeyspaceId) => boolean): void {
    this.dropAll(({ owner }) => isDropped(owner.keyspace))
  }

  private dropAll(isDropped: (place: Place) => boolean): void {
    const kept: Place[] = []
    for (const place of this.retained) {
      if (isDropped(place)) this.drop(place)
      else kept.push(place)
    }
    this.places = kept
    this.first = 0
  }

  private keep({ key, value }: Row): void {
    const bytes = key.length + value.length
    const { at, ...logged } = decodeConflictKey(key)
    const name = nameOf(logged)
    const owner = this.keys.get(name) ?? { ...logged, records: 0, mayEndAt: Infinity }
    if (owner.records++ === 0) this.keys.set(name, owner)
    this.places.push({ key, bytes, at, endsAt: endOfConflict(value), owner, isExamined: false })
    this.bytes += bytes
    this.knownDues = undefined
  }

  private drop({ key, bytes, owner }: Place): void {
    this.bytes -= bytes
    this.dropped.push(key)
    if (--owner.records === 0) this.keys.delete(nameOf(owner))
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
   * Creates the log of the right-hand shard of a split, with copies of all rows. This shard
   * no longer sees the deletions of the keys that move, so its records are examined again.
   * @param rows this log's rows, as returned by `allRows`
   */
  copyFor(shard: ShardId, rows: readonly Row[]): ConflictLog {
    for (const place of this.places) place.isExamined = false
    this.knownDues = undefined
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
    return this.retained.flatMap(({ key }) => rows.get(key.toString('latin1')) ?? [])
  }
}

function dueOf({ at, endsAt, owner, isExamined }: Place): number {
  return Math.min(endsAt, isExamined ? owner.mayEndAt : at)
}

function nameOf({ keyspace, key }: KeyRef): string {
  return `${keyspace}/${key}`
}
