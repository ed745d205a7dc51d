/**
 * A request for the engine rows that the state machine needs in order to proceed. The machine does
 * no I/O, so it lists the rows, and the caller reads them and passes them to `fill` in the same
 * order, in slices of any size, until the fetch is `filled`. The reads may start at any time after
 * the fetch was created.
 *
 * Dirty rows are never requested by key, because the machine holds them in memory. For a range, the
 * rows that are dirty when the fetch is created are frozen in it. The fetched rows, the frozen rows
 * and the rows that have become dirty since are therefore together at least as new as the fetch
 * itself.
 *
 * A head that is stored with its outline (versions/outline.ts) arrives as that, unless its value is
 * requested. A fetch keeps values only while its owner has room for them. Beyond that it is
 * *partial*: it has the outlines of heads, and may lack versions and ranges.
 */
import { assert } from '../../base/assert.ts'
import type { Key, KeyRef, KeyspaceId, Timestamp, Token } from '../../base/ids.ts'
import { isCompanion } from '../../model/receipts.ts'
import { rangeAfter, reachedEnd, type NeedsValue, type Row } from '../../storage/engine.ts'
import type { LockRange } from '../../txn/locks.ts'
import { isOutline, storedBytes, type AnyVersion, type Outline } from '../../versions/outline.ts'
import { ownVersion, unpackVersion } from '../../versions/packed-version.ts'
import type { PrunedPage, Version } from '../../versions/version.ts'
import { newestAtOrBelow, type HistoryVersion } from '../rows/history-rows.ts'
import {
  decodeHeadKey,
  headKey,
  historyAtOrBelow,
  largeKey,
  partitionBounds,
  type KeyBounds,
  type HeadPosition,
} from '../rows/keys.ts'
import { hasOutline, lacksOutline, pointerBy } from '../rows/large-rows.ts'
import {
  decodeHeadOrOutline,
  decodeOutline,
  decodeValueRow,
  excerptOf,
  isOmissible,
  omittedAbove,
  packHead,
  valueBytesIn,
} from '../rows/outlines.ts'
import type { ShardState } from '../state/shard-state.ts'

export interface FetchRange extends KeyBounds {
  /** Maximum number of rows; undefined = no limit. */
  readonly limit: number | undefined
  readonly maxBytes?: number
  readonly needsValue?: NeedsValue
}

/** Requests the newest history version at or below `at`. */
export interface WantedVersion extends HeadPosition {
  readonly at: Timestamp
}

export interface RangeRow {
  readonly key: Key
  readonly version: AnyVersion
}

/** A head that the fetch holds itself, because the cache may not have it. */
export interface HeldHead extends HeadPosition {
  readonly version: AnyVersion | undefined
}

/** Requests the shard's whole conflict log, for a split. */
interface WantedConflicts {
  /** Rows that the engine might not have written when the fetch was created. */
  readonly frozen: readonly Row[]
  found: readonly Row[] | undefined
}

export type HeadNeed = 'outline' | 'value'

export interface FetchOptions {
  /**
   * - `read`: caches heads.
   * - `outlines`: also holds every head, or its outline.
   * - `entry`: pins heads in the cache until the next entry is applied, and holds outlines.
   * - `prefetch`: pins heads too, but ends at the first value for which there is no room.
   */
  readonly purpose: 'read' | 'outlines' | 'entry' | 'prefetch'
  /** Takes room for this many bytes, or returns false. By default there is always room. */
  readonly keeps?: ((bytes: number) => boolean) | undefined
  /** A fetch for the same entry, whose pages and outlines this one keeps. */
  readonly earlier?: RowFetch | undefined
}

/** The pages of a range of heads grow from the first size to the last, in bytes. */
const FIRST_PAGE_BYTES = 64 << 10
const PAGE_BYTES_MAX = 1 << 20
const PAGE_ROWS = 2048
/** The most memory for the rows of ranges, beyond their large values, in bytes. */
const RANGES_BYTES_MAX = 8 << 20
/** Estimated memory of a decoded head beyond its key and value, in bytes. */
const HEAD_BYTES = 400
/** The most outlines of one fetch that have an excerpt, of 4 KiB each. */
export const EXCERPTS_MAX = 1024

