/** The routes that write one key. */
import type { z } from 'zod'
import { collectionOfKey } from '../../../model/collections.ts'
import { looksLikeObject, objectTextProblem } from '../../../model/object-text.ts'
import { hasCode, invalid } from '../../../base/errors.ts'
import { keyOfBytes } from '../../../base/ids.ts'
import type { Sliced } from '../../../base/sliced.ts'
import { patchField } from '../../../net/wire/patch-codec.ts'
import { wire } from '../../../net/wire/protobuf.ts'
import { decodeContext, peekContext, withHiddenExpiry } from '../../../versions/context.ts'
import { JsonReader } from '../../../versions/json/reader.ts'
import { JSON_PATCH_TYPE, MERGE_PATCH_TYPE, NOTATION_TYPE, valueOfBody } from './media-types.ts'
import { jsonOfValue, opaqueText } from './notation.ts'
import { writeHeaderOf } from './operation-header.ts'
import { fieldsOf, microsOf } from './operations.ts'
import { preconditionFailed, preconditionOfWrite, type Precondition } from './preconditions.ts'
import { VALUE_CONTENT } from './read-routes.ts'
import { detailsOf, JSON_TYPE, jsonReply, type Headers, type Reply } from './replies.ts'
import { mergeBody, patchQuery, putQuery, rawJson, writeQuery } from './request-schemas.ts'
import * as responses from './response-schemas.ts'
import { writtenOf, type Written } from './results.ts'
import { envelopeOf, KEY_PATH, KEYSPACE_PATH, type ApiRequest, type Route } from './route.ts'
import { jsonOfBody } from './target.ts'

type WriteQuery = z.infer<typeof writeQuery>
type WriteRequest = ApiRequest<WriteQuery>
type Write = wire.PutRequest.$Properties & wire.PatchRequest.$Properties
type WriteKind = 'put' | 'delete' | 'patch'

const COMMON = {
  path: `${KEYSPACE_PATH}/keys${KEY_PATH}`,
  query: writeQuery,
  headers: ['if-match', 'if-none-match', 'ringkv-operation', 'ringkv-low-water'],
  response: { [JSON_TYPE]: responses.written },
  responseHeaders: ['ringkv-context'],
} as const

export const putRoute: Route<z.infer<typeof putQuery>> = {
  ...COMMON,
  method: 'PUT',
  name: 'put',
  summary: 'Overwrites the value of a key. The media type selects its type.',
  kind: 'put',
  query: putQuery,
  body: { ...VALUE_CONTENT, '': rawJson('A string.') },
  responseHeaders: ['etag', 'ringkv-context'],
  handle: async (request) => {
    const { exchange, type, body, query } = request
    const value =
      type === NOTATION_TYPE
        ? await exchange.sliced(valueInNotation(request))
        : valueOfBody(type, body)
    if (type !== NOTATION_TYPE) checkObjectText(request, value)
    const written = await write(request, 'put', { value, ttlMicros: microsOf(query.ttlMs) })
    // A document is stored in its canonical form, which is not the representation that was sent.
    return replyOf(written, typeof value.json !== 'string')
  },
}

export const deleteRoute: Route<WriteQuery> = {
  ...COMMON,
  method: 'DELETE',
  name: 'delete',
  summary: 'Deletes a key.',
  kind: 'delete',
  handle: async (request) => replyOf(await write(request, 'delete', {})),
}

export const patchRoute: Route<z.infer<typeof patchQuery>> = {
  ...COMMON,
  method: 'PATCH',
  name: 'patch',
  summary: 'Changes parts of a document atomically, and returns the result.',
  kind: 'patch',
  query: patchQuery,
  body: {
    [JSON_PATCH_TYPE]: rawJson(
      'A JSON Patch (RFC 6902), which may also use increment, include and exclude.',
    ),
    [MERGE_PATCH_TYPE]: rawJson('A JSON Merge Patch (RFC 7396).'),
  },
  handle: async (request) => {
    const text = jsonOfBody(request.body)
    const op = request.type === JSON_PATCH_TYPE ? 'patch' : 'mergePatch'
    const patch = patchField({ op, text, ifExists: request.query.ifExists === true })
    const written = await write(request, 'patch', patch)
    // A client that has named the version to patch has missed no change.
    const known = preconditionOfWrite(request.headers)?.kind === 'version' && written.stored
    return replyOf(known ? { ...written, context: known.context } : written)
  },
}

export const mergeRoute: Route<WriteQuery> = {
  ...COMMON,
  method: 'POST',
  path: `${KEYSPACE_PATH}/merge${KEY_PATH}`,
  name: 'merge',
  summary: 'Writes a value that is based on an earlier read, merging it with the changes since.',
  kind: 'put',
  headers: ['ringkv-operation', 'ringkv-low-water'],
  body: { [JSON_TYPE]: mergeBody, '': mergeBody },
  handle: async (request) => {
    const { exchange } = request
    const reader = exchange.notationReader()
    const put = await exchange.sliced(fieldsOf(await envelopeOf(mergeBody, request), reader))
    const written = await write(request, 'put', put)
    const stored =
      written.stored ?? sentVersion(put, written) ?? (await readVersion(request, written))
    return replyOf({ ...written, value: stored?.value, stored })
  },
}

