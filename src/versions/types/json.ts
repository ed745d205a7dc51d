/**
 * The `json` value type: any JSON value, held as canonical text (../json/text.ts). Reads and
 * comparisons parse nothing. A merge combines changes of different fields.
 */
import { isCanonical } from '../json/canonicalize.ts'
import { describeJson, describeJsonChange } from '../json/describe.ts'
import { mergeDocuments } from '../json/merge.ts'
import { applyMergePatch } from '../json/merge-patch.ts'
import { applyPatch } from '../json/patch.ts'
import { truncateJson } from '../json/truncate.ts'
import type { JsonValue } from '../value.ts'
import { taggedBytes } from './encoding.ts'
import type { Type } from './type.ts'

export const TAG_JSON = 5

const EMPTY_ROOTS = ['{}', '[]'].map((value): JsonValue => ({ type: 'json', value }))

export const JSON_DOCUMENT: Type<JsonValue> = {
  noun: 'a JSON document',

  tags: [TAG_JSON],
  write(writer, { value }) {
    writer.u8(TAG_JSON).latin1(value)
  },
  read(reader) {
    return { type: 'json', value: reader.latin1() }
  },
  encodedBytes({ value }) {
    return taggedBytes(value.length)
  },
  isWellFormed({ value }) {
    return isCanonical(value)
  },
  withOwnBytes(value) {
    return value
  },

  isEqual(a, b) {
    return a.value === b.value
  },
  order: undefined,

  edit({ value }, edit, valueByteLimit, { comparesNumbers }) {
    const bytesMax = textBytesWithin(valueByteLimit)
    if (edit.op === 'patch') return applyPatch(value, edit.steps, bytesMax, comparesNumbers)
    return edit.op === 'mergePatch' ? applyMergePatch(value, edit.patch.value, bytesMax) : undefined
  },
  agreesWhenEqual: false,
  emptyBase(theirs, mine) {
    return EMPTY_ROOTS.find(
      ({ value }) => theirs.value[0] === value[0] && mine.value[0] === value[0],
    )
  },
  merge: mergeDocuments,

  describe({ value }, maxBytes, isWhole) {
    return describeJson(value, maxBytes, isWhole)
  },
  describeChange(base, side) {
    return describeJsonChange(base.value, side.value)
  },
  parts: undefined,
  truncate({ value }, maxBytes) {
    return { type: 'json', value: truncateJson(value, textBytesWithin(maxBytes)) }
  },
}

/** The size of the longest text whose encoding has at most `encodedBytes` bytes. */
export function textBytesWithin(encodedBytes: number): number {
  if (encodedBytes === Infinity) return Infinity
  let bytes = encodedBytes
  while (bytes > 0 && taggedBytes(bytes) > encodedBytes) bytes--
  return bytes
}
