/**
 * The queries, counts and lists of a collection's handle that have the option `tx`.
 *
 * A snapshot transaction only gives them its timestamp. Any other first scans the keys that the
 * collection has in one partition. That yields its own writes, and a range for the commit to
 * validate, which covers every document that could enter or leave the result.
 */
import { hasCode, invalid, RingKvError } from '../../../base/errors.ts'
import {
  endOfPrefix,
  keyBytes,
  keyOfBytes,
  keyspaceId,
  timestamp,
  type Key,
} from '../../../base/ids.ts'
import { determinesPartition } from '../../../model/token.ts'
import { decodeIndexInfo } from '../../../net/wire/index-definitions.ts'
import {
  decodeKeyCursor,
  encodeKeyCursor,
  impliedPartitionKey,
  isLong,
  queryScope,
  scanScope,
  shortened,
  type CursorScope,
} from '../../../net/wire/key-cursor.ts'
import { withinBoundType } from '../../../versions/indexes/bound-types.ts'
import { QueryFilter } from '../../../versions/indexes/index-query.ts'
import type { IndexQuery } from '../../../versions/indexes/types.ts'
import { withoutValue, type KeyedEntry } from '../../wire/entries.ts'
import { toKey } from '../../wire/keys.ts'
import { redefinedError } from '../admin/collections.ts'
import type { ClientCore } from '../client-core.ts'
import { storedDocument, storedQuery } from '../live/stored-form.ts'
import { OPTIONS } from '../options/option-keys.ts'
import { partitionField } from '../options/partition-option.ts'
import { refuseCallOptions } from '../options/transaction-option.ts'
import {
  count,
  pageLimit,
  queryRequest,
  readPage,
  type CountOptions,
  type CountPrefixOptions,
  type QueryOptions,
  type QueryPage,
  type QueryRequest,
  type SendRead,
} from '../reads/query.ts'
import { bytesOfCursor, type ScanPageOptions } from '../reads/scan-page.ts'
import { checkLimit, isReverse } from '../reads/scan-request.ts'
import {
  scanStored,
  type RangeOptions,
  type ScannedRange,
} from '../transactions/transaction-scan.ts'
import type { Transaction } from '../transactions/transaction.ts'
import type { SelectionClient } from './collection-client.ts'

const GUARD_KEY =
  'use a guard key, which every transaction that affects the result reads and writes'
const NO_PARTITION =
  'a query, count or list in a transaction is validated within one partition: give a partition, ' +
  `as in { tx, partition: 'ada' }, or ${GUARD_KEY}`
/** The most stored rows that are asked for at once. */
const PAGE_ROWS = 1000

type Partition = Pick<QueryRequest, 'keyspace' | 'partitionOf'>

/** The first matches of a query, with the transaction's own writes applied. */
interface Matches extends Omit<QueryPage, 'rows' | 'cursor'> {
  /** In the order of the query. */
  readonly stored: readonly KeyedEntry[]
  /** All of them, in any order. */
  readonly own: readonly KeyedEntry[]
  readonly query: IndexQuery
  readonly scope: CursorScope
  readonly positionOf: (row: KeyedEntry) => Key | undefined
}

export class TransactionSelections implements SelectionClient {
  private readonly tx: Transaction
  private readonly core: ClientCore
  private readonly prefix: Key

  constructor(tx: Transaction, core: ClientCore, prefix: Uint8Array) {
    this.tx = tx
    this.core = core
    this.prefix = keyOfBytes(prefix)
  }

