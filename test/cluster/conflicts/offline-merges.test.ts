/** What the edits of an offline session mean in a merge and a redo, and what they cost. */
import assert from 'node:assert/strict'
import { SeededRandom } from '../../../src/base/random.ts'
import { OfflineSession } from '../../../src/client/api/client.ts'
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

const random = new SeededRandom(7)
const increment = (path: string, value = 1) => ({ op: 'increment', path, value }) as const
const noise = (length: number): string =>
  Buffer.from(Uint8Array.from({ length }, () => random.integer(97, 122))).toString()

describe('an offline put that is redone', () => {
  useCluster()
  const item = (id: number, qty: string) => ({ id, qty })

  for (const [name, base, theirs, mine, result, options] of [
    [
      'fields',
      { a: 'x', b: 'x' },
      { a: 't', b: 't', c: 't' },
      { a: 'm', b: 'x' },
      { a: 'm', b: 't', c: 't' },
    ],
    [
      'nested fields',
      { o: { a: 1, b: 1 } },
      { o: { a: 2, b: 2 } },
      { o: { b: 1 } },
      { o: { b: 2 } },
    ],
    [
      'elements with ids',
      { items: [item(1, 'x'), item(2, 'x'), item(3, 'x')] },
      { items: [item(1, 't'), item(2, 'x'), item(3, 't')] },
      { items: [item(1, 'm'), item(2, 'm'), item(3, 'x')] },
      { items: [item(1, 'm'), item(2, 'm'), item(3, 't')] },
    ],
    [
      'a counter',
      { a: 'x', n: 1 },
      { a: 't', n: 11 },
      { a: 'm', n: 2 },
      { a: 'm', n: 12 },
      { merge: { '/n': 'counter' } },
    ],
    ['a string', 'a\nb\nc\nd', 't\nb\nc\nu', 'm\nb\nc\nd', 'm\nb\nc\nd'],
    ['an integer', 10n, 11n, 12n, 12n],
    ['another type', 'text', 5n, 'mine', 'mine'],
  ] as const) {
    it(`wins only what clashes in ${name}`, async () => {
      const session = await fetched(base)
      session.put(key, mine)
      await run(office.put(key, theirs))
      await redoAfterConflict(restarted(session), options)
      assert.deepEqual(await stored(), result)
    })
  }

  for (const [name, base, theirs, mine, options] of [
    ['a new document', undefined, { a: 't', b: 't' }, { a: 'm' }],
    ['a new string', undefined, 'theirs', 'mine'],
    ['a new integer', undefined, 70n, 0n],
    ['a new member', { a: 1 }, { a: 1, sold: 70 }, { a: 1, sold: 0 }],
    ['a new object', { a: null }, { a: { to: 't' } }, { a: { to: 'm' } }],
    ['a list', ['a', 'b', 'c'], ['t', 'b', 'c', 'u'], ['m', 'b', 'c']],
    ['a queue', ['a', 'b'], ['t', 'u'], ['b']],
    ['equal elements', ['a', 'a', 'b'], ['a', 'b', 't'], ['a', 'b']],
    ['a moved element', ['a', 'b', 'c'], ['b', 'c', 'a', 't'], ['b', 'a', 'c']],
    ['a removed element', { a: [item(1, 'x')] }, { a: [] }, { a: [item(1, 'm')] }],
    ['adjacent lines', 'a\nb\nc', 'a\nt\nc', 'm\nb\nc', { onConflict: 'text' }],
  ] as const) {
    it(`is refused after a clash in ${name}`, async () => {
      const session = await fetched(base)
      session.put(key, mine)
      await run(office.put(key, theirs))
      await assert.rejects(redoAfterConflict(session, options), /cannot be redone/)
      assert.deepEqual([await stored(), session.get(key)], [theirs, mine])
    })
  }

  it('adds up the increments between puts whose values the log has dropped', async () => {
    const session = await fetched({ n: 0, title: 'x' })
    for (let round = 0; round < 4; round++) {
      session.put(key, { ...session.getJson<object>(key), title: 'm', body: noise(50_000) })
      session.patch(key, [increment('/n')])
    }
    await run(office.put(key, { n: 100, title: 't' }))
    await redoAfterConflict(session)
    const { n, title } = (await stored()) as { n: number; title: string }
    assert.deepEqual([n, title], [104, 'm'])
  })

  it('is dropped if its TTL has passed, also if the stored value equals its base', async () => {
    const session = await fetched('base')
    session.put(key, 'mine', { ttlMs: 100 })
    await run(office.put(key, 'base'))
    await cluster.time.pass(200)
    await redoAfterConflict(session)
    assert.equal(await stored(), 'base')
  })

  it('replaces only an unchanged value after a delete, whatever the edits before it were', async () => {
    for (const theirs of [['a'], 'text']) {
      const session = await fetched(['a'])
      session.listAppend(key, ['b'])
      session.delete(key)
      session.put(key, { a: 1 })
      await run(office.put(key, theirs, { ttlMs: 60_000 }))
      const redoing = redoAfterConflict(session, { onConflict: 'abort' })
      await (theirs === 'text' ? assert.rejects(redoing, /cannot be redone/) : redoing)
      assert.deepEqual(await stored(), theirs === 'text' ? theirs : { a: 1 })
    }
  })

  it('keeps a TTL that it has never seen', async () => {
    const session = await fetched('base')
    session.put(key, 'mine')
    await run(office.put(key, 'theirs', { ttlMs: 60_000 }))
    await redoAfterConflict(session)
    const { value, expiry } = (await run(office.get(key)))!
    assert.deepEqual([value, expiry > 0], ['mine', true])
  })

  it('adds the increments of an integer that its puts have left as it was', async () => {
    const session = await fetched(10n)
    for (const value of [20n, 10n]) session.put(key, value)
    session.increment(key)
    await run(office.increment(key, 5))
    await redoAfterConflict(session)
    assert.equal(await stored(), 16n)
  })

  it('keeps its date, and so loses to a later edit under lww', async () => {
    const earlier = await fetched('base')
    const later = office.offlineSession({ wallMicros })
    await run(later.fetch(office, [key]))
    await run(office.put(key, 'first'))
    for (const session of [earlier, later]) {
      await cluster.time.pass(100)
      session.put(key, session.actor, { onConflict: 'lww' })
    }
    await cluster.time.pass(100)
    await run(earlier.redo(van, [key]).then(() => earlier.commit(van)))
    await run(later.commit(office))
    assert.equal(await stored(), 'office')
  })

  it('does not keep the other keys from being redone if its test fails', async () => {
    const session = await fetched({ state: 'open' })
    session.patch(key, [{ op: 'test', path: '/state', value: 'open' }])
    session.put(key, { state: 'open', buyer: 'bob' })
    await run(office.put(`${key}b`, 'base').then(() => session.fetch(van, [`${key}b`])))
    session.put(`${key}b`, 'mine')
    await run(office.put(key, { state: 'closed' }).then(() => office.put(`${key}b`, 'theirs')))
    const conflicts = await sdk.conflictsOf(session.commit(van))
    assert.equal((await sdk.errorOf(session.redo(van, conflicts))).code, 'PATCH_FAILED')
    session.discard([key])
    await run(session.commit(van))
    assert.deepEqual(
      [await stored(), await run(office.getString(`${key}b`))],
      [{ state: 'closed' }, 'mine'],
    )
  })
})

