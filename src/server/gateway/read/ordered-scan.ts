/**
 * Reads rows across partitions in key order or in the order of an index, all at one timestamp: a
 * page of a scan or query, or everything that a count selects.
 *
 * The first round usually fills a page. If rows are spread unevenly or many are deleted, further
 * rounds ask the nodes that have more rows for twice as many. After a few rounds, or half of the
 * request's time, a page is returned as it is. A count drops the rows of each round, and goes on.
 */
import { keyBytes, TOKEN_END, type Key, type Position } from '../../../base/ids.ts'
import type { wire } from '../../../net/wire/protobuf.ts'
import { encodeKeyCursor, isLong, shortened } from '../../../net/wire/key-cursor.ts'
import { encodeRow, type ScanPage } from '../codec/read-codec.ts'
import { rangeAfterKey } from '../access/scan-bounds.ts'
import type { ReadRow } from '../../../shard/messages/request.ts'
import type { Count } from '../codec/query-codec.ts'
import { countRounds } from './count-progress.ts'
import { OrderedMerge } from './ordered-merge.ts'
import { OrderedRound, type Remainder, type RoundPlan } from './ordered-round.ts'
import type { PageReads } from './page-reads.ts'
import { PAGE_BYTES } from './scan-cursors.ts'
import type { Response } from '../shared/call.ts'

/** Bounds the work of a page: in each round, a node passes up to 10,000 deleted keys. */
const ROUNDS_MAX = 4

/** The replies of all nodes add up to about one page, and their merge is another. */
const REPLIES = 2

/** The page must have a timestamp and `cursorScope`. */
export function readOrderedPage(reads: PageReads): Promise<Response> {
  const { reverse, keyspace, limit, query, cursorScope } = reads.page
  const index = queriedIndex(reads.page)
  return reads.withRoomFor(REPLIES, async () => {
    const held: ReadRow[] = []
    const rounds = new Rounds(reads, held)
    let key: Key | undefined
    for (let round = 0, bytes = 0; round < ROUNDS_MAX; round++) {
      const merge = await rounds.next(limit - held.length, PAGE_BYTES - bytes)
      for (const row of merge.rows) held.push(row)
      bytes += merge.bytes
      key = merge.completeTo
      if (key === undefined || merge.isFull || reads.isLate) break
    }
    // A position has whole values. If the page ends at a long one, the next row is read too, so
    // that the cursor needs only the bytes that tell the two apart.
    if (key !== undefined && query && !reads.isLate && isLong(query, key)) {
      const { rows, completeTo } = await rounds.next(1, PAGE_BYTES)
      const next = rows[0]?.position ?? completeTo
      key = next && shortened(key, next)
    }
    const { at } = reads.page
    const cursor = key === undefined ? null : encodeKeyCursor(cursorScope!, { key, at })
    const page = { rows: held.map(encodeRow), cursor, readAt: at, keyspaceId: keyspace }
    return query === undefined ? { scan: { ...page, reverse } } : { query: { ...page, index } }
  })
}

/** Only a transaction needs it, and that gives a partition and a timestamp. */
function queriedIndex({ query, token, at }: ScanPage): wire.CollectionIndex.$Properties | null {
  if (query === undefined || token === undefined || at === 0) return null
  const types = query.types?.map((type) => type ?? '') ?? []
  return { prefix: keyBytes(query.prefix), fields: [...query.fields], types }
}

/** Counts the rows of the page and of all that follow it, up to the limit. */
export function countOrdered(reads: PageReads, count: Count): Promise<Response> {
  const { query, mayWalk, token, limit } = reads.page
  // A count up to one page gains nothing from a complete walk.
  const isCount =
    query === undefined || (mayWalk === true && token !== undefined && count.limit > limit)
  const rounds = new Rounds(reads, [], isCount)
  const readRound = async (rowsMax: number) => {
    const { rows, omitted, completeTo } = await rounds.next(rowsMax, PAGE_BYTES)
    return { rows: rows.length + omitted, completeTo }
  }
  return reads.withRoomFor(REPLIES, () => countRounds(reads, count, readRound))
}

/** Counts keys by scanning their partition, since the key index mixes it with all others. */
export function countPartition(reads: PageReads, count: Count): Promise<Response> {
  const { keyspace, token, start, end, isOfPartition } = reads.page
  const scan = { kind: 'scan', keyspace, token, start, end, keysOnly: true } as const
  let after: Position | undefined
  const readRound = async (limit: number) => {
    const page = { limit, maxBytes: PAGE_BYTES, after, at: reads.page.at }
    const { rows, next, readAt } = await reads.read(token!, { ...scan, ...page })
    reads.adoptTimestamp(readAt)
    after = next
    return { rows: rows.filter(({ key }) => isOfPartition(key)).length, completeTo: next?.key }
  }
  return reads.withRoomFor(1, () => countRounds(reads, count, readRound))
}

/** The rounds of one page or count. Each continues where the previous one was complete. */
class Rounds {
  private readonly reads: PageReads
  private plan: Omit<RoundPlan, 'merge'>

  /** @param earlierRows those that the caller keeps in memory from round to round */
  constructor(reads: PageReads, earlierRows: readonly ReadRow[], isCount?: boolean) {
    const { start, end, query, token } = reads.page
    const range =
      token === undefined ? { start: 0, end: TOKEN_END } : { start: token, end: token + 1 }
    this.reads = reads
    this.plan = { rest: { start, end, query }, tokens: [range], growth: 1, earlierRows, isCount }
  }

  async next(limit: number, maxBytes: number): Promise<OrderedMerge> {
    const { reads, plan } = this
    const { reverse } = reads.page
    const merge = new OrderedMerge(reverse, limit, maxBytes)
    await new OrderedRound(reads, { ...plan, merge }).run()
    if (merge.completeTo !== undefined) {
      const rest = remainderAfter(plan.rest, merge.completeTo, reverse)
      const growth = merge.isFull ? 1 : plan.growth * 2
      this.plan = { ...plan, rest, tokens: merge.unfinished(), growth }
    }
    return merge
  }
}

/** A query keeps its key range, in which any key may have the next position. */
function remainderAfter(rest: Remainder, after: Key, reverse: boolean): Remainder {
  const { query } = rest
  return query ? { ...rest, query: { ...query, after } } : rangeAfterKey(rest, after, reverse)
}
