/** The build of field indexes. */
import assert from 'node:assert/strict'
import sinon from 'sinon'
import { json } from '../../../../src/client/index.ts'
import { wire } from '../../../../src/net/wire/protobuf.ts'
import { createKeyspace } from '../../../../src/server/services/admin/keyspaces.ts'
import { isHeadKey } from '../../../../src/shard/rows/keys.ts'
import { IndexedData, type Issue } from '../../../cluster/rig/indexed-data.ts'
import { keysFrom } from '../../../cluster/rig/ordered-data.ts'

const issueOf = (at: number): Issue => ({ state: `state${at % 50}`, rank: at % 7, labels: ['a'] })
const ONE_SHARD = { nodes: 1, settings: { initialShards: 1, replicaCheckEvery: '0ms' } }

afterEach(() => sinon.restore())

describe('the build of a field index', () => {
  it('is replaced by a walk for a small collection, and reports progress for a large one', async () => {
    const diskReserve = 2 ** 20
    const rig = await IndexedData.started({ nodes: 1, settings: { diskReserve } })
    const host = rig.cluster.node(1)
    await rig.put(keysFrom('issue:', 300), issueOf)
    await rig.written()
    host.leaveFree(1.45 * diskReserve)
    await rig.define('byState')
    await rig.put(keysFrom('issue:', 20, 290), (at) => issueOf(at * 50))
    await rig.assertFinds('byState', ['state0', 'state41'], 4)
    assert.equal(rig.progressOn(host, 'byState'), 0)
    host.capacityBytes = Infinity
    await rig.drop()
    await rig.put(keysFrom('issue:', 2100), issueOf)
    await rig.written()
    host.leaveFree(1.45 * diskReserve)
    await rig.written()
    await rig.define('byState')
    await rig.written()
    const outcome = await rig.ask(host, 'byState', { equals: [] })
    assert(outcome.kind === 'read' && outcome.reply.kind === 'ordered')
    const { isIndexed, rows, progress } = outcome.reply
    assert.deepEqual({ isIndexed, rows, progress }, { isIndexed: false, rows: [], progress: 0 })
    host.capacityBytes = Infinity
    await rig.built('byState')
    await rig.assertFinds('byState', ['state0'])
    await rig.assertExactRows()
  })

  it('happens on a node that was down, for large documents too, and skips other keyspaces', async () => {
    const rig = await IndexedData.started({ nodes: 3, settings: { initialShards: 2 } })
    const { cluster, data } = rig
    await data.run(
      createKeyspace(cluster.node(1).node, new wire.CreateKeyspaceRequest({ name: 'b' })),
    )
    const then = keysFrom('issue:', 1000).map((key) => {
      return { op: 'put', key, value: json(issueOf(0)), keyspace: 'b' } as const
    })
    for (const prefix of ['x', 'y', 'z'])
      await data.run(
        data.kv.transactOnce({ then: then.map((each) => ({ ...each, key: each.key + prefix })) }),
      )
    await rig.put(keysFrom('issue:', 50), issueOf)
    // A replica stores large values out of line only after its first batch.
    await rig.written()
    await rig.put(['issue:large'], () => ({ ...issueOf(0), text: 'x'.repeat(70_000) }))
    await rig.written()
    await data.run(cluster.node(3).shutDown())
    await rig.built('byState', 'byLabel')
    await cluster.start(3)
    await rig.built('byState', 'byLabel')
    await rig.assertExactRows()
  })

  it('waits for a batch that was built before the index was known', async () => {
    const rig = await IndexedData.started(ONE_SHARD)
    const { engine } = rig.cluster.node(1).directory
    const write = engine.write.bind(engine)
    let release: (() => void) | undefined
    sinon.stub(engine, 'write').callsFake(async (batch) => {
      const keys: Buffer[] = []
      const put = (key: Buffer): void => void keys.push(key)
      batch.forEach({ put, delete: () => undefined, deleteRange: () => undefined })
      if (keys.some(isHeadKey) && release === undefined)
        await new Promise<void>((go) => (release = go))
      return write(batch)
    })
    await rig.put(['issue:1'], issueOf)
    await rig.cluster.time.until(() => release !== undefined, 'the batch')
    await rig.define('byState')
    await rig.cluster.time.pass(500)
    release!()
    await rig.built('byState')
    await rig.assertExactRows()
  })

  for (const isRedefined of [false, true]) {
    const what = isRedefined ? 'a drop and redefinition' : 'a power failure'
    it(`misses no document after ${what} at any of its steps, while documents change`, async () => {
      const rig = await IndexedData.started(ONE_SHARD)
      const { cluster, data } = rig
      const host = cluster.node(1)
      const keys = keysFrom('issue:', 2100)
      await rig.put(keys, issueOf)
      for (let step = 1, isDone = false; !isDone; step++) {
        await rig.drop()
        await rig.written()
        await data.run(host.directory.engine.flush())
        await rig.put(keys.slice(0, 20), (at) => issueOf(at + step))
        let steps = 0
        host.engineLatencyMs = () => 20
        host.engineTap = (operation) => {
          if (operation === 'multiGet' || !host.isUp || !rig.indexOn(host, 'byState')?.build) return
          if (++steps === step && !isRedefined) host.crash()
        }
        await rig.define('byState')
        const isOver = () => steps >= step || rig.progressOn(host, 'byState') === 1
        await cluster.time.until(isOver, 'the step')
        isDone = steps < step
        assert(!isDone || step > 6, `the build has only ${steps} steps`)
        host.engineTap = () => undefined
        if (isRedefined) await rig.drop()
        else {
          if (host.isUp) host.crash()
          await cluster.start(1)
        }
        await rig.put(keys.slice(10, 30), (at) => issueOf(at * step))
        await rig.built('byState')
        await rig.written()
        assert.deepEqual((await rig.indexErrors(host)).missing, [], `step ${step}`)
        await rig.assertFinds('byState', ['state0'])
      }
      cluster.assertHealthy()
    })
  }
})
