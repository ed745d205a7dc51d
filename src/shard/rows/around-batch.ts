/**
 * The large values that stay out of an engine batch: the heads that it replaces, if apply had only
 * their outlines (outlines.ts), and the many new values of a large transaction. The batch's writer
 * handles them a few at a time (server/store/indexes/batch-writer.ts).
 */
import type { Timestamp } from '../../base/ids.ts'
import type { WriteBatch } from '../../storage/write-batch.ts'
import type { AnyPacked, AnyVersion } from '../../versions/outline.ts'

export interface FormerHead {
  /** The engine key of the head row. */
  readonly key: Buffer
  readonly at: Timestamp
  /** Encoded size of its value. */
  readonly bytes: number
}

export interface IndexedHead extends FormerHead {
  /** Deletes the index rows that only this head needed, given its row with the value. */
  readonly deleteRows: (row: Buffer, deletes: WriteBatch) => void
}

interface NewRow {
  readonly key: Buffer
  readonly bytes: number
  readonly encode: () => Buffer
}

interface AroundBatch {
  /** Large rows to write before the batch, which has pointers to them. */
  readonly ahead: NewRow[]
  /** To copy to large rows before the batch, which has pointers to those. */
  readonly copied: FormerHead[]
  /** Documents whose index rows are deleted after the batch. */
  readonly indexed: IndexedHead[]
}

const byBatch = new WeakMap<WriteBatch, AroundBatch>()
const writtenAhead = new WeakSet<AnyVersion>()

/**
 * Lets the version's large row be written ahead. A replay must choose the same versions: if it
 * supersedes one before its batch, it deletes the row that a crash may have left.
 */
export function mayWriteAhead(version: AnyPacked): void {
  if (typeof version !== 'string') writtenAhead.add(version)
}

export function isWrittenAhead(version: AnyPacked): boolean {
  return typeof version !== 'string' && writtenAhead.has(version)
}

export function putAhead(batch: WriteBatch, row: NewRow): void {
  listsOf(batch).ahead.push(row)
}

export function workAround(batch: WriteBatch): AroundBatch | undefined {
  return byBatch.get(batch)
}

export function copyAhead(batch: WriteBatch, head: FormerHead): void {
  listsOf(batch).copied.push(head)
}

export function unindexAfter(batch: WriteBatch, head: IndexedHead): void {
  listsOf(batch).indexed.push(head)
}

function listsOf(batch: WriteBatch): AroundBatch {
  let lists = byBatch.get(batch)
  if (lists === undefined) byBatch.set(batch, (lists = { ahead: [], copied: [], indexed: [] }))
  return lists
}
