/**
 * Turns heads into the rows of one page of a scan at a snapshot timestamp T, in whatever order the
 * scan visits them.
 *
 * A head at or below T is the result for its key. For a newer head, the version at T is looked up
 * in history: either in the frozen state, or with one short range read of the engine snapshot per
 * key.
 */
import type { Key, KeyspaceId, Position, Segment, Timestamp } from '../../base/ids.ts'
import { rowBytes, type NeedsValue, type Row, type ScanRange } from '../../storage/engine.ts'
import { storedBytes, whole, type AnyPacked, type AnyVersion } from '../../versions/outline.ts'
import { isSimple, timestampOf, unpackVersion } from '../../versions/packed-version.ts'
import type { Version } from '../../versions/version.ts'
import type { ReadRow } from '../messages/request.ts'
import { type HistoryVersion } from '../rows/history-rows.ts'
import type { IndexRow } from '../rows/index-rows.ts'
import { headKey } from '../rows/keys.ts'
import { hasOutline, lacksOutline } from '../rows/large-rows.ts'
import { decodeHeadOrOutline } from '../rows/outlines.ts'
import { decodeHead } from '../rows/rows.ts'
import { versionAt, type ShardState } from '../state/shard-state.ts'
import { lookedUp, lookupRange, needsLookup } from './past-lookup.ts'
import { keyRowOf, readRowOf } from './read-rows.ts'
import { pastVersionAt } from './reads.ts'

/**
 * Ranges to iterate, a read of the scan cache to wait for, or keys to get. Keys beyond `maxBytes`
 * of values may be left out.
 */
export type EngineRequest =
  | readonly ScanRange[]
  | Promise<void>
  | {
      readonly keys: readonly Buffer[]
      readonly maxBytes: number
      readonly needsValue?: NeedsValue | undefined
    }

/**
 * A computation that needs engine rows. The caller resumes it with the rows of each range, or with
 * no or one row for each key, all from one engine snapshot.
 */
export type EngineReads<Result> = Generator<EngineRequest, Result, readonly Row[][]>

/** What a scan needs to know about the replica that a head belongs to. */
export interface HeadSource {
  readonly segment: Segment
  readonly incarnation: string
  readonly gcPoint: Timestamp
  /** Number of live keys in the keyspace. */
  readonly keys: number
  /** Total bytes of those keys and their values. */
  readonly bytes: number
  /** The key's current head, if it is small and in the head cache. */
  readonly cachedHead: (key: Key) => string | undefined
}

export interface ListedRow extends IndexRow {
  /** The packed head in the row's segment, if the scan cache has it. It needs this row. */
  readonly head?: string | undefined
  /** Present if the scan cache wants the head. A page that fetches the head row leaves it here. */
  fetched?: Buffer | undefined
}

/** A key that may have a head. */
export interface Candidate extends Position {
  readonly source: HeadSource
  /** Its position in the field index that names it. */
  readonly position?: Key | undefined
  /** The index row that names it, if the scan cache has or wants its head. */
  readonly listed?: ListedRow | undefined
}

export interface ScanHead extends Candidate {
  readonly head: AnyPacked
  /**
   * If the head is newer than the scan: the version at the scan's timestamp, if the engine may lack
   * it.
   */
  readonly past: HistoryVersion<AnyVersion> | undefined
}

interface PageLimits {
  readonly keyspace: KeyspaceId
  readonly limit: number
  readonly maxBytes: number
  readonly keysOnly: boolean
  /** The rows need nothing but their keys. */
  readonly isCount?: boolean | undefined
}

/** Engine bytes that a page may read beyond its byte limit, for the overhead of rows. */
export const SLACK_BYTES = 1 << 18
/** Factor by which each further read for the same page is larger than the previous one. */
export const GROWTH = 4
/** Estimated bytes of a row in a response, excluding key and value. */
const ROW_BYTES = 64
/** The scan cache keeps heads of up to this many bytes. */
const CACHED_HEAD_BYTES_MAX = 2048
/** Work budget of a page, in history lookups. Each one opens an iterator. */
const LOOKUPS = 1000
/** Maximum lookups in flight. Each may return a value of any size, which is unknown beforehand. */
const CONCURRENT_LOOKUPS = 16
/** Maximum heads fetched at once, until some of them have shown their size. */
export const CONCURRENT_GETS = 64

/**
 * The same afterwards. Each trip to the engine takes a turn of the event loop, which is long under
 * load. Later heads may be larger, so this grows only with the limit, as the page's memory does.
 */
export function headsPerTrip({ limit, maxBytes }: PageLimits, source: HeadSource): number {
  const fitting = Math.floor(((maxBytes + SLACK_BYTES) * source.keys) / source.bytes) || 0
  return Math.max(CONCURRENT_GETS, Math.min(limit >> 3, fitting, 512))
}

