/**
 * How far a count has come, and what it does about its deadline between two rounds. A count may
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

export class CountProgress {
  /** Including earlier requests. */
  private counted: number
  private readonly reads: PageReads
  private readonly count: Count
  private roundStartMs: number

  constructor(reads: PageReads, count: Count) {
    this.reads = reads
    this.count = count
    this.counted = count.counted
    this.roundStartMs = reads.context.nowMs
  }

  /** The number of rows that are left to the limit. */
  get left(): number {
    return this.count.limit - this.counted
  }

  /**
   * Ends a round. Returns the response, or undefined to read another round.
   * @param completeTo undefined = there are no more rows
   */
  add(rows: number, completeTo: Key | undefined): Response | undefined {
    const { reads } = this
    this.counted += Math.min(rows, this.left)
    if (this.left === 0 || completeTo === undefined) return this.response(null)
    // A write could otherwise make a long count start again when it is nearly done.
    if (reads.timestamp.currentAt) {
      reads.timestamp.abandon(reads.isLate)
      throw new Restart()
    }
    if (this.count.isPartial && reads.isLate)
      return this.response(encodeCountCursor(reads.page, completeTo, this.counted))
    this.startRound()
    return undefined
  }

  private startRound(): void {
    const { reads } = this
    const { nowMs } = reads.context
    const roundMs = nowMs - this.roundStartMs
    this.roundStartMs = nowMs
    reads.timeoutAdvice = countAdvice(this.counted)
    if (this.count.isPartial || reads.renewDeadline()) return
    if (nowMs + 2 * roundMs > reads.deadlineMs) throw new RingKvError('DEADLINE', 'timed out')
  }

  private response(cursor: Uint8Array | null): Response {
    const { at: readAt, keyspace: keyspaceId } = this.reads.page
    return { count: { count: this.counted, readAt, keyspaceId, cursor } }
  }
}
