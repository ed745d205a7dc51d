import assert from 'node:assert/strict'
import {
  INTERVAL_MS,
  LINES_MAX,
  LogAggregator,
} from '../../../src/server/process/log-aggregator.ts'
import { FakeTime } from '../../client/fake-time.ts'

describe('log lines about shards', () => {
  let time: FakeTime
  let lines: Record<string, unknown>[]
  let aggregator: LogAggregator

  beforeEach(() => {
    time = new FakeTime()
    lines = []
    aggregator = new LogAggregator(time, (level, message, fields) => {
      lines.push({ level, message, ...fields })
    })
  })

  it('are summarized beyond the first few with a message, until the interval ends', async () => {
    for (let shard = 1; shard <= 10_000; shard++) aggregator.log('warn', 'many', { shard })
    aggregator.log('info', 'other', { shard: 1 })
    assert.equal(lines.splice(0).length, LINES_MAX + 1)
    await time.pass(INTERVAL_MS)
    aggregator.log('warn', 'many', { shard: 1 })
    const shards = Array.from({ length: 20 }, (_, index) => LINES_MAX + 1 + index)
    assert.deepEqual(lines, [
      { level: 'warn', message: 'many', repeated: 10_000 - LINES_MAX, shards },
      { level: 'warn', message: 'many', shard: 1 },
    ])
  })

  it('are all written if they are errors, as are lines about no shard', () => {
    for (let shard = 1; shard <= 100; shard++) {
      aggregator.log('error', 'replicas differ', { shard })
      aggregator.log('info', 'no shard')
    }
    assert.equal(lines.length, 200)
  })
})
