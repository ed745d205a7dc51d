/** Queries and counts by the index of a collection, and counts of a prefix. */
import { describeTyped } from '../../../base/describe-value.ts'
import { countAdvice, hasCountAdvice } from '../../../base/count-advice.ts'
import { hasCode, invalid, RingKvError } from '../../../base/errors.ts'
import { keyOfBytes } from '../../../base/ids.ts'
import type { wire } from '../../../net/wire/protobuf.ts'
import type { WireRequest, WireResponse } from '../../dispatch/session.ts'
import { documentText, type JsonData } from '../../wire/documents.ts'
import { decodeKeyedRow, type KeyedEntry } from '../../wire/entries.ts'
import type { KeyInput } from '../../wire/keys.ts'
import { withCallerStack } from '../caller-stack.ts'
import { asDateJson, isDateInput } from '../../wire/times.ts'
import type { ClientCore, Invocation } from '../client-core.ts'
import type { CallOptions, KeyspaceOptions } from '../options/options.ts'
import { partitionField, type PartitionOption } from '../options/partition-option.ts'
import { getMany } from '../writes/batch.ts'
import { interruptible, type Interruption } from './interruptible.ts'
import { QueryIteration } from './query-iteration.ts'
import { fillPage, unlessTooOld } from './scan-page.ts'
import { boundBytes, checkLimit, checkPageRows, isReverse } from './scan-request.ts'

const LIMIT_DEFAULT = 100
const PAGE_ROWS_DEFAULT = 1000
/** A request of a count that fails with fewer milliseconds than this says nothing of the node. */
const COUNT_REQUEST_MS_MIN = 1000

/**
 * The value of an indexed field. It is converted as in a document, so a `Date` is its ISO text. An
 * instant of Temporal stands for the `Date` of that time.
 */
export type IndexValue = JsonData | object

/**
 * Selects documents by the fields of an index: equality on the leading fields, and then either a
 * range or a string prefix on the next. Values sort as null, false, true, numbers, strings, and
 * then arrays and objects. A missing field is null. A range selects only values of the type of
 * its bounds. If the field has a type, they must have that type.
 */
export interface QueryFilter {
  /** The values of the first fields. A field with `*` must have one. Default: none. */
  readonly equals?: readonly IndexValue[] | undefined
  /** Exclusive lower bound of the next field. Default: none. */
  readonly gt?: IndexValue | undefined
  /** Inclusive lower bound of the next field. Default: none. */
  readonly gte?: IndexValue | undefined
  /** Exclusive upper bound of the next field. Default: none. */
  readonly lt?: IndexValue | undefined
  /** Inclusive upper bound of the next field. Default: none. */
  readonly lte?: IndexValue | undefined
  /** The next field is a string that starts with this. Default: any value. */
  readonly startsWith?: string | undefined
}

/** Options of `query`. `timeoutMs` applies to each request that the page takes. */
export interface QueryOptions extends QueryFilter, PartitionOption, KeyspaceOptions {
  /** Descending order. Default: false. */
  readonly reverse?: boolean | undefined
  /** Do not fetch values; `value` is then an empty string. Default: false. */
  readonly keysOnly?: boolean | undefined
  /** Maximum number of rows, at most 10,000. It may differ from page to page. Default: 100. */
  readonly limit?: number | undefined
  /**
   * The `cursor` of the previous page. Repeat that page's filter, `partition` and `reverse`.
   * Default, or if empty: the first page.
   */
  readonly cursor?: string | null | undefined
}

/** Options of `queryAll`. `timeoutMs` applies to each page. */
export interface QueryAllOptions extends Omit<QueryOptions, 'limit' | 'cursor'> {
  /** Stop after this many rows. Default: no limit. */
  readonly limit?: number | undefined
  /** Rows per page, at most 10,000. Default: 1,000. */
  readonly pageRows?: number | undefined
}

/** The result of `query`. */
export interface QueryPage<V = KeyedEntry['value']> {
  /**
   * One snapshot, in the order of the index and then of the keys. There are fewer than `limit` only
   * on the last page, beyond 4 MiB, or if the nodes lose the snapshot while the page is read.
   */
  readonly rows: KeyedEntry<V>[]
  /**
   * Continues the query on any client, and does not expire. Only `undefined` means the end. It is
   * URL-safe, and contains the key and the indexed values of a document unencrypted.
   */
  readonly cursor: string | undefined
  /**
   * The timestamp at which the rows were read, in microseconds since 1970. It is at most 2 s before
   * the call, and other keys can be read at it.
   */
  readonly readAt: number
}

/** Options of `count` with an index. `timeoutMs` limits the whole count. */
export interface CountOptions extends QueryFilter, PartitionOption, KeyspaceOptions {
  /** Stop counting at this number. Default: no limit. */
  readonly limit?: number | undefined
}

