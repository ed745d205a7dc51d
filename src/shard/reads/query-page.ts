/**
 * A node's part of a query at timestamp T. It runs the page loop of a scan in key order
 * (ordered-scan.ts) over a field index. That lists only the heads in the engine, so the loop also
 * gets the positions of three more kinds of keys:
 *
 * - dirty heads;
 * - keys whose stored head is newer than T, and whose row as of T may be gone. The change index
 *   lists them;
 * - documents with an overflow row that has the hash of the wanted element.
 *
 * The documents of truncated rows are read to find their positions too, as the loop reaches them.
 *
 * A candidate counts only if its version at T is live, matches, and has exactly that position.
 */
import {
  timestamp,
  type Key,
  type KeyspaceId,
  type Position,
  type Timestamp,
} from '../../base/ids.ts'
import { slicesOf } from '../../base/iterators.ts'
import type { PartitionRule } from '../../model/token.ts'
import { rangeAfter, reachedEnd, type Row, type ScanRange } from '../../storage/engine.ts'
import { timestampOf } from '../../versions/packed-version.ts'
import { valueBytes } from '../../versions/value-codec.ts'
import type { Version } from '../../versions/version.ts'
import type { TokenRange } from '../descriptor.ts'
import { SORTED_BYTES } from '../../versions/indexes/field-values.ts'
import { positionOf, QueryFilter, successorOf } from '../../versions/indexes/index-query.ts'
import { bucketOf, OVERFLOW } from '../../versions/indexes/overflow-rows.ts'
import type { FieldIndexWriter } from '../rows/index-writer.ts'
import type { OrderedRead } from '../messages/request.ts'
import type { IndexQuery } from '../../versions/indexes/types.ts'
import {
  decodeIndexRow,
  hasExpired,
  INDEX_ROWS_PER_TRIP,
  indexBounds,
  type IndexRow,
  type IndexTable,
} from '../rows/index-rows.ts'
import { decodeHeadKey, garbageKey, partitionBounds, type KeyBounds } from '../rows/keys.ts'
import { decodeHead } from '../rows/rows.ts'
import { decodeGarbageList, listsHeads } from '../state/garbage-lists.ts'
import type { ShardState } from '../state/shard-state.ts'
import { tokenCount } from '../token-ranges.ts'
import { resolvedOf } from './changes.ts'
import { CountedMatches } from './counted-matches.ts'
import { withExpiredRows } from './expired-listing.ts'
import { FirstMatches } from './first-matches.ts'
import { raceWithWalk, walkHeads } from './head-walk.ts'
import { NO_CACHE, type IndexCache, type IsHeadOf, type ListIndex } from './index-listing.ts'
import type { KnownPositions } from './known-positions.ts'
import {
  freezeShard,
  indexPage,
  lacksChanges,
  Owners,
  type FrozenShard,
  type Listed,
  type OrderedPage,
} from './ordered-scan.ts'
import {
  PageRows,
  type Candidate,
  type EngineReads,
  type ListedRow,
  type ScanHead,
} from './page-rows.ts'

/** Without its index, a collection is walked if a node has at most this many keys and bytes. */
const WALK = { limit: 2000, maxBytes: 8 << 20 }
/** Limits of one read of overflow rows or garbage lists. */
const LIST_READ = { limit: 512, maxBytes: 1 << 18 }
/** Keys without a known position are read this many at a time, and up to this many bytes. */
const PLACE_READ = { limit: 64, maxBytes: 1 << 20 }
/** Estimated memory of a candidate, or of a frozen dirty head without its version. */
const CANDIDATE_BYTES = 128
/** Sorts after whatever can follow the bytes of a truncated row in a position. */
const ABOVE_REST = '\xff'.repeat(16)
/** A page reports expired rows with up to this many bytes of fields and keys. */
const EXPIRED_BYTES_MAX = 1 << 20

export interface QueriedIndex extends FieldIndexWriter {
  /** False = the index has no overflow row. */
  readonly mayOverflow: boolean
}

/** How a node can list the keys of a collection whose index is not complete. */
export type Listing = 'key-index' | { readonly onlyToken: number }

export function overflowBounds(table: IndexTable, keyspace: KeyspaceId): KeyBounds {
  return rowsStartingWith(table, keyspace, OVERFLOW)
}

