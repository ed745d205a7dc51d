/** An answer reaches only the record that it was made for, counts once, and is never dropped. */
import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { OfflineSession } from '../../../src/client/api/client.ts'
import {
  cluster,
  fetched,
  key,
  office,
  restarted,
  run,
  sdk,
  stored,
  useCluster,
  van,
} from './office-and-van.ts'

const increment = (path: string, value = 1) => ({ op: 'increment', path, value }) as const
const answering = (action, more = {}) => ({ resolve: () => ({ action, ...more }) })
const head = () => run(office.read(key))
const recreate = (value) =>
  run(
    office.transact((tx) => {
      tx.delete(key)
      tx.put(key, value)
    }),
  )

describe('an offline edit of a record that another has replaced', () => {
  useCluster()

  for (const [name, base, next, edit, forced] of [
    ['a merge patch', { a: 'x' }, { a: 'y' }, (s) => s.mergePatch(key, { b: 1 }), { a: 'y', b: 1 }],
    [
      'a patch of an equal one',
      { a: 'x' },
      { a: 'x' },
      (s) => s.patch(key, [increment('/n')]),
      { a: 'x', n: 1 },
    ],
    ['a put of a string', 'a', 'b', (s) => s.put(key, 'c'), 'c'],
    ['a put of a list', ['a'], ['b', 'a'], (s) => s.put(key, ['a', 'c']), ['b', 'a', 'c']],
    ['a removal', ['a', 'b'], ['a', 'b', 'c'], (s) => s.listRemove(key, ['a']), ['b', 'c']],
    ['a delete of an equal one', 'a', 'a', (s) => s.delete(key), undefined],
  ] as const) {
    for (const onConflict of ['auto', 'abort', 'text'] as const) {
      it(`is redone only by force: ${name}, under ${onConflict}`, async () => {
        const session = await fetched(base)
        edit(session)
        await recreate(next)
        // The creation is then no longer the newest version.
        await run(office.put(key, next))
        const [{ recreatedAt }] = await sdk.conflictsOf(session.redo(van, [key]))
        assert(recreatedAt! > 0)
        const resolve = (question) => {
          assert.deepEqual([question.canRedo, question.recreatedAt], [false, recreatedAt])
          return { action: 'redo' } as const
        }
        await sdk.conflictsOf(session.commit(van, { onConflict, resolve }))
        assert.deepEqual([await stored(), session.pending.length], [next, 1])
        if (onConflict === 'text') await run(session.redo(van, [key], { force: true }))
        await run(session.commit(van, { onConflict, ...answering('redo', { force: true }) }))
        assert.deepEqual(await stored(), forced)
      })
    }
  }

  it('is not redone under lww either', async () => {
    const session = await fetched({ guest: 'Ada' })
    await recreate({ guest: 'Bob' })
    await cluster.time.pass(100)
    session.mergePatch(key, { paid: true }, { onConflict: 'lww' })
    assert((await sdk.conflictsOf(session.redo(van, [key])))[0]!.recreatedAt)
  })

  it('does not reach a record that replaces the one that the answer was given for', async () => {
    const session = await fetched({ guest: 'Ada', note: '' })
    session.mergePatch(key, { note: 'mine' })
    await run(office.mergePatch(key, { note: 'theirs' }))
    await run(session.redo(van, [key]))
    await recreate({ guest: 'Bob', note: 'theirs' })
    assert((await sdk.conflictsOf(session.commit(van)))[0]!.recreatedAt)
  })

  for (const base of [undefined, { guest: 'Eve' }]) {
    for (const answer of [{ action: 'theirs' }, { action: 'put', value: { guest: 'Bob', n: 1 } }]) {
      it(`does not reach the record that ${answer.action} has chosen over its ${base ? 'new' : 'first'} one`, async () => {
        const session = await fetched(base)
        if (base) session.delete(key)
        session.put(key, { guest: 'Ada' })
        await run(office.put(key, { guest: 'Bob', n: 1 }))
        const resolve = () => (session.mergePatch(key, { paid: true }), answer)
        await run(session.commit(van, { resolve }))
        await sdk.conflictsOf(session.commit(van))
        assert.deepEqual(await stored(), { guest: 'Bob', n: 1 })
      })
    }
  }

  it('still reaches its own record if a later edit of its writer has lost', async () => {
    const session = await fetched()
    session.put(key, { guest: 'Ada', note: '' })
    const older = restarted(session)
    await run(session.commit(van))
    session.mergePatch(key, { note: 'mine' })
    await run(office.mergePatch(key, { note: 'theirs' }))
    await run(session.commit(van, answering('theirs')))
    older.mergePatch(key, { paid: true })
    await run(older.commit(van))
    assert.deepEqual(await stored(), { guest: 'Ada', note: 'theirs', paid: true })
  })

  for (const redoesFirst of [false, true]) {
    it(`adds only the increments since the expiry${redoesFirst ? ', also after a redo' : ''}`, async () => {
      const session = await fetched(10n, { ttlMs: 500 })
      session.increment(key, 100)
      await cluster.time.pass(1_000)
      session.increment(key, 2)
      if (redoesFirst) await run(session.redo(van, [key]))
      await run(office.increment(key, 5))
      await run(session.commit(van, answering('redo')))
      assert.equal(await stored(), 7n)
    })
  }
})

