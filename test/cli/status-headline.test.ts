/** What `kvctl status` prints in outages of different severity. */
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
