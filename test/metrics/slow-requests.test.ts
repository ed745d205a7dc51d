import assert from 'node:assert/strict'
import { SlowRequests, type SlowRequest } from '../../src/metrics/slow-requests.ts'

function slowRequest(at: number): SlowRequest {
  return {
    at,
    kind: 'put',
    code: 'OK',
    durationMs: 600,
    stages: [{ name: 'apply', ms: 600 }],
    shard: 1,
    leader: 2,
    keyspace: 'default',
    key: Buffer.from('k'),
    user: '',
    peer: 'p',
  }
}

describe('the slow-request log', () => {
  it('keeps the latest of a flood, logs a few, and reports how many it skipped', () => {
    const lines: Record<string, unknown>[] = []
    const slow = new SlowRequests((fields) => lines.push(fields))
    for (let at = 0; at < 1000; at++) slow.add(slowRequest(at), at)
    assert.deepEqual([slow.latest().length, slow.latest()[0]!.at, lines.length], [100, 900, 5])
    slow.add(slowRequest(10_000), 10_000)
    slow.add(slowRequest(10_001), 10_001)
    assert.deepEqual(
      lines.slice(4).map((line) => line['skipped']),
      [undefined, 995, undefined],
    )
  })
})
