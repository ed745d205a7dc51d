/** Converts the operations and conditions of a JSON request to those of the gateway. */
import type { z } from 'zod'
import { RingKvError } from '../../base/errors.ts'
import type { Sliced } from '../../base/sliced.ts'
import { wire } from '../../net/wire/protobuf.ts'
import { encodePolicy } from '../../net/wire/write-codec.ts'
import { bytesOfBase64, keyOfJson, type NotationReader } from './notation.ts'
import type { condition, mergeBody, operation, transactionBody } from './request-schemas.ts'

type Operation = z.infer<typeof operation>
type Merge = z.infer<typeof mergeBody>
type Overwrite = Pick<Extract<Operation, { op: 'delete' }>, 'context' | 'onConflict'>

const { Relation } = wire.Compare
const RELATIONS = {
  '=': Relation.RELATION_EQUAL,
  '!=': Relation.RELATION_NOT_EQUAL,
  '<': Relation.RELATION_LESS,
  '>': Relation.RELATION_GREATER,
}
const LIST_EDITS = { append: 'listAppend', prepend: 'listPrepend', remove: 'listRemove' } as const

export function microsOf(ttlMs = 0): number {
  return ttlMs * 1000
}

function overwriteOf({ context, onConflict }: Overwrite): wire.DeleteRequest.$Properties {
  return {
    context: context === undefined ? null : bytesOfBase64(context, 'context'),
    onConflict: onConflict === undefined ? null : encodePolicy(onConflict),
  }
}

/** The fields of a put, except for its key. */
export function* putOf(
  put: Overwrite & Omit<Merge, 'context'>,
  reader: NotationReader,
): Sliced<wire.PutRequest.$Properties> {
  return {
    ...overwriteOf(put),
    value: yield* reader.value(put.value),
    merge: Object.entries(put.merge ?? {}).map(([path, rule]) => ({ path, rule })),
    ttlMicros: microsOf(put.ttlMs),
  }
}

function* operationOf(
  given: Operation,
  keyspace: string,
  reader: NotationReader,
): Sliced<wire.Operation.$Properties> {
  const target = { keyspace: given.keyspace ?? keyspace, key: keyOfJson(given.key) }
  switch (given.op) {
    case 'get':
      return { get: target }
    case 'put':
      return {
        put: { ...target, ...(yield* putOf(given, reader)), ifAbsent: given.ifAbsent === true },
      }
    case 'delete':
      return { delete: { ...target, ...overwriteOf(given) } }
    case 'increment':
      return {
        increment: {
          ...target,
          by: yield* reader.integer(given.by),
          ttlMicros: microsOf(given.ttlMs),
        },
      }
    case 'append':
    case 'prepend':
    case 'remove': {
      const elements = yield* reader.list(given.elements)
      return {
        [LIST_EDITS[given.op]]: { ...target, elements, omitValue: given.omitValue === true },
      }
    }
    case 'pop':
      return { listPop: { ...target, count: given.count ?? 1, back: given.from === 'back' } }
    case 'length':
      return { listLength: target }
    case 'range':
      return { listRange: { ...target, start: given.start ?? 0, end: given.end ?? null } }
    case 'patch':
    case 'mergePatch': {
      const text = yield* reader.patch(given.patch)
      const patch = given.op === 'patch' ? { jsonPatch: text } : { mergePatch: text }
      return { patch: { ...target, ...patch, omitValue: given.omitValue === true } }
    }
  }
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
    value: given.value === undefined ? null : yield* reader.value(given.value),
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
