/** The table of docs/guide/documents.md "How documents merge", row by row, and the merge rules. */
import assert from 'node:assert/strict'
import { isCanonical } from '../../../src/versions/json/canonicalize.ts'
import { parseRules } from '../../../src/versions/json/rules.ts'
import { INT_MAX } from '../../../src/versions/value.ts'
import { dataIn, doc, merge, type MergeOptions } from './support.ts'

const CONFLICT = Symbol('conflict')
const _ = undefined
type Row = [title: string, base: unknown, theirs: unknown, mine: unknown, expected: unknown]

function fieldsOf(result: ReturnType<typeof merge>) {
  assert(result.kind !== 'merged' && result.detail?.kind === 'fields', JSON.stringify(result))
  return { ...result.detail, reason: result.reason }
}

/** Each row has the values of one member, and must hold with the sides and their dots swapped. */
function table(rows: Row[], options: MergeOptions = {}): void {
  for (const [title, base, theirs, mine, expected] of rows) {
    it(title, () => {
      const [b, t, m] = [{ f: base }, { f: theirs, t: 1 }, { f: mine, m: 1 }]
      const results = [merge(b, t, m, options), merge(b, m, t, { ...options, mineIsHigher: false })]
      for (const result of results) {
        if (expected === CONFLICT) assert.equal(fieldsOf(result).reason, 'OVERLAPPING_EDITS')
        else assert.deepEqual(result, { kind: 'merged', value: doc({ f: expected, t: 1, m: 1 }) })
      }
    })
  }
}

const ruled = (rule: string, rows: Row[]) =>
  describe(`under the rule ${rule}`, () => table(rows, { rules: { '/f': rule } }))
const item = (id: unknown, qty = 1) => ({ id, qty })

describe('a merge with a rule for the elements of an array', () => {
  const tea = (qty: number) => ({ sku: 'tea', qty })
  table(
    [
      ['rejects the same change of an element without id', [tea(10)], [tea(9)], [tea(9)], CONFLICT],
      ['rejects the same change of a bare number', [10, 5], [9, 5], [9, 5], CONFLICT],
      [
        'counts both changes of an element with id',
        [item(1, 10)],
        [item(1, 9)],
        [item(1, 9)],
        [item(1, 8)],
      ],
    ],
    { rules: { '/f/*/qty': 'counter', '/f/*/0': 'counter' } },
  )
})

