import assert from 'node:assert/strict'
import { Output } from '../../src/cli/kvctl/output/output.ts'

function printed(isTerminal: boolean, rows: string[]): string {
  const listing = { rows, columns: [], data: String, name: String, empty: '' }
  return new Output('name', isTerminal, () => undefined).rendered((output) => output.list(listing))
}

describe('the output format name', () => {
  it('escapes control characters on a terminal', () => {
    assert.equal(printed(true, ['é\x1b[2J', 'a\nb', '\x9b']), 'é\\x1b[2J\na\\x0ab\n\\xc2\\x9b\n')
  })

  it('gives a pipe each name as it is, but on one line', () => {
    assert.equal(printed(false, ['a\tb', 'a\nb']), 'a\tb\na\\x0ab\n')
  })
})