function rowsStartingWith(table: IndexTable, keyspace: KeyspaceId, bytes: string): KeyBounds {
  return table.between(keyspace, bytes, successorOf(bytes))
}

/** The stored changes above T in one shard. */
interface Changes {
  readonly lists: KeyBounds
  readonly state: ShardState
  readonly ranges: readonly TokenRange[]
  /** Not `storedUpTo`: an open transaction may still commit below that. */
  readonly resolved: Timestamp
}

/** Call `add` for each shard, and take the engine snapshot, all in one event-loop turn. */
export class QueryPlan {
  /** The rows of expired documents that the page has passed. */
  readonly expired: IndexRow[] = []
  private expiredBytes = 0
  private readonly read: OrderedRead
  private readonly prefix: Key
  private readonly filter: QueryFilter
  private readonly index: QueriedIndex | undefined
  /** Whether documents that were live at T may have their rows in the table of expired rows. */
  private readonly needsMovedRows: boolean
  private readonly shards: FrozenShard[] = []
  private readonly changes: Changes[] = []
  private readonly dirty = new Map<Key, ScanHead>()
  /** Dirty heads at the positions that their rows will have. */
  private readonly dirtyCandidates: Candidate[] = []
  /** Dirty heads that do not show the position at T. */
  private readonly unplaced: Candidate[] = []
  /** The first matches among the keys whose positions the index does not give. */
  private readonly placed: FirstMatches
  private placedBytes = 0
  /** The memory of the candidates that lists have named. */
  private listedBytes = 0
  /** The greatest mean size of a row in the shards that have changes. */
  private changedMeanBytes = 0
  /** A shard cannot name its keys that have changed since T. */
  private lacksChanges = false
  /** For a count: the keys that its rounds have placed. */
  private readonly remembered: KnownPositions | undefined

  /** @param index undefined if it is not complete */
  constructor(
    read: OrderedRead,
    query: IndexQuery,
    index: QueriedIndex | undefined,
    remembered?: KnownPositions,
  ) {
    this.remembered = remembered
    this.read = read
    this.prefix = query.prefix
    this.filter = new QueryFilter(query, read.reverse)
    this.index = index
    this.needsMovedRows = index !== undefined && read.at < index.table.movedUpTo
    this.placed = new FirstMatches(read)
  }

  add(state: ShardState): FrozenShard {
    const { read, index, filter } = this
    const { keyspace, at } = read
    const shard = freezeShard(state, read)
    const rowsOf = index && state.fieldRows.dirtyRowsIn(index)
    for (const head of shard.heads) {
      this.dirty.set(head.key, head)
      const isCurrent = timestampOf(head.head) <= at
      const rows = isCurrent ? rowsOf?.(state.heads.peek(keyspace, head.key)!) : undefined
      if (rows === undefined || rows.some((fields) => filter.needsDocument(fields)))
        this.unplaced.push(head)
      else
        for (const fields of rows) {
          const position = filter.positionInRange(fields, head.key)
          if (position !== undefined) this.dirtyCandidates.push(placedAt(head, position))
        }
    }
    // With `currentAt`, the shard has no changes above T.
    if (state.storedUpTo > at && read.currentAt === undefined) {
      const above = (due: Timestamp): Buffer =>
        garbageKey(state.segment, state.shard, keyspace, timestamp(due + 1), 0)
      const { ranges } = shard
      const since = timestamp(Math.max(at, this.remembered?.completeUpTo(ranges) ?? 0))
      const lists = { gte: above(since), lt: above(state.storedUpTo) }
      if (since < state.storedUpTo) {
        this.changes.push({ lists, state, ranges, resolved: resolvedOf(state) })
        this.changedMeanBytes = Math.max(this.changedMeanBytes, state.meanRowBytes(keyspace))
      }
    }
    this.lacksChanges ||= read.mayWalk === true && lacksChanges(state, read)
    this.shards.push(shard)
    return shard
  }

