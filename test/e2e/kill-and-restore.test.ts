/** A leader kill and a restore on one cluster. leader-kills.test.ts and backup.test.ts do more. */
import assert from 'node:assert/strict'
import { contentsOf } from '../backup/support.ts'
import { useCluster } from './harness/cluster.ts'
import { killLeadersUnderLoad } from './workloads/leader-kills.ts'

describe('three real nodes', () => {
  const cluster = useCluster()

  async function kvctl(...args: string[]): Promise<void> {
    const { exit, stderr } = await cluster.current.kvctl(args)
    assert.equal(exit.code, 0, stderr)
  }

  it('lose no acknowledged write when a leader is killed', () =>
    killLeadersUnderLoad(cluster.current, 1))

  it('restore a keyspace as it was at its backup', async () => {
    const keyspace = 'saved'
    await kvctl('keyspace', 'create', keyspace)
    const kv = await cluster.current.connect()
    const keys = Array.from({ length: 20 }, (_, index) => `key-${index}`)
    await Promise.all(keys.map((key) => kv.put(key, `value of ${key}`, { keyspace })))
    const saved = await contentsOf(kv, keyspace)
    assert.equal(saved.size, keys.length)

    await kvctl('backup', 'create', 'repository', '--keyspace', keyspace)
    await kv.delete('key-1', { keyspace })
    await kvctl('restore', 'repository', '--keyspace', keyspace, '--into', 'restored')
    assert.deepEqual(await contentsOf(kv, 'restored'), saved)
  })
})
