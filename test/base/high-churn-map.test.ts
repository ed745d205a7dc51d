import assert from 'node:assert/strict'
import { HighChurnMap } from '../../src/base/high-churn-map.ts'
import { SeededRandom } from '../../src/base/random.ts'

describe('HighChurnMap', () => {
  it('has the contents and order of a Map across many reallocations', () => {
    const random = new SeededRandom(1)
    const [busy, model] = [new HighChurnMap<number, number>(), new Map<number, number>()]
    for (let step = 0; step < 5000; step++) {
      const key = random.integer(0, 15)
      if (random.float() < 0.5) assert.equal(busy.delete(key), model.delete(key))
      else for (const map of [busy, model]) map.set(key, step)
      assert.deepEqual([...busy], [...model])
    }
  })

  it('skips entries that are deleted during iteration', () => {
    const map = new HighChurnMap<number, true>()
    for (let key = 0; key < 1000; key++) map.set(key, true)
    for (const key of map.keys()) map.delete(key + 1)
    assert.equal(map.size, 500)
  })
})
