import assert from 'node:assert/strict'
import * as fc from 'fast-check'
import { describeValue } from '../../src/base/describe-value.ts'

describe('describeValue', () => {
  it('describes primitives by value and anything else by kind', () => {
    const cases: readonly (readonly [unknown, string])[] = [
      ['text', 'text'],
      [1.5, '1.5'],
      [NaN, 'NaN'],
      [7n, '7'],
      [true, 'true'],
      [undefined, 'undefined'],
      [null, 'null'],
      [[1, 2], 'a list'],
      [{ a: 1 }, 'an object'],
    ]
    for (const [value, expected] of cases) assert.equal(describeValue(value), expected)
  })

  it('truncates long strings', () => {
    assert.equal(describeValue('x'.repeat(81)), `${'x'.repeat(80)}…`)
  })

  it('never throws, even if the value cannot be converted to a string', async () => {
    const traps = ['toString', 'valueOf', 'toJSON', 'length']
    await fc.assert(
      fc.property(
        fc.oneof(fc.anything(), fc.dictionary(fc.constantFrom(...traps), fc.jsonValue())),
        (value) => assert.equal(typeof describeValue(value), 'string'),
      ),
    )
  })
})
