/** The routes that read: one key, a page of keys, and the history and conflicts of a key. */
import { z } from 'zod'
import { invalid } from '../../../base/errors.ts'
import { keyOfBytes, keyText } from '../../../base/ids.ts'
import { wire } from '../../../net/wire/protobuf.ts'
import { partitionKeyOf, prefixOf } from './collection-prefix.ts'
import { bodyOfValue, BYTES_TYPE, NOTATION_TYPE, TEXT_TYPE } from './media-types.ts'
import { opaqueText } from './notation.ts'
import { pageReply } from './page-reply.ts'
import { ifMatchOf, isNotModified, preconditionFailed } from './preconditions.ts'
import {
  httpError,
  JSON_TYPE,
  jsonReply,
  problemReply,
  type Headers,
  type Reply,
} from './replies.ts'
import {
  conflictsQuery,
  getQuery,
  historyQuery,
  rawJson,
  scanQuery,
  value,
} from './request-schemas.ts'
import * as responses from './response-schemas.ts'
import { conflictLogOf, historyOf } from './results.ts'
import { KEY_PATH, KEYSPACE_PATH, type ApiRequest, type Content, type Route } from './route.ts'
import { bytesOfParameter } from './target.ts'

type GetQuery = z.infer<typeof getQuery>
type ScanQuery = z.infer<typeof scanQuery>

const CONSISTENCY = {
  strict: wire.Consistency.CONSISTENCY_STRICT,
  snapshot: wire.Consistency.CONSISTENCY_SNAPSHOT,
  stale: wire.Consistency.CONSISTENCY_STALE,
}

export const VALUE_CONTENT: Content = {
  [JSON_TYPE]: rawJson('A document.'),
  [TEXT_TYPE]: z.string().describe('A string.'),
  [BYTES_TYPE]: z.string().meta({ format: 'binary', description: 'Bytes.' }),
  [NOTATION_TYPE]: value,
}

export const getRoute: Route<GetQuery> = {
  method: 'GET',
  path: `${KEYSPACE_PATH}/keys${KEY_PATH}`,
  name: 'get',
  summary: 'Returns the value of a key.',
  kind: 'get',
  query: getQuery,
  headers: ['if-match', 'if-none-match'],
  response: VALUE_CONTENT,
  responseHeaders: ['etag', 'ringkv-context', 'ringkv-timestamp', 'ringkv-expiry'],
  handle: get,
}

export const headRoute: Route<GetQuery> = {
  ...getRoute,
  method: 'HEAD',
  name: 'head',
  summary: 'Returns the headers of a get.',
  response: {},
}

export const scanRoute: Route<ScanQuery> = {
  method: 'GET',
  path: `${KEYSPACE_PATH}/scan`,
  name: 'scan',
  summary: 'Returns a page of keys, in key order.',
  kind: 'scan',
  query: scanQuery,
  headers: [],
  response: { [JSON_TYPE]: responses.page },
  handle: scan,
}

export const historyRoute: Route<z.infer<typeof historyQuery>> = {
  method: 'GET',
  path: `${KEYSPACE_PATH}/history${KEY_PATH}`,
  name: 'history',
  summary: 'Returns the retained versions of a key.',
  kind: 'history',
  query: historyQuery,
  headers: [],
  response: { [JSON_TYPE]: responses.history },
  handle: ({ exchange, keyspace, key, query: { limit = 0, at = 0 } }) =>
    exchange.ask('history', { keyspace, key, limit, at }, ({ history }) =>
      jsonReply(historyOf(history!)),
    ),
}

export const conflictsRoute: Route<z.infer<typeof conflictsQuery>> = {
  method: 'GET',
  path: `${KEYSPACE_PATH}/conflicts${KEY_PATH}`,
  name: 'conflicts',
  summary: 'Returns the recent conflicts of a key.',
  kind: 'conflicts',
  query: conflictsQuery,
  headers: [],
  response: { [JSON_TYPE]: responses.conflictLog },
  handle: ({ exchange, keyspace, key, query: { limit = 0, at = 0 } }) =>
    exchange.ask('conflicts', { keyspace, key, limit, at }, ({ conflicts }) =>
      jsonReply(conflictLogOf(conflicts!)),
    ),
}

function readOptionsOf({
  at = 0,
  consistency = 'strict',
  maxStalenessMs = 0,
  minTimestamp = 0,
}: GetQuery) {
  if (maxStalenessMs !== 0 && consistency !== 'stale')
    throw invalid('maxStalenessMs needs consistency=stale')
  if (minTimestamp !== 0 && at !== 0) throw invalid('send at or minTimestamp, not both')
  return { at, consistency: CONSISTENCY[consistency], maxStalenessMs, floor: minTimestamp }
}

function get({
  exchange,
  keyspace,
  key,
  query,
  headers: given,
}: ApiRequest<GetQuery>): Promise<Reply> {
  const required = ifMatchOf(given)
  return exchange.ask(
    'get',
    { keyspace, key, contextIfMissing: true, ...readOptionsOf(query) },
    (response) => {
      const row = response.get!.row!
      const context = opaqueText(row.context)
      const headers: Headers = context === undefined ? {} : { 'ringkv-context': context }
      if (!row.value) {
        const message = `key "${keyText(keyOfBytes(key))}" not found`
        return problemReply(httpError('NOT_FOUND', message, { headers }))
      }
      if (required !== undefined && required.kind !== 'exists') {
        const matches = required.kind === 'version' && required.context.equals(row.context!)
        if (!matches) return problemReply(preconditionFailed(required))
      }
      headers['etag'] = `"${context!}"`
      headers['ringkv-timestamp'] = row.timestamp!
      if (row.expiry) headers['ringkv-expiry'] = row.expiry
      if (isNotModified(given, context!)) return { status: 304, headers }
      const { type, body } = bodyOfValue(row.value)
      headers['content-type'] = type
      return { status: 200, headers, body }
    },
  )
}

async function scan(request: ApiRequest<ScanQuery>): Promise<Reply> {
  const { keyspace, query } = request
  const { reverse = false, keysOnly = false } = query
  const range = {
    keyspace,
    reverse,
    keysOnly,
    keyOrder: true,
    ...readOptionsOf(query),
    prefix: await prefixOf(request),
    start: bytesOfParameter(query.start),
    end: bytesOfParameter(query.end),
    after: bytesOfParameter(query.after),
    partitionOf: partitionKeyOf(request),
  }
  return pageReply(request, 'scan', range)
}