describe('a merge of documents', () => {
  table([
    ['takes a change of one side', 1, 1, 2, 2],
    ['takes an addition of one side', _, _, null, null],
    ['takes a removal of one side', null, null, _, _],
    ['removes what both removed', 1, _, _, _],
    ['rejects a removal against a change', 1, _, 2, CONFLICT],
    ['tells null from absent', 1, _, null, CONFLICT],
    ['merges objects by member', { a: 1, b: 1 }, { a: 2, b: 1 }, { a: 1, c: 1 }, { a: 2, c: 1 }],
    ['merges two new objects', _, { a: 1, id: 1 }, { b: 1, id: 1 }, { a: 1, b: 1, id: 1 }],
    ['rejects two objects that replace another type', null, { a: 1 }, { b: 1 }, CONFLICT],
    ['rejects three numbers even if the sides are equal', 10, 9, 9, CONFLICT],
    ['takes equal sides', 'a', 'b', 'b', 'b'],
    ['rejects equal numbers that replace another type', null, 9, 9, CONFLICT],
    ['rejects different strings', 'a\nb\nc', 'A\nb\nc', 'a\nb\nC', CONFLICT],
    ['rejects different types', {}, [], { a: 1 }, CONFLICT],
  ])

  describe('under the policy text', () => {
    const rows: Row[] = [
      ['merges strings by line', 'ä\nb\n"', 'Ä\nb\n"', 'ä\nb\n\\', 'Ä\nb\n\\'],
      ['rejects changes of one line', 'a\nb', 'x\nb', 'y\nb', CONFLICT],
      ['rejects two new strings', _, 'a', 'b', CONFLICT],
    ]
    table(rows, { text: true })
  })

  describe('of arrays', () => {
    const [a, b, c, d] = [item('a'), item(2), item('c'), item('d')]
    table([
      [
        'puts the insertion of the higher dot first',
        ['a'],
        ['a', 't'],
        ['a', 'm'],
        ['a', 'm', 't'],
      ],
      ['merges two new arrays', _, ['t'], ['m'], ['m', 't']],
      ['rejects what both added, which may be two events', ['a'], ['x', 'a'], ['a', 'x'], CONFLICT],
      [
        'keeps one copy of an id that both added',
        ['a'],
        [{ id: 1 }, 'a'],
        ['a', { id: 1 }],
        [{ id: 1 }, 'a'],
      ],
      [
        'merges elements by id',
        [a, b],
        [item('a', 2), b],
        [a, item(2, 3)],
        [item('a', 2), item(2, 3)],
      ],
      [
        'follows an element that one side moved',
        [a, b, c],
        [b, c, a],
        [item('a', 5), b, c],
        [b, c, item('a', 5)],
      ],
      [
        'merges the members of an id that both added',
        [],
        [{ id: 1, x: 1 }],
        [{ id: 1, y: 1 }],
        [{ id: 1, x: 1, y: 1 }],
      ],
      ['tells the id 1 from the id "1"', [], [item(1)], [item('1')], [item('1'), item(1)]],
      ['rejects the removal of a changed element', [a, b], [b], [item('a', 2), b], CONFLICT],
      ['rejects two moves of one element', [a, b, c, d], [b, c, a, d], [b, c, d, a], CONFLICT],
      ['rejects a move against a removal', [a, b, c], [b, c, a], [b, c], CONFLICT],
      [
        'rejects two changes of an element without an id',
        [{ n: 1 }],
        [{ n: 2 }],
        [{ n: 1, m: 1 }],
        CONFLICT,
      ],
      ['rejects coordinates', [1, 2], [5, 2], [1, 7], CONFLICT],
      ['rejects repeated elements', ['a', 'a'], ['a', 'a', 't'], ['m', 'a', 'a'], CONFLICT],
      ['rejects repeated ids', [a], [a, item('a', 2)], [a, b], CONFLICT],
      ['rejects a repeated new id', [a], [a, b, item(2, 2)], [c, a], CONFLICT],
      ['rejects equal sides that are not mergeable', [1], [1, 2], [1, 2], CONFLICT],
      ['takes two sides that have emptied it', [1, 1], [], [], []],
    ])
  })

  ruled('counter', [
    ['adds both changes', 10, 9, 9, 8],
    ['starts from 0', _, 2, 3, 5],
    ['is exact beyond 2^53', 0, 2n ** 62n, 1, 2n ** 62n + 1n],
    ['rejects a fraction', 1, 1.5, 2, CONFLICT],
    ['rejects a base of another type', null, 1, 2, CONFLICT],
    ['rejects a removal', 1, _, 2, CONFLICT],
  ])
  ruled('max', [
    ['compares numbers by value', 0, 9.5, 10, 10],
    ['compares integers exactly', 0, 2n ** 62n + 1n, 2n ** 62n, 2n ** 62n + 1n],
    ['compares strings by bytes', '', '😀', '\uffff', '😀'],
    ['compares strings without their escapes', '', '\n', ' ', ' '],
    ['rejects mixed types', 0, 1, '2', CONFLICT],
  ])
  ruled('lww', [['takes the side with the higher dot', { a: 1 }, { a: 2 }, 'mine', 'mine']])
  ruled('atomic', [
    ['takes equal sides', 1, 2, 2, 2],
    [
      'rejects changes of different members',
      { a: 1, b: 1 },
      { a: 2, b: 1 },
      { a: 1, b: 2 },
      CONFLICT,
    ],
  ])
  ruled('set', [
    ['applies all additions and removals', [1, 2, 3], [3, 2, 9, 9], [10, 1, 3, 9], [10, 3, 9]],
    ['rejects another type', [], [1], {}, CONFLICT],
  ])
  ruled('list', [
    ['keeps duplicates', [1], [1, 2], [1, 2], [1, 2, 2]],
    ['rejects an overlap', [1], [2], [3], CONFLICT],
  ])
  ruled('key:sku', [
    [
      'matches elements by that member',
      [{ sku: 'a' }],
      [{ sku: 'a', x: 1 }],
      [{ sku: 'a', y: 1 }],
      [{ sku: 'a', x: 1, y: 1 }],
    ],
  ])

  it('applies the first rule that matches, with wildcards and escaped names', () => {
    const cart = (a: number, b: number) => ({ 'i/é': [item('a', a), item('b', b)] })
    const rules = { '/i~1é/1/qty': 'max', '/*/*/qty': 'counter' }
    const expected = { kind: 'merged', value: doc(cart(4, 3)) }
    assert.deepEqual(merge(cart(1, 1), cart(2, 2), cart(3, 3), { rules }), expected)
  })

  it('treats __proto__ and constructor as ordinary names', () => {
    const sides = ['{}', '{"__proto__":{"a":1}}', '{"__proto__":{"b":1},"constructor":1}']
    const [base, theirs, mine] = sides.map((text) => JSON.parse(text))
    const value = { type: 'json', value: '{"__proto__":{"a":1,"b":1},"constructor":1}' }
    assert.deepEqual(merge(base, theirs, mine), { kind: 'merged', value })
  })

  it('merges two creations only of objects or of arrays', () => {
    assert.deepEqual(merge(_, { a: 1 }, { b: 1 }), { kind: 'merged', value: doc({ a: 1, b: 1 }) })
    assert.deepEqual(merge(_, ['t'], ['m']), { kind: 'merged', value: doc(['m', 't']) })
    for (const [theirs, mine] of [
      [1, 1],
      [{}, []],
    ])
      assert.equal((merge(_, theirs, mine) as { reason: string }).reason, 'INCOMPATIBLE')
  })

  it('names each conflicting field with its three values', () => {
    const [a, b] = [item('a'), item('b')]
    const { fields } = fieldsOf(
      merge({ i: [a, b], 'ü~': 1 }, { i: [item('b', 2)] }, { i: [a, item('b', 3)], 'ü~': null }),
    )
    assert.deepEqual(fields, [
      { path: '/i/1/qty', base: doc(1), theirs: doc(2), mine: doc(3), truncated: false },
      { path: '/ü~0', base: doc(1), theirs: _, mine: doc(null), truncated: false },
    ])
  })

  it('lists 16 fields, counts all, and truncates their paths and values', () => {
    const side = (letter: string) =>
      Object.fromEntries(
        Array.from({ length: 20 }, (_, i) => [`${i}${'é'.repeat(400)}`, [[letter.repeat(300)]]]),
      )
    const { fields, count } = fieldsOf(merge({}, side('ä'), side('ö')))
    assert.deepEqual([fields.length, count], [16, 20])
    for (const { path, mine, truncated } of fields) {
      assert(truncated && isCanonical(mine!.value) && mine!.value.length <= 256)
      assert.match(dataIn(mine)[0][0], /^ö{120,}$/)
      assert.match(path, /^\/\d+é{250,255}$/)
    }
  })

  it('fails with OVERFLOW if a counter is the only problem', () => {
    const rules = { '/n': 'counter' }
    assert.equal(fieldsOf(merge({}, { n: INT_MAX }, { n: 1 }, { rules })).reason, 'OVERFLOW')
  })

  it('has one work budget for the whole document', () => {
    const words = Array.from({ length: 700 }, (_, i) => `${i}`)
    const mergeOf = (arrays: number) => {
      const side = (list: string[]) =>
        Object.fromEntries(words.slice(0, arrays).map((name) => [name, list]))
      return merge(side(words), side(words.toReversed()), side(['new', ...words]), {
        rules: { '/*': 'list' },
      }) as {
        reason?: string
      }
    }
    assert.notEqual(mergeOf(1).reason, 'WORK_BOUND')
    assert.equal(mergeOf(40).reason, 'WORK_BOUND')
  })

  it('rejects unknown rules, bad pointers and more than 32 rules', () => {
    const many = Array.from({ length: 33 }, (_, i) => [`/${i}`, 'max'] as const)
    assert.equal(parseRules(many.slice(1)).length, 32)
    const bad = [
      ['/a', 'sum'],
      ['/a', 'key'],
      ['/a', 'key:'],
      ['a', 'max'],
      ['/~2', 'max'],
      [`/${'a'.repeat(1024)}`, 'max'],
    ] as const
    for (const pairs of [many, ...bad.map((pair) => [pair])]) {
      assert.throws(() => parseRules(pairs), { code: 'INVALID_ARGUMENT' })
    }
  })
})
