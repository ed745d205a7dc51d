import assert from 'node:assert/strict'
import { isUtf8 } from 'node:buffer'
import fc from 'fast-check'
import { CliError } from '../../src/base/exit.ts'
import { checkArguments, textOfBytes } from '../../src/syntax/strict-text.ts'

const usage = (pattern: RegExp) => (error: unknown) =>
  error instanceof CliError && error.exitCode === 2 && pattern.test(error.message)

describe('kvctl: input text', () => {
  it('is decoded exactly, or rejected with the first invalid byte', () => {
    const text = fc.string({ unit: 'binary' }).map((part) => Buffer.from(part))
    fc.assert(
      fc.property(text, fc.uint8Array({ maxLength: 4 }), (before, after) => {
        const bytes = Buffer.concat([before, after])
        if (isUtf8(bytes)) {
          assert.deepEqual(Buffer.from(textOfBytes(bytes, 'it', '')), bytes)
          return
        }
        assert.throws(
          () => textOfBytes(bytes, 'it', ''),
          (error: Error) => {
            const position = Number(/at position (\d+)/.exec(error.message)![1])
            return position >= before.length && isUtf8(bytes.subarray(0, position))
          },
        )
      }),
    )
  })

  it('keeps a byte order mark, and distinguishes a genuine U+FFFD from an invalid byte', () => {
    assert.equal(textOfBytes(Buffer.from('\ufeffa\ufffd'), 'it', ''), '\ufeffa\ufffd')
    assert.throws(
      () => textOfBytes(Buffer.from('a\ufffd\xff', 'latin1'), 'me.jpg', 'add --bytes'),
      usage(/^me.jpg is not UTF-8 text \(byte 0xfd at position 1\); add --bytes$/),
    )
  })

  it('is rejected in an argument whose bytes Node.js has replaced', () => {
    const given = Buffer.from('node\0kvctl\0get\0a\xff\0', 'latin1')
    const args = given.toString('utf8').split('\0').slice(0, -1)
    assert.throws(() => checkArguments(args, () => given), usage(/0xff at position 1.*\\xHH/))
    checkArguments(['get', 'a\ufffd'], () => Buffer.from('get\0a\ufffd\0'))
  })
})
