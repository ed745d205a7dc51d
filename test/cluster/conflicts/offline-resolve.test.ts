/** The option `resolve` of an offline commit, what `redo` leaves to it, and the device's clock. */
import assert from 'node:assert/strict'
import { systemClock } from '../../../src/base/clock.ts'
import { RELEASE } from '../../../src/base/release.ts'
import { OfflineSession } from '../../../src/client/api/client.ts'
import { describeConflict, isRedoFailed, UNKNOWN_BASE } from '../../../src/client/index.ts'
import { wire } from '../../../src/net/wire/protobuf.ts'
import { createKeyspace, renameKeyspace } from '../../../src/server/services/admin/keyspaces.ts'
import { releaseAt } from '../rig/releases.ts'
import { RigCluster } from '../rig/rig-cluster.ts'
import { RigSdk } from '../rig/rig-sdk.ts'
import {
  cluster,
  fetched,
  key,
  office,
  redoAfterConflict,
  restarted,
  run,
  sdk,
  stored,
  useCluster,
  van,
  wallMicros,
} from './office-and-van.ts'
import { commit } from './offline-writes.ts'

const [MINUTE_MS, HOUR_MS, DAY_MS] = [6e4, 3.6e6, 8.64e7]
const put = (value, more = {}) => ({ action: 'put', value, ...more }) as const
const expiry = async () => (await run(office.get(key)))!.expiry
const minutesLeft = async () =>
  Math.round(((await expiry()) - cluster.node(1).time.wallMicros()) / 1000 / MINUTE_MS)

/** A session whose put of "mine" conflicts with "theirs". */
async function clashing(theirOptions = {}, myOptions = {}): Promise<OfflineSession> {
  const session = await fetched('base', { actor: 'ada' })
  session.put(key, 'mine', myOptions)
  await run(office.put(key, 'theirs', theirOptions))
  return session
}

/** Commits with these answers, and returns the questions. */
async function asked(session, ...answers) {
  const questions = []
  const resolve = (conflict) => {
    const answer = answers[questions.push(conflict) - 1]
    return typeof answer === 'function' ? answer(conflict) : answer
  }
  await run(session.commit(van, { resolve, timeoutMs: 1_000 }))
  assert.equal(questions.length, answers.length)
  return questions
}

