/** A merge applies a rule wherever it stands, or fails. Evaluation version 5 skipped some. */
import assert from 'node:assert/strict'
import * as fc from 'fast-check'
import { diffDistinct } from '../../../src/versions/distinct-diff.ts'
import { diffSequences, type Hunk } from '../../../src/versions/sequence-diff.ts'
import { holds } from '../../properties.ts'
import { dataIn, doc, merge, type MergeOptions } from './support.ts'
import { rulesOf } from '../../../src/versions/evaluation-rules.ts'

// oxlint-disable-next-line typescript/no-explicit-any
type Data = any
const CONFLICT = 'OVERLAPPING_EDITS'
const _ = undefined

/** Merges the values of the member `f`, and returns its result or the reason. */
function outcome([base, theirs, mine]: Data[], options: MergeOptions): Data {
  const result = merge({ f: base }, { f: theirs }, { f: mine }, options)
  return result.kind === 'merged' ? dataIn(result.value).f : result.reason
}

const n = (count: number) => ({ n: count })
const tea = (count: number, sku: Data = 'tea') => ({ sku, n: count })
const note = { text: 'wrap' }
const INNER = { '/f/n': 'counter' }
const EACH = { '/f/*/n': 'counter' }
const KEYED = { '/f': 'key:sku', ...EACH }

const ROWS: [string, Record<string, string>, sides: Data[], now: Data, version5: Data][] = [
  ['a counter under null', INNER, [null, n(1), n(1)], n(2), n(1)],
  ['different counts under null', INNER, [null, n(1), n(2)], n(3), CONFLICT],
  ['a counter under a replaced number', INNER, [5, n(6), n(6)], CONFLICT, n(6)],
  ['equal objects without the counter', INNER, [5, note, note], note, note],
  [
    'a list under null',
    { '/f/l': 'list' },
    [null, { l: [1] }, { l: [1] }],
    { l: [1, 1] },
    { l: [1] },
  ],
  ['elements under null', EACH, [null, [n(1)], [n(1)]], [n(2)], [n(1)]],
  ['a counter that follows a wildcard', { '/*': 'lww', '/f': 'counter' }, [0, 1, 1], 2, 1],
  [
    'an inner rule that follows a wildcard',
    { '/*': 'lww', '/f/n': 'max' },
    [n(0), n(9), n(2)],
    CONFLICT,
    n(2),
  ],
  [
    'an inner rule with the same wildcard',
    { '/*': 'lww', '/*/n': 'max' },
    [n(0), n(9), n(2)],
    CONFLICT,
    n(2),
  ],
  [
    'an inner rule that follows its parent',
    { '/f': 'lww', '/f/n': 'max' },
    [n(0), n(9), n(2)],
    CONFLICT,
    n(2),
  ],
  [
    'overlapping rules that follow a shorter wildcard',
    { '/*': 'key:sku', '/*/*/n': 'counter', '/f/*/*': 'lww' },
    [[tea(0)], [tea(1)], [tea(1)]],
    [tea(2)],
    [tea(2)],
  ],
  ['equal elements that a counter does not cover', EACH, [[], [note], [note]], CONFLICT, [note]],
  ['a counter under lww', { '/*': 'lww', ...INNER }, [n(0), n(1), n(2)], CONFLICT, n(2)],
  ['a counter under atomic', { '/f': 'atomic', ...INNER }, [n(0), n(1), n(1)], CONFLICT, n(1)],
  ['an earlier rule under lww', { '/f/n': 'max', '/*': 'lww' }, [n(0), n(9), n(2)], CONFLICT, n(2)],
  ['equal sides under lww', { '/f/n': 'max', '/*': 'lww' }, [n(0), n(2), n(2)], n(2), n(2)],
  ['a later rule under lww', { '/f': 'lww', '/*/*': 'max' }, [n(0), n(9), n(2)], n(2), n(2)],
  [
    'a counter under lww that only the winner changed',
    { '/f': 'lww', ...INNER },
    [n(0), { n: 0, a: 1 }, n(2)],
    n(2),
    n(2),
  ],
  ['a counter in a list', { '/f': 'list', ...EACH }, [[n(5)], [n(4)], [n(4)]], CONFLICT, [n(4)]],
  [
    'a counter in a set',
    { '/f': 'set', ...EACH },
    [[n(5)], [n(4)], [n(3)]],
    CONFLICT,
    [n(3), n(4)],
  ],
  ['a new counter in a set', { '/f': 'set', ...EACH }, [[], [n(1)], [n(1)]], CONFLICT, [n(1)]],
  [
    'appends to a list with counters',
    { '/f': 'list', ...EACH },
    [[n(1)], [n(1), n(2)], [n(1), n(3)]],
    [n(1), n(3), n(2)],
    [n(1), n(3), n(2)],
  ],
  [
    'a moved element without an id',
    EACH,
    [
      [n(5), 'a', 'b'],
      ['a', n(4), 'b'],
      ['a', 'b', n(3)],
    ],
    CONFLICT,
    ['a', n(4), 'b', n(3)],
  ],
  [
    'a key that one element lacks',
    KEYED,
    [[note], [note, tea(2)], [note, tea(3)]],
    [note, tea(5)],
    [note, tea(3), tea(2)],
  ],
  [
    'a key that is an object',
    KEYED,
    [[], [tea(2, note)], [tea(3, note)]],
    [tea(5, note)],
    [tea(3, note), tea(2, note)],
  ],
  [
    'a key that no element has',
    { '/f': 'key:SKU' },
    [[], [tea(2)], [tea(3)]],
    CONFLICT,
    [tea(3), tea(2)],
  ],
  ['two new empty arrays with a key', KEYED, [_, [], []], [], []],
  [
    'a repeated key',
    { '/f': 'key:sku' },
    [
      [tea(5), tea(9)],
      [tea(4), tea(9)],
      [tea(4), tea(9)],
    ],
    CONFLICT,
    [tea(4), tea(9)],
  ],
  [
    'an id that one element lacks',
    {},
    [['a'], ['a', { id: 1, x: 1 }], ['a', { id: 1, y: 1 }]],
    ['a', { id: 1, x: 1, y: 1 }],
    ['a', { id: 1, y: 1 }, { id: 1, x: 1 }],
  ],
  [
    'a string that equals an id',
    {},
    [[], ['a'], [{ id: 'a' }]],
    [{ id: 'a' }, 'a'],
    [{ id: 'a' }, 'a'],
  ],
  ['a double that came back as an integer', { '/f': 'lww' }, [1e16, 5, 10n ** 16n], 5, 10n ** 16n],
]

