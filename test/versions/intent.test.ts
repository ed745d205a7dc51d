/**
 * Merges against what their writers meant (intent.ts), for all small values. A merge must carry out
 * both intents or be a conflict, and those of the last section must succeed.
 */
import assert from 'node:assert/strict'
import { SeededRandom, type Random } from '../../src/base/random.ts'
import { NEWEST_RULES, rulesOf, type EvaluationRules } from '../../src/versions/evaluation-rules.ts'
import { parseRules } from '../../src/versions/json/rules.ts'
import { mergeValues } from '../../src/versions/merge.ts'
import { LIST } from '../../src/versions/types/list.ts'
import type { Value } from '../../src/versions/value.ts'
import {
  assigning,
  cartAfter,
  cartText,
  correcting,
  intentsOf,
  listsOf,
  outcomesOf,
  queuing,
  REMOVE,
  simplest,
  type Element,
  type Intent,
  type Line,
} from './intent.ts'
import { dataIn, doc } from './json/support.ts'
import { int, list, text } from './support.ts'

type List = readonly Element[]

/** How a list is stored. */
interface Form {
  readonly encode: (elements: List) => Value
  readonly decode: (value: Value) => List
  readonly rules?: Record<string, string>
}

const FORMS = {
  list: {
    encode: (elements) => list(...elements),
    decode: ({ value }) => (value as readonly Value[]).map((each) => each.value as Element),
  },
  array: { encode: (f) => doc({ f }), decode: (value) => dataIn(value).f },
  'array with the rule list': {
    encode: (f) => doc({ f }),
    decode: (value) => dataIn(value).f,
    rules: { '/f': 'list' },
  },
  'array of objects': {
    encode: (elements) => doc(elements.map((name) => ({ name }))),
    decode: (value) => dataIn(value).map(({ name }: { name: Element }) => name),
  },
  text: {
    encode: (elements) => text([...elements, ''].join('\n')),
    decode: ({ value }) => (value as string).split('\n').slice(0, -1),
  },
} satisfies Record<string, Form>

/** The rules of release 0.15. */
const OLDER = rulesOf(10)
/** The rules of release 0.16. */
const PREVIOUS = rulesOf(11)

function merge(
  [base, theirs, mine]: readonly (Value | undefined)[],
  { rules = {}, relative = false, evaluation = NEWEST_RULES } = {},
): Value | undefined {
  const result = mergeValues(base, theirs, mine, {
    text: true,
    mineIsHigher: true,
    mergesCreations: true,
    valueByteLimit: Infinity,
    paths: parseRules(Object.entries(rules)),
    relative,
    evaluation,
  })
  return result.kind === 'merged' ? result.value : undefined
}

interface Tally {
  merged: number
  /** Pairs whose intents are compatible, and which were rejected all the same. */
  readonly refused: string[]
  readonly wrong: string[]
}

/** Merges the values of every pair of intents of each base. */
function tally(
  { encode, decode, rules = {} }: Form,
  bases: readonly List[],
  pairsOf: (base: List) => (readonly [Intent, Intent])[],
  evaluation: EvaluationRules = NEWEST_RULES,
): Tally {
  const found: Tally = { merged: 0, refused: [], wrong: [] }
  for (const base of bases) {
    const results = new Map<string, string | undefined>()
    for (const [theirs, mine] of pairsOf(base)) {
      const lists = [base, theirs.value, mine.value]
      const name = lists.join(' | ')
      if (!results.has(name)) {
        const value = merge(lists.map(encode), { rules, evaluation })
        results.set(name, value && decode(value).join())
      }
      const result = results.get(name)
      const allowed = outcomesOf(base, theirs, mine)
      if (result === undefined) found.refused.push(...(allowed.length > 0 ? [name] : []))
      else if (allowed.includes(result)) found.merged++
      else found.wrong.push(`${name} gives ${result}`)
    }
  }
  return found
}