describe('the option resolve of an offline commit', () => {
  useCluster()

  it('gets three whole values, the reason and the fields', async () => {
    const body = 'x'.repeat(100_000)
    const session = await fetched({ body, a: 'base' })
    session.mergePatch(key, { a: 'mine' })
    await run(office.mergePatch(key, { a: 'theirs' }))
    const [question] = await asked(session, { action: 'theirs' })
    for (const side of ['base', 'theirs', 'mine'])
      assert.deepEqual(question[side], { body, a: side })
    const { reason, fields, canRedo } = question
    assert.deepEqual([reason, fields[0].path, canRedo], ['OVERLAPPING_EDITS', '/a', true])
  })

  it('tells an unknown base from an absent one', async () => {
    const absent = await fetched()
    const unknown = van.offlineSession({ wallMicros })
    for (const session of [absent, unknown]) session.put(key, 'mine')
    await run(office.put(key, 'theirs'))
    assert.equal((await asked(absent, { action: 'theirs' }))[0].base, undefined)
    assert.equal((await asked(unknown, { action: 'theirs' }))[0].base, UNKNOWN_BASE)
  })

  for (const [answer, result] of [
    [put('both'), 'both'],
    [{ action: 'delete' }, undefined],
    [{ action: 'theirs' }, 'theirs'],
    [{ action: 'redo' }, 'mine'],
  ] as const) {
    it(`stores the answer ${answer.action} in place of the edits, also for an older export`, async () => {
      const session = await clashing()
      const older = restarted(session)
      const resumed = restarted(session)
      resumed.put(key, 'mine')
      await asked(resumed, answer)
      await asked(older)
      const values = [await stored(), resumed.get(key), older.get(key)]
      assert.deepEqual([values, resumed.pending], [[result, result, result], []])
    })
  }

  const failure = new Error('no')
  for (const [name, answer, expected] of [
    ['later', () => ({ action: 'later' }), { code: 'CONFLICT' }],
    ['an error', () => Promise.reject(failure), failure],
    ...[
      undefined,
      'theirs',
      { value: 1 },
      { action: 'redo', force: 1 },
      put(undefined),
      put(1, { ttl: 1 }),
      put(0.5),
    ].map((bad) => [JSON.stringify(bad), () => bad, { code: 'INVALID_ARGUMENT' }] as const),
  ] as const) {
    it(`stores nothing and keeps every edit after the answer ${name}`, async () => {
      const session = await clashing()
      for (const other of ['a', 'b']) session.put(key + other, 'mine')
      await run(office.put(`${key}a`, 'theirs'))
      const before = [session.pending, JSON.parse(session.export()).keys]
      let count = 0
      const resolve = () => (count++ === 0 ? put('first') : answer())
      await assert.rejects(run(session.commit(van, { resolve })), expected)
      assert.deepEqual([session.pending, JSON.parse(session.export()).keys], before)
      const rows = await run(Promise.all(['', 'a', 'b'].map((each) => office.get(key + each))))
      assert.deepEqual(
        rows.map((row) => row?.value),
        ['theirs', 'theirs', undefined],
      )
    })
  }

  const CHANGES = {
    'changes in another field': [() => office.mergePatch(key, { b: 1 }), { a: 't', b: 1 }],
    'returns to the base': [() => office.put(key, { a: 'b' }), { a: 'b' }],
    'is deleted': [() => office.delete(key), undefined],
    expires: [() => office.core.pause(400), undefined],
  } as const
  for (const [name, answer, onConflict] of [
    ['changes in another field', { action: 'delete' }, 'auto'],
    ['changes in another field', put({ a: 'first' }), 'abort'],
    ['changes in another field', { action: 'redo' }, 'abort'],
    ['returns to the base', { action: 'delete' }, 'auto'],
    ['returns to the base', put({ a: 'first' }), 'auto'],
    ['is deleted', put({ a: 'first' }), 'auto'],
    ['expires', put({ a: 'first' }), 'auto'],
  ] as const) {
    it(`is asked again if the key ${name} during the answer ${answer.action}, under ${onConflict}`, async () => {
      const [change, theirs] = CHANGES[name]
      const session = await fetched({ a: 'b' })
      session.put(key, { a: 'm' }, { onConflict })
      await run(office.put(key, { a: 't' }, { ttlMs: name === 'expires' ? 200 : HOUR_MS }))
      const first = () => change().then(() => answer)
      const questions = await asked(session, first, put({ a: 'second' }))
      assert.deepEqual([questions[1].base, questions[1].mine], [{ a: 'b' }, { a: 'm' }])
      assert.deepEqual([questions[1].theirs, await stored()], [theirs, { a: 'second' }])
    })
  }

  it('may outlast the timeout, and leaves the edits of that time pending', async () => {
    const session = await fetched(10n)
    const other = `${key}b`
    session.put(key, 20n)
    session.put(other, 1n)
    await run(office.put(key, 30n))
    await asked(session, async () => {
      for (const each of [key, other]) session.increment(each, 2)
      await office.core.pause(3_000)
      await session.redo(van, [], { timeoutMs: 500 })
      return put(50n)
    })
    assert.deepEqual([await stored(), await run(office.getInt(other))], [50n, 1n])
    await asked(restarted(session))
    assert.deepEqual([await stored(), await run(office.getInt(other))], [52n, 3n])
  })

  it('does not store its answer for edits that were discarded meanwhile', async () => {
    const session = await clashing()
    await asked(session, () => (session.discard([key]), put('both')))
    assert.equal(await stored(), 'theirs')
  })

  it('is not awaited after an abort', async () => {
    const session = await clashing()
    const controller = new AbortController()
    const resolve = () => new Promise<never>(() => controller.abort(failure))
    await assert.rejects(run(session.commit(van, { resolve, signal: controller.signal })), failure)
    assert.equal(session.pending.length, 1)
  })

  for (const [name, mine, answer, minutes] of [
    ['the stored expiry', {}, put('both'), 60],
    ['the TTL of a pending put', { ttlMs: 5 * MINUTE_MS }, put('both'), 5],
    ['its own TTL', { ttlMs: 5 * MINUTE_MS }, put('both', { ttlMs: 9 * MINUTE_MS }), 9],
    ['the stored expiry with theirs', { ttlMs: 5 * MINUTE_MS }, { action: 'theirs' }, 60],
  ] as const) {
    it(`gives the answer ${name}`, async () => {
      await asked(await clashing({ ttlMs: HOUR_MS }, mine), answer)
      assert.equal(await minutesLeft(), minutes)
    })
  }

  it('decides edits that are older than receipts, and redoes them only by force', async () => {
    const session = await fetched(10n)
    session.increment(key)
    const older = (_, micros) => `"since":${Number(micros) - 91 * DAY_MS * 1000}`
    const old = () =>
      OfflineSession.import(session.export().replace(/"since":(\d+)/, older), { wallMicros })
    await assert.rejects(asked(old(), { action: 'redo' }), { code: 'RECEIPT_EXPIRED' })
    const [{ reason, canRedo }] = await asked(old(), { action: 'redo', force: true })
    await asked(old())
    assert.deepEqual([reason, canRedo, await stored()], ['RECEIPT_EXPIRED', false, 11n])
  })

  it('is not needed to learn the author of the base', async () => {
    const [conflict] = await sdk.conflictsOf(restarted(await clashing()).commit(van))
    assert.equal(conflict!.base!.author, 'ada')
  })

  it('is told that a copy of the keyspace may have the edits', async () => {
    const { node } = cluster.node(1)
    for (const name of ['shop', 'copy'])
      await run(createKeyspace(node, new wire.CreateKeyspaceRequest({ name })))
    const shop = { keyspace: 'shop' }
    await run(office.put('fetched', 10n, shop))
    const session = van.offlineSession({ wallMicros })
    const keys = ['fetched', 'missing']
    await run(session.fetch(van, keys, shop))
    for (const each of keys) session.increment(each, 1, shop)
    const older = restarted(session)
    for (const { key, value } of await run(session.commit(van)))
      await run(office.put(key, value!, { keyspace: 'copy' }))
    for (const [name, newName] of [
      ['shop', 'before'],
      ['copy', 'shop'],
    ])
      await run(renameKeyspace(node, new wire.RenameKeyspaceRequest({ name, newName })))
    assert.equal((await sdk.errorOf(older.redo(van, keys, shop))).code, 'RECEIPT_EXPIRED')
    const questions = await asked(older, { action: 'theirs' }, { action: 'theirs' })
    assert(questions.every(({ reason }) => reason === 'RECEIPT_EXPIRED'))
    assert.deepEqual(
      keys.map((each) => older.get(each, shop)),
      [11n, 1n],
    )
  })

  it('is told so for a key that was never fetched, but not for edits that no copy has', async () => {
    const { node } = cluster.node(1)
    const create = (name) => run(createKeyspace(node, new wire.CreateKeyspaceRequest({ name })))
    const [poll, merge] = [{ keyspace: 'poll' }, { '/votes': 'counter' } as const]
    await create('poll')
    await run(office.put('total', 10n, poll))
    const [session, live] = [0, 1].map(() => van.offlineSession({ wallMicros }))
    for (const each of [session, live]) await run(each.fetch(van, ['total'], poll))
    session.put('tea', { votes: 1 }, { ...poll, merge })
    const older = restarted(session)
    await run(session.commit(van))
    await cluster.time.pass(2_000)
    await create('poll-copy')
    for (const [each, value] of Object.entries({ total: 10n, tea: { votes: 1 } }))
      await run(office.put(each, value, { keyspace: 'poll-copy' }))
    for (const [name, newName] of [
      ['poll', 'poll-before'],
      ['poll-copy', 'poll'],
    ])
      await run(renameKeyspace(node, new wire.RenameKeyspaceRequest({ name, newName })))
    older.put('jam', { votes: 1 }, poll)
    const [{ key, reason }] = await asked(restarted(older), { action: 'theirs' })
    assert.deepEqual([key, reason], ['tea', 'RECEIPT_EXPIRED'])
    live.increment('total', 1, poll)
    await asked(live, { action: 'redo' })
    const rows = await run(
      Promise.all(['tea', 'jam', 'total'].map((each) => office.get(each, poll))),
    )
    assert.deepEqual(
      rows.map((row) => row!.value),
      [{ votes: 1 }, { votes: 1 }, 11n],
    )
  })
})

