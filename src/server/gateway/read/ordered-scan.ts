/**
 * Reads rows across partitions in key order or in the order of an index, all at one timestamp: a
 * page of a scan or query, or everything that a count selects.
 *
 * The first round usually fills a page. If rows are spread unevenly or many are deleted, further
 * rounds ask the nodes that have more rows for twice as many. After a few rounds, or half of the
 * request's time, a page is returned as it is. A count drops the rows of each round, and goes on.
 */
import { RingKvError } from '../../../base/errors.ts'
import { keyBytes, TOKEN_END, type Key, type Position } from '../../../base/ids.ts'
import type { wire } from '../../../net/wire/protobuf.ts'
import { encodeKeyCursor, isLong, shortened } from '../../../net/wire/key-cursor.ts'
import { encodeRow, type ScanPage } from '../codec/read-codec.ts'
import { rangeAfterKey } from '../access/scan-bounds.ts'
import type { TokenRange } from '../../../shard/descriptor.ts'
import type { ReadRow } from '../../../shard/messages/request.ts'
import type { Count } from '../codec/query-codec.ts'
import { CountProgress } from './count-progress.ts'
import { OrderedMerge } from './ordered-merge.ts'
import { OrderedRound, type Remainder } from './ordered-round.ts'
import type { PageReads } from './page-reads.ts'
import { PAGE_BYTES } from './scan-cursors.ts'

/** Bounds the work of a page: in each round, a node passes up to 10,000 deleted keys. */
const ROUNDS_MAX = 4

interface Consumer {
  /** The rows of earlier rounds that are still in memory. */
  readonly held: readonly ReadRow[]
  /** See `OrderedRead`. */
  readonly isCount?: boolean
  /** Sets the limits of the next round. */
  newMerge(): OrderedMerge
  /** Takes the rows of a round. Returns whether it wants more, if there are any. */
  take(merge: OrderedMerge): boolean
  /** @param completeTo undefined = there are no more rows */
  end?(completeTo: Key | undefined): void
}

/** The page must have a timestamp and `cursorScope`. */
export function readOrderedPage(reads: PageReads): void {
  const { reverse, keyspace, limit, query, cursorScope } = reads.page
  const index = queriedIndex(reads.page)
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
      const cursor = key === undefined ? null : encodeKeyCursor(cursorScope!, { key, at })
      const page = { rows: held.map(encodeRow), cursor, readAt: at, keyspaceId: keyspace }
      if (query !== undefined) reads.respond({ query: { ...page, index } })
      else reads.respond({ scan: { ...page, reverse } })
    },
  })
}

/** Only a transaction needs it, and that gives a partition and a timestamp. */
function queriedIndex({ query, token, at }: ScanPage): wire.CollectionIndex.$Properties | null {
  if (query === undefined || token === undefined || at === 0) return null
  const types = query.types?.map((type) => type ?? '') ?? []
  return { prefix: keyBytes(query.prefix), fields: [...query.fields], types }
}

/** Counts the rows of the page and of all that follow it, up to the limit. */
export function countOrdered(reads: PageReads, count: Count): void {
  const { page } = reads
  const progress = new CountProgress(reads, count)
  readRounds(reads, {
    held: [],
    // A count up to one page gains nothing from a complete walk.
    isCount:
      page.query === undefined ||
      (page.mayWalk === true && page.token !== undefined && count.limit > page.limit),
    newMerge: () => new OrderedMerge(false, Math.min(page.limit, progress.left), PAGE_BYTES),
    take: (merge) => progress.add(merge.rows.length + merge.omitted, merge.completeTo),
  })
}

/** Counts keys by scanning their partition, since the key index mixes it with all others. */
export function countPartition(reads: PageReads, count: Count): void {
  const { keyspace, token, start, end, isOfPartition } = reads.page
  const scan = { kind: 'scan', keyspace, token, start, end, keysOnly: true } as const
  const progress = new CountProgress(reads, count)
  const readAfter = (after: Position | undefined): void => {
    const rows = { limit: Math.min(reads.page.limit, progress.left), maxBytes: PAGE_BYTES }
    reads.read(token!, { ...scan, ...rows, after, at: reads.page.at }, (reply) => {
      if (reply instanceof RingKvError) reads.fail(reply)
      else if (reads.adoptTimestamp(reply.readAt)) {
        const found = reply.rows.filter(({ key }) => isOfPartition(key))
        if (progress.add(found.length, reply.next?.key)) readAfter(reply.next)
      }
    })
  }
  reads.whenRoomFor(1, () => readAfter(undefined))
}

function readRounds(reads: PageReads, consumer: Consumer): void {
  const { start, end, query, reverse, token } = reads.page

  const readRound = (rest: Remainder, tokens: readonly TokenRange[], growth: number): void => {
    const merge = consumer.newMerge()
    const { held: earlierRows, isCount } = consumer
    new OrderedRound(reads, { rest, tokens, growth, merge, earlierRows, isCount }, () => {
      const { completeTo } = merge
      if (!consumer.take(merge) || completeTo === undefined) consumer.end?.(completeTo)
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
