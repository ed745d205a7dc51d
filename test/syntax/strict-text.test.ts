import assert from 'node:assert/strict'
import { isUtf8 } from 'node:buffer'
import * as fc from 'fast-check'
import { decodeText } from '../../src/base/text-encoding.ts'
import { parseScript } from '../../src/cli/kvctl/keys/txn-parser.ts'
import { checkArguments } from '../../src/syntax/strict-text.ts'
import { ENCODINGS } from '../text-variants.ts'

describe('input text', () => {
  it('is decoded exactly, or rejected with its name', async () => {
    const text = fc.string({ unit: 'binary' }).map((part) => Buffer.from(part))
    await fc.assert(
      fc.property(text, fc.uint8Array({ maxLength: 4 }), (before, after) => {
        const bytes = Buffer.concat([before, after])
        const decode = () => decodeText(bytes, 'me.jpg', { ignoreBOM: true })
        if (isUtf8(bytes)) assert.deepEqual(Buffer.from(decode()), bytes)
        else assert.throws(decode, { code: 'INVALID_ARGUMENT', message: /^me.jpg is not UTF-8/ })
      }),
    )
  })

  it('is never taken for UTF-16', () => {
    assert.equal(decodeText(Buffer.of(0x61, 0, 0x62, 0), 'it'), 'a\0b\0')
    assert.throws(() => decodeText(Buffer.from('\ufeffab', 'utf16le'), 'it'), /iconv -f utf-16/)
    assert.throws(() => decodeText(Buffer.from('grün', 'latin1'), 'it'), /iconv -f windows-1252/)
  })

  it('gives the same script with any mark and line ends', () => {
    const script = 'put grün voilà\nget b\n'
    for (const encode of Object.values(ENCODINGS))
      assert.deepEqual(parseScript(decodeText(encode(script), 'it')), parseScript(script))
  })

  it('is rejected in an argument whose bytes Node.js has replaced', () => {
    const damaged = Buffer.from('a\xff', 'latin1').toString()
    assert.throws(() => checkArguments(['get', damaged]), { exitCode: 2, message: /\\xHH/ })
    checkArguments(['get', 'grün'])
  })
})
