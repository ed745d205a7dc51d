import assert from 'node:assert/strict'
import { heapLimitFor, partsWithinHeap } from '../../src/config/heap.ts'
import { partsOf } from '../../src/config/memory.ts'

const MIB = 2 ** 20
const GIB = 2 ** 30

describe('the heap limit', () => {
  it('equals memory, and holds the default parts', () => {
    for (const memory of [256 * MIB, 512 * MIB, 4 * GIB, 32 * GIB, 1024 * GIB]) {
      const config = { memory, ...partsOf(memory) }
      assert.equal(heapLimitFor(config), memory)
      assert.equal(partsWithinHeap(config, memory), undefined)
    }
  })

  it('grows with a part that is set above memory', () => {
    const config = { memory: GIB, ...partsOf(GIB), cacheHeads: 16 * GIB }
    assert.equal(partsWithinHeap(config, heapLimitFor(config)), undefined)
  })

  it('scales down parts that exceed it, but not to nothing', () => {
    for (const limit of [64 * MIB, 4 * GIB]) {
      const parts = partsWithinHeap({ ...partsOf(32 * GIB), requestsMax: MIB }, limit)!
      assert(parts.cacheHeads + parts.outcomesMax < limit * 0.7, JSON.stringify(parts))
      assert.equal(parts.requestsMax, MIB)
    }
  })
})
