/** A new cluster's first seconds: its version after a failure, and the calls that come early. */
import assert from 'node:assert/strict'
import { Metadata } from '@grpc/grpc-js'
import { RELEASE } from '../../../src/base/release.ts'
import { diagnose } from '../../../src/doctor/diagnose.ts'
import { ADMIN_SERVICE } from '../../../src/net/grpc/services.ts'
import { errorOfStatus } from '../../../src/net/wire/error-codec.ts'
import { adminService } from '../../../src/server/services/admin/admin-service.ts'
import { RigAdmin } from '../rig/rig-admin.ts'
import { RigCluster } from '../rig/rig-cluster.ts'

const NEWEST = RELEASE.supported.newest

describe('a new cluster whose placement leader dies during the bootstrap', () => {
  for (const initialShards of [undefined, 2]) {
    it(`has no shards below the newest version, with ${initialShards ?? 'the default'} shards`, async () => {
      let waited = 0
      // Once after each of the leader's entries, up to the one that creates the shards.
      for (let entries = 1, hadShards = false; !hadShards; entries++) {
        const cluster = new RigCluster({ nodes: 3, seed: entries, settings: { initialShards } })
        for (const id of [1, 2, 3]) await cluster.start(id)
        const leader = () =>
          cluster.running.find(({ node: { store } }) => {
            return store.placement?.serving === true && store.placement.appliedIndex >= entries
          })
        await cluster.time.until(() => leader() !== undefined, `entry ${entries}`)
        const { id, node } = leader()!
        hadShards = node.store.placement!.machine.view.shards.size > 0
        cluster.crash(id)
        await cluster.time.pass(20_000)
        const { view } = cluster.running[0]!.node.cluster
        if (view.shards.size === 0) waited++
        else assert.equal(view.clusterVersion.number, NEWEST, `after entry ${entries}`)
        await cluster.start(id)
        await cluster.ready()
        const { number, held } = view.clusterVersion
        assert.deepEqual([number, held], [NEWEST, false], `after entry ${entries}`)
        cluster.assertHealthy()
      }
      assert(waited > 0, 'the leader never died before the version was raised')
    })
  }
})

describe('an Admin call before the bootstrap', () => {
  const keyspace = 'default'
  const prefix = Buffer.from('note:')
  let cluster: RigCluster
  let admin: RigAdmin

  beforeEach(async () => {
    cluster = new RigCluster({ nodes: 3 })
    for (const id of [1, 2]) await cluster.start(id)
    admin = new RigAdmin(cluster)
  })

  const calls = () =>
    [
      admin.call('ShowVersion'),
      admin.call('ListKeyspaces'),
      admin.call('ShowKeyspace', { name: keyspace }),
      admin.call('ListCollections', { keyspace }),
      admin.call('ListSettings'),
      admin.call('DefineCollection', { keyspace, name: 'notes', prefix }),
    ] as const

  it('waits for it, and then sees the new cluster', async () => {
    const results = Promise.all(calls())
    await cluster.time.pass(6_000)
    await cluster.start(3)
    const [{ version }, { keyspaces }] = await cluster.waitFor(results)
    assert.deepEqual([version, keyspaces.map(({ name }) => name)], [NEWEST, [keyspace]])
  })

  it('fails with a retryable error at its deadline, and changes nothing later', async () => {
    const { node, time } = cluster.node(1)
    const service = adminService(node, { clock: time, scheduler: time })
    const deadline = time.wallMicros() / 1000 + 3_000
    const codes = (['ShowVersion', 'ListCollections', 'CreateKeyspace'] as const).map((name) => {
      const request = ADMIN_SERVICE[name].requestDeserialize(
        ADMIN_SERVICE[name].requestSerialize({ name: 'early' } as never),
      )
      const call = { request, metadata: new Metadata(), getDeadline: () => deadline }
      return new Promise((resolve) =>
        service[name](call as never, (status: unknown) =>
          resolve(status && errorOfStatus(status)!.code),
        ),
      )
    })
    assert.deepEqual(await cluster.waitFor(Promise.all(codes)), Array(3).fill('NO_QUORUM'))
    await cluster.start(3)
    await cluster.ready()
    await cluster.time.pass(5_000)
    assert.equal(node.cluster.view.keyspaceNamed('early'), undefined)
  })

  it('does not keep the doctor from describing the node', async () => {
    const findings = await cluster.waitFor(diagnose(admin))
    assert.match(JSON.stringify(findings), /map/)
  })
})
