/**
 * Validates queries and counts against the definitions of the collections, and turns them into
 * pages like those of a scan in key order.
 */
import type { Collection, FieldType, Index } from '../../../model/collections.ts'
import { invalid, RingKvError } from '../../../base/errors.ts'
import { endOfPrefix, timestamp, type Key, type Timestamp } from '../../../base/ids.ts'
import { documentBytesMax } from '../../../base/size-limits.ts'
import { refuseIgnoredTag } from '../../../model/partition-name.ts'
import type { wire } from '../../../net/wire/protobuf.ts'
import {
  bytesOf,
  DEFAULT_KEYSPACE_NAME,
  keyspaceOf,
  NotInMap,
  optionalKeyOf,
  type KeyspaceRef,
  type RequestContext,
} from '../../../net/wire/request-context.ts'
import {
  collectionNamed,
  nameProblem,
  unknownCollection,
  unknownIndex,
} from '../../../placement/state/collections.ts'
import { boundsProblem, withinBoundType } from '../../../versions/indexes/bound-types.ts'
import { encodeField, typeAt } from '../../../versions/indexes/field-values.ts'
import type { IndexQuery, ValueBound } from '../../../versions/indexes/types.ts'
import { parseJson } from '../../../versions/json/canonicalize.ts'
import { describePointer, pathOf } from '../../../versions/json/text.ts'
import type { Authorizer } from '../access/authorizer.ts'
import { rangeAfterKey } from '../access/scan-bounds.ts'
import {
  decodeKeyCursor,
  encodeKeyCursor,
  queryScope,
  type CursorScope,
} from '../../../net/wire/key-cursor.ts'
import { decodeScan, partitionFields, SCAN_ROWS_MAX, type ScanPage } from './read-codec.ts'

type QueryRequest = wire.QueryRequest.$Properties
type Filter = wire.IndexFilter.$Properties

export interface QueryPage {
  /** Its timestamp is 0, unless the request has one. */
  readonly page: ScanPage
  /** The minimum read timestamp. */
  readonly floor: Timestamp
}

const VALUES_OF: Record<FieldType, string> = {
  number: 'a number',
  string: 'a string',
  boolean: 'true or false',
  time: 'an ISO 8601 time, such as "2026-03-01T12:00:00Z"',
}
const QUERY_ROWS_DEFAULT = 100
/** The rows that a count reads in one round. It reserves memory for that many. */
const COUNT_ROWS = 2000
/** The size of the number in the cursor of a count. */
const COUNTED_BYTES = 6
/**
 * How long a query waits for an unknown index, in milliseconds. It can be short, because the
 * members of the placement group announce a definition to every node at once.
 */
const NEW_INDEX_WAIT_MS = 100

/**
 * @param authorizer the caller's; undefined in an insecure cluster
 * @throws RingKvError KEYSPACE_UNKNOWN, NOT_FOUND, INVALID_ARGUMENT, VALUE_TOO_LARGE
 */
export function decodeQuery(
  context: RequestContext,
  request: QueryRequest,
  clusterId: string,
  authorizer?: Authorizer,
): QueryPage {
  const { id: keyspace, partition: rule } = indexedKeyspace(context, request, authorizer)
  const { collection, index } = findIndex(context, request)!
  const indexTitle = `index "${index.name}" of collection "${collection.name}"`
  const { prefix } = collection
  const filter = decodeFilter(context, request.filter ?? {}, index, indexTitle)
  const problem = boundsProblem(filter)
  if (problem !== undefined) throw invalid(problem)
  const query = { prefix, fields: index.fields, types: index.types, ...filter }
  const reverse = request.reverse ?? false
  const named = optionalKeyOf(context, request.partitionOf)
  refuseIgnoredTag(named, rule)
  const cursorScope = queryScope({ clusterId, keyspace, reverse }, query, named)
  const bytes = bytesOf(request.cursor)
  const cursor = bytes.length > 0 ? decodeKeyCursor(cursorScope, bytes) : undefined
  const page: ScanPage = {
    keyspace,
    rule,
    ...partitionFields(keyspace, rule, named || undefined),
    start: prefix,
    end: endOfPrefix(prefix),
    cursorScope,
    isResumed: cursor !== undefined,
    after: undefined,
    until: undefined,
    at: timestamp(request.at ?? 0),
    limit: Math.min(request.limit || QUERY_ROWS_DEFAULT, SCAN_ROWS_MAX),
    keysOnly: request.keysOnly ?? false,
    reverse,
    anyReplica: false,
    query: { ...withinBoundType(query), after: cursor?.key },
    indexTitle,
  }
  return { page, floor: timestamp(Math.max(request.floor ?? 0, cursor?.at ?? 0)) }
}

