/** Decodes JSON documents, merge rules, edit times and patches. */
import { collectionOfKey } from '../../../model/collections.ts'
import { invalid, RingKvError } from '../../../base/errors.ts'
import { keyBytes, keyText, type Key } from '../../../base/ids.ts'
import { documentBytesMax } from '../../../base/size-limits.ts'
import { patchOf, patchTextOf } from '../../../net/wire/patch-codec.ts'
import type { OperationOf, WriteOperation } from '../../../shard/messages/command.ts'
import type { DocumentEdit } from '../../../versions/edit.ts'
import { parseJson } from '../../../versions/json/canonicalize.ts'
import {
  EDIT_TIMES_BYTES_MAX,
  fieldsBytes,
  type EditTimes,
} from '../../../versions/json/field-order.ts'
import { parsePatch } from '../../../versions/json/patch-steps.ts'
import { checkRulesFit, parseRules, type PathRule } from '../../../versions/json/rules.ts'
import { toUtf8 } from '../../../versions/json/text.ts'
import { textBytesWithin } from '../../../versions/types/json.ts'
import type { Value } from '../../../versions/value.ts'
import type { wire } from '../../../net/wire/protobuf.ts'
import {
  keyOf,
  keyspaceOf,
  writtenKeyOf,
  type RequestContext,
} from '../../../net/wire/request-context.ts'
import { decodeValue } from '../../../net/wire/value-codec.ts'

/** A patch may exceed the value size limit by this many bytes, for its operations and paths. */
const PATCH_SPARE_BYTES = 64 * 1024

/** A part of a request that has JSON text. */
export type DocumentSource =
  | { readonly value: wire.Value.$Properties }
  | { readonly patch: wire.PatchRequest.$Properties }

/** The results of `parseAhead`, by the message that has the text. */
const parsedAhead = new WeakMap<object, { parsed: unknown } | { error: unknown }>()

export function textLengthOf(source: DocumentSource): number {
  return ('value' in source ? source.value.json : patchTextOf(source.patch))?.length ?? 0
}

/** Parses the text now. Decoding the request later uses the result, or throws the error. */
export function parseAhead(context: RequestContext, source: DocumentSource): void {
  const isValue = 'value' in source
  const message = isValue ? source.value : source.patch
  try {
    const parsed = isValue ? parseValue(context, source.value) : decodeEdit(context, source.patch)
    parsedAhead.set(message, { parsed })
  } catch (error) {
    parsedAhead.set(message, { error })
  }
}

/**
 * A value of any type, for a put or a condition on `key`.
 * @throws RingKvError INVALID_ARGUMENT, VALUE_TOO_LARGE
 */
export function decodeValueOf(
  context: RequestContext,
  key: Key,
  value: wire.Value.$Properties | null | undefined,
): Value {
  if (typeof value?.json !== 'string') return decodeValue(value)
  return forKey(context, key, value, parseValue)
}

function parseValue({ limits }: RequestContext, { json }: wire.Value.$Properties): Value {
  return parseJson(json!, { bytes: textBytesWithin(documentBytesMax(limits)) })
}

/** @throws RingKvError INVALID_ARGUMENT */
export function decodeRules(
  value: Value,
  rules: readonly wire.MergeRule.$Properties[],
): PathRule[] {
  const parsed = parseRules(rules.map(({ path, rule }) => [path ?? '', rule ?? '']))
  checkRulesFit(value.type, parsed)
  return parsed
}

/**
 * The merge rules of the collections of the keys in `rulesOf`.
 * @throws RingKvError INVALID_ARGUMENT, KEYSPACE_UNKNOWN, KEY_INVALID
 */
export function storedRulesOf(
  context: RequestContext,
  { rulesOf, knownRules }: wire.BeginRequest.$Properties,
): wire.CollectionRules.$Properties[] {
  // The SDK of 0.16.0 asks in this way before it commits a document, and discards the edits if they
  // then conflict. After this error they stay pending.
  if (rulesOf?.length && !knownRules?.length)
    throw invalid(
      'rules_of needs known_rules: use an SDK of 0.17.0 or newer, or set it to ["position"]',
    )
  const found = new Map<string, wire.CollectionRules.$Properties>()
  for (const { keyspace = '', key } of rulesOf ?? []) {
    const { collections = [] } = keyspaceOf(context, keyspace)
    const collection = collectionOfKey(collections, keyOf(context, key))
    if (collection === undefined || collection.merge.length === 0) continue
    const { name, prefix, merge } = collection
    found.set(`${keyspace}/${name}`, { keyspace, prefix: keyBytes(prefix), merge: [...merge] })
  }
  return [...found.values()]
}

/** @throws RingKvError INVALID_ARGUMENT */
export function decodeEditTimes(
  { value, offline }: OperationOf<'put'>,
  times: wire.EditTimes.$Properties,
): EditTimes {
  const since = times.since ?? 0
  if (value.type !== 'json' || since === 0 || since > (offline?.date ?? 0)) {
    throw invalid('edit times need an offline write of a document, and a `since` up to its date')
  }
  const fields = (times.fields ?? []).map(({ location, theirs, mineIsLater }) => ({
    location: toUtf8(location ?? ''),
    theirs: theirs ?? 0,
    mineIsLater: mineIsLater === true,
  }))
  if (fieldsBytes(fields) > EDIT_TIMES_BYTES_MAX) {
    throw invalid(`the fields of edit times have at most ${EDIT_TIMES_BYTES_MAX} bytes`)
  }
  return { since, fields }
}

/** @throws RingKvError */
export function decodePatch(
  context: RequestContext,
  request: wire.PatchRequest.$Properties,
): WriteOperation {
  const keyspace = keyspaceOf(context, request.keyspace).id
  const key = writtenKeyOf(context, request.key)
  const edit = { ...forKey(context, key, request, decodeEdit), keyspace, key }
  return request.omitValue === true ? { ...edit, omitValue: true } : edit
}

function decodeEdit(context: RequestContext, request: wire.PatchRequest.$Properties): DocumentEdit {
  const bytes = context.limits.valueBytes + PATCH_SPARE_BYTES
  const { op, text, ifExists } = patchOf(request)
  const edit =
    op === 'patch'
      ? { op, steps: parsePatch(text, bytes) }
      : { op, patch: parseJson(text, { bytes }) }
  return ifExists ? { ...edit, ifExists } : edit
}

/** Prefixes the error of `parse` with the key, because a request can have many. */
function forKey<Message extends object, Parsed>(
  context: RequestContext,
  key: Key,
  message: Message,
  parse: (context: RequestContext, message: Message) => Parsed,
): Parsed {
  try {
    const ahead = parsedAhead.get(message)
    if (ahead === undefined) return parse(context, message)
    if ('error' in ahead) throw ahead.error
    return ahead.parsed as Parsed
  } catch (error) {
    if (!(error instanceof RingKvError)) throw error
    throw new RingKvError(error.code, `key "${keyText(key)}": ${error.message}`)
  }
}
