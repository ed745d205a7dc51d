/** Changes the replication factor of real processes with kvctl, under a checked load. */
import assert from 'node:assert/strict'
import { Cluster } from './harness/cluster.ts'
import { SteadyLoad } from './harness/steady-load.ts'

describe('kvctl cluster replicas', function () {
  this.timeout(300_000)
  let cluster: Cluster

  before(async () => {
    cluster = await Cluster.start({ shards: 1, flags: ['--replicas', '1'] })
  })
  after(() => cluster.destroy())

  async function json<Data>(...words: string[]): Promise<Data> {
    const { exit, stdout, stderr } = await cluster.kvctl([...words, '-o', 'json'])
    assert.equal(exit.code, 0, stderr)
    return JSON.parse(stdout) as Data
  }

  async function replicaCounts(): Promise<number[]> {
    const shards = await cluster.node(1).admin.list('shards')
    return shards.map(({ replicas }) => replicas?.length ?? 0)
  }

  it('goes from 1 to 3 and back without a failed request', async () => {
    const load = new SteadyLoad(await cluster.connect({ timeoutMs: 20_000 }))
    try {
      const plan = await json<{ moves: unknown[] }>('cluster', 'replicas', '3', '--plan')
      assert.deepEqual([plan.moves.length, await replicaCounts()], [2, [1]])
      await json('cluster', 'replicas', '3', '--wait')
      assert.deepEqual(await replicaCounts(), [3])
      await load.assertProgress()
      const unconfirmed = await cluster.kvctl(['cluster', 'replicas', '1'])
      assert.match(unconfirmed.stderr, /deletes replicas: confirm it with --yes/)
      await json('cluster', 'replicas', '1', '--wait', '--yes')
      assert.deepEqual(await replicaCounts(), [1])
      await load.assertProgress()
    } finally {
      await load.stop()
    }
  })
})
