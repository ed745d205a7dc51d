import assert from 'node:assert/strict'
import sinon from 'sinon'
import { RELEASE } from '../../../src/base/release.ts'
import { metaKey, tableBounds, type TABLE } from '../../../src/shard/rows/keys.ts'
import { hasOutline } from '../../../src/shard/rows/large-rows.ts'
import type { Row } from '../../../src/storage/engine.ts'
import { releaseAt } from '../rig/releases.ts'
import { RigCluster } from '../rig/rig-cluster.ts'

describe('large values in a cluster that is migrated from version 14', () => {
  it('get outlines, and rows of their own below 64 KiB, and the earlier versions stay readable', async () => {
    const cluster = await RigCluster.started({
      nodes: 3,
      release: releaseAt(14),
      settings: { initialShards: 1 },
    })
    const stored = (table: keyof typeof TABLE): Promise<Row[]> =>
      cluster.waitFor(cluster.node(1).directory.engine.iterate(tableBounds(table)))
    const written: [key: string, value: string, at: number][] = []
    /** The format of the replica's state, and the number of outlines and of large rows. */
    const storedAfterPuts = async (letter: string): Promise<number[]> => {
      await cluster.time.pass(60_000)
      for (const [key, length] of [
        ['medium', 3_000],
        ['large', 70_000],
      ] as const) {
        await cluster.waitFor(cluster.client(1).put('small', letter))
        await cluster.time.pass(5_000)
        const value = letter.repeat(length)
        written.push([key, value, await cluster.waitFor(cluster.client(1).put(key, value))])
      }
      await cluster.time.pass(5_000)
      const { engine } = cluster.node(1).directory
      const meta = await cluster.waitFor(engine.get(metaKey(cluster.shards[0]!)))
      const outlines = (await stored('heads')).filter(({ value }) => hasOutline(value))
      await cluster.assertEqualReplicas(cluster.shards[0]!)
      return [meta![0]!, outlines.length, (await stored('large')).length]
    }
    assert.deepEqual(await storedAfterPuts('a'), [7, 0, 1])
    for (const id of [1, 2, 3]) cluster.crash(id)
    for (const id of [1, 2, 3]) await cluster.install(id, RELEASE)
    assert.deepEqual(await storedAfterPuts('b'), [8, 2, 3])
    for (const [key, value, at] of written)
      assert.equal(await cluster.waitFor(cluster.client(1).get(key, at)), value)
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
