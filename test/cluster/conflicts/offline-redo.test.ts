/** Offline patches and appends that meet the changes of another writer. */
import assert from 'node:assert/strict'
import { SeededRandom } from '../../../src/base/random.ts'
import { isRedoFailed, RingKvError } from '../../../src/client/index.ts'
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
} from './office-and-van.ts'

describe('offline edits after the changes of another writer', () => {
  const increment = (path: string) => ({ op: 'increment', path, value: 5 }) as const

  useCluster(1)

  for (const [name, merge] of [['id'], ['sku', { '/parts': 'key:sku' }]] as const) {
    it(`keeps each increment and test on the element with the same ${name}`, async () => {
      const random = new SeededRandom(3)
      const part = (id: string, q = 1) => ({ [name]: id, q })
      for (let trial = 0; trial < 25; trial++) {
        const session = await fetched({
          state: 'new',
          parts: Array.from('abcde', (id) => part(id)),
        })
        // They only add at the front, and count on the parts that this side never removes.
        const theirs = [part('z'), ...Array.from('abcde', (id) => part(id, id > 'c' ? 2 : 1))]
        await run(office.put(key, { state: 'hold', parts: theirs }))
        const expected = new Map(theirs.map((each) => [each[name], each.q]))
        const seen = Array.from('abcde')
        const steps = Array.from({ length: 6 }, (_, count) => {
          const at = random.integer(1, seen.length - 1)
          const [id, path, kind] = [seen[at]!, `/parts/${at}`, random.integer(0, 3)]
          if (kind === 0) {
            expected.set(`new${count}`, 1)
            seen.splice(at, 0, `new${count}`)
            return { op: 'add', path, value: part(`new${count}`) } as const
          }
          if (kind === 1 && 'de'.includes(id))
            return { op: 'test', path: `${path}/${name}`, value: id } as const
          if (kind === 1) {
            expected.delete(seen.splice(at, 1)[0])
            return { op: 'remove', path } as const
          }
          expected.set(id, expected.get(id)! + 5)
          return increment(`${path}/q`)
        })
        session.patch(key, steps.slice(0, 3), { ...(merge && { merge }) })
        session.patch(key, [...steps.slice(3), { op: 'replace', path: '/state', value: 'done' }])
        await run(session.redo(van, await sdk.conflictsOf(session.commit(van))))
        // The answer still adds to a count that changes before its commit.
        await run(office.patch(key, [increment('/parts/5/q')]))
        expected.set('e', expected.get('e')! + 5)
        await run(
          restarted(session)
            .commit(van, {})
            .catch(() => session.redo(van, [key]).then(() => session.commit(van))),
        )
        const result = (await stored()) as { parts: typeof theirs }
        assert.deepEqual(new Map(result.parts.map((each) => [each[name], each.q])), expected)
      }
    })
  }

  const remove = { op: 'remove', path: '/a/1' } as const
  const insert = { op: 'add', path: '/a/1', value: 'm' } as const
  const [one, two, three] = [{ q: 1 }, { q: 2 }, { q: 3 }]
  for (const [name, base, theirs, step, result] of [
    ['a moved string', ['x', 'y'], ['y', 'z', 'x'], remove, ['z', 'x']],
    ['a removed string', ['x', 'y', 'z'], ['x', 'z'], remove, ['x', 'z']],
    ['a repeated string', ['x', 'x'], ['z', 'x', 'x'], remove],
    ['one of fewer equal strings', ['x', 'x', 'x'], ['x', 'x'], remove],
    ['a removed id', [{ id: 1 }, { id: 2 }], [{ id: 1 }, { id: 3 }], increment('/a/1/q')],
    [
      'a shifted object',
      [one, two],
      [three, one, two],
      increment('/a/1/q'),
      [three, one, { q: 7 }],
    ],
    ['an edited object', [one, two], [one, three], increment('/a/1/q')],
    ['a count', [0, 0, 0], [0, 1, 0], increment('/a/1')],
    ['a replaced number', [10, 20], [10, 30], remove],
    ['a nested array', [[1], [2, 3]], [[0], [1], [2, 3]], increment('/a/1/1')],
    ['an array that became an object', ['x', 'y'], { 1: 'z' }, remove],
    ['a member with a numeric name', { 1: 1 }, { 0: 0, 1: 2 }, increment('/a/1'), { 0: 0, 1: 7 }],
    ['a position', ['x', 'y'], ['z', 'x', 'y'], insert, ['z', 'x', 'm', 'y']],
    ['a position without its neighbors', ['x', 'y'], ['t', 'u'], insert],
  ] as const) {
    it(`${result ? 'redoes' : 'fails to redo'} a patch of ${name}`, async () => {
      const session = await fetched({ a: base, state: 'new' })
      session.patch(key, [step, { op: 'replace', path: '/state', value: 'done' }])
      await run(office.put(key, { a: theirs, state: 'hold' }))
      if (result === undefined) {
        assert.equal((await sdk.errorOf(session.redo(van, [key]))).code, 'CONFLICT')
        return
      }
      await redoAfterConflict(session)
      assert.deepEqual(await stored(), { a: result, state: 'done' })
    })
  }

  it('adds up the increments of an array with the rule position', async () => {
    const session = await fetched({ a: [0, 0, 0], state: 'new' })
    const steps = [increment('/a/1'), { op: 'replace', path: '/state', value: 'done' } as const]
    session.patch(key, steps, { merge: { '/a': 'position' } })
    await run(office.put(key, { a: [0, 1, 2], state: 'hold' }))
    await redoAfterConflict(session)
    assert.deepEqual(await stored(), { a: [0, 6, 2], state: 'done' })
  })

  it('wins no count that a rule cannot name', async () => {
    const session = await fetched({ '*': 1, other: 1 })
    session.patch(key, [increment('/*'), { op: 'add', path: '/other', value: 2 }])
    await run(office.put(key, { '*': 11, other: 3 }))
    assert.equal((await sdk.errorOf(session.redo(van, [key]))).code, 'CONFLICT')
  })

  for (const state of ['open', 'closed']) {
    it(`holds a test to its own element, which is ${state}`, async () => {
      const lot = (id: string) => ({ id, state: 'open' })
      const session = await fetched({ lots: [lot('a'), lot('b')] })
      const test = { op: 'test', path: '/lots/1/state', value: 'open' } as const
      session.patch(key, [test, increment('/lots/1/bid')])
      await run(office.put(key, { lots: [lot('z'), lot('a'), { id: 'b', state }] }))
      assert.equal((await sdk.conflictsOf(session.commit(van)))[0]!.reason, 'TEST_FAILED')
      if (state === 'closed') {
        assert(isRedoFailed(await sdk.errorOf(session.redo(van, [key]))))
        return
      }
      await redoAfterConflict(session)
      assert.deepEqual(await stored(), { lots: [lot('z'), lot('a'), { ...lot('b'), bid: 5 }] })
    })
  }

  it('names every key that it cannot redo, so that the others can be committed', async () => {
    const session = await fetched(0n)
    const bases = { tested: { a: 1 }, counted: 1n, appended: ['a'] }
    const failing = Object.keys(bases)
    for (const name of failing) await run(office.put(name, bases[name]))
    await run(session.fetch(van, failing))
    session.increment(key)
    session.patch('tested', [{ op: 'test', path: '/a', value: 1 }, increment('/b')])
    session.increment('counted')
    session.listAppend('appended', ['b'])
    for (const name of failing) await run(office.put(name, name === 'tested' ? {} : 'text'))
    const error = await sdk.errorOf(session.redo(van, await sdk.conflictsOf(session.commit(van))))
    assert(isRedoFailed(error))
    assert.deepEqual(error.details.keys.map((each) => each.key).sort(), failing.sort())
    await run(session.takeTheirs(van, error.details.keys).then(() => session.commit(van)))
    assert.deepEqual([await stored(), session.pending], [1n, []])
    // These list keys too, but their edits must not be given up.
    for (const code of ['OUTCOME_UNKNOWN', 'RECEIPT_EXPIRED'] as const)
      assert(!isRedoFailed(new RingKvError(code, '', error.details)))
  })

  it('does not count the deleted counts of a document again', async () => {
    const session = await fetched({ a: 1, b: { c: 2 } })
    session.patch(key, [increment('/a')])
    await run(office.delete(key))
    await redoAfterConflict(session)
    assert.deepEqual(await stored(), { a: 5 })
  })

  for (const ttlMs of [undefined, 500]) {
    it(`restores no record that ${ttlMs ? 'has expired' : 'was deleted'}`, async () => {
      const session = await fetched({ a: 1, id: 2 }, { ttlMs })
      session.patch(key, [increment('/a')])
      await (ttlMs ? cluster.time.pass(1_000) : run(office.delete(key)))
      await assert.rejects(redoAfterConflict(session), /cannot be redone/)
      assert.deepEqual([await stored(), session.pending.length], [undefined, 1])
    })
  }

  it('merges additions at the ends of a list with any change, whatever is equal', async () => {
    const random = new SeededRandom(5)
    const some = (least: number) =>
      Array.from({ length: random.integer(least, 4) }, () => 'kkx'[random.integer(0, 2)]!)
    for (let trial = 0; trial < 60; trial++) {
      const session = await fetched(some(1))
      const [front, back, theirs] = [trial % 2 ? some(1) : [], some(1), some(1)]
      if (front.length > 0) session.listPrepend(key, front)
      session.listAppend(key, back)
      await run(office.put(key, theirs))
      await run(session.commit(van))
      assert.deepEqual(((await stored()) as string[]).sort(), [front, theirs, back].flat().sort())
    }
  })

  it('removes from a list that does not merge, but no element that they have added', async () => {
    for (const [theirs, result] of [
      [
        ['t', 'c'],
        ['m', 't', 'c', 'n'],
      ],
      [['t', 'b', 'b', 'c'], undefined],
    ]) {
      const session = await fetched(['a', 'b', 'c'])
      session.listRemove(key, ['a', 'b'])
      session.listPrepend(key, ['m'])
      session.listAppend(key, ['n'])
      await run(office.put(key, theirs))
      const redoing = redoAfterConflict(session)
      await (result ? redoing : assert.rejects(redoing, /cannot be redone/))
      assert.deepEqual(await stored(), result ?? theirs)
    }
  })

  it('appends to a queue after a crash in a commit', async () => {
    const session = await fetched([])
    session.listAppend(key, ['ok'])
    const copy = restarted(session)
    await cluster.time.pass(100)
    await run(office.listAppend(key, ['t']).then(() => session.commit(van)))
    await run(office.listAppend(key, ['u']))
    copy.listAppend(key, ['ok', 'n'])
    await run(copy.commit(van))
    assert.deepEqual(await stored(), ['t', 'ok', 'u', 'ok', 'n'])
  })

  it('refuses to discard or commit a key that the session does not have', async () => {
    const session = await fetched(0n)
    session.increment(key)
    for (const [keys, options] of [[[key, 'typo']], [[key], { keyspace: 'other' }]] as const) {
      const refusal = { code: 'INVALID_ARGUMENT', message: /has no key/ }
      assert.throws(() => session.discard(keys, options), refusal)
      await assert.rejects(session.commit(van, { keys, ...options }), refusal)
    }
    assert.deepEqual([session.get(key), await stored()], [1n, 0n])
  })
})
