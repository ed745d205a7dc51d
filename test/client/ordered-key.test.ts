import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import * as fc from 'fast-check'
import { keyOfText } from '../../src/base/ids.ts'
import { determinesPartition, partitionOf } from '../../src/model/token.ts'
import { decodeOrderedKey, orderedKey } from '../../src/client/index.ts'

const aText = fc.oneof(
  fc.string({ unit: fc.constantFrom(...Array.from('\0 !#$%az{|}~é😀\uffff')), maxLength: 4 }),
  fc.string({ unit: 'binary', maxLength: 4 }),
)
const anInteger = fc.oneof(
  fc.bigInt({ min: -120n, max: 120n }),
  fc.bigInt({ min: 1n - 10n ** 26n, max: 10n ** 26n - 1n }),
)
const aDate = fc.date({
  min: new Date('0000-01-01T00:00:00Z'),
  max: new Date('9999-12-31T23:59:59Z'),
  noInvalidDate: true,
})
const bytesOrder = (a: string, b: string) => Buffer.compare(Buffer.from(a), Buffer.from(b))

describe('orderedKey', () => {
  it('sorts by its parts', async () => {
    const aTuple = fc.tuple(aText, anInteger, aDate)
    await fc.assert(
      fc.property(aTuple, aTuple, fc.nat(2), (a, other, shared) => {
        const b = other.map((part, at) => (at < shared ? a[at]! : part)) as typeof a
        const expected =
          bytesOrder(a[0], b[0]) || Math.sign(Number(a[1] - b[1])) || Math.sign(+a[2] - +b[2])
        assert.equal(bytesOrder(orderedKey(...a), orderedKey(...b)), expected)
      }),
      { numRuns: 1000 },
    )
  })

  it('is a prefix only of the keys that extend its parts, and text never becomes a tag', async () => {
    await fc.assert(
      fc.property(aText, aText, aText, (a, b, rest) => {
        assert.equal(orderedKey(b, rest).startsWith(orderedKey(a)), a === b)
        assert(!determinesPartition(keyOfText(orderedKey(a, b)), { kind: 'key' }))
      }),
      { numRuns: 1000 },
    )
  })

  it('puts the keys with one tag into one partition', () => {
    const partition = (key: string) => partitionOf(keyOfText(key), { kind: 'key' })
    const keys = [orderedKey('cart', { tag: 'a}b' }), orderedKey('{x}', { tag: 'a}b' }, 1)]
    assert.equal(partition(keys[0]!), partition(keys[1]!))
    assert.notEqual(partition(keys[0]!), partition(orderedKey('cart', { tag: 'a}c' })))
  })

  it('keeps its encoding, which is stored', () => {
    assert.equal(
      orderedKey('a b{', { tag: 7 }, new Date(0), 42, -42n, 0),
      'a$20b|7b#{a7}#1970-01-01T00:00:00.000Z#b42#Y57#a0#',
    )
  })

  it('rejects what it cannot order', () => {
    const bad = [1.5, NaN, 2 ** 53, 10n ** 26n, new Date(NaN), new Date(-1e14), '\ud800', null, {}]
    for (const part of [...bad, undefined, true, { tag: '' }])
      assert.throws(() => orderedKey('a', part as never), {
        code: 'KEY_INVALID',
        message: /part 2/,
      })
    assert.throws(() => orderedKey(), { code: 'KEY_INVALID' })
  })

  it('advises hex for ill-formed text, since it takes no bytes', () => {
    assert.throws(() => orderedKey('x', '\ud800'), /lone surrogate.*; encode binary data as hex/)
  })
})

describe('decodeOrderedKey', () => {
  it('returns the parts of a key', async () => {
    const aTag = fc.record({ tag: aText.filter((text) => text !== '') }, { noNullPrototype: true })
    const types = ['string', 'bigint', 'date', { tag: 'string' }, 'number'] as const
    const aNumber = fc.maxSafeInteger()
    await fc.assert(
      fc.property(fc.tuple(aText, anInteger, aDate, aTag, aNumber), (parts) => {
        assert.deepEqual(decodeOrderedKey(orderedKey(...parts), types), parts)
      }),
      { numRuns: 1000, seed: 1 },
    )
  })

  it('rejects every key that orderedKey does not produce from these types', () => {
    const bad = {
      string: ['', 'a', 'a#b#', 'a b#', '$#', '$41#', '$7b#', '|7B#', '{a}#', '\ud800#'],
      number: ['#', '42#', 'a42#', 'b07#', 'Z9#', 'a-#', 'p9007199254740992#', 'a1 #', 'c0x1#'],
      date: ['1970-01-01#', '1970-02-30T00:00:00.000Z#', '+010000-01-01T00:00:00.000Z#', 'a#'],
    }
    const refused = { code: 'KEY_INVALID' }
    for (const type of ['string', 'number', 'date'] as const) {
      for (const key of bad[type]) assert.throws(() => decodeOrderedKey(key, [type]), refused, key)
    }
    for (const key of ['{}#', 'abc#', '{a#'])
      assert.throws(() => decodeOrderedKey(key, [{ tag: 'string' }]), refused)
    assert.throws(() => decodeOrderedKey(1 as never, ['string']), refused)
    for (const types of [undefined, [], ['text'], [null], [{ tag: 'date' }], ['toString']])
      assert.throws(() => decodeOrderedKey('a#', types as never), { code: 'INVALID_ARGUMENT' })
  })

  it('agrees with the examples of the reference', () => {
    const page = readFileSync('docs/reference/ordered-keys.md', 'utf8').replaceAll('\\|', '|')
    const rows = [...page.matchAll(/^\| (string|integer|date) +\| `(.*?)` +\| `(.*?)` +\|$/gm)]
    assert(rows.length >= 10)
    for (const [, type, shown, key] of rows) {
      if (type === 'string') assert.deepEqual(decodeOrderedKey(key!, [type]), [JSON.parse(shown!)])
      else assert.equal(orderedKey(type === 'date' ? new Date(shown!) : BigInt(shown!)), key)
    }
  })
})