describe('the rules of a merge', () => {
  for (const [title, rules, [base, theirs, mine], now, version5] of ROWS) {
    it(`${now === CONFLICT ? 'reject' : 'merge'} ${title}`, () => {
      assert.deepEqual(outcome([base, theirs, mine], { rules }), now)
      assert.deepEqual(outcome([base, mine, theirs], { rules, mineIsHigher: false }), now)
      assert.deepEqual(outcome([base, theirs, mine], { rules, evaluation: rulesOf(5) }), version5)
    })
  }

  it('count equal objects under null once in entries of release 0.15, unless a rule adds up', () => {
    const evaluation = rulesOf(10)
    assert.deepEqual(outcome([null, n(1), n(1)], { evaluation }), n(1))
    assert.deepEqual(outcome([null, n(1), n(1)], { evaluation, rules: INNER }), n(2))
  })

  it('keep the later of two times under max, whatever their offsets and precision', async () => {
    const rules = { '/f': 'max' }
    const offsets = { Z: 0, '+09:00': 540, '-05:00': -300, '+0545': 345, '−01:00': -60 }
    const aTime = fc
      .tuple(fc.integer({ min: -200, max: 200 }), fc.constantFrom(...Object.entries(offsets)))
      .map(([step, [offset, minutes]]) => {
        const ms = Date.UTC(2026, 0, 1) + step * 300_250
        const local = new Date(ms + minutes * 60_000).toISOString()
        return { ms, text: local.replace(/(\.000)?Z/, offset) }
      })
    await holds(
      fc.property(aTime, aTime, (a, b) => {
        const result = outcome(['', a.text, b.text], { rules })
        assert.equal(outcome(['', b.text, a.text], { rules }), result)
        if (a.ms !== b.ms) assert.equal(result, a.ms > b.ms ? a.text : b.text)
      }),
    )
    for (const [less, greater] of [
      ['2026-03-01T10:00:00Z', '2026-03-01T10:00:00.5Z'],
      ['18:00+09:00', '11:00-05:00'],
      ['2026-03-01', 'never'],
      ['v10', 'v9'],
    ]) {
      assert.equal(outcome(['', less, greater], { rules }), greater)
      assert.equal(outcome(['', greater, less], { rules }), greater)
    }
  })

  it('count both increments of a counter or report a conflict, whatever encloses it', async () => {
    /** Each enclosure has its step in a pointer, and finds what it encloses. */
    const byKey = (name: string, ...others: Data[]) => ({
      step: '*',
      wrap: (inner: Data) => [...others, { [name]: 'k', v: inner }],
      open: (array: Data[]) => array.filter((each) => each[name] === 'k').map(({ v }) => v),
      suffix: '/v',
    })
    const member = (step: string) => ({
      step,
      wrap: (inner: Data) => ({ m: inner }),
      open: ({ m }: Data) => [m],
      suffix: '',
    })
    const anEnclosure = fc.constantFrom(
      ...[member('m'), member('*'), byKey('id'), byKey('id', 'text'), byKey('id', note)],
      ...[byKey('id', 7), byKey('sku'), byKey('sku', note), byKey('sku', { sku: null })],
    )
    const anOuterRule = fc.oneof(
      { weight: 3, arbitrary: fc.constantFrom(_, _, 'key:sku') },
      { weight: 1, arbitrary: fc.constantFrom('lww', 'atomic', 'set', 'list', 'max') },
    )
    const levels = fc.array(fc.tuple(anEnclosure, anOuterRule), { minLength: 1, maxLength: 3 })
    const aStart = fc.constantFrom<Data>(10, 10, _, null, 'text', false, {}, [])
    const aStep = fc.integer({ min: 1, max: 2 })
    const counts = { merged: 0, rejected: 0 }
    await holds(
      fc.property(levels, aStart, fc.nat(3), aStep, aStep, (path, start, cut, their, my) => {
        const rules: Record<string, string> = {}
        let pointer = '/f'
        for (const [{ step, suffix }, rule] of path) {
          if (rule !== undefined) rules[pointer] = rule
          pointer += `/${step}${suffix}`
        }
        rules[pointer] = 'counter'
        const wrapped = (inner: Data, depth = path.length) =>
          path.slice(0, depth).reduceRight((data, [{ wrap }]) => wrap(data), inner)
        // The base has the counter, or else something else in place of it or of an enclosure.
        const first = start === 10 ? 10 : 0
        const base = start === 10 ? wrapped(10) : wrapped(start, cut)
        const result = outcome([base, wrapped(first + their), wrapped(first + my)], { rules })
        counts[result === CONFLICT ? 'rejected' : 'merged']++
        if (result === CONFLICT) return
        const found = path.reduce((all, [{ open }]) => all.flatMap(open), [result])
        // Elements that nothing identifies are both kept if they are new.
        const sum = found.reduce((total: number, count: number) => total + count, 0)
        assert.equal(sum, first + their + my)
        const hasKeys = path.every(([{ wrap }, rule]) => {
          const last = [wrap(0)].flat().at(-1)!
          return 'm' in last || rule === ('id' in last ? undefined : 'key:sku')
        })
        if (hasKeys) assert.equal(found.length, 1)
      }),
      3600,
    )
    assert(counts.merged > 300 && counts.rejected > 300, JSON.stringify(counts))
  })
})

