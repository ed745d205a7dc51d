/** Receipts of offline edits on three nodes: what they refuse, what they survive, who sees them. */
import assert from 'node:assert/strict'
import { DEFAULT_KEYSPACE } from '../../../src/base/ids.ts'
import type { Client } from '../../../src/client/api/client.ts'
import { clockTable } from '../../../src/cli/kvctl/keys/clock-text.ts'
import { baseFromHistory } from '../../../src/cli/kvctl/keys/seen-writes.ts'
import type { wire } from '../../../src/net/wire/protobuf.ts'
import { planRevert } from '../../../src/revert/revert-plan.ts'
import { RevertWriter } from '../../../src/revert/revert-writer.ts'
import { RigAdmin } from '../rig/rig-admin.ts'
import { keysOfShards, RigCluster } from '../rig/rig-cluster.ts'
import { RigSdk } from '../rig/rig-sdk.ts'
import { splitShard } from '../rig/split-shard.ts'
import { commit, operationOf, receiptsOf, writerOf, type Write } from './offline-writes.ts'

let cluster: RigCluster

let kv: Client
let admin: RigAdmin

const run = <Result>(promise: Promise<Result>): Promise<Result> => cluster.waitFor(promise, 120_000)
const now = (): number => cluster.running[0]!.node.clock.now()
const client = () => cluster.client(cluster.running[0]!.id)
const send = (...writes: Write[]) => run(commit(client(), ...writes))
const resultOf = async (...writes: Write[]) => (await send(...writes)).result
const receipts = (keys: readonly string[], options = {}, writer = 'w') =>
  run(
    receiptsOf(
      client(),
      keys.map((key) => [key, writer]),
      options,
    ),
  )
const stored = async (key: string) => (await run(kv.get(key)))?.value

/** An increment by 1 of a key that its writer has not read. */
function add(key: string, more: Partial<Write> = {}): Write {
  return { key, value: 1n, relative: true, date: now(), ...more }
}

async function start(options = {}): Promise<void> {
  cluster = await RigCluster.started({ nodes: 3, settings: { initialShards: 2 }, ...options })

  kv = await new RigSdk(cluster).connect('home')
  admin = new RigAdmin(cluster)
}

