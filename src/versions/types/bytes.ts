/**
 * The `bytes` value type. A byte string is often a view of the request, log entry or buffer pool
 * that it was read from, and then retains all of that memory.
 */
import { retainsLittle } from '../../base/gather-list.ts'
import { compareBytes } from '../../base/small-buffers.ts'
import { merged, unmergeable } from '../merge-result.ts'
import type { BytesValue } from '../value.ts'
import { taggedBytes } from './encoding.ts'
import type { Type } from './type.ts'

export const TAG_BYTES = 3

export const BYTES: Type<BytesValue> = {
  noun: 'bytes',

  tags: [TAG_BYTES],
  write(writer, { value }) {
    writer.u8(TAG_BYTES).immutableBytes(value)
  },
  read(reader) {
    return { type: 'bytes', value: reader.bytes() }
  },
  encodedBytes({ value }) {
    return taggedBytes(value.length)
  },
  isWellFormed() {
    return true
  },
  withOwnBytes(whole) {
    const { value } = whole
    if (retainsLittle(value)) return whole
    const own = Buffer.allocUnsafeSlow(value.length)
    own.set(value)
    return { type: 'bytes', value: own }
  },

  isEqual(a, b) {
    return compareBytes(a.value, b.value) === 0
  },
  order(a, b) {
    return compareBytes(a.value, b.value)
  },

  edit() {
    return undefined
  },
  agreesWhenEqual: true,
  merge(base, theirs, mine) {
    if (BYTES.isEqual(base, theirs)) return merged(mine)
    return BYTES.isEqual(base, mine) ? merged(theirs) : unmergeable('INCOMPATIBLE')
  },

  describe({ value }, maxBytes, isWhole) {
    const shown = Buffer.from(value.subarray(0, Math.ceil(maxBytes / 2))).toString('hex')
    if (!isWhole) return `0x${shown}…`
    const isCut = shown.length < value.length * 2
    return isCut ? `0x${shown}… (${value.length} bytes total)` : `0x${shown}`
  },
  describeChange() {
    return []
  },
  parts: undefined,
  /** Copies the prefix, so that it does not retain the whole value. */
  truncate({ value }, maxBytes) {
    return { type: 'bytes', value: Buffer.from(value.subarray(0, maxBytes)) }
  },
}
