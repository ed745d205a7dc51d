/** A cluster below the oldest version that is served would ignore fields of requests. */
import assert from 'node:assert/strict'
import { OLDEST_SERVED } from '../../src/base/release.ts'
import { AdminClient } from '../../src/client/api/admin/admin-client.ts'
import { connect } from '../../src/client/api/connection/connect.ts'
import { FakeCluster, outcomeOf } from './fake-cluster.ts'
import { useGrpcNodes } from './grpc-node.ts'

const shards = [{ shard: 1 }]
const OLD = { full: true, shards, clusterVersion: OLDEST_SERVED - 1 }
const TOO_OLD = { code: 'UNIMPLEMENTED', message: /requires cluster version .*cluster finalize/ }

describe('client: a cluster below the oldest version that is served', () => {
  const { start, closing } = useGrpcNodes()

  it('fails connect, also if it reports no version, but can be administered', async () => {
    for (const routes of [OLD, { shards }]) {
      const { address, executed } = await start('own', { routes })
      await assert.rejects(connect([address]), TOO_OLD)
      const admin = closing(new AdminClient([address], { timeoutMs: 15_000 }))
      await admin.call('DropKeyspace', { name: 'a' })
      assert.deepEqual(executed, ['DropKeyspace'])
    }
  })

  it('fails the calls of a client that connected while it started, until its upgrade', async () => {
    const cluster = new FakeCluster(['a:1'])
    cluster.routes = { full: true, clusterVersion: 1 }
    const kv = await cluster.client()
    const { events } = cluster.node('a:1').sessions[0]!
    const waiting = assert.rejects(kv.get('k'), TOO_OLD)
    await cluster.time.pass(100)
    events.routes(OLD)
    await Promise.all([waiting, assert.rejects(kv.put('k', 'v'), TOO_OLD), cluster.time.pass(100)])
    assert.equal(cluster.arrivals.length, 1)

    events.routes({ ...OLD, clusterVersion: OLDEST_SERVED })
    // A node that lags does not lower the version.
    events.routes(OLD)
    cluster.behaviour = ({ reply }) => reply({ get: {} })
    assert.deepEqual(await outcomeOf(cluster.time, kv.get('k')), { result: undefined })
    await kv.close()
  })
})
