import assert from 'node:assert/strict'
import { nodeId } from '../../../../src/base/ids.ts'
import { verdictOf } from '../../../../src/server/store/check/majority.ts'

describe('the verdict on replica digests', () => {
  const verdictFor = (...digests: string[]): string => {
    const verdict = verdictOf(new Map(digests.map((digest, i) => [nodeId(i + 1), digest])))
    return verdict.kind === 'minority' ? `not ${verdict.nodes.join(' ')}` : verdict.kind
  }

  it('is equal if all agree, and names the minority if more than half agree', () => {
    assert.equal(verdictFor('a', 'a', 'a'), 'equal')
    assert.equal(verdictFor('a'), 'equal')
    assert.equal(verdictFor('a', 'b', 'a'), 'not 2')
    assert.equal(verdictFor('a', 'b', 'b', 'b', 'c'), 'not 1 5')
  })

  it('names no replica when there is no majority', () => {
    assert.equal(verdictFor('a', 'b'), 'unclear')
    assert.equal(verdictFor('a', 'b', 'c'), 'unclear')
    assert.equal(verdictFor('a', 'a', 'b', 'b'), 'unclear')
    assert.equal(verdictFor('a', 'a', 'b', 'c'), 'unclear')
  })
})