describe('an offline patch', () => {
  useCluster()

  for (const [name, base, patch] of [
    ['a field', { n: 1 }, [increment('/n')]],
    ['a missing field', {}, [increment('/é~1'), increment('/é~1', 2)]],
    ['a missing key', undefined, [increment('/n')]],
    ['an element', { a: [{ id: 1 }, { id: 2 }] }, [increment('/a/1/n')]],
  ] as const) {
    it(`adds up with an equal increment of ${name}`, async () => {
      const session = await fetched(base)
      const twice = restarted(session)
      for (const target of [session, twice, twice]) target.patch(key, patch)
      await run(office.patch(key, patch))
      await run(session.commit(van))
      assert.deepEqual(await stored(), twice.get(key))
    })
  }

  const many = Array.from({ length: 40 }, (_, at) => increment(`/n${at}`))
  for (const [name, base, mine, theirs] of [
    ['more fields than a write has rules', {}, many, many],
    [
      'a field that was set as well',
      { n: 1 },
      [{ op: 'add', path: '/n', value: 5 }, increment('/n')],
      [increment('/n')],
    ],
    [
      'an element that has moved',
      { a: [{ id: 1, n: 0 }] },
      [
        { op: 'add', path: '/a/0', value: { id: 2, n: 0 } },
        increment('/a/0/n'),
        { op: 'add', path: '/a/1/n', value: 7 },
      ],
      [increment('/a/0/n')],
    ],
  ] as const) {
    it(`conflicts with an increment of ${name}, and is redone`, async () => {
      const session = await fetched(base)
      session.patch(key, mine)
      const { value } = await run(office.patch(key, theirs))
      await redoAfterConflict(session)
      await run(office.put('online', value))
      assert.deepEqual(await stored(), (await run(office.patch('online', mine))).value)
    })
  }

  it('keeps its rule for a field when a later edit has a wildcard', async () => {
    const session = await fetched({ votes: 0, best: 0, note: '' })
    session.mergePatch(
      key,
      { votes: 1, best: 2 },
      { merge: { '/votes': 'counter', '/best': 'lww' } },
    )
    await run(office.mergePatch(key, { votes: 1, best: 9 }))
    session.mergePatch(key, { note: 'x' }, { merge: { '/*': 'lww', '/best': 'max' } })
    await run(session.commit(van))
    assert.deepEqual(await stored(), { votes: 2, best: 9, note: 'x' })
  })

  it('is not held to a test of its own earlier edit', async () => {
    const session = await fetched({ state: 'new' })
    session.mergePatch(key, { state: 'taken' })
    session.patch(key, [{ op: 'test', path: '/state', value: 'taken' }, increment('/n')])
    await run(office.mergePatch(key, { note: 'x' }))
    await run(session.commit(van))
    assert.deepEqual(await stored(), { state: 'taken', n: 1, note: 'x' })
  })
})

