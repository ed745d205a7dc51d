/**
 * The index rows and positions of release 0.10.0, which a node keeps through an upgrade. They must
 * stay exactly as that release computes them, including its faults: negative numbers lose bits,
 * arrays sort as text, and `*` takes a single value for null.
 */
import { escapeKey } from '../../base/escape-key.ts'
import { someValueAt, type FieldPath } from './document-fields.ts'
import {
  encodeField,
  endOfEncoding,
  REMAINDER_BIAS,
  remainderOf,
  SORTED_BYTES,
  TAG,
} from './field-values.ts'
import { OVERFLOW } from './overflow-rows.ts'

/** A document with more rows than this has one overflow row, without hashes. */
const ROWS_MAX = 1000
const ZERO = encodeField('0')
const NO_REMAINDER = ZERO.slice(-2)

export function encodeLegacyField(text: string): string {
  if (isContainer(text)) return TAG.array + escapeKey(text.slice(0, SORTED_BYTES))
  const encoded = encodeField(text, null, SORTED_BYTES)
  if (isShared(encoded)) return encoded
  const bytes = Buffer.from(encoded, 'latin1')
  if (encoded < ZERO) for (let at = 1; at <= 8; at++) bytes[at] = bytes[at]! & 0x7f
  bytes.writeUInt16BE(REMAINDER_BIAS + remainderOf(text), 9)
  return bytes.toString('latin1')
}

/** The first bytes of the value's encoding if only they are in the right order, else undefined. */
export function orderedPartOf(text: string): string | undefined {
  if (isContainer(text)) return TAG.array
  return text.startsWith('-') ? encodeLegacyField(text).slice(0, 2) : undefined
}

export function legacyRowsOf(paths: readonly FieldPath[], document: string): readonly string[] {
  let rows = ['']
  for (const path of paths) {
    const distinct = new Set<string>()
    const overflows = (text: string): boolean =>
      distinct.add(encodeLegacyField(text)).size * rows.length > ROWS_MAX
    if (someValueAt(document, path, overflows, true)) return [OVERFLOW]
    rows = rows.flatMap((row) => [...distinct].map((field) => row + field))
  }
  return rows
}

/**
 * Whether `bytes` start with `count` values that both formats encode alike. The same documents
 * precede such values in both.
 */
export function startsWithShared(bytes: string, count: number): boolean {
  if (count === 0) return true
  const end = endOfEncoding(bytes, 0)
  if (end === Infinity || !isShared(bytes.slice(0, end))) return false
  return startsWithShared(bytes.slice(end), count - 1)
}

function isShared(encoded: string): boolean {
  if (!encoded.startsWith(TAG.number)) return encoded < TAG.array
  return encoded >= ZERO && encoded.endsWith(NO_REMAINDER)
}

function isContainer(text: string): boolean {
  return text.startsWith('[') || text.startsWith('{')
}
