import assert from 'node:assert/strict'
import { QuietHeap } from '../../../src/server/process/quiet-heap.ts'

const [QUIET, BUSY] = [0.02, 0.5]

describe('the heap of a quiet node', () => {
  let mib: number
  /** What the next collections give back, in MiB. */
  let gains: number[]
  let collections: number
  let heap: QuietHeap

  beforeEach(() => {
    mib = 50
    gains = []
    collections = 0
    heap = new QuietHeap({
      bytes: () => mib * 2 ** 20,
      collect: async () => {
        collections++
        await Promise.resolve()
        mib -= gains.shift() ?? 0
      },
    })
  })

  it('is left alone under load, and while it has hardly grown', async () => {
    mib = 90
    await heap.look(QUIET)
    mib = 300
    await heap.look(BUSY)
    assert.equal(collections, 0)
  })

  it('is collected while that pays, and then not until it has grown again', async () => {
    mib = 300
    gains = [2, 60, 20, 3]
    await heap.look(QUIET)
    await heap.look(QUIET)
    assert.deepEqual([collections, mib], [4, 215])
    mib = 300
    await heap.look(QUIET)
    assert.equal(collections, 6)
  })

  it('has one collection at a time', async () => {
    mib = 300
    await Promise.all([heap.look(QUIET), heap.look(QUIET)])
    assert.equal(collections, 2)
  })

  it('is collected no further when load comes, but in the next pause', async () => {
    mib = 300
    gains = [50, 50]
    await Promise.all([heap.look(QUIET), heap.look(BUSY)])
    assert.equal(mib, 250)
    await heap.look(QUIET)
    assert.equal(mib, 200)
  })
})
