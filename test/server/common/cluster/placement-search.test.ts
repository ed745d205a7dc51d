/** The order in which a node contacts others to find the placement leader. */
import assert from 'node:assert/strict'
import { nodeId, type NodeId } from '../../../../src/base/ids.ts'
import { PlacementSearch } from '../../../../src/server/common/cluster/placement-search.ts'

function asked(members: readonly number[], others: readonly number[], times: number): NodeId[] {
  const search = new PlacementSearch(
    () => members.map(nodeId),
    () => others.map(nodeId),
  )
  return Array.from({ length: times }, () => search.next()).filter((node) => node !== undefined)
}

describe('the search for the placement leader', () => {
  it('cycles through the members, and tries one other node after each round', () => {
    assert.deepEqual(asked([1, 2], [1, 2, 8, 9], 9), [1, 2, 8, 1, 2, 9, 1, 2, 8])
  })

  it('cycles through the members alone if there are no other nodes', () => {
    assert.deepEqual(asked([1, 2], [2], 5), [1, 2, 1, 2, 1])
    assert.deepEqual(asked([], [3], 2), [3, 3])
    assert.deepEqual(asked([], [], 2), [])
  })
})
