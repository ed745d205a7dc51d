/**
 * MVCC range scans at a snapshot timestamp T. The plan freezes the dirty heads, and the caller
 * takes the engine snapshot in the same event-loop turn. Together they are the state at one applied
 * index, even for pages that are read after later entries have been applied.
 *
 * A head at or below T is the result for its key. For a newer head, the version at T is looked up
 * in history: either in the frozen state, or with one short range read of the engine snapshot per
 * key.
 */
import { assert } from '../../base/assert.ts'
import type { Key, Segment, Timestamp } from '../../base/ids.ts'
import type { Row } from '../../storage/engine.ts'
import { insideRange } from '../../txn/locks.ts'
import { timestampOf, unpackVersion, type PackedVersion } from '../../versions/packed-version.ts'
import { valueBytes } from '../../versions/value-codec.ts'
import type { Version } from '../../versions/version.ts'
import type { TokenRange } from '../descriptor.ts'
import {
  decodeHeadKey,
  headKey,
  historyAtOrBelow,
  keyspaceBounds,
  partitionBounds,
  type KeyBounds,
} from '../rows/keys.ts'
import { readRowOf } from './read-rows.ts'
import { pastVersionAt, type ReadElsewhere, type ReadLocked, type ReadTooOld } from './reads.ts'
import type { Read, ReadReply, ReadRow } from '../messages/request.ts'
import { newestAtOrBelow, type HistoryVersion } from '../rows/history-rows.ts'
import type { FetchRange } from './row-fetch.ts'
import { decodeHead } from '../rows/rows.ts'
import { versionAt, type ShardState } from '../state/shard-state.ts'

export type ScanRead = Extract<Read, { kind: 'scan' }>
export type ScanPage = Extract<ReadReply, { kind: 'page' }>
export type ScanPlanResult =
  { readonly kind: 'plan'; readonly plan: ScanPlan } | ReadLocked | ReadTooOld | ReadElsewhere

interface Position {
  readonly token: number
  readonly key: Key
}

/** A head and its position. */
interface ScanHead extends Position {
  readonly head: PackedVersion
  /**
   * If the head is newer than the scan: the version at the scan's timestamp, if the engine may lack
   * it.
   */
  readonly past: HistoryVersion | undefined
}

/** Estimated bytes of a row in a response, excluding key and value. */
const ROW_BYTES = 64

/** @param at the snapshot timestamp; exclusive locks prepared at or below it block the scan */
export function planScan(state: ShardState, read: ScanRead, at: Timestamp): ScanPlanResult {
  const gcPoint = state.gcPoint(read.keyspace)
  if (at < gcPoint) return { kind: 'too-old', gcPoint }
  const { range } = state.descriptor
  if (read.token !== undefined && (read.token < range.start || read.token >= range.end)) {
    return { kind: 'stale-epoch' }
  }
  const wanted = wantedOf(range, read)
  const inScan = (each: Position): boolean => covers(read, wanted, each)
  const block = state.prepared.locks.exclusiveInside(read.keyspace, inScan, at)
  if (block !== undefined) return { kind: 'locked', holder: block.holder, key: block.key }
  const frozen: ScanHead[] = []
  for (const entry of state.heads.dirty()) {
    if (entry.keyspace !== read.keyspace || !inScan(entry)) continue
    const { token, key, packed: head } = entry
    if (head === undefined) continue
    frozen.push({ token, key, head, past: timestampOf(head) > at ? entry.pastAt(at) : undefined })
  }
  return { kind: 'plan', plan: new ScanPlan(state, read, at, gcPoint, frozen.sort(byPosition)) }
}

export class ScanPlan {
  /** The heads to read from the engine snapshot, page by page in order. */
  readonly bounds: KeyBounds
  private readonly read: ScanRead
  private readonly at: Timestamp
  private readonly gcPoint: Timestamp
  private readonly segment: Segment
  private readonly incarnation: string
  private readonly range: TokenRange
  private readonly frozen: readonly ScanHead[]

  constructor(
    state: ShardState,
    read: ScanRead,
    at: Timestamp,
    gcPoint: Timestamp,
    frozen: readonly ScanHead[],
  ) {
    this.read = read
    this.at = at
    this.gcPoint = gcPoint
    this.segment = state.segment
    this.incarnation = state.incarnation
    this.range = wantedOf(state.descriptor.range, read)
    this.frozen = frozen
    this.bounds = boundsOf(this.segment, read, this.range)
  }

  /**
   * Whether `page` needs this row's value. A scan across partitions also passes keys outside
   * [start, end), whose values can be skipped.
   */
  needsValue(rowKey: Buffer): boolean {
    return covers(this.read, this.range, decodeHeadKey(rowKey))
  }

