import assert from 'node:assert/strict'
import { printPlanned } from '../../src/cli/kvctl/tasks/planned.ts'

function printed(planned, structured = false) {
  const lines: unknown[] = []
  const add = (line) => lines.push(line)
  const output = { structured, line: add, data: add, paint: (_, text) => text }
  printPlanned(output as never, planned, false)
  return lines
}

describe('the peers per node in the output of kvctl rebalance', () => {
  const plan = { moves: [{ shard: 1, from: 1, to: 2 }], peersBefore: 16.92, peersAfter: 5.6 }

  it('are shown before and after the moves, or alone if there are none', () => {
    assert.equal(printed(plan).at(-1), 'peers per node: 16.9 before, 5.6 after')
    assert.deepEqual(printed({ nothing: 'balanced', peersBefore: 2, peersAfter: 2 }), [
      'OK balanced',
      'peers per node: 2.0',
    ])
    assert.match(JSON.stringify(printed(plan, true)), /"peersBefore":16.92,"peersAfter":5.6/)
  })

  it('are left out if the scatter width is not bounded', () => {
    for (const structured of [false, true]) {
      const lines = printed({ ...plan, peersBefore: 0, peersAfter: 0 }, structured)
      assert.doesNotMatch(JSON.stringify(lines), /peers/)
    }
  })
})

describe('the splits in the output of kvctl rebalance', () => {
  it('are grouped by the number of parts', () => {
    const splits = [10, 1, 1, 1, 9].map((shard, token) => ({ shard, token }))
    const lines = printed({ splits, moves: [{ shard: 1, from: 1, to: 4 }] })
    assert.deepEqual(
      lines.filter((line) => String(line).startsWith('split')),
      ['split each of the shards 9, 10 into 2 parts', 'split shard 1 into 4 parts'],
    )
  })
})
