/** The limits of the laws in conflict-laws.test.ts. */
import assert from 'node:assert/strict'
import { OLDEST_SERVED, RELEASE } from '../../../src/base/release.ts'
import { OfflineSession, type Client } from '../../../src/client/api/client.ts'
import { describeConflict } from '../../../src/client/wire/conflicts.ts'
import { isConflict } from '../../../src/client/wire/errors.ts'
import { typedValue } from '../../../src/client/wire/values.ts'
import { absentContext } from '../../../src/versions/context.ts'
import { put } from '../../shard/replica.ts'
import { releaseAt } from '../rig/releases.ts'
import { RigCluster } from '../rig/rig-cluster.ts'
import { RigSdk } from '../rig/rig-sdk.ts'
import { forward } from './older-gateway.ts'

const ttlMs = 1_000
const LONG = { ttlMs: 600_000 }

/** A put of the phone, as the SDK of release 0.15 has sent it. */
const putOlder = (value, parts) =>
  cluster.waitFor(forward(cluster, 1, 'phone', put(key, typedValue(value), parts)))

let cluster: RigCluster
let sdk: RigSdk
let home: Client
let phone: Client
let key: string
let serial = 0
const run = <Result>(promise: Promise<Result>): Promise<Result> => cluster.waitFor(promise)
const wallMicros = (): number => cluster.time.nowMs * 1000
const restarted = (session) => OfflineSession.import(session.export(), { wallMicros })
const stored = async () => (await run(home.get(key)))?.value

async function start(version: number): Promise<void> {
  cluster = await RigCluster.started({ nodes: 1, seed: 13, release: releaseAt(version) })
  sdk = new RigSdk(cluster)
  home = await sdk.connect('home')
  phone = await sdk.connect('phone')
}

async function fetched(value, options = {}) {
  await run(home.put(key, value, options))
  const session = phone.offlineSession({ wallMicros })
  await run(session.fetch(phone, [key]))
  return session
}

function outcomeOf(write): Promise<string> {
  return run(
    write.then(
      (result) => (result[0] ?? result).outcome,
      (error: unknown) => (isConflict(error) ? error.details.conflicts[0]!.reason : String(error)),
    ),
  )
}

describe('at the oldest cluster version that is served', () => {
  before(() => start(OLDEST_SERVED))
  beforeEach(() => (key = `key-${++serial}`))
  afterEach(() => cluster.assertHealthy())

  it('a put whose expiry has passed does not erase a changed value', async () => {
    const { context } = await run(home.put(key, ['bread']))
    await run(home.listAppend(key, ['tea']))
    const late = phone.put(key, ['milk', 'bread'], { context, expiry: 1 })
    assert.equal(await outcomeOf(late), 'INCOMPATIBLE')
  })

  it('a put whose expiry has passed does not erase a renewal', async () => {
    for (const onConflict of ['auto', 'lww'] as const) {
      const { context } = await run(home.put(key, ['bread']))
      await run(home.put(key, ['bread'], LONG))
      const late = phone.put(key, ['milk', 'bread'], { context, expiry: 1, onConflict })
      assert.equal(await outcomeOf(late), 'INCOMPATIBLE')
      assert.deepEqual(await stored(), ['bread'])
    }
  })

  it('the advice for a put whose expiry has passed does not name lww', async () => {
    const { context } = await run(home.put(key, ['bread']))
    await run(home.put(key, ['bread'], LONG))
    const late = phone.put(key, ['milk', 'bread'], { context, expiry: 1 })
    const error = await run(late.catch((failure: unknown) => failure))
    assert.ok(isConflict(error))
    const text = describeConflict(error.details.conflicts[0]!)
    assert.match(text, /Read the key again/)
    assert.doesNotMatch(text, /lww/)
  })

  it('a put with own dots after an assumed expiry conflicts with a renewal', async () => {
    const { context } = await run(home.put(key, ['bread'], { ttlMs }))
    await run(home.put(key, ['bread'], LONG))
    await cluster.time.pass(ttlMs)
    const ownDots = [phone.core.dispatcher.clusterClock.now()]
    const edit = { context: absentContext(1, key, context!), ownDots }
    const { rejection } = await putOlder(['bread', 'milk'], edit)
    assert.equal(rejection.conflicts[0].conflict.reason, 'INCOMPATIBLE')
  })

  it('a put that repeats an expiry keeps the renewed one', async () => {
    await run(home.put(key, ['bread'], { ttlMs }))
    const { context, expiry } = (await run(phone.get(key)))!
    await run(home.put(key, ['bread'], LONG))
    await cluster.time.pass(ttlMs)
    const edit = phone.put(key, ['bread', 'milk'], { context, expiry })
    assert.equal(await outcomeOf(edit), 'MERGED')
    assert.deepEqual(await stored(), ['bread', 'milk'])
  })

  it('a delete and put, as the SDK of release 0.15 sends them, hide the old value from a form', async () => {
    const { context, timestamp } = await run(home.put(key, { owner: 'first', role: 'user' }))
    const dots = { ownDots: [timestamp + 2], deletedAt: timestamp + 1 }
    await putOlder({ owner: 'second', role: 'user' }, { context, ...dots })
    const form = home.put(key, { owner: 'first', role: 'admin' }, { context })
    assert.equal(await outcomeOf(form), 'INCOMPATIBLE')
  })

  it('a creation conflicts only with a delete that removed a value', async () => {
    const { context } = await run(phone.read(key))
    await run(home.delete(key))
    assert.equal(await outcomeOf(phone.put(key, 'a', { context })), 'APPLIED')
    await run(home.put(key, 'b'))
    for (let deletes = 0; deletes < 2; deletes++) {
      await run(home.delete(key))
      assert.equal(await outcomeOf(phone.put(key, 'a', { context })), 'INCOMPATIBLE')
    }
  })
})

