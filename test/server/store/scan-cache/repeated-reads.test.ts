import assert from 'node:assert/strict'
import { json } from '../../../../src/client/index.ts'
import { decodeIndexRow } from '../../../../src/shard/rows/index-rows.ts'
import { WriteBatch } from '../../../../src/storage/write-batch.ts'
import { IndexedData } from '../../../cluster/rig/indexed-data.ts'
import { keysFrom } from '../../../cluster/rig/ordered-data.ts'

const KEYS = keysFrom('issue:', 400)

describe('repeated reads on three nodes', () => {
  let rig, data, kv

  beforeEach(async () => {
    rig = await IndexedData.started({ settings: { initialShards: 4 }, spreadLeaders: true })
    ;({ data } = rig)
    ;({ kv } = data)
    await rig.built('byState')
    await rig.put(KEYS, (at) => ({ state: at % 2 ? 'open' : 'done', rank: at }))
    await rig.written()
  })

  const query = async (options) => {
    const { rows } = await data.run(kv.query('issues', 'byState', { limit: 1000, ...options }))
    return rows.map(({ key }) => key)
  }

  async function assertReads() {
    const sorted = [...rig.issues].sort(([a], [b]) => (a < b ? -1 : 1))
    for (const reverse of [false, true]) {
      const { rows } = await data.run(kv.scanPage({ prefix: 'issue:', limit: 1000, reverse }))
      const found = rows.map(({ key, value }) => [key, value.value ?? value])
      assert.deepEqual(reverse ? found.toReversed() : found, sorted)
    }
    for (const state of ['open', 'done'])
      assert.deepEqual(await query({ equals: [state] }), rig.expected('byState', state))
    assert.equal(await data.run(kv.count({ prefix: 'issue:' })), sorted.length)
  }

  async function warm() {
    for (let i = 0; i < 2; i++) await assertReads()
  }

  it('read no engine rows from the third time on', async () => {
    assert((await data.rowsRead(warm)) > KEYS.length)
    assert.equal(await data.rowsRead(assertReads), 0)
  })

  it('stay cached while memory is short', async () => {
    await warm()
    for (const { node } of rig.cluster.running) node.limitCachesTo(1e-9)
    assert.equal(await data.rowsRead(assertReads), 0)
  })

  it('show each change, before and after the engine has it', async () => {
    await warm()
    await rig.put(KEYS.slice(0, 4), (at) => ({ state: 'open', rank: at, text: 'edited' }))
    await rig.put(['issue:00007+'], () => ({ state: 'open', rank: -1 }))
    await rig.delete([KEYS[101]])
    await assertReads()
    await rig.written()
    assert((await data.rowsRead(assertReads)) < KEYS.length / 4)
  })

  it('leave out keys that expire without a write', async () => {
    const expiring = KEYS.slice(50, 60)
    await rig.put(expiring, (rank) => ({ state: 'open', rank }), 20_000)
    await rig.written()
    await warm()
    await rig.cluster.time.pass(20_000)
    for (const key of expiring) rig.issues.delete(key)
    await assertReads()
  })

  it('read an earlier snapshot from history', async () => {
    const [at, before] = [rig.now(), rig.expected('byState', 'done')]
    await rig.put([KEYS[3], 'issue:new'], () => ({ state: 'done', rank: 0 }))
    await rig.written()
    await warm()
    const counted = rig.cluster.client(1).ask({ count: { prefix: Buffer.from('issue:'), at } })
    assert.equal((await data.run(counted)).count.count, KEYS.length)
    assert.deepEqual(await rig.find('byState', 'done', { at }), before)
  })

  it('do not return a document under an index row that is left over', async () => {
    for (const host of rig.cluster.running) {
      const { table } = rig.indexOn(host, 'byState')
      const [replica] = host.node.store.replicas()
      const stored = await data.run(replica.environment.engine.iterate(table.bounds))
      const [done, open] = [stored[0], stored.at(-1)].map(decodeIndexRow)
      const batch = new WriteBatch()
      table.put(batch, done.segment, { ...done, fields: open.fields })
      await data.run(replica.environment.engine.write(batch))
    }
    await warm()
    await assertReads()
  })

  it('compare whole values that an index row has only the start of', async () => {
    const states = ['a', 'b'].map((end) => 'x'.repeat(300) + end)
    await rig.put(KEYS.slice(0, 20), (at) => ({ state: states[at % 2], rank: at }))
    await rig.written()
    for (let i = 0; i < 3; i++)
      for (const state of states)
        assert.deepEqual(await query({ equals: [state] }), rig.expected('byState', state))
  })

  it('exclude a bound whose JSON text is longer than its encoding', async () => {
    const bound = `m${'"'.repeat(200)}`
    await rig.put([KEYS[0]], () => ({ state: bound, rank: 0 }))
    await rig.written()
    for (let i = 0; i < 3; i++) {
      assert.deepEqual(await query({ gt: bound }), rig.expected('byState', 'open'))
      assert.deepEqual(await query({ lt: bound }), rig.expected('byState', 'done'))
    }
  })

  it('keep the truncated rows at which shorter pages have ended', async () => {
    const indexes = { byText: [{ path: '/text', type: 'string' }] }
    const notes = await data.run(
      kv.defineCollection('notes', { prefix: 'n:', indexes, wait: true }),
    )
    const keys = keysFrom('n:', 60)
    for (const key of keys) await data.run(kv.put(key, json({ text: key + 'x'.repeat(1200) })))
    await rig.written()
    for (let i = 0; i < 3; i++) await data.run(notes.query('byText', { limit: 3 }))
    const { rows } = await data.run(notes.query('byText', { limit: 100 }))
    assert.deepEqual(
      rows.map(({ key }) => key),
      keys,
    )
  })

  it('keep the rows that have expired only for later pages', async () => {
    await rig.put(KEYS.slice(20), (at: number) => ({ state: 'open', rank: at + 20 }), 60_000)
    await rig.written()
    const at = rig.now()
    await rig.cluster.time.pass(60_000)
    // A query at the earlier time keeps the expired rows in the engine.
    await rig.find('byState', 'done', { at })
    for (let i = 0; i < 3; i++) await query({ equals: ['open'], limit: 10 })
    assert.deepEqual(await rig.find('byState', 'open', { at }), rig.expected('byState', 'open'))
  })

  it('free their files when a keyspace is dropped', async () => {
    const { node } = rig.cluster.running[0]
    const place = (command) =>
      data.run(
        node.membership.placement.propose({ at: node.clock.now(), name: 'tenant', ...command }),
      )
    const rules = {
      partition: { kind: 'key' },
      policy: 'auto',
      quotaBytes: 0,
      retentionMs: 3_600_000,
    }
    await place({ kind: 'create-keyspace', ...rules })
    await data.run(kv.put('secret', json({}), { keyspace: 'tenant' }))
    await warm()
    const bytes = () => rig.cluster.running.map((each) => each.node.scanCache.diskBytes)
    assert(Math.min(...bytes()) > 0)
    await place({ kind: 'drop-keyspace', id: 0 })
    await rig.cluster.time.until(() => Math.max(...bytes()) === 0, 'empty caches')
  })
})
