/**
 * Reads rows across partitions in key order or in the order of an index, all at one timestamp: a
 * page of a scan or query, or everything that a count selects.
 *
 * The first round usually fills a page. If rows are spread unevenly or many are deleted, further
 * rounds ask the nodes that have more rows for twice as many. After a few rounds, or half of the
 * request's time, a page is returned as it is. A count drops the rows of each round, and goes on.
 */
import { TOKEN_END, type Key } from '../../../base/ids.ts'
import { encodeKeyCursor } from '../codec/key-cursor.ts'
import { encodeRow } from '../codec/read-codec.ts'
import { rangeAfterKey } from '../access/scan-bounds.ts'
import type { TokenRange } from '../../../shard/descriptor.ts'
import { IndexLayout, ROW_FIELD_BYTES } from '../../../versions/indexes/index-layout.ts'
import type { ReadRow } from '../../../shard/messages/request.ts'
import type { IndexQuery } from '../../../versions/indexes/types.ts'
import { OrderedMerge } from './ordered-merge.ts'
import { OrderedRound, type Remainder } from './ordered-round.ts'
import { otherTypeWarning } from './other-types.ts'
import type { PageReads } from './page-reads.ts'
import { PAGE_BYTES } from './scan-cursors.ts'

/** Bounds the work of a page: in each round, a node passes up to 10,000 deleted keys. */
const ROUNDS_MAX = 4
/** A longer position is shortened for the cursor, which should fit a URL. */
const CURSOR_POSITION_BYTES = 2 * ROW_FIELD_BYTES

interface Consumer {
  /** The rows of earlier rounds that are still in memory. */
  readonly held: readonly ReadRow[]
  /** Sets the limits of the next round. */
  newMerge(): OrderedMerge
  /** Takes the rows of a round. Returns whether it wants more, if there are any. */
  take(merge: OrderedMerge): boolean
  /** @param completeTo undefined = there are no more rows */
  end(completeTo: Key | undefined): void
}

/** The page must have a timestamp and `cursorScope`. */
export function readOrderedPage(reads: PageReads): void {
  const { reverse, keyspace, limit, query, cursorScope } = reads.page
  const held: ReadRow[] = []
  let bytes = 0
  let rounds = 0
  // A position has whole values. If the page ends at a long one, the next row is read too, so that
  // the cursor needs only the bytes that tell the two apart.
  let longEnd: Key | undefined
  let next: Key | undefined
  readRounds(reads, {
    held,
    newMerge: () =>
      longEnd === undefined
        ? new OrderedMerge(reverse, limit - held.length, PAGE_BYTES - bytes)
        : new OrderedMerge(reverse, 1, PAGE_BYTES),
    take: (merge) => {
      if (longEnd !== undefined) {
        next = merge.rows[0]?.position ?? merge.completeTo
        return false
      }
      for (const row of merge.rows) held.push(row)
      bytes += merge.bytes
      if (!merge.isFull && ++rounds < ROUNDS_MAX && !reads.isLate) return true
      if (query && !reads.isLate && isLong(query, merge.completeTo)) longEnd = merge.completeTo
      return longEnd !== undefined
    },
    end: (completeTo) => {
      const key = longEnd === undefined ? completeTo : next && shortened(longEnd, next)
      const { at } = reads.page
      const isLegacy = query?.isLegacy
      const cursor = key === undefined ? null : encodeKeyCursor(cursorScope!, { key, at, isLegacy })
      const page = { rows: held.map(encodeRow), cursor, readAt: at }
      if (query !== undefined)
        reads.respond({
          query: { ...page, currentOrder: !isLegacy, warning: otherTypeWarning(reads.page, held) },
        })
      else reads.respond({ scan: { ...page, keyspaceId: keyspace, reverse, keyOrder: true } })
    },
  })
}

function isLong(query: IndexQuery, position = ''): boolean {
  if (position.length <= CURSOR_POSITION_BYTES) return false
  return new IndexLayout(query).truncatedPartOf(position) !== undefined
}

/** A start of `position` that `next` does not have. A query resumes beyond all that start so. */
function shortened(position: Key, next: Key): Key {
  let shared = 0
  while (shared < position.length && position[shared] === next[shared]) shared++
  return position.slice(0, Math.max(shared + 1, CURSOR_POSITION_BYTES)) as Key
}

/** Counts the rows of the page and of all that follow it, up to `limit`. */
export function countOrdered(reads: PageReads, limit: number): void {
  const { page } = reads
  let count = 0
  let warning: string | null = null
  readRounds(reads, {
    held: [],
    newMerge: () => new OrderedMerge(false, Math.min(page.limit, limit - count), PAGE_BYTES),
    take: (merge) => {
      count += merge.rows.length
      warning ??= otherTypeWarning(page, merge.rows)
      reads.timeoutAdvice = `the count had reached ${count}: set a limit, or a longer timeout`
      // A write could otherwise make a long count start again when it is nearly done.
      const hasMore = count < limit && merge.completeTo !== undefined
      if (hasMore && reads.timestamp.currentAt) reads.abandonTimestamp()
      return hasMore
    },
    end: () => reads.respond({ count: { count, readAt: reads.page.at, warning } }),
  })
}

function readRounds(reads: PageReads, consumer: Consumer): void {
  const { start, end, query, reverse, token } = reads.page

  const readRound = (rest: Remainder, tokens: readonly TokenRange[], growth: number): void => {
    const merge = consumer.newMerge()
    new OrderedRound(reads, { rest, tokens, growth, merge, earlierRows: consumer.held }, () => {
      const { completeTo } = merge
      if (!consumer.take(merge) || completeTo === undefined) consumer.end(completeTo)
      else {
        const next = remainderAfter(rest, completeTo, reverse)
        readRound(next, merge.unfinished(), merge.isFull ? 1 : growth * 2)
      }
    }).start()
  }

  const tokens =
    token === undefined ? { start: 0, end: TOKEN_END } : { start: token, end: token + 1 }
  // The replies of all nodes add up to about one page, and their merge is another.
  reads.whenRoomFor(2, () => readRound({ start, end, query }, [tokens], 1))
}

/** A query keeps its key range, in which any key may have the next position. */
function remainderAfter(rest: Remainder, after: Key, reverse: boolean): Remainder {
  const { query } = rest
  return query ? { ...rest, query: { ...query, after } } : rangeAfterKey(rest, after, reverse)
}
