/** The parts that all value encodings share: a tag byte, and lengths as varints. */
import { assert } from '../../base/assert.ts'
import { MalformedBytes, varintBytes, type ByteReader } from '../../base/bytes.ts'
import type { Value } from '../value.ts'
import type { Type } from './type.ts'

/** Builds a lookup array from tag to type. */
export function byTag<V extends Value>(types: readonly Type<V>[]): readonly Type<V>[] {
  const all: Type<V>[] = []
  for (const type of types) {
    for (const tag of type.tags) {
      assert(all[tag] === undefined, () => `two value types have the tag ${tag}`)
      all[tag] = type
    }
  }
  return all
}

/**
 * Reads a value of one of `types`, an array built by `byTag`.
 * @throws MalformedBytes if the bytes are not such a value
 */
export function readTagged<V extends Value>(types: readonly Type<V>[], reader: ByteReader): V {
  const tag = reader.u8()
  const type = types[tag]
  if (type === undefined) {
    throw new MalformedBytes(`unknown value tag ${tag} at offset ${reader.offset - 1}`)
  }
  return type.read(reader, tag)
}

/** Encoded size of a tag, a varint length and `length` bytes. */
export function taggedBytes(length: number): number {
  return 1 + varintBytes(length) + length
}