/** Options of `count` without an index. `timeoutMs` limits the whole count. */
export interface CountPrefixOptions extends PartitionOption, KeyspaceOptions {
  /** Only keys with this prefix. Default: any. */
  readonly prefix?: KeyInput | undefined
  /** Stop counting at this number. Default: no limit. */
  readonly limit?: number | undefined
}

/** An index, by the name of its collection and its own. */
export interface IndexName {
  readonly collection: string
  readonly index: string
}

export type QueryRequest = wire.QueryRequest.$Properties
export type QuerySnapshot = Pick<QueryPage, 'rows' | 'readAt'>

/** The shard of `key` serves the read. Without one, any node does. */
export type ReadRoute = Pick<Invocation, 'key'> & { readonly keyspace: string }

/** Sends a read, and gives it a timestamp or a floor. A transaction has its own way. */
export type SendRead = <Result>(
  requestAt: (time: Pick<QueryRequest, 'at' | 'floor'>) => WireRequest,
  route: ReadRoute,
  decode: (response: WireResponse) => Result,
) => Promise<Result>

/** A list must show what this client has just written, even if the gateway's clock is behind. */
function sendNow(core: ClientCore, options: CallOptions, endMs = Infinity): SendRead {
  return (requestAt, route, decode) => {
    const request = requestAt({ floor: core.dispatcher.newestWriteTimestamp })
    const invocation = { kind: 'read', request, ...route } as const
    return core.invoke(invocation, Math.min(endMs, core.deadline(options)), options.signal, decode)
  }
}

export function routeOf({
  keyspace,
  partitionOf,
}: Pick<QueryRequest, 'keyspace' | 'partitionOf'>): ReadRoute {
  return { keyspace: keyspace!, ...(partitionOf && { key: keyOfBytes(partitionOf) }) }
}

function asQuery(query: QueryRequest): WireRequest {
  return query.partitionOf ? { queryPartition: query } : { query }
}

/** See `RingKvClient.query`. */
export async function query(
  core: ClientCore,
  name: IndexName,
  options: QueryOptions,
): Promise<QueryPage> {
  const limit = pageLimit(options)
  const request = queryRequest(core, name, options)
  return readPage(sendNow(core, options), request, options.cursor, limit)
}

/** See `RingKvClient.queryAll`. */
export function queryAll(
  core: ClientCore,
  name: IndexName,
  options: QueryAllOptions,
): AsyncGenerator<KeyedEntry, void, undefined> {
  const { limit, pageRows } = queryAllLimits(options)
  const request = queryRequest(core, name, options)

  async function* rowsOf(interruption: Interruption): AsyncGenerator<KeyedEntry, void, undefined> {
    const call = { ...options, signal: interruption.signal }
    const send = sendNow(core, call)
    const iteration = new QueryIteration({
      keysOnly: request.keysOnly!,
      page: (cursor, rows) => readPage(send, request, cursor, rows),
      keysPage: (cursor, rows, time) =>
        readPage(send, { ...request, ...time, keysOnly: true }, cursor, rows),
      getMany: (keys, at) => getMany(core, keys, { ...call, at }),
    })
    try {
      interruption.follow(options.signal)
      let left = limit
      for await (const rows of iteration.batches(() => Math.min(pageRows, left))) {
        for (const row of rows.slice(0, left)) {
          interruption.check()
          yield row
        }
        left -= rows.length
        if (left <= 0) return
      }
    } catch (error) {
      if (!interruption.isClosedByConsumer(error)) throw withCallerStack(error)
    } finally {
      interruption.end()
    }
  }
  return interruptible(rowsOf)
}

/** See `RingKvClient.count`. */
export async function count(
  core: ClientCore,
  name: IndexName | undefined,
  options: CountOptions & CountPrefixOptions,
  sendInTransaction?: SendRead,
): Promise<number> {
  const limit = checkLimit(options.limit)
  const request = {
    ...(name && selection(name, options)),
    keyspace: core.keyspaceOf(options),
    prefix: boundBytes(options.prefix, 'the prefix'),
    limit: limit === Infinity ? 0 : limit,
    ...partitionField(core, options),
  }
  const kind = request.partitionOf ? 'countPartition' : 'count'
  const endMs = options.timeoutMs === undefined ? Infinity : core.deadline(options)
  let counted = 0
  let cursor = new Uint8Array()
  do {
    const leftMs = endMs - core.dispatcher.nowMs()
    const send = sendInTransaction ?? sendNow(core, options, endMs)
    await send(
      (time) => ({ [kind]: { ...request, ...time, partial: true, cursor } }),
      routeOf(request),
      (response) => {
        counted = response.count?.count ?? 0
        cursor = new Uint8Array(response.count?.cursor ?? [])
      },
    ).catch((error: unknown) => {
      throw countFailed(error, counted, leftMs)
    })
  } while (cursor.length > 0)
  return counted
}

