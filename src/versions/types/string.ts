/**
 * The `string` value type, encoded as UTF-8. ASCII has its own tag, because it decodes several
 * times faster and nearly all text in a key-value store is ASCII.
 */
import { quoted } from '../../base/printable.ts'
import { compareBytes } from '../../base/small-buffers.ts'
import { describeSequenceChange } from '../describe-change.ts'
import { merged, unmergeable } from '../merge-result.ts'
import { mergeTexts } from '../merge-text.ts'
import type { StringValue } from '../value.ts'
import { taggedBytes } from './encoding.ts'
import type { Type } from './type.ts'

export const TAG_ASCII = 1
export const TAG_UTF8 = 2

export const STRING: Type<StringValue> = {
  noun: 'a string',

  tags: [TAG_ASCII, TAG_UTF8],
  write(writer, { value }) {
    if (Buffer.byteLength(value, 'utf8') === value.length) writer.u8(TAG_ASCII).latin1(value)
    else writer.u8(TAG_UTF8).utf8(value)
  },
  read(reader, tag) {
    return { type: 'string', value: tag === TAG_ASCII ? reader.latin1() : reader.utf8() }
  },
  encodedBytes({ value }) {
    return taggedBytes(Buffer.byteLength(value, 'utf8'))
  },
  isWellFormed({ value }) {
    return value.isWellFormed()
  },
  withOwnBytes(value) {
    return value
  },

  isEqual(a, b) {
    return a.value === b.value
  },
  /** Compares the UTF-8 bytes, which sort in code point order. */
  order(a, b) {
    return compareBytes(Buffer.from(a.value, 'utf8'), Buffer.from(b.value, 'utf8'))
  },

  edit() {
    return undefined
  },
  agreesWhenEqual: true,
  merge(base, theirs, mine, { text, evaluation }) {
    if (base.value === theirs.value) return merged(mine)
    if (base.value === mine.value) return merged(theirs)
    return text
      ? mergeTexts(base.value, theirs.value, mine.value, evaluation)
      : unmergeable('INCOMPATIBLE')
  },

  describe({ value }, maxBytes, isWhole) {
    return describeText(value, maxBytes, isWhole)
  },
  /** Describes the changed lines. Single-line texts are already shown in full and need no diff. */
  describeChange(base, side) {
    if (!base.value.includes('\n') || !side.value.includes('\n')) return []
    return describeSequenceChange(
      base.value.split('\n'),
      side.value.split('\n'),
      (interner, line) => interner.text(line),
      (line, maxBytes) => describeText(line, maxBytes, true),
    )
  },
  parts: {
    noun: 'line',
    describe({ value }, start, end, maxBytes) {
      const lines = value.split('\n').slice(start, end)
      return lines.map((line) => describeText(line, maxBytes, true))
    },
  },
  /** Keeps as many whole characters as fit in UTF-8. */
  truncate({ value }, maxBytes) {
    const bytes = Buffer.from(value.slice(0, maxBytes), 'utf8')
    let end = Math.min(bytes.length, maxBytes)
    // Do not cut inside a character: its continuation bytes look like 10xxxxxx.
    while (end > 0 && end < bytes.length && (bytes[end]! & 0xc0) === 0x80) end--
    return { type: 'string', value: bytes.toString('utf8', 0, end) }
  },
}

function describeText(text: string, maxBytes: number, isWhole: boolean): string {
  let shown = ''
  let used = 0
  for (const character of text) {
    const safe = quoted(character).slice(1, -1)
    used += Buffer.byteLength(safe, 'utf8')
    if (used > maxBytes) {
      return `"${shown}…"${isWhole ? ` (${Buffer.byteLength(text, 'utf8')} bytes total)` : ''}`
    }
    shown += safe
  }
  return `"${shown}${isWhole ? '' : '…'}"`
}
