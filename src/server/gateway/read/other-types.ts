/**
 * On a field without a type, a range with one bound also selects the values of all types that sort
 * on its open side. That is rarely meant, so the response says when it has happened.
 */
import { encodeField, typeAt, type ValueType } from '../../../versions/indexes/field-values.ts'
import { IndexLayout } from '../../../versions/indexes/index-layout.ts'
import { describePointer } from '../../../versions/json/text.ts'
import type { PlacedRow } from '../../common/calls/row-bytes.ts'
import type { ScanPage } from '../codec/read-codec.ts'

const PLURALS: Record<ValueType, string> = {
  null: 'missing or null values',
  boolean: 'booleans',
  number: 'numbers',
  string: 'strings',
  'array or object': 'arrays or objects',
  time: 'times',
}

/** @param rows in the order of the index, or in reverse */
export function otherTypeWarning(
  { query, indexTitle }: ScanPage,
  rows: readonly PlacedRow[],
): string | null {
  const bound = query?.lower ?? query?.upper
  if (query === undefined || bound === undefined || rows.length === 0) return null
  const { fields, types, equals, lower, upper } = query
  const wanted = typeAt(encodeField(bound.value), 0)
  // `gt: null` asks for the values of all other types.
  if ((lower && upper) || types?.[equals.length] || wanted === 'null') return null
  const offset = new IndexLayout(query).leading(equals).length
  const found = [rows[0]!, rows.at(-1)!].map(({ position }) => typeAt(position!, offset))
  const other = found.find((type) => type !== wanted)
  if (other === undefined) return null
  return (
    `a range of ${PLURALS[wanted]} on ${describePointer(fields[equals.length]!)} of ${indexTitle} ` +
    `has selected ${PLURALS[other]}: define an index in which the field has a type ` +
    '(number, string, boolean or time), or set both bounds'
  )
}
