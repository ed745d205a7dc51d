/** Tests `kvctl shard check` on real processes: it waits, then prints the state of each replica. */
import assert from 'node:assert/strict'
import { useCluster } from './harness/cluster.ts'

interface Report {
  readonly state: string
  readonly versions: number
  readonly replicas: readonly { readonly node: number; readonly state: string }[]
  readonly differences: readonly unknown[]
}

const KEYS = 200

describe('kvctl shard check', function () {
  this.timeout(120_000)
  const cluster = useCluster({ shards: 1 })

  it('finds the replicas of a healthy shard equal', async () => {
    const kv = await cluster.current.connect({ timeoutMs: 20_000 })
    for (const round of ['old', 'new']) {
      const puts = Array.from({ length: KEYS }, (_, i) => kv.put(`key-${i}`, `${round} ${i}`))
      await Promise.all(puts)
    }
    const { exit, stdout, stderr } = await cluster.current.kvctl([
      ...['shard', 'check', '1', '-o', 'json'],
    ])
    assert.equal(exit.code, 0, stderr)
    const report = JSON.parse(stdout) as Report
    assert.equal(report.state, 'done')
    // Other tests may have written here, too.
    assert.ok(report.versions >= 2 * KEYS, stdout)
    assert.deepEqual(report.differences, [])
    const states = report.replicas.map(({ state }) => state)
    assert.deepEqual(states, ['equal', 'equal', 'equal'])
    const table = await cluster.current.kvctl(['shard', 'check', '1'])
    assert.match(table.stdout, /OK.* \d+ versions/)
  })

  it('reports an unknown shard', async () => {
    const { exit, stderr } = await cluster.current.kvctl(['shard', 'check', '77'])
    assert.equal(exit.code, 3)
    assert.match(stderr, /there is no shard 77/)
  })
})