describe('an offline edit during a call', () => {
  useCluster()

  it('stays pending if takeTheirs discards the edits before it', async () => {
    const session = await fetched(10n)
    session.increment(key, 1)
    await run(office.increment(key, 100))
    const taking = session.takeTheirs(van, [key])
    session.increment(key, 1000)
    await run(taking)
    await run(restarted(session).commit(van))
    assert.equal(await stored(), 1110n)
  })

  it('does not lose to the edit before it, which a fast clock has dated', async () => {
    let ahead = 0
    await fetched({ state: 'new' })
    const session = van.offlineSession({ wallMicros: () => wallMicros() + ahead })
    const options = { merge: { '/state': 'lww' } } as const
    await run(session.fetch(van, [key]))
    await run(office.mergePatch(key, { note: 'x' }))
    ahead = 60e6
    session.mergePatch(key, { state: 'started' }, options)
    const committing = session.commit(van)
    session.mergePatch(key, { state: 'done' }, options)
    await run(committing)
    await run(session.commit(van))
    assert.deepEqual(await stored(), { state: 'done', note: 'x' })
  })
})

describe('an offline commit that is repeated', () => {
  useCluster()

  it('reports the outcome of the first', async () => {
    const session = await fetched('base')
    session.put(key, 'mine', { onConflict: 'lww' })
    const copy = restarted(session)
    await cluster.time.pass(100)
    await run(office.put(key, 'theirs'))
    for (const each of [session, copy]) {
      const [result] = await run(each.commit(van))
      assert.deepEqual([result!.outcome, result!.value], ['LOST', 'theirs'])
    }
  })

  it('is told from equal edits that two sessions made at the same time', async () => {
    const first = await fetched(0n)
    const sessions = [first, restarted(first), restarted(first)]
    for (const session of sessions) session.increment(key)
    await run(Promise.all([...sessions, ...sessions.map(restarted)].map((it) => it.commit(van))))
    assert.equal(await stored(), 3n)
  })

  it('does not take the value of a copy that has committed its edit for its own', async () => {
    const session = await fetched(['a'])
    session.listAppend(key, ['b'])
    const copy = restarted(session)
    copy.listAppend(key, ['copy'])
    session.listPrepend(key, ['own'])
    for (const each of [copy, session]) await run(each.commit(van))
    assert.deepEqual(await stored(), ['own', 'a', 'b', 'copy'])
  })

  it('merges later edits into a value that it has created, but not into a later one', async () => {
    const session = await fetched()
    session.listAppend(key, ['a'])
    const copies = [restarted(session), restarted(session)]
    for (const copy of copies) copy.listAppend(key, ['b'])
    await run(session.commit(van))
    await run(office.listPrepend(key, ['office']))
    assert.equal((await run(copies[0]!.commit(van)))[0]!.outcome, 'MERGED')
    await run(office.delete(key).then(() => office.put(key, ['a'])))
    assert.ok((await sdk.conflictsOf(copies[1]!.commit(van)))[0]!.recreatedAt)
  })

  it('does not merge into a new value on which a copy has redone its earlier edit', async () => {
    const session = await fetched(['old'])
    session.listAppend(key, ['a'])
    const copy = restarted(session)
    session.listAppend(key, ['b'])
    await run(office.delete(key).then(() => office.put(key, ['new'])))
    await redoAfterConflict(copy)
    assert.ok((await sdk.conflictsOf(session.commit(van)))[0]!.recreatedAt)
  })
})

