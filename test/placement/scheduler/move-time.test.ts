import assert from 'node:assert/strict'
import {
  coresForCopy,
  moveSeconds,
  type NodePace,
} from '../../../src/placement/scheduler/move-time.ts'

const MIB = 2 ** 20

describe('the estimated duration of moves', () => {
  let shard = 0
  const moves = (count: number, sender: number, to: number, bytes: number, keys = 0) =>
    Array.from({ length: count }, () => ({ shard: ++shard, sender, to, bytes, keys }))
  const slow = (): NodePace => ({ snapshotRate: MIB, cores: 1 })

  it('grows with the number and size of the moves per sending node', () => {
    assert.equal(moveSeconds([], 3, slow), 0)
    assert.equal(moveSeconds(moves(2, 1, 4, 0), 3, slow), 1)
    assert.equal(moveSeconds(moves(10, 1, 4, MIB), 3, slow), 3 + 10)
    assert.equal(moveSeconds([...moves(10, 1, 4, MIB), ...moves(4, 2, 5, MIB)], 3, slow), 3 + 10)
  })

  it('shares the rate of one sender among its receivers', () => {
    const spread = [4, 5, 6, 7].flatMap((to) => moves(1, 1, to, 100 * MIB))
    assert.equal(moveSeconds(spread, 7, slow), 2 + 400)
  })

  it('lets one receiver use the rates of two senders', () => {
    const gathered = [1, 2, 3, 4].flatMap((sender) => moves(1, sender, 5, 100 * MIB))
    assert.equal(moveSeconds(gathered, 5, slow), 2 + 200)
  })

  it('copies a large shard at the rate of one sender, and one replica at a time', () => {
    const [move] = moves(1, 0, 0, 100 * MIB)
    assert.equal(moveSeconds([move], 50, slow), 1 + 100)
    assert.equal(moveSeconds([move, move], 50, slow), 2 + 200)
  })

  it('spreads moves without a sender or a destination over all eligible nodes', () => {
    assert.equal(moveSeconds(moves(12, 0, 0, MIB), 3, slow), 2 + 4)
    assert.equal(moveSeconds(moves(12, 0, 0, MIB), 0, slow), 4 + 12)
  })

  it('follows the spare CPU of the busier side, where that is the limit', () => {
    const withBusy = (busy: number) =>
      moveSeconds(moves(1, 1, 4, 0, 1e7), 3, (node) => {
        return { snapshotRate: 0, cores: node === busy ? 0.25 : 1 }
      })
    const idle = withBusy(2)
    assert.ok(idle > 10)
    for (const busy of [1, 4]) assert.equal(Math.round(withBusy(busy) / idle), 4)
  })

  it('expects a share of the CPU quota, on an idle node and on a busy one', () => {
    assert.equal(coresForCopy(undefined), 1)
    for (const spare of [1, 0]) {
      const load = { busy: 1 - spare, spare }
      assert.equal(coresForCopy(load) / coresForCopy({ ...load, quota: 0.25 }), 4)
    }
  })

  it('adds the rounds of splits', () => {
    const [move] = moves(1, 1, 4, 0)
    const parts = [1, 2, 3].map((token) => ({ ...move!, token }))
    assert.ok(moveSeconds(parts, 4, slow) > moveSeconds(moves(3, 1, 4, 0), 4, slow))
  })
})
