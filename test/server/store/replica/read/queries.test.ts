/** A node's part of a query: which keys are candidates, and how they are verified. */
import assert from 'node:assert/strict'
import sinon from 'sinon'
import { RELEASE } from '../../../../../src/base/release.ts'
import { WriteBatch } from '../../../../../src/storage/write-batch.ts'
import { FIELD_ROWS, IndexedData, type Issue } from '../../../../cluster/rig/indexed-data.ts'
import { keysFrom } from '../../../../cluster/rig/ordered-data.ts'

const STATES = ['open', 'closed']
const issueOf = (at: number): Issue => ({ state: STATES[at % 2]!, rank: (at * 7) % 11 })

async function indexed(count: number): Promise<{ rig: IndexedData; keys: string[] }> {
  const rig = await IndexedData.started({ nodes: 1, settings: { initialShards: 2 } })
  const keys = keysFrom('issue:', count)
  await rig.built('byState', 'byLabel')
  await rig.put(keys, issueOf)
  await rig.written()
  return { rig, keys }
}

afterEach(() => sinon.restore())

describe("a node's part of a query", () => {
  it('merges dirty heads with the index, and parses each of them once', async () => {
    const { rig, keys } = await indexed(200)
    await rig.put([...keys.slice(0, 90), ...keysFrom('issue:new', 30)], (at) => issueOf(at * 3 + 1))
    await rig.delete(keys.slice(90, 110))
    // The scan cache parses the stored heads that it keeps.
    sinon.stub(rig.cluster.node(1).node.scanCache, 'open')
    const fieldsOf = sinon.spy(rig.indexOn(rig.cluster.node(1), 'byState')!, 'fieldsOf')
    await rig.assertFinds('byState', STATES, 9)
    assert.equal(fieldsOf.callCount, 140)
    await rig.put(keys.slice(0, 10), (at) => issueOf(at * 3))
    await rig.assertFinds('byState', STATES, 9)
  })

  for (const where of ['memory', 'the engine', 'the engine of a restarted node'] as const) {
    it(`finds the values at its timestamp, when newer heads are in ${where}`, async () => {
      const { rig, keys } = await indexed(100)
      const [at, expected] = [rig.now(), rig.expected('byState', 'open')]
      await rig.put([...keys.slice(0, 60), 'issue:new'], (each) => issueOf(each * 3 + 1))
      await rig.delete(keys.slice(60, 70))
      if (where !== 'memory') await rig.written()
      if (where === 'the engine') await rig.put(keys.slice(0, 10), issueOf)
      if (where === 'the engine of a restarted node') await rig.cluster.install(1, RELEASE)
      for (const reverse of [false, true])
        assert.deepEqual(await rig.find('byState', 'open', { at, limit: 6, reverse }), expected)
    })
  }

  it('refuses a timestamp since which the change index may lack keys', async () => {
    const { rig, keys } = await indexed(20)
    const at = rig.now()
    await rig.put(keys, (each) => issueOf(each + 1))
    await rig.written()
    const host = rig.cluster.node(1)
    for (const { machine } of host.node.store.replicas()) machine.garbage.listsLost()
    assert.match(JSON.stringify(await rig.ask(host, 'byState', { equals: [] }, { at })), /TOO_OLD/)
    await rig.assertFinds('byState', STATES)
  })

  it('returns a document once and in its place, despite extra rows', async () => {
    const { rig, keys } = await indexed(30)
    const { engine } = rig.cluster.node(1).directory
    const former = new WriteBatch()
    for (const { key, value } of await rig.data.run(engine.iterate(FIELD_ROWS)))
      former.put(key, value)
    await rig.put(keys, (at) => ({ ...issueOf(at), rank: issueOf(at).rank + 0.5 }))
    await rig.delete(keys.slice(0, 5))
    await rig.written()
    await rig.data.run(engine.write(former))
    await rig.assertFinds('byState', STATES, 4)
  })

  it('finds documents with overflow rows by any element, also after a restart', async () => {
    const { rig } = await indexed(0)
    const many = keysFrom('label'.repeat(50), 1001)
    await rig.put(keysFrom('issue:', 12), (at) => {
      return { ...issueOf(at), labels: at % 3 === 0 ? [many[7]!] : many }
    })
    const labels = [many[7]!, many[1000]!, 'unused']
    await rig.assertFinds('byLabel', labels, 2)
    await rig.written()
    assert.equal(rig.indexOn(rig.cluster.node(1), 'byLabel')!.table.writtenRows, 4 + 8 * 16)
    await rig.assertFinds('byLabel', labels, 2)
    await rig.cluster.install(1, RELEASE)
    await rig.assertFinds('byLabel', labels, 2)
  })

  it('reads no more rows for a page after most documents have left its range', async () => {
    const { rig, keys } = await indexed(2000)
    const host = rig.cluster.node(1)
    const page = () => rig.ask(host, 'byState', { equals: ['"open"'] }, { limit: 20 })
    const before = await rig.data.rowsRead(page)
    await rig.put(keys.slice(200), (at) => ({ ...issueOf(at), state: 'closed' }))
    await rig.written()
    assert.equal(await rig.data.rowsRead(page), before)
    assert(before <= 60, `${before} rows`)
  })
})
