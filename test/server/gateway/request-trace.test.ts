import assert from 'node:assert/strict'
import { nodeId, shardId } from '../../../src/base/ids.ts'
import type { Attempt, Route } from '../../../src/base/request-timing.ts'
import { traceOf } from '../../../src/server/gateway/shared/request-trace.ts'

function noteOf(result: Partial<Attempt>): string | null | undefined {
  const attempt = { shard: shardId(1), node: nodeId(2), startMs: 0, endMs: 1, ...result }
  const route = { kind: 'put', startMs: 0, endMs: 1, attempts: [attempt] } as unknown as Route
  const trace = traceOf({
    gateway: 1,
    kind: 'put',
    code: 'OK',
    startMs: 0,
    endMs: 1,
    routes: [route],
  })
  return trace.children![0]!.children![0]!.note
}

describe('the trace of a forwarded request', () => {
  it('tells an unreachable node from one that responded with an error', () => {
    const remote = { totalMs: 1, stageMs: [] }
    assert.equal(noteOf({ rejection: 'NO_QUORUM' }), 'the node was unreachable')
    assert.equal(noteOf({ rejection: 'NO_QUORUM', remote }), 'NO_QUORUM')
    assert.equal(noteOf({ rejection: 'NOT_LEADER' }), 'NOT_LEADER')
  })
})
