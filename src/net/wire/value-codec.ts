/**
 * Wire encoding of values. Byte strings are passed as views in both directions. That is safe
 * because a request's value is encoded into a command within the same event loop turn, and a
 * response's value is never modified.
 */
import { invalid } from '../../base/errors.ts'
import { parseJson } from '../../versions/json/canonicalize.ts'
import { fromUtf8 } from '../../versions/json/text.ts'
import { heldChunks, listOf, type Elements } from '../../versions/types/list-chunks.ts'
import type { Scalar, Value } from '../../versions/value.ts'
import type { wire } from './protobuf.ts'
import { kindOf } from './oneof.ts'
import { encodeScalar, ScalarRun } from './scalar-run.ts'

/**
 * @throws RingKvError INVALID_ARGUMENT for an absent value or a kind that this server does not know
 */
export function decodeValue(value: wire.Value.$Properties | null | undefined): Value {
  const kind = value?.kind ?? kindOf(value)
  switch (kind) {
    case 'int':
      return { type: kind, value: value!.int! }
    case 'string':
      return { type: kind, value: value!.string! }
    case 'bytes':
      return { type: kind, value: value!.bytes! }
    case 'list':
      return listOf(decodeScalars(value!.list!.elements))
    case 'json':
      return parseJson(value!.json!)
    default:
      kind satisfies undefined
      throw invalid('a value is missing, or of a type that this server does not know')
  }
}

/** @throws RingKvError INVALID_ARGUMENT */
export function decodeScalars(
  elements: readonly wire.Scalar.$Properties[] | null | undefined,
): Elements {
  if (elements?.[0] instanceof ScalarRun) return elements[0].chunks
  return (elements ?? []).map(decodeValue) as Scalar[]
}

export function encodeValue(value: Value): wire.Value.$Properties {
  if (value.type === 'json') return { json: fromUtf8(value.value) }
  if (value.type !== 'list') return encodeScalar(value)
  const chunks = heldChunks(value)
  return { list: { elements: chunks ? [new ScalarRun(chunks)] : value.value.map(encodeScalar) } }
}