const pairs = <A, B>(some: readonly A[], others: readonly B[]): (readonly [A, B])[] =>
  some.flatMap((one) => others.map((other) => [one, other] as const))
const allPairs = <Item>(items: readonly Item[]) => pairs(items, items)
const upTo = (alphabet: List, length: number): List[] =>
  Array.from({ length: length + 1 }, (_, each) => listsOf(alphabet, each)).flat()
const timesIn = (elements: List, element: Element): number =>
  elements.filter((each) => each === element).length

/** Whether the value starts with the whole base, although the intent did more than append. */
function looksLikeAppend(base: List, { value, inserted, operations }: Intent): boolean {
  return base.every((element, at) => value[at] === element) && inserted.at(-1)!.length < operations
}

/** Whether it takes a value from its only place in the base to another, as a move does. */
function looksLikeMove(base: List, { changes, inserted }: Intent): boolean {
  const written = [...changes, ...inserted.flat()]
  return base.some(
    (element, at) =>
      changes[at] !== undefined && written.includes(element) && timesIn(base, element) === 1,
  )
}

describe('a merge carries out both intents or is a conflict', () => {
  const assignments = (alphabet: List) => (base: List) =>
    allPairs(listsOf(alphabet, base.length).map((value) => assigning(base, value)))
  const areDisjoint = ([one, other]: readonly [Intent, Intent]): boolean =>
    one.changes.every((change, at) => change === undefined || other.changes[at] === undefined)

  it('for any assignments to five positions with two values, which 0.15 got wrong', () => {
    const bases = listsOf([0, 8], 5).slice(0, 16)
    const { merged, wrong } = tally(FORMS.list, bases, assignments([0, 8]))
    assert.deepEqual(wrong, [])
    assert.ok(merged > 1000, `${merged} merged`)
    const older = tally(FORMS.list, bases.slice(0, 1), assignments([0, 8]), OLDER)
    assert.ok(older.wrong.includes('0,0,0,0,0 | 0,8,0,0,0 | 8,0,0,8,0 gives 8,0,8,8,0'))
  })

  for (const [name, form] of Object.entries(FORMS)) {
    it(`for assignments to different positions of ${name}`, () => {
      const bases = [...listsOf([1, 2, 3], 3).slice(0, 9), [1, 1, 2, 1], [1, 2, 3, 1]]
      const disjoint = (base: List) => assignments([1, 2, 3])(base).filter(areDisjoint)
      assert.deepEqual(tally(form, bases, disjoint).wrong, [])
    })

    // As in diff3, equal changes of a line are one change.
    if (form === FORMS.text) continue

    it(`for up to two operations on each side of ${name}`, () => {
      const bases = upTo(['a', 'b'], form === FORMS.list ? 3 : 2).filter(([it]) => it !== 'b')
      const { merged, wrong } = tally(form, bases, (base) =>
        allPairs(
          simplest(intentsOf(base, ['a', 'b', 'c'], 2)).filter(
            (intent) => !looksLikeAppend(base, intent) && !looksLikeMove(base, intent),
          ),
        ),
      )
      assert.deepEqual(wrong, [])
      assert.ok(merged > 200, `${merged} merged`)
    })
  }

  it('for an insertion beside an equal element, unless the other side uses a queue', () => {
    const { wrong } = tally(FORMS.list, upTo(['a', 'b'], 4), (base) => {
      const intents = intentsOf(base, ['a', 'b', 'c'], 1)
      const isAppend = ({ value }: Intent) => base.every((element, at) => value[at] === element)
      return allPairs(intents).filter((pair) => !pair.every(isAppend))
    })
    assert.deepEqual(wrong, [])
  })

  it('for an insertion that repeats a block which the other side removes', () => {
    assert.equal(merge([list(1, 2, 3), list(3), list(1, 2, 1, 2, 3)]), undefined)
  })

  it('for equal changes of a document that 0.15 counted once', () => {
    for (const [base, side] of [
      [{ payments: [] }, { payments: [{ cents: 500 }] }],
      [{ orders: ['jam'] }, { orders: ['jam', 'tea'] }],
      [{ stock: [10, 10] }, { stock: [9, 10] }],
      [{ items: [{ qty: 1 }] }, { items: [{ qty: 2 }] }],
      [{}, { votes: 1 }],
    ]) {
      const values = [base, side, side].map(doc)
      assert.equal(merge(values), undefined)
      assert.deepEqual(merge(values, { evaluation: OLDER }), doc(side))
    }
  })

  it('for assignments and increments of an integer', () => {
    for (const [base, [stored, by]] of pairs([0, 10], allPairs([-1, 0, 1, 2]))) {
      const values = [base, base + stored, base + by].map(int)
      assert.deepEqual(merge(values, { relative: true }), int(base + stored + by))
      assert.deepEqual(merge(values, { rules: { '': 'counter' } }), int(base + stored + by))
      const assigned = stored === 0 ? values[2] : by === 0 ? values[1] : undefined
      assert.deepEqual(merge(values), assigned)
      assert.deepEqual(merge(values, { evaluation: OLDER }), int(base + stored + by))
    }
    const created = [undefined, int(2), int(2)]
    assert.deepEqual(merge(created, { relative: true }), int(4))
    assert.equal(merge(created), undefined)
    assert.equal(merge(created, { relative: true, evaluation: OLDER }), undefined)
  })

  it('for counts in any place of a document, whether or not the base has them', () => {
    const places: ((count: number | null | undefined) => unknown)[] = [
      (n) => ({ n }),
      (n) => ({ stats: n === undefined || n === null ? n : { n } }),
      (n) => ({ stats: n === undefined || n === null ? 'none' : { n } }),
      (n) => ({ slots: [n ?? 0, 10] }),
      (n) => ({ items: [{ name: 'tea', n }] }),
      (n) => ({ items: n === undefined ? [] : [{ id: 7, n }] }),
    ]
    for (const [place, base] of pairs(places, [undefined, null, 10])) {
      for (const [one, other] of allPairs([1, 2])) {
        const start = base ?? 0
        const values = [base, start + one, start + other].map((n) => doc(place(n)))
        assert.equal(merge(values), undefined, values.map(({ value }) => value).join(' | '))
      }
    }
  })
})

