/**
 * A scan inside an interactive transaction. It merges the stored rows with the transaction's own
 * writes in scan order, and reads no further than its limit requires. The result depends only on
 * the keys up to the last returned row, so only that part of the range joins the read set.
 *
 * A snapshot transaction has neither writes nor a read set, so it can also scan all partitions.
 */
import { invalid, RingKvError } from '../../../base/errors.ts'
import { keyBytes, keyOfBytes, keyString, type Key } from '../../../base/ids.ts'
import { determinesPartition, partitionOf } from '../../../model/token.ts'
import type { wire } from '../../../net/wire/protobuf.ts'
import { decodePartitionRule } from '../../dispatch/routes.ts'
import { decodeKeyedRow, type Entry, type KeyedEntry } from '../../wire/entries.ts'
import { boundsOf, toKey } from '../../wire/keys.ts'
import { checkNumber } from '../options/options.ts'
import { routeOf, type SendRead } from '../reads/query.ts'
import { fillPage, type ScanPageResult } from '../reads/scan-page.ts'
import { boundBytes, isReverse, type ScanRequest } from '../reads/scan-request.ts'
import { checkScannedPartition, sharedPrefix } from '../reads/partition-bounds.ts'
import type { ScanOptions } from '../reads/scan.ts'
import type { AddMatches } from './read-set.ts'

/** Maximum number of stored rows in a page. */
const PAGE_ROWS_MAX = 1000
/** The most rows that a first page has beyond the limit, in case own writes hide some. */
const SPARE_ROWS_MAX = 16

type Page = wire.ScanResponse.$Properties
export type RangeOptions = Pick<
  ScanOptions,
  'keyspace' | 'prefix' | 'start' | 'end' | 'partitionOf' | 'limit' | 'reverse' | 'keysOnly'
> & {
  /** Only the rows that are passed to `addMatches` must not expire. */
  readonly isFiltered?: boolean
}

export interface ScannedRange {
  /** Those that the transaction has written have the timestamp 0, and always their values. */
  readonly rows: KeyedEntry[]
  /** For the commit to validate. */
  readonly range: wire.ReadRange.$Properties
  readonly addMatches: AddMatches
}

/** The transaction's view of the scanned keyspace. */
interface Source {
  /** The most stored rows that the commit can validate; `Infinity` = it needs none of them. */
  readonly rowsMax: number
  /** See `Transaction.snapshotAdvice`. */
  readonly snapshotAdvice: string
  /** Reads a page at the transaction's snapshot timestamp. */
  readPage(request: wire.ScanRequest.$Properties): Promise<Page>
  /** The keys that have buffered writes, in ascending order. */
  writtenKeys(range: Range): Key[]
  /** Reads a key with the buffered writes applied. */
  get(key: Key): Promise<Entry | undefined>
}

interface Range {
  readonly partitionKey: Key
  readonly start: Key
  /** Exclusive; empty = unbounded. */
  readonly end: Key
  readonly reverse: boolean
}

/** A key of the partition that `partitionOf` or a tag in the bounds selects, if any. */
export function partitionKeyOf(options: RangeOptions): Key | undefined {
  if (options.partitionOf !== undefined) return toKey(options.partitionOf, 'partitionOf')
  const { start, end } = boundsOf(options)
  const prefix = sharedPrefix({ start: keyBytes(start), end: keyBytes(end) })
  return determinesPartition(prefix, { kind: 'key' }) ? prefix : undefined
}

export function noPartition(snapshotAdvice: string): RingKvError {
  return new RingKvError(
    'KEY_INVALID',
    'partitionOf is required unless the prefix has a complete {tag}: a scan in a strict ' +
      "transaction reads one partition, as in tx.scan({ prefix: 'order:{user1}:' }). " +
      snapshotAdvice,
  )
}

/** The stored rows of all partitions, in key order. */
export async function scanAllPartitions(
  send: SendRead,
  keyspace: string,
  options: RangeOptions,
): Promise<KeyedEntry[]> {
  const limit = limitOf(options, Number.MAX_SAFE_INTEGER)
  const { start, end } = boundsOf(options)
  const range = { start: keyBytes(start), end: keyBytes(end) }
  const prefix = boundBytes(options.prefix, 'the prefix')
  const request = { keyspace, prefix, ...range, reverse: isReverse(options) }
  const rows: KeyedEntry[] = []
  let cursor: string | undefined
  do {
    const wanted = Math.min(limit - rows.length, PAGE_ROWS_MAX)
    const page = await scanStored(send, request, cursor, wanted)
    rows.push(...page.rows)
    cursor = page.cursor
  } while (cursor !== undefined && rows.length < limit)
  return rows
}

/** One page of stored rows in key order, and the id of their keyspace. */
export async function scanStored(
  send: SendRead,
  request: ScanRequest,
  start: string | undefined,
  rows: number,
): Promise<ScanPageResult & { readonly keyspaceId: number }> {
  let keyspaceId = 0
  const page = await fillPage(rows, start, (cursor, limit, take) =>
    send(
      (time) => ({ scan: { ...request, keyOrder: true, cursor, limit, ...time } }),
      routeOf(request),
      ({ scan }) => {
        keyspaceId = scan!.keyspaceId!
        take(scan!)
      },
    ),
  )
  return { ...page, keyspaceId }
}

