import assert from 'node:assert/strict'
import { hash } from 'node:crypto'
import * as fc from 'fast-check'
import { changedFields } from '../../src/console/server/keys/changed-fields.ts'
import { diffSides, unmarkedSides } from '../../src/console/server/keys/diff.ts'
import { shownValue } from '../../src/console/server/keys/values.ts'
import { runs } from '../properties.ts'

const SIDES = ['base', 'theirs', 'mine'] as const

function rendered(base: string, theirs: string, mine: string): string[][] {
  return diffSides(base, theirs, mine).map((block) => [
    block.changedBy,
    ...SIDES.map((side) =>
      block[side].map(({ kind, text }) => (kind === 'same' ? text : `[${text}]`)).join(''),
    ),
  ])
}

describe('console diff', () => {
  it('aligns lines, and marks the words that each side changed', () => {
    assert.deepEqual(rendered('a 1\nb 2\nc 3', 'a 9\nb 2\nc 4', 'a 1\nb 2\nc 5\nd'), [
      ['theirs', 'a [1]\n', 'a [9]\n', 'a 1\n'],
      ['none', 'b 2\n', 'b 2\n', 'b 2\n'],
      ['both', 'c [3]\n', 'c [4]\n', 'c [5\nd]\n'],
    ])
  })

  it('shows every side completely and in order', async () => {
    const text = fc
      .array(fc.constantFrom('a', 'b', 'c d', '', '😀'), { maxLength: 8 })
      .map((it) => it.join('\n'))
    await fc.assert(
      fc.property(text, text, text, (base, theirs, mine) => {
        const texts = [base, theirs, mine]
        const blocks = diffSides(base, theirs, mine)
        const shown = SIDES.map((side) =>
          blocks.flatMap((block) => block[side].map((span) => span.text)).join(''),
        )
        assert.deepEqual(
          shown,
          texts.map((it) => (it === '' ? '' : `${it}\n`)),
        )
      }),
      runs(200),
    )
  })

  it('finds one changed word in a megabyte, and says how much it omits', () => {
    const half = `${'x'.repeat(999)} `.repeat(500)
    const [, , theirs] = rendered(`${half}old ${half}`, `${half}new ${half}`, '')[0]!
    assert.match(theirs!, /\[499,400 more characters\]x+ \[new\] x+\[499,402 more characters\]/)
  })

  it('shows each difference inside a long word, wherever it is', async () => {
    const filler = fc
      .tuple(fc.constantFrom('x', 'ab', '0123456789abcdef', 'é𝒳'), fc.nat(3000))
      .map(([unit, count]) => unit.repeat(count))
    const law = fc.property(fc.array(filler, { minLength: 2, maxLength: 5 }), (parts) => {
      const [base, theirs, mine] = ['Q', 'RS', ''].map((it) => parts.join(it))
      const [, ...shown] = rendered(base!, theirs!, mine!)[0]!
      const marks = (text: string, letter: string) =>
        (text.match(/\[[^\]]*\]/g) ?? []).join('').split(letter).length - 1
      assert.deepEqual(
        [marks(shown[0]!, 'Q'), marks(shown[1]!, 'R')],
        [parts.length - 1, parts.length - 1],
      )
      const [field] = changedFields({ a: base! }, { a: theirs! })!.fields
      assert.deepEqual([field!.before!.includes('Q'), field!.after!.includes('R')], [true, true])
      assert(field!.before!.isWellFormed() && field!.before!.length <= 82)
    })
    await fc.assert(law, runs(40))
  })

  it('marks a replaced part of a long word as one change, even if it is too long to compare', () => {
    const hex = (seed: string, bytes: number) =>
      hash('shake128', seed, { outputEncoding: 'hex', outputLength: bytes })
    for (const bytes of [200, 20_000]) {
      const [base, theirs] = ['Q', 'R'].map(
        (it) => `${hex('a', 999)}${it}${hex(it, bytes)}${it}${hex('b', 999)}`,
      )
      const spans = diffSides(base!, theirs!, base!)[0]!.theirs.filter(
        ({ kind }) => kind === 'changed',
      )
      assert.match(spans.map(({ text }) => text).join(''), /^R[\da-f]{400,}R$/)
    }
  })

  it('leaves nothing out of a preview, since it cannot tell where that differs', () => {
    const preview = `${'x'.repeat(2000)}Q${'x'.repeat(2000)}`
    const [block] = unmarkedSides('', preview, preview.repeat(9))
    assert.deepEqual(block!.theirs, [{ kind: 'same', text: preview }])
    assert.deepEqual(
      block!.mine.map(({ kind }) => kind),
      ['same', 'omitted'],
    )
  })

  it('bounds its output if every other line differs', () => {
    const text = (word: string) =>
      Array.from({ length: 400 }, (_, at) => `${at}\n${word}${at}`).join('\n')
    const blocks = rendered(text('a'), text('b'), text('c'))
    assert.equal(blocks.length, 61)
    assert.equal(blocks.at(-1)![1], '[the rest is not shown]')
  })

  it('escapes control characters in diffs and values', () => {
    assert.equal(rendered('', '\x1b\u202e', '')[0]![2], '[\\x1b\\xe2\\x80\\xae\n]')
    assert.deepEqual(shownValue('\0<b>', 3), {
      type: 'string',
      text: '\\x00<b',
      bytes: 4,
      isCut: true,
    })
    assert.equal(shownValue([1n, 'a\nb', Uint8Array.of(255)], 99).text, '1\n"a\\nb"\n0xff')
  })
})
