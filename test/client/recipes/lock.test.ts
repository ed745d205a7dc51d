/** `Lock` and `Election` against a simulated cluster. */
import assert from 'node:assert/strict'
import { SeededRandom } from '../../../src/base/random.ts'
import { Client } from '../../../src/client/api/client.ts'
import { Election, isLeaseLost, Lock, type HeldLock } from '../../../src/client/index.ts'
import { wire } from '../../../src/net/wire/protobuf.ts'
import { createKeyspace } from '../../../src/server/services/admin/keyspaces.ts'
import type { ClientProcess } from '../../sim/client-process.ts'
import { ClientFactory } from '../../sim/world.ts'
import { RigCluster } from '../../cluster/rig/rig-cluster.ts'

const KEY = 'lock:job'
const TTL_MS = 3_000
const SKEW_MS = 1_250

describe('locks', () => {
  let cluster: RigCluster
  let first: ClientProcess
  let second: ClientProcess

  const waitFor = <Result>(promise: Promise<Result>) => cluster.waitFor(promise, 60_000)
  const lockOf = ({ client }: ClientProcess, ttlMs = TTL_MS) => new Lock(client, KEY, { ttlMs })
  const disconnect = ({ id }: ClientProcess) => cluster.network.isolate(id)
  const writeIf = async (held: HeldLock, value: string) => {
    const then = [{ op: 'put', key: 'report', value }] as const
    return (await second.client.transactOnce({ compare: [held.condition], then })).succeeded
  }

  beforeEach(async () => {
    cluster = await RigCluster.started({ nodes: 3, seed: 21, settings: { initialShards: 3 } })
    const factory = new ClientFactory(cluster, new SeededRandom(3))
    first = await waitFor(factory.create('first'))
    second = await waitFor(factory.create('second'))
  })

  afterEach(() => cluster.assertHealthy())

  it('have one holder at a time, and give later holders greater tokens', async () => {
    const one = await waitFor(lockOf(first).acquire())
    assert.equal(await waitFor(lockOf(first).tryAcquire()), undefined)
    assert.equal(await waitFor(lockOf(second).tryAcquire({ waitMs: 500 })), undefined)
    await waitFor(one.release())
    assert(isLeaseLost(one.signal.reason))
    const two = await waitFor(lockOf(second).tryAcquire())
    assert(two!.token > one.token)
    assert.equal(await waitFor(writeIf(one, 'released')), false)
  })

  it('keep their token and their condition through renewals and a crash of the leader', async () => {
    const held = await waitFor(lockOf(first, 10_000).acquire())
    const { token, condition } = held
    await cluster.time.pass(8_000)
    cluster.crash(cluster.leader(cluster.node(1).shardOf(KEY)).node.id)
    await cluster.time.pass(15_000)
    assert.deepEqual([held.token, held.condition, held.signal.aborted], [token, condition, false])
    assert.equal(await waitFor(lockOf(second).tryAcquire()), undefined)
    assert.equal(await waitFor(writeIf(held, 'renewed')), true)
  })

  it('fence the writes of a client with another default keyspace', async () => {
    const request = new wire.CreateKeyspaceRequest({ name: 'other' })
    await waitFor(createKeyspace(cluster.node(1).node, request))
    await cluster.time.pass(1_000)
    const { dispatcher, defaults } = second.client.core
    const other = new Client(dispatcher, { ...defaults, keyspace: 'other' })
    const then = [{ op: 'put', key: 'report', value: 'fenced' }] as const
    for (const [owner, guest] of [
      [first.client, other],
      [other, first.client],
    ] as const) {
      const held = await waitFor(new Lock(owner, KEY).acquire())
      const write = () => waitFor(guest.transactOnce({ compare: [held.condition], then }))
      assert.equal((await write()).succeeded, true)
      await waitFor(guest.transact((tx) => held.guard(tx)))
      await waitFor(held.release())
      assert.equal((await write()).succeeded, false)
    }
  })

  it('let a transaction that outlasts renewals commit at once if it guards last', async () => {
    const held = await waitFor(lockOf(first).acquire())
    for (const readsFirst of [false, true]) {
      let runs = 0
      const slow = first.client.transact(async (tx) => {
        runs++
        if (readsFirst) await tx.get('report')
        await new Promise<void>((resolve) => void cluster.time.after(2.5 * TTL_MS, resolve))
        tx.put('report', 'slow')
        if (readsFirst) await tx.get(KEY, { forUpdate: true })
        await held.guard(tx)
      })
      await waitFor(slow)
      assert.equal(runs, 1)
    }
  })

  it('prevent the commit after a release, even if the guard is not awaited', async () => {
    const held = await waitFor(lockOf(first).acquire())
    const write = (value: string) =>
      first.client.transact((tx) => {
        void held.guard(tx)
        tx.put('report', value)
      })
    await waitFor(write('held'))
    await waitFor(held.release())
    await assert.rejects(waitFor(write('released')), isLeaseLost)
    assert.equal(await waitFor(second.client.getString('report')), 'held')
  })

  it('wait without requests, and pass to a waiter at the release', async () => {
    const held = await waitFor(lockOf(first).acquire())
    const waiting = lockOf(second).acquire()
    await cluster.time.pass(5 * TTL_MS)
    assert.equal(second.takeStarted().length, 1)
    const releasedMs = cluster.time.nowMs
    await waitFor(Promise.all([held.release(), waiting]))
    assert(cluster.time.nowMs - releasedMs < 200)
  })

  it('signal a disconnected holder before a waiter takes over, even if clocks move ahead within the skew', async () => {
    const held = await waitFor(lockOf(first, 5_000).acquire())
    const acquiredMs = cluster.time.nowMs
    let abortedMs = Infinity
    held.signal.addEventListener('abort', () => (abortedMs = cluster.time.nowMs))
    disconnect(first)
    for (const { time } of cluster.all) time.wallOffsetMicros = 450_000
    await cluster.time.pass(3_500)
    await waitFor(lockOf(second).acquire())
    assert(abortedMs < acquiredMs + 5_000 && abortedMs < cluster.time.nowMs)
    assert(cluster.time.nowMs < acquiredMs + 5_000 + SKEW_MS + 200)
    assert.match(held.signal.reason.message, /"lock:job" is lost: it was not renewed in time/)
  })

  it('count the lease from the request, not from a late response', async () => {
    const sentMs = cluster.time.nowMs
    const acquiring = lockOf(first).acquire()
    await cluster.time.pass(0.01)
    first.time.pause()
    await cluster.time.pass(1_000)
    first.time.resume()
    const held = await waitFor(acquiring)
    first.time.pause()
    await cluster.time.pass(sentMs + TTL_MS - cluster.time.nowMs)
    assert(held.signal.aborted)
  })

  it('are acquired again if the response comes after the lease has ended', async () => {
    const acquiring = lockOf(first).acquire()
    await cluster.time.pass(0.01)
    first.time.pause()
    await cluster.time.pass(TTL_MS + 500)
    first.time.resume()
    const held = await waitFor(acquiring)
    await cluster.time.pass(2 * TTL_MS)
    assert.equal(held.signal.aborted, false)
  })

  it('reject the late writes of a paused holder, and its renewal and release', async () => {
    const early = await waitFor(lockOf(first).acquire())
    let resume = (): void => undefined
    const write = first.client.transact(async (tx) => {
      await early.guard(tx)
      tx.put('report', 'late')
      await new Promise<void>((resolve) => (resume = resolve))
    })
    await cluster.time.pass(100)
    first.time.pause()
    await cluster.time.pass(TTL_MS + SKEW_MS)
    assert.equal(await waitFor(writeIf(early, 'expired')), false)
    const late = await waitFor(lockOf(second).acquire())
    assert.equal(await waitFor(writeIf(early, 'replaced')), false)
    first.time.resume()
    resume()
    await assert.rejects(waitFor(write), isLeaseLost)
    await waitFor(early.release())
    assert.equal(await waitFor(second.client.get('report')), undefined)
    assert.equal(await waitFor(writeIf(late, 'current')), true)
  })

  it('are lost when their key is deleted, and are not renewed over the next holder', async () => {
    const early = await waitFor(lockOf(first).acquire())
    await waitFor(second.client.delete(KEY))
    const late = await waitFor(lockOf(second).acquire())
    await assert.rejects(waitFor(first.client.transact((tx) => early.guard(tx))), isLeaseLost)
    await cluster.time.pass(TTL_MS / 2)
    assert.deepEqual([early.signal.aborted, late.signal.aborted], [true, false])
    assert.equal(await waitFor(writeIf(late, 'current')), true)
  })

  it('wait through an outage, and stop waiting at an abort or a close', async () => {
    disconnect(first)
    const acquiring = lockOf(first).acquire()
    await cluster.time.pass(12_000)
    cluster.network.heal()
    const held = await waitFor(acquiring)
    const controller = new AbortController()
    const ended = Promise.all([
      assert.rejects(lockOf(second).acquire({ signal: controller.signal }), /enough/),
      assert.rejects(lockOf(first).acquire(), { code: 'SHUTTING_DOWN' }),
    ])
    await cluster.time.pass(500)
    controller.abort(new Error('enough'))
    await waitFor(first.client.close())
    await waitFor(ended)
    assert.match(held.signal.reason.message, /client was closed/)
  })

  it('are released when the body of run returns or throws', async () => {
    const lock = lockOf(first)
    assert.equal(await waitFor(lock.run(({ signal }) => signal.aborted)), false)
    await assert.rejects(waitFor(lock.run(() => Promise.reject(new Error('own')))), /own/)
    assert.equal(await waitFor(first.client.get(KEY)), undefined)
  })

  it('refuse invalid arguments, and a key that holds other data', async () => {
    const { client } = first
    for (const options of [{ ttlMs: 499 }, { ttlMs: NaN }, { ttlMs: '5000' }, { ttl: 5 }, null]) {
      assert.throws(() => new Lock(client, KEY, options as never), { code: 'INVALID_ARGUMENT' })
    }
    assert.throws(() => new Lock(client, ''), { code: 'KEY_INVALID' })
    assert.throws(() => new Lock(KEY as never, KEY), { code: 'INVALID_ARGUMENT' })
    for (const options of [{ waitMs: -1 }, { timeoutMs: 5 }, { signal: 1 }, AbortSignal.abort()]) {
      await assert.rejects(lockOf(first).tryAcquire(options as never), { code: 'INVALID_ARGUMENT' })
    }
    const elsewhere = new Lock(client, KEY, { keyspace: 'missing' })
    await assert.rejects(waitFor(elsewhere.acquire()), { code: 'KEYSPACE_UNKNOWN' })
    await waitFor(client.put(KEY, 'data'))
    await assert.rejects(waitFor(lockOf(first).acquire()), { code: 'TYPE_MISMATCH' })
    assert.equal(await waitFor(client.getString(KEY)), 'data')
  })

  it('elect one leader, and report each change to observers, also an expiry', async () => {
    const electionOf = ({ client }: ClientProcess) => new Election(client, KEY, { ttlMs: TTL_MS })
    const leaders = electionOf(second).observe()
    const next = async () => (await waitFor(leaders.next())).value
    assert.equal(await next(), undefined)
    const observed = leaders.next()
    await waitFor(electionOf(first).campaign({ port: 1 }))
    assert.deepEqual((await waitFor(observed)).value, { port: 1 })
    assert.deepEqual(await waitFor(electionOf(second).leader()), { port: 1 })
    const expired = leaders.next()
    await cluster.time.pass(3 * TTL_MS)
    first.crash()
    assert.deepEqual(await waitFor(expired), { value: undefined, done: false })
    const leadership = await waitFor(electionOf(second).campaign('second'))
    assert.equal(await next(), 'second')
    const resigned = leaders.next()
    await waitFor(leadership.release())
    assert.deepEqual(await waitFor(resigned), { value: undefined, done: false })
    const pending = leaders.next()
    await cluster.time.pass(100)
    await waitFor(leaders.return())
    assert.equal((await pending).done, true)
    await assert.rejects(electionOf(second).campaign(undefined as never), {
      code: 'INVALID_ARGUMENT',
    })
  })
})
