/** What `kvctl status` prints in outages of different severity, and for a new cluster. */
import assert from 'node:assert/strict'
import { printStatus } from '../../src/cli/kvctl/cluster/status-command.ts'
import { Output } from '../../src/cli/kvctl/output/output.ts'

describe('kvctl status with a dead node', () => {
  const cases = [
    ['degraded', 4, 0],
    ['unavailable', 3, 0],
    ['unknown', 0, 4],
  ] as const
  for (const [word, shardsWithLeader, shardsLeaderUnknown] of cases) {
    it(`says ${word} with ${shardsWithLeader} known and ${shardsLeaderUnknown} unknown leaders of 4`, () => {
      let text = ''
      const output = new Output('table', false, (content) => (text += String(content)))
      const status = { clusterId: 'c', nodes: 3, nodesUp: 2, shards: 4 }
      printStatus(output, { ...status, shardsWithLeader, shardsLeaderUnknown }, [])
      assert.equal(text.split('\n')[0], `cluster     c  ${word}`)
      assert.equal(text.includes('at most 0 ms behind'), word === 'degraded')
    })
  }
})

describe('kvctl status of a healthy cluster', () => {
  /** The first node has 27 of the 48 units of data. */
  function printed(leaders: readonly number[], unitBytes = 1): string {
    let text = ''
    const output = new Output('table', false, (content) => (text += String(content)))
    const nodes = leaders.map((count, at) => {
      const data = { bytes: [27, 21, 0][at]! * unitBytes, shareBytes: 16 * unitBytes }
      return { id: at + 1, liveness: 'up', leaders: count, bytesKnown: true, ...data }
    })
    const shards = leaders.reduce((sum, count) => sum + count)
    const counts = { nodes: nodes.length, nodesUp: nodes.length, shards, shardsWithLeader: shards }
    printStatus(output, counts, nodes)
    return text
  }

  it('says that one leader of all shards is intended, if they could be spread', () => {
    assert.match(printed([0, 12, 0]), /^leaders +node 2 leads every shard; .*intended at low load/m)
    for (const leaders of [[1, 11, 0], [0, 1, 0], [12]]) {
      assert.doesNotMatch(printed(leaders), /intended/)
    }
  })

  it('shows deviations only if there is enough data', () => {
    assert.doesNotMatch(printed([4, 4, 4]), /%/)
    assert.match(printed([4, 4, 4], 1 << 20), /\+69%[^]*-100%/)
  })
})
