import assert from 'node:assert/strict'
import { moveSeconds } from '../../../src/placement/scheduler/move-time.ts'

const MIB = 2 ** 20

describe('the estimated duration of moves', () => {
  let shard = 0
  const moves = (count: number, sender: number, to: number, bytes: number) =>
    Array.from({ length: count }, () => ({ shard: ++shard, sender, to, bytes }))

  it('grows with the number and size of the moves per sending node', () => {
    assert.equal(moveSeconds([], 3, MIB), 0)
    assert.equal(moveSeconds(moves(2, 1, 4, 0), 3, MIB), 6)
    assert.equal(moveSeconds(moves(10, 1, 4, MIB), 3, MIB), 30 + 10)
    assert.equal(moveSeconds([...moves(10, 1, 4, MIB), ...moves(4, 2, 5, MIB)], 3, MIB), 30 + 10)
  })

  it('shares the rate of one sender among its receivers', () => {
    const spread = [4, 5, 6, 7].flatMap((to) => moves(1, 1, to, 100 * MIB))
    assert.equal(moveSeconds(spread, 7, MIB), 12 + 400)
  })

  it('lets one receiver use the rates of two senders', () => {
    const gathered = [1, 2, 3, 4].flatMap((sender) => moves(1, sender, 5, 100 * MIB))
    assert.equal(moveSeconds(gathered, 5, MIB), 12 + 200)
  })

  it('copies a large shard at the rate of one sender, and one replica at a time', () => {
    const [move] = moves(1, 0, 0, 100 * MIB)
    assert.equal(moveSeconds([move], 50, MIB), 6 + 100)
    assert.equal(moveSeconds([move, move], 50, MIB), 12 + 200)
  })

  it('spreads moves without a sender or a destination over all eligible nodes', () => {
    assert.equal(moveSeconds(moves(12, 0, 0, MIB), 3, MIB), 12 + 4)
    assert.equal(moveSeconds(moves(12, 0, 0, MIB), 0, 0), 36)
  })
})
