import assert from 'node:assert/strict'
import * as fc from 'fast-check'
import { hashOf, numberElements, packTexts } from '../../src/versions/packed-elements.ts'
import { holds } from './support.ts'

function assertNumbered(texts: readonly string[]): void {
  const distinct = [...new Set(texts)]
  assert.deepEqual(
    [...numberElements(packTexts(texts))],
    texts.map((text) => distinct.indexOf(text)),
  )
}

describe('the numbers of packed elements', () => {
  it('are equal exactly for equal elements, and count up as they first appear', async () => {
    const text = fc.string({ unit: fc.constantFrom('a', '\xff'), maxLength: 10 })
    const texts = fc.array(text, { maxLength: 40, size: 'max' })
    await holds(
      fc.property(texts, texts, fc.nat(40), (base, added, at) => {
        assertNumbered([...base, ...base.toSpliced(at, 1, ...added), ...base.toReversed()])
      }),
      500,
    )
  })

  it('are right for elements that all compete for one slot', () => {
    const candidates = Array.from({ length: 50_000 }, (_, i) => String(i))
    const packed = packTexts(candidates)
    const colliding = candidates.filter((_, i) => (hashOf(packed, i) & 0x1ff) === 0).slice(0, 60)
    assert.equal(colliding.length, 60)
    assertNumbered([...colliding, ...colliding.toReversed(), ...colliding])
  })
})