export function sourceOf(state: ShardState, keyspace: KeyspaceId): HeadSource {
  const { keys = 0, bytes = 0 } = state.usage.get(keyspace) ?? {}
  const { segment, incarnation, heads } = state
  const gcPoint = state.gcPoint(keyspace)
  const cachedHead = (key: Key): string | undefined => {
    const packed = heads.peek(keyspace, key)?.packed
    return typeof packed === 'string' ? packed : undefined
  }
  const usage = { keys: Math.max(keys, 0), bytes: Math.max(bytes, 0) }
  return { segment, incarnation, gcPoint, cachedHead, ...usage }
}

/**
 * Spares a candidate its engine read. The cache may have changed since the engine snapshot, but
 * only by versions above T, so a head at or below T is the snapshot's too.
 */
export function withCachedHead(candidate: Candidate, at: Timestamp): Candidate | ScanHead {
  if (isFrozen(candidate) || candidate.listed !== undefined) return candidate
  const { token, key, source, position } = candidate
  const head = source.cachedHead(key)
  if (head === undefined || timestampOf(head) > at) return candidate
  return { token, key, source, head, past: undefined, position }
}

/** Sorts candidates and frozen heads into one list. A frozen head replaces equal candidates. */
export function overlay(
  candidates: readonly Candidate[],
  frozen: readonly Candidate[],
  order: (a: Candidate, b: Candidate) => number,
): readonly Candidate[] {
  const follows = (each: Candidate, index: number): boolean =>
    index === 0 || order(candidates[index - 1]!, each) < 0
  if (frozen.length === 0 && candidates.every(follows)) return candidates
  // The sort is stable, so a frozen head comes first among the items of its key.
  const all = [...frozen, ...candidates].sort(order)
  return all.filter((each, index) => index === 0 || order(all[index - 1]!, each) !== 0)
}

export class PageRows {
  readonly rows: ReadRow[] = []
  /** The last position that the page covers. */
  last: Position | undefined
  /** For candidates from a field index: the positions of the rows, and that of `last`. */
  readonly positions: Key[] = []
  lastPosition: Key | undefined
  private readonly accepts: ((head: ScanHead, live: Version) => boolean) | undefined
  /** Whether the outline of a version is enough. */
  private readonly omitsValues: boolean
  private readonly countsKeys: boolean
  private readonly read: PageLimits
  private readonly at: Timestamp
  private bytes = 0
  private lookupsLeft: number
  /** Bytes of history rows that the page may still read. */
  private lookupBytesLeft: number
  /** Minimum number of heads whose history lookups are issued together. */
  private lookAhead = 1
  /** Bytes of heads that the page may still fetch. */
  private fetchBytesLeft: number
  /** Minimum number of candidates whose heads are fetched together. */
  private fetchAhead = 1
  /** The mean size of the heads that were fetched last. */
  private headBytes: number | undefined

  /** @param accepts whether a live version belongs in the page; by default all do */
  constructor(read: PageLimits, at: Timestamp, accepts?: PageRows['accepts']) {
    this.accepts = accepts
    this.omitsValues = read.keysOnly && accepts === undefined
    this.countsKeys = this.omitsValues && read.isCount === true
    this.read = read
    this.at = at
    this.lookupsLeft = Math.max(read.limit, LOOKUPS)
    this.lookupBytesLeft = this.fetchBytesLeft = read.maxBytes + SLACK_BYTES
  }

  get isFull(): boolean {
    return this.rows.length >= this.read.limit || this.bytes >= this.read.maxBytes
  }

  /** Adds the live versions of `heads` to the page. Returns false if the page ends before them. */
  *take(heads: readonly ScanHead[]): EngineReads<boolean> {
    // Results of the lookups that were issued ahead, last one first.
    let history: Row[][] = []
    for (let index = 0; index < heads.length; index++) {
      const head = heads[index]!
      if (this.isFull) return false
      if (this.countsKeys && isSimple(head.head) && timestampOf(head.head) <= this.at) {
        this.last = head
        this.bytes += head.key.length + ROW_BYTES
        this.rows.push(keyRowOf(head.key))
        continue
      }
      let version = this.versionOf(head)
      if (version === 'in-engine') {
        if (history.length === 0) {
          if (this.lookupsLeft === 0 || this.lookupBytesLeft <= 0) return false
          history = [...(yield this.nextLookups(heads, index))].reverse()
          for (const row of history.flat()) this.lookupBytesLeft -= rowBytes(row)
        }
        const [row] = history.pop()!
        const past = lookedUp(head.past, row, this.at, head.source.incarnation)
        version = pastVersionAt(past, this.at)
      }
      this.last = { token: head.token, key: head.key }
      this.lastPosition = head.position
      if (version?.value === undefined || this.accepts?.(head, whole(version)) === false) continue
      if (head.position !== undefined) this.positions.push(head.position)
      const bytes = this.read.keysOnly ? 0 : storedBytes(version)
      this.bytes += head.key.length + (head.position?.length ?? 0) + ROW_BYTES + bytes
      this.rows.push(this.row(head, version))
    }
    return true
  }

