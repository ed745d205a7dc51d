/**
 * Reads one page of a scan from as many shards as needed, all at one timestamp, and merges the rows
 * in ring order. Several shards are read in parallel, because an idle shard must first raise its
 * read-timestamp bound, which costs a Raft round.
 *
 * The read-ahead window starts small and grows by one for each shard that does not fill the page.
 * If the previous page ended inside a shard, that shard is first read alone, since it usually fills
 * the page. Rows beyond the end of the page are discarded and read again for the next page.
 *
 * A full page shows how much of the ring yields one page. The response divides the remainder into
 * segments of that size (`parts` on the wire), which the client can read in parallel.
 *
 * A shard bounds its own work for a page. To bound the sum over many shards without matching rows,
 * the page also ends at a shard boundary once half of the request's time has passed.
 *
 * A shard may split while it is being read. Ranges only shrink, so a reply covers at least the
 * range that the _current_ map assigns to the shard at the sub-scan's first token. Rows beyond that
 * range are discarded, and a new sub-scan reads the remainder.
 *
 * References to rows are dropped as soon as possible. A request that has queued is in V8's old
 * generation, and would keep its rows alive until a full collection, long after its response.
 */
import { partitionPoint } from '../../../base/binary-search.ts'
import { RingKvError } from '../../../base/errors.ts'
import { timestamp, type Key, type Timestamp, type Token } from '../../../base/ids.ts'
import { tokenOf } from '../../../model/token.ts'
import { encodeKeyCursor } from '../../../net/wire/key-cursor.ts'
import { encodePartition } from '../../../net/wire/partition-codec.ts'
import type { wire } from '../../../net/wire/protobuf.ts'
import {
  encodeCursor,
  encodeRow,
  SCAN_ROWS_DEFAULT,
  type ScanPage,
  type ScanPosition,
} from '../codec/read-codec.ts'
import type { ReadReply, ReadRow } from '../../../shard/messages/request.ts'
import type { GatewayContext } from '../shared/context.ts'
import type { ResultOf } from '../../common/routing/replies.ts'
import { rowBytes } from '../../common/calls/row-bytes.ts'
import type { PageReads } from './page-reads.ts'
import { PAGE_BYTES, positionToShow } from './scan-cursors.ts'

/**
 * Initial and maximum number of shards read in parallel. In the worst case each returns a full
 * page.
 */
const WINDOW_INITIAL = 4
const WINDOW_MAX = 16
const RING_END = 2 ** 32
/**
 * Maximum number of segments in a response. The last one covers the whole remainder, and the client
 * cannot read past it until it arrives, so this exceeds the client's parallelism.
 */
const SEGMENTS_MAX = 16
/**
 * Size of a segment relative to the token span of the last page. It is below 1 so that a segment
 * rarely needs a second page for a few rows.
 */
const SEGMENT_SHARE = 0.9

type Page = Extract<ReadReply, { kind: 'page' }>

/** The read of one shard for a page. */
interface SubScan {
  /** The first token; the sub-scan extends to the end of the shard that owns it. */
  readonly token: number
  readonly after: ScanPosition | undefined
  /** The first token of the next sub-scan. */
  readonly end: number
  result: ResultOf<'scan'> | undefined
}

export class ScanCoordinator {
  private readonly context: GatewayContext
  private readonly reads: PageReads
  private readonly page: ScanPage
  private readonly until: number
  private readonly rows: ReadRow[] = []
  private bytes = 0
  private at: Timestamp
  /** Sub-scans that are in flight or not yet merged, in ring order. */
  private subScans: SubScan[] = []
  private window: number
  /** The first token that no sub-scan covers. */
  private nextToken: number
  /** Another partition has the same token, and its rows use up a shard's row limit. */
  private sharesToken = false
  private isMerging = false

