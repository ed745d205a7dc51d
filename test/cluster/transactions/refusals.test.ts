/** A transaction fails only with an error that it would also get if it ran alone. */
import assert from 'node:assert/strict'
import type { ErrorCode } from '../../../src/base/errors.ts'
import type { Client } from '../../../src/client/api/client.ts'
import type { Transaction } from '../../../src/client/index.ts'
import { wire } from '../../../src/net/wire/protobuf.ts'
import { keysOfShards, RigCluster } from '../rig/rig-cluster.ts'
import { RigSdk } from '../rig/rig-sdk.ts'

type Edit = (tx: Transaction, key: string) => unknown

/** The stored value, if any, and a write that it refuses. */
const REFUSALS: [ErrorCode, bigint | string | object | undefined, Edit][] = [
  ['CONFLICT', 'taken', (tx, key) => tx.put(key, 'mine', { ifAbsent: true })],
  ['NOT_FOUND', undefined, (tx, key) => tx.mergePatch(key, { a: 1 }, { ifExists: true })],
  ['TYPE_MISMATCH', 'text', (tx, key) => tx.increment(key)],
  ['TYPE_MISMATCH', 'text', (tx, key) => (tx.increment(key), tx.get(key))],
  ['OVERFLOW', 2n ** 63n - 1n, (tx, key) => tx.increment(key)],
  ['PATCH_FAILED', { a: 1 }, (tx, key) => tx.patch(key, [{ op: 'remove', path: '/b' }])],
  ['KEY_INVALID', undefined, (tx, key) => tx.put(key.repeat(2_000), 1n)],
  ['TXN_TOO_LARGE', undefined, (tx, key) => [...Array(1_100).keys()].map(() => tx.delete(key))],
]
const READS: ((tx: Transaction, key: string) => Promise<unknown>)[] = [
  (tx, key) => tx.getInt(key),
  async (tx, key) => (await tx.scan({ partitionOf: key }))[0]!.value,
]

