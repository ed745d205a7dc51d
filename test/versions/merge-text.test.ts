import assert from 'node:assert/strict'
import * as fc from 'fast-check'
import { diff3MergeRegions } from 'node-diff3'
import type { MergeResult } from '../../src/versions/merge-result.ts'
import { NEWEST_RULES, rulesOf } from '../../src/versions/evaluation-rules.ts'
import { mergeTexts } from '../../src/versions/merge-text.ts'
import { holds } from './support.ts'

/** Merges texts of one-letter lines. */
function merge(base: string, theirs: string, mine: string): string | MergeResult {
  const lines = (text: string): string => Array.from(text).join('\n')
  const result = mergeTexts(lines(base), lines(theirs), lines(mine))
  const merged = result.kind === 'merged' && result.value?.type === 'string'
  return merged ? result.value.value.replaceAll('\n', '') : result
}

function overlap(start: number, end: number): MergeResult {
  return { kind: 'rejected', reason: 'OVERLAPPING_EDITS', detail: { kind: 'overlap', start, end } }
}

describe('the merge of texts', () => {
  const cases: [string, string, string, string, string][] = [
    ['takes changes of different lines from both sides', 'abcde', 'xbcde', 'abcdy', 'xbcdy'],
    ['takes insertions at different places', 'abc', 'xabc', 'abcy', 'xabcy'],
    ['takes deletions of different lines', 'abcde', 'bcde', 'abcd', 'bcd'],
    ['takes one change that both made once', 'abc', 'axc', 'axc', 'axc'],
    ['takes one insertion that both made once', 'abc', 'axbc', 'axbc', 'axbc'],
    ['takes several stretches', 'abcdefg', 'xbcyefg', 'abcdefz', 'xbcyefz'],
  ]
  for (const [rule, base, theirs, mine, expected] of cases) {
    it(rule, () => assert.equal(merge(base, theirs, mine), expected))
  }

  it('rejects different changes of one line, and reports which', () => {
    assert.deepEqual(merge('abcde', 'abxde', 'abyde'), overlap(2, 3))
  })

  it('rejects changes of adjacent lines, and different insertions at one position', () => {
    assert.deepEqual(merge('abcd', 'axcd', 'abyd'), overlap(1, 3))
    assert.deepEqual(merge('ab', 'axb', 'ayb'), overlap(1, 1))
  })

  it('keeps line ends and the end of the text as they are', () => {
    const result = mergeTexts('a\r\nb\r\nc', 'A\r\nb\r\nc', 'a\r\nb\r\nc\n')
    assert.deepEqual(result, { kind: 'merged', value: { type: 'string', value: 'A\r\nb\r\nc\n' } })
  })

  it('takes the other side if one side changed nothing', async () => {
    const text = fc.string({ unit: fc.constantFrom('a', 'b', '\n'), maxLength: 20 })
    await holds(
      fc.property(text, text, (base, changed) => {
        const expected = { kind: 'merged', value: { type: 'string', value: changed } }
        assert.deepEqual(mergeTexts(base, changed, base), expected)
        assert.deepEqual(mergeTexts(base, base, changed), expected)
      }),
      2000,
    )
  })

  it('agrees with diff3 on the whole text', async () => {
    // Lines of the base are unique, so there is one way to align the sides with it.
    const base = Array.from('ABCDEFGH')
    // Per line: leave it, change it, or (every second one) insert something before it.
    const side = (alphabet: string): fc.Arbitrary<string> => {
      const edit = fc.constantFrom('', '', '', '', '', '', ...Array.from(alphabet))
      return fc
        .array(edit, { minLength: base.length, maxLength: base.length })
        .map((edits) => base.map((line, at) => edited(line, edits[at]!, at)).join(''))
    }
    const edited = (line: string, edit: string, at: number): string =>
      edit !== '' && at % 2 === 1 ? edit : edit + line
    let [merged, rejected] = [0, 0]
    await holds(
      fc.property(side('xys'), side('uvs'), (theirs, mine) => {
        const regions = diff3MergeRegions(Array.from(theirs), base, Array.from(mine))
        const expected = regions.map((region) => {
          if (region.stable) return region.bufferContent.join('')
          const same = region.aContent.join() === region.bContent.join()
          return same ? region.aContent.join('') : undefined
        })
        const result = merge(base.join(''), theirs, mine)
        if (expected.includes(undefined)) {
          assert.ok(typeof result !== 'string')
          rejected++
        } else {
          assert.equal(result, expected.join(''))
          merged++
        }
      }),
      2000,
    )
    assert.ok(merged > 200 && rejected > 200, `${merged} merged, ${rejected} rejected`)
  })

  it('merges a text of a megabyte that was changed at both ends', () => {
    const lines = Array.from({ length: 20_000 }, (_, i) => `line ${i} `.padEnd(50, '.'))
    const theirs = ['first', ...lines.slice(1)]
    const mine = [...lines.slice(0, -1), 'last']
    const result = mergeTexts(lines.join('\n'), theirs.join('\n'), mine.join('\n'))
    const value = ['first', ...lines.slice(1, -1), 'last'].join('\n')
    assert.deepEqual(result, { kind: 'merged', value: { type: 'string', value } })
  })

  it('gives up on texts that would exceed the work budget in the library', () => {
    const blank = '\n'.repeat(3000)
    const text = (mark: string): string => `${mark}${blank.replaceAll('\n', `\n${mark}\n`)}`
    const result = mergeTexts(blank, text('x'), text('y'))
    assert.ok(result.kind === 'rejected' && result.reason === 'WORK_BOUND')
  })

  it('handles lines that equal the names of Object properties', () => {
    const base = '__proto__\nconstructor\ntoString'
    const result = mergeTexts(base, `x\n${base}`, base.replace('constructor', 'valueOf'))
    const value = 'x\n__proto__\nvalueOf\ntoString'
    assert.deepEqual(result, { kind: 'merged', value: { type: 'string', value } })
  })
})

describe('the merge of texts with moved lines', () => {
  const text = (letters: string): string => Array.from(letters).join('\n')
  const kindOf = (base: string, theirs: string, mine: string, checksMoves = true): string =>
    mergeTexts(text(base), text(theirs), text(mine), checksMoves ? NEWEST_RULES : rulesOf(1)).kind

  it('rejects a moved line that the other side moved or removed, except in old log entries', () => {
    assert.equal(kindOf('abcde', 'bcade', 'bcdea'), 'rejected')
    assert.equal(kindOf('abcde', 'bcde', 'bcdea'), 'rejected')
    assert.equal(kindOf('abcde', 'bcade', 'bcdea', false), 'merged')
  })

  it('does not take blank or repeated lines for moved ones', () => {
    assert.equal(kindOf(' bcde', 'bc de', 'bcde '), 'merged')
    assert.equal(kindOf('}bcde}', 'bcde}', 'bcd}e}'), 'merged')
  })
})
