/**
 * Keeps a replica's rows in the field indexes current. The batch that writes a head also replaces
 * the rows of the head that the engine had, so every engine snapshot has the rows of its heads.
 */
import type { KeyRef, Segment, Timestamp } from '../../base/ids.ts'
import { LazyMap } from '../../base/lazy-map.ts'
import type { WriteBatch } from '../../storage/write-batch.ts'
import {
  isOutline,
  storedBytes,
  whole,
  type AnyVersion,
  type Outline,
} from '../../versions/outline.ts'
import { unpackVersion } from '../../versions/packed-version.ts'
import type { Version } from '../../versions/version.ts'
import { elementCount } from '../../versions/indexes/overflow-rows.ts'
import { unindexAfter } from '../rows/around-batch.ts'
import { changeRows, type RowChange } from '../rows/index-batches.ts'
import type { FieldIndexWriter, HeadFields, IndexWriter } from '../rows/index-writer.ts'
import type { IndexTable } from '../rows/index-rows.ts'
import { headKey, type HeadPosition } from '../rows/keys.ts'
import { decodeHead } from '../rows/rows.ts'
import type { DirtyHistory, HeadEntry } from './head-entry.ts'

/** The rows of one head in one index. */
export interface HeadRows extends HeadFields {
  readonly table: IndexTable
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
/** Queries remember this many bytes of the rows of heads that have more than usual. */
const EXTRACTED_BYTES_MAX = 8 << 20
/** Estimated memory of a string beyond its characters, in bytes. */
const STRING_BYTES = 48

/** Parsing 256 bytes of a document counts as much as examining one row. */
const PARSED_BYTES_SHIFT = 8

export class FieldRows {
  /**
   * The memory that the index rows are expected to add to each pending version row, judging by the
   * last batches, in bytes. A small document can have thousands of rows in each index.
   */
  bytesPerRow = 0
  private stagedBytes = 0
  /** The heads whose index rows are not in `stagedBytes`, because the batch was full. */
  private deferredHeads = 0
  private extractedBytes = 0
  private readonly segment: Segment
  private readonly incarnation: string
  /** Collected documents that a pending head has replaced. They leave no history. */
  private readonly collected = new LazyMap<HeadEntry, AnyVersion>()
  /** The rows of the dirty heads that queries have passed since the last batch. */
  private readonly extracted = new LazyMap<FieldIndexWriter, Map<HeadEntry, Extracted>>()

  constructor(segment: Segment, incarnation: string) {
    this.segment = segment
    this.incarnation = incarnation
  }

  /** Call when a head that has expired and been collected is overwritten. */
  replacesCollected(entry: HeadEntry, head: AnyVersion): void {
    if (head.value?.type === 'json' && !this.collected.has(entry)) this.collected.set(entry, head)
  }

  /** @param superseded oldest first. Unless the entry is new, the first is the stored head. */
  stage(
    batch: WriteBatch,
    indexes: readonly FieldIndexWriter[],
    entry: HeadEntry,
    superseded: readonly DirtyHistory[],
  ): void {
    if (indexes.length === 0) return
    const { isNew } = entry
    const version = whole(entry.version)
    const { size, byteSize } = batch
    const stored = isNew
      ? this.collected.get(entry)
      : unpackVersion(superseded[0]!.packed, this.incarnation)
    // Without the former value, all rows of the head are put.
    const former = isOutline(stored) ? undefined : stored
    if (isOutline(stored)) this.unindexLater(batch, indexes, entry, stored, version)
    const added = indexes.filter((index) =>
      changeRows(batch, this.change(index, entry, former, version)),
    )
    if (added.length === 0) this.deferredHeads += 1
    const rows = batch.size - size
    if (rows > USUAL_ROWS) this.stagedBytes += rows * ROW_BYTES + batch.byteSize - byteSize
  }