describe('at the newest cluster version', () => {
  before(() => start(RELEASE.supported.newest))
  beforeEach(() => (key = `key-${++serial}`))
  afterEach(() => cluster.assertHealthy())

  it('a put that is redone after a delete and an expiry merges with no change', async () => {
    const session = await fetched({ owner: 'ada' })
    session.delete(key)
    session.put(key, { owner: 'bob' }, { ttlMs })
    await cluster.time.pass(2 * ttlMs)
    session.put(key, { owner: 'eve' })
    await run(home.put(key, 'free'))
    assert.equal((await sdk.errorOf(session.redo(phone, [key]))).code, 'CONFLICT')
    await run(home.put(key, { owner: 'ada' }, LONG))
    await run(session.redo(phone, [key]))
    await run(home.put(key, { owner: 'ada', admin: true }))
    assert.equal(await outcomeOf(session.commit(phone)), 'INCOMPATIBLE')
  })

  it('an offline creation of a key that was fetched after its expiry merges with another', async () => {
    const session = await fetched(['bread'], { ttlMs })
    await cluster.time.pass(ttlMs)
    await run(session.fetch(phone, [key]))
    await run(home.listAppend(key, ['tea']))
    session.listAppend(key, ['milk'])
    assert.equal(await outcomeOf(session.commit(phone)), 'MERGED')
    assert.deepEqual(await stored(), ['milk', 'tea'])
  })

  it('an offline delete and put hide the old value from a form', async () => {
    const session = await fetched({ owner: 'first', role: 'user' })
    const { context } = await run(home.read(key))
    session.delete(key)
    session.put(key, { owner: 'second', role: 'user' })
    await run(session.commit(phone))
    const form = home.put(key, { owner: 'first', role: 'admin' }, { context })
    assert.equal(await outcomeOf(form), 'INCOMPATIBLE')
  })

  it('an offline session finds nothing after an expiry, and creates the key', async () => {
    const EDITS = [
      ['old', (session) => session.put(key, 'new'), 'new'],
      [5n, (session) => session.increment(key), 1n],
      [['a'], (session) => session.listAppend(key, ['b']), ['b']],
      [{ a: 1 }, (session) => session.mergePatch(key, { b: 1 }), { b: 1 }],
    ] as const
    for (const [initial, edit, result] of EDITS) {
      const session = await fetched(initial, { ttlMs })
      await cluster.time.pass(ttlMs)
      assert.equal(session.get(key), undefined)
      edit(session)
      assert.equal(await outcomeOf(session.commit(phone, { onConflict: 'abort' })), 'APPLIED')
      const { value, expiry } = (await run(home.get(key)))!
      assert.deepEqual([value, expiry], [result, 0])
    }
  })

  it('an offline edit from before the expiry conflicts, even if it is edited again', async () => {
    const session = await fetched('old', { ttlMs })
    session.put(key, 'early')
    await cluster.time.pass(ttlMs)
    session.put(key, 'late')
    assert.equal(await outcomeOf(session.commit(phone)), 'INCOMPATIBLE')
  })

  it('an offline put after an expiry conflicts with a value that was renewed', async () => {
    for (const isOwnTtl of [false, true]) {
      const session = await fetched(['bread'], isOwnTtl ? {} : { ttlMs })
      if (isOwnTtl) session.put(key, ['bread', 'tea'], { ttlMs })
      await run(home.put(key, ['bread'], LONG))
      await cluster.time.pass(ttlMs)
      session.put(key, ['bread', 'milk'])
      const outcome = await outcomeOf(restarted(session).commit(phone))
      assert.equal(outcome, 'INCOMPATIBLE')
      assert.deepEqual(await stored(), ['bread'])
    }
  })

  it('a put that sets a passed expiry under lww conflicts, also across shards', async () => {
    await run(home.put(key, ['bread'], { ttlMs }))
    const { context, expiry } = (await run(phone.get(key)))!
    await run(home.put(key, ['bread'], LONG))
    await cluster.time.pass(ttlMs)
    const options = { context, expiry: expiry - 1, onConflict: 'lww' } as const
    assert.equal(await outcomeOf(phone.put(key, ['milk'], options)), 'INCOMPATIBLE')
    const readBack = phone.transact((tx) => {
      for (let at = 0; at < 6; at++) tx.put(`other-${at}`, 0n)
      tx.put(key, ['milk'], options)
      return tx.get(key)
    })
    assert.equal(await outcomeOf(readBack), 'INCOMPATIBLE')
    assert.deepEqual(await stored(), ['bread'])
  })

  it('an offline edit after an expiry applies after a deletion, but not to a new value', async () => {
    const session = await fetched({ name: 'Ada' }, { ttlMs })
    await run(home.delete(key))
    await cluster.time.pass(ttlMs)
    session.mergePatch(key, { admin: true })
    await run(home.put(key, { name: 'Bob' }))
    assert.equal(await outcomeOf(session.commit(phone)), 'INCOMPATIBLE')
    await run(home.delete(key))
    assert.equal(await outcomeOf(session.commit(phone)), 'APPLIED')
    assert.deepEqual(await stored(), { admin: true })
  })

  it('an offline creation loses under lww only to a delete that removed a value', async () => {
    for (const [hadValue, outcome] of [
      [false, 'APPLIED'],
      [true, 'LOST'],
    ] as const) {
      key = `key-${++serial}`
      const session = phone.offlineSession({ wallMicros })
      await run(session.fetch(phone, [key]))
      session.put(key, 'mine', { onConflict: 'lww' })
      await cluster.time.pass(100)
      if (hadValue) await run(home.put(key, 'theirs'))
      for (let deletes = 0; deletes < 2; deletes++) await run(home.delete(key))
      assert.equal(await outcomeOf(session.commit(phone)), outcome)
    }
  })

  it('redo drops a put whose TTL has passed if another writer has changed the key', async () => {
    const session = await fetched(['bread'])
    session.put(key, ['bread', 'milk'], { ttlMs })
    await run(home.put(key, ['bread'], LONG))
    const renewed = await run(home.get(key))
    await cluster.time.pass(ttlMs)
    await run(session.redo(phone, [key]))
    assert.deepEqual([session.pending, await run(home.get(key))], [[], renewed])

    session.put(key, ['tea'], { ttlMs })
    await cluster.time.pass(ttlMs)
    await run(session.redo(phone, [key]).then(() => session.commit(phone)))
    assert.equal(await stored(), undefined)
  })

  it('the operations of a transaction see a put whose expiry has passed as a delete', async () => {
    for (const other of Array.from({ length: 6 }, (_, at) => `other-${at}`)) {
      const then = [
        { op: 'put', key, value: 7n, expiry: 1 },
        { op: 'get', key },
        { op: 'increment', key, by: 1n },
        { op: 'put', key: other, value: 0n },
      ] as const
      const { results } = await run(home.transactOnce({ then }))
      assert.deepEqual([results[1].entry, results[2].value, await stored()], [undefined, 1n, 1n])
    }
  })

  it('a transaction reads back and commits what the laws allow', async () => {
    const renewed = await run(home.put(key, ['a'], { ttlMs }))
    await run(home.put(key, ['b', 'a']))
    const missing = await run(home.read(`no ${key}`))
    await run(home.delete(`no ${key}`))
    await cluster.time.pass(ttlMs)
    const both = phone.transact(async (tx) => {
      tx.put(key, ['a', 'c'], { context: renewed.context })
      tx.put(`no ${key}`, 'new', { context: missing.context })
      return [await tx.getList(key), await tx.getString(`no ${key}`)]
    })
    assert.deepEqual(await run(both), [['b', 'a', 'c'], 'new'])
    assert.deepEqual(await stored(), ['b', 'a', 'c'])
  })

  it('an offline delete that a commit has stored does not hide the new value again', async () => {
    const { context } = await run(home.put(key, { a: 0, b: 0 }))
    const dot = phone.core.dispatcher.clusterClock.now() + 10
    const write = (ownDots, value) => putOlder(value, { context, ownDots, deletedAt: dot })
    await write([dot], { a: 1, b: 0 })
    const form = await run(home.read(key))
    await write([dot, dot + 1], { a: 2, b: 0 })
    assert.equal(
      await outcomeOf(home.put(key, { a: 1, b: 1 }, { context: form.context })),
      'MERGED',
    )
    assert.deepEqual(await stored(), { a: 2, b: 1 })
  })

  it('an offline session creates a key whose expired value was collected', async () => {
    const unchanged = { name: 'default', id: 0, policy: undefined, quotaBytes: undefined }
    const command = { kind: 'alter-keyspace', ...unchanged, retentionMs: 10_000 } as const
    const { placement } = cluster.node(1).node.membership
    await run(
      placement.propose({ kind: 'set-settings', changes: { transactionLifetimeMs: 1_000 } }),
    )
    await run(placement.propose(command))
    await cluster.time.pass(1_000)
    const session = await fetched('garage')
    session.put(key, 'depot', { ttlMs })
    await run(session.commit(phone))
    await cluster.time.pass(60_000)
    assert.equal((await run(home.read(key))).timestamp, 0)
    session.put(key, 'harbor')
    assert.equal(await outcomeOf(session.commit(phone)), 'APPLIED')
  })

  it('an edit counts once, at whichever moment of a merging commit it is made', async () => {
    for (let delayMs = 0, wasOver = false; !wasOver; delayMs += 0.1) {
      let isOver = false
      const session = await fetched(0n)
      session.increment(key, 1n)
      await run(home.increment(key, 10n))
      const committing = session.commit(phone).then(() => (isOver = true))
      await cluster.time.pass(delayMs)
      wasOver = isOver
      session.put(key, (session.get(key) as bigint) + 1n, { merge: { '': 'counter' } })
      await run(committing.then(() => session.commit(phone)))
      assert.equal(await stored(), 12n, `after ${delayMs} ms`)
    }
  })

  it('a transaction that repeats an expiry keeps the renewed one', async () => {
    await run(home.put(key, ['bread'], { ttlMs }))
    const { context, expiry } = (await run(phone.get(key)))!
    await run(home.put(key, ['bread'], LONG))
    await cluster.time.pass(ttlMs)
    const readBack = phone.transact((tx) => {
      tx.put(key, ['bread', 'milk'], { context, expiry })
      return tx.getList(key)
    })
    assert.deepEqual(
      [await run(readBack), await stored()],
      [
        ['bread', 'milk'],
        ['bread', 'milk'],
      ],
    )
  })

  it('an offline creation that ends again does not erase a renewed value', async () => {
    for (const end of [(session) => session.delete(key), () => cluster.time.pass(ttlMs)]) {
      const session = await fetched('holder', { ttlMs })
      await run(home.put(key, 'holder', LONG))
      await cluster.time.pass(ttlMs)
      session.put(key, 'phone', { ttlMs })
      await end(session)
      assert.equal(await outcomeOf(restarted(session).commit(phone)), 'INCOMPATIBLE')
    }
  })

  it('an offline edit is no creation if the history of a renewal was collected', async () => {
    const session = await fetched(['a'], { ttlMs })
    await run(home.put(key, ['a'], LONG))
    await cluster.time.pass(60_000)
    session.listAppend(key, ['b'])
    assert.equal(await outcomeOf(session.commit(phone)), 'INCOMPATIBLE')
    await run(session.redo(phone, [key]).then(() => session.commit(phone)))
    assert.deepEqual(await stored(), ['a', 'b'])
  })

  it('an offline increment from before the expiry ends with its value, if another follows', async () => {
    const session = await fetched(0n, { ttlMs })
    session.increment(key, 100n)
    await cluster.time.pass(ttlMs)
    session.increment(key, 1n)
    assert.deepEqual([await outcomeOf(session.commit(phone)), await stored()], ['APPLIED', 1n])
  })

  it('a clock that jumps ahead loses no edit and no stored value', async () => {
    const outcomeAfterJump = async (before, after) => {
      let aheadMicros = 0
      await run(home.put(key, ['a'], LONG))
      const session = phone.offlineSession({ wallMicros: () => wallMicros() + aheadMicros })
      await run(session.fetch(phone, [key]))
      before(session)
      aheadMicros = 3.6e9
      after(session)
      return [await outcomeOf(session.commit(phone)), await stored()]
    }
    const put = (session) => session.put(key, ['b'], LONG)
    const append = (session) => session.listAppend(key, ['c'])
    assert.deepEqual(await outcomeAfterJump(put, append), ['APPLIED', ['b', 'c']])
    assert.deepEqual(await outcomeAfterJump(() => undefined, append), ['APPLIED', ['a', 'c']])
    assert.deepEqual(await outcomeAfterJump(() => undefined, put), ['INCOMPATIBLE', ['a']])
  })

  it('redo after a crash keeps a value that was stored and then renewed', async () => {
    const session = await fetched(0n)
    session.put(key, 100n, { ttlMs })
    const restored = restarted(session)
    await run(session.commit(phone))
    await run(home.put(key, 100n, LONG))
    await cluster.time.pass(ttlMs)
    restored.increment(key, 1n)
    await sdk.conflictsOf(restored.commit(phone))
    await run(restored.redo(phone, [key]).then(() => restored.commit(phone)))
    assert.equal(await stored(), 101n)
  })

  it('a conflict of data is reported as one, although other fields keep changing', async () => {
    const session = await fetched({ state: 'new', title: 'a', views: 0 })
    session.mergePatch(key, { state: 'done', title: 'b' }, { merge: { '/state': 'lww' } })
    await run(home.mergePatch(key, { title: 'c' }))
    let isBusy = true
    const writers = [1, 2, 3].map(async (views) => {
      while (isBusy) await home.mergePatch(key, { views })
    })
    const [conflict] = await sdk.conflictsOf(session.commit(phone))
    isBusy = false
    await run(Promise.all(writers))
    assert.deepEqual(
      conflict!.fields.map(({ path }) => path),
      ['/title'],
    )
    const { conflicts } = await run(home.conflicts(key))
    assert.deepEqual(
      conflicts.map(({ reason }) => reason),
      ['OVERLAPPING_EDITS'],
    )
  })

  it('the calls of a session take turns, and a waiting one keeps its timeout and signal', async () => {
    const session = await fetched(0n)
    session.increment(key, 100n)
    const aborting = new AbortController()
    const calls = Promise.allSettled([
      session.commit(phone),
      session.fetch(phone, [key]),
      session.commit(phone, { timeoutMs: 1 }),
      session.commit(phone, { signal: aborting.signal }),
      session.redo(phone, [key]),
      session.takeTheirs(phone, [key]),
      session.commit(phone),
    ])
    aborting.abort(new Error('enough'))
    const errors = (await run(calls)).map((each) => each.reason?.code ?? each.reason?.message)
    const none = undefined
    assert.deepEqual(errors, [none, none, 'DEADLINE', 'enough', none, none, none])
    assert.deepEqual([session.get(key), await stored()], [100n, 100n])
  })
})
