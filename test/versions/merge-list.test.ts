import assert from 'node:assert/strict'
import * as fc from 'fast-check'
import { NEWEST_RULES, rulesOf } from '../../src/versions/evaluation-rules.ts'
import { mergeLists } from '../../src/versions/merge-list.ts'
import type { MergeResult } from '../../src/versions/merge-result.ts'
import { LIST } from '../../src/versions/types/list.ts'
import type { ListValue, Scalar } from '../../src/versions/value.ts'
import { holds, list } from './support.ts'

type Letters = string | readonly string[]

const elements = (letters: Letters): readonly Scalar[] =>
  Array.from(letters).map((value) => ({ type: 'string', value }))

const letters = (result: MergeResult): string | undefined =>
  result.kind === 'merged' && result.value?.type === 'list'
    ? result.value.value.map((element) => String(element.value)).join('')
    : undefined

function merge(base: Letters, theirs: Letters, mine: Letters, mineIsHigher = true): MergeResult {
  return mergeLists(elements(base), elements(theirs), elements(mine), mineIsHigher)
}

/**
 * One side's edit script: the base elements that it deleted, and what it inserted before each and
 * at the end.
 */
interface Script {
  readonly deleted: readonly boolean[]
  readonly inserted: readonly string[]
}

/** Consecutive changes of a script: base elements `[start, end)` became `text`. */
interface Change {
  readonly start: number
  readonly end: number
  readonly text: string
}

/**
 * Base elements are unique capital letters and inserted ones never are, so the diff is unambiguous.
 */
const BASE = 'ABCDEF'

function scriptOf(alphabet: string): fc.Arbitrary<Script> {
  const insertion = fc.oneof(
    { weight: 3, arbitrary: fc.constant('') },
    {
      weight: 1,
      arbitrary: fc.string({ unit: fc.constantFrom(...Array.from(alphabet)), maxLength: 2 }),
    },
  )
  return fc.record({
    deleted: fc.array(
      fc.nat(3).map((n) => n === 0),
      { minLength: BASE.length, maxLength: BASE.length },
    ),
    inserted: fc.array(insertion, { minLength: BASE.length + 1, maxLength: BASE.length + 1 }),
  })
}

function apply({ deleted, inserted }: Script): string {
  let result = ''
  for (let at = 0; at <= BASE.length; at++) {
    result += inserted[at]!
    if (at < BASE.length && !deleted[at]!) result += BASE[at]!
  }
  return result
}

function changesOf({ deleted, inserted }: Script): Change[] {
  const changes: Change[] = []
  let at = 0
  while (at <= BASE.length) {
    const start = at
    let text = inserted[at]!
    while (deleted[at] === true) text += inserted[++at]!
    if (at > start || text !== '') changes.push({ start, end: at, text })
    at++
  }
  return changes
}

/** The merge rules, applied to known changes instead of diffs. Undefined = overlapping edits. */
function reference(higher: Script, lower: Script, isEndOfList = true): string | undefined {
  const mayCorrect = lower.deleted.includes(true) && apply(lower).length >= BASE.length
  const isLast = isEndOfList && mayCorrect && apply(higher).startsWith(BASE)
  const [high, low] = (isLast ? [lower, higher] : [higher, lower]).map(changesOf) as [
    Change[],
    Change[],
  ]
  for (const one of high) {
    for (const other of low) {
      const shared = Math.min(one.end, other.end) - Math.max(one.start, other.start)
      if (shared > 0 && (one.text !== '' || other.text !== '')) return undefined
      // An insertion between elements that the other side has replaced.
      const meet = one.start < other.end && other.start < one.end
      if (meet && one.text !== '' && other.text !== '') return undefined
    }
  }
  let result = ''
  for (let at = 0; at <= BASE.length; at++) {
    const here = (changes: Change[]): Change | undefined => changes.find((one) => one.start === at)
    const [one, other] = [here(high), here(low)]
    const onlyInserts = (change: Change | undefined): boolean => change?.end === at
    if (onlyInserts(one)) result += one!.text
    if (onlyInserts(other)) result += other!.text
    const replacements = [one, other].flatMap((c) =>
      c === undefined || c.end === at ? [] : c.text,
    )
    result += replacements.join('')
    if (at < BASE.length && !higher.deleted[at]! && !lower.deleted[at]!) result += BASE[at]!
  }
  return result
}