describe('the option resolve during an upgrade', () => {
  it('stores the answer theirs as a version until the cluster is finalized', async () => {
    const older = await RigCluster.started({ nodes: 3, release: releaseAt(16) })
    const kv = await new RigSdk(older).connect('van')
    const session = kv.offlineSession({ wallMicros: () => older.time.nowMs * 1000 })
    const resultOf = async (answer) => {
      await kv.put('k', 'base', { ttlMs: HOUR_MS }).then(() => session.fetch(kv, ['k']))
      session.put('k', 'mine')
      await kv.put('k', 'theirs')
      const [{ outcome }] = await session.commit(kv, { resolve: () => answer })
      return [outcome, await kv.getString('k')]
    }
    for (const [answer, value] of [
      [put('both'), 'both'],
      [{ action: 'delete' }, undefined],
      [{ action: 'theirs' }, 'theirs'],
    ] as const)
      assert.deepEqual(await older.waitFor(resultOf(answer)), ['APPLIED', value])
    await older.waitFor(
      kv.put('bill', { guest: 'Ada', note: '' }).then(() => session.fetch(kv, ['bill'])),
    )
    session.mergePatch('bill', { note: 'mine' })
    const canRedos = []
    const resolve = async ({ canRedo }) => {
      if (canRedos.push(canRedo) > 1) return { action: 'theirs' } as const
      await kv.delete('bill').then(() => kv.put('bill', { guest: 'Bob', note: '' }))
      return { action: 'redo' } as const
    }
    await older.waitFor(
      kv.mergePatch('bill', { note: 'theirs' }).then(() => session.commit(kv, { resolve })),
    )
    assert.deepEqual(canRedos, [true, false])
    const alone = (more) =>
      commit(older.client(1), { key: 'k', date: 1, receiptsOnly: true, ...more })
    assert.equal((await older.waitFor(alone({}))).result, 'UNIMPLEMENTED')
    for (const id of [1, 2, 3]) await older.install(id, RELEASE)
    await older.time.pass(10_000)
    assert.deepEqual(await older.waitFor(resultOf({ action: 'theirs' })), ['LOST', 'theirs'])
    assert.equal((await older.waitFor(alone({ value: 'x' }))).result, 'INVALID_ARGUMENT')
    older.assertHealthy()
  })
})

