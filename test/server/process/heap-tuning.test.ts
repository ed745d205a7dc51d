import assert from 'node:assert/strict'
import { growthPercent } from '../../../src/server/process/heap-tuning.ts'

describe('the allowed heap growth', () => {
  it("is a fifth of the node's memory", () => {
    assert.equal(growthPercent(100, 500), 100)
    assert.equal(growthPercent(200, 500), 50)
  })

  it('stays in proportion to a very small or very large heap', () => {
    assert.equal(growthPercent(10, 500), 200)
    assert.equal(growthPercent(1000, 500), 30)
  })
})