describe('a merge of an array that one side sorted', () => {
  const base = Array.from({ length: 20_000 }, (_, id) => ({ id, n: 1 }))
  const sorted = base.toReversed()

  it('takes an edit of an element into the new order', () => {
    const edited = base.with(5, { id: 5, n: 2 })
    const sides = [base, sorted, edited]
    assert.deepEqual(merge(base, edited, sorted), {
      kind: 'merged',
      value: doc(edited.toReversed()),
    })
    assert.deepEqual(outcome(sides, {}), edited.toReversed())
    assert.equal(outcome(sides, { evaluation: rulesOf(5) }), 'WORK_BOUND')
  })

  it('takes an insertion', () => {
    const ids = outcome([base, sorted, [...base, { id: 'new' }]], {}).map(({ id }: Data) => id)
    assert.equal(ids.length, base.length + 1)
    assert.deepEqual(
      ids.filter((id: Data) => id !== 'new'),
      sorted.map(({ id }) => id),
    )
  })

  it('uses a shortest difference', async () => {
    const numbers = Array.from({ length: 150 }, (_, number) => number)
    const aSequence = fc.shuffledSubarray(numbers, { minLength: 100 })
    const size = (hunks: readonly Hunk[]) =>
      hunks.reduce((sum, { start, end, from, to }) => sum + end - start + to - from, 0)
    await holds(
      fc.property(aSequence, aSequence, (before, after) => {
        const hunks = diffDistinct(before, after, { steps: 10_000 })!
        const patched = hunks.reduceRight(
          (all, { start, end, from, to }) =>
            all.toSpliced(start, end - start, ...after.slice(from, to)),
          before,
        )
        assert.deepEqual(patched, after)
        assert.equal(size(hunks), size(diffSequences(before, after, { steps: 1e6 })!))
      }),
    )
  })
})