export class RowFetch {
  /** The engine keys that remain to be read. */
  readonly keys: Buffer[] = []
  /** The engine ranges that remain to be read. `fill` may add the rest of one. */
  readonly ranges: FetchRange[] = []
  readonly versions: WantedVersion[] = []
  conflicts: WantedConflicts | undefined
  /** The greatest mean size of a row among the keyspaces that it reads, in bytes. */
  meanBytes = 0
  isPartial: boolean
  private readonly state: ShardState
  private readonly purpose: FetchOptions['purpose']
  private readonly keeps: FetchOptions['keeps']
  /** The cache's change counter when the fetch was created. */
  private readonly madeAt: number
  /** What to do with the row of each item of `keys`, and with the rows of each of `ranges`. */
  private readonly onValue: ((row: Buffer | undefined) => void)[] = []
  private readonly onRows: ((rows: readonly Row[]) => void)[] = []
  /** Most fetches have no other row, so this head needs no name in `wanted`. */
  private firstHead: HeadPosition | undefined
  private wanted: Set<string> | undefined
  /** The first keyspace in which each other head is wanted. A name would have to be hashed. */
  private wantedHeads: Map<Key, KeyspaceId> | undefined
  /** The items of `keys` whose values are requested. A `read` requests all. */
  private valueKeys: Set<Buffer> | undefined
  private valueRows: Map<string, Buffer | undefined> | undefined
  private foundVersions: Map<string, HistoryVersion<AnyVersion> | undefined> | undefined
  private foundRanges: Map<string, readonly RangeRow[]> | undefined
  private rangesBytes = 0
  private excerpts = 0
  private held: Map<string, HeldHead> | undefined
  /** The pages of pruned clock entries that have been read. */
  private pages: Map<string, PrunedPage | undefined> | undefined

  constructor(state: ShardState, { purpose, keeps, earlier }: FetchOptions) {
    this.state = state
    this.purpose = purpose
    this.keeps = keeps
    this.madeAt = state.heads.changeCounter
    this.pages = earlier?.pages
    this.held = earlier?.held
    this.isPartial = earlier?.isPartial ?? false
  }

  /** Whether nothing remains to be read. */
  get filled(): boolean {
    return this.keys.length + this.ranges.length === 0
  }

  /** For the engine read of `keys`. */
  needsValue(key: Buffer, stored: Buffer): boolean {
    return this.purpose === 'read' || !hasOutline(stored) || this.valueKeys?.has(key) === true
  }

  /** Before `fill`: the requested head, if the fetch has no other row. */
  get onlyHead(): KeyRef | undefined {
    return this.keys.length === 1 && this.ranges.length === 0 ? this.firstHead : undefined
  }

  /**
   * Requests a head for the cache. Of several requests for one head, the first counts.
   * @param mayConflict if there is no room for its value, the outline should have an excerpt
   */
  wantHead(
    keyspace: KeyspaceId,
    key: Key,
    token: Token,
    need: HeadNeed,
    mayConflict = false,
  ): void {
    const { firstHead } = this
    const place = { keyspace, key, token }
    if (firstHead === undefined) this.firstHead = place
    else if (firstHead.key === key && firstHead.keyspace === keyspace) return
    else if (!this.isNewHead(keyspace, key)) return
    // Every write that has a receipt reads its value.
    if (isCompanion(keyspace)) need = 'value'
    const rowKey = headKey(this.state.segment, keyspace, token, key)
    this.wantRow(place, rowKey, need === 'value', (row) =>
      this.takeHead(place, row, need, mayConflict),
    )
  }

  /** Requests the whole version of an outline, for `foundValue`. */
  wantValue(place: HeadPosition, outline: Outline): void {
    const { segment, large } = this.state
    const { keyspace, token, key } = place
    const at = outline.timestamp
    const rowKey = pointerBy(large, { valueBytes: storedBytes(outline), timestamp: at })
      ? largeKey(segment, keyspace, place, at)
      : headKey(segment, keyspace, token, key)
    this.wantRow(place, rowKey, true, (row) =>
      (this.valueRows ??= new Map()).set(nameOf({ keyspace, key, at }), row),
    )
  }

  /** @param isPage only the version's page of pruned clock entries is needed */
  wantVersion(keyspace: KeyspaceId, key: Key, token: Token, at: Timestamp, isPage = false): void {
    // Many writes of an entry can have the same merge base.
    const name = nameOf({ keyspace, key, at })
    if (!this.isNew(`version ${name}`)) return
    const { segment, incarnation, gcPoints } = this.state
    this.expect(keyspace)
    this.versions.push({ keyspace, key, token, at })
    const range = { ...historyAtOrBelow(segment, keyspace, token, key, at), limit: 1 }
    this.wantRows(range, ([row]) => {
      if (!isPage && row !== undefined && !this.hasRoomFor(row.value.length)) {
        this.cancel()
        return
      }
      // A merge base may be collected, and the keyspace may have been dropped during the read.
      const ignoredUpTo = Math.max(at, gcPoints.get(keyspace) ?? Infinity)
      const found = newestAtOrBelow(row?.value, at, incarnation, ignoredUpTo)
      const page = found?.version.timestamp === at ? found.version.pruned : undefined
      if (isPage) (this.pages ??= new Map()).set(name, page)
      else (this.foundVersions ??= new Map()).set(name, found)
    })
  }

