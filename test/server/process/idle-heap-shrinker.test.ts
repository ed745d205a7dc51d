import assert from 'node:assert/strict'
import { IdleHeapShrinker } from '../../../src/server/process/idle-heap-shrinker.ts'

const [QUIET, BUSY] = [0.02, 0.5]

describe('the heap of an idle node', () => {
  let mib: number
  /** The memory that each of the next collections frees, in MiB. */
  let gains: number[]
  let collections: number
  let heap: IdleHeapShrinker

  beforeEach(() => {
    mib = 50
    gains = []
    collections = 0
    heap = new IdleHeapShrinker({
      bytes: () => mib * 2 ** 20,
      collect: async () => {
        collections++
        await Promise.resolve()
        mib -= gains.shift() ?? 0
      },
    })
  })

  it('is not collected under load, or while it has hardly grown', async () => {
    mib = 90
    await heap.check(QUIET)
    mib = 300
    await heap.check(BUSY)
    assert.equal(collections, 0)
  })

  it('is collected while that frees enough, and then not until it has grown again', async () => {
    mib = 300
    gains = [2, 60, 20, 3]
    await heap.check(QUIET)
    await heap.check(QUIET)
    assert.deepEqual([collections, mib], [4, 215])
    mib = 300
    await heap.check(QUIET)
    assert.equal(collections, 6)
  })

  it('has one collection at a time', async () => {
    mib = 300
    await Promise.all([heap.check(QUIET), heap.check(QUIET)])
    assert.equal(collections, 2)
  })

  it('stops shrinking when load arrives, and continues in the next idle period', async () => {
    mib = 300
    gains = [50, 50]
    await Promise.all([heap.check(QUIET), heap.check(BUSY)])
    assert.equal(mib, 250)
    await heap.check(QUIET)
    assert.equal(mib, 200)
  })
})
