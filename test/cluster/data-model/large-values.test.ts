import assert from 'node:assert/strict'
import sinon from 'sinon'
import { RELEASE, releaseOf } from '../../../src/base/release.ts'
import { tableBounds } from '../../../src/shard/rows/keys.ts'
import { RigCluster } from '../rig/rig-cluster.ts'

describe('large values in a cluster that is upgraded', () => {
  it('get rows of their own only when every node can read those', async () => {
    const withoutLargeRows = releaseOf(RELEASE.versions.slice(0, 2))
    const cluster = await RigCluster.started({ nodes: 3, release: withoutLargeRows })
    const largeRowsAfterPuts = async (): Promise<number> => {
      await cluster.time.pass(60_000)
      for (const letter of 'abc') {
        await cluster.waitFor(cluster.client(1).put('key', letter.repeat(70_000)))
        await cluster.time.pass(5_000)
      }
      const { engine } = cluster.node(1).directory
      return (await cluster.waitFor(engine.iterate(tableBounds('large')))).length
    }
    for (const id of [1, 2]) await cluster.install(id, RELEASE)
    assert.equal(await largeRowsAfterPuts(), 0)
    await cluster.install(3, RELEASE)
    assert((await largeRowsAfterPuts()) >= 2, 'from the second batch on')
    await cluster.assertEqualReplicas(cluster.node(1).shardOf('key'))
    cluster.assertHealthy()
  })
})

describe('large values beside a prefix', () => {
  const prefix = Buffer.from('wanted')
  const value = 'v'.repeat(70_000)
  let cluster: RigCluster
  let from: number
  let rowsRead: number

  beforeEach(async () => {
    cluster = await RigCluster.started({ nodes: 1, settings: { replicas: 1, initialShards: 1 } })
    const client = cluster.client(1)
    from = await cluster.waitFor(client.put('first', 'small'))
    await cluster.time.pass(5_000)
    for (let i = 0; i < 40; i++) await cluster.waitFor(client.put(`other-${i}`, value))
    await cluster.waitFor(client.put('wanted', value))
    await cluster.time.pass(5_000)
    rowsRead = 0
    const { engine } = cluster.node(1).directory
    const snapshot = engine.snapshot.bind(engine)
    sinon.stub(engine, 'snapshot').callsFake(() => {
      const frozen = snapshot()
      const multiGet = frozen.multiGet.bind(frozen)
      frozen.multiGet = (keys) => {
        rowsRead += keys.length
        return multiGet(keys)
      }
      return frozen
    })
  })
  afterEach(() => sinon.restore())

  it('are not read by a scan', async () => {
    const { scan } = await cluster.waitFor(cluster.client(1).ask({ scan: { prefix } }))
    assert.deepEqual(
      scan!.rows!.map((row) => row.value!.string === value),
      [true],
    )
    assert.equal(rowsRead, 2, 'the head and the large row of the one key')
  })

  it('are not read by a watch that catches up', async () => {
    const client = cluster.client(1)
    const first = await cluster.waitFor(client.ask({ watch: { watch: 1, prefix, from } }))
    const token = first.watch!.token!
    const { watch } = await cluster.waitFor(client.ask({ watch: { watch: 1, prefix, token } }))
    assert.deepEqual(
      watch!.events!.map((row) => row.value!.string === value),
      [true],
    )
    assert.equal(rowsRead, 2, 'the head and the large row of the one key')
  })
})
