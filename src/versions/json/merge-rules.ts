/**
 * The merge rules that need no recursion. Each takes the values that both sides have changed, and
 * returns the canonical text of the result, or undefined if a value has the wrong type.
 */
import { parseInstant } from '../../base/instant.ts'
import type { ArraySides } from './array-sides.ts'
import type { JsonNode } from './node.ts'
import { arrayText, fitsInt64, fromUtf8, integerOf, stringOf } from './text.ts'

/** The sum of both changes is outside the 64-bit range. */
export const OVERFLOW = Symbol('overflow')

const TIME_OF_DAY = /^\d\d:\d\d/

/** Flags for the sides that hold an element. */
const IN_BASE = 1
const IN_THEIRS = 2
const IN_MINE = 4

export function addCounters(
  base: JsonNode | undefined,
  theirs: JsonNode,
  mine: JsonNode,
): string | typeof OVERFLOW | undefined {
  const [start, their, my] = [base?.text ?? '0', theirs.text, mine.text].map(integerOf)
  if (start === undefined || their === undefined || my === undefined) return undefined
  const sum = their + my - start
  return fitsInt64(sum) ? sum.toString() : OVERFLOW
}

/** The rule `max`: the later of two times, or else the greater string or number. */
export function greaterOf(a: JsonNode, b: JsonNode): string | undefined {
  if (a.isString && b.isString) {
    const later = timeBetween(fromUtf8(stringOf(a.text)), fromUtf8(stringOf(b.text)))
    if (later !== 0n) return later > 0n ? a.text : b.text
  }
  return greaterStringOrNumber(a, b)
}

export function greaterStringOrNumber(a: JsonNode, b: JsonNode): string | undefined {
  if (a.isString && b.isString) return stringOf(a.text) > stringOf(b.text) ? a.text : b.text
  if (!a.isNumber || !b.isNumber) return undefined
  const [first, second] = [integerOf(a.text) ?? Number(a.text), integerOf(b.text) ?? Number(b.text)]
  // A large integer can equal a double. The text then decides, so that the sides can be swapped.
  return first > second || (!(first < second) && a.text > b.text) ? a.text : b.text
}

/** Nanoseconds by which `a` is later than `b`; 0 unless both are instants, or both times of day. */
function timeBetween(a: string, b: string): bigint {
  const day = TIME_OF_DAY.test(a) && TIME_OF_DAY.test(b) ? '2000-01-01T' : ''
  const [first, second] = [parseInstant(day + a), parseInstant(day + b)]
  return first === undefined || second === undefined ? 0n : first - second
}

/** The elements that both sides kept or either added, distinct and sorted by text. */
export function mergeSets(arrays: ArraySides): string {
  const { numbers, firsts } = arrays
  const sidesOf = new Uint8Array(firsts.length)
  const [base, theirs, mine] = arrays.divide(numbers)
  for (const number of base) sidesOf[number]! |= IN_BASE
  for (const number of theirs) sidesOf[number]! |= IN_THEIRS
  for (const number of mine) sidesOf[number]! |= IN_MINE
  const kept = firsts.filter((_, number) => {
    const sides = sidesOf[number]!
    return (sides & IN_BASE) === 0 || sides === (IN_BASE | IN_THEIRS | IN_MINE)
  })
  return arrayText(kept.map((start) => arrays.text({ start, end: start + 1 })).sort())
}