describe('redo', () => {
  useCluster(1)
  const replace = (path, value) => ({ op: 'replace', path, value })
  const count = { op: 'increment', path: '/n', value: 1 }
  const lww = { merge: { '/s': 'lww' } }
  const byPosition = { merge: { '/h': 'position' } } as const

  for (const [name, base, theirs, edit] of [
    ['a put of a deleted value', 'a', undefined, (s) => s.put(key, 'b')],
    ['a patch of a deleted record', { a: 'x' }, undefined, (s) => s.mergePatch(key, { b: 1 })],
    ['a delete of a changed list', ['a'], ['a', 't'], (s) => s.delete(key)],
    ['a new value over a changed one', { a: 1 }, { b: 1 }, (s) => (s.delete(key), s.put(key, {}))],
    ['a put of another type', 'a', ['t'], (s) => s.put(key, 'm')],
    ['a second start of a counter', undefined, 5n, (s) => (s.put(key, 0n), s.increment(key))],
    [
      'hours that may have moved',
      [8, 8, 8, 8, 8],
      [7, 8, 8, 8, 6],
      (s) => s.put(key, [8, 0, 8, 8, 8]),
    ],
    [
      'a patch of hours that may have been corrected',
      { h: [8, 8] },
      { h: [7, 8, 8] },
      (s) => s.patch(key, [replace('/h/1', 0)]),
    ],
    [
      'an increment of hours that may have been corrected',
      { h: [8, 8, 6] },
      { h: [7, 8, 8, 6] },
      (s) => s.patch(key, [{ ...count, path: '/h/1' }]),
    ],
    [
      'an insertion between hours that may have been corrected',
      { h: [8, 8] },
      { h: [7, 8, 8] },
      (s) => s.patch(key, [{ op: 'add', path: '/h/1', value: 0 }]),
    ],
    ...[
      { op: 'remove', path: '/h/0' },
      { op: 'add', path: '/h/0', value: 4 },
      { op: 'move', from: '/h/0', path: '/first' },
    ].map((step) => [
      `a step that shifts fixed positions: ${step.op} ${step.path}`,
      { h: [1, 2, 3] },
      { h: [1, 0, 3] },
      (s) => s.patch(key, [step], byPosition),
    ]),
    ...[replace('/a/b', 2), { ...count, path: '/a/b' }, { op: 'add', path: '/a/c', value: 1 }].map(
      (step) => [
        `a step to ${step.op} inside an object that was removed`,
        { a: { b: 1, s: 'x' } },
        {},
        (s) => s.patch(key, [step]),
      ],
    ),
    [
      'an exclusion of an element that was added again',
      { a: ['x'] },
      { a: ['x', 'x'] },
      (s) => s.patch(key, [count, { op: 'exclude', path: '/a', value: 'x' }]),
    ],
    ['lines that clash', 'a\nb', 't\nb\nu', (s) => s.put(key, 'm\nb', { onConflict: 'text' })],
    [
      'lines that clash in a field',
      { t: 'a\nb' },
      { t: 't\nb\nu' },
      (s) => s.put(key, { t: 'm\nb' }, { onConflict: 'text' }),
    ],
    [
      'two new elements with one id',
      { a: [] },
      { a: [{ id: 1, v: 't' }] },
      (s) => s.put(key, { a: [{ id: 1, v: 'm' }] }),
    ],
    [
      'a patch that adds an id again',
      { a: [] },
      { a: [{ id: 1, v: 't' }] },
      (s) => s.patch(key, [{ op: 'add', path: '/a/-', value: { id: 1, v: 'm' } }]),
    ],
    [
      'an earlier put under the policy lww',
      'a',
      't',
      (s) => s.put(key, 'm', { onConflict: 'lww' }),
    ],
  ] as const) {
    it(`refuses ${name as string}, which stays pending`, async () => {
      const session = await fetched(base)
      edit(session)
      const { pending } = session
      await cluster.time.pass(50)
      await run(theirs === undefined ? office.delete(key) : office.put(key, theirs))
      const error = await sdk.errorOf(session.redo(van, [key]))
      assert.deepEqual(
        [error.code, isRedoFailed(error), session.pending],
        ['CONFLICT', false, pending],
      )
      assert(describeConflict(error.details.conflicts[0]).includes(key))
    })
  }

  for (const step of [replace('/a', 'x'), { op: 'remove', path: '/b' }]) {
    it(`skips a step to ${step.op} that has nothing to change`, async () => {
      const session = await fetched({ a: 'x', b: [] })
      session.patch(key, [step])
      await run(office.put(key, { a: 'theirs' }))
      await redoAfterConflict(session, { onConflict: 'abort' })
      assert.deepEqual(await stored(), { a: 'theirs' })
    })
  }

  for (const [name, edit] of Object.entries({
    put: (s) => s.put(key, { h: [8, 0, 8, 8, 5] }, byPosition),
    'merge patch': (s) => s.mergePatch(key, { h: [8, 0, 8, 8, 5] }, byPosition),
    patch: (s) => s.patch(key, [replace('/h/1', 0), replace('/h/4', 5)], byPosition),
    'removal and insertion': (s) => {
      const again = [
        { op: 'remove', path: '/h/1' },
        { op: 'add', path: '/h/1', value: 0 },
      ]
      s.patch(key, [...again, replace('/h/4', 5)], byPosition)
    },
  })) {
    it(`keeps each day in place under the rule position, in a ${name}`, async () => {
      const session = await fetched({ h: [8, 8, 8, 8, 8] })
      edit(session)
      await run(office.put(key, { h: [7, 8, 0, 8, 6] }))
      await asked(session, { action: 'redo' })
      assert.deepEqual(await stored(), { h: [7, 0, 0, 8, 5] })
    })
  }

  for (const [op, base, theirs] of [
    ['include', ['x'], ['t']],
    ['exclude', ['b'], ['b', 'x']],
  ] as const) {
    it(`does not undo their change by a step to ${op} that changed nothing`, async () => {
      const session = await fetched({ a: base })
      session.patch(key, [{ op, path: '/a', value: 'x' }, count])
      await run(office.put(key, { a: theirs }))
      await redoAfterConflict(session, { onConflict: 'abort' })
      assert.deepEqual(await stored(), { a: theirs, n: 1 })
    })
  }

  it('does not bring a deleted list back by a removal', async () => {
    const session = await fetched(['a', 'b'])
    session.listRemove(key, ['a'])
    await run(office.delete(key))
    const older = restarted(session)
    await redoAfterConflict(session)
    for (const copy of [session, older]) await asked(copy)
    assert.deepEqual([await stored(), session.pending, older.pending], [undefined, [], []])
  })

  it('keeps the patch of another day pending, until a commit has the rule position', async () => {
    const session = await fetched({ h: [0, 0, 0, 0] })
    session.patch(key, [replace('/h/3', 6)])
    await run(office.put(key, { h: [8, 8, 0, 0] }))
    const error = await sdk.errorOf(session.redo(van, await sdk.conflictsOf(session.commit(van))))
    assert.deepEqual([error.code, isRedoFailed(error)], ['CONFLICT', false])
    await run(session.commit(van, byPosition))
    assert.deepEqual(await stored(), { h: [8, 8, 0, 6] })
  })

  it('refuses the second list that is started without a fetch', async () => {
    await fetched(['theirs'])
    const session = van.offlineSession({ wallMicros })
    session.put(key, ['mine'])
    assert.equal((await sdk.errorOf(session.redo(van, [key]))).code, 'CONFLICT')
  })

  const EDITS = {
    put: (session) => session.put(key, { s: 'mine', a: 'mine', n: 1 }, lww),
    'merge patch': (session) => session.mergePatch(key, { s: 'mine', a: 'mine', n: 1 }, lww),
    patch: (session) =>
      session.patch(key, [replace('/s', 'mine'), replace('/a', 'mine'), count], lww),
  }
  for (const [name, edit] of Object.entries(EDITS)) {
    for (const later of ['theirs', 'mine']) {
      it(`keeps ${later} as the later edit of a field with the rule lww, in a ${name}`, async () => {
        const session = await fetched({ s: '', a: '', n: 0 })
        const steps = [
          () => edit(session),
          () => run(office.mergePatch(key, { s: 'theirs', a: 'theirs' })),
        ]
        for (const step of later === 'mine' ? steps.reverse() : steps) {
          await cluster.time.pass(100)
          await step()
        }
        await redoAfterConflict(session)
        assert.deepEqual(await stored(), { s: later, a: 'mine', n: 1 })
      })
    }

    it(`refuses a ${name} under a rule of a later release`, async () => {
      const session = await fetched({ s: '', a: '', n: 0 })
      edit(session)
      await run(office.mergePatch(key, { a: 'theirs' }))
      const rules = [{ keyspace: 'default', merge: [{ path: '/a', rule: 'future' }] }]
      const invoke = (invocation, deadlineMs, signal, decode) =>
        van.core.invoke(invocation, deadlineMs, signal, (response) =>
          decode(invocation.request.begin?.rulesOf ? { begin: { rules } } : response),
        )
      const newer = { core: Object.create(van.core, { invoke: { value: invoke } }) } as never
      const resolve = () => ({ action: 'redo' }) as const
      for (const call of [
        () => session.redo(newer, [key]),
        () => session.commit(newer, { resolve }),
      ])
        assert.equal((await sdk.errorOf(call())).code, 'CONFLICT')
      assert.equal(session.pending.length, 1)
    })
  }
})

