import assert from 'node:assert/strict'
import * as fc from 'fast-check'
import { compareBytes } from '../../src/base/small-buffers.ts'
import { holds } from '../properties.ts'

describe('compareBytes', () => {
  it('agrees with Buffer.compare, for short and long arrays with a common start', () => {
    const bytes = fc.uint8Array({ maxLength: 3, min: 126, max: 129 })
    const law = fc.property(fc.nat(70), bytes, bytes, (shared, one, other) => {
      const [a, b] = [one, other].map((end) => Uint8Array.of(...new Uint8Array(shared), ...end))
      assert.equal(compareBytes(a!, b!), Buffer.compare(a!, b!))
    })
    return holds(law)
  })
})
