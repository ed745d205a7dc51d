/** Queries of unchanged data seldom log an entry, and every kind of change is noticed. */
import assert from 'node:assert/strict'
import sinon from 'sinon'
import type { Client } from '../../../../src/client/api/client.ts'
import { QueryTimestamps } from '../../../../src/server/gateway/read/query-timestamps.ts'
import { keysFrom, OrderedData } from '../../../cluster/rig/ordered-data.ts'
import type { RigOptions } from '../../../cluster/rig/rig-cluster.ts'
import { splitShard } from '../../../cluster/rig/split-shard.ts'

const KEYS = keysFrom('doc:', 12)
const BY_N = { collection: 'docs', index: 'byN' }

describe('repeated queries', () => {
  let data: OrderedData
  let writer: Client

  async function start(options?: Partial<RigOptions>): Promise<void> {
    // Each leader takes timestamps from its own clock.
    data = await OrderedData.started({ spreadLeaders: true, ...options })
    writer = await data.sdk.connect('writer')
    await data.run(writer.defineCollection('docs', { prefix: 'doc:', indexes: { byN: ['/n'] } }))
    await putAll(KEYS)
    await data.cluster.time.pass(3_000)
    await query()
  }

  afterEach(() => {
    sinon.restore()
    data.cluster.assertHealthy()
  })

  const putAll = (keys: string[]) =>
    data.run(
      writer.transactOnce({ then: keys.map((key) => ({ op: 'put', key, value: { n: 1 } })) }),
    )

  async function query(node = 1, floor = 0): Promise<{ keys: string[]; readAt: number }> {
    const response = await data.run(data.cluster.client(node).ask({ query: { ...BY_N, floor } }))
    const { rows, readAt } = response.query!
    return { keys: rows!.map(({ key }) => Buffer.from(key!).toString()), readAt: readAt! }
  }

  /** Passes the time with a query just before its end, whose timestamp the next can use. */
  async function passQuerying(ms: number): Promise<void> {
    await data.cluster.time.pass(ms - 300)
    await query()
    await data.cluster.time.pass(300)
  }

  const count = async () =>
    (await data.run(data.cluster.client(1).ask({ count: BY_N }))).count!.count

  async function entriesOf(run: () => Promise<unknown>): Promise<number> {
    const { cluster } = data
    const total = (): number =>
      cluster.shards.reduce((sum, shard) => sum + cluster.leader(shard).replica.raft.lastIndex, 0)
    const before = total()
    await run()
    return total() - before
  }

  /** As on a node that stores none of the shards, only the leaders can then find a change. */
  function hideLocalReplicas(): void {
    for (const { node } of data.cluster.running)
      sinon.stub(node.requests.router.options.local, 'machineOf')
  }

  for (const reads of ['lease', 'read-index']) {
    it(`stay within 2 s of the present, and log once in that time, with ${reads}`, async () => {
      await start({ settings: { reads } })
      const { cluster } = data
      const entries = await entriesOf(async () => {
        for (let at = 0; at < 24; at++) {
          await cluster.time.pass(250)
          const client = cluster.client(1 + (at % 3))
          const now = cluster.node(1).time.wallMicros()
          const { keys, readAt } = await query(1 + (at % 3))
          assert.deepEqual(keys, KEYS)
          const counted = (await data.run(client.ask({ count: BY_N }))).count!
          assert.equal(counted.count, KEYS.length)
          assert(Math.min(readAt, counted.readAt!) >= now - 1_500_000, `query ${at}`)
        }
      })
      assert(entries <= 4 * cluster.shards.length, `${entries} entries`)
    })
  }

  it("see another client's changes at once, and then stop logging again", async () => {
    await start()
    hideLocalReplicas()
    const added = keysFrom('doc:t', 8)
    const changes: Record<string, () => Promise<unknown>> = {
      put: () => data.run(writer.put('doc:brief', { n: 1 }, { ttlMs: 2_900 })),
      expiry: () => passQuerying(2_000),
      delete: () => data.run(writer.delete(KEYS[0]!)),
      transaction: () => putAll(added),
      'prefix deletion': () => data.run(writer.deletePrefix('doc:t')),
      'put that a split moves away': async () => {
        await putAll([added[0]!])
        const shard = data.cluster.node(1).shardOf(added[0]!)
        const { range } = data.cluster.leader(shard).replica.descriptor
        await splitShard(data.cluster, shard, range.start + 1)
      },
    }
    const all = [...KEYS, 'doc:brief', ...added]
    for (const [name, change] of Object.entries(changes)) {
      await change()
      const counting = data.cluster.client(2).ask({ count: BY_N })
      const { keys, readAt } = await query()
      assert.equal((await data.run(counting)).count!.count, keys.length, name)
      for (const options of [{}, { at: readAt }]) {
        const entries = await data.run(writer.getMany(all, options))
        assert.deepEqual(
          keys,
          all.filter((_, at) => entries[at]),
          name,
        )
      }
      await data.cluster.time.pass(1_000)
      // A leader knows only roughly when a key will expire.
      if (name !== 'put') assert.equal(await entriesOf(query), 0, name)
    }
  })

  for (const prefix of ['new:', '{new}:']) {
    it(`of ${prefix} report a timestamp at which all other keys are current`, async () => {
      await start()
      await data.run(writer.defineCollection('new', { prefix, indexes: { byN: ['/n'] } }))
      hideLocalReplicas()
      const others = keysFrom('other:', 4)
      const request = { query: { collection: 'new', index: 'byN' } }
      const check = async (pauseMs: number): Promise<void> => {
        await data.cluster.time.pass(pauseMs)
        const at = (await data.run(data.cluster.client(1).ask(request))).query!.readAt!
        const read = async (options: object) =>
          (await data.run(writer.getMany(others, options))).map((entry) => entry?.timestamp)
        assert.deepEqual(await read({ at }), await read({}))
      }
      await check(3_000)
      for (const key of others) {
        await data.run(writer.put(key, 'v', { ttlMs: 3_000 }))
        for (const pauseMs of [0, 2_500, 1_000, 4_000, 500]) await check(pauseMs)
      }
    })
  }

  it('count more than one round of rows at the current time', async () => {
    await start()
    for (const first of [0, 700, 1400]) await putAll(keysFrom('doc:many', 700, first))
    for (let repeat = 0; repeat < 3; repeat++) {
      await data.cluster.time.pass(1_000)
      assert.equal(await count(), KEYS.length + 2100)
    }
  })

  const cutOff = [
    { what: 'without a lease', settings: { reads: 'read-index' }, isolatedMs: 0 },
    { what: 'that hibernates', settings: { raftHibernateAfter: '100ms' }, isolatedMs: 0 },
    { what: 'whose lease has expired', settings: { raftHibernateAfter: '0ms' }, isolatedMs: 450 },
  ]
  for (const { what, settings, isolatedMs } of cutOff) {
    it(`get no page from a cut-off leader ${what}`, async () => {
      await start({ settings: { initialShards: 1, ...settings } })
      const { cluster } = data
      const { node, replica } = cluster.leader(cluster.shards[0]!)
      await cluster.time.pass(3_000)
      await query(node.id)
      await cluster.time.pass(700)
      // The placement group is always awake.
      assert.equal(node.node.driver.awakeCount === 1, what === 'that hibernates')
      cluster.network.isolate(node.id)
      await cluster.time.pass(isolatedMs)
      assert(replica.raft.isLeader)
      const earlier = sinon.spy(QueryTimestamps.prototype, 'earlier')
      const asking = cluster.client(node.id).ask({ query: BY_N, timeoutMs: 500 })
      await assert.rejects(data.run(asking), { code: 'DEADLINE' })
      assert(earlier.firstCall.returnValue, 'the query asked for an earlier timestamp')
    })
  }

  it('read at or above the floor, and well within the retention', async () => {
    await start()
    await data.cluster.time.pass(1_000)
    const timestamp = data.cluster.node(1).node.clock.now()
    assert((await query(1, timestamp)).readAt >= timestamp)
    await data.retain(16_000)
    await data.cluster.time.pass(1_200)
    assert((await query()).readAt >= timestamp + 1_200_000)
  })
})
