/** Scans in key order, their cursors and the deletion of a prefix, through the SDK. */
import assert from 'node:assert/strict'
import sinon from 'sinon'
import { SeededRandom } from '../../../../src/base/random.ts'
import type { ScanPageOptions } from '../../../../src/client/index.ts'
import { KV_SERVICE } from '../../../../src/net/grpc/services.ts'
import { wire } from '../../../../src/net/wire/protobuf.ts'
import { KeyIndex } from '../../../../src/server/store/indexes/key-index.ts'
import { ScanCache } from '../../../../src/server/store/scan-cache/scan-cache.ts'
import { createKeyspace } from '../../../../src/server/services/admin/keyspaces.ts'
import { keysFrom, OrderedData } from '../../../cluster/rig/ordered-data.ts'
import { RigGrpc } from '../../../cluster/rig/rig-grpc.ts'
import { splitShard } from '../../../cluster/rig/split-shard.ts'

describe('a scan in key order', () => {
  let data: OrderedData
  const users = keysFrom('user:', 60)

  before(async () => {
    // The affected node must lead some shards, and follow others.
    data = await OrderedData.started({ spreadLeaders: true, seed: 5 })
    await data.put([...users, ...keysFrom('other:', 3000), 'user', 'user;', 'user:\0', 'user:\0\0'])
    await data.cluster.time.pass(5_000)
  })

  afterEach(() => {
    sinon.restore()
    data.cluster.assertHealthy()
  })

  const page = (options: ScanPageOptions) => data.run(data.kv.scanPage(options))

  async function assertRejected(options: ScanPageOptions, code: string, text: RegExp) {
    const error = await data.sdk.errorOf(data.kv.scanPage(options))
    assert.equal(error.code, code, error.message)
    assert.match(error.message, text)
  }

  it('equals a sorted model at every page size, with some writes not yet flushed', async () => {
    await data.put(keysFrom('user:', 10, 55))
    await data.delete(keysFrom('user:', 5, 20))
    for (const limit of [1, 2, 3, 7, 61, 62, 63, 10_000]) await data.assertScans('user:', limit)
    await data.assertScans()
  })

  it('starts in key order if "after" is present but undefined', async () => {
    const sorted = await data.scan({ prefix: 'user:', order: 'key', limit: 10 })
    assert.deepEqual(await data.scan({ prefix: 'user:', after: undefined, limit: 10 }), sorted)
  })

  it('intersects prefix, start, end and after', async () => {
    const random = new SeededRandom(1)
    const bounds = ['', 'a', 'user', 'user:', 'user:0001', users[7]!, users[40]!, 'user;', 'z']
    const any = () => bounds[random.integer(0, bounds.length - 1)]!
    for (let round = 0; round < 60; round++) {
      const [start, end, after] = [any(), any(), any()]
      const prefix = ['user', 'user:', 'user:0001'][round % 3]!
      const reverse = round % 2 === 1
      const expected = [...data.live]
        .filter((key) => key.startsWith(prefix) && key >= start && (end === '' || key < end))
        .filter((key) => after === '' || (reverse ? key < after : key > after))
        .sort()
      const options = { prefix, start, end, after, reverse }
      const found = await data.pages({ ...options, limit: 25 })
      assert.deepEqual(found, reverse ? expected.reverse() : expected, JSON.stringify(options))
    }
  })

  it('reads about as many engine rows as it returns, as does one in ring order', async () => {
    sinon.stub(ScanCache.prototype, 'open')
    for (const reverse of [false, true]) {
      const options = { prefix: 'other:', after: 'other:01500', limit: 20, reverse }
      const read = await data.rowsRead(() => page(options))
      assert(read >= 40 && read < 300, `${read} rows`)
    }
    const read = await data.rowsRead(() => data.scan({ prefix: 'other:0001', order: 'ring' }))
    assert(read >= 20 && read < 100, `${read} rows`)
  })

  it('keeps its snapshot across writes, a split and a node failure, on any client', async () => {
    const expected = await data.scan({ prefix: 'user:', order: 'key' })
    const { rows, cursor } = await page({ prefix: 'user:', limit: 10 })
    assert.match(cursor!, /^[\w-]+$/)
    await data.delete(keysFrom('user:', 5, 30))
    await data.put(keysFrom('user:', 5, 20))
    await splitShard(data.cluster, data.cluster.shards[0]!)
    data.cluster.crash(2)
    const other = await data.sdk.connect('bob')
    const rest = await data.run(other.scanPage({ prefix: 'user:', cursor, timeoutMs: 60_000 }))
    assert.deepEqual(
      [...rows, ...rest.rows].map(({ key }) => key),
      expected,
    )
    await data.cluster.start(2)
    await data.assertScans('user:', 9)
  })

  it('rejects a cursor that is damaged or belongs to another scan, and says what to do', async () => {
    const prefix = 'user:'
    const cursor = (await page({ prefix, limit: 1 })).cursor!
    const damaged = Array.from(cursor).flatMap((letter, at) => [
      cursor.slice(0, at) + (letter === 'A' ? 'Q' : 'A') + cursor.slice(at + 1),
      cursor.slice(0, at + 1).slice(0, cursor.length - 1),
    ])
    for (const each of [...damaged, `${cursor} `, `${cursor}AAAA`, 'é', 7 as never])
      await assertRejected({ prefix, cursor: each }, 'INVALID_ARGUMENT', /damaged.*start again/)
    await assertRejected({ prefix: 'other:', cursor }, 'INVALID_ARGUMENT', /other keys: repeat/)
    await assertRejected({ prefix, cursor, reverse: true }, 'INVALID_ARGUMENT', /opposite/)
    const request = new wire.CreateKeyspaceRequest({ name: 'second' })
    await data.run(createKeyspace(data.cluster.node(1).node, request))
    await data.cluster.time.pass(1_000)
    await assertRejected({ prefix, cursor, keyspace: 'second' }, 'KEYSPACE_UNKNOWN', /start again/)
    const foreign = await OrderedData.started({ nodes: 1, settings: { clusterId: 'another' } })
    const error = await foreign.sdk.errorOf(foreign.kv.scanPage({ prefix, cursor }))
    assert.match(error.message, /another cluster: start again/)
  })

  it('never puts a key outside its range into a cursor, in either order', async () => {
    await data.put(keysFrom('secret:', 6000))
    await data.put(keysFrom('public:', 3000))
    await data.delete(keysFrom('public:', 2990))
    await data.cluster.time.pass(5_000)
    const client = data.cluster.client(1)
    for (const keyOrder of [false, true]) {
      const keys: string[] = []
      let cursor: Uint8Array = new Uint8Array()
      do {
        const request = { prefix: Buffer.from('public:'), limit: 1, keyOrder, cursor }
        const { scan } = await data.run(client.ask({ scan: request }))
        keys.push(...scan!.rows!.map(({ key }) => Buffer.from(key!).toString()))
        cursor = scan!.cursor ?? new Uint8Array()
        assert.doesNotMatch(Buffer.from(cursor).toString('latin1'), /secret|other|user/)
      } while (cursor.length > 0)
      assert.deepEqual(keys.sort(), keysFrom('public:', 10, 2990))
    }
  })

  it('reads one shard if the prefix has a complete tag', async () => {
    const keys = keysFrom('{ada}:order:', 5)
    await data.put(keys)
    await data.assertScans('{ada}:order:', 2)
    const prefix = Buffer.from('{ada}:')
    const { scan } = await data.run(data.cluster.client(1).ask({ scan: { prefix } }))
    assert.ok(scan!.partition)
  })

  it('is the default with a bound or a limit, in the SDK and in gRPC', async () => {
    const grpc = new RigGrpc(data.cluster.running[0]!, 10_000)
    const pagesOf = async (request: object, pagesMax: number): Promise<string[]> => {
      const keys: string[] = []
      let cursor: Uint8Array = Buffer.of()
      do {
        const response = await data.run(grpc.call(KV_SERVICE.ScanPage, { ...request, cursor }))
        keys.push(...response.rows.map(({ key }) => String(key)))
        cursor = response.cursor
      } while (cursor.length > 0 && --pagesMax > 0)
      return keys
    }
    const sorted = [...data.live].sort()
    for (const bounds of [{ prefix: 'user:0' }, { start: 'user' }, { end: 'other:00040' }, {}]) {
      const { prefix = '', start = '', end = '\xff' }: Record<string, string | undefined> = bounds
      const keys = sorted.filter((key) => key.startsWith(prefix) && key >= start && key < end)
      const bytes = Object.fromEntries(
        Object.entries(bounds).map(([name, key]) => [name, Buffer.from(key)]),
      )
      assert.deepEqual(await data.scan({ ...bounds, limit: 14 }), keys.slice(0, 14))
      assert.deepEqual(await pagesOf({ ...bytes, limit: 7 }, 2), keys.slice(0, 14))
      if (keys.length === sorted.length) continue
      assert.deepEqual([await data.scan(bounds), await pagesOf(bytes, Infinity)], [keys, keys])
      const ring = await data.scan({ ...bounds, order: 'ring' })
      assert.notDeepEqual(ring, keys)
      assert.deepEqual(await pagesOf({ ...bytes, ringOrder: true }, Infinity), ring)
    }
  })

  it('refuses a partition that leaves out the keys of the prefix, but not an empty one', async () => {
    const { kv } = data
    const calls: ((range: { partitionOf: string; prefix: string }) => Promise<unknown>)[] = [
      (range) => kv.scan(range).next(),
      (range) => kv.scanPage(range),
      (range) => kv.transact((tx) => tx.scan(range)),
      (range) => kv.deleteRange(range),
    ]
    await data.put(['note:{ada}:1'])
    for (const call of calls) {
      for (const [partitionOf, prefix] of [
        ['{bob}', 'note:{ada}:'],
        ['user:00001', 'user:'],
      ] as const)
        await assert.rejects(data.run(call({ partitionOf, prefix })), { code: 'KEY_INVALID' })
      for (const partitionOf of ['bob', '{bob}'])
        for (const prefix of ['note:', 'user:', 'nothing:'])
          await data.run(call({ partitionOf, prefix }))
    }
    const watch = kv.watch({ partitionOf: 'user:00001', prefix: 'user:' })
    await assert.rejects(data.run(watch.next()), { code: 'KEY_INVALID' })
    assert.notEqual(await data.run(kv.get('user:00001')), undefined)
  })

  it('finds the keys that deletePrefix deletes, and no others', async () => {
    const progress: number[] = []
    const onProgress = (count: number) => progress.push(count)
    const result = await data.run(data.kv.deletePrefix('secret:', { onProgress }))
    assert.deepEqual([result.deleted, progress.at(-1)], [6000, 6000])
    assert(progress.length >= 12)
    for (const key of keysFrom('secret:', 6000)) data.live.delete(key)
    await data.assertScans()
    assert.equal((await data.sdk.errorOf(data.kv.deletePrefix(''))).code, 'KEY_INVALID')
  })

  it('rejects an expired cursor, and continues with the last key instead', async () => {
    const prefix = '{ada}:'
    const first = await page({ prefix, limit: 2 })
    const across = await page({ prefix: 'user:', limit: 2 })
    await data.retain(1_000)
    await data.put(['user:later', '{ada}:zero'])
    await data.cluster.time.pass(90_000)
    const advice = /cursor has expired.*"after"/
    await assertRejected({ prefix, cursor: first.cursor }, 'SNAPSHOT_TOO_OLD', advice)
    await assertRejected({ prefix: 'user:', cursor: across.cursor }, 'SNAPSHOT_TOO_OLD', advice)
    const rest = await data.pages({ prefix, after: first.rows[1]!.key, limit: 10 })
    assert.deepEqual(rest, [...keysFrom('{ada}:order:', 3, 2), '{ada}:zero'])
  })
})