  /** The memory that the plan needs beyond that of a scan, in bytes. It grows as the plan reads. */
  get extraBytes(): number {
    const held = this.dirty.size * CANDIDATE_BYTES + (this.remembered?.bytes ?? 0)
    if (this.index?.mayOverflow !== false || this.read.mayWalk === true)
      return held + PLACE_READ.maxBytes
    // Charged the maximum, a few late queries would fill the pool and make the next ones later.
    const expected = Math.ceil(PLACE_READ.limit * this.changedMeanBytes)
    const placed = Math.max(expected, this.placedBytes) + this.listedBytes
    return held + Math.min(placed, PLACE_READ.maxBytes)
  }

  /** Whether it is a query of one partition, which needs no index. */
  get isOfPartition(): boolean {
    return this.read.mayWalk === true && tokenCount(this.read.ranges) === 1
  }

  /**
   * For a complete index, or a query of one partition.
   * @param hasRowsAtT the index or its expired rows have all documents that had not expired at T
   */
  *page(
    rowsPerCandidate: number,
    hasRowsAtT: boolean,
    cache: IndexCache,
    rule?: PartitionRule,
  ): EngineReads<OrderedPage> {
    const hasIndex = this.index !== undefined && hasRowsAtT && !this.lacksChanges
    if (hasIndex && !this.isOfPartition) return yield* this.pageByIndex(rowsPerCandidate, cache)
    const counted =
      this.read.isCount === true && rule !== undefined
        ? new CountedMatches(this.read, rule)
        : undefined
    const found = counted ?? new FirstMatches(this.read)
    const isFinal = ({ completeTo }: OrderedPage): boolean =>
      counted === undefined || completeTo === undefined
    const walk = this.placeAll(found)
    if (!hasIndex) yield* walk
    const page = hasIndex
      ? yield* raceWithWalk(this.pageByIndex('unknown', NO_CACHE), walk, isFinal)
      : undefined
    if (page === undefined)
      return (counted && (yield* this.countOf(counted))) ?? (yield* this.pageOf(found.all()))
    // The last index row may be of another partition, which the cursor must not show.
    return { ...page, completeTo: page.completeTo && (page.positions!.at(-1) ?? page.completeTo) }
  }

  private *countOf({ ends, count }: CountedMatches): EngineReads<OrderedPage | undefined> {
    if (ends === undefined) return undefined
    const page = yield* this.pageOf(ends)
    if (page.rows.length < ends.length) return undefined
    return { ...page, completeTo: undefined, omitted: count - ends.length }
  }

  private *placeAll(found: FirstMatches): EngineReads<void> {
    const { dirty } = this
    yield* this.place([...dirty.values()], found)
    yield* walkHeads(this.read, this.shards, (heads) =>
      this.place(
        heads.filter(({ key }) => !dirty.has(key)),
        found,
      ),
    )
  }

  private pageByIndex(
    rowsPerCandidate: number | 'unknown',
    cache: IndexCache,
  ): EngineReads<OrderedPage> {
    return this.needsMovedRows
      ? withExpiredRows(this.pageByRows(rowsPerCandidate, NO_CACHE))
      : this.pageByRows(rowsPerCandidate, cache)
  }

  private *pageByRows(
    rowsPerCandidate: number | 'unknown',
    cache: IndexCache,
  ): EngineReads<OrderedPage> {
    const { read, filter, dirty } = this
    const { table, mayOverflow } = this.index!
    const owners = new Owners(this.shards)
    const stored = (places: readonly Position[]): Candidate[] =>
      places.flatMap((place) => (dirty.has(place.key) ? [] : (owners.candidate(place) ?? [])))
    for (const match of this.remembered?.matches ?? []) {
      const candidate = filter.contains(match.position) && owners.candidate(match)
      if (candidate) this.placed.add(this.candidateAt(candidate, match.position))
    }
    yield* this.place(this.unplaced)
    for (const { lists, state, ranges, resolved } of this.changes) {
      yield* this.placeListed(lists, (rows) => stored(this.changedKeys(state, rows)))
      this.remembered?.markComplete(ranges, resolved)
    }
    if (mayOverflow) {
      const overflows = rowsStartingWith(table, read.keyspace, bucketOf(filter.overflowRow))
      const mayMatch = (row: IndexRow): boolean =>
        this.isLive(row) && filter.needsDocument(row.fields)
      yield* this.placeListed(overflows, (rows) =>
        stored(rows.map(decodeIndexRow).filter(mayMatch)),
      )
    }
    const isHeadOf: IsHeadOf = ({ key, fields }, head) =>
      this.index!.fieldsOf(key, decodeHead(head, '')).rows.includes(fields)
    const pageFrom = (list: ListIndex): EngineReads<OrderedPage> =>
      indexPage(read, this.known(), rowsPerCandidate, this.newPage(), {
        list,
        start: filter.rowStart,
        end: filter.rowEnd,
        boundsOf: (start, end) => table.between(read.keyspace, start, end),
        after: successorOf,
        candidatesOf: (rows, hasMore) => this.candidatesOf(owners, [...rows], hasMore),
      })
    return yield* cache.page(pageFrom, isHeadOf)
  }

