import assert from 'node:assert/strict'
import { jitterByNode } from '../../../../src/server/store/multiraft/jitter-by-node.ts'

describe('the jittered interval of a node', () => {
  it('is near the given one, and clearly differs from those of the next four nodes', () => {
    for (let node = 1; node <= 1000; node++) {
      const own = jitterByNode(1000, node)
      assert.ok(own >= 800 && own <= 1200)
      for (const ahead of [1, 2, 3, 4])
        assert.ok(Math.abs(own - jitterByNode(1000, node + ahead)) > 50)
    }
  })
})
