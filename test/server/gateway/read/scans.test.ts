/** Scans with a limit and in reverse, through the SDK and the gateway, and inside transactions. */
import assert from 'node:assert/strict'
import sinon from 'sinon'
import { DEFAULT_KEYSPACE, keyOfText } from '../../../../src/base/ids.ts'
import { SeededRandom } from '../../../../src/base/random.ts'
import { tokenOf } from '../../../../src/model/token.ts'
import type { Client } from '../../../../src/client/api/client.ts'
import type { ScanOptions, Transaction, TransactionScan } from '../../../../src/client/index.ts'
import { ScanCoordinator } from '../../../../src/server/gateway/read/scan-coordinator.ts'
import { RigCluster } from '../../../cluster/rig/rig-cluster.ts'
import { RigSdk } from '../../../cluster/rig/rig-sdk.ts'
import { splitShard } from '../../../cluster/rig/split-shard.ts'

/** The keys of a partition with the indexes from `from` to `to` (exclusive). */
function keysOf(partition: string, from: number, to: number): string[] {
  return Array.from({ length: to - from }, (_, i) => keyOf(partition, from + i))
}

function keyOf(partition: string, index: number): string {
  return `${partition}:${String(index).padStart(5, '0')}`
}

async function collect(rows: AsyncIterable<{ key: string }>): Promise<string[]> {
  const keys: string[] = []
  for await (const { key } of rows) keys.push(key)
  return keys
}