  query<V>(collection: string, index: string, options: QueryOptions): Promise<QueryPage<V>>
  async query(collection: string, index: string, options: QueryOptions): Promise<QueryPage> {
    OPTIONS.query.require(options)
    refuseCallOptions(options)
    const [limit, { cursor }] = [pageLimit(options), options]
    const request = queryRequest(this.core, { collection, index }, options)
    if (this.tx.isSnapshot) return readPage(this.tx.readStored, request, cursor, limit)
    const matches = await this.matches({ ...request, keysOnly: false }, cursor, limit + 1)
    const { stored, own, query, scope, positionOf, ...page } = matches
    const all = [...stored, ...own].map((row) => ({ row, position: positionOf(row)! }))
    all.sort((a, b) => (a.position < b.position === request.reverse ? 1 : -1))
    const rows = all.slice(0, limit).map(({ row }) => (request.keysOnly ? withoutValue(row) : row))
    if (all.length <= limit) return { ...page, rows, cursor: undefined }
    const [last, next] = [all[limit - 1]!.position, all[limit]!.position]
    const key = isLong(query, last) ? shortened(last, next) : last
    return { ...page, rows, cursor: cursorAt(scope, key, page.readAt) }
  }

  async count(
    of: string | CountPrefixOptions,
    index?: string,
    options: CountOptions = of as CountOptions,
  ): Promise<number> {
    const name = typeof of === 'string' ? { collection: of, index: index! } : undefined
    ;(name ? OPTIONS.count : OPTIONS.countPrefix).require(options)
    refuseCallOptions(options)
    if (this.tx.isSnapshot) return count(this.core, name, options, this.tx.readStored)
    const limit = checkLimit(options.limit)
    if (name === undefined) {
      const keys = { keyspace: options.keyspace!, ...partitionField(this.core, options) }
      return (await this.scan(keys, { prefix: keyBytes(this.prefix), keysOnly: true }, limit)).rows
        .length
    }
    const request = { ...queryRequest(this.core, name, options), keysOnly: true }
    const { stored, own } = await this.matches(request, undefined, limit)
    return Math.min(stored.length + own.length, limit)
  }

  /** A cursor only gives the position, since the snapshot is the transaction's. */
  scanPage<V>(options: ScanPageOptions): Promise<QueryPage<V>>
  async scanPage(options: ScanPageOptions): Promise<QueryPage> {
    refuseCallOptions(options)
    const { keyspace, partitionOf, after } = options
    const [limit, reverse] = [pageLimit(options), isReverse(options)]
    const named = partitionOf === undefined ? NO_KEY : toKey(partitionOf)
    const scopeIn = (id?: number): CursorScope =>
      scanScope(this.origin(id, reverse), [this.prefix, NO_KEY, NO_KEY], named)
    const cursor = bytesOfCursor(options.cursor ?? '')
    let [start, end] = [this.prefix, endOfPrefix(this.prefix)]
    for (const key of [after && toKey(after), positionIn(scopeIn(), cursor)]) {
      if (!key) continue
      if (!reverse && key >= start) start = `${key}\0` as Key
      if (reverse && (key < end || end === '')) end = key
    }
    const keys = { keyspace: keyspace!, ...(named && { partitionOf: keyBytes(named) }) }
    const range = { start: keyBytes(start), end: keyBytes(end), reverse }
    const { rows, hasMore, readAt, keyspaceId: id } = await this.keysIn(keys, range, limit)
    // Only now is the id of the keyspace known.
    positionIn(scopeIn(id), cursor)
    const last = hasMore ? keyOfBytes(rows.at(-1)!.keyBytes) : undefined
    return { rows, readAt, cursor: last && cursorAt(scopeIn(id), last, readAt) }
  }

  private async keysIn(
    keys: Partition,
    range: { readonly start: Uint8Array; readonly end: Uint8Array; readonly reverse: boolean },
    limit: number,
  ): Promise<{ rows: KeyedEntry[]; hasMore: boolean; readAt: number; keyspaceId: number }> {
    if (!this.tx.isSnapshot) {
      const { rows, range: read } = await this.scan(keys, range, limit)
      const { readAt, keyspaceId: id } = read
      return { rows, hasMore: rows.length === limit, readAt: readAt!, keyspaceId: id! }
    }
    const request = { ...keys, ...range, prefix: keyBytes(this.prefix) }
    const page = await scanStored(this.tx.readStored, request, undefined, limit)
    return { ...page, hasMore: page.cursor !== undefined }
  }

