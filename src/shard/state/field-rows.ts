/**
 * Keeps a replica's rows in the field indexes current. The batch that writes a head also replaces
 * the rows of the head that the engine had, so every engine snapshot has the rows of its heads.
 */
import type { Segment, Timestamp } from '../../base/ids.ts'
import { LazyMap } from '../../base/lazy-map.ts'
import type { WriteBatch } from '../../storage/write-batch.ts'
import { unpackVersion } from '../../versions/packed-version.ts'
import type { Value } from '../../versions/value.ts'
import type { FieldIndexWriter, IndexWriter } from '../rows/index-writer.ts'
import type { IndexTable } from '../rows/index-rows.ts'
import type { DirtyHistory, HeadEntry, HeadPlace } from './head-entry.ts'

/** The rows of one head in one index. */
export interface HeadRows {
  readonly table: IndexTable
  readonly rows: readonly string[]
}

interface Extracted {
  /** Identifies the head. */
  readonly timestamp: Timestamp | undefined
  readonly rows: readonly string[]
}

/** A head with up to this many index rows needs no allowance for them. */
const USUAL_ROWS = 16
/** Estimated memory of an index row in a write batch, beyond its key and value, in bytes. */
const ROW_BYTES = 300

export class FieldRows {
  /**
   * The memory that the index rows are expected to add to each pending version row, judging by the
   * last batches, in bytes. A small document can have a thousand rows in each index.
   */
  bytesPerRow = 0
  private stagedBytes = 0
  private readonly segment: Segment
  private readonly incarnation: string
  /** Collected documents that a pending head has replaced. They leave no history. */
  private readonly collected = new LazyMap<HeadEntry, Value>()
  /** The rows of the dirty heads that queries have passed since the last batch. */
  private readonly extracted = new LazyMap<FieldIndexWriter, Map<HeadEntry, Extracted>>()

  constructor(segment: Segment, incarnation: string) {
    this.segment = segment
    this.incarnation = incarnation
  }

  /** Call when a head that has expired and been collected is overwritten. */
  replacesCollected(entry: HeadEntry, value: Value): void {
    if (value.type === 'json' && !this.collected.has(entry)) this.collected.set(entry, value)
  }

  /** @param superseded oldest first. Unless the entry is new, the first is the stored head. */
  stage(
    batch: WriteBatch,
    indexes: readonly FieldIndexWriter[],
    entry: HeadEntry,
    superseded: readonly DirtyHistory[],
  ): void {
    if (indexes.length === 0) return
    const { keyspace, token, key, isNew } = entry
    const { size, byteSize } = batch
    const value = entry.version?.value
    const former = isNew
      ? this.collected.get(entry)
      : unpackVersion(superseded[0]!.packed, this.incarnation).value
    for (const index of indexes) {
      const unneeded = new Set(index.fieldsOf(former))
      for (const fields of index.fieldsOf(value)) {
        // The rows of a collected head may be gone.
        const isStored = unneeded.delete(fields) && !isNew
        if (!isStored) index.table.put(batch, this.segment, { keyspace, token, key, fields })
      }
      for (const fields of unneeded)
        index.table.delete(batch, this.segment, { keyspace, key, fields })
    }
    const rows = batch.size - size
    if (rows > USUAL_ROWS) this.stagedBytes += rows * ROW_BYTES + batch.byteSize - byteSize
  }

  /** Call after each batch is built, with the number of its version rows, indexed or not. */
  staged(versionRows: number): void {
    if (versionRows > 0) {
      const mean = this.stagedBytes / versionRows
      this.bytesPerRow = Math.floor(Math.max(mean, this.bytesPerRow / 2))
      this.stagedBytes = 0
    }
    this.collected.clear()
    this.extracted.clear()
  }

  /** Returns a function that gives the rows of a dirty head, and parses each head only once. */
  dirtyRowsIn(index: FieldIndexWriter): (entry: HeadEntry) => readonly string[] {
    const known = this.extracted.get(index) ?? new Map<HeadEntry, Extracted>()
    this.extracted.set(index, known)
    return (entry) => {
      const { timestamp } = entry
      let found = known.get(entry)
      if (found === undefined || found.timestamp !== timestamp) {
        found = { timestamp, rows: index.fieldsOf(entry.version?.value) }
        known.set(entry, found)
      }
      return found.rows
    }
  }
}

/** The rows that a head with this value has in all field indexes. */
export function fieldRowsOf(
  index: IndexWriter | undefined,
  { keyspace, key }: Omit<HeadPlace, 'token'>,
  value: Value | undefined,
): HeadRows[] {
  if (index === undefined || value === undefined) return []
  return index.fields.of(keyspace, key).map((each) => {
    return { table: each.table, rows: each.fieldsOf(value) }
  })
}