describe('a receipt', () => {
  before(() => start())
  afterEach(() => cluster.assertHealthy())

  it('refuses every write that has an edit which it covers', async () => {
    const first = await send(
      add('a', {
        edits: [
          ['w', 1, 3],
          ['v', 5, 5],
        ],
      }),
    )
    assert.deepEqual(await receipts(['a', 'b']), [`3 APPLIED ${first.timestamp}`, 'none'])
    assert.equal(await resultOf(add('a', { edits: [['w', 3, 4]] })), 'ALREADY_STORED')
    assert.equal(
      await resultOf(
        add('a', {
          edits: [
            ['w', 4, 4],
            ['v', 1, 9],
          ],
        }),
      ),
      'ALREADY_STORED',
    )
    const second = await send(
      add('a', {
        edits: [
          ['w', 4, 4],
          ['u', 1, 1],
        ],
      }),
    )
    assert.deepEqual([second.result, await stored('a')], ['MERGED', 2n])
    assert.deepEqual(await receipts(['a']), [`4 MERGED ${second.timestamp}`])
    assert.deepEqual(await receipts(['a'], {}, 'v'), [`5 APPLIED ${first.timestamp}`])
    assert.deepEqual(await receipts(['a'], { at: second.timestamp - 1 }), [
      `3 APPLIED ${first.timestamp}`,
    ])
  })

  it('has the outcome of an edit that lost', async () => {
    const earlier = add('lost', { policy: 'lww' })
    await run(kv.put('lost', 7n))
    const { timestamp } = await send(earlier)
    assert.deepEqual(await receipts(['lost']), [`1 LOST ${timestamp}`])
  })

  it('is stored by a single put, also with the longest key', async () => {
    const key = 'k'.repeat(65_536)
    await run(admin.call('ChangeSettings', { settings: [{ name: 'keyBytes', value: key.length }] }))
    await cluster.time.pass(1_000)
    const sender = client()
    const put = { ...operationOf(add(key)).put, header: sender.header() }
    const { written } = await run(sender.ask({ put }))
    assert.deepEqual(await receipts([key]), [`1 APPLIED ${written!.timestamp}`])
    await run(kv.delete(key))
  })

  it('commits and aborts with a transaction across shards', async () => {
    const [a, b] = [...keysOfShards(cluster, 'across').values()] as [string, string]
    await run(kv.put(b, 'text'))
    assert.equal(await resultOf(add(a), add(b)), 'INCOMPATIBLE_TYPES')
    assert.deepEqual(await receipts([a, b]), ['none', 'none'])
    await run(kv.delete(b))
    const { timestamp } = await send(add(a), add(b))
    assert.deepEqual(await receipts([a, b]), Array(2).fill(`1 APPLIED ${timestamp}`))
    assert.deepEqual(await receipts([a, b], { at: timestamp - 1 }), ['none', 'none'])
    assert.equal(await resultOf(add(a, { edits: [['w', 2, 2]] }), add(b)), 'ALREADY_STORED')
    assert.deepEqual([await stored(a), await stored(b)], [1n, 1n])
  })

  it('lets one of several simultaneous commits count, and is read with its value', async () => {
    const keys = [...keysOfShards(cluster, 'race').values()]
    const commits = cluster.running.map(({ id }) =>
      commit(cluster.client(id), ...keys.map((key) => add(key))),
    )
    let isDone = false
    const reading = (async () => {
      const ids = keys.map((key) => ({ key: Buffer.from(key), writer: writerOf('w') }))
      while (!isDone) {
        const { readAt: at, receipts: found } = (await client().ask({ receipts: { ids } }))
          .receipts!
        const values = await Promise.all(keys.map((key) => kv.get(key, { at: at! })))
        assert.deepEqual(
          found!.map(({ sequence }) => sequence),
          values.map((it) => Number(it?.value ?? 0)),
        )
      }
    })()
    const results = (await run(Promise.all(commits))).map(({ result }) => result)
    isDone = true
    await run(reading)
    assert.equal(results.filter((result) => result === 'APPLIED,APPLIED').length, 1, results.join())
    for (const key of keys) assert.equal(await stored(key), 1n)
  })

  it('needs no two-phase commit for one key', async () => {
    const sender = client()
    const edits = Array.from({ length: 20 }, (_, i) => [`w${i}`, 1, 1] as const)
    const transact = { header: sender.header(), then: [operationOf(add('one', { edits }))] }
    const { trace } = await run(sender.ask({ transact, trace: true }))
    assert.deepEqual(
      trace!.children!.map(({ name }) => name),
      ['transact'],
    )
  })

  it('is in no scan, count, watch or size of keys, but in a size of its own', async () => {
    const keyspace = 'seen'
    await run(admin.call('CreateKeyspace', { name: keyspace }))
    const from = now()
    await send(add('x', { keyspace, edits: Array.from({ length: 50 }, (_, i) => [`w${i}`, 1, 1]) }))
    const keysOf = (rows?: wire.Row.$Properties[] | null) => rows!.map(({ key }) => String(key))
    for (const keyOrder of [false, true]) {
      const { scan } = await run(client().ask({ scan: { keyspace, keyOrder } }))
      assert.deepEqual(keysOf(scan!.rows), ['x'])
    }
    assert.equal((await run(client().ask({ count: { keyspace } }))).count!.count, 1)
    const events: string[] = []
    for (
      let watch = { token: null, resolved: 0 } as wire.WatchResponse.$Properties, until = now();
      watch.resolved! < until;
    ) {
      watch = (
        await run(
          client().ask({
            watch: { keyspace, from, token: watch.token!, progressIntervalMs: 1_000 },
          }),
        )
      ).watch!
      events.push(...keysOf(watch.events))
    }
    assert.deepEqual(events, ['x'])
    const { keyspaces } = await run(admin.call('ListKeyspaces'))
    const { keys, bytes, historyBytes, receiptBytes } = keyspaces.find(
      ({ name }) => name === keyspace,
    )!
    // Each receipt has a writer, the key and four bytes. The value has nine.
    assert.deepEqual([keys, bytes, historyBytes, receiptBytes], [1, 1 + 9, 0, 50 * (16 + 1 + 4)])
    const { shards } = await run(admin.call('ShowKeyspace', { name: keyspace }))
    assert.deepEqual(shards.map((shard) => shard.receiptBytes).filter(Boolean), [receiptBytes])
  })

  it('does not count toward the quota', async () => {
    const keyspace = 'inbox'
    await run(admin.call('CreateKeyspace', { name: keyspace, quotaBytes: 500 }))
    await send(add('x', { keyspace, edits: Array.from({ length: 50 }, (_, i) => [`w${i}`, 1, 1]) }))
    await cluster.time.pass(10_000)
    const { keyspace: info } = await run(admin.call('ShowKeyspace', { name: keyspace }))
    assert(info!.receiptBytes! > 500)
    assert.equal(info!.full, false)
    await run(kv.put('y', 'more', { keyspace }))
  })

  it('is not refused by a full keyspace', async () => {
    const keyspace = 'full'
    await run(admin.call('CreateKeyspace', { name: keyspace, quotaBytes: 1_000 }))
    await run(kv.put('filler', 'x'.repeat(2_000), { keyspace }))
    await run(kv.put('n', 5n, { keyspace }))
    const isFull = () =>
      cluster.running.every(({ node }) => node.cluster.view.keyspaceNamed(keyspace)!.fullBytes > 0)
    await cluster.time.until(isFull, 'the quota', 120_000)
    assert.equal(await resultOf(add('new', { keyspace })), 'QUOTA_EXCEEDED')
    const { timestamp } = await send(add('n', { keyspace }))
    assert.deepEqual(await receipts(['n', 'new'], { keyspace }), [`1 MERGED ${timestamp}`, 'none'])
  })

  it('stays after a revert, so that the edit does not return', async () => {
    const to = now()
    await send(add('reverted'))
    const keyspace = { name: 'default', id: DEFAULT_KEYSPACE, partition: { kind: 'key' } } as const
    const scope = { keyspace, prefix: Buffer.from('reverted'), to, plannedAt: now() + 1_000 }
    await cluster.time.pass(10)
    await run(
      new RevertWriter(kv, scope).apply(
        () => planRevert(kv, scope),
        () => undefined,
      ),
    )
    assert.deepEqual(
      [await resultOf(add('reverted')), await stored('reverted')],
      ['ALREADY_STORED', undefined],
    )
  })

  it('follows a rename, and goes with a drop', async () => {
    await run(admin.call('CreateKeyspace', { name: 'old' }))
    const { id } = cluster.running[0]!.node.cluster.keyspace('old')!
    await send(add('k', { keyspace: 'old' }))
    await run(admin.call('RenameKeyspace', { name: 'old', newName: 'new' }))
    assert.equal(await resultOf(add('k', { keyspace: 'new' })), 'ALREADY_STORED')
    const held = () =>
      cluster.shards.flatMap((shard) => [...cluster.leader(shard).replica.machine.keyspaces()])
    assert.ok(held().includes(id + 2 ** 31))
    await run(admin.call('DropKeyspace', { name: 'new' }))
    await cluster.time.until(() => held().every((each) => each % 2 ** 31 !== id), 'the purge')
    await run(admin.call('CreateKeyspace', { name: 'new' }))
    assert.equal(await resultOf(add('k', { keyspace: 'new' })), 'APPLIED')
  })

  it('is not named so often by one request that a shard runs out of memory', async () => {
    const edits = Array.from({ length: 20_000 }, (_, i) => [`w${i}`, 1, 1] as const)
    assert.equal(await resultOf(add('k'.repeat(4_000), { edits })), 'TXN_TOO_LARGE')
  })

  it('is not left by a write that is malformed', async () => {
    const good = operationOf(add('bad', { value: { a: 1 }, base: { a: 2 } })).put!
    const splice = good.offline!.baseSplice!
    const range = { writer: writerOf('w'), first: 1, last: 1 }
    const changed = (offline: object) => ({ ...good, offline: { ...good.offline, ...offline } })
    const puts = [
      changed({ edits: [] }),
      changed({ edits: [range, range] }),
      changed({ edits: [{ ...range, first: 0 }] }),
      changed({ edits: [{ ...range, first: 2 }] }),
      changed({ edits: [{ ...range, writer: Buffer.from('short') }] }),
      changed({ date: 0 }),
      changed({ start: 2 }),
      changed({ start: 3 }),
      changed({ appended: 100 }),
      changed({ baseSplice: { ...splice, keepEnd: 100 } }),
      changed({ baseSplice: { ...splice, middle: Buffer.from('x') } }),
      changed({ baseDigest: Buffer.alloc(7) }),
      changed({ tests: '[{"op":"remove","path":"/a"}]' }),
      { ...good, keepExpiry: false, ttlMicros: 1 },
    ]
    const requests = [
      ...puts.map((put) => ({ transact: { then: [{ put }] } })),
      { transact: { then: [{ put: good }], actor: '@store' } },
      { transact: { then: [{ put: good }, { delete: { key: good.key! } }] } },
      { receipts: { ids: [{ key: good.key! }] } },
    ]
    for (const [index, request] of requests.entries()) {
      const { error } = await run(client().exchange(request))
      assert.equal(error?.name, 'INVALID_ARGUMENT', `request ${index}`)
    }
    const { batchPut } = await run(client().ask({ batchPut: { puts: [good] } }))
    assert.equal(batchPut!.results![0]!.error!.name, 'INVALID_ARGUMENT')
    assert.deepEqual([await receipts(['bad']), await stored('bad')], [['none'], undefined])
  })

  for (const order of [1, -1]) {
    it(`lets ${order > 0 ? 'a later' : 'an earlier'} session of one actor conflict like another device`, async () => {
      const key = `twice ${order}`
      const { context } = await run(kv.put(key, 'read'))
      await cluster.time.pass(1)
      const edit = { key, base: 'read', context, date: now() }
      await send({ ...edit, value: 'first' })
      const second = { ...edit, value: 'second', date: edit.date + order }
      assert.equal(await resultOf({ ...second, edits: [['v', 1, 1]] }), 'INCOMPATIBLE')
      const logged = (await run(kv.conflicts(key))).conflicts[0]!
      assert.match(
        clockTable(logged).at(-1)!,
        /^Concurrent: theirs is from another session of "?ada/,
      )
      assert.equal((await run(baseFromHistory(kv, logged, false)))?.author, 'home')
    })
  }
})