export interface Count extends QueryPage {
  /** `Infinity` = none. */
  readonly limit: number
  /** The result of the requests that led to the cursor. */
  readonly counted: number
  readonly isPartial: boolean
}

/** @throws RingKvError KEY_INVALID, and as `decodeQuery` */
export function decodeCount(
  context: RequestContext,
  request: wire.CountRequest.$Properties,
  clusterId: string,
  authorizer?: Authorizer,
): Count {
  const { page, floor } = firstPageOfCount(context, request, clusterId, authorizer)
  const options = { limit: request.limit || Infinity, isPartial: request.partial === true }
  const bytes = Buffer.from(bytesOf(request.cursor))
  if (bytes.length === 0) return { page, floor, counted: 0, ...options }
  const counted = bytes.length > COUNTED_BYTES ? bytes.readUIntBE(0, COUNTED_BYTES) : 0
  const cursor = decodeKeyCursor(countScope(page, counted), bytes.subarray(COUNTED_BYTES))
  if (page.at !== 0 && page.at !== cursor.at)
    throw invalid(`the cursor continues the snapshot at ${cursor.at}: omit the read timestamp`)
  if (counted >= options.limit) throw invalid("the cursor is beyond the limit: repeat its count's")
  const rest = page.query
    ? { query: { ...page.query, after: cursor.key } }
    : rangeAfterKey(page, cursor.key, false)
  return { page: { ...page, ...rest, at: cursor.at }, floor, counted, ...options }
}

/** The number counted so far, and then a cursor of a scan or query that is valid only with it. */
export function encodeCountCursor(page: ScanPage, key: Key, counted: number): Buffer {
  const number = Buffer.alloc(COUNTED_BYTES)
  number.writeUIntBE(counted, 0, COUNTED_BYTES)
  const cursor = { key, at: page.at }
  return Buffer.concat([number, encodeKeyCursor(countScope(page, counted), cursor)])
}

function countScope({ cursorScope }: ScanPage, counted: number): CursorScope {
  return { ...cursorScope!, kind: 'count', bounds: [...cursorScope!.bounds, `${counted}`] }
}

function firstPageOfCount(
  context: RequestContext,
  request: wire.CountRequest.$Properties,
  clusterId: string,
  authorizer: Authorizer | undefined,
): QueryPage {
  const {
    keyspace = '',
    collection = '',
    index = '',
    filter = null,
    prefix = null,
    floor = 0,
    partitionOf = null,
    at = 0,
  } = request
  const rows = {
    keyspace,
    partitionOf,
    at,
    keysOnly: true,
    limit: Math.min(request.limit || Infinity, COUNT_ROWS),
  }
  if (!collection && !index && !filter) {
    const page = decodeScan(context, { ...rows, prefix, keyOrder: true }, clusterId)
    refuseIgnoredTag(optionalKeyOf(context, partitionOf), page.rule)
    return { page, floor: timestamp(floor ?? 0) }
  }
  if (prefix?.length) throw invalid('count by a prefix or by an index, not by both')
  return decodeQuery(context, { ...rows, collection, index, filter, floor }, clusterId, authorizer)
}

/** The keyspace of the request, if it has the request's index. */
function indexedKeyspace(
  context: RequestContext,
  request: QueryRequest,
  authorizer: Authorizer | undefined,
): KeyspaceRef {
  const [name, index] = [request.collection ?? '', request.index ?? '']
  if (name === '' || index === '') throw invalid('name a collection and one of its indexes')
  const problem = nameProblem('a collection', name) ?? nameProblem('an index', index)
  if (problem !== undefined) throw invalid(problem)
  const keyspace = keyspaceOf(context, request.keyspace)
  if (findIndex(context, request) !== undefined) return keyspace
  const collection = collectionNamed(keyspace, name)
  const keyspaceName = request.keyspace || DEFAULT_KEYSPACE_NAME
  const visible = keyspace.collections?.filter(
    ({ prefix }) => authorizer?.seesCollection(keyspaceName, prefix) ?? true,
  )
  const message =
    collection === undefined
      ? unknownCollection({ name: keyspaceName, collections: visible }, name)
      : unknownIndex(collection, index)
  const isIn = (later: RequestContext): boolean => findIndex(later, request) !== undefined
  throw new NotInMap('NOT_FOUND', message, isIn, NEW_INDEX_WAIT_MS)
}

