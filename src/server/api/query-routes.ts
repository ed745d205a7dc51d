/** The routes that read by the index of a collection, and that count. */
import type { z } from 'zod'
import { invalid } from '../../base/errors.ts'
import type { wire } from '../../net/wire/protobuf.ts'
import { JsonNode } from '../../versions/json/node.ts'
import { fromUtf8 } from '../../versions/json/text.ts'
import { canonicalValue } from '../gateway/codec/query-codec.ts'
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
  handle: ({ exchange, keyspace, query }) => {
    const { reverse = false, keysOnly = false } = query
    const request = { keyspace, ...selectionOf(query), reverse, keysOnly }
    return pageReply(exchange, 'query', request, query)
  },
}

export const countRoute: Route<CountQuery> = {
  method: 'GET',
  path: `${KEYSPACE_PATH}/count`,
  name: 'count',
  summary: 'Counts the documents that a query selects, or the keys with a prefix.',
  kind: 'count',
  query: countQuery,
  headers: [],
  response: { [JSON_TYPE]: responses.counted },
  handle: ({ exchange, keyspace, query }) => {
    const { prefix, limit = 0 } = query
    const request = { keyspace, ...selectionOf(query), prefix: bytesOfParameter(prefix), limit }
    return exchange.ask('count', request, ({ count }) =>
      jsonReply({ count: count!.count ?? 0, readAt: count!.readAt ?? 0 }),
    )
  },
}

function selectionOf(query: CountQuery): wire.QueryRequest.$Properties {
  const { collection = '', index = '', minTimestamp = 0, equals, startsWith } = query
  const filter: wire.IndexFilter.$Properties = {}
  if (equals !== undefined) filter.equals = elementsOf(equals)
  if (startsWith !== undefined) filter.startsWith = JSON.stringify(startsWith)
  for (const bound of ['gt', 'gte', 'lt', 'lte'] as const) {
    if (query[bound] !== undefined) filter[bound] = query[bound]
  }
  const isFiltered = Object.keys(filter).length > 0
  return { collection, index, filter: isFiltered ? filter : null, floor: minTimestamp }
}

function elementsOf(equals: string): string[] {
  if (!equals.trimStart().startsWith('['))
    throw invalid('equals must be a JSON array, such as ["ada","open"]')
  return new JsonNode(canonicalValue('equals', equals)).elements().map(({ text }) => fromUtf8(text))
}
