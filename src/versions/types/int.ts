/**
 * The `int` value type, a signed 64-bit integer. A merge adds up increments. A put assigns a
 * value, so it conflicts with any other change, even an equal one: two sales from a stock of 10
 * must not leave 9.
 *
 * The overflow message is stored in abort records and must not change (see txn/stored-messages.ts).
 */
import { fitsInt64 } from '../json/text.ts'
import { merged, unmergeable } from '../merge-result.ts'
import type { IntValue } from '../value.ts'
import type { MergeRules, Type } from './type.ts'

export const TAG_INT = 0
export const INT_BYTES = 8

const ZERO: IntValue = { type: 'int', value: 0n }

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
  emptyBase(_theirs, _mine, rules) {
    return rules.evaluation.addsOnlyCounts && isCount(rules) ? ZERO : undefined
  },
  merge(base, theirs, mine, rules) {
    const areBothChanged = theirs.value !== base.value && mine.value !== base.value
    if (areBothChanged && rules.evaluation.addsOnlyCounts && !isCount(rules)) {
      return unmergeable('INCOMPATIBLE')
    }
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

/** Whether the writer means its difference from the base, and not its value. */
function isCount({ relative, paths }: MergeRules): boolean {
  return relative === true || paths?.find(({ path }) => path.length === 0)?.kind === 'counter'
}
