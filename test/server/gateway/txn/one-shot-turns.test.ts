import assert from 'node:assert/strict'
import sinon from 'sinon'
import { Meters } from '../../../../src/metrics/meters.ts'
import { TransactionCall } from '../../../../src/server/gateway/txn/transaction-call.ts'
import { keysOfShards, RigCluster } from '../../../cluster/rig/rig-cluster.ts'

describe('a burst of cross-shard one-shot transactions', () => {
  afterEach(() => sinon.restore())

  it('runs at most 128 at once on a gateway, and commits them all', async () => {
    const cluster = await RigCluster.started({ nodes: 1, seed: 4, settings: { initialShards: 2 } })
    const client = cluster.client(1)
    const started = sinon.spy(Meters.prototype, 'transactionStarted')
    let mostRunning = 0
    const encode = sinon.stub(TransactionCall.prototype, 'encode').callsFake(function (outcome) {
      mostRunning = Math.max(mostRunning, started.callCount - encode.callCount + 1)
      return encode.wrappedMethod.call(this, outcome)
    })
    const burst = Array.from({ length: 300 }, (_, at) => {
      const then = [...keysOfShards(cluster, `order:${at}`).values()].map((key) => {
        return { delete: { key: Buffer.from(key) } }
      })
      return client.ask({ transact: { header: client.header(), then } })
    })
    await cluster.waitFor(Promise.all(burst))
    assert.deepEqual([encode.callCount, mostRunning], [300, 128])
    cluster.assertHealthy()
  })
})
