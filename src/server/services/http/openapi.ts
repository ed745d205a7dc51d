/** Generates the OpenAPI 3.1 description of a route table. */
import { STATUS_CODES } from 'node:http'
import { z } from 'zod'
import { ERROR_TABLE } from '../../../base/errors.ts'
import { PROBLEM_TYPE } from './replies.ts'
import * as requests from './request-schemas.ts'
import * as responses from './response-schemas.ts'
import {
  KEY_PATH,
  KEYSPACE_PATH,
  type Content,
  type RequestHeader,
  type ResponseHeader,
  type Route,
} from './route.ts'

type Schema = z.core.JSONSchema.JSONSchema

/** The schemas that have names, which code generators give to their types. */
const COMPONENTS: Readonly<Record<string, z.ZodType>> = {
  Key: requests.key,
  Value: requests.value,
  Operation: requests.operation,
  Condition: requests.condition,
  Transaction: requests.transactionBody,
  Merge: requests.mergeBody,
  Resolve: requests.resolveBody,
  Login: requests.loginBody,
  Row: responses.row,
  Written: responses.written,
  TransactionResult: responses.transacted,
  Page: responses.page,
  QueryPage: responses.queryPage,
  Count: responses.counted,
  Definition: requests.definitionBody,
  Collection: responses.collection,
  Collections: responses.collections,
  History: responses.history,
  ConflictSide: responses.side,
  Conflict: responses.conflict,
  ConflictLog: responses.conflictLog,
  Resolution: responses.resolution,
  NewOperation: responses.newOperation,
  AccessToken: responses.accessToken,
  Progress: responses.progress,
  Synced: responses.synced,
  Problem: responses.problem,
}

const REQUEST_HEADERS: Readonly<Record<RequestHeader, string>> = {
  'if-match': 'One ETag, whose version must be the newest and have a value; or *, for any value.',
  'if-none-match':
    'On a write only *: the key must have no value. On a read, ETags that yield 304.',
  'ringkv-operation': 'An operation id, under which the write takes effect at most once.',
  'ringkv-low-water': 'The client has the outcomes of all its sequences below this one.',
  'last-event-id': 'Resume after the event with this id, whatever the URL says.',
}

const RESPONSE_HEADERS: Readonly<Record<ResponseHeader | 'ringkv-time' | 'retry-after', string>> = {
  etag: 'The context of the version, in quotation marks.',
  'ringkv-context': 'The context of the version.',
  'ringkv-timestamp': 'The timestamp of the version, in microseconds since 1970.',
  'ringkv-expiry': 'When the value expires, in microseconds since 1970.',
  'ringkv-operation': 'The new operation id.',
  'ringkv-time': 'Cluster time, in microseconds since 1970.',
  'retry-after': 'With 429 and 503: the seconds to wait before a retry.',
}

const STRING = { type: 'string' }
const INT32_MAX = 2 ** 31 - 1
const CONVERSION = { io: 'input', unrepresentable: 'any', override: markInt64 } as const

/** Code generators take an integer without a format to have 32 bits. */
function markInt64({ jsonSchema }: { jsonSchema: Schema }): void {
  if (jsonSchema.type === 'integer' && (jsonSchema.maximum ?? Infinity) > INT32_MAX)
    jsonSchema.format = 'int64'
}

export function openApiDocument(routes: readonly Route[]): object {
  const paths: Record<string, Record<string, object>> = {}
  for (const route of routes) {
    const add = (path: string, name: string): void => {
      paths[path] = { ...paths[path], [route.method.toLowerCase()]: operationOf(route, path, name) }
    }
    add(route.path, route.name)
    if (route.path.endsWith(KEY_PATH))
      add(route.path.slice(0, -KEY_PATH.length), `${route.name}ByQuery`)
  }
  return {
    openapi: '3.1.0',
    info: {
      title: 'RingKV',
      version: '1',
      description:
        'The HTTP API of RingKV, a distributed, transactional, versioned key-value store.',
      license: { name: 'Apache 2.0', identifier: 'Apache-2.0' },
    },
    servers: [{ url: 'http://127.0.0.1:7601', description: 'The first node of kvctl dev.' }],
    security: [{ token: [] }, { certificate: [] }, {}],
    paths,
    components: {
      schemas: componentSchemas(),
      responses: { Problem: problemResponse() },
      securitySchemes: {
        token: { type: 'http', scheme: 'bearer' },
        certificate: { type: 'mutualTLS' },
      },
    },
  }
}