describe('scans in a cluster', () => {
  let cluster: RigCluster
  let sdk: RigSdk
  let kv: Client

  before(async () => {
    cluster = await RigCluster.started({ nodes: 3, seed: 11 })
    sdk = new RigSdk(cluster)
    kv = await sdk.connect('ada')
  })

  afterEach(() => {
    sinon.restore()
    cluster.assertHealthy()
  })

  after(() => cluster.waitFor(kv.close()))

  async function putAll(keys: readonly string[]): Promise<void> {
    for (let i = 0; i < keys.length; i += 500) {
      const then = keys.slice(i, i + 500).map((key) => ({ op: 'put', key, value: 'v' }) as const)
      await cluster.waitFor(kv.transactOnce({ then }))
    }
  }

  const scan = (options: ScanOptions) => cluster.waitFor(collect(kv.scan(options)))
  const keysIn = async (tx: Transaction, options: TransactionScan) =>
    (await tx.scan(options)).map(({ key }) => key)
  const scanInTransaction = (options: TransactionScan) =>
    cluster.waitFor(kv.transact((tx) => keysIn(tx, options)))

  it('find the first live key behind deleted keys in one request, from either end', async () => {
    const partitionOf = '{done}'
    await putAll(keysOf(partitionOf, 0, 1201))
    const live = keyOf(partitionOf, 600)
    await cluster.waitFor(kv.deleteRange({ partitionOf, end: live }))
    await cluster.waitFor(kv.deleteRange({ partitionOf, start: `${live}\0` }))
    await cluster.time.pass(5000)
    const requests = sinon.spy(ScanCoordinator.prototype, 'read')
    for (const reverse of [false, true]) {
      for (const read of [scan, scanInTransaction]) {
        requests.resetHistory()
        assert.deepEqual(await read({ partitionOf, reverse, limit: 1 }), [live])
        assert.equal(requests.callCount, 1)
      }
    }
  })

  it('pass the keys of another partition with the same token in one request', async () => {
    // xxh32 with the default keyspace's seed hashes both partitions to 2830245266.
    await putAll([...keysOf('a{p5360}', 0, 50), 'b{p182429}', ...keysOf('c{p5360}', 0, 50)])
    const requests = sinon.spy(ScanCoordinator.prototype, 'read')
    for (const reverse of [false, true]) {
      assert.deepEqual(await scan({ partitionOf: '{p182429}', reverse, limit: 1 }), ['b{p182429}'])
    }
    assert.equal(requests.callCount, 2)
  })

  it('return a range in reverse across pages, through every node and at every consistency', async () => {
    const partitionOf = '{log}'
    await putAll(keysOf(partitionOf, 0, 30))
    const { timestamp: at } = await cluster.waitFor(kv.put('other', 'v'))
    await putAll(keysOf(partitionOf, 30, 40))
    await cluster.time.pass(10_000)
    const reversed = { partitionOf, reverse: true, pageRows: 7 }
    for (const consistency of ['strict', 'snapshot', 'stale'] as const) {
      const range = { start: keyOf(partitionOf, 3), end: keyOf(partitionOf, 25), consistency }
      assert.deepEqual(await scan({ ...reversed, ...range }), keysOf(partitionOf, 3, 25).reverse())
    }
    const prefix = `${partitionOf}:0001`
    assert.deepEqual(await scan({ ...reversed, prefix }), keysOf(partitionOf, 10, 20).reverse())
    assert.deepEqual(
      await scan({ ...reversed, at, limit: 9 }),
      keysOf(partitionOf, 21, 30).reverse(),
    )
    for (const id of [1, 2, 3]) {
      const request = { partitionOf: Buffer.from(partitionOf), reverse: true, limit: 1 }
      const { scan: page } = await cluster.waitFor(cluster.client(id).ask({ scan: request }))
      assert.equal(Buffer.from(page!.rows![0]!.key!).toString(), keyOf(partitionOf, 39))
    }
  })

  it('keep their snapshot in reverse when keys change and the shard splits between pages', async () => {
    const partitionOf = '{split}'
    await putAll(keysOf(partitionOf, 0, 40))
    const rows = kv.scan({ partitionOf, reverse: true, pageRows: 2 })
    const first = await cluster.waitFor(rows.next())
    await cluster.waitFor(kv.deleteRange({ partitionOf }))
    const token = tokenOf(DEFAULT_KEYSPACE, keyOfText('split'), { kind: 'key' })
    const { shard } = cluster.node(1).node.cluster.view.shards.byToken(token)!
    await splitShard(cluster, shard, token)
    const rest = await cluster.waitFor(collect(rows))
    assert.deepEqual([first.value?.key, ...rest], keysOf(partitionOf, 0, 40).reverse())
  })

  it('reject reverse in ring order, a cursor of the other direction, and bad options', async () => {
    const invalid = (message: RegExp) => ({ code: 'INVALID_ARGUMENT', message })
    const call = (request: object) => cluster.waitFor(cluster.client(1).ask({ scan: request }))
    await assert.rejects(scan({ reverse: true, order: 'ring' }), invalid(/needs key order/))
    await assert.rejects(
      scan({ partitionOf: 'a', reverse: 'no' as never }),
      invalid(/true or false/),
    )
    for (const limit of [0, 1.5, 1001]) {
      await assert.rejects(scanInTransaction({ partitionOf: 'a', limit }), invalid(/1 to 1000/))
    }
    await putAll(keysOf('{turn}', 0, 3))
    for (const reverse of [false, true]) {
      const request = { partitionOf: Buffer.from('{turn}'), limit: 1, reverse }
      const { cursor } = (await call(request)).scan!
      await assert.rejects(call({ ...request, cursor, reverse: !reverse }), invalid(/opposite/))
    }
  })

  describe('inside a transaction', () => {
    it('merge its own writes for any range, limit and direction', async () => {
      const partitionOf = '{own}'
      const random = new SeededRandom(5)
      const model = new Set<string>()
      const anyKey = () => keyOf(partitionOf, random.integer(0, 15))
      for (let round = 0; round < 60; round++) {
        let attempts = 0
        const run = kv.transact(async (tx) => {
          assert.equal(++attempts, 1, 'the commit rejected a range that nobody else changed')
          tx.put('{owl}:elsewhere', 'v')
          for (let writes = random.integer(0, 6); writes > 0; writes--) {
            const key = anyKey()
            if (model.delete(key)) tx.delete(key)
            else {
              model.add(key)
              tx.increment(key)
            }
          }
          const [start, end] = round % 3 === 0 ? [anyKey(), anyKey()].sort() : ['', '']
          const [reverse, limit] = [round % 2 === 0, random.integer(1, 8)]
          const inside = [...model]
            .filter((key) => key >= start! && (end === '' || key < end!))
            .sort()
          assert.deepEqual(
            await keysIn(tx, { partitionOf, start: start!, end: end!, reverse, limit }),
            (reverse ? inside.reverse() : inside).slice(0, limit),
          )
        })
        await cluster.waitFor(run)
      }
    })

    /** Whether `change` between the scan and the commit makes the transaction run again. */
    async function conflicts(options: TransactionScan, change: () => Promise<unknown>) {
      let attempts = 0
      const run = kv.transact(async (tx) => {
        await tx.scan(options)
        if (++attempts === 1) await change()
        tx.put('result', 'v')
      })
      await cluster.waitFor(run)
      return attempts > 1
    }

    for (const reverse of [false, true]) {
      it(`conflict only with changes up to their last row, ${reverse ? 'in reverse' : 'forward'}`, async () => {
        const partitionOf = `{phantom-${reverse}}`
        // The key at a distance from the end at which the scan starts.
        const nth = (distance: number) => keyOf(partitionOf, reverse ? 100 - distance : distance)
        await putAll([10, 20, 30].map(nth))
        const put = (distance: number) => () => kv.put(nth(distance), 'new')
        const two = { partitionOf, reverse, limit: 2 }
        assert.equal(await conflicts(two, put(21)), false)
        assert.equal(await conflicts(two, put(30)), false)
        assert.equal(await conflicts(two, put(20)), true)
        assert.equal(await conflicts(two, () => kv.delete(nth(20))), true)
        assert.equal(await conflicts(two, put(15)), true)
        assert.equal(await conflicts(two, put(5)), true)
        // A scan that finds fewer rows than its limit has seen the whole range.
        assert.equal(await conflicts({ ...two, limit: 10 }, put(90)), true)
      })
    }

    it('commit when their last row has a key of the maximum length', async () => {
      const key = '{long}'.padEnd(cluster.node(1).node.cluster.limits.keyBytes, 'x')
      await putAll([key])
      assert.deepEqual(await scanInTransaction({ partitionOf: key, limit: 1 }), [key])
    })

    it('read 1,000 rows that tombstones follow, and more only with a limit', async () => {
      const partitionOf = '{many}'
      await putAll(keysOf(partitionOf, 0, 1002))
      await assert.rejects(scanInTransaction({ partitionOf }), { code: 'TXN_TOO_LARGE' })
      const last = await scanInTransaction({ partitionOf, reverse: true, limit: 1 })
      assert.deepEqual(last, [keyOf(partitionOf, 1001)])
      await cluster.waitFor(kv.deleteRange({ partitionOf, start: keyOf(partitionOf, 1000) }))
      assert.equal((await scanInTransaction({ partitionOf })).length, 1000)
    })
  })
})