describe('a merge of realistic edits', () => {
  const PAIRS = 2000
  const pick = <Item>(random: Random, items: readonly Item[]): Item =>
    items[random.integer(0, items.length - 1)]!
  const some = <Item>(random: Random, least: number, most: number, make: () => Item): Item[] =>
    Array.from({ length: random.integer(least, most) }, make)

  /** Merges the same random pairs under the previous rules and the newest. */
  function compared(
    form: Form,
    baseOf: (random: Random) => List,
    edit: (random: Random, base: List) => Intent,
  ): [before: Tally, after: Tally] {
    const under = (evaluation: EvaluationRules): Tally => {
      const random = new SeededRandom(1)
      const bases = Array.from({ length: PAIRS }, () => baseOf(random))
      return tally(form, bases, (base) => [[edit(random, base), edit(random, base)]], evaluation)
    }
    return [under(PREVIOUS), under(NEWEST_RULES)]
  }

  const hour = (random: Random): number => pick(random, [8, 8, 8, 8, 0, 4, 6, 7])
  const sheet = (random: Random): List => some(random, 2, 6, () => hour(random))
  /** Corrects up to two days, and adds up to one. */
  const corrected = (random: Random, base: List): Intent => {
    const value = [...base]
    some(random, 0, 2, () => (value[random.integer(0, base.length - 1)] = hour(random)))
    return correcting(base, [...value, ...some(random, 0, 1, () => hour(random))])
  }

  const counts = ({ wrong, refused }: Tally) => ({ wrong: wrong.length, needless: refused.length })

  for (const name of ['list', 'array with the rule list'] as const) {
    it(`moves no day of a time sheet in a ${name}, and refuses few more than 0.16 did`, () => {
      const [before, after] = compared(FORMS[name], sheet, corrected)
      assert.deepEqual(after.wrong, [])
      assert.ok(before.wrong.length > 10 && after.merged > PAIRS / 2)
      const added = after.refused.length - before.refused.length
      assert.ok(added <= before.wrong.length, JSON.stringify([before, after].map(counts)))
    })
  }

  it('takes corrections for what they are in long lists, and in series that start with a gap', () => {
    const days = (...first: number[]) => list(...first, ...Array<number>(200).fill(8))
    assert.equal(merge([days(8), days(7, 8), days(6, 8)]), undefined)
    const gaps = [
      [null, 8, 8],
      [null, 7, 8, 8],
      [null, 6, 8, 8],
    ].map((f) => doc({ f }))
    assert.equal(merge(gaps, { rules: { '/f': 'list' } }), undefined)
  })

  it('appends after the corrections of the other side, whichever is later', () => {
    for (const { encode, decode, rules } of [
      FORMS.list,
      FORMS.array,
      FORMS['array of objects'],
    ] as Form[]) {
      const [base, ...sides] = ['abc', 'acd', 'abce'].map((each) => encode(each.split('')))
      for (const ordered of [sides, sides.toReversed()])
        assert.equal(decode(merge([base, ...ordered], { rules })!).join(''), 'acde')
    }
  })

  it('merges queues of repeated numbers, and lists of distinct ids, as 0.16 did', () => {
    const job = (random: Random): number => random.integer(1, 3)
    const queues = compared(
      FORMS.list,
      (random) => some(random, 2, 6, () => job(random)),
      (random, base) =>
        random.float() < 0.5
          ? queuing(base, random.integer(1, 2), [])
          : queuing(
              base,
              0,
              some(random, 1, 2, () => job(random)),
            ),
    )
    const id = (random: Random): number => random.integer(0, 2 ** 30)
    const ids = compared(
      FORMS.list,
      (random) => some(random, 2, 6, () => id(random)),
      (random, base) => pick(random, intentsOf(base, [id(random)], 1)),
    )
    for (const [before, after] of [queues, ids]) {
      assert.deepEqual(after, { ...before, wrong: [] })
      assert.ok(after.merged > 0.9 * PAIRS)
    }
  })

  it('merges list edits of repeated numbers, which correct nothing, as 0.16 did', () => {
    const values = [list(8, 8), list(6, 8, 8), list(7, 8, 8)]
    assert.deepEqual(merge(values, { relative: true }), list(7, 6, 8, 8))
  })

  it('merges every pair of corrections of different days under the rule position', () => {
    const form = { ...FORMS.array, rules: { '/f': 'position' } }
    const inPlace = (random: Random, base: List) =>
      assigning(base, corrected(random, base).value.slice(0, base.length))
    const [, { merged, refused, wrong }] = compared(form, sheet, inPlace)
    assert.deepEqual([refused, wrong], [[], []])
    assert.ok(merged > PAIRS / 2)
  })

  it('merges a list under the rule position as it merges an array', () => {
    const paths = parseRules([['', 'position']])
    const outcome = (values: readonly (Value | undefined)[], settings: object) => {
      const rules = { text: false, mineIsHigher: true, mergesCreations: true, paths, ...settings }
      const given = { ...rules, valueByteLimit: Infinity, evaluation: NEWEST_RULES }
      const result = mergeValues(values[0], values[1], values[2], given)
      if (result.kind === 'rejected') return result.reason
      const value = result.value!
      return value.type === 'json' ? dataIn(value) : value.value.map(plainElement)
    }
    const plainElement = ({ value }) => (typeof value === 'bigint' ? Number(value) : value)
    const lists = [...upTo([9, 10, 'a'], 2), ['1\n2\n3'], ['x\n2\n3'], ['1\n2\ny'], ['z\n2\n3']]
    const kinds = new Set<string>()
    for (const settings of [
      {},
      { text: true },
      { mineWinsFields: true },
      { text: true, mineWinsFields: true },
    ])
      for (const [base, [theirs, mine]] of pairs([undefined, ...lists], allPairs(lists))) {
        const sides = [base, theirs, mine]
        const expected = outcome(
          sides.map((side) => side && doc(side)),
          settings,
        )
        const actual = outcome(
          sides.map((side) => side && list(...side)),
          settings,
        )
        assert.deepEqual(actual, expected, JSON.stringify({ sides, settings }))
        kinds.add(typeof actual)
      }
    assert.equal(kinds.size, 2)
  })

  it('merges long lists by position, and names the element that both sides changed', () => {
    const base = Array.from({ length: 5000 }, () => 10)
    const sell = (...sold: number[]) =>
      LIST.withOwnBytes(list(...base.map((n, at) => (sold.includes(at) ? 9 : n))))
    const rules = { '': 'position' }
    assert.deepEqual(merge([sell(), sell(7), sell(4000)], { rules })!.value, sell(7, 4000).value)
    const paths = parseRules(Object.entries(rules))
    const settings = { text: false, mineIsHigher: true, valueByteLimit: Infinity, paths }
    assert.deepEqual(
      mergeValues(sell(), sell(7), sell(7), { ...settings, evaluation: NEWEST_RULES }),
      {
        kind: 'rejected',
        reason: 'OVERLAPPING_EDITS',
        detail: { kind: 'overlap', start: 7, end: 8 },
      },
    )
  })

  const SKUS = ['tea', 'jam', 'oats', 'milk', 'figs']
  /** Changes, adds or removes a line. Half of the shops filter the old line out and push. */
  function shopped(random: Random, base: readonly Line[]): [change: Line, cart: Line[]] {
    const change = { sku: pick(random, SKUS), qty: pick(random, [0, 2, 3, 4]) }
    const at = base.findIndex(({ sku }) => sku === change.sku)
    const others = base.filter(({ sku }) => sku !== change.sku)
    const cart = at >= 0 && random.float() < 0.5 ? base.with(at, change) : [...others, change]
    return [change, cart.filter(({ qty }) => qty > 0)]
  }

  for (const [name, rules, hasIds] of [
    ['without ids', {}, false],
    ['without ids under the rule list', { '/items': 'list' }, false],
    ['with ids', {}, true],
    ['with ids under the rule list', { '/items': 'list' }, true],
  ] as const) {
    it(`neither doubles nor revives a line of a cart ${name}`, () => {
      const encode = (lines: readonly Line[]) =>
        doc({ items: lines.map((line) => (hasIds ? { ...line, id: line.sku } : line)) })
      const [before, after] = [PREVIOUS, NEWEST_RULES].map((evaluation) => {
        const found: Tally = { merged: 0, refused: [], wrong: [] }
        const random = new SeededRandom(2)
        for (let pair = 0; pair < PAIRS / 2; pair++) {
          const base = SKUS.slice(0, random.integer(1, 4)).map((sku) => ({ sku, qty: 1 }))
          const [[one, theirs], [other, mine]] = [shopped(random, base), shopped(random, base)]
          // Without ids, nothing tells that two new lines are of one product.
          if (one.sku === other.sku && !base.some(({ sku }) => sku === one.sku)) continue
          const meant = cartAfter(base, [one], [other])
          const value = merge([base, theirs, mine].map(encode), { rules, evaluation })
          const name = [base, theirs, mine].map(cartText).join(' | ')
          if (value === undefined) found.refused.push(...(meant === undefined ? [] : [name]))
          else if (cartText(dataIn(value).items) === meant) found.merged++
          else found.wrong.push(name)
        }
        return found
      }) as [Tally, Tally]
      assert.deepEqual([after.wrong, after.refused], [[], before.refused])
      assert.ok(after.merged > PAIRS / 4)
      assert.equal(before.wrong.length > 0, name !== 'with ids')
    })
  }

  it('applies inner rules under the rule position, also to arrays that both sides create', () => {
    const rules = { '/f': 'position', '/f/*': 'position', '/f/*/*': 'counter' }
    const grids = (...values: unknown[]) => values.map((f) => doc({ f }))
    assert.deepEqual(merge(grids([[1, 1]], [[2, 1]], [[2, 5]]), { rules }), doc({ f: [[3, 5]] }))
    assert.deepEqual(merge(grids(undefined, [[1, 0]], [[1, 2]]), { rules }), doc({ f: [[2, 2]] }))
    for (const mine of [[[1]], [[1, 1, 1]], [[1, 1], []], 'text'])
      assert.equal(merge(grids([[1, 1]], [[2, 1]], mine), { rules }), undefined)
    assert.equal(merge(grids([[1, 1]], [[2]], [[1]]), { rules }), undefined)
  })

  it('merges a log with ids that both sides shorten and extend', () => {
    const logs = ['ab', 'bc', 'bd'].map((ids) => doc(ids.split('').map((id) => ({ id }))))
    for (const rules of [{}, { '': 'list' }]) assert.equal(dataIn(merge(logs, { rules })).length, 3)
  })
})