  constructor(reads: PageReads) {
    const { context, page } = reads
    this.reads = reads
    this.context = context
    this.page = page
    this.until = page.until ?? RING_END
    // A scan that resumes inside a shard usually finds a full page there, and so does a segment.
    const { after } = page
    const { shards } = context.cluster.view
    const isAtShardStart =
      after?.key === '' && shards.byToken(after.token as Token)?.range.start === after.token
    const isResumed = after !== undefined && (!isAtShardStart || page.until !== undefined)
    this.window = isResumed ? 1 : WINDOW_INITIAL
    this.nextToken = page.after?.token ?? page.token ?? 0
    this.at = page.at
  }

  start(): void {
    const { after, token } = this.page
    if (token === undefined) this.reads.whenRoomFor(this.window, () => this.readAhead(after))
    else this.readPartition(token, after)
  }

  private readPartition(token: number, after: ScanPosition | undefined): void {
    this.nextToken = RING_END
    const subScan: SubScan = { token, after, end: RING_END, result: undefined }
    this.subScans.push(subScan)
    this.send(subScan)
  }

  /**
   * Starts sub-scans until the window is full.
   * @param after the start position within the first of them
   */
  private readAhead(after?: ScanPosition): void {
    let position = after
    while (
      this.subScans.length < this.window &&
      this.nextToken < this.until &&
      !this.reads.isFinished
    ) {
      const token = this.nextToken
      this.nextToken = this.endOfShard(token)
      const subScan: SubScan = { token, after: position, end: this.nextToken, result: undefined }
      position = undefined
      // Enqueue before sending: a local leader may respond synchronously.
      this.subScans.push(subScan)
      this.send(subScan)
    }
  }

  private send(subScan: SubScan): void {
    const { keyspace, token, start, end, keysOnly, reverse, limit, anyReplica } = this.page
    const read = {
      kind: 'scan' as const,
      keyspace,
      token,
      start,
      end,
      after: subScan.after,
      until: this.until,
      at: this.at,
      limit: this.sharesToken ? SCAN_ROWS_DEFAULT : limit - this.rows.length,
      maxBytes: PAGE_BYTES,
      keysOnly,
      reverse,
      anyReplica,
    }
    this.reads.read(subScan.token, read, (result) => {
      subScan.result = result
      this.mergeInOrder()
      if (token === undefined) this.reads.hold(this.rows.concat(...this.subScans.map(rowsOf)))
    })
  }

  /** Merges completed sub-scans in ring order, up to the first one that is still in flight. */
  private mergeInOrder(): void {
    if (this.reads.isFinished || this.isMerging) return
    this.isMerging = true
    for (
      let subScan = this.subScans[0];
      subScan?.result !== undefined;
      subScan = this.subScans[0]
    ) {
      this.subScans.shift()
      if (subScan.result instanceof RingKvError) this.reads.fail(subScan.result)
      else this.mergePage(subScan, subScan.result)
      subScan.result = undefined
      if (this.reads.isFinished as boolean) return
      if (this.window < WINDOW_MAX) this.window++
    }
    this.isMerging = false
    this.readAhead()
  }

  private mergePage(subScan: SubScan, { rows, next, readAt }: Page): void {
    this.at = readAt
    const shardEnd = this.page.token === undefined ? this.endOfShard(subScan.token) : subScan.end
    const coveredEnd = Math.min(shardEnd, this.until)
    const isTruncated = coveredEnd < subScan.end
    for (const row of isTruncated ? rows.slice(0, this.countBefore(coveredEnd, rows)) : rows) {
      if (!this.page.isOfPartition(row.key)) continue
      if (this.isFull) {
        this.respond(this.positionOf(this.rows[this.rows.length - 1]!))
        return
      }
      this.rows.push(row)
      this.bytes += rowBytes(row)
    }
    if (next !== undefined && next.token < coveredEnd) {
      if (this.wasCutByOtherPartition(rows)) {
        this.sharesToken = true
        this.readPartition(subScan.token, next)
      } else this.respond(this.withoutForeignKey(next, subScan))
      return
    }
    if (isTruncated && coveredEnd < this.until) {
      const remainder: SubScan = {
        token: coveredEnd,
        after: undefined,
        end: subScan.end,
        result: undefined,
      }
      this.subScans.unshift(remainder)
      if (!this.isFull) this.send(remainder)
    }
    const remainder =
      coveredEnd < this.until ? (this.subScans[0]?.token ?? this.nextToken) : this.until
    if (remainder >= this.until) this.respond(undefined)
    else if (this.isFull || this.reads.isLate) this.respond({ token: remainder, key: '' as Key })
  }

