/**
 * Reads one page of a scan in key order across partitions, all at one timestamp. The first round
 * usually fills the page. If keys are spread unevenly or many are deleted, further rounds ask the
 * nodes that have more rows for twice as many. After a few rounds, or half of the request's time,
 * the page is returned as it is.
 */
import { TOKEN_END, type Key } from '../../../base/ids.ts'
import { encodeKeyCursor } from '../codec/key-cursor.ts'
import { encodeRow } from '../codec/read-codec.ts'
import { rangeAfterKey, type KeyRange } from '../../access/scan-bounds.ts'
import type { TokenRange } from '../../../shard/descriptor.ts'
import type { ReadRow } from '../../../shard/messages/request.ts'
import { rowBytes } from '../../calls/row-bytes.ts'
import { OrderedMerge } from './ordered-merge.ts'
import { OrderedRound } from './ordered-round.ts'
import type { PageReads } from './page-reads.ts'
import { PAGE_BYTES } from './scan-cursors.ts'

/** Bounds the work of a request: in each round, a node passes up to 10,000 deleted keys. */
const ROUNDS_MAX = 4

/** The page must have a timestamp and `cursorScope`. */
export function scanInKeyOrder(reads: PageReads): void {
  const { page } = reads
  const { at, reverse, keyspace } = page
  const rows: ReadRow[] = []
  let bytes = 0
  let rounds = 0

  const respond = (key: Key | undefined): void => {
    const cursor = key === undefined ? null : encodeKeyCursor(page.cursorScope!, { key, at })
    const scan = { rows: rows.map(encodeRow), cursor, readAt: at, keyspaceId: keyspace }
    reads.respond({ ...scan, reverse, keyOrder: true })
  }

  const readRound = (keys: KeyRange, tokens: readonly TokenRange[], growth: number): void => {
    const merge = new OrderedMerge(reverse, page.limit - rows.length, PAGE_BYTES - bytes)
    new OrderedRound(reads, { keys, tokens, growth, merge, earlierRows: rows }, () => {
      for (const row of merge.rows) {
        rows.push(row)
        bytes += rowBytes(row)
      }
      const { completeTo } = merge
      const isFull = rows.length >= page.limit || bytes >= PAGE_BYTES
      const isLast = ++rounds === ROUNDS_MAX || reads.isLate
      if (completeTo === undefined || isFull || isLast) respond(completeTo)
      else readRound(rangeAfterKey(keys, completeTo, reverse), merge.unfinished(), growth * 2)
    }).start()
  }

  // The replies of all nodes add up to about one page, and their merge is another.
  reads.whenRoomFor(2, () =>
    readRound({ start: page.start, end: page.end }, [{ start: 0, end: TOKEN_END }], 1),
  )
}
