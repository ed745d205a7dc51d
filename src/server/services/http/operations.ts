/** Converts the operations and conditions of a JSON request to those of the gateway. */
import type { z } from 'zod'
import { describeTyped } from '../../../base/describe-value.ts'
import { invalid, RingKvError } from '../../../base/errors.ts'
import { specificFirst } from '../../../model/rule-order.ts'
import type { Sliced } from '../../../base/sliced.ts'
import { OPERATIONS, RELATIONS } from '../../../net/wire/operation-table.ts'
import { patchField } from '../../../net/wire/patch-codec.ts'
import { encodePolicy } from '../../../net/wire/policy-codec.ts'
import type { wire } from '../../../net/wire/protobuf.ts'
import { bytesOfBase64, type NotationReader } from '../../../versions/json/notation.ts'
import { PATCH_ENVELOPE } from '../../../versions/json/patch-steps.ts'
import { parseRules } from '../../../versions/json/rules.ts'
import { keyOfJson } from './notation.ts'
import type { condition, Members, operation, transactionBody } from './request-schemas.ts'

export function microsOf(ttlMs = 0): number {
  return ttlMs * 1000
}

/** The fields of the gateway's message. A member that is not converted here has the same name. */
export function* fieldsOf(
  {
    context,
    onConflict,
    value,
    merge,
    ttlMs,
    by,
    elements,
    from,
    patch,
    ifExists,
    ...same
  }: Members,
  reader: NotationReader,
  op = 'put',
): Sliced<wire.PutRequest.$Properties> {
  const fields: Record<string, unknown> = same
  if (context !== undefined) fields['context'] = bytesOfBase64(context, 'context')
  if (onConflict) fields['onConflict'] = encodePolicy(onConflict)
  if (value) fields['value'] = yield* reader.value(value.text)
  if (merge) fields['merge'] = rulesOf(merge)
  if (ttlMs) fields['ttlMicros'] = microsOf(ttlMs)
  if (from) fields['back'] = from === 'back'
  if (patch) {
    const text = yield* reader.document(patch.text, PATCH_ENVELOPE)
    const kind = op === 'patch' ? op : 'mergePatch'
    Object.assign(fields, patchField({ op: kind, text, ifExists: ifExists === true }))
  }
  if (by) {
    const read = yield* reader.value(by.text)
    if (!('int' in read)) throw invalid(`${describeTyped(by.text)} is not an integer`)
    fields['by'] = read.int
  }
  if (elements) {
    const read = yield* reader.value(elements.text)
    if (!('list' in read))
      throw invalid('elements must be an array of strings, integers and {"bytes": …}')
    fields['elements'] = read.list.elements
  }
  return fields
}

function* operationOf(
  { op, key, keyspace: named, ...members }: z.infer<typeof operation>,
  keyspace: string,
  reader: NotationReader,
): Sliced<wire.Operation.$Properties> {
  const target = { keyspace: named ?? keyspace, key: keyOfJson(key) }
  return { [OPERATIONS[op].request]: { ...target, ...(yield* fieldsOf(members, reader, op)) } }
}

function* compareOf(
  given: z.infer<typeof condition>,
  keyspace: string,
  reader: NotationReader,
): Sliced<wire.Compare.$Properties> {
  return {
    keyspace: given.keyspace ?? keyspace,
    key: keyOfJson(given.key),
    relation: RELATIONS[given.is ?? '='],
    exists: given.exists ?? null,
    timestamp: given.timestamp ?? null,
    value: given.value === undefined ? null : yield* reader.value(given.value.text),
  }
}

/** @throws RingKvError, whose message names the place of the problem */
export function* transactionOf(
  given: z.infer<typeof transactionBody>,
  keyspace: string,
  reader: NotationReader,
): Sliced<wire.TransactRequest.$Properties> {
  function* all<Item, Converted>(
    name: string,
    items: readonly Item[] | undefined,
    convert: (item: Item, keyspace: string, reader: NotationReader) => Sliced<Converted>,
  ): Sliced<Converted[]> {
    const converted: Converted[] = []
    try {
      for (const item of items ?? []) converted.push(yield* convert(item, keyspace, reader))
    } catch (error) {
      if (!(error instanceof RingKvError)) throw error
      throw new RingKvError(error.code, `${name}[${converted.length}]: ${error.message}`)
    }
    return converted
  }
  return {
    compare: yield* all('if', given.if, compareOf),
    then: yield* all('then', given.then, operationOf),
    otherwise: yield* all('else', given.else, operationOf),
    reserve: given.lock === true,
    returnContexts: given.contexts === true,
    actor: given.actor ?? '',
  }
}

/** Many JSON encoders sort the members of an object, which puts `*` first. */
function rulesOf(merge: Readonly<Record<string, string>>): wire.MergeRule.$Properties[] {
  const pairs = Object.entries(merge)
  // Enforces the limits first, because ordering takes quadratic time.
  parseRules(pairs)
  return specificFirst(pairs.map(([path, rule]) => ({ path, rule })))
}
