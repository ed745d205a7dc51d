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
import type { PageReads } from './page-reads.ts'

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
    this.roundStartMs = this.nowMs()
  }

  /** The number of rows that are left to the limit. */
  get left(): number {
    return this.count.limit - this.counted
  }

  /**
   * Ends a round. Returns whether to read another; if not, the request has its response.
   * @param completeTo undefined = there are no more rows
   */
  add(rows: number, completeTo: Key | undefined): boolean {
    const { reads } = this
    this.counted += Math.min(rows, this.left)
    if (this.left === 0 || completeTo === undefined) this.respond(null)
    // A write could otherwise make a long count start again when it is nearly done.
    else if (reads.timestamp.currentAt) reads.abandonTimestamp()
    else if (this.count.isPartial && reads.isLate)
      this.respond(encodeCountCursor(reads.page, completeTo, this.counted))
    else this.startRound()
    return !reads.isFinished
  }

  private startRound(): void {
    const { reads } = this
    const nowMs = this.nowMs()
    const roundMs = nowMs - this.roundStartMs
    this.roundStartMs = nowMs
    reads.timeoutAdvice = countAdvice(this.counted)
    if (this.count.isPartial || reads.renewDeadline()) return
    if (nowMs + 2 * roundMs > reads.deadlineMs) reads.fail(new RingKvError('DEADLINE', 'timed out'))
  }

  private respond(cursor: Uint8Array | null): void {
    const { at: readAt, keyspace: keyspaceId } = this.reads.page
    this.reads.respond({ count: { count: this.counted, readAt, keyspaceId, cursor } })
  }

  private nowMs(): number {
    return this.reads.context.options.monotonic.monotonicMs()
  }
}
