/**
 * Adds up the rounds of a count, and decides about its deadline between two of them. A count may
 * take any time, so a timeout that the caller has not chosen must not end it:
 *
 * | request           | when time runs short                                   |
 * | ----------------- | ------------------------------------------------------ |
 * | `partial`         | the response has a cursor, after half of the time      |
 * | without a timeout | the node's timeout applies to each round               |
 * | otherwise         | it fails while its error can still reach the caller    |
 */
import { countAdvice } from '../../../base/count-advice.ts'
import { RingKvError } from '../../../base/errors.ts'
import type { Key } from '../../../base/ids.ts'
import { encodeCountCursor, type Count } from '../codec/query-codec.ts'
import type { Response } from '../shared/call.ts'
import { Restart, type PageReads } from './page-reads.ts'

interface Round {
  readonly rows: number
  /** Undefined = there are no more rows. */
  readonly completeTo: Key | undefined
}

/** @param readRound counts up to `limit` further rows */
export async function countRounds(
  reads: PageReads,
  count: Count,
  readRound: (limit: number) => Promise<Round>,
): Promise<Response> {
  const { context, timestamp } = reads
  // It includes the rows of earlier requests.
  let { counted } = count
  const response = (cursor: Uint8Array | null): Response => ({
    count: { count: counted, readAt: reads.page.at, keyspaceId: reads.page.keyspace, cursor },
  })
  for (;;) {
    const startMs = context.nowMs
    const left = count.limit - counted
    const { rows, completeTo } = await readRound(Math.min(reads.page.limit, left))
    counted += Math.min(rows, left)
    if (rows >= left || completeTo === undefined) return response(null)
    // A write could otherwise make a long count start again when it is nearly done.
    if (timestamp.currentAt) {
      timestamp.abandon(reads.isLate)
      throw new Restart()
    }
    if (count.isPartial && reads.isLate)
      return response(encodeCountCursor(reads.page, completeTo, counted))
    reads.timeoutAdvice = countAdvice(counted)
    if (count.isPartial || reads.renewDeadline()) continue
    const roundMs = context.nowMs - startMs
    if (2 * roundMs > reads.call.remainingMs) throw new RingKvError('DEADLINE', 'timed out')
  }
}
