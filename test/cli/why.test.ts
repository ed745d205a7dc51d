/** What `kvctl why` and the SDK say about conflicts that they know only in part. */
import assert from 'node:assert/strict'
import { printHistory } from '../../src/cli/kvctl/keys/why-command.ts'
import { Output, type Format } from '../../src/cli/kvctl/output/output.ts'
import { decodeUsableRules } from '../../src/client/api/options/document-options.ts'
import { decodeLogged } from '../../src/client/wire/conflicts.ts'
import type { wire } from '../../src/net/wire/protobuf.ts'

const side = (timestamp: number) => ({ timestamp, clock: { counters: { '@1': timestamp } } })
const listOf = (...texts: string[]) => ({ list: { elements: texts.map((string) => ({ string })) } })

function why(
  conflict: wire.Conflict.$Properties,
  logged: wire.LoggedConflict.$Properties = {},
  format: Format = 'table',
): string {
  const defaults = { key: Buffer.from('k'), relation: 'STALE', theirs: side(2), mine: side(3) }
  const conflicts = [decodeLogged({ at: 3, conflict: { ...defaults, ...conflict }, ...logged })]
  let text = ''
  const output = new Output(format, false, (piece) => (text += String(piece)))
  printHistory(output, 'k', { conflicts, since: 1 })
  return text
}

describe('kvctl why', () => {
  it('lists the changes of a merged list only if it has the base and the result in full', () => {
    const shown = (isBaseCut: boolean, isResultCut: boolean): string => {
      const of = (at: number, value: object, truncated: boolean) => {
        return { ...side(at), truncated, [truncated ? 'preview' : 'value']: value }
      }
      const base = of(1, listOf('a', 'b'), isBaseCut)
      return why({ reason: 'RESOLVED', base }, { merged: of(3, listOf('z', 'a'), isResultCut) })
    }
    assert.match(shown(false, false), /- "b"/)
    for (const text of [shown(true, true), shown(false, true), shown(true, false)])
      assert.doesNotMatch(text, /[-+] "/)
  })

  it('never calls an expired side deleted', () => {
    const mine = { ...side(3), value: { string: 'x' } }
    const conflict = { reason: 'INCOMPATIBLE', theirs: { ...side(2), expiredAt: 3 }, mine }
    assert.doesNotMatch(why(conflict), /deleted/)
    const { deleted, expiredAt } = JSON.parse(why(conflict, {}, 'json')).conflicts[0].theirs
    assert.deepEqual([deleted, expiredAt], [false, 3])
  })

  it('shows a conflict whose relation, reason or cause it does not know', () => {
    for (const conflict of [
      { reason: 'NEWER' },
      { reason: 'NEWER', relation: 'NEWER' },
      { reason: 'UNKNOWN_CONTEXT', cause: 'NEWER' },
    ]) {
      const text = why(conflict)
      assert.match(text, new RegExp(`reason +${conflict.reason}: [^]*What you can do:\\n  - Read`))
      assert.doesNotMatch(text, /undefined/)
    }
  })

  it('suggests the rule position for assignments to different elements without ids', () => {
    const suggests = (base: string, theirs: string, mine: string): boolean => {
      const fields = [{ path: '/hours', base, theirs, mine }]
      return why({ reason: 'OVERLAPPING_EDITS', fields, fieldCount: 1 }).includes('/hours=position')
    }
    assert.equal(suggests('[0,0,0]', '[8,8,0]', '[0,0,6]'), true)
    assert.equal(suggests('[0,0,0]', '[8,8,0]', '[0,6,0]'), false)
    assert.equal(suggests('[0,0]', '[8,0]', '[0,0,6]'), false)
    assert.equal(suggests('[{"id":1},0]', '[{"id":2},0]', '[{"id":1},6]'), false)
  })
})

describe('a stored rule that the SDK does not know', () => {
  it('makes two changes of its field a conflict', () => {
    const rules = ['newer', 'key:sku', 'position'].map((rule, at) => ({ path: `/${at}`, rule }))
    assert.deepEqual(Object.values(decodeUsableRules(rules)), ['atomic', 'key:sku', 'position'])
  })
})
