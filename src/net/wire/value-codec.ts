/**
 * Wire encoding of values. Byte strings are passed as views in both directions. That is safe
 * because a request's value is encoded into a command within the same event loop turn, and a
 * response's value is never modified.
 */
import { unreachable } from '../../base/assert.ts'
import { invalid } from '../../base/errors.ts'
import { parseJson } from '../../versions/json/canonicalize.ts'
import { fromUtf8 } from '../../versions/json/text.ts'
import type { Scalar, Value } from '../../versions/value.ts'
import type { wire } from './protobuf.ts'
import { kindOf } from './oneof.ts'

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
      return { type: kind, value: decodeScalars(value!.list!.elements) }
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
): Scalar[] {
  return (elements ?? []).map(decodeValue) as Scalar[]
}

export function encodeValue(value: Value): wire.Value.$Properties {
  if (value.type === 'json') return { json: fromUtf8(value.value) }
  return value.type === 'list'
    ? { list: { elements: value.value.map(encodeScalar) } }
    : encodeScalar(value)
}

function encodeScalar(scalar: Scalar): wire.Scalar.$Properties {
  switch (scalar.type) {
    case 'int':
      return { int: scalar.value }
    case 'string':
      return { string: scalar.value }
    case 'bytes':
      return { bytes: scalar.value }
    default:
      return unreachable(scalar)
  }
}
