/** Pops, lengths and ranges of lists: their results, their versions, and their deduplication. */
import assert from 'node:assert/strict'
import type { Client } from '../../../../src/client/api/client.ts'
import type { Operation } from '../../../../src/client/api/writes/operations.ts'
import { isOutcomeUnknown } from '../../../../src/client/wire/errors.ts'
import { encodeMessage, wire } from '../../../../src/net/wire/protobuf.ts'
import type { RigClient } from '../../../cluster/rig/rig-client.ts'
import { keysOfShards, RigCluster } from '../../../cluster/rig/rig-cluster.ts'
import { RigSdk } from '../../../cluster/rig/rig-sdk.ts'
import { splitShard } from '../../../cluster/rig/split-shard.ts'

const IDENTITY = 0xabc

let cluster: RigCluster
let sdk: RigSdk
let kv: Client

const run = <Result>(promise: Promise<Result>): Promise<Result> => cluster.waitFor(promise)
const codeOf = async (call: Promise<unknown>): Promise<string> => (await sdk.errorOf(call)).code

async function start(): Promise<void> {
  cluster = await RigCluster.started({ nodes: 3, seed: 39 })
  sdk = new RigSdk(cluster)
  kv = await sdk.connect('ada')
}

describe('list pops and reads', () => {
  before(() => start())
  afterEach(() => cluster.assertHealthy())

  it('takes from either end in the order of removal, and at most what is there', async () => {
    await run(kv.put('ends', ['a', 2n, Uint8Array.of(3), 'd', 'e', 'f', 'g']))
    assert.equal(await run(kv.listPop('ends')), 'a')
    assert.equal(await run(kv.listPop('ends', { from: 'back' })), 'g')
    assert.deepEqual(await run(kv.listPopMany('ends', 2, { from: 'back' })), ['f', 'e'])
    assert.deepEqual(await run(kv.listPopMany('ends', Infinity)), [2n, Uint8Array.of(3), 'd'])
    assert.deepEqual(await run(kv.getList('ends')), [])
  })

  it('writes no version for an empty, deleted, expired or absent key', async () => {
    await run(kv.put('empty', []))
    await run(kv.put('deleted', ['a']))
    await run(kv.delete('deleted'))
    await run(kv.put('expired', ['a'], { ttlMs: 100 }))
    await cluster.time.pass(200)
    for (const key of ['empty', 'deleted', 'expired', 'absent']) {
      const history = await run(kv.history(key))
      assert.equal(await run(kv.listPop(key)), undefined)
      await run(kv.transactOnce({ then: [{ op: 'pop', key }] }))
      assert.equal(await run(kv.transact((tx) => tx.listPop(key))), undefined)
      assert.equal(await run(kv.listLength(key)), 0)
      assert.deepEqual(await run(kv.listRange(key)), [])
      assert.deepEqual(await run(kv.history(key)), history)
    }
  })

  it('fails with TYPE_MISMATCH on another type, and with INVALID_ARGUMENT on bad options', async () => {
    await run(kv.put('text', 'abc'))
    for (const call of [
      () => kv.listPop('text'),
      () => kv.listLength('text'),
      () => kv.listRange('text'),
      () => kv.listWait('text'),
      () => kv.transact((tx) => tx.listPop('text')),
      () => kv.transactOnce({ then: [{ op: 'pop', key: 'text' }] }),
    ])
      assert.equal(await codeOf(call()), 'TYPE_MISMATCH')
    await run(kv.put('kept', ['a']))
    for (const call of [
      () => kv.listPop('kept', { from: 'left' as never }),
      () => kv.listPop('kept', { back: true } as never),
      () => kv.listPop('kept', { waitMs: NaN }),
      () => kv.listPopMany('kept', 0),
      () => kv.listPopMany('kept', 1.5),
      () => kv.listRange('kept', { start: 0.5 }),
      () => kv.transact((tx) => tx.listPop('kept', { waitMs: 5 } as never)),
    ])
      assert.equal(await codeOf(call()), 'INVALID_ARGUMENT')
    assert.deepEqual(await run(kv.getList('kept')), ['a'])
  })

  it('keeps the expiry, and merges with an edit that was based on the list before', async () => {
    await run(kv.put('merged', ['a', 'b', 'c'], { ttlMs: 600_000 }))
    const { context, expiry } = (await run(kv.get('merged')))!
    await run(kv.listPop('merged'))
    assert.equal((await run(kv.get('merged')))!.expiry, expiry)
    const { outcome, value } = await run(kv.put('merged', ['a', 'b', 'c', 'd'], { context }))
    assert.deepEqual([outcome, value], ['MERGED', ['b', 'c', 'd']])
  })

  it('selects a range as Array.prototype.slice does, now and in the past', async () => {
    const list = Array.from({ length: 300 }, (_, i) => `element ${i}`)
    const { timestamp: at } = await run(kv.put('long', list))
    const positions = [0, 1, 150, 300, 2 ** 40, -1, -150, -301]
    for (const start of positions) {
      assert.deepEqual(await run(kv.listRange('long', { start })), list.slice(start))
      for (const end of positions)
        assert.deepEqual(await run(kv.listRange('long', { start, end })), list.slice(start, end))
    }
    await run(kv.listPop('long'))
    assert.equal(await run(kv.listLength('long')), 299)
    assert.equal(await run(kv.listLength('long', { consistency: 'stale' })), 299)
    assert.equal(await run(kv.listLength('long', { at })), 300)
    const response = await run(cluster.client(1).ask({ listLength: { key: Buffer.from('long') } }))
    assert.deepEqual([response.listRange!.length, response.listRange!.elements], [299, []])
  })

  it('gives every element to exactly one of many concurrent pops', async () => {
    const list = Array.from({ length: 30 }, (_, i) => BigInt(i))
    await run(kv.put('shared', list))
    const pops = Array.from({ length: 36 }, (_, i) =>
      i % 6 === 0 ? kv.transact((tx) => tx.listPop('shared')) : kv.listPop('shared'),
    )
    const taken = (await run(Promise.all(pops))).filter((element) => element !== undefined)
    assert.deepEqual(new Set(taken), new Set(list))
    assert.equal(taken.length, list.length)
  })

  it('overlays the own writes of an interactive transaction, even concurrent pops', async () => {
    await run(kv.put('own', ['a', 'b', 'c', 'd']))
    const seen = await run(
      kv.transact(async (tx) => {
        const both = await Promise.all([tx.listPop('own'), tx.listPop('own')])
        tx.listAppend('own', ['e'])
        const back = await tx.listPopMany('own', 2, { from: 'back' })
        return [both.toSorted(), back, await tx.listLength('own'), await tx.listRange('own')]
      }),
    )
    assert.deepEqual(seen, [['a', 'b'], ['e', 'd'], 1, ['c']])
    assert.deepEqual(await run(kv.getList('own')), ['c'])
  })

  it('runs an interactive transaction again if the list changed after its pop', async () => {
    await run(kv.put('raced', ['a', 'b']))
    let attempts = 0
    const taken = await run(
      kv.transact(async (tx) => {
        const element = await tx.listPop('raced')
        if (++attempts === 1) await kv.listPop('raced')
        return element
      }),
    )
    assert.deepEqual([taken, attempts], ['b', 2])
  })

  for (const shards of [1, 2]) {
    it(`returns the same results in a one-shot transaction on ${shards} shards`, async () => {
      const [key, other] = [...keysOfShards(cluster, `once${shards}`).values()] as [string, string]
      await run(kv.put(key, ['a', 'b', 'c']))
      const then: Operation[] = [
        { op: 'increment', key: shards === 1 ? `{${key}}n` : other, by: 1 },
        { op: 'pop', key },
        { op: 'append', key, elements: ['d'], omitValue: true },
        { op: 'length', key },
        { op: 'range', key, start: -2 },
        { op: 'pop', key, from: 'back', count: 5 },
        { op: 'pop', key },
        { op: 'get', key },
      ]
      const { results } = await run(kv.transactOnce({ then }))
      assert.deepEqual(
        results!.map((each) =>
          each.kind === 'read' ? (each.list ?? each.entry?.value) : each.value,
        ),
        [
          ...[1n, ['a'], undefined],
          ...[
            { length: 3, elements: [] },
            { length: 3, elements: ['c', 'd'] },
          ],
          ...[['d', 'c', 'b'], [], []],
        ],
      )
    })
  }

  it('counts only the returned part of a list toward the response size limit', async () => {
    const key = 'long'
    await run(kv.put(key, Array<string>(100).fill('x'.repeat(10_000))))
    const resultsOf = async (write: Operation, read: Operation) => {
      const then: Operation[] = [write, ...Array<Operation>(20).fill(read)]
      return (await run(kv.transactOnce({ then }))).results
    }
    const put: Operation = { op: 'put', key: 'other', value: 'v' }
    assert.equal((await resultsOf(put, { op: 'length', key }))?.length, 21)
    assert.equal((await resultsOf(put, { op: 'range', key, start: -2 }))?.length, 21)
    assert.equal(await resultsOf(put, { op: 'range', key }), undefined)
    // The results of a pop are the only copy of its elements, so they may exceed the limit.
    assert.equal((await resultsOf({ op: 'pop', key }, { op: 'range', key }))?.length, 21)
    assert.equal(await run(kv.listLength(key)), 99)
  })

  it('returns no list from an edit with omitValue', async () => {
    const { value } = await run(kv.listAppend('quiet', ['a'], { omitValue: true }))
    assert.equal(value, undefined)
    assert.deepEqual((await run(kv.listAppend('quiet', ['b']))).value, ['a', 'b'])
  })
})

