/** The routes that read by the index of a collection, and that count. */
import type { z } from 'zod'
import { invalid } from '../../../base/errors.ts'
import { FilterReader } from '../../../model/filter-reader.ts'
import type { Sliced } from '../../../base/sliced.ts'
import type { wire } from '../../../net/wire/protobuf.ts'
import { collectionNamed } from '../../../placement/state/collections.ts'
import { bytesOfBase64 } from '../../../versions/json/notation.ts'
import { JsonReader } from '../../../versions/json/reader.ts'
import { canonicalValue } from '../../gateway/codec/query-codec.ts'
import { partitionKeyOf, prefixOf } from './collection-prefix.ts'
import type { Exchange } from './exchange.ts'
import { opaqueText } from './notation.ts'
import { pageReply } from './page-reply.ts'
import { JSON_TYPE, jsonReply } from './replies.ts'
import { countQuery, indexQuery } from './request-schemas.ts'
import * as responses from './response-schemas.ts'
import { KEYSPACE_PATH, type Route } from './route.ts'
import { bytesOfParameter } from './target.ts'

type CountQuery = z.infer<typeof countQuery>

export const queryRoute: Route<z.infer<typeof indexQuery>> = {
  method: 'GET',
  path: `${KEYSPACE_PATH}/query`,
  name: 'query',
  summary: "Returns a page of a collection's documents, in the order of an index.",
  kind: 'query',
  query: indexQuery,
  headers: [],
  response: { [JSON_TYPE]: responses.queryPage },
  handle: async (call) => {
    const { exchange, keyspace, query } = call
    const partitionOf = partitionKeyOf(call)
    const { reverse = false, keysOnly = false, at = 0 } = query
    if (at !== 0 && query.minTimestamp) throw invalid('send at or minTimestamp, not both')
    const reader = readerOf(exchange, keyspace, query)
    const selection = await exchange.sliced(selectionOf(query, reader))
    const request = { keyspace, ...selection, partitionOf, reverse, keysOnly, at }
    return pageReply(call, partitionOf ? 'queryPartition' : 'query', request, reader)
  },
}

export const countRoute: Route<CountQuery> = {
  method: 'GET',
  path: `${KEYSPACE_PATH}/count`,
  name: 'count',
  summary: 'Counts the documents that a query selects, or the keys of a collection or prefix.',
  kind: 'count',
  query: countQuery,
  headers: [],
  response: { [JSON_TYPE]: responses.counted },
  handle: async (call) => {
    const { exchange, keyspace, query } = call
    const { prefix, limit = 0, partial = false } = query
    const reader = readerOf(exchange, keyspace, query)
    const selection = await exchange.sliced(selectionOf(query, reader))
    const keys =
      query.index === undefined && !selection.filter
        ? { collection: '', prefix: await prefixOf(call) }
        : { prefix: bytesOfParameter(prefix) }
    const partitionOf = partitionKeyOf(call)
    const cursor = bytesOfBase64(reader.cursor, 'cursor')
    const request = { keyspace, ...selection, ...keys, partitionOf, limit, partial, cursor }
    const kind = partitionOf ? 'countPartition' : 'count'
    const timeoutMs = partial || query.timeoutMs !== undefined ? exchange.leftMs : 0
    const counted = await exchange.ask(kind, request, (reply) => reply.count!, timeoutMs)
    const next = reader.nextCursor(opaqueText(counted.cursor)) ?? undefined
    reader.check()
    return jsonReply({ count: counted.count ?? 0, readAt: counted.readAt ?? 0, cursor: next })
  },
}

function readerOf({ options }: Exchange, keyspace: string, query: CountQuery): FilterReader {
  const collection = collectionNamed(
    options.cluster.view.keyspaceNamed(keyspace) ?? {},
    query.collection ?? '',
  )
  const index = collection?.indexes.find(({ name }) => name === query.index)
  return new FilterReader(index, options.clock.wallMicros() / 1000, query.cursor)
}

function* selectionOf(
  query: CountQuery,
  reader: FilterReader,
): Sliced<wire.QueryRequest.$Properties> {
  const { collection = '', index = '', minTimestamp = 0, equals, startsWith } = query
  const filter: wire.IndexFilter.$Properties = {}
  if (equals !== undefined) filter.equals = yield* elementsOf(equals, reader)
  if (startsWith !== undefined) filter.startsWith = JSON.stringify(startsWith)
  for (const bound of ['gt', 'gte', 'lt', 'lte'] as const) {
    const text = query[bound]
    if (text !== undefined) filter[bound] = reader.bound(filter.equals?.length ?? 0, text) ?? text
  }
  const isFiltered = Object.keys(filter).length > 0
  return { collection, index, filter: isFiltered ? filter : null, floor: minTimestamp }
}

/** Reads the elements as they were written: for a string field, 1.10 is not 1.1. */
function* elementsOf(equals: string, reader: FilterReader): Sliced<string[]> {
  if (!equals.trimStart().startsWith('['))
    throw invalid('equals must be a JSON array, such as ["ada","open"]')
  canonicalValue('equals', equals)
  const json = new JsonReader(equals.trim())
  const elements: string[] = []
  for (let more = json.open(']'); more; more = json.next(']')) {
    const text = yield* json.raw()
    elements.push(/^[[{]/.test(text) ? text : (reader.value(elements.length, text) ?? text))
  }
  return elements
}