  /** @param wanted the number of stored matches that is enough */
  private async matches(
    request: QueryRequest,
    start: QueryOptions['cursor'],
    wanted: number,
  ): Promise<Matches> {
    const { prefix, tx } = this
    const keys = { prefix: keyBytes(prefix), keysOnly: true, isFiltered: true }
    const { rows, range, addMatches } = await this.scan(request, keys)
    const unwritten = new Set(
      rows.flatMap((row) => (row.timestamp ? keyOfBytes(row.keyBytes) : [])),
    )
    let query!: IndexQuery
    const send: SendRead = (requestAt, route, decode) =>
      tx.readStored(requestAt, route, (response) => {
        const index = response.query!.index!
        if (keyOfBytes(index.prefix!) !== prefix) throw redefinedError(request.collection!)
        query = storedQuery(prefix, decodeIndexInfo(index), request.filter!)
        addMatches((response.query!.rows ?? []).map((row) => keyOfBytes(row.key!)))
        return decode(response)
      })
    const ofPartition = { ...request, partitionOf: range.partitionOf! }
    const stored: KeyedEntry[] = []
    let [cursor, seen] = [start, 0]
    do {
      const limit = Math.min(Math.max(wanted - stored.length, seen), PAGE_ROWS)
      const page = await readPage(send, ofPartition, cursor, limit)
      stored.push(...page.rows.filter((row) => unwritten.has(keyOfBytes(row.keyBytes))))
      ;[cursor, seen] = [page.cursor, seen + page.rows.length]
    } while (cursor !== undefined && stored.length < wanted)
    const origin = this.origin(range.keyspaceId!, request.reverse!)
    const scope = queryScope(origin, query, keyOfBytes(range.partitionOf!))
    const after = positionIn(scope, bytesOfCursor(start ?? ''))
    const filter = new QueryFilter({ ...withinBoundType(query), after }, request.reverse!)
    const positionOf = (row: KeyedEntry): Key | undefined => {
      const position = filter.positionOf(keyOfBytes(row.keyBytes), storedDocument(row.value))
      return position !== undefined && filter.contains(position) ? position : undefined
    }
    const own = rows.filter((row) => row.timestamp === 0 && positionOf(row) !== undefined)
    return { readAt: range.readAt!, stored, own, query, scope, positionOf }
  }

  private async scan(
    keys: Partition,
    range: RangeOptions,
    limit = Infinity,
  ): Promise<ScannedRange> {
    const { tx } = this
    const keyspace = keys.keyspace!
    const partitionOf = keys.partitionOf ?? this.onlyPartition(keyspace)
    try {
      const stop = limit <= tx.rangeRowsMax && limit < Infinity && { limit }
      const scanned = await tx.scanRange({ ...range, keyspace, partitionOf, ...stop })
      return { ...scanned, rows: scanned.rows.slice(0, limit) }
    } catch (error) {
      if (!hasCode(error, 'TXN_TOO_LARGE')) throw error
      const message = `a transaction can validate at most ${tx.rangeRowsMax} keys of a collection in one partition: ${GUARD_KEY}`
      throw new RingKvError('TXN_TOO_LARGE', message)
    }
  }

  /** A key of the partition that has the whole collection. */
  private onlyPartition(keyspace: string): Uint8Array {
    const rule = this.core.dispatcher.routes.ruleOf(keyspace) ?? { kind: 'key' }
    if (determinesPartition(this.prefix, rule)) return keyBytes(impliedPartitionKey(this.prefix))
    throw invalid(`${NO_PARTITION}. ${this.tx.snapshotAdvice}`)
  }

  private origin(id: number | undefined, reverse: boolean): Omit<CursorScope, 'kind' | 'bounds'> {
    const keyspace = id === undefined ? undefined : keyspaceId(id)
    return { clusterId: this.core.dispatcher.clusterId ?? '', keyspace, reverse }
  }
}

const NO_KEY = '' as Key

function positionIn(scope: CursorScope, cursor: Uint8Array): Key | undefined {
  return cursor.length === 0 ? undefined : decodeKeyCursor(scope, cursor).key
}

function cursorAt(scope: CursorScope, key: Key, readAt: number): string {
  return encodeKeyCursor(scope, { key, at: timestamp(readAt) }).toString('base64url')
}