describe('a refused transaction', () => {
  let cluster: RigCluster
  let sdk: RigSdk
  let kv: Client
  /** Keys of shards that have different leaders. */
  let keys: { readonly read: string; readonly written: string }
  /** The leader of the key `read`. */
  let gateway: number

  const run = <Result>(promise: Promise<Result>) => cluster.waitFor(promise)

  async function start(): Promise<void> {
    // The participants of a transaction must be on different nodes.
    cluster = await RigCluster.started({
      nodes: 3,
      spreadLeaders: true,
      seed: 78,
    })
    sdk = new RigSdk(cluster)
    kv = await sdk.connect('ada')
    const led = [...keysOfShards(cluster)].map(([shard, key]) => {
      return { key, leader: cluster.leader(shard).node.id }
    })
    gateway = led[0]!.leader
    keys = { read: led[0]!.key, written: led.find(({ leader }) => leader !== gateway)!.key }
  }

  async function assertRefusedOnlyOnCurrentReads(): Promise<void> {
    const { read: flag, written } = keys
    for (const [code, stored, edit] of REFUSALS) {
      await run(stored === undefined ? kv.delete(written) : kv.put(written, stored))
      for (const read of READS) {
        const editIfSet = (meanwhile?: () => Promise<unknown>) =>
          kv.transact(async (tx) => {
            if ((await read(tx, flag)) === 0n) return 'skipped'
            await meanwhile?.()
            return edit(tx, written)
          })
        await run(kv.put(flag, 1n))
        await assert.rejects(run(editIfSet()), { code })
        assert.equal(await run(editIfSet(() => kv.put(flag, 0n))), 'skipped', code)
      }
    }
  }

  /** The hot key is on a shard that votes yes, on the one that refuses, or on one of two. */
  async function assertNoStarvation(): Promise<void> {
    const [hot, near, far] = [`{${keys.read}}hot`, `{${keys.read}}near`, keys.written]
    await run(Promise.all([kv.put(hot, 0n), kv.put(near, 'text'), kv.put(far, 'text')]))
    let isOver = false
    const rivals = [1, 2, 3].map(async () => {
      while (!isOver) await kv.increment(hot)
    })
    try {
      for (const [code, , edit] of [REFUSALS[0]!, REFUSALS[2]!]) {
        for (const refusing of [[far], [near], [near, far]]) {
          let runs = 0
          const refused = kv.transact(async (tx) => {
            runs++
            tx.put(hot, (await tx.getInt(hot))! + 1n)
            if (!refusing.includes(far)) tx.put(far, 'other')
            for (const key of refusing) edit(tx, key)
          })
          assert.equal((await sdk.errorOf(refused)).code, code)
          assert(runs <= 2, `${runs} runs`)
        }
      }
    } finally {
      isOver = true
      await run(Promise.all(rivals))
    }
  }

  /** A commit that has read the key `read`, and creates the key `written`. */
  async function creation(client = cluster.client(gateway)) {
    const key = Buffer.from(keys.read)
    const { get } = await run(client.ask({ get: { key } }))
    const reads = [{ key, timestamp: get!.row!.timestamp!, readAt: get!.readAt! }]
    const put = { key: Buffer.from(keys.written), value: { string: 'mine' }, ifAbsent: true }
    return { client, commit: { header: client.header(), reads, writes: [{ put }] } }
  }

  afterEach(() => cluster.assertHealthy())

  before(start)

  it('runs again if its reads have changed, and otherwise fails', () =>
    assertRefusedOnlyOnCurrentReads())

  it('fails without starving while others queue for a key that it has read', assertNoStarvation)

  it('gets its refusal again when it is resent, unless its reads have changed', async () => {
    await run(Promise.all([kv.put(keys.read, 1n), kv.put(keys.written, 'taken')]))
    const { client, commit } = await creation()
    const resent = { ...commit, header: { ...commit.header, resent: true } }
    await assert.rejects(run(client.ask({ commit })), { code: 'CONFLICT' })
    await assert.rejects(run(client.ask({ commit: resent })), { code: 'CONFLICT' })
    await run(kv.put(keys.read, 2n))
    await assert.rejects(run(client.ask({ commit: resent })), { code: 'RETRY' })
  })

  it('must run again if a value that it has locked expires before the refusal', async () => {
    await run(Promise.all([kv.put(keys.read, 1n, { ttlMs: 500 }), kv.delete(keys.written)]))
    const { client, commit } = await creation()
    const rival = cluster.client((gateway % 3) + 1)
    cluster.network.tap = ({ from, request }) => (request && from === gateway ? 'hold' : 'pass')
    const refused = assert.rejects(client.ask({ commit }), { code: 'RETRY' })
    await cluster.time.pass(600)
    await run(rival.put(keys.written, 'after the expiry'))
    cluster.network.tap = () => 'pass'
    cluster.network.release()
    await run(refused)
  })

  it('with a condition gets its refusal again when it is sent twice', async () => {
    await run(Promise.all([kv.put(keys.read, 1n), kv.put(keys.written, 'taken')]))
    const { client, commit } = await creation()
    const { RELATION_EQUAL: relation } = wire.Compare.Relation
    const compare = [{ key: Buffer.from(keys.read), relation, exists: true }]
    for (const resent of [false, false, true]) {
      const transact = { header: { ...commit.header, resent }, compare, then: commit.writes }
      await assert.rejects(run(client.ask({ transact })), { code: 'CONFLICT' })
    }
  })

  it('with a condition is not refused when resent if the compared value had expired', async () => {
    await run(Promise.all([kv.put(keys.read, 1n, { ttlMs: 500 }), kv.delete(keys.written)]))
    const { client, commit } = await creation()
    const rival = cluster.client((gateway % 3) + 1)
    const { RELATION_EQUAL: relation } = wire.Compare.Relation
    const compare = [{ key: Buffer.from(keys.read), relation, exists: true }]
    const send = (resent: boolean) =>
      client.ask({
        transact: { header: { ...commit.header, resent }, compare, then: commit.writes },
      })
    cluster.network.tap = ({ from, request }) => (request && from === gateway ? 'hold' : 'pass')
    const refused = assert.rejects(send(false), { code: 'RETRY' })
    await cluster.time.pass(600)
    await run(rival.put(keys.written, 'after the expiry'))
    cluster.network.tap = () => 'pass'
    cluster.network.release()
    await run(refused)
    await assert.rejects(run(send(true)), { code: 'RETRY' })
  })

  it('does not throw the error of its function if its reads cannot be validated', async () => {
    const own = new Error('sold out')
    const body = async (tx: Transaction): Promise<void> => {
      await tx.scan({ partitionOf: keys.read })
      cluster.network.tap = ({ kind }) => (kind === 'session' ? 'hold' : 'pass')
      throw own
    }
    const error = await sdk.errorOf(kv.transact(body, { timeoutMs: 500 }))
    cluster.network.tap = () => 'pass'
    cluster.network.release()
    assert.deepEqual([error.code, error.cause], ['DEADLINE', own])
  })
})
