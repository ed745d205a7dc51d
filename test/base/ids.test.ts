import assert from 'node:assert/strict'
import * as fc from 'fast-check'
import type { Key } from '../../src/base/ids.ts'
import {
  keyBytes,
  keyOfBytes,
  keyOfText,
  keyOfName,
  keyString,
  keyText,
  operationKey,
  timestamp,
} from '../../src/base/ids.ts'
import { printable } from '../../src/base/printable.ts'

const anyText = fc.string({ unit: 'grapheme' })

describe('keys', () => {
  it('preserve arbitrary bytes', async () => {
    await fc.assert(
      fc.property(fc.uint8Array(), (bytes) => {
        const key = keyOfBytes(bytes)
        assert.equal(key.length, bytes.length)
        assert.deepEqual([...keyBytes(key)], [...bytes])
      }),
    )
  })

  it('created from a view contain only the bytes of the view', () => {
    const bytes = new Uint8Array([1, 2, 3, 4]).subarray(1, 3)
    assert.equal(keyOfBytes(bytes), '\x02\x03')
  })

  it('created from text contain its UTF-8 bytes', async () => {
    await fc.assert(
      fc.property(anyText, (text) => {
        assert.equal(keyOfText(text), keyOfBytes(Buffer.from(text, 'utf8')))
      }),
    )
    assert.equal(keyOfText('é'), 'Ã©')
  })

  it('compare as strings in byte order', async () => {
    await fc.assert(
      fc.property(fc.uint8Array(), fc.uint8Array(), (a, b) => {
        const left = keyOfBytes(a)
        const right = keyOfBytes(b)
        const byString = left < right ? -1 : left > right ? 1 : 0
        assert.equal(byString, Math.sign(Buffer.compare(Buffer.from(a), Buffer.from(b))))
      }),
    )
  })

  it('print as text, with \\xHH for invalid UTF-8', () => {
    assert.equal(keyText(keyOfText('Grüße 😀 C:\\temp')), 'Grüße 😀 C:\\temp')
    assert.equal(keyText('user:\xff\x00' as Key), 'user:\\xff\\x00')
    assert.equal(keyText(keyOfText('a\n\x1b[2J\u202e')), 'a\\x0a\\x1b[2J\\xe2\\x80\\xae')
    // A truncated character, an overlong encoding, and an unpaired surrogate.
    assert.equal(
      keyText('\xc3\xe0\x80\x80\xed\xa0\x80' as Key),
      '\\xc3\\xe0\\x80\\x80\\xed\\xa0\\x80',
    )
    assert.equal(keyOfName('user:\\xFF'), 'user:\xff')
  })

  it('that contain escape sequences have distinct printable names', () => {
    assert.equal(keyText(keyOfText('bin\\x64')), 'bin\\x5cx64')
    assert.equal(keyOfName('bin\\x5cx64'), 'bin\\x64')
  })

  it('round-trip through their printable names', async () => {
    const tricky = fc.constantFrom('\\', 'x', '\\x41', '\\x5c', '4', 'é', '\x1b', '\xff', '\u2028')
    const texts = fc.array(tricky).map((parts) => Buffer.from(parts.join('')))
    await fc.assert(
      fc.property(fc.oneof(fc.uint8Array(), texts), (bytes) => {
        const key = keyOfBytes(bytes)
        const name = keyText(key)
        assert.equal(keyOfName(name), key)
        assert.equal(printable(name), name)
      }),
    )
  })

  it('are returned to programs as their exact text', () => {
    assert.equal(keyString(keyOfText('bin\\x64\n')), 'bin\\x64\n')
    assert.equal(keyString('\xff' as Key), '\\xff')
  })
})

describe('operation ids', () => {
  it('are distinguished by client and sequence, not by expiry', () => {
    const id = { client: 'ab', sequence: 1, expiry: timestamp(5) }
    assert.equal(operationKey(id), operationKey({ ...id, expiry: timestamp(6) }))
    assert.notEqual(operationKey(id), operationKey({ ...id, sequence: 2 }))
    assert.notEqual(operationKey(id), operationKey({ ...id, client: 'abc' }))
  })
})