  /** Like `take`, but first fetches the heads that are not frozen, as far as they are needed. */
  *fetchAndTake(candidates: readonly Candidate[]): EngineReads<boolean> {
    for (let from = 0; from < candidates.length;) {
      if (this.isFull || this.fetchBytesLeft <= 0) return false
      const next = candidates.slice(from, from + this.fetchCount(candidates[from]!.source))
      const { heads, count } = yield* this.fetch(next)
      if (!(yield* this.take(heads))) return false
      const { token, key, position } = next[count - 1]!
      this.last = { token, key }
      this.lastPosition = position
      from += count
    }
    return true
  }

  /** Decodes a head row, which was read with its value unless the page needs none. */
  decode({ value }: Row, { incarnation }: HeadSource): AnyVersion {
    return this.omitsValues
      ? decodeHeadOrOutline(value, incarnation)
      : decodeHead(value, incarnation)
  }

  private fetchCount(source: HeadSource): number {
    const wanted = Math.max(this.read.limit - this.rows.length, this.fetchAhead)
    const headBytes = this.headBytes ?? source.bytes / Math.max(source.keys, 1)
    const fitting = Math.ceil((this.fetchBytesLeft - SLACK_BYTES / 2) / Math.max(headBytes, 1))
    this.fetchAhead = Math.min(this.fetchAhead * GROWTH, CONCURRENT_GETS)
    const most = this.headBytes === undefined ? CONCURRENT_GETS : headsPerTrip(this.read, source)
    return Math.max(1, Math.min(wanted, fitting, most))
  }

  /** The heads of the first `count` candidates, which fit the budget. Some may have none. */
  private *fetch(
    candidates: readonly Candidate[],
  ): EngineReads<{ heads: readonly ScanHead[]; count: number }> {
    if (candidates.every(isFrozen)) return { heads: candidates, count: candidates.length }
    const { keyspace } = this.read
    const keys = candidates
      .filter((candidate) => !isFrozen(candidate))
      .map(({ source, token, key }) => headKey(source.segment, keyspace, token, key))
    const filling = Math.max(this.read.maxBytes - this.bytes - ROW_BYTES, SLACK_BYTES)
    const maxBytes = Math.min(filling, this.fetchBytesLeft)
    const needsValue = this.omitsValues ? lacksOutline : undefined
    const found = yield { keys, maxBytes, needsValue }
    const heads: ScanHead[] = []
    let bytes = 0
    let next = 0
    let count = 0
    for (; count < candidates.length; count++) {
      const candidate = candidates[count]!
      if (isFrozen(candidate)) {
        heads.push(candidate)
        continue
      }
      if (next === found.length) break
      const [row] = found[next++]!
      if (row === undefined) continue
      bytes += row.value.length
      const { token, key, source, position, listed } = candidate
      const head = this.decode(row, source)
      if (listed && row.value.length <= CACHED_HEAD_BYTES_MAX && !hasOutline(row.value))
        listed.fetched = row.value
      heads.push({ token, key, source, head, past: undefined, position })
    }
    this.fetchBytesLeft -= bytes
    if (bytes > 0) this.headBytes = bytes / found.length
    return { heads, count }
  }

  /** The lookups for the heads from index `from` on, as far as they are likely to be needed. */
  private nextLookups(heads: readonly ScanHead[], from: number): ScanRange[] {
    const wanted = Math.max(this.read.limit - this.rows.length, this.lookAhead)
    const lookups = heads
      .slice(from, from + wanted)
      .filter(({ head, past }) => timestampOf(head) > this.at && this.needsLookup(past))
      .slice(0, Math.min(this.lookupsLeft, CONCURRENT_LOOKUPS))
    this.lookupsLeft -= lookups.length
    this.lookAhead = Math.min(this.lookAhead * GROWTH, LOOKUPS)
    return lookups.map((head) => this.lookup(head))
  }

  private row({ key, source }: ScanHead, version: AnyVersion): ReadRow {
    if (this.countsKeys) return keyRowOf(key)
    const shown = this.read.keysOnly ? { ...version, value: undefined } : whole(version)
    return readRowOf(this.read.keyspace, key, shown, source.incarnation)
  }

  private versionOf({ head, past, source }: ScanHead): AnyVersion | undefined | 'in-engine' {
    if (timestampOf(head) <= this.at) {
      return versionAt(unpackVersion(head, source.incarnation), this.at, source.gcPoint)
    }
    return this.needsLookup(past) ? 'in-engine' : pastVersionAt(past, this.at)
  }

  private needsLookup(past: HistoryVersion<AnyVersion> | undefined): boolean {
    return this.omitsValues ? past === undefined : needsLookup(past)
  }

  private lookup({ token, key, source, past }: ScanHead): ScanRange {
    return lookupRange(source.segment, this.read.keyspace, { token, key }, past, this.at)
  }
}

function isFrozen(candidate: Candidate): candidate is ScanHead {
  return 'head' in candidate
}