describe('the merge of lists', () => {
  it('matches the merge rules applied to the known changes', async () => {
    let [merged, rejected] = [0, 0]
    await holds(
      // The two alphabets share a letter, so both sides sometimes make the same change.
      fc.property(scriptOf('xys'), scriptOf('uvs'), (higher, lower) => {
        const result = merge(BASE, apply(lower), apply(higher))
        const expected = reference(higher, lower)
        assert.equal(letters(result), expected)
        if (expected === undefined) rejected++
        else merged++
      }),
      5000,
    )
    assert.ok(merged > 500 && rejected > 500, `${merged} merged, ${rejected} rejected`)
  })

  it('matches those rules in long lists, whose elements stay encoded', async () => {
    const padding = (name: string): Scalar[] =>
      elements(Array.from({ length: 150 }, (_, i) => `${name}${i}`.padEnd(50, 'é')))
    const [front, back] = [padding('f'), padding('b')]
    const long = (text: string): ListValue =>
      LIST.withOwnBytes({ type: 'list', value: [...front, ...elements(text), ...back] })
    const rules = {
      text: false,
      mineIsHigher: true,
      evaluation: NEWEST_RULES,
      valueByteLimit: Infinity,
    }
    await holds(
      fc.property(scriptOf('xys'), scriptOf('uvs'), (higher, lower) => {
        const result = LIST.merge(long(BASE), long(apply(lower)), long(apply(higher)), rules)
        const expected = reference(higher, lower, false)
        if (expected === undefined) assert.equal(result.kind, 'rejected')
        else assert.deepEqual(result, { kind: 'merged', value: long(expected) })
      }),
      200,
    )
  })

  it('does not depend on which side is called mine', async () => {
    const side = fc.array(fc.constantFrom('a', 'b', 'c'), { maxLength: 8 })
    await holds(
      fc.property(side, side, side, fc.boolean(), (base, one, other, oneIsHigher) => {
        const there = merge(base, one, other, !oneIsHigher)
        const back = merge(base, other, one, oneIsHigher)
        assert.deepEqual(there, back)
      }),
      3000,
    )
  })

  it('takes the other side if one side changed nothing', async () => {
    const side = fc.array(fc.constantFrom('a', 'b', 'c'), { maxLength: 10 })
    await holds(
      fc.property(side, side, (base, changed) => {
        assert.equal(letters(merge(base, changed, base)), changed.join(''))
        assert.equal(letters(merge(base, base, changed)), changed.join(''))
      }),
      2000,
    )
  })

  it('keeps exactly the elements that both sides kept, however they were reordered', async () => {
    const side = fc.shuffledSubarray(Array.from(BASE), { minLength: 4 })
    await holds(
      fc.property(side, side, (theirs, mine) => {
        const result = letters(merge(BASE, theirs, mine))
        if (result === undefined) return
        assert.deepEqual(
          Array.from(result).sort(),
          theirs.filter((one) => mine.includes(one)).sort(),
        )
      }),
      3000,
    )
  })

  const cases: [string, Letters, Letters, Letters, string | undefined][] = [
    ['keeps both appends, those of the higher version first', 'ab', 'abx', 'aby', 'abyx'],
    ['keeps both prepends', 'ab', 'xab', 'yab', 'yxab'],
    ['keeps an element that both added, twice', 'a', 'ax', 'ax', 'axx'],
    ['deletes what either deleted', 'abcd', 'acd', 'abc', 'ac'],
    ['deletes once what both deleted', 'abc', 'ac', 'ac', 'ac'],
    ['deletes the union of overlapping deletions', 'abcde', 'ade', 'abe', 'ae'],
    ['keeps an insertion inside what the other deleted', 'abcd', 'ad', 'abxcd', 'axd'],
    ['keeps a change beside an insertion', 'ab', 'yb', 'axb', 'yxb'],
    ['keeps changes of neighbours', 'ab', 'xb', 'ay', 'xy'],
    ['rejects the same change, which may be two events', 'abc', 'axc', 'axc', undefined],
    ['rejects two removals that may be of different elements', 'aa', 'a', 'a', undefined],
    ['rejects an insertion between replaced elements', 'ab', 'xy', 'amb', undefined],
    ['rejects two changes of one element', 'abc', 'axc', 'ayc', undefined],
    ['rejects a change of an element that the other side deleted', 'abc', 'ac', 'axc', undefined],
    ['rejects an element that both moved', 'abcd', 'bcad', 'bcda', undefined],
    ['rejects moves in opposite directions', 'abcde', 'cabde', 'abdec', undefined],
    ['rejects a move of an element that the other side removed', 'abcd', 'bcd', 'bcda', undefined],
    ['rejects two moves of one of several equal elements', 'abcdea', 'bcadea', 'bcdaea', undefined],
    ['rejects the same move', 'abcd', 'bcda', 'bcda', undefined],
    ['keeps moves of different elements', 'abcdef', 'bcadef', 'abcefd', 'bcaefd'],
    ['keeps a move beside an append', 'abcd', 'bcad', 'abcdx', 'bcadx'],
    ['keeps a new copy of an element that the other side removed', 'ab', 'b', 'aba', 'ba'],
    ['works from an empty list', '', 'x', 'y', 'yx'],
    ['works to an empty list', 'ab', '', 'ab', ''],
  ]
  for (const [rule, base, theirs, mine, expected] of cases) {
    it(rule, () => assert.equal(letters(merge(base, theirs, mine)), expected))
  }

  it('evaluates older entries as before: one diff, and equal changes count once', () => {
    const older = (...lists: [string, string, string]) =>
      letters(
        mergeLists(elements(lists[0]), elements(lists[1]), elements(lists[2]), true, rulesOf(10)),
      )
    assert.equal(older('abc', 'axc', 'axc'), 'axc')
    assert.equal(older('abcd', 'bcda', 'bcda'), 'bcda')
    assert.equal(older('aa', 'a', 'a'), 'a')
    assert.equal(older('ab', 'xy', 'amb'), 'xym')
  })

  it('rejects assignments to integers that would also be a shift', () => {
    const ints = (...values: number[]) => (list(...values) as ListValue).value
    assert.equal(mergeLists(ints(10, 9), ints(9, 8), ints(9, 8), true).kind, 'rejected')
    assert.equal(mergeLists(ints(1, 2, 3), ints(2, 7, 3), ints(1, 9, 3), true).kind, 'rejected')
    assert.equal(letters(mergeLists(ints(1, 2, 3), ints(2, 7, 3), ints(1, 2, 9), true)), '279')
  })

  it('reports the base elements that both sides changed', () => {
    const result = merge('abcdef', 'abxyef', 'abczef')
    assert.ok(result.kind === 'rejected')
    assert.deepEqual(result.detail, { kind: 'overlap', start: 2, end: 4 })
  })

  it('distinguishes elements of different types', () => {
    const base = list(1, '1')
    const mine = list('1')
    assert.ok(base.type === 'list' && mine.type === 'list')
    const bytes: Scalar = { type: 'bytes', value: Buffer.from('1') }
    const theirs = [...base.value, bytes, { type: 'bytes' as const, value: new Uint8Array([49]) }]
    const result = mergeLists(base.value, theirs, mine.value, true)
    assert.ok(result.kind === 'merged' && result.value?.type === 'list')
    assert.deepEqual(result.value.value, [mine.value[0], bytes, theirs[3]])
  })

  it('merges large lists with few edits', () => {
    const base = Array.from({ length: 100_000 }, (_, i) => String(i))
    const theirs = ['first', ...base.slice(0, 50_000), ...base.slice(50_010)]
    const mine = [...base.slice(5), 'last']
    const result = merge(base, theirs, mine)
    assert.ok(result.kind === 'merged' && result.value?.type === 'list')
    const expected = ['first', ...base.slice(5, 50_000), ...base.slice(50_010), 'last']
    assert.deepEqual(result.value.value, elements(expected))
  })

  it('gives up on large lists with many edits, charging both sides to one budget', () => {
    const base = Array.from({ length: 3000 }, (_, i) => `a${i}`)
    const other = base.map((_, i) => `b${i}`)
    assert.deepEqual(merge(base, other, base), {
      kind: 'rejected',
      reason: 'WORK_BOUND',
      detail: undefined,
    })
  })
})
