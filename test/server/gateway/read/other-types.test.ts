import assert from 'node:assert/strict'
import { keyOfText } from '../../../../src/base/ids.ts'
import type { PlacedRow } from '../../../../src/server/common/calls/row-bytes.ts'
import type { ScanPage } from '../../../../src/server/gateway/codec/read-codec.ts'
import { otherTypeWarning } from '../../../../src/server/gateway/read/other-types.ts'
import { QueryFilter } from '../../../../src/versions/indexes/index-query.ts'
import type { IndexQuery } from '../../../../src/versions/indexes/types.ts'

const key = keyOfText('k')
const bound = (value: string) => ({ value, inclusive: false })

function warningOf(filter: Partial<IndexQuery>, ...values: string[]): string | null {
  const query = { prefix: key, fields: ['/0', '/1'], equals: ['[-1]'], ...filter }
  const rows = values.flatMap((text) => {
    const value = { type: 'json', value: `[[-1],${text}]` } as const
    const position = new QueryFilter(query, false).positionOf(key, value)
    return position === undefined ? [] : ({ position } as PlacedRow)
  })
  const page: Partial<ScanPage> = { query, indexTitle: 'the index' }
  return otherTypeWarning(page as ScanPage, rows)
}

describe('the warning of a range', () => {
  it('names the field and the other type that one bound has selected, in both formats', () => {
    for (const isLegacy of [false, true]) {
      assert.match(warningOf({ isLegacy, upper: bound('5') }, 'null', '1')!, /"\/1".* null values/)
      assert.match(warningOf({ isLegacy, lower: bound('5') }, '7', '"1"')!, /selected strings/)
      assert.match(warningOf({ isLegacy, lower: bound('"a"') }, '{}')!, /arrays or objects/)
    }
  })

  it('is absent for one type, two bounds, or the bound null', () => {
    assert.equal(warningOf({ lower: bound('5') }, 'null', '7'), null)
    assert.equal(warningOf({ lower: bound('false') }, 'true'), null)
    assert.equal(warningOf({ lower: bound('5'), upper: bound('"z"') }, '7', '"a"'), null)
    assert.equal(warningOf({ lower: bound('null') }, '7', '"a"'), null)
  })
})
