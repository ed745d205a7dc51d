/** The removal, check and sweep of field indexes. */
import assert from 'node:assert/strict'
import sinon from 'sinon'
import { RELEASE } from '../../../../src/base/release.ts'
import { decodeReport } from '../../../../src/net/peer/check-codec.ts'
import { wire } from '../../../../src/net/wire/protobuf.ts'
import { checkShard } from '../../../../src/server/services/admin/shard-checks.ts'
import { FieldIndex } from '../../../../src/server/store/indexes/field-index.ts'
import { decodeIndexRow } from '../../../../src/shard/rows/index-rows.ts'
import { FIELD_INDEX_STATES } from '../../../../src/shard/rows/keys.ts'
import { WriteBatch } from '../../../../src/storage/write-batch.ts'
import { FIELD_ROWS, IndexedData, type Issue } from '../../../cluster/rig/indexed-data.ts'
import { keysFrom } from '../../../cluster/rig/ordered-data.ts'

const issueOf = (at: number): Issue => ({ state: `state${at % 50}`, rank: at % 7, labels: ['a'] })
const ONE_SHARD = { nodes: 1, settings: { initialShards: 1, replicaCheckEvery: '0ms' } }

afterEach(() => sinon.restore())

describe('a complete field index', () => {
  it('is kept when a restarted node has an older map that lacks it', async () => {
    const rig = await IndexedData.started(ONE_SHARD)
    const host = rig.cluster.node(1)
    await rig.built('byState')
    await rig.cluster.install(1, RELEASE)
    const index = rig.indexOn(host, 'byState')!
    assert.equal(index.isBuildPrepared, false, 'it was built again')
    const [replica] = host.node.store.replicas()
    replica!.environment.keyIndex.fields.define([], index.since - 1)
    await rig.written()
    assert.equal(rig.indexOn(host, 'byState'), index)
  })
})

describe('a field index whose stored state has no types', () => {
  it('loses its rows at startup, and is built again', async () => {
    const rig = await IndexedData.started(ONE_SHARD)
    const host = rig.cluster.node(1)
    await rig.built('byState')
    await rig.put(keysFrom('issue:', 20), issueOf)
    await rig.written()
    const { table, number } = rig.indexOn(host, 'byState')!
    const rowsIn = (bounds: typeof FIELD_ROWS) =>
      rig.data.run(host.directory.engine.iterate(bounds))
    const { key, value } = (await rowsIn(FIELD_INDEX_STATES))[0]!
    // It ends with an empty list of types and the flag of a drop. The third byte is that flag here.
    const retired = Buffer.from(value.subarray(0, -2)).fill(0, 2, 3)
    assert.deepEqual([value[2], ...value.subarray(-2)], [1, 0, 0])
    await rig.data.run(host.directory.engine.write(new WriteBatch().put(key, retired)))
    await rig.data.run(host.directory.engine.flush())
    await rig.cluster.install(1, RELEASE)
    await rig.written()
    const rebuilt = rig.indexOn(host, 'byState')!
    assert.deepEqual([rebuilt.number, rebuilt.build], [number + 1, undefined])
    assert.deepEqual(await rowsIn(table.bounds), [])
    assert.equal((await rowsIn(rebuilt.table.bounds)).length, 20)
    assert.equal((await rowsIn(FIELD_INDEX_STATES)).length, 1)
  })
})