describe('a pop that is sent again', () => {
  const key = Buffer.from('jobs')
  const at = (node: number): RigClient => cluster.client(node, IDENTITY)
  const textsOf = (list: wire.List.$Properties | null | undefined): unknown[] =>
    list!.elements!.map(({ string }) => string)
  const pop = async (node: number, listPop: wire.ListPopRequest.$Properties): Promise<unknown[]> =>
    textsOf((await run(at(node).ask({ listPop }))).written!.value!.list)

  beforeEach(() => start())
  afterEach(() => cluster.assertHealthy())

  it('returns the same elements after a leader change, a restart of all nodes and a split', async () => {
    await run(kv.put('jobs', ['a', 'b', 'c', 'd', 'e']))
    const request = { header: at(1).header(), key, back: true, count: 2 }
    assert.deepEqual(await pop(1, request), ['e', 'd'])
    assert.equal(await run(kv.listPop('jobs')), 'a')
    const shard = cluster.node(1).shardOf('jobs')
    const { id } = cluster.leader(shard).node
    cluster.crash(id)
    assert.deepEqual(await pop((id % 3) + 1, request), ['e', 'd'])
    for (const node of cluster.running) cluster.crash(node.id)
    for (const node of cluster.all) await cluster.start(node.id)
    await cluster.ready()
    await splitShard(cluster, shard)
    assert.deepEqual(await pop(2, request), ['e', 'd'])
    const resolve = { id: request.header.id!, keys: [{ key }], pop: request }
    assert.deepEqual(textsOf((await run(at(3).ask({ resolve }))).resolve!.popped), ['e', 'd'])
    assert.deepEqual(await run(kv.getList('jobs')), ['b', 'c'])
  })

  it('stays empty, and takes no element that arrived in between', async () => {
    const request = { header: at(1).header(), key }
    assert.deepEqual(await pop(1, request), [])
    await run(kv.listAppend('jobs', ['late']))
    assert.deepEqual(await pop(2, request), [])
    assert.deepEqual(await run(kv.getList('jobs')), ['late'])
  })

  it('returns the results of its transaction, on one shard and on several', async () => {
    const client = at(1)
    for (const other of ['{jobs}n', ...keysOfShards(cluster).values()]) {
      await run(kv.put('jobs', ['a', 'b', 'c']))
      const then = [
        { listRange: { key, start: 1 } },
        { listPop: { key } },
        { listAppend: { key, elements: [{ string: 'd' }], omitValue: true } },
        { listPop: { key, back: true, count: 2 } },
        { listPop: { key: Buffer.from(other) } },
        { listLength: { key } },
      ]
      const transact = { header: client.header(), then }
      const first = (await run(client.ask({ transact }))).transact!
      assert.deepEqual(textsOf(first.results![3]!.written!.value!.list), ['d', 'c'])
      await run(kv.listPrepend('jobs', ['z']))
      const again = (await run(at(2).ask({ transact }))).transact!
      const bytesOf = (response: typeof first) => encodeMessage(wire.TransactResponse, response)
      assert.deepEqual(Buffer.from(bytesOf(again)), Buffer.from(bytesOf(first)))
    }
  })

  it('is resolved to its elements by another client if its response was lost', async () => {
    await run(kv.put('jobs', ['a', 'b']))
    const abort = new AbortController()
    const lost = kv.listPop('jobs', { from: 'back', signal: abort.signal })
    abort.abort()
    const error = await sdk.errorOf(lost)
    if (!isOutcomeUnknown(error)) throw error
    await cluster.time.pass(500)
    const resolution = await run((await sdk.connect('bob')).resolve(error.details))
    assert.deepEqual(
      { ...resolution, timestamp: 0 },
      { outcome: 'committed', timestamp: 0, elements: ['b'] },
    )
  })

  it('fails with OUTCOME_EXPIRED, and takes nothing more, once its history is gone', async () => {
    const { placement } = cluster.node(1).node.membership
    await run(
      placement.propose({ kind: 'set-settings', changes: { transactionLifetimeMs: 1_000 } }),
    )
    const unchanged = { name: 'default', id: 0, policy: undefined, quotaBytes: undefined }
    await run(placement.propose({ kind: 'alter-keyspace', ...unchanged, retentionMs: 1_000 }))
    await run(kv.put('jobs', ['a', 'b']))
    const request = { header: at(1).header(), key }
    assert.deepEqual(await pop(1, request), ['a'])
    await cluster.time.pass(20_000)
    const error = await sdk.errorOf(at(2).ask({ listPop: request }))
    assert.equal(error.code, 'OUTCOME_EXPIRED')
    assert.match(error.message, /the pop was applied/)
    assert.deepEqual(await run(kv.getList('jobs')), ['b'])
  })
})
