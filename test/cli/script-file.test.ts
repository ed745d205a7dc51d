import assert from 'node:assert/strict'
import { textOfFile } from '../../src/syntax/strict-text.ts'
import { parseScript } from '../../src/cli/kvctl/keys/txn-parser.ts'
import { ENCODINGS } from '../text-variants.ts'

const SCRIPT = 'put grün voilà\nget b\n'

describe('kvctl txn --file', () => {
  for (const [name, encode] of Object.entries(ENCODINGS)) {
    it(`reads a script in ${name}`, () => {
      assert.deepEqual(parseScript(textOfFile(encode(SCRIPT), 'it', '')), parseScript(SCRIPT))
    })
  }

  it('rejects bytes that are invalid in the encoding', () => {
    assert.throws(() => textOfFile(Buffer.from(SCRIPT, 'latin1'), 'it', ''), /not UTF-8/)
    assert.throws(() => textOfFile(Buffer.from('a\ud800', 'utf16le'), 'it', ''), /UTF-16LE/)
  })
})
