/**
 * The work that an engine batch needs on the heads that it replaces, if apply had only their
 * outlines (outlines.ts). The batch's writer reads those heads a few at a time, as they are before
 * the batch (server/common/indexes/batch-writer.ts).
 */
import type { Timestamp } from '../../base/ids.ts'
import type { WriteBatch } from '../../storage/write-batch.ts'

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

interface FormerHeads {
  /** To copy to large rows before the batch, which has pointers to those. */
  readonly copied: FormerHead[]
  /** Documents whose index rows are deleted after the batch. */
  readonly indexed: IndexedHead[]
}

const byBatch = new WeakMap<WriteBatch, FormerHeads>()

export function formerHeadsOf(batch: WriteBatch): FormerHeads | undefined {
  return byBatch.get(batch)
}

export function copyAhead(batch: WriteBatch, head: FormerHead): void {
  listsOf(batch).copied.push(head)
}

export function unindexAfter(batch: WriteBatch, head: IndexedHead): void {
  listsOf(batch).indexed.push(head)
}

function listsOf(batch: WriteBatch): FormerHeads {
  let lists = byBatch.get(batch)
  if (lists === undefined) byBatch.set(batch, (lists = { copied: [], indexed: [] }))
  return lists
}