function operationOf(route: Route, path: string, operationId: string): object {
  const { summary, body, response, responseHeaders = [] } = route
  const isConditionalRead = route.kind === 'get'
  return {
    operationId,
    summary,
    ...(route.kind === undefined ? { security: [] } : {}),
    parameters: parametersOf(route, path),
    ...(body === undefined ? {} : { requestBody: { required: true, content: contentOf(body) } }),
    responses: {
      200: {
        description: STATUS_CODES[200],
        headers: headersOf([...responseHeaders, 'ringkv-time']),
        content: contentOf(response),
      },
      ...(isConditionalRead ? { 304: { description: STATUS_CODES[304] } } : {}),
      default: { $ref: '#/components/responses/Problem' },
    },
  }
}

function parametersOf(route: Route, path: string): object[] {
  const inPath = (name: string, description: string) => ({
    name,
    in: 'path',
    required: true,
    description,
    schema: STRING,
  })
  const hasKeyInPath = path.endsWith(KEY_PATH)
  // The output has the types that the texts stand for.
  const { properties = {}, required: names = [] } = z.toJSONSchema(route.query, {
    ...CONVERSION,
    io: 'output',
  })
  const query = Object.entries(properties as Record<string, Schema>)
    .filter(([name]) => name !== 'key' || !hasKeyInPath)
    .map(([name, { description, ...schema }]) => {
      const required = names.includes(name) || (name === 'key' && route.path.endsWith(KEY_PATH))
      return { name, in: 'query', required, description, schema }
    })
  return [
    ...(path.startsWith(KEYSPACE_PATH)
      ? [inPath('keyspace', 'The name of a keyspace, such as default.')]
      : []),
    ...(path.includes('{collection}') ? [inPath('collection', 'The name of a collection.')] : []),
    ...(path.includes('{index}') ? [inPath('index', 'The name of one of its indexes.')] : []),
    ...(hasKeyInPath ? [inPath('key', 'The bytes of the key, percent-encoded.')] : []),
    ...query,
    ...route.headers.map((name) => ({
      name,
      in: 'header',
      description: REQUEST_HEADERS[name],
      schema: STRING,
    })),
  ]
}

function headersOf(names: readonly (keyof typeof RESPONSE_HEADERS)[]): object {
  return Object.fromEntries(
    names.map((name) => [name, { description: RESPONSE_HEADERS[name], schema: STRING }]),
  )
}

function contentOf(content: Content): object {
  const typed = Object.entries(content).filter(([type]) => type !== '')
  return Object.fromEntries(typed.map(([type, schema]) => [type, { schema: schemaOf(schema) }]))
}

function schemaOf(schema: z.ZodType): object {
  const name = Object.keys(COMPONENTS).find((each) => COMPONENTS[each] === schema)
  return name === undefined
    ? embedded(z.toJSONSchema(schema, CONVERSION))
    : { $ref: referenceTo(name) }
}

function componentSchemas(): object {
  const registry = z.registry<{ id: string }>()
  for (const [id, schema] of Object.entries(COMPONENTS)) registry.add(schema, { id })
  const { schemas } = z.toJSONSchema(registry, { ...CONVERSION, uri: referenceTo })
  return Object.fromEntries(Object.entries(schemas).map(([id, schema]) => [id, embedded(schema)]))
}

function problemResponse(): object {
  const statuses = Object.entries(ERROR_TABLE).map(([code, { http }]) => `${code} (${http})`)
  return {
    description: `An error. The codes and their usual statuses are ${statuses.sort().join(', ')}.`,
    headers: headersOf(['retry-after', 'ringkv-time']),
    content: contentOf({ [PROBLEM_TYPE]: responses.problem }),
  }
}

function referenceTo(name: string): string {
  return `#/components/schemas/${name}`
}

/** Without the members that only a schema in a file of its own has. */
function embedded(schema: object): object {
  return Object.fromEntries(
    Object.entries(schema).filter(([name]) => name !== '$schema' && name !== '$id'),
  )
}