describe('a scan in key order, in a cluster of its own,', () => {
  it('passes 50,000 tombstones', async () => {
    const data = await OrderedData.started({ nodes: 1, settings: { logMax: 2 ** 26 } })
    await data.put(keysFrom('job:', 50_006))
    await data.delete([...keysFrom('job:', 25_000, 2), ...keysFrom('job:', 25_000, 25_004)])
    await data.cluster.time.pass(5_000)
    assert.equal(data.live.size, 6)
    const { scan } = await data.run(
      data.cluster.client(1).ask({ scan: { keyOrder: true, limit: 6 } }),
    )
    assert(scan!.rows!.length < 6 && scan!.cursor!.length > 0, 'one request does bounded work')
    await data.assertScans('job:', 3)
  })

  it('returns a stored key behind tombstones before a later key that is not flushed', async () => {
    const data = await OrderedData.started({ nodes: 1 })
    await data.put(keysFrom('job:', 301))
    await data.delete(keysFrom('job:', 300))
    await data.cluster.time.pass(5_000)
    await data.put(['job:new'])
    await data.assertScans('job:', 1)
  })

  it('fetches only the large values that fit a page, among many small ones', async () => {
    const data = await OrderedData.started({ nodes: 1, settings: { logMax: 2 ** 26 } })
    await data.cluster.time.pass(5_000)
    await data.put(keysFrom('small:', 3000))
    await data.cluster.time.pass(5_000)
    for (const key of keysFrom('photo:', 16)) await data.put([key], 'x'.repeat(600_000))
    await data.cluster.time.pass(5_000)
    const request = { scan: { prefix: Buffer.from('photo:'), keyOrder: true } }
    const read = await data.rowsRead(() => data.run(data.cluster.client(1).ask(request)))
    assert(read <= 16 + 3, `${read} index rows and heads`)
    await data.assertScans('photo:', 2)
  })

  it('ends a page of large values early, and continues', async () => {
    const data = await OrderedData.started({ nodes: 1, settings: { logMax: 2 ** 26 } })
    const keys = keysFrom('photo:', 24)
    for (const key of keys) await data.put([key], 'x'.repeat(300_000))
    const { rows, cursor } = await data.run(data.kv.scanPage())
    assert(rows.length < keys.length && cursor !== undefined)
    assert.deepEqual(await data.scan({ order: 'key' }), keys)
  })
})

