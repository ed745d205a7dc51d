/** The definition of a route: what serves it, and what the OpenAPI file says about it. */
import type { IncomingHttpHeaders } from 'node:http'
import type { z } from 'zod'
import type { RingKvError } from '../../../base/errors.ts'
import type { RequestBody } from '../grpc/kv-service.ts'
import type { Exchange } from './exchange.ts'
import { readEnvelope } from './json-reader.ts'
import type { Reply } from './replies.ts'
import { validatedBody } from './request-schemas.ts'
import type { Responder } from './responder.ts'
import { jsonOfBody } from './target.ts'

/** JSON cannot be counted without parsing it, so until then this many bytes are one operation. */
const OPERATION_BYTES = 24

export const KEYSPACE_PATH = '/v1/keyspaces/{keyspace}'
/** At the end of a path: the rest of the URL's path, or else the query parameter of that name. */
export const KEY_PATH = '/{key}'

export interface ApiRequest<Query> {
  readonly exchange: Exchange
  readonly responder: Responder
  /** Empty if the path has none, like the next three. */
  readonly keyspace: string
  readonly collection: string
  readonly index: string
  readonly key: Buffer
  readonly query: Query
  readonly headers: IncomingHttpHeaders
  /** The media type of the body; empty if the client chose none. */
  readonly type: string
  readonly body: Buffer
  /** Call this if the request stays open for long. It then no longer counts as running. */
  readonly detach: () => void
}

export type RequestHeader =
  | 'if-match'
  | 'if-none-match'
  | 'ringkv-operation'
  | 'ringkv-low-water'
  | 'last-event-id'
export type ResponseHeader =
  | 'etag'
  | 'ringkv-context'
  | 'ringkv-timestamp'
  | 'ringkv-expiry'
  | 'ringkv-operation'

/** Schemas by media type. In a request, the empty type accepts a body without one. */
export type Content = Readonly<Record<string, z.ZodType>>

export interface Route<
  Query = { readonly timeoutMs?: number | undefined; readonly key?: string | undefined },
> {
  readonly method: 'GET' | 'HEAD' | 'PUT' | 'DELETE' | 'PATCH' | 'POST'
  readonly path: string
  /** The `operationId` in the OpenAPI file. */
  readonly name: string
  readonly summary: string
  /** Its kind in metrics and in the audit log. A route without one needs no credentials. */
  readonly kind: RequestBody | 'admin' | undefined
  readonly query: z.ZodType<Query>
  readonly headers: readonly RequestHeader[]
  readonly body?: Content
  readonly response: Content
  readonly responseHeaders?: readonly ResponseHeader[]
  /** Resolves with undefined if it has responded by itself. */
  handle(request: ApiRequest<Query>): Promise<Reply | undefined>
  /** The response to an error. Default: its problem details. */
  readonly replyTo?: (error: RingKvError) => Reply
}

/**
 * Parses and validates a JSON body.
 * @throws RingKvError INVALID_ARGUMENT, TXN_TOO_LARGE
 */
export async function envelopeOf<Schema extends z.ZodObject>(
  schema: Schema,
  { exchange, body }: ApiRequest<unknown>,
  hasUserData = true,
): Promise<z.output<Schema>> {
  const { transactionOperations } = exchange.options.cluster.limits
  const operations = Math.min(transactionOperations, Math.floor(body.length / OPERATION_BYTES))
  await exchange.holdElements(operations)
  const envelope = await exchange.sliced(
    readEnvelope(jsonOfBody(body), transactionOperations, hasUserData),
  )
  const valid = await exchange.sliced(validatedBody(schema, envelope))
  const lists = Object.values(valid).filter((member) => Array.isArray(member))
  exchange.correctElements(lists.reduce((sum, { length }) => sum + length, 0))
  return valid
}
