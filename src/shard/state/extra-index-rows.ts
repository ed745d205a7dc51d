/**
 * Deletes rows of the key index that have no head, for a replica that keeps writing. The deletes go
 * into the replica's own write batches, which orders them with the rows of keys that it creates.
 *
 * A row is deleted only if its key still has no head when the batch is built. The engine shows that
 * for the time of the search, and the head cache for the time since.
 */
import type { Segment } from '../../base/ids.ts'
import type { WriteBatch } from '../../storage/write-batch.ts'
import { indexKey, type IndexWriter } from '../rows/index-rows.ts'
import type { HeadCache } from './head-cache.ts'
import type { HeadPlace } from './head-entry.ts'

export interface Suspects {
  readonly places: readonly HeadPlace[]
  /** The cache's change counter when the search began. */
  readonly since: number
}

export class ExtraIndexRows {
  private readonly heads: HeadCache
  private found: Suspects[] = []

  constructor(heads: HeadCache) {
    this.heads = heads
  }

  /** Starts a search. Returns the keys whose heads must be looked up in the engine. */
  suspects(places: readonly HeadPlace[]): Suspects {
    const since = this.heads.changeCounter
    return { places: places.filter((place) => !this.hasCachedHead(place)), since }
  }

  /** Schedules the deletes for the next batch. Pass the suspects without a head in the engine. */
  remove(suspects: Suspects): void {
    this.found.push(suspects)
  }

  stage(batch: WriteBatch, segment: Segment, index: IndexWriter): void {
    if (this.found.length === 0) return
    for (const { places, since } of this.found.splice(0)) {
      if (this.heads.mayHaveChanged(since)) continue
      for (const place of places) {
        if (this.hasCachedHead(place)) continue
        batch.delete(indexKey(segment, place))
        index.deletedRows += 1
      }
    }
  }

  private hasCachedHead({ keyspace, key }: HeadPlace): boolean {
    return this.heads.peek(keyspace, key)?.hasHead === true
  }
}
