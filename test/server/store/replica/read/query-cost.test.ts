/** What expired and wide documents cost a query and a write. */
import assert from 'node:assert/strict'
import sinon from 'sinon'
import { RELEASE } from '../../../../../src/base/release.ts'
import { PageRows } from '../../../../../src/shard/reads/page-rows.ts'
import { WriteBatch } from '../../../../../src/storage/write-batch.ts'
import { FIELD_ROWS, IndexedData, type Issue } from '../../../../cluster/rig/indexed-data.ts'
import { keysFrom } from '../../../../cluster/rig/ordered-data.ts'

const issueOf = (rank: number): Issue => ({ state: 'open', rank })

async function indexed(name: 'byState' | 'byLabel') {
  const rig = await IndexedData.started({ nodes: 1, settings: { initialShards: 1 } })
  await rig.built(name)
  return { rig, host: rig.cluster.node(1) }
}

afterEach(() => sinon.restore())

describe('expired documents', () => {
  async function expiring() {
    const { rig, host } = await indexed('byState')
    await rig.put(keysFrom('issue:', 300), issueOf, 3000)
    await rig.put(['issue:live'], () => issueOf(1000))
    const before = rig.now()
    await rig.cluster.time.pass(8000)
    const cost = async (): Promise<number> => {
      await rig.cluster.time.pass(100)
      return rig.data.rowsRead(async () => {
        const { rows } = await rig.data.run(rig.data.kv.query('issues', 'byState', { limit: 1 }))
        assert.equal(rows[0]!.key, 'issue:live')
      })
    }
    return { rig, host, before, cost }
  }

  it('are not read, and only one query passes their index rows', async () => {
    const { rig, host, before, cost } = await expiring()
    const taken = sinon.spy(PageRows.prototype, 'take')
    assert((await cost()) < 330)
    assert.deepEqual(
      taken.args.flatMap(([heads]) => heads.map(({ key }) => key)),
      ['issue:live'],
    )
    assert.equal(await cost(), 2)
    await rig.cluster.install(1, RELEASE)
    await rig.cluster.ready()
    const late = await rig.ask(host, 'byState', { equals: [] }, { at: before })
    assert.match(JSON.stringify(late), /TOO_OLD/)
  })

  it('keep their rows while a query at an earlier timestamp is running', async () => {
    const { rig, before, cost } = await expiring()
    for (let round = 0; round < 4; round++) {
      assert.equal((await rig.find('byState', 'open', { at: before })).length, 301)
      await cost()
      await rig.cluster.time.pass(4000)
    }
  })

  it('are found if their TTL was changed in time, despite the rows of earlier heads', async () => {
    const { rig, host } = await indexed('byState')
    const { engine } = host.directory
    const keys = keysFrom('issue:', 40)
    await rig.put(keys, issueOf, 8000)
    await rig.written()
    const former = new WriteBatch()
    for (const { key, value } of await rig.data.run(engine.iterate(FIELD_ROWS)))
      former.put(key, value)
    await rig.put(keys, issueOf, 600_000)
    await rig.put(keys.slice(0, 20), issueOf)
    await rig.assertExactRows()
    await rig.data.run(engine.write(former))
    for (const limit of [1, 19, 25]) await rig.assertFinds('byState', ['open'], limit)
  })
})

describe('documents with many elements', () => {
  it('are not read by a query for another element', async () => {
    const { rig } = await indexed('byLabel')
    const cost = () => rig.data.rowsRead(() => rig.find('byLabel', 'guest'))
    for (const [elements, rows] of [
      [1001, 0],
      [10_000, 3],
    ] as const) {
      await rig.put(keysFrom('issue:', 3), (at) => ({
        ...issueOf(at),
        labels: keysFrom('', elements),
      }))
      await rig.written()
      assert.equal(await cost(), rows)
      await rig.assertFinds('byLabel', ['01000'], 2)
    }
  })

  it('are indexed in bounded batches, after each of which every head has its rows', async () => {
    const { rig, host } = await indexed('byLabel')
    const keys = keysFrom(`issue:${'k'.repeat(4000)}`, 40)
    const put = (label: string) =>
      rig.put(keys, (at) => ({ ...issueOf(at), labels: keysFrom(label, 50) }))
    await put('a')
    await rig.assertExactRows()
    const { engine } = host.directory
    const write = engine.write.bind(engine)
    const held: (() => void)[] = []
    const writes = sinon.stub(engine, 'write').callsFake(async (batch) => {
      if (batch.byteSize > 100_000) await new Promise<void>((go) => held.push(go))
      return write(batch)
    })
    await put('b')
    await rig.written()
    while (held.length > 0) {
      assert.equal((await rig.indexErrors(host)).missing.length, 0)
      held.shift()!()
      await rig.cluster.time.pass(100)
    }
    const largest = Math.max(...writes.args.map(([batch]) => batch.byteSize))
    assert(largest < 6 << 20, `a batch has ${largest} bytes`)
    await rig.assertExactRows()
  })
})
