/**
 * Deletes index rows that no head needs, for a replica that keeps writing. The deletes go into the
 * replica's own write batches, which orders them with the rows that it puts.
 *
 * A row is deleted only if its key has not changed since the search began. Comparing values would
 * not do: a field that goes from A to B and back needs the row that the search found unneeded.
 */
import type { Segment } from '../../base/ids.ts'
import type { WriteBatch } from '../../storage/write-batch.ts'
import type { IndexRow, IndexTable } from '../rows/index-rows.ts'
import type { HeadCache } from './head-cache.ts'

export interface Suspects {
  readonly table: IndexTable
  readonly rows: readonly IndexRow[]
  /** The cache's change counter when the search began. */
  readonly since: number
}

export class ExtraIndexRows {
  private readonly heads: HeadCache
  private found: Suspects[] = []

  constructor(heads: HeadCache) {
    this.heads = heads
  }

  /** Starts a search. Returns the rows whose newest heads can be looked up in the engine. */
  suspects(table: IndexTable, rows: readonly IndexRow[]): Suspects {
    const { heads } = this
    const clean = rows.filter(({ keyspace, key }) => heads.peek(keyspace, key)?.dirty !== true)
    return { table, rows: clean, since: heads.changeCounter }
  }

  /** Schedules the deletes for the next batch. Pass the suspects that their heads do not need. */
  remove(suspects: Suspects): void {
    this.found.push(suspects)
  }

  stage(batch: WriteBatch, segment: Segment): void {
    if (this.found.length === 0) return
    for (const { table, rows, since } of this.found.splice(0)) {
      if (this.heads.mayHaveChanged(since)) continue
      for (const row of rows) {
        const changed = this.heads.peek(row.keyspace, row.key)?.changed ?? 0
        if (changed <= since) table.delete(batch, segment, row)
      }
    }
  }
}