export async function scanInTransaction(
  partitionKey: Key,
  options: RangeOptions,
  source: Source,
): Promise<Omit<ScannedRange, 'addMatches'>> {
  const range = { partitionKey, ...boundsOf(options), reverse: isReverse(options) }
  const limit = limitOf(options, Math.min(source.rowsMax, Number.MAX_SAFE_INTEGER))
  // Each own write may hide one stored row, but only deletions do.
  const pageRows = Math.min(limit + source.writtenKeys(range).length, PAGE_ROWS_MAX)
  const { keysOnly = false } = options
  const request = { ...encodeRange(range), reverse: range.reverse, keysOnly, limit: pageRows }
  const first = await source.readPage({
    ...request,
    limit: Math.min(pageRows, limit + SPARE_ROWS_MAX),
  })
  const stored = new StoredRows(source, request, first)
  const rows = await merge(stored, ownKeys(source, range, first), source, range, limit)
  checkScannedPartition(request, first)
  const covered = rows.length < limit ? range : upTo(range, keyOfBytes(rows.at(-1)!.keyBytes))
  const { readAt = 0, keyspaceId = 0 } = first
  return { rows, range: { ...encodeRange(covered), rows: stored.taken, readAt, keyspaceId } }
}

/** The stored rows of a scan, fetched page by page on demand. */
class StoredRows {
  /** The keys and version timestamps of the rows that the scan has passed. */
  readonly taken: wire.ReadKey.$Properties[] = []
  private readonly source: Source
  private readonly request: wire.ScanRequest.$Properties
  /** The rest of the current page, last row first. */
  private rows: KeyedEntry[] = []
  private cursor = new Uint8Array(0)

  constructor(source: Source, request: wire.ScanRequest.$Properties, first: Page) {
    this.source = source
    this.request = request
    this.accept(first)
  }

  /** The next row; undefined at the end of the range. */
  async peek(): Promise<KeyedEntry | undefined> {
    while (this.rows.length === 0 && this.cursor.length > 0) {
      this.accept(await this.source.readPage({ ...this.request, cursor: this.cursor }))
    }
    return this.rows.at(-1)
  }

  /** Passes the row that `peek` returned. */
  take(): KeyedEntry {
    const { rowsMax } = this.source
    if (rowsMax === Infinity) return this.rows.pop()!
    if (this.taken.length === rowsMax) {
      throw new RingKvError(
        'TXN_TOO_LARGE',
        `a scan inside a transaction may see at most ${rowsMax} rows; narrow its range or set a limit. ` +
          this.source.snapshotAdvice,
      )
    }
    const row = this.rows.pop()!
    this.taken.push({ key: row.keyBytes.slice(), timestamp: row.timestamp })
    return row
  }

  private accept(page: Page): void {
    this.rows = (page.rows ?? []).map(decodeKeyedRow).reverse()
    this.cursor = new Uint8Array(page.cursor ?? [])
  }
}

/** @param own the keys with buffered writes, in scan order */
async function merge(
  stored: StoredRows,
  own: Iterator<Key, undefined>,
  source: Source,
  { reverse }: Range,
  limit: number,
): Promise<KeyedEntry[]> {
  const rows: KeyedEntry[] = []
  let key = own.next().value
  while (rows.length < limit) {
    const next = await stored.peek()
    const storedKey = next && keyOfBytes(next.keyBytes)
    const isStoredFirst =
      storedKey !== undefined &&
      (key === undefined || (reverse ? storedKey > key : storedKey < key))
    if (isStoredFirst) rows.push(stored.take())
    else if (key === undefined) break
    else {
      if (storedKey === key) stored.take()
      const entry = await source.get(key)
      if (entry !== undefined) rows.push({ ...entry, key: keyString(key), keyBytes: keyBytes(key) })
      key = own.next().value
    }
  }
  return rows
}

/**
 * The written keys in the range, in scan order. Partition membership uses the rule returned
 * with the rows, because the client's cached rule may be stale.
 */
function* ownKeys(source: Source, range: Range, { partition }: Page): Generator<Key, undefined> {
  const keys = source.writtenKeys(range)
  if (keys.length === 0) return
  const rule = decodePartitionRule(partition)
  const wanted = partitionOf(range.partitionKey, rule)
  for (const key of range.reverse ? keys.reverse() : keys)
    if (partitionOf(key, rule) === wanted) yield key
}

/** The part of the range that a scan has covered when it stops at `last`, inclusive. */
function upTo(range: Range, last: Key): Range {
  return range.reverse ? { ...range, start: last } : { ...range, end: `${last}\0` as Key }
}

function encodeRange({
  partitionKey,
  start,
  end,
}: Range): Record<'partitionOf' | 'start' | 'end', Uint8Array> {
  return { partitionOf: keyBytes(partitionKey), start: keyBytes(start), end: keyBytes(end) }
}

function limitOf({ limit }: RangeOptions, max: number): number {
  if (limit === undefined) return Infinity
  checkNumber('the limit of a scan in a transaction', limit)
  if (Number.isInteger(limit) && limit > 0 && limit <= max) return limit
  throw invalid(`the limit of a scan in a transaction must be from 1 to ${max}, not ${limit}`)
}
