import assert from 'node:assert/strict'
import { RangeIndex, type KeyRange } from '../../src/base/range-index.ts'

function candidatesOf(index: RangeIndex<KeyRange>, key: string): KeyRange[] {
  const found: KeyRange[] = []
  index.visitCandidates(key, (range) => found.push(range))
  return found
}

describe('a range index', () => {
  it('finds every range that contains a key, once, until it is deleted', () => {
    const letters = ['', '\x00', 'a', 'b', '\xff']
    const keys = [...new Set(letters.flatMap((a) => letters.flatMap((b) => [a + b, `a${a}${b}`])))]
    const ranges = keys.flatMap((start) => keys.map((end) => ({ start, end })))
    const index = new RangeIndex<KeyRange>()
    for (const range of ranges) index.add(range, range)
    for (const key of keys) {
      const contains = ({ start, end }: KeyRange): boolean =>
        key >= start && (end === '' || key < end)
      assert.equal(candidatesOf(index, key).filter(contains).length, ranges.filter(contains).length)
    }
    for (const range of ranges) index.delete(range, range)
    for (const key of keys) assert.deepEqual(candidatesOf(index, key), [])
  })

  it('does not visit other prefixes or other keys', () => {
    const wanted = { start: 'user:1:', end: 'user:1;' }
    const index = new RangeIndex<KeyRange>()
    const others = [
      { start: 'user:2:', end: 'user:2;' },
      { start: 'user:1:b', end: 'user:1:b\x00' },
    ]
    for (const range of [wanted, ...others]) index.add(range, range)
    assert.deepEqual(candidatesOf(index, 'user:1:a'), [wanted])
  })
})
