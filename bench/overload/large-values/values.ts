/** Large values of each type, in three versions that merge if the type allows. */
import { createHash } from 'node:crypto'
import type { AnyValueInput } from '../../../src/client/wire/values.ts'
import type { Value } from '../../../src/versions/value.ts'

/** An integer cannot be large. */
export type LargeType = Exclude<Value['type'], 'int'>

/** `theirs` differs from `base` at its start, and `mine` at its end. */
export type Side = 'base' | 'theirs' | 'mine'

/** Encoded sizes of a list element, a line and a member, in bytes. */
const ELEMENT_BYTES = 20
const LINE_BYTES = 50
const MEMBER_BYTES = 100

function textOf(serial: number, length: number): string {
  return createHash('sha512').update(String(serial)).digest('base64url').slice(0, length)
}

/** The element of a list at this index. */
export function elementAt(index: number): string {
  return textOf(index, ELEMENT_BYTES - 2)
}

function changed(side: Side, count: number, partAt: (index: number) => string): string[] {
  const parts = Array.from({ length: Math.floor(count) }, (_, index) => partAt(index))
  if (side !== 'base') parts[side === 'theirs' ? 0 : parts.length - 1] = side
  return parts
}

function linesOf(bytes: number, side: Side): string {
  return changed(side, bytes / LINE_BYTES, (index) => textOf(index, LINE_BYTES - 1)).join('\n')
}

const BUILDERS: Record<LargeType, (bytes: number, side: Side) => AnyValueInput> = {
  string: linesOf,
  bytes: (bytes, side) => Buffer.from(linesOf(bytes, side)),
  list(bytes, side) {
    const elements = changed(side, bytes / ELEMENT_BYTES, elementAt)
    // A removal merges however often it is sent, whereas a second replacement would conflict.
    return side === 'mine' ? elements.slice(0, -1) : elements
  },
  json(bytes, side) {
    const texts = changed(side, bytes / MEMBER_BYTES, (index) => textOf(index, MEMBER_BYTES - 14))
    const members = texts.map(
      (text, index) => [`m${String(index).padStart(7, '0')}`, text] as const,
    )
    return { rank: 0, members: Object.fromEntries(members) }
  },
}

export const LARGE_TYPES = Object.keys(BUILDERS) as LargeType[]

const built = new Map<string, AnyValueInput>()

export function largeValue(type: LargeType, bytes: number, side: Side): AnyValueInput {
  const id = `${type} ${bytes} ${side}`
  if (!built.has(id)) built.set(id, BUILDERS[type](bytes, side))
  return built.get(id)!
}