  private *candidatesOf(owners: Owners, rows: ListedRow[], hasMore: boolean): EngineReads<Listed> {
    const { read, dirty } = this
    const { layout } = this.filter
    const positionOfRow = ({ fields, key }: IndexRow): Key =>
      (layout.truncatedPartOf(fields) as Key | undefined) ?? positionOf(fields, key)
    const isTruncated = ({ fields }: IndexRow): boolean =>
      layout.truncatedPartOf(fields) !== undefined
    const owned = (some: readonly ListedRow[]): Candidate[] =>
      some
        .filter((row) => this.isLive(row) && (dirty.size === 0 || !dirty.has(row.key)))
        .map((row) => owners.listedCandidate(row, positionOfRow(row)))
        .filter((candidate) => candidate !== undefined)
    // The next read starts after the last position, which may have more rows: those of other
    // documents if it is truncated, and a live one if this one is left over from an earlier head.
    const end = hasMore ? rows.at(-1)! : undefined
    let last = end && positionOfRow(end)
    const isOpen = end !== undefined && (isTruncated(end) || hasExpired(end, read.at))
    while (isOpen && rows.length > 0 && positionOfRow(rows.at(-1)!) === last) rows.pop()
    const found = new FirstMatches(read)
    yield* this.place(owned(rows.filter(isTruncated)), found)
    if (isOpen && !found.excludes(last!)) {
      const rest = rowsStartingWith(this.index!.table, read.keyspace, last!)
      yield* this.placeListed(rest, (more) => owned(more.map(decodeIndexRow)), found)
    }
    if (isOpen && isTruncated(end) && !read.reverse) last = (last! + ABOVE_REST) as Key
    return { candidates: owned(rows.filter((row) => !isTruncated(row))).concat(found.all()), last }
  }

  /** Adds any other row to `expired`, unless it may have been moved already. */
  private isLive(row: IndexRow): boolean {
    if (!hasExpired(row, this.read.at)) return true
    if (this.needsMovedRows) return false
    this.expiredBytes += row.fields.length + row.key.length
    if (this.expiredBytes <= EXPIRED_BYTES_MAX) this.expired.push(row)
    return false
  }

  /** Reads all documents of the collection instead. Returns undefined if there are too many. */
  *walk(listing: Listing | undefined): EngineReads<OrderedPage | undefined> {
    if (listing === undefined || this.dirty.size > WALK.limit) return undefined
    const { keyspace, start, end } = this.read
    const owners = new Owners(this.shards)
    const token = listing === 'key-index' ? undefined : listing.onlyToken
    const segment = token === undefined ? undefined : owners.sourceOf(token)?.segment
    if (token !== undefined && segment === undefined)
      return { rows: [], positions: [], completeTo: undefined }
    const bounds =
      token === undefined
        ? { ...indexBounds(keyspace, start, end), rowsPerTrip: INDEX_ROWS_PER_TRIP }
        : { ...partitionBounds(segment!, keyspace, token, start, end), needsValue: () => false }
    const range = { ...bounds, ...WALK }
    const rows = (yield [range])[0]!
    if (!reachedEnd(range, rows)) return undefined
    const keys = new Map<Key, Candidate>(this.dirty)
    for (const row of rows) {
      const place = token === undefined ? decodeIndexRow(row) : decodeHeadKey(row.key)
      const candidate = keys.has(place.key) ? undefined : owners.candidate(place)
      if (candidate !== undefined) keys.set(place.key, candidate)
    }
    yield* this.place([...keys.values()], this.placed, WALK.maxBytes)
    if (this.placedBytes > WALK.maxBytes) return undefined
    return yield* this.pageOf(this.placed.all())
  }