  /**
   * Builds a page from engine rows. `exhausted` means that the rows reach the end of `bounds`;
   * otherwise the page ends at the last row at the latest. If the result is `needs`, read those
   * ranges from the same snapshot and call again with them as `history`.
   */
  page(
    rows: readonly Row[],
    exhausted: boolean,
    history?: readonly (readonly Row[])[],
  ): ScanPage | { readonly kind: 'needs'; readonly ranges: readonly FetchRange[] } {
    assert(exhausted || rows.length > 0, 'only the last page may have no rows')
    const heads = this.merge(rows, exhausted)
    const found = history?.map(([row]) => newestAtOrBelow(row?.value, this.at, this.incarnation))
    const wanted: FetchRange[] = []
    const page: ReadRow[] = []
    let lookupsUsed = 0
    let bytes = 0
    let last: Position | undefined
    let full = false
    for (const head of heads) {
      if (page.length + (found === undefined ? wanted.length : 0) >= this.read.limit) full = true
      if (bytes >= this.read.maxBytes) full = true
      if (full) break
      let version = this.versionOf(head)
      if (version === 'in-engine') {
        if (found === undefined) {
          wanted.push(this.lookup(head))
          continue
        }
        // The first call stopped here, because it counted lookups that turned out to have no live
        // version.
        full = lookupsUsed >= found.length
        if (full) break
        version = pastVersionAt(found[lookupsUsed], this.at)
        lookupsUsed += 1
      }
      last = { token: head.token, key: head.key }
      if (version?.value === undefined) continue
      bytes += head.key.length + ROW_BYTES + (this.read.keysOnly ? 0 : valueBytes(version.value))
      page.push(this.row(head, version))
    }
    if (wanted.length > 0) return { kind: 'needs', ranges: wanted }
    let next: Position | undefined
    if (full) next = last ?? this.read.after
    else if (!exhausted) next = positionOf(rows[rows.length - 1]!)
    return { kind: 'page', rows: page, readAt: this.at, next }
  }

  private row(head: ScanHead, version: Version): ReadRow {
    const row = readRowOf(this.read.keyspace, head.key, version, this.incarnation)
    return this.read.keysOnly ? { ...row, value: undefined } : row
  }

  private versionOf({ head, past }: ScanHead): Version | undefined | 'in-engine' {
    if (timestampOf(head) <= this.at) {
      return versionAt(unpackVersion(head, this.incarnation), this.at, this.gcPoint)
    }
    return past === undefined ? 'in-engine' : pastVersionAt(past, this.at)
  }

  private lookup({ token, key }: ScanHead): FetchRange {
    const bounds = historyAtOrBelow(this.segment, this.read.keyspace, token, key, this.at)
    return { ...bounds, limit: 1 }
  }

  /** Overlays the frozen heads on the engine's heads. */
  private merge(rows: readonly Row[], exhausted: boolean): ScanHead[] {
    const heads: ScanHead[] = []
    let next = 0
    for (const row of rows) {
      const position = positionOf(row)
      while (next < this.frozen.length && byPosition(this.frozen[next]!, position) < 0) {
        heads.push(this.frozen[next]!)
        next += 1
      }
      const same = next < this.frozen.length && byPosition(this.frozen[next]!, position) === 0
      if (same || !covers(this.read, this.range, position)) continue
      // Spreading `position` here would cost more than all other work per row.
      const { token, key } = position
      const head = decodeHead(row.value, this.incarnation)
      heads.push({ token, key, head, past: undefined })
    }
    return exhausted ? heads.concat(this.frozen.slice(next)) : this.withLast(heads, rows, next)
  }

  /** A frozen head at the position of the page's last row still belongs to the page. */
  private withLast(heads: ScanHead[], rows: readonly Row[], next: number): ScanHead[] {
    const last = positionOf(rows[rows.length - 1]!)
    const frozen = this.frozen[next]
    if (frozen !== undefined && byPosition(frozen, last) === 0) heads.push(frozen)
    return heads
  }
}

function wantedOf({ start, end }: TokenRange, { until = end }: ScanRead): TokenRange {
  return { start, end: until > start ? Math.min(end, until) : end }
}

function boundsOf(segment: Segment, read: ScanRead, range: TokenRange): KeyBounds {
  const { keyspace, token, start, end, after } = read
  const bounds =
    token === undefined
      ? keyspaceBounds('heads', segment, keyspace, range)
      : partitionBounds(segment, keyspace, token, start, end)
  if (after === undefined) return bounds
  const afterKey = Buffer.concat([
    headKey(segment, keyspace, after.token, after.key),
    Buffer.alloc(1),
  ])
  return { gte: Buffer.compare(afterKey, bounds.gte) > 0 ? afterKey : bounds.gte, lt: bounds.lt }
}

function covers(read: ScanRead, range: TokenRange, position: Position): boolean {
  const { token, key } = position
  if (read.token === undefined ? token < range.start || token >= range.end : token !== read.token) {
    return false
  }
  if (read.after !== undefined && byPosition(position, read.after) <= 0) return false
  return insideRange(read, key)
}

function positionOf(row: Row): Position {
  const { token, key } = decodeHeadKey(row.key)
  return { token, key }
}

function byPosition(a: Position, b: Position): number {
  if (a.token !== b.token) return a.token - b.token
  if (a.key === b.key) return 0
  return a.key < b.key ? -1 : 1
}
