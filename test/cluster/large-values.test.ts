import assert from 'node:assert/strict'
import { RELEASE } from '../../src/base/release.ts'
import { tableBounds } from '../../src/shard/rows/keys.ts'
import { BEFORE } from './rig/releases.ts'
import { RigCluster } from './rig/rig-cluster.ts'

describe('large values in a cluster that is upgraded', () => {
  it('get rows of their own only when every node can read those', async () => {
    const cluster = await RigCluster.started({ nodes: 3, release: BEFORE })
    const largeRowsAfterPuts = async (): Promise<number> => {
      await cluster.time.pass(60_000)
      for (const letter of 'abc') {
        await cluster.settled(cluster.client(1).put('key', letter.repeat(70_000)))
        await cluster.time.pass(5_000)
      }
      const { engine } = cluster.node(1).directory
      return (await cluster.settled(engine.iterate(tableBounds('large')))).length
    }
    for (const id of [1, 2]) await cluster.install(id, RELEASE)
    assert.equal(await largeRowsAfterPuts(), 0)
    await cluster.install(3, RELEASE)
    assert((await largeRowsAfterPuts()) >= 2, 'from the second batch on')
    await cluster.assertEqualReplicas(cluster.node(1).shardOf('key'))
    cluster.assertHealthy()
  })
})