  private *pageOf(matches: readonly Candidate[]): EngineReads<OrderedPage> {
    const page = this.newPage()
    const tookAll = yield* page.fetchAndTake(matches)
    const completeTo = tookAll ? undefined : page.lastPosition
    return { rows: page.rows, positions: page.positions, completeTo }
  }

  private known(): Candidate[] {
    return this.dirtyCandidates.concat(this.placed.all())
  }

  private newPage(): PageRows {
    const { read, filter } = this
    const isAtPosition = (head: ScanHead, { value }: Version): boolean =>
      isShownByRow(head, read.at) || filter.positionOf(head.key, value) === head.position
    return new PageRows(read, read.at, isAtPosition)
  }

  /** The keys in these garbage lists whose version at T may have been superseded. */
  private changedKeys({ heads }: ShardState, lists: readonly Row[]): Position[] {
    const { keyspace, at } = this.read
    const changed = new Map<Key, Position>()
    for (const { value } of lists) {
      if (listsHeads(value)) continue
      for (const row of decodeGarbageList(value)) {
        if (row.kind === 'created' || !row.key.startsWith(this.prefix)) continue
        // A list spans seconds of writes. A head that is not above T now was not in the snapshot.
        if ((heads.peek(keyspace, row.key)?.timestamp ?? Infinity) > at) changed.set(row.key, row)
      }
    }
    return [...changed.values()]
  }

  /** Calls `place` for the keys that the rows of a range name. */
  private *placeListed(
    bounds: KeyBounds,
    candidatesOf: (rows: readonly Row[]) => Candidate[],
    found = this.placed,
  ): EngineReads<void> {
    for (let range: ScanRange = { ...bounds, ...LIST_READ }; ;) {
      const rows = (yield [range])[0]!
      const candidates = candidatesOf(rows)
      this.listedBytes += candidates.length * CANDIDATE_BYTES
      yield* this.place(candidates, found)
      if (reachedEnd(range, rows)) return
      range = rangeAfter(range, rows.at(-1)!)
    }
  }

  /**
   * Reads the versions at T of keys whose positions are unknown, and adds the matches to `found`.
   * Candidates from index rows are in order, and each has the start of its position.
   */
  private *place(
    candidates: readonly Candidate[],
    found = this.placed,
    bytesMax = Infinity,
  ): EngineReads<void> {
    const { read, filter } = this
    const remembered = found === this.placed ? this.remembered : undefined
    if (remembered !== undefined) candidates = candidates.filter(({ key }) => !remembered.has(key))
    const note = (head: ScanHead, { value }: Version): boolean => {
      const position = filter.positionOf(head.key, value)
      this.placedBytes += valueBytes(value!)
      remembered?.add(head, position)
      if (position === undefined || !filter.contains(position)) return false
      if (!position.startsWith(head.position ?? '')) return false
      found.add(this.candidateAt(head, position))
      return false
    }
    for (const slice of slicesOf(candidates, PLACE_READ.limit)) {
      const { position } = slice[0]!
      if (position !== undefined && found.excludes(position)) return
      for (let rest = slice; rest.length > 0 && this.placedBytes <= bytesMax;) {
        const reader = new PageRows({ ...read, ...PLACE_READ }, read.at, note)
        if (yield* reader.fetchAndTake(rest)) break
        rest = rest.slice(rest.findIndex(({ key }) => key === reader.last!.key) + 1)
      }
    }
    // The others had no live version at T.
    for (const candidate of candidates) remembered?.add(candidate, undefined)
  }

  private candidateAt({ token, key, source }: Candidate, position: Key): Candidate {
    const frozen = this.dirty.get(key)
    return frozen ? placedAt(frozen, position) : { token, key, source, position }
  }
}

/** A cached head has the fields of its row. If those are whole, its document need not be parsed. */
function isShownByRow({ head, listed }: ScanHead, at: Timestamp): boolean {
  return (
    listed?.head !== undefined && listed.fields.length < SORTED_BYTES && timestampOf(head) <= at
  )
}

function placedAt({ token, key, source, head, past }: ScanHead, position: Key): ScanHead {
  return { token, key, source, head, past, position }
}