function* valueInNotation({ exchange, body }: WriteRequest): Sliced<wire.Value.$Properties> {
  const reader = new JsonReader(jsonOfBody(body))
  const raw = yield* reader.raw()
  reader.end()
  return yield* exchange.notationReader().value(raw)
}

/** `fetch` sends a string as text/plain unless it is told otherwise. */
function checkObjectText(
  { exchange, keyspace, key }: WriteRequest,
  { string: text }: wire.Value.$Properties,
): void {
  if (!looksLikeObject(text)) return
  const collections = exchange.options.cluster.view.keyspaceNamed(keyspace)?.collections ?? []
  const collection = collectionOfKey(collections, keyOfBytes(key))
  if (collection === undefined) return
  const remedy = `send a document as ${JSON_TYPE}, or a string as ${NOTATION_TYPE}`
  throw invalid(objectTextProblem(collection.name, remedy))
}

function replyOf(written: Written, hasTag = false): Reply {
  const { context } = written
  const headers: Headers = context === undefined ? {} : { 'ringkv-context': context }
  if (context !== undefined && hasTag) headers['etag'] = `"${context}"`
  return jsonReply(written, headers)
}

/** The value that was sent, if the write's context vouches for it. */
function sentVersion({ value }: Write, { context }: Written): Written['stored'] {
  if (context === undefined || peekContext(Buffer.from(context, 'base64url'))?.isUnseen)
    return undefined
  return { value: jsonOfValue(value), context }
}

/** Reads the version that a merge has left. The write has been applied, even if this read fails. */
function readVersion(
  { exchange, keyspace, key }: WriteRequest,
  { timestamp }: Written,
): Promise<Written['stored']> {
  return exchange
    .ask('get', { keyspace, key, at: timestamp }, ({ get }) => {
      const row = get!.row!
      const id = exchange.options.cluster.keyspace(keyspace)?.id
      // The response does not show the expiry.
      const isHidden = Boolean(row.expiry) && id !== undefined
      const context = opaqueText(
        isHidden ? withHiddenExpiry(id, keyOfBytes(key), row.context!) : row.context,
      )
      return context === undefined ? undefined : { value: jsonOfValue(row.value), context }
    })
    .catch(() => undefined)
}

/** Executes a write under the precondition of its request. */
async function write(request: WriteRequest, kind: WriteKind, fields: Write): Promise<Written> {
  const { exchange, keyspace, key, headers, query } = request
  const required = preconditionOfWrite(headers)
  const sender = { header: writeHeaderOf(headers), actor: query.actor ?? '' }
  const own: Write = { keyspace, key, ...fields }
  const plain = (extra?: Write) =>
    exchange.ask(kind, { ...own, ...sender, ...extra }, ({ written }) => writtenOf(written!))
  if (required === undefined) return plain()
  let written: Written | undefined
  try {
    if (required.kind === 'absent' && kind === 'put') return await plain({ ifAbsent: true })
    const transaction = {
      ...sender,
      ...conditional(request, required, kind, own),
      returnContexts: true,
    }
    written = await exchange.ask('transact', transaction, ({ transact }) => {
      const { succeeded, timestamp, results } = transact!
      if (succeeded !== true) return undefined
      // A retry may no longer find the result.
      const result = results?.[0]?.written
      return result ? writtenOf(result) : { outcome: 'APPLIED', timestamp: timestamp! }
    })
  } catch (error) {
    if (!hasCode(error, 'CONFLICT')) throw error
    throw preconditionFailed(required, detailsOf(error).conflicts)
  }
  if (written === undefined) throw preconditionFailed(required)
  return written
}

/**
 * The transaction around a conditional write. A context alone is not enough, because it still
 * matches after its value has expired. A tag that cannot match goes to the gateway too, which
 * checks the permissions and finds an earlier attempt.
 */
function conditional(
  request: WriteRequest,
  required: Precondition,
  kind: WriteKind,
  own: Write,
): wire.TransactRequest.$Properties {
  const { keyspace, key } = request
  const target = { keyspace, key, relation: wire.Compare.Relation.RELATION_EQUAL }
  const compare: wire.Compare.$Properties[] = [{ ...target, exists: required.kind !== 'absent' }]
  let checked = own
  if (required.kind === 'impossible') compare.push({ ...target, exists: false })
  else if (required.kind === 'version' && kind === 'patch') {
    // A patch takes no context. The timestamp must be the same in every attempt, also after the
    // keyspace was replaced, or a retry would count as a different request.
    const seen = peekContext(required.context)
    compare.push({ ...target, timestamp: seen?.timestamp ?? 0 })
    if (seen?.isUnseen || isForeign(request, required.context))
      compare.push({ ...target, exists: false })
  } else if (required.kind === 'version') {
    checked = {
      ...own,
      context: required.context,
      onConflict: wire.ConflictPolicy.CONFLICT_POLICY_ABORT,
    }
  }
  return { compare, then: [{ [kind]: checked }] }
}

/** Whether the context belongs to another key or keyspace. */
function isForeign({ exchange, keyspace, key }: WriteRequest, context: Buffer): boolean {
  const id = exchange.options.cluster.keyspace(keyspace)?.id
  // The gateway waits briefly for a keyspace that this node does not know yet.
  return id !== undefined && decodeContext(id, keyOfBytes(key), context) === undefined
}