describe('the expiry and the age of an offline edit', () => {
  useCluster(1)

  for (const hasSynced of [false, true]) {
    for (const hours of [-2, 720]) {
      it(`keeps a TTL if the clock is off by ${hours} hours ${hasSynced ? 'after' : 'before'} a sync`, async () => {
        await fetched()
        let offset = 0
        const options = { wallMicros: () => cluster.node(1).time.wallMicros() + offset }
        const session = van.offlineSession(options)
        if (hasSynced) await run(session.fetch(van, [key]))
        offset = hours * HOUR_MS * 1000
        session.put(key, 'code', { ttlMs: 5 * MINUTE_MS })
        await run(OfflineSession.import(session.export(), options).commit(van))
        assert.equal(await minutesLeft(), 5)
      })
    }
  }

  describe('by the system clock', () => {
    const real = { ...systemClock }
    let offset = 0
    beforeEach(() => {
      const wallMicros = () => cluster.node(1).time.wallMicros() + offset
      Object.assign(systemClock, { wallMicros })
    })
    afterEach(() => Object.assign(systemClock, real))

    it('keeps a TTL if the clock was behind, and is corrected before the commit', async () => {
      for (const isImported of [false, true]) {
        const saved = (await fetched()).export()
        await cluster.time.pass(MINUTE_MS)
        offset = -2 * HOUR_MS * 1000
        const session = isImported ? OfflineSession.import(saved) : van.offlineSession()
        session.put(key, 'code', { ttlMs: 50_000 })
        offset = 0
        await run(session.commit(van))
        assert.equal(await stored(), 'code')
      }
    })

    it('lets a TTL pass while a virtual machine is paused', async () => {
      await fetched()
      const session = van.offlineSession()
      await run(session.fetch(van, [key]))
      session.put(key, 'code', { ttlMs: 30_000 })
      await cluster.time.pass(60_000)
      await run(session.commit(van))
      assert.equal(await stored(), undefined)
    })
  })

  for (const redoes of [false, true]) {
    it(`keeps a TTL that was shortened unseen in every put${redoes ? ' after a redo' : ''}, until a fetch`, async () => {
      const session = await fetched({ a: 0 }, { ttlMs: DAY_MS })
      await run(office.put(key, { a: 0, b: 1 }, { ttlMs: HOUR_MS }))
      for (const a of [1, 2, 3]) {
        session.put(key, { ...session.getJson<object>(key), a })
        if (redoes) await run(session.redo(van, [key]))
        await run(session.commit(van))
        assert.equal(await minutesLeft(), 60)
      }
      await run(session.fetch(van, [key]))
      session.put(key, { a: 4 })
      await run(office.mergePatch(key, { c: 1 }))
      await run(session.commit(van))
      assert.equal(await expiry(), 0)
    })
  }

  it('commits after 91 idle days only if this process knows that the edit is young', async () => {
    const idle = JSON.parse((await fetched(10n)).export())
    let offset = 91 * DAY_MS * 1000
    idle.clock.reading -= offset
    const open = (text) => OfflineSession.import(text, { wallMicros: () => wallMicros() + offset })
    const [young, old] = [open(JSON.stringify(idle)), open(JSON.stringify(idle))]
    for (const session of [young, old]) session.increment(key)
    assert.equal((await sdk.errorOf(open(young.export()).commit(van))).code, 'RECEIPT_EXPIRED')
    await run(young.commit(van))
    offset *= 2
    assert.equal((await sdk.errorOf(old.commit(van))).code, 'RECEIPT_EXPIRED')
    assert.equal(await stored(), 11n)
  })
})