describe('the size of an offline session', () => {
  useCluster()
  const BYTES = 100_000
  const body = noise(BYTES)
  const PUTS = {
    'both ends of a document': (n: number) => ({ a: n, body, z: n }),
    'all of a document': (n: number) => ({ n, body: noise(BYTES) }),
    'a text': (n: number) => `${body.slice(0, 999 * n)}${n}${body.slice(999 * n)}`,
    'all bytes': () => Uint8Array.from(Buffer.from(noise(BYTES))),
    'a list': (n: number) => [`${n}`, body, `${n}`],
  }

  for (const [name, valueOf] of Object.entries(PUTS)) {
    it(`does not grow with puts that change ${name}, and any of them can be stored first`, async () => {
      const session = await fetched(valueOf(0))
      const exports = []
      let last
      for (let n = 1; n <= 12; n++) {
        session.put(key, (last = valueOf(n)))
        exports.push(session.export())
      }
      const copies = name.startsWith('all') ? 3 : 1
      assert.ok(exports[11]!.length < 1.4 * copies * BYTES, `${exports[11]!.length} bytes`)
      for (const at of [2, 5, 10, 11]) {
        const [result] = await run(OfflineSession.import(exports[at]!).commit(van))
        assert.equal(result!.outcome, 'APPLIED')
      }
      assert.deepEqual(await stored(), last)
    })
  }

  it('conflicts if it has dropped the put that was stored, and leaves that to the program', async () => {
    const session = await fetched({ body: '' })
    session.put(key, { body: noise(BYTES) })
    await run(restarted(session).commit(van))
    for (let n = 0; n < 3; n++) session.put(key, { body: noise(BYTES), n })
    const mine = session.getJson<object>(key)
    await run(office.mergePatch(key, { note: 'x' }))
    await assert.rejects(redoAfterConflict(session), /cannot be redone/)
    const resolve = ({ base }) =>
      ({ action: 'put', value: { ...mine, base: typeof base } }) as const
    await run(session.commit(van, { resolve }))
    assert.deepEqual(await stored(), { ...mine, base: 'symbol' })
  })

  it('downloads no history, and no value that it deletes or has sent', async () => {
    const session = await fetched({ n: 0 })
    const photos = ['a', 'b', 'c'].map((name) => `${key}${name}`)
    for (const photo of photos) await run(office.put(photo, body))
    await run(session.fetch(van, photos))
    for (const photo of photos) session.delete(photo)
    session.put(`${key}new`, body)
    session.patch(key, [increment('/n')])
    for (let n = 0; n < 20; n++) await run(office.put(key, { n: 0, body: n < 19 ? body : '' }))
    let bytes = 0
    const invoke = (invocation, deadlineMs, signal, decode) =>
      van.core.invoke(invocation, deadlineMs, signal, (response) => {
        bytes += JSON.stringify(response, (_, it) => (typeof it === 'bigint' ? 0 : it)).length
        return decode(response)
      })
    const counting = { core: Object.create(van.core, { invoke: { value: invoke } }) } as never
    assert.equal((await run(restarted(session).commit(counting))).length, 5)
    assert.ok(bytes > 0 && bytes < 10_000, `${bytes} bytes`)
  })
})
