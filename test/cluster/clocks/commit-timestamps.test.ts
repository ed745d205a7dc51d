/** The timestamp that `transactWithTimestamp` returns, on three nodes. */
import assert from 'node:assert/strict'
import type { Client } from '../../../src/client/api/client.ts'
import { keysOfShards, RigCluster } from '../rig/rig-cluster.ts'
import { RigSdk } from '../rig/rig-sdk.ts'

describe('the commit timestamp of a transaction', () => {
  let cluster: RigCluster
  let kv: Client
  let keys: string[]

  const run = <Result>(promise: Promise<Result>) => cluster.waitFor(promise)

  before(async () => {
    // Each leader takes timestamps from its own clock.
    cluster = await RigCluster.started({
      nodes: 3,
      spreadLeaders: true,
      settings: { initialShards: 2 },
    })
    kv = await new RigSdk(cluster).connect('ada')
    keys = [...keysOfShards(cluster).values()]
  })
  afterEach(() => cluster.assertHealthy())

  it('is that of its versions, in one shard or several, also after a lost attempt', async () => {
    for (const written of [keys.slice(0, 1), keys]) {
      let attempts = 0
      const { result, timestamp } = await run(
        kv.transactWithTimestamp(async (tx) => {
          await tx.get(keys[0]!)
          if (++attempts === 1) await kv.put(keys[0]!, 'in between')
          for (const key of written) tx.put(key, 'mine')
          return attempts
        }),
      )
      assert.equal(result, 2)
      for (const key of written) assert.equal((await run(kv.get(key)))!.timestamp, timestamp)
    }
  })

  it('is one at which the reads held if it only reads, and 0 if it does nothing', async () => {
    await run(kv.put('k', 'read'))
    const { result, timestamp: at } = await run(kv.transactWithTimestamp((tx) => tx.get('k')))
    await run(kv.put('k', 'later'))
    assert.deepEqual(await run(kv.get('k', { at })), result)
    assert.deepEqual(await run(kv.transactWithTimestamp(() => 1)), { result: 1, timestamp: 0 })
  })
})
