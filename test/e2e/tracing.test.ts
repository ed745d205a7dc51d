import assert from 'node:assert/strict'
import type { TraceSpan } from '../../src/cli/kvctl/keys/trace.ts'
import { useCluster } from './harness/cluster.ts'
import { keysIn } from './harness/keys.ts'

function spansOf(span: TraceSpan): TraceSpan[] {
  return [span, ...span.children.flatMap(spansOf)]
}

describe('kvctl on the time of requests', () => {
  const cluster = useCluster()

  it('traces a transaction through the leader of every shard', async () => {
    const shards = await cluster.current.shardIds()
    const keys = await Promise.all(shards.map((id) => keysIn(cluster.current, id, 'tracing:', 1)))
    const puts = keys.flat().map((key) => `put ${key} text`)
    const { stdout } = await cluster.current.kvctl(['txn', ...puts, '--trace', '-o', 'json'])
    const { succeeded, trace } = JSON.parse(stdout) as { succeeded: boolean; trace: TraceSpan }
    assert.equal(succeeded, true)
    const written = spansOf(trace).filter(
      (span) => span.name === 'prepare' && spansOf(span).some(({ name }) => name === 'log_write'),
    )
    assert.deepEqual(new Set(written.map(({ shard }) => shard)), new Set(shards))
  })

  it('lists a slow request with its stages', async () => {
    // A gateway waits a second for a keyspace that it does not know.
    await cluster.current.kvctl(['get', 'key', '--keyspace', 'unknown'])
    const { stdout } = await cluster.current.kvctl(['slow'])
    assert.match(stdout, /│ get .*│ KEYSPACE_UNKNOWN +│ +\d+ ms │ gateway \d+ ms/)
  })
})