describe('a merge succeeds', () => {
  for (const [name, form] of Object.entries(FORMS)) {
    if (form === FORMS.text) continue

    it(`for one operation on each side of ${name} with distinct elements`, () => {
      const { merged, refused, wrong } = tally(form, [[], ['a'], ['a', 'b', 'c']], (base) =>
        pairs(intentsOf(base, ['x'], 1), intentsOf(base, ['y'], 1)),
      )
      assert.deepEqual([refused, wrong], [[], []])
      assert.ok(merged > 100, `${merged} merged`)
    })
  }

  it('for appends to a queue with equal elements, also while its front is removed', () => {
    const isAppend = ({ inserted, operations }: Intent) => inserted.at(-1)!.length === operations
    const isPop = ({ changes, operations }: Intent) =>
      changes.slice(0, operations).filter((change) => change === REMOVE).length === operations
    for (const form of [FORMS.list, FORMS['array with the rule list']]) {
      const { merged, refused, wrong } = tally(form, upTo(['a', 'b'], 3), (base) => {
        const intents = intentsOf(base, ['a', 'b'], 2)
        const appends = intents.filter(isAppend)
        return [...pairs([...appends, ...intents.filter(isPop)], appends)]
      })
      assert.deepEqual([refused, wrong], [[], []])
      assert.ok(merged > 900, `${merged} merged`)
    }
  })

  it('for a long queue of equal elements', () => {
    const jobs = (count: number): Value => list(...Array<string>(count).fill('job'))
    assert.deepEqual(
      (merge([jobs(20_000), jobs(15_000), jobs(23_000)])!.value as readonly Value[]).length,
      18_000,
    )
  })

  it('for changes of different fields, and for elements that both sides create with one id', () => {
    const states = [undefined, null, 1, 2, 'x', [1, 1], { n: 1 }]
    for (const [[a, b], [newA, newB]] of allPairs(allPairs(states))) {
      const values = [
        { a, b },
        { a: newA, b },
        { a, b: newB },
      ].map(doc)
      assert.deepEqual(merge(values), doc({ a: newA, b: newB }))
    }
    const created = [[], [{ sku: 7, a: 1 }], [{ sku: 7, b: 1 }]].map((f) => doc({ id: 1, f }))
    assert.deepEqual(
      merge([undefined, ...created.slice(1)], { rules: { '/f': 'key:sku' } }),
      doc({ id: 1, f: [{ sku: 7, a: 1, b: 1 }] }),
    )
  })
})