  private unindexLater(
    batch: WriteBatch,
    indexes: readonly FieldIndexWriter[],
    { keyspace, token, key, isNew }: HeadEntry,
    outline: Outline,
    version: Version | undefined,
  ): void {
    if (outline.value.type !== 'json') return
    unindexAfter(batch, {
      key: headKey(this.segment, keyspace, token, key),
      at: outline.timestamp,
      bytes: storedBytes(outline),
      deleteRows: (row, deletes) => {
        const former = decodeHead(row, this.incarnation)
        for (const index of indexes)
          this.change(index, { keyspace, token, key, isNew }, former, version)(undefined, deletes)
      },
    })
  }

  private change(
    index: FieldIndexWriter,
    { keyspace, token, key, isNew }: HeadPosition & { readonly isNew: boolean },
    former: Version | undefined,
    head: Version | undefined,
  ): RowChange {
    const { segment } = this
    const { table } = index
    return (puts, deletes) => {
      if (table.isClosed || ((puts && head?.value) ?? (deletes && former?.value)) === undefined)
        return 0
      const stored = index.fieldsOf(key, former)
      const { rows, expiry } = index.fieldsOf(key, head)
      const unneeded = new Set(stored.rows)
      for (const fields of rows) {
        // The rows of a collected head may be gone.
        const isStored = expiry === stored.expiry && unneeded.delete(fields) && !isNew
        if (puts && !isStored) table.put(puts, segment, { keyspace, token, key, fields, expiry })
      }
      if (deletes !== undefined) {
        for (const fields of unneeded)
          table.delete(deletes, segment, { keyspace, key, fields, expiry: stored.expiry })
      }
      const parsed = textBytes(former) + textBytes(head)
      return elementCount(stored.rows) + elementCount(rows) + (parsed >>> PARSED_BYTES_SHIFT)
    }
  }

  /** Call after each batch is built, with the number of its version rows, indexed or not. */
  staged(versionRows: number): void {
    if (versionRows > this.deferredHeads) {
      const mean = this.stagedBytes / (versionRows - this.deferredHeads)
      this.bytesPerRow = Math.floor(Math.max(mean, this.bytesPerRow / 2))
      this.stagedBytes = 0
    }
    this.deferredHeads = this.extractedBytes = 0
    this.collected.clear()
    this.extracted.clear()
  }

  /** Returns a function that gives the rows of a dirty head, and remembers them. */
  dirtyRowsIn(index: FieldIndexWriter): (entry: HeadEntry) => readonly string[] {
    const known = this.extracted.get(index) ?? new Map<HeadEntry, Extracted>()
    this.extracted.set(index, known)
    return (entry) => {
      const { timestamp } = entry
      let found = known.get(entry)
      if (found === undefined || found.timestamp !== timestamp) {
        const { rows } = index.fieldsOf(entry.key, whole(entry.version))
        if (rows.length > USUAL_ROWS) {
          for (const fields of rows) this.extractedBytes += fields.length + STRING_BYTES
          if (this.extractedBytes > EXTRACTED_BYTES_MAX) return rows
        }
        known.set(entry, (found = { timestamp, rows }))
      }
      return found.rows
    }
  }
}

function textBytes(version: Version | undefined): number {
  return version?.value?.type === 'json' ? version.value.value.length : 0
}

/** The rows that a head has in all field indexes. */
export function fieldRowsOf(
  index: IndexWriter | undefined,
  { keyspace, key }: KeyRef,
  head: Version | undefined,
): HeadRows[] {
  if (index === undefined || head?.value === undefined) return []
  return index.fields.of(keyspace, key).map((each) => {
    return { table: each.table, ...each.fieldsOf(key, head) }
  })
}

/** Deletes rows that `fieldRowsOf` has returned. */
export function deleteFieldRows(
  batch: WriteBatch,
  segment: Segment,
  place: KeyRef,
  found: readonly HeadRows[],
): void {
  for (const { table, rows, expiry } of found) {
    changeRows(batch, (_, deletes) => {
      if (deletes === undefined) return 0
      for (const fields of rows) table.delete(deletes, segment, { ...place, fields, expiry })
      return rows.length
    })
  }
}
