/** The scalar value types, which are the types that a list element can have. */
import { ByteReader, MalformedBytes } from '../../base/bytes.ts'
import type { Scalar } from '../value.ts'
import { BYTES } from './bytes.ts'
import { byTag } from './encoding.ts'
import { INT, INT_BYTES, TAG_INT } from './int.ts'
import { STRING } from './string.ts'
import type { Type } from './type.ts'

export const SCALARS = { int: INT, string: STRING, bytes: BYTES } satisfies {
  readonly [Name in Scalar['type']]: Type<Extract<Scalar, { type: Name }>>
}

/** The scalar types indexed by tag, for `readTagged`. */
export const SCALARS_BY_TAG = byTag(Object.values(SCALARS) as Type<Scalar>[])

/** The type of `scalar`. Pass only values of that type to its functions. */
export function typeOfScalar(scalar: Scalar): Type<Scalar> {
  return SCALARS[scalar.type] as Type<Scalar>
}

/**
 * The offset after the scalar at `start`. Every type but `int` has a length prefix.
 * @throws MalformedBytes
 */
export function checkedEndOfScalar(bytes: Buffer, start: number): number {
  const tag = bytes[start]
  if (tag === undefined || SCALARS_BY_TAG[tag] === undefined) {
    throw new MalformedBytes(`unknown value tag ${tag} at offset ${start} of a list`)
  }
  const first = bytes[start + 1] ?? 0
  const end = tag === TAG_INT ? start + 1 + INT_BYTES : start + 2 + first
  if (end <= bytes.length && (tag === TAG_INT || first < 0x80)) return end
  const reader = new ByteReader(bytes, start + 1)
  reader.skip(tag === TAG_INT ? INT_BYTES : reader.varint())
  return reader.offset
}

/** The offset after the scalar at `start`, in bytes that `checkedEndOfScalar` has accepted. */
export function endOfScalar(bytes: Buffer, start: number): number {
  if (bytes[start] === TAG_INT) return start + 1 + INT_BYTES
  let length = 0
  for (let at = start + 1, shift = 0; at < bytes.length; shift += 7) {
    const byte = bytes[at++]!
    length |= (byte & 0x7f) << shift
    if (byte < 0x80) return at + length
  }
  throw new MalformedBytes(`no scalar at offset ${start}`)
}

export function scalarsEqual(a: Scalar, b: Scalar): boolean {
  return a === b || (a.type === b.type && typeOfScalar(a).isEqual(a, b))
}