describe('an answer that changes nothing', () => {
  useCluster()

  for (const action of ['theirs', 'redo']) {
    it(`stores only receipts, which cover every export: ${action}`, async () => {
      const session = await fetched()
      session.increment(key)
      const older = restarted(session)
      session.delete(key)
      await run(office.increment(key, 50))
      const before = await head()
      const [{ outcome, value }] = await run(session.commit(van, answering(action)))
      await run(older.commit(van))
      assert.deepEqual([outcome, value, await head()], ['LOST', 50n, before])
    })
  }

  it('is stored whatever has changed since, and beside writes to other shards', async () => {
    const session = await fetched('base')
    const others = Array.from({ length: 6 }, (_, at) => `${key}-${at}`)
    for (const each of [key, ...others]) session.put(each, 'mine', { onConflict: 'abort' })
    const older = restarted(session)
    await run(office.put(key, 'theirs'))
    const resolve = () => office.delete(key).then(() => ({ action: 'theirs' }) as const)
    await run(session.commit(van, { resolve }))
    await run(older.commit(van))
    assert.deepEqual([await stored(), older.get(others[0]!)], [undefined, 'mine'])
  })

  it('leaves later increments relative', async () => {
    const session = await fetched(10n)
    for (const value of [11n, 10n]) session.put(key, value)
    await run(office.increment(key, 5))
    await run(session.redo(van, [key]))
    session.increment(key, 100)
    await run(office.increment(key, 5))
    await run(restarted(session).commit(van))
    assert.equal(await stored(), 120n)
  })

  it('still carries the tests of its edits', async () => {
    const session = await fetched({ state: 'open', n: 0 })
    session.patch(key, [{ op: 'test', path: '/state', value: 'open' }])
    await run(office.mergePatch(key, { n: 1 }))
    await run(session.redo(van, [key]))
    await run(office.mergePatch(key, { state: 'void' }))
    assert.equal((await sdk.conflictsOf(session.commit(van)))[0]!.reason, 'TEST_FAILED')
  })

  for (const action of ['theirs', 'delete']) {
    it(`is no larger than the write that it replaces: ${action}`, async () => {
      const session = van.offlineSession()
      const keys = Array.from({ length: 6 }, (_, at) => `${action}-${at}`)
      for (const each of keys) {
        session.put(each, '')
        await run(office.put(each, randomBytes(900_000)))
      }
      const sent = []
      const invoke = (invocation, ...rest) => {
        const then = invocation.request.transact?.then
        if (then) sent.push({ ...invocation.request.transact, then: then.map((it) => it.delete) })
        return van.core.invoke(invocation, ...rest)
      }
      const watched = { core: Object.create(van.core, { invoke: { value: invoke } }) } as never
      await run(session.commit(watched, answering(action)))
      const { compare, then } = sent.at(-1)
      const sizes = then.map(
        (it) => it.context?.length || (it.offline.baseSplice?.middle.length ?? 0),
      )
      assert.deepEqual([compare, sizes, session.pending], [[], keys.map(() => 0), []])
    })
  }
})