  /**
   * Requests the heads of a range, for `foundRange`.
   * @param needsValues whether to keep large values while there is room
   */
  wantRange(range: LockRange, frozen: () => readonly RangeRow[], needsValues: boolean): void {
    const name = nameOfRange(range, needsValues)
    if (!this.isNew(`range ${name}`)) return
    const dirty = frozen()
    const rows: RangeRow[] = []
    const take = (key: Key, row: Buffer): boolean => {
      const isLarge = !hasOutline(row) && this.isLarge(range, row)
      this.rangesBytes += HEAD_BYTES + key.length + (isLarge ? 0 : row.length)
      if (this.rangesBytes > RANGES_BYTES_MAX && !this.hasRoomFor(HEAD_BYTES + row.length)) {
        this.cancel()
        return false
      }
      const isWhole = !isLarge || (needsValues && this.hasRoomFor(row.length))
      rows.push({ key, version: this.decodeInRange(row, isWhole) })
      return true
    }
    this.wantHeadRows(range, take, () => {
      this.foundRanges ??= new Map()
      this.foundRanges.set(name, rows.concat(dirty))
    })
  }

  /** Passes the heads of a range to `visit` until it returns false. Large values are omitted. */
  visitRange(range: LockRange, visit: (key: Key, head: AnyVersion) => boolean): void {
    this.wantHeadRows(range, (key, row) =>
      visit(key, this.decodeInRange(row, hasOutline(row) || !this.isLarge(range, row))),
    )
  }

  wantConflicts(bounds: KeyBounds, frozen: readonly Row[]): void {
    const conflicts: WantedConflicts = (this.conflicts = { frozen, found: undefined })
    this.wantRows({ ...bounds, limit: undefined }, (rows) => (conflicts.found = rows))
  }

  /**
   * Supplies the rows of the first `keys` and of the first `ranges`, and removes those. After
   * filling the fetch of a read, retry the read in the same event-loop turn, because the cache pins
   * rows only for the next entry.
   * @throws MalformedBytes if a row is corrupt
   */
  fill(values: readonly (Buffer | undefined)[], ranges: readonly (readonly Row[])[]): void {
    const isRequested = values.length <= this.keys.length && ranges.length <= this.ranges.length
    assert(isRequested, 'a fetch was filled with rows that it has not requested')
    this.keys.splice(0, values.length)
    this.ranges.splice(0, ranges.length)
    const [onValue, onRows] = [
      this.onValue.splice(0, values.length),
      this.onRows.splice(0, ranges.length),
    ]
    onValue.forEach((take, i) => take(values[i]))
    onRows.forEach((take, i) => take(ranges[i]!))
  }

  /** Gives up the rows that remain to be read. */
  cancel(): void {
    this.isPartial = true
    this.keys.length = this.ranges.length = this.onValue.length = this.onRows.length = 0
  }

  /** Replaces the versions that it has found with their excerpts. */
  keepExcerpts(): void {
    if (this.foundVersions === undefined) return
    for (const [name, found] of this.foundVersions)
      if (found && !isOutline(found.version))
        this.foundVersions.set(name, { ...found, version: excerptOf(found.version) })
  }

  hold(head: HeldHead): void {
    this.held ??= new Map()
    this.held.set(`${head.keyspace}/${head.key}`, head)
  }

  heldHead({ keyspace, key }: KeyRef): HeldHead | undefined {
    return this.held?.get(`${keyspace}/${key}`)
  }

  heldHeads(): Iterable<HeldHead> {
    return this.held?.values() ?? []
  }

  /** The result for a version: `missing` if it was not read, undefined if it does not exist. */
  found(
    keyspace: KeyspaceId,
    key: Key,
    at: Timestamp,
  ): HistoryVersion<AnyVersion> | undefined | 'missing' {
    const name = nameOf({ keyspace, key, at })
    const version = this.foundVersions?.get(name)
    return version !== undefined || this.foundVersions?.has(name) === true ? version : 'missing'
  }

  /**
   * The whole version of an outline that is still in the cache; `missing` if it was not read.
   * @throws MalformedBytes if the engine lacked it
   */
  foundValue({ keyspace, key }: KeyRef, { timestamp: at }: Outline): Version | 'missing' {
    const name = nameOf({ keyspace, key, at })
    if (this.valueRows?.has(name) !== true) return 'missing'
    return decodeValueRow(this.valueRows.get(name), at, this.state.incarnation)
  }

  /** `missing` if neither this fetch nor an earlier one has read the version. */
  foundPage(keyspace: KeyspaceId, key: Key, at: Timestamp): PrunedPage | undefined | 'missing' {
    const name = nameOf({ keyspace, key, at })
    return this.pages?.has(name) === true ? this.pages.get(name) : 'missing'
  }

