/**
 * Extracts the fields of an index from a stored value. It works on the canonical text, which it
 * reads only as far as the wanted members, and it accepts every value.
 */
import {
  CLOSE_ARRAY,
  CLOSE_OBJECT,
  endOfScalar,
  endOfString,
  OPEN_ARRAY,
  OPEN_OBJECT,
  pathOf,
  QUOTE,
  stringOf,
  toUtf8,
} from '../json/text.ts'

export const WILDCARD = '*'
const MISSING = 'null'

/** The member names and array indexes that lead to a field, as UTF-8. */
export type FieldPath = readonly string[]

/** A pointer that is not valid selects the whole document. Definitions have none. */
export function pathsOf(pointers: readonly string[]): FieldPath[] {
  return pointers.map((pointer) => pathOf(toUtf8(pointer)) ?? [])
}

/**
 * Passes the text of each value at `path` to `test`, until that returns true. There is at least
 * one: what is missing is null, and so is a `*` that matches nothing. For `*`, a scalar is
 * like an array with that one element.
 */
export function someValueAt(
  document: string,
  path: FieldPath,
  test: (text: string) => boolean,
): boolean {
  const visit = (start: number, depth: number): boolean => {
    if (depth === path.length) return test(document.slice(start, endOfValue(document, start)))
    const step = path[depth]!
    const isObject = document.charCodeAt(start) === OPEN_OBJECT
    if (step === WILDCARD && !isOpening(document.charCodeAt(start))) return visit(start, depth + 1)
    if (!hasChildren(document, start)) return test(MISSING)
    for (let at = start + 1, index = 0; at < document.length; index++) {
      const valueStart = isObject ? endOfString(document, at) + 1 : at
      if (step === WILDCARD) {
        if (visit(valueStart, depth + 1)) return true
      } else {
        const name = isObject ? stringOf(document.slice(at, valueStart - 1)) : String(index)
        if (name === step) return visit(valueStart, depth + 1)
        // Members are sorted by name.
        if (isObject && name > step) break
      }
      at = endOfValue(document, valueStart)
      if (isClosing(document.charCodeAt(at++))) break
    }
    return step !== WILDCARD && test(MISSING)
  }
  return visit(0, 0)
}

function hasChildren(text: string, start: number): boolean {
  return isOpening(text.charCodeAt(start)) && !isClosing(text.charCodeAt(start + 1))
}

/** The offset after the value that starts at `start`. */
export function endOfValue(text: string, start: number): number {
  if (!isOpening(text.charCodeAt(start))) return endOfScalar(text, start)
  let at = start + 1
  for (let depth = 1; depth > 0 && at < text.length; at++) {
    const code = text.charCodeAt(at)
    if (code === QUOTE) at = endOfString(text, at) - 1
    else if (isOpening(code)) depth++
    else if (isClosing(code)) depth--
  }
  return at
}

function isOpening(code: number): boolean {
  return code === OPEN_OBJECT || code === OPEN_ARRAY
}

function isClosing(code: number): boolean {
  return code === CLOSE_OBJECT || code === CLOSE_ARRAY
}