describe('an answer', () => {
  useCluster()

  it('never wins by the policy or the rule lww', async () => {
    for (const options of [{ onConflict: 'lww' }, { merge: { '/a': 'lww' } }] as const) {
      const session = await fetched({ a: 'base', b: 'base' })
      await run(office.mergePatch(key, { b: 'theirs' }))
      const late = office.offlineSession()
      await run(late.fetch(office, [key]))
      late.mergePatch(key, { a: 'late' }, options)
      await cluster.time.pass(100)
      session.patch(key, [{ op: 'test', path: '/b', value: 'base' }], options)
      session.mergePatch(key, { a: 'mine' })
      const seen = []
      const resolve = async ({ theirs }) => {
        if (seen.push(theirs.a) > 1) return { action: 'theirs' } as const
        await late.commit(office)
        return { action: 'put', value: { ...theirs, a: 'answer' } } as const
      }
      await run(session.commit(van, { resolve }))
      assert.deepEqual([seen, await stored()], [['base', 'late'], { a: 'late', b: 'theirs' }])
    }
  })

  for (const isCopy of [false, true]) {
    for (const answer of [
      { action: 'put', value: 'both' },
      { action: 'theirs' },
      { action: 'delete' },
      { action: 'redo' },
    ]) {
      const other = isCopy ? 'a copy' : 'another call'
      it(`fails if another result is stored first: ${answer.action}, after ${other}`, async () => {
        const session = await fetched('base')
        session.put(key, 'mine')
        await run(office.put(key, 'theirs'))
        const timer = isCopy ? restarted(session) : session
        const resolve = () => timer.commit(van, answering('redo')).then(() => answer)
        const committing = run(session.commit(van, { resolve }))
        await (answer.action === 'redo'
          ? committing
          : assert.rejects(committing, { code: 'CONFLICT' }))
        assert.deepEqual([await stored(), session.pending], ['mine', []])
      })
    }
  }

  it('that deletes removes no later version, even an equal one', async () => {
    const session = await fetched('base')
    session.put(key, 'mine')
    await run(office.put(key, 'theirs'))
    const answers = [() => office.put(key, 'theirs').then(() => 'delete'), () => 'theirs']
    await run(session.commit(van, { resolve: async () => ({ action: await answers.shift()() }) }))
    assert.deepEqual([await stored(), answers], ['theirs', []])
  })

  it('is asked for again if a copy has stored some of its edits', async () => {
    const session = await fetched({ n: 0, a: 'base', b: 'base' })
    session.patch(key, [increment('/n')])
    session.mergePatch(key, { a: 'mine' })
    const copy = restarted(session)
    session.mergePatch(key, { b: 'mine' })
    await run(office.mergePatch(key, { a: 'theirs' }))
    const bases = []
    const resolve = async ({ base }) => {
      if (bases.push(base.n) === 1) await copy.commit(van, answering('redo'))
      return { action: 'theirs' } as const
    }
    await run(session.commit(van, { resolve }))
    assert.deepEqual([bases, await stored()], [[0, 1], { n: 1, a: 'mine', b: 'base' }])
  })

  it('names an unknown action', async () => {
    const session = await fetched('base')
    session.put(key, 'mine')
    await run(office.put(key, 'theirs'))
    await assert.rejects(run(session.commit(van, answering('mine'))), /has the action .*"mine"/)
  })
})

