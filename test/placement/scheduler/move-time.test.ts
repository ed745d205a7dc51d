import assert from 'node:assert/strict'
import { nodeId } from '../../../src/base/ids.ts'
import { moveSeconds } from '../../../src/placement/scheduler/move-time.ts'

const MIB = 2 ** 20

describe('the estimated duration of moves', () => {
  const moves = (count: number, to: number, bytes: number) =>
    Array.from({ length: count }, () => ({ to: nodeId(to), bytes }))

  it('grows with the number and size of the moves per receiving node', () => {
    assert.equal(moveSeconds([], 3, MIB), 0)
    assert.equal(moveSeconds(moves(2, 1, 0), 3, MIB), 6)
    assert.equal(moveSeconds(moves(10, 1, MIB), 3, MIB), 30 + 10)
    assert.equal(moveSeconds([...moves(10, 1, MIB), ...moves(4, 2, MIB)], 3, MIB), 30 + 10)
  })

  it('spreads moves without a destination over all eligible nodes', () => {
    assert.equal(moveSeconds(moves(12, 0, MIB), 3, MIB), 12 + 4)
    assert.equal(moveSeconds(moves(12, 0, MIB), 0, 0), 36)
  })
})
