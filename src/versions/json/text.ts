/**
 * The canonical text of a JSON document: no whitespace, minimal escapes, one form per number, and
 * members sorted by the bytes of their names. Equal documents therefore have equal bytes.
 *
 * Like a key, the text is held as UTF-8 with one character per byte. Its length is then its size,
 * and `<` compares bytes. Member names and pointers in this directory are held in the same way.
 */
import { quoted } from '../../base/printable.ts'
import { truncated } from '../../base/text.ts'
import { INT_MAX, INT_MIN } from '../value.ts'

/** Maximum number of nested objects and arrays. */
export const DEPTH_MAX = 64

export const QUOTE = 0x22
export const COMMA = 0x2c
export const COLON = 0x3a
export const BACKSLASH = 0x5c
export const OPEN_ARRAY = 0x5b
export const CLOSE_ARRAY = 0x5d
export const OPEN_OBJECT = 0x7b
export const CLOSE_OBJECT = 0x7d

const INTEGER = /^-?\d+$/
/** Maximum number of characters of a pointer that a message quotes. */
const POINTER_SHOWN_MAX = 80

/** The UTF-8 bytes of well-formed text, one character per byte. */
export function toUtf8(text: string): string {
  return isAscii(text) ? text : Buffer.from(text, 'utf8').toString('latin1')
}

/** The inverse of `toUtf8`. */
export function fromUtf8(bytes: string): string {
  return isAscii(bytes) ? bytes : Buffer.from(bytes, 'latin1').toString('utf8')
}

function isAscii(text: string): boolean {
  return Buffer.byteLength(text, 'utf8') === text.length
}

/** The canonical text of a finite double. Only integer literals are written with many digits. */
export function numberText(number: number): string {
  const isLarge = Math.abs(number) > Number.MAX_SAFE_INTEGER
  return isLarge ? number.toExponential() : String(number)
}

/** The value of canonical text that is an integer literal; undefined for any other. */
export function integerOf(text: string): bigint | undefined {
  return INTEGER.test(text) ? BigInt(text) : undefined
}

/** A string, which is skipped, or a double that may equal a 64-bit integer. */
const STRING_OR_LARGE_DOUBLE = /"[^"\\]*(?:\\.[^"\\]*)*"|(\d)(?:\.(\d+))?e\+(1[5-8])(?!\d)/g

/** False if no other text has the same `withoutExponents`. */
export function mayHaveEquivalent(text: string): boolean {
  return /\d{16}|e\+1[5-8]/.test(text)
}

/**
 * The form in which to compare values. From 2^53 to 2^63 a number has two canonical texts, those of
 * a double and of an integer, and a client's JSON library may turn one into the other.
 */
export function withoutExponents(text: string): string {
  if (!text.includes('e+1')) return text
  return text.replace(
    STRING_OR_LARGE_DOUBLE,
    (all, whole?: string, fraction?: string, exponent?: string) =>
      whole === undefined ? all : whole + (fraction ?? '').padEnd(Number(exponent), '0'),
  )
}

export function fitsInt64(integer: bigint): boolean {
  return integer >= INT_MIN && integer <= INT_MAX
}

/** The content of a canonical string. */
export function stringOf(text: string): string {
  return text.includes('\\') ? (JSON.parse(text) as string) : text.slice(1, -1)
}

export function memberText(name: string, value: string): string {
  return `${JSON.stringify(name)}:${value}`
}

/** The canonical text of an object, given its members' text in the order of their names. */
export function objectText(members: readonly string[]): string {
  return `{${members.join(',')}}`
}

export function arrayText(elements: readonly string[]): string {
  return `[${elements.join(',')}]`
}

/** The offset after the string that starts at `start`. */
export function endOfString(text: string, start: number): number {
  for (let end = text.indexOf('"', start + 1); end >= 0; end = text.indexOf('"', end + 1)) {
    let before = end - 1
    while (text.charCodeAt(before) === BACKSLASH) before--
    if ((end - before) % 2 === 1) return end + 1
  }
  return text.length
}

/** The offset after the string, number or literal that starts at `start`. */
export function endOfScalar(text: string, start: number): number {
  if (text.charCodeAt(start) === QUOTE) return endOfString(text, start)
  let end = start + 1
  for (; end < text.length; end++) {
    const code = text.charCodeAt(end)
    if (code === COMMA || code === CLOSE_ARRAY || code === CLOSE_OBJECT) break
  }
  return end
}

/** The JSON Pointer (RFC 6901) of a path of member names and array indexes. */
export function pointerOf(path: readonly (string | number)[]): string {
  return path.map((step) => `/${String(step).replaceAll('~', '~0').replaceAll('/', '~1')}`).join('')
}

/** The path of a JSON Pointer; undefined if the text is not one. */
export function pathOf(pointer: string): string[] | undefined {
  if (pointer === '') return []
  if (!pointer.startsWith('/') || /~(?![01])/.test(pointer)) return undefined
  const steps = pointer.slice(1).split('/')
  return steps.map((step) => step.replaceAll('~1', '/').replaceAll('~0', '~'))
}

/** A pointer, as ordinary text, for a message. Abort records store it, so it must not change. */
export function describePointer(pointer: string): string {
  return pointer === '' ? 'the root' : quoted(truncated(pointer, POINTER_SHOWN_MAX))
}

/** As `describePointer`, for a path whose names are UTF-8 bytes. */
export function describePath(path: readonly (string | number)[]): string {
  return describePointer(fromUtf8(pointerOf(path)))
}