describe('the answer that session.redo records', () => {
  useCluster()
  const document = (n, title) => ({ n, title })

  for (const redos of [1, 2, 3]) {
    for (const editsBetween of [false, true]) {
      const later = editsBetween ? 'with' : 'without'
      it(`counts each edit once after ${redos} redos ${later} later edits, whichever export is stored first`, async () => {
        for (let first = 0; first < (editsBetween ? 2 + redos : 2); first++) {
          const session = await fetched(document(0, 'base'))
          const exports = []
          let n = 0
          const edit = () => {
            n += 10 ** exports.length
            session.patch(key, [increment('/n', 10 ** exports.length)])
            session.put(key, { ...session.getJson<object>(key), title: `mine ${exports.length}` })
            exports.push(session.export())
          }
          edit()
          edit()
          for (let round = 0; round < redos; round++) {
            n += 1e6
            await run(
              office.patch(key, [
                increment('/n', 1e6),
                { op: 'add', path: '/title', value: `theirs ${round}` },
              ]),
            )
            await run(session.redo(van, [key]))
            assert.equal(session.getJson<{ n }>(key)!.n, n)
            if (editsBetween) edit()
          }
          const last = session.export()
          assert.equal(OfflineSession.import(last).export(), last)
          for (const text of [exports[first], exports[first + 1] ?? last, last, ...exports]) {
            await run(office.patch(key, [increment('/n', 1e7)]))
            n += 1e7
            await run(OfflineSession.import(text).commit(van, answering('redo')))
          }
          assert.deepEqual(await stored(), document(n, `mine ${exports.length - 1}`))
        }
      })
    }
  }

  it('leaves a conflict if the part that a copy has stored does not merge into its base', async () => {
    const session = await fetched({ a: { b: 1 }, c: 1 })
    session.put(key, { c: 1 })
    const copy = restarted(session)
    session.put(key, { a: { b: 1 }, c: 2 })
    await run(office.put(key, { a: { b: 2 }, c: 1 }))
    await run(session.redo(van, [key]))
    session.mergePatch(key, { d: 1 })
    await run(copy.commit(van, answering('put', { value: { c: 1 } })))
    const resolve = ({ base, canRedo }) => {
      assert.deepEqual([typeof base, canRedo], ['symbol', false])
      return { action: 'later' } as const
    }
    await sdk.conflictsOf(restarted(session).commit(van, { resolve }))
    assert.deepEqual([await stored(), session.pending.length], [{ c: 1 }, 1])
  })

  it('is discarded by takeTheirs, without the edits that follow that call', async () => {
    const session = await fetched(10n)
    session.increment(key, 100)
    await run(office.increment(key))
    const calls = Promise.all([session.redo(van, [key]), session.takeTheirs(van, [key])])
    session.increment(key, 5)
    await run(calls.then(() => session.commit(van)))
    assert.equal(await stored(), 16n)
  })

  it('adds no whole value to the export with each redo', async () => {
    const body = randomBytes(50_000).toString('hex')
    const session = await fetched({ body, mine: 0, theirs: 0 })
    for (let round = 1; round <= 10; round++) {
      session.mergePatch(key, { mine: round })
      await run(office.mergePatch(key, { theirs: round }).then(() => session.redo(van, [key])))
    }
    assert(session.export().length < 2 * body.length)
    await run(restarted(session).commit(van))
    assert.deepEqual(await stored(), { body, mine: 10, theirs: 10 })
  })

  it('is refused by import if its edits are not those that it stands for', async () => {
    const session = await fetched(1n)
    session.increment(key)
    await run(office.increment(key).then(() => session.redo(van, [key])))
    const damaged = JSON.parse(session.export())
    damaged.keys[0].replaced[0].log[0].sequence++
    assert.throws(() => OfflineSession.import(JSON.stringify(damaged)), /do not fit/)
  })
})

describe('getExpiry of an offline session', () => {
  useCluster(1)

  it('shows the fetched expiry until a put removes it, or the value ends', async () => {
    const session = await fetched({ a: 1 }, { ttlMs: 60_000 })
    session.mergePatch(key, { a: 2 })
    assert.equal(session.getExpiry(key), (await head()).expiry)
    session.put(key, 'mine')
    assert.equal(session.getExpiry(key), 0)
    session.delete(key)
    assert.deepEqual([session.getExpiry(key), session.getExpiry('other')], [undefined, undefined])
  })
})