describe('receipts', () => {
  afterEach(() => cluster.assertHealthy())

  it('survive a split, a move, a failover and a restart', async () => {
    await start({ nodes: 4, settings: { initialShards: 1 } })
    const keys = Array.from({ length: 20 }, (_, i) => `key-${i}`)
    const { timestamp } = await send(...keys.map((key) => add(key)))
    async function check(): Promise<void> {
      assert.deepEqual(await receipts(keys), Array(keys.length).fill(`1 APPLIED ${timestamp}`))
      for (const key of keys) assert.equal(await resultOf(add(key)), 'ALREADY_STORED')
    }
    const [shard] = cluster.shards
    const child = await splitShard(cluster, shard!)
    await check()
    const nodesOf = () => cluster.leader(child).replica.descriptor.replicas.map(({ node }) => node)
    const from = cluster.leader(child).node.id
    const to = cluster.all.find(({ id }) => !nodesOf().includes(id))!.id
    await run(admin.call('MoveReplica', { shard: child, from, to }))
    await cluster.time.pass(10_000)
    assert.ok(nodesOf().includes(to))
    await cluster.assertEqualReplicas(child)
    cluster.crash(cluster.leader(child).node.id)
    await cluster.time.pass(10_000)
    await check()
    for (const { id } of cluster.running) cluster.crash(id)
    for (const { id } of cluster.all) await cluster.start(id)
    await cluster.ready()
    await check()
  })

  it('keep their history for as long as that of their keyspace is protected', async () => {
    await start({ nodes: 1, settings: { initialShards: 1 } })
    await run(
      admin.call('ChangeSettings', { settings: [{ name: 'transactionLifetimeMs', value: 1_000 }] }),
    )
    await run(admin.call('AlterKeyspace', { name: 'default', retentionMs: 1_000 }))
    const { timestamp: at } = await send(add('a'))
    const { id } = await run(
      admin.call('TakeHold', { keyspace: 'default', readAt: at, purpose: 'test', lifeMs: 60_000 }),
    )
    await send(add('a', { edits: [['w', 2, 2]] }))
    await cluster.time.pass(20_000)
    assert.deepEqual(await receipts(['a'], { at }), [`1 APPLIED ${at}`])
    await run(admin.call('ReleaseHold', { id }))
    await cluster.time.pass(20_000)
    await assert.rejects(receipts(['a'], { at }), { code: 'SNAPSHOT_TOO_OLD' })
  })
})