  /**
   * Whether the shard stopped at a small row limit, although the page is not full. The partition is
   * then read once more with the default limit.
   */
  private wasCutByOtherPartition(rows: readonly ReadRow[]): boolean {
    const { limit } = this.page
    return !this.isFull && !this.sharesToken && limit < SCAN_ROWS_DEFAULT && rows.length === limit
  }

  private withoutForeignKey(next: ScanPosition, subScan: SubScan): ScanPosition | undefined {
    const lastRow = this.rows.at(-1)
    const doneTo = Math.max(subScan.token, lastRow === undefined ? 0 : this.tokenOf(lastRow))
    const shown = positionToShow(this.page, next, doneTo, this.context.cluster.limits.keyBytes)
    return shown !== undefined && shown.token < this.until ? shown : undefined
  }

  private get isFull(): boolean {
    return this.rows.length >= this.page.limit || this.bytes >= PAGE_BYTES
  }

  /** The exclusive end token of the shard that owns `token` in the current map. */
  private endOfShard(token: number): number {
    return this.context.cluster.view.shards.byToken(token as Token)?.range.end ?? RING_END
  }

  /** The number of rows before `token`. The rows are in ring order. */
  private countBefore(token: number, rows: readonly ReadRow[]): number {
    return partitionPoint(rows.length, (at) => this.tokenOf(rows[at]!) < token)
  }

  private positionOf(row: ReadRow): ScanPosition {
    return { token: this.tokenOf(row), key: row.key }
  }

  /**
   * Uses the partition rule captured with the request, because the keyspace may have been dropped
   * since.
   */
  private tokenOf({ key }: ReadRow): number {
    const { token, keyspace, rule } = this.page
    return token ?? tokenOf(keyspace, key, rule)
  }

  /** Sends the page. The next page, if any, continues after `position`. */
  private respond(position: ScanPosition | undefined): void {
    const { keyspace, token, rule, reverse } = this.page
    const scan = {
      rows: this.rows.map(encodeRow),
      cursor: position === undefined ? null : this.cursorAt(position),
      parts: position === undefined ? [] : this.segmentsFrom(position),
      readAt: timestamp(this.at),
      keyspaceId: keyspace,
      partition: token === undefined ? null : encodePartition(rule),
      reverse,
    }
    this.rows.length = 0
    this.reads.respond({ scan })
  }

  private cursorAt(position: ScanPosition): Buffer {
    const { page, at } = this
    return page.cursorScope === undefined
      ? encodeCursor(page, position, at, page.until)
      : encodeKeyCursor(page.cursorScope, { key: position.key, at })
  }

  /**
   * Cursors that divide the remainder of the scan into segments; empty if dividing would not help.
   */
  private segmentsFrom(position: ScanPosition): wire.ScanPart.$Properties[] {
    const { token, after } = this.page
    const pageTokens = position.token - (after?.token ?? 0)
    const segmentTokens = Math.floor(pageTokens * SEGMENT_SHARE)
    const isDivisible = token === undefined && this.until === RING_END && segmentTokens > 0
    if (!isDivisible || !this.isFull) return []
    const segments: wire.ScanPart.$Properties[] = []
    const add = (begin: ScanPosition, end: number): void => {
      const cursor = encodeCursor(this.page, begin, this.at, end)
      segments.push({ cursor, token: begin.token })
    }
    let begin = position
    for (
      let end = position.token + segmentTokens;
      segments.length < SEGMENTS_MAX - 1;
      end += segmentTokens
    ) {
      if (end >= RING_END) break
      add(begin, end)
      begin = { token: end, key: '' as Key }
    }
    add(begin, RING_END)
    return segments
  }
}

function rowsOf({ result }: SubScan): readonly ReadRow[] {
  return result === undefined || result instanceof RingKvError ? [] : result.rows
}
