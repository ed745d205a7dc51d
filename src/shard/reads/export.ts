/**
 * Exports the keys that are live at a timestamp as rows of a block. As in a scan (scan.ts), the
 * plan freezes the dirty heads in the event-loop turn that takes the engine snapshot. Unlike a
 * scan, it copies the encoded version of a stored head instead of decoding it.
 */
import type { ByteWriter } from '../../base/bytes.ts'
import { byPosition, type Position, type Segment } from '../../base/ids.ts'
import type { Row, ScanRange } from '../../storage/engine.ts'
import { whole, type AnyVersion } from '../../versions/outline.ts'
import { timestampOf, unpackVersion, type PackedVersion } from '../../versions/packed-version.ts'
import { isLiveAt, outlineOf, writeEncodedRow, writeRow } from '../../versions/row-block.ts'
import type { TokenRange } from '../descriptor.ts'
import type { ExportRead } from '../messages/request.ts'
import { type HistoryVersion } from '../rows/history-rows.ts'
import { decodeHeadKey, headKey, keyspaceBounds } from '../rows/keys.ts'
import { versionOfHead } from '../rows/rows.ts'
import type { ShardState } from '../state/shard-state.ts'
import { lookedUp, lookupRange, needsLookup } from './past-lookup.ts'
import { pastVersionAt } from './reads.ts'

export interface ExportHead extends Position {
  /** The encoded version in the engine's row, or a dirty head. */
  readonly head: Buffer | PackedVersion
  /** Whether the head is newer than the snapshot. */
  readonly isNewer: boolean
  /** For a newer head: the version at the snapshot, if the engine may lack it. */
  readonly past: HistoryVersion<AnyVersion> | undefined
}

/** Maximum number of heads per page. It bounds the time for which a page blocks the event loop. */
const PAGE_ROWS = 2048

export class SnapshotPlan {
  /** The heads to read from the engine snapshot. */
  readonly heads: ScanRange
  private readonly read: ExportRead
  private readonly segment: Segment
  private readonly incarnation: string
  private readonly dirty: ExportHead[] = []

  /** @param range the part of the read's range that the shard owns */
  constructor(state: ShardState, read: ExportRead, range: TokenRange) {
    const { keyspace, from, at, maxBytes } = read
    this.read = read
    this.segment = state.segment
    this.incarnation = state.incarnation
    const { lt } = keyspaceBounds('heads', state.segment, keyspace, range)
    const gte = headKey(state.segment, keyspace, from.token, from.key)
    this.heads = { gte, lt, limit: PAGE_ROWS, maxBytes }
    for (const entry of state.heads.dirty()) {
      if (entry.keyspace !== keyspace || entry.token >= range.end) continue
      if (byPosition(entry, from) < 0) continue
      const { token, key } = entry
      const head = whole(entry.packed)
      if (head === undefined) continue
      const isNewer = timestampOf(head) > at
      this.dirty.push({ token, key, head, isNewer, past: isNewer ? entry.pastAt(at) : undefined })
    }
  }

  /**
   * Overlays the dirty heads on the engine's rows for `heads`, and returns them in order.
   * @param exhausted the rows reach the end of the range
   */
  merge(rows: readonly Row[], exhausted: boolean): { heads: ExportHead[]; isComplete: boolean } {
    const stored = rows.map(({ key: rowKey, value }): ExportHead => {
      const { token, key } = decodeHeadKey(rowKey)
      const head = versionOfHead(value)
      const isNewer = outlineOf(head).timestamp > this.read.at
      return { token, key, head, isNewer, past: undefined }
    })
    const last = exhausted ? undefined : stored.at(-1)!
    const dirty = this.dirty.filter((head) => last === undefined || byPosition(head, last) <= 0)
    // The sort is stable, so a dirty head precedes the stored one that it replaces.
    const all = dirty.length === 0 ? stored : [...dirty, ...stored].sort(byPosition)
    const heads = all.filter((head, i) => i === 0 || byPosition(all[i - 1]!, head) !== 0)
    return { heads: heads.slice(0, PAGE_ROWS), isComplete: exhausted && heads.length <= PAGE_ROWS }
  }

  /** The history to read for a head; undefined if `write` needs none. */
  lookupOf({ token, key, isNewer, past }: ExportHead): ScanRange | undefined {
    if (!isNewer || !needsLookup(past)) return undefined
    const { keyspace, at } = this.read
    return lookupRange(this.segment, keyspace, { token, key }, past, at)
  }

  /**
   * Appends the key's row, if the key is live in the snapshot.
   * @param found the row that the head's lookup returned
   */
  write(writer: ByteWriter, { key, head, isNewer, past }: ExportHead, found?: Row): void {
    const { incarnation } = this
    const { at, liveAt } = this.read
    if (!isNewer && Buffer.isBuffer(head)) {
      if (isLiveAt(outlineOf(head), liveAt)) writeEncodedRow(writer, key, head)
      return
    }
    const version = isNewer
      ? pastVersionAt(lookedUp(past, found, at, incarnation), at)
      : unpackVersion(head as PackedVersion, incarnation)
    if (version?.value === undefined) return
    const isLive = isLiveAt({ isTombstone: false, expiry: version.expiry }, liveAt)
    if (isLive) writeRow(writer, key, version, incarnation)
  }
}
