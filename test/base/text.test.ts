import assert from 'node:assert/strict'
import * as fc from 'fast-check'
import { redacted } from '../../src/base/redacted.ts'
import { describeValue } from '../../src/base/describe-value.ts'
import { textPrefix, truncated } from '../../src/base/text.ts'
import { userNameProblem } from '../../src/base/user-name.ts'

const UNPAIRED = /\p{Surrogate}/u

describe('shortened text', () => {
  it('is the longest prefix of whole characters that fits', async () => {
    const texts = fc.string({ unit: fc.constantFrom('a', 'ü', '語', '😀'), maxLength: 20 })
    await fc.assert(
      fc.property(texts, fc.nat(30), (text, unitsMax) => {
        let expected = ''
        for (const character of text) {
          if (expected.length + character.length > unitsMax) break
          expected += character
        }
        assert.equal(textPrefix(text, unitsMax), expected)
        assert.equal(truncated(text, unitsMax), expected === text ? text : `${expected}…`)
      }),
      { seed: 10 },
    )
  })

  it('has no unpaired surrogate in error messages or audit entries', () => {
    for (const text of ['😀'.repeat(600), `a${'😀'.repeat(600)}`]) {
      assert.doesNotMatch(describeValue(text), UNPAIRED)
      assert.doesNotMatch(userNameProblem(text)!, UNPAIRED)
      assert.doesNotMatch(redacted(text) as string, UNPAIRED)
    }
  })
})
