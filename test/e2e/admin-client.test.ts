import assert from 'node:assert/strict'
import { RingKv } from '../../src/client/index.ts'
import { useCluster } from './harness/cluster.ts'
import { eventually } from './harness/eventually.ts'

describe("the SDK's admin client", () => {
  const cluster = useCluster()

  it('manages keyspaces and protected timestamps, and reports the status', async () => {
    await using admin = await RingKv.connectAdmin(cluster.current.endpoints)
    const { clusterId, nodesUp, shards, shardsWithLeader } = await admin.status()
    assert.deepEqual([clusterId, nodesUp, shardsWithLeader], [cluster.current.clusterId, 3, shards])

    const partition = { kind: 'first', parts: 2, separator: '/' } as const
    const created = await admin.createKeyspace('typed', { partition, policy: 'lww' })
    assert.deepEqual([created.partition, created.policy, created.quotaBytes], [partition, 'lww', 0])
    await assert.rejects(admin.createKeyspace('typed'), { code: 'ALREADY_EXISTS' })
    await assert.rejects(
      admin.createKeyspace('other', { quota: 1 } as never),
      /"quota" is not a key/,
    )
    const altered = await admin.alterKeyspace('typed', { quotaBytes: 1000 })
    assert.deepEqual(altered, { ...created, quotaBytes: 1000 })
    await (await cluster.current.connect({ keyspace: 'typed' })).put('a', 'b')
    await eventually(
      'the key is counted',
      async () => (await admin.getKeyspace('typed')).keys === 1,
    )

    const hold = await admin.takeHold({ keyspace: 'typed', purpose: 'test', lifeMs: 60_000 })
    const renewed = await admin.renewHold(hold.id, 120_000)
    assert.ok(renewed.expiresAt > hold.expiresAt)
    await eventually('the protected timestamp is listed', async () => {
      return (await admin.listHolds()).some(({ id, at }) => id === hold.id && at === hold.at)
    })
    await admin.releaseHold(hold.id)
    await assert.rejects(admin.renewHold(hold.id, 1000), { code: 'NOT_FOUND' })

    await admin.dropKeyspace('typed')
    assert.ok((await admin.listKeyspaces()).every(({ name }) => name !== 'typed'))
  })
})