describe('a dropped field index', () => {
  it('loses its rows and its state, and costs later writes nothing', async () => {
    const rig = await IndexedData.started(ONE_SHARD)
    const { engine } = rig.cluster.node(1).directory
    await rig.built('byState', 'byLabel')
    await rig.put(keysFrom('issue:', 20), issueOf)
    await rig.written()
    await rig.drop()
    await rig.put(keysFrom('issue:', 20, 10), issueOf)
    await rig.written()
    for (const bounds of [FIELD_ROWS, FIELD_INDEX_STATES])
      assert.deepEqual(await rig.data.run(engine.iterate(bounds)), [])
  })

  it('is not taken for complete after an interrupted removal, if it is defined again', async () => {
    const rig = await IndexedData.started(ONE_SHARD)
    const { cluster } = rig
    const host = cluster.node(1)
    await rig.built('byState')
    const { engine } = host.directory
    const write = engine.write.bind(engine)
    sinon.stub(engine, 'write').callsFake((batch) => {
      const removes = batch.deletedRangeStarts.some((start) => start[0] === FIELD_ROWS.gte[0])
      return removes ? new Promise(() => undefined) : write(batch)
    })
    await rig.drop()
    await rig.put(keysFrom('issue:', 20), issueOf)
    await rig.written()
    await rig.define('byState')
    await rig.written()
    const states = await rig.data.run(engine.iterate(FIELD_INDEX_STATES))
    const loaded = states.map(({ value }) => FieldIndex.load(value))
    assert.deepEqual(
      loaded.map(({ isDropped }) => isDropped),
      [true],
    )
    await cluster.install(1, RELEASE)
    await rig.built('byState')
    await rig.assertExactRows()
  })
})

describe('a replica check of a field index', () => {
  async function damaged(change: 'missing' | 'extra') {
    const rig = await IndexedData.started({ ...ONE_SHARD, nodes: 3 })
    const host = rig.cluster.node(2)
    await rig.built('byState')
    await rig.put(['issue:1'], () => issueOf(1))
    await rig.written()
    const [row] = await rig.data.run(host.directory.engine.iterate(FIELD_ROWS))
    const batch = new WriteBatch()
    if (change === 'missing') batch.delete(row!.key)
    else {
      batch.put(row!.key, row!.value)
      await rig.put(['issue:1'], () => issueOf(2))
      await rig.written()
    }
    await rig.data.run(host.directory.engine.write(batch))
    assert.deepEqual((await rig.indexErrors(host))[change], [decodeIndexRow(row!).key])
    return { rig, host }
  }

  async function check({ cluster, data }: IndexedData): Promise<void> {
    const ask = async (id: number) => {
      const request = new wire.CheckShardRequest({ shard: cluster.shards[0]!, check: id })
      const response = await checkShard(cluster.node(1).node, request)
      return decodeReport(new wire.CheckShardResponse(response))
    }
    let report = await data.run(ask(0))
    while (report.state === 'running') {
      await cluster.time.pass(250)
      report = await data.run(ask(report.check))
    }
    assert.deepEqual([report.state, report.differences], ['done', []])
  }

  it('rebuilds it if a row is missing, and logs an error', async () => {
    const { rig, host } = await damaged('missing')
    await check(rig)
    await rig.written()
    assert.deepEqual(await rig.indexErrors(host), { missing: [], extra: [] })
    assert.match(host.failures.join(), /index of "issue:" by "\/state", "\/rank" lacks a key/)
  })

  it('removes a row whose document has other values', async () => {
    const { rig } = await damaged('extra')
    await check(rig)
    await rig.assertExactRows()
  })

  for (const when of ['before', 'during', 'and evicted during'] as const) {
    it(`keeps such a row if its values are written again ${when} the sweep`, async () => {
      const { rig, host } = await damaged('extra')
      await rig.cluster.install(2, RELEASE)
      await rig.written()
      const { machine } = host.node.store.replica(rig.cluster.shards[0]!)!
      const { extraIndexRows } = machine
      const { table } = rig.indexOn(host, 'byState')!
      const stored = await rig.data.run(host.directory.engine.iterate(FIELD_ROWS))
      const search = () => extraIndexRows.suspects(table, [decodeIndexRow(stored[0]!)])
      let suspects = search()
      assert.equal(suspects.rows.length, 1)
      await rig.put(['issue:1'], () => issueOf(1))
      await rig.cluster.time.pass(500)
      if (when === 'before') suspects = search()
      await rig.written()
      if (when === 'and evicted during') machine.internals.heads.evict(Infinity)
      extraIndexRows.remove(suspects)
      await rig.put(['issue:2'], issueOf)
      await rig.assertExactRows()
    })
  }
})
