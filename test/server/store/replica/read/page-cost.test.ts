/** The engine rows that a page in key order reads. */
import assert from 'node:assert/strict'
import sinon from 'sinon'
import { RELEASE } from '../../../../../src/base/release.ts'
import { keysFrom, OrderedData } from '../../../../cluster/rig/ordered-data.ts'

describe('a page of 100 rows', () => {
  const keys = keysFrom('key:', 700)
  let data: OrderedData

  beforeEach(async () => {
    data = await OrderedData.started({ nodes: 1, settings: { initialShards: 1 } })
    await data.put(keys)
    await data.cluster.time.pass(5_000)
  })
  afterEach(() => sinon.restore())

  function rowsRead(): Promise<number> {
    return data.rowsRead(async () => {
      const { rows } = await data.run(data.kv.scanPage({ limit: 100 }))
      assert.deepEqual(
        rows.map(({ key, value }) => [key, value]),
        [...data.live].slice(0, 100).map((key) => [key, 'v']),
      )
    })
  }

  it('reads 104 index rows, and only the heads that are not cached', async () => {
    assert.equal(await rowsRead(), 104)
    await data.cluster.install(1, RELEASE)
    await data.cluster.ready()
    assert.equal(await rowsRead(), 204)
  })

  it('reads few more index rows than the deleted keys that it passes', async () => {
    await data.delete(keys.filter((_, at) => at % 5 === 0))
    await data.cluster.time.pass(5_000)
    // The page ends at the 125th key.
    assert.equal(await rowsRead(), 142)
  })

  it('has the versions of its snapshot, if cached heads change while it reads the index', async () => {
    const { engine } = data.cluster.node(1).directory
    const snapshot = engine.snapshot.bind(engine)
    let hasChanged = false
    sinon.stub(engine, 'snapshot').callsFake(() => {
      const frozen = snapshot()
      const iterate = frozen.iterate.bind(frozen)
      frozen.iterate = async (range) => {
        if (!hasChanged) {
          hasChanged = true
          await data.kv.put(keys[3]!, 'newer')
          await data.kv.delete(keys[4]!)
        }
        return iterate(range)
      }
      return frozen
    })
    assert.equal(await rowsRead(), 106)
    assert(hasChanged)
  })
})