function findIndex(
  context: RequestContext,
  request: QueryRequest,
): { readonly collection: Collection; readonly index: Index } | undefined {
  const keyspace = context.keyspace(request.keyspace || DEFAULT_KEYSPACE_NAME)
  const collection = keyspace && collectionNamed(keyspace, request.collection ?? '')
  const index = collection?.indexes.find(({ name }) => name === request.index)
  return index && { collection: collection!, index }
}

function decodeFilter(
  context: RequestContext,
  filter: Filter,
  { fields, types }: Index,
  title: string,
): Omit<IndexQuery, 'prefix' | 'fields'> {
  checkShape(filter, fields, title)
  const valueBytes = documentBytesMax(context.limits)
  const next = filter.equals?.length ?? 0
  const typed = (field: number): string =>
    `${describePointer(fields[field]!)} of ${title} has the type ${types?.[field]}`
  let bytes = 0
  const valueOf = (name: string, text: string, field = next): string => {
    // All values are sent to every node in one message.
    if ((bytes += Buffer.byteLength(text)) > valueBytes) {
      const message = `the values of a filter may have ${valueBytes} bytes together, like a document`
      throw new RingKvError('VALUE_TOO_LARGE', message)
    }
    const value = canonicalValue(name, text)
    const type = types?.[field]
    if (!type || (field < next && value === 'null')) return value
    if (typeAt(encodeField(value, type), 0) === type) return value
    throw invalid(`${name} must be ${VALUES_OF[type]}, because ${typed(field)}`)
  }
  const boundOf = (open: 'gt' | 'lt', closed: 'gte' | 'lte'): ValueBound | undefined => {
    if (isSet(filter[open]) && isSet(filter[closed]))
      throw invalid(`set ${open} or ${closed}, not both`)
    const name = [open, closed].find((each) => isSet(filter[each]))
    return name && { value: valueOf(name, filter[name]!), inclusive: name === closed }
  }
  if (filter.startsWith && (types?.[next] ?? 'string') !== 'string')
    throw invalid(`startsWith selects strings, but ${typed(next)}: use a range`)
  const startsWith = filter.startsWith ? valueOf('startsWith', filter.startsWith) : undefined
  if (startsWith?.startsWith('"') === false)
    throw invalid('startsWith must be a JSON string, in double quotes')
  return {
    equals: (filter.equals ?? []).map((text, at) => valueOf(`equals[${at}]`, text, at)),
    lower: boundOf('gt', 'gte'),
    upper: boundOf('lt', 'lte'),
    startsWith,
  }
}

/** Checks that the conditions fit the fields of the index. */
function checkShape(filter: Filter, fields: readonly string[], title: string): void {
  const count = filter.equals?.length ?? 0
  const hasRange = [filter.gt, filter.gte, filter.lt, filter.lte].some(isSet)
  const listed = (): string =>
    `the fields of ${title} are ${fields.map(describePointer).join(', ')}`
  if (count > fields.length)
    throw invalid(`equals has ${count} values, but ${listed()}: pass at most one for each`)
  const starred = fields.slice(count).find((field) => pathOf(field)!.includes('*'))
  if (starred !== undefined) {
    throw invalid(
      `equals needs a value for each field up to ${describePointer(starred)}, or a document ` +
        `would appear once for each element; ${listed()}`,
    )
  }
  if (hasRange && filter.startsWith) throw invalid('set a range or startsWith, not both')
  if (count === fields.length && (hasRange || filter.startsWith)) {
    throw invalid(
      `a range or startsWith applies to the field after those of equals, but ${listed()}: ` +
        'pass fewer values in equals',
    )
  }
}

/** @throws RingKvError INVALID_ARGUMENT */
export function canonicalValue(name: string, text: string): string {
  try {
    return parseJson(text).value
  } catch (error) {
    if (!(error instanceof RingKvError)) throw error
    throw invalid(`${name} must be JSON text, with a string in double quotes: ${error.message}`)
  }
}

function isSet(text: string | null | undefined): boolean {
  return text !== null && text !== undefined
}
