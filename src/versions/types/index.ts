/**
 * The table of value types and their encodings:
 *
 * | tag | type | payload |
 * | --- | --- | --- |
 * | 0 | int | 8 bytes, big-endian two's complement |
 * | 1 | string, ASCII only | varint length, characters |
 * | 2 | string, other | varint length, UTF-8 |
 * | 3 | bytes | varint length, bytes |
 * | 4 | list | varint count, elements (tags 0–3) |
 * | 5 | json | varint length, canonical UTF-8 text |
 *
 * A new type needs a file in this directory, an entry in this table and in `Value` (value.ts), and
 * a case wherever values are converted for clients. See docs/CONTRIBUTING.md.
 */
import type { Value } from '../value.ts'
import { byTag } from './encoding.ts'
import { JSON_DOCUMENT } from './json.ts'
import { LIST } from './list.ts'
import { SCALARS } from './scalars.ts'
import type { Type } from './type.ts'

const TYPES: { readonly [Name in Value['type']]: Type<Extract<Value, { type: Name }>> } = {
  ...SCALARS,
  list: LIST,
  json: JSON_DOCUMENT,
}

/** The types indexed by tag, for `readTagged`. */
export const TYPES_BY_TAG = byTag(Object.values(TYPES) as Type<Value>[])

/** The type of `value`. Pass only values of that type to its functions. */
export function typeOf(value: Value): Type<Value> {
  return TYPES[value.type] as Type<Value>
}