describe('a scan in key order without the key index', () => {
  beforeEach(() => sinon.stub(KeyIndex.prototype, 'serves').returns(false))
  afterEach(() => sinon.restore())

  it('equals a sorted model among deleted and unflushed keys', async () => {
    const data = await OrderedData.started({ nodes: 1 })
    await data.put([...keysFrom('job:', 2500), 'job', 'job;'])
    await data.delete(keysFrom('job:', 2490, 5))
    await data.cluster.time.pass(5_000)
    await data.put(['job:00001', 'job:01200', 'job:new'])
    await data.delete(['job:00002', 'job:02499'])
    for (const limit of [3, 10, 10_000]) await data.assertScans('job:', limit)
    assert.equal(await data.run(data.kv.count({ prefix: 'job' })), data.live.size)
  })

  it('passes each key once, and keeps its snapshot', async () => {
    const data = await OrderedData.started({ nodes: 1, settings: { initialShards: 1 } })
    const keys = keysFrom('k', 17_000)
    await data.put(keys)
    await data.cluster.time.pass(5_000)
    const { cursor } = await data.run(data.kv.scanPage({ limit: 2, reverse: true }))
    await data.delete(keys.slice(-4))
    const read = await data.rowsRead(async () => {
      const { rows } = await data.run(data.kv.scanPage({ limit: 3, reverse: true, cursor }))
      assert.deepEqual(rows.map(({ key }) => key).reverse(), keys.slice(-5, -2))
    })
    assert(read <= keys.length + 5, `${read} rows`)
  })
})
