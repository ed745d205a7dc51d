/**
 * The `int` value type, a signed 64-bit integer. A merge adds up concurrent changes, so it can
 * serve as a counter.
 *
 * The overflow message is stored in abort records and must not change (see txn/stored-messages.ts).
 */
import { fitsInt64 } from '../json/text.ts'
import { merged, unmergeable } from '../merge-result.ts'
import type { IntValue } from '../value.ts'
import type { Type } from './type.ts'

export const TAG_INT = 0
export const INT_BYTES = 8

export const INT: Type<IntValue> = {
  noun: 'an int',

  tags: [TAG_INT],
  write(writer, { value }) {
    writer.u8(TAG_INT).i64(value)
  },
  read(reader) {
    return { type: 'int', value: reader.i64() }
  },
  encodedBytes() {
    return 1 + INT_BYTES
  },
  isWellFormed({ value }) {
    return fitsInt64(value)
  },
  withOwnBytes(value) {
    return value
  },

  isEqual(a, b) {
    return a.value === b.value
  },
  order(a, b) {
    return a.value === b.value ? 0 : a.value < b.value ? -1 : 1
  },

  edit({ value }, edit) {
    if (edit.op !== 'increment') return undefined
    const sum = value + edit.by
    if (fitsInt64(sum)) return { kind: 'edited', value: { type: 'int', value: sum } }
    const message = `${value.toString()} plus ${edit.by.toString()} does not fit a signed 64-bit int`
    return { kind: 'rejected', code: 'OVERFLOW', message }
  },
  agreesWhenEqual: false,
  /** Adds both sides' changes to the base. The order of the sides does not matter. */
  merge(base, theirs, mine) {
    const sum = theirs.value + (mine.value - base.value)
    return fitsInt64(sum) ? merged({ type: 'int', value: sum }) : unmergeable('OVERFLOW')
  },

  describe({ value }) {
    return value.toString()
  },
  describeChange(base, side) {
    const by = side.value - base.value
    return [by < 0n ? `- ${(-by).toString()}` : `+ ${by.toString()}`]
  },
  parts: undefined,
  truncate(value) {
    return value
  },
}
