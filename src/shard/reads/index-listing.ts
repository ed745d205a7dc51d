/** How a page lists the rows of an index: from the engine, or through the node's scan cache. */
import { reachedEnd, type Row, type ScanRange } from '../../storage/engine.ts'
import { decodeIndexRow, type IndexRow } from '../rows/index-rows.ts'
import type { EngineReads, ListedRow } from './page-rows.ts'

export interface IndexRange extends ScanRange {
  readonly reverse: boolean
  readonly limit: number
  readonly maxBytes: number
}

export interface IndexListing {
  /** The first rows of the range, in the order of the read. */
  readonly rows: readonly ListedRow[]
  /** Whether more rows may follow. If so, there is at least one. */
  readonly hasMore: boolean
}

export type ListIndex = (range: IndexRange) => EngineReads<IndexListing>
/** Whether the head needs this row, which may be left over from another. */
export type IsHeadOf = (row: IndexRow, head: Buffer) => boolean

export interface IndexCache {
  /** @param isHeadOf for a field index */
  page<Page>(read: (list: ListIndex) => EngineReads<Page>, isHeadOf?: IsHeadOf): EngineReads<Page>
}

export const NO_CACHE: IndexCache = { page: (read) => read(listStored) }

function* listStored(range: IndexRange): EngineReads<IndexListing> {
  const stored = (yield [range])[0]!
  return listingOf(stored, !reachedEnd(range, stored))
}

export function listingOf(stored: readonly Row[], hasMore: boolean): IndexListing {
  return { rows: stored.map(decodeIndexRow), hasMore }
}