  /** The heads of a requested range: first the engine's, then the frozen ones, which are newer. */
  foundRange(range: LockRange, needsValues: boolean): readonly RangeRow[] | undefined {
    return this.foundRanges?.get(nameOfRange(range, needsValues))
  }

  private isNew(name: string): boolean {
    this.wanted ??= new Set()
    return this.wanted.size < this.wanted.add(name).size
  }

  private isNewHead(keyspace: KeyspaceId, key: Key): boolean {
    const first = (this.wantedHeads ??= new Map<Key, KeyspaceId>()).get(key)
    if (first !== undefined) return first !== keyspace && this.isNew(`${keyspace}/${key}`)
    this.wantedHeads.set(key, keyspace)
    return true
  }

  private expect(keyspace: KeyspaceId): void {
    this.meanBytes = Math.max(this.meanBytes, this.state.meanRowBytes(keyspace))
  }

  private hasRoomFor(bytes: number): boolean {
    const hasRoom = this.keeps?.(bytes) ?? true
    if (!hasRoom) this.isPartial = true
    return hasRoom
  }

  private isLarge({ keyspace }: Pick<KeyRef, 'keyspace'>, row: Buffer): boolean {
    const { large } = this.state
    return row.length > omittedAbove(large) && isOmissible(large, keyspace, valueBytesIn(row))
  }

  /** @param keepsAll whether to keep a value that the row has */
  private decodeInRange(row: Buffer, keepsAll: boolean): AnyVersion {
    return (keepsAll ? decodeHeadOrOutline : decodeOutline)(row, this.state.incarnation)
  }

  private takeHead(
    place: HeadPosition,
    row: Buffer | undefined,
    need: HeadNeed,
    mayConflict: boolean,
  ): void {
    const { purpose, state } = this
    const { incarnation } = state
    const pins = purpose === 'entry' || purpose === 'prefetch'
    // Concurrent fetches of one key decode it only once.
    const cached = purpose === 'outlines' ? undefined : state.heads.get(place.keyspace, place.key)
    if (cached !== undefined && (need === 'outline' || !cached.isOutline)) {
      if (pins) state.heads.pin(cached)
      return
    }
    const isStoredOutline = need === 'outline' && row !== undefined && hasOutline(row)
    if (isStoredOutline || !row || !this.isLarge(place, row) || this.hasRoomFor(row.length)) {
      const head = row && packHead(row, incarnation, isStoredOutline)
      state.heads.fill(place, head, this.madeAt, pins)
      if (purpose !== 'outlines') return
      const version = head && unpackVersion(head.packed, incarnation)
      this.hold({
        ...place,
        version: !version || isOutline(version) ? version : ownVersion(version),
      })
    } else if (purpose === 'prefetch') this.cancel()
    else {
      const wantsExcerpt = mayConflict && this.excerpts++ < EXCERPTS_MAX
      this.hold({ ...place, version: decodeOutline(row, incarnation, wantsExcerpt) })
    }
  }

  private wantRow(
    { keyspace }: KeyRef,
    rowKey: Buffer,
    needsValue: boolean,
    take: (row: Buffer | undefined) => void,
  ): void {
    this.expect(keyspace)
    this.keys.push(rowKey)
    this.onValue.push(take)
    if (needsValue && this.purpose !== 'read') (this.valueKeys ??= new Set()).add(rowKey)
  }

  private wantRows(range: FetchRange, take: (rows: readonly Row[]) => void): void {
    this.ranges.push(range)
    this.onRows.push(take)
  }

  private wantHeadRows(
    { keyspace, token, start, end }: LockRange,
    take: (key: Key, row: Buffer) => boolean,
    onEnd?: () => void,
  ): void {
    const wantPage = (bounds: KeyBounds, maxBytes: number): void => {
      const page = { ...bounds, limit: PAGE_ROWS, maxBytes, needsValue: lacksOutline }
      this.wantRows(page, (rows) => {
        if (!rows.every(({ key, value }) => take(decodeHeadKey(key).key, value))) return
        if (reachedEnd(page, rows)) onEnd?.()
        else wantPage(rangeAfter(bounds, rows.at(-1)!), Math.min(4 * maxBytes, PAGE_BYTES_MAX))
      })
    }
    this.expect(keyspace)
    wantPage(partitionBounds(this.state.segment, keyspace, token, start, end), FIRST_PAGE_BYTES)
  }
}

function nameOf({ keyspace, key, at }: Omit<WantedVersion, 'token'>): string {
  return `${keyspace}/${at}/${key}`
}

function nameOfRange({ keyspace, token, start, end }: LockRange, needsValues: boolean): string {
  return `${needsValues}/${keyspace}/${token}/${start.length}/${start}${end}`
}