/** @param leftMs of the caller's timeout, when the last request was sent */
function countFailed(error: unknown, counted: number, leftMs: number): unknown {
  if (!hasCode(error, 'DEADLINE', 'NO_QUORUM')) return error
  // Each request uses half of the time that is left, so the last one has too little for any node.
  if (counted > 0 && leftMs < COUNT_REQUEST_MS_MIN)
    return new RingKvError('DEADLINE', `timed out; ${countAdvice(counted)}`)
  const isSlow = error.code === 'DEADLINE' || counted > 0
  if (isSlow && !hasCountAdvice(error.message)) error.message += `; ${countAdvice(counted)}`
  return error
}

/** Reads one snapshot. If it is lost after the first response, the page ends with a cursor. */
export function readPage(
  send: SendRead,
  request: QueryRequest,
  start: QueryOptions['cursor'],
  rows: number,
): Promise<QueryPage> {
  return fillPage(rows, start, (cursor, limit, take, isFirst) => {
    const requestAt: Parameters<SendRead>[0] = (time) => {
      // A write of this client since the first response must not raise the timestamp.
      const floor = isFirst ? Math.max(request.floor ?? 0, time.floor ?? 0) : 0
      return asQuery({ ...request, cursor, limit, ...time, floor, sameSnapshot: !isFirst })
    }
    const sent = send(requestAt, routeOf(request), (response) => take(response.query ?? {}))
    return isFirst ? sent : unlessTooOld(sent)
  })
}

/** Reads up to `request.limit` rows of any size, all at one timestamp of at least `least`. */
export async function querySnapshot(
  core: ClientCore,
  request: QueryRequest,
  least: number,
  signal: AbortSignal,
): Promise<QuerySnapshot> {
  const floor = Math.max(least, core.dispatcher.newestWriteTimestamp)
  const rows: KeyedEntry[] = []
  let [cursor, readAt] = [new Uint8Array(), 0]
  const take = (page: wire.QueryResponse.$Properties): void => {
    readAt = page.readAt!
    rows.push(...(page.rows ?? []).map(decodeKeyedRow))
    cursor = new Uint8Array(page.cursor ?? [])
  }
  do {
    const limit = request.limit! - rows.length
    const query = asQuery({ ...request, cursor, limit, floor, sameSnapshot: true })
    const invocation = { kind: 'read', request: query, ...routeOf(request) } as const
    await core.invoke(invocation, core.deadline({}), signal, (response) => take(response.query!))
  } while (cursor.length > 0 && rows.length < request.limit!)
  return { rows, readAt }
}

export function queryAllLimits(options: QueryAllOptions): { limit: number; pageRows: number } {
  const pageRows = checkPageRows('pageRows', options.pageRows ?? PAGE_ROWS_DEFAULT)
  return { limit: checkLimit(options.limit), pageRows }
}

export function pageLimit({ limit }: QueryOptions): number {
  return checkPageRows('the limit of a page', limit ?? LIMIT_DEFAULT)
}

export function queryRequest(
  core: ClientCore,
  name: IndexName,
  options: QueryOptions,
): QueryRequest {
  const { keysOnly = false } = options
  if (typeof keysOnly !== 'boolean') throw invalid('keysOnly must be true or false')
  const keyspace = core.keyspaceOf(options)
  const selected = { ...selection(name, options), ...partitionField(core, options) }
  return { ...selected, keyspace, reverse: isReverse(options), keysOnly }
}

function selection({ collection, index }: IndexName, filter: QueryFilter): QueryRequest {
  checkName('a collection', collection)
  checkName('an index', index)
  return { collection, index, filter: encodeFilter(filter) }
}

function checkName(what: string, name: unknown): void {
  if (typeof name === 'string' && name !== '') return
  throw invalid(
    `the name of ${what} must be a string that is not empty, not ${describeTyped(name)}`,
  )
}

function encodeFilter(filter: QueryFilter): wire.IndexFilter.$Properties {
  const { equals = [], startsWith } = filter
  if (!Array.isArray(equals)) {
    throw invalid(
      `equals must be an array with a value for each leading field of the index, not ${describeTyped(equals)}`,
    )
  }
  if (startsWith !== undefined && typeof startsWith !== 'string')
    throw invalid(`startsWith must be a string, not ${describeTyped(startsWith)}`)
  // The wire format has room for only one bound on each side.
  if (filter.gt !== undefined && filter.gte !== undefined) throw invalid('set gt or gte, not both')
  if (filter.lt !== undefined && filter.lte !== undefined) throw invalid('set lt or lte, not both')
  const encoded: wire.IndexFilter.$Properties = {
    equals: Array.from(equals, (value, at) => filterText(value, `equals[${at}]`)),
  }
  for (const name of ['gt', 'gte', 'lt', 'lte', 'startsWith'] as const) {
    const bound: unknown = filter[name]
    if (bound !== undefined) encoded[name] = filterText(bound, name)
  }
  return encoded
}

function filterText(value: unknown, name: string): string {
  return documentText(isDateInput(value) ? asDateJson(value) : value, () => name)
}
