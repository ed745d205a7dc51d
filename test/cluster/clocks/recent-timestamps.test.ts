/** The timestamps that reads choose for themselves are recent enough for what callers do next. */
import assert from 'node:assert/strict'
import type { Client } from '../../../src/client/api/client.ts'
import type { Transaction } from '../../../src/client/index.ts'
import { wire } from '../../../src/net/wire/protobuf.ts'
import { createKeyspace } from '../../../src/server/services/admin/keyspaces.ts'
import { keysFrom, OrderedData } from '../rig/ordered-data.ts'
import { RigCluster } from '../rig/rig-cluster.ts'
import { RigSdk } from '../rig/rig-sdk.ts'

describe('the timestamp of a snapshot transaction', () => {
  const lengths = (tx: Transaction) => Promise.all([tx.listLength('a'), tx.listLength('b')])

  it('does not come from a clock that has missed a suspend', async () => {
    const settings = { initialShards: 1 }
    const cluster = await RigCluster.started({ nodes: 3, settings })
    const sdk = new RigSdk(cluster)
    const [reader, writer] = [await sdk.connect('reader'), await sdk.connect('writer')]
    const { node: leader } = cluster.leader(cluster.shards[0]!)
    const sleeper = cluster.all.find((node) => node !== leader)!
    // Any node may get a request that has no key.
    const { dispatcher } = reader.core
    const submit = dispatcher.submit.bind(dispatcher)
    dispatcher.submit = (call) => submit({ ...call, node: sleeper.address })
    await cluster.waitFor(reader.transact(lengths))
    for (const { id } of cluster.all) cluster.network.cut(id, sleeper.id)
    sleeper.time.suspend()
    await cluster.time.pass(3_000)
    await cluster.waitFor(writer.listAppend('a', ['x']))
    await cluster.time.pass(3_000)
    sleeper.time.wake()
    const report = reader.transact(lengths, { consistency: 'snapshot' })
    assert.deepEqual(await cluster.waitFor(report), [1, 0])
  })
})

describe('the timestamp of a query of unchanged data', () => {
  it('is readable in a keyspace with a shorter retention', async () => {
    // Each leader takes timestamps from its own clock.
    const data = await OrderedData.started({ spreadLeaders: true, settings: { initialShards: 2 } })
    const [reader, writer] = [await data.sdk.connect('reader'), await data.sdk.connect('writer')]
    const { node } = data.cluster.node(1)
    const { placement } = node.membership
    await data.run(
      placement.propose({ kind: 'set-settings', changes: { transactionLifetimeMs: 2_000 } }),
    )
    await data.run(
      createKeyspace(node, new wire.CreateKeyspaceRequest({ name: 'brief', retentionMs: 2_000 })),
    )
    await data.run(writer.defineCollection('docs', { prefix: 'doc:', indexes: { byN: ['/n'] } }))
    const query = async (): Promise<number> => {
      const request = { query: { collection: 'docs', index: 'byN' } }
      return (await data.run(data.cluster.client(1).ask(request))).query!.readAt!
    }
    await data.cluster.time.pass(3_000)
    await data.run(writer.put('price', 3n, { keyspace: 'brief' }))
    await query()
    await data.cluster.time.pass(1_000)
    const now = node.clock.now()
    const at = await query()
    assert(at >= now - 2_000_000 / 16)
    assert.equal(await data.run(reader.getInt('price', { keyspace: 'brief', at })), 3n)
  })
})

describe('the first read of a transaction', () => {
  const KEY = '{p}a'
  const WRITES: Record<string, (kv: Client) => Promise<unknown>> = {
    put: (kv) => kv.put(KEY, 'new'),
    transaction: (kv) => kv.transact((tx) => ['b', KEY].forEach((key) => tx.put(key, 'new'))),
    'one-shot transaction': (kv) =>
      kv.transactOnce({ then: ['b', KEY].map((key) => ({ op: 'delete', key })) }),
    'range deletion': (kv) => kv.deleteRange({ partitionOf: KEY, prefix: '{p}' }),
    'prefix deletion': (kv) => kv.deletePrefix('{p}'),
    'put before many others': async (kv) => {
      await kv.put(KEY, 'new')
      await kv.batchPut(keysFrom('other', 1100).map((key) => ({ key, value: 'v' })))
    },
  }

  for (const [name, write] of Object.entries(WRITES)) {
    it(`sees the client's own ${name}, also if it reaches a deposed leader`, async () => {
      const cluster = await RigCluster.started({ nodes: 3, settings: { initialShards: 1 } })
      const kv = await new RigSdk(cluster).connect('ada')
      await cluster.waitFor(kv.put(KEY, 'old'))
      await cluster.time.pass(100)
      const { node: deposed, replica } = cluster.leader(cluster.shards[0]!)
      const others = cluster.all.filter((node) => node !== deposed)
      let gateway = others[0]!
      const { dispatcher } = kv.core
      dispatcher['pick'] = (_, avoid) => dispatcher['pool'].pick(gateway.address, avoid)
      for (const { id } of others) cluster.network.cut(id, deposed.id)
      // It does not learn of the election, and still considers its peers live.
      replica.raft.transferLeader(replica.raft.confState.voters.find((id) => id !== replica.id)!)
      await cluster.time.pass(150)
      await cluster.waitFor(write(kv))
      const expected = (await cluster.waitFor(kv.get(KEY)))?.value
      gateway = deposed
      cluster.time.after(300, () => cluster.network.heal())
      const seen = new Set<unknown>()
      await cluster.waitFor(kv.transact(async (tx) => seen.add(await tx.getString(KEY))))
      assert.deepEqual([...seen], [expected])
    })
  }

  it('gets no rows from a hibernating leader that has been cut off and replaced', async () => {
    const cluster = await RigCluster.started({ nodes: 3, settings: { initialShards: 1 } })
    await cluster.time.pass(8_000)
    const { id } = cluster.leader(cluster.shards[0]!).node
    const batchGet = { keys: [Buffer.from('a')], inTransaction: true }
    const read = () => cluster.waitFor(cluster.client(id).exchange({ batchGet, timeoutMs: 100 }))
    cluster.network.isolate(id)
    await cluster.time.pass(1_500)
    assert.ok((await read()).error)
    cluster.network.heal()
    await cluster.time.pass(3_000)
    assert.ok((await read()).batchGet)
  })
})
