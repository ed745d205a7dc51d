import assert from 'node:assert/strict'
import * as fc from 'fast-check'
import { jsonOfKey } from '../../src/syntax/exact-json.ts'
import { CliError } from '../../src/base/exit.ts'
import { parseLoadLine } from '../../src/load/json-records.ts'
import { dumpRow } from '../../src/cli/kvctl/keys/scan-command.ts'
import {
  displayValue,
  jsonOfValue,
  parseElement,
  parseValue,
  plainValue,
  rawValue,
  valueOfJson,
} from '../../src/syntax/values.ts'
import { documentOf, json, stringifyExactly } from '../../src/client/wire/documents.ts'
import { typedValue, untypedValue, type AnyValue } from '../../src/client/wire/values.ts'
import type { KeyedEntry } from '../../src/client/index.ts'
import { keyOfBytes, keyText } from '../../src/base/ids.ts'
import { formatBytes, formatSeconds, parseDuration } from '../../src/syntax/units.ts'

const scalar = fc.oneof(
  fc.string({ unit: 'grapheme' }),
  fc.bigInt({ min: -(2n ** 63n), max: 2n ** 63n - 1n }),
  fc.uint8Array(),
)
/** Includes the names of the notation and of `Object.prototype`. */
const name = fc.constantFrom(
  'a',
  'é',
  '',
  'json',
  'int',
  'bytes',
  '__proto__',
  'constructor',
  'toJSON',
)
const { data } = fc.letrec((tie) => ({
  data: fc.oneof(
    { maxDepth: 3 },
    fc.constantFrom(null, true, '5', '\\ud8001', 2 ** 53, 2n ** 53n + 1n),
    fc.string({ unit: 'grapheme' }),
    fc.double({ noNaN: true, noDefaultInfinity: true }),
    fc.bigInt({ min: -(2n ** 63n), max: 2n ** 63n - 1n }),
    fc.array(tie('data'), { maxLength: 3 }),
    fc.array(fc.tuple(name, tie('data')), { maxLength: 3 }).map(Object.fromEntries),
  ),
}))
/** In the form in which a read returns it. */
const document = data.map((root) => untypedValue(typedValue(json(root))))
const anyValue: fc.Arbitrary<AnyValue> = fc.oneof(scalar, fc.array(scalar), document)

describe('kvctl: values', () => {
  it('are text unless a flag says otherwise', () => {
    assert.equal(parseValue('42', {}), '42')
    assert.equal(parseValue('42', { int: true }), 42n)
    assert.equal(parseValue('-9223372036854775808', { int: true }), -(2n ** 63n))
    assert.deepEqual(parseValue('AAE=', { bytes: true }), Uint8Array.of(0, 1))
    assert.deepEqual(parseValue('["a",1,{"bytes":"AAE="}]', { json: true }), [
      'a',
      1n,
      Uint8Array.of(0, 1),
    ])
    assert.equal(parseValue('9223372036854775807', { json: true }), 2n ** 63n - 1n)
    assert.equal(parseValue('"9223372036854775807"', { json: true }), '9223372036854775807')
  })

  it('that do not match their flag are usage errors', () => {
    const usage = (error: unknown): boolean => error instanceof CliError && error.exitCode === 2
    assert.throws(() => parseValue('x', { int: true }), usage)
    assert.throws(() => parseValue('9223372036854775808', { int: true }), usage)
    assert.throws(() => parseValue('1.5', { int: true }), usage)
    assert.throws(() => parseValue('not base64!', { bytes: true }), usage)
    assert.throws(() => parseValue('{', { json: true }), usage)
    assert.throws(() => parseValue('word', { document: true }), usage)
    assert.throws(() => parseValue('1', { json: true, document: true }), usage)
    assert.throws(() => parseElement('{"a":1}', { json: true }), usage)
    assert.throws(() => parseValue('1', { int: true, json: true }), usage)
    assert.throws(() => parseElement('[1]', { json: true }), usage)
  })

  it('are documents with --json if they are no other type, and always with --document', () => {
    const texts = ['1.5', 'null', 'true', '{}', '{"a":1}', '[["x"]]', '[1,2.5]', '{"int":5}']
    for (const text of [...texts, '{"bytes":"AAE=","int":"5"}', '{"a":1,"json":2}']) {
      assert.deepEqual(parseValue(` ${text}\n`, { json: true }), documentOf(text), text)
    }
    for (const text of [...texts, '5', '"x"', '[]', '["a"]', '{"int":"5"}', '{"json":1}']) {
      assert.deepEqual(parseValue(text, { document: true }), documentOf(text), text)
      assert.deepEqual(parseValue(`{"json": ${text}}`, { json: true }), documentOf(text), text)
    }
  })

  it('are rejected with the path if they are invalid documents', () => {
    for (const [text, message] of [
      ['{"a":{"b":1,"b":2}}', /"\/a\/b": the name occurs twice/],
      ['{"a":[9223372036854775809]}', /"\/a\/0": .*64 bits/],
      ['{"a":"\\ud800"}', /"\/a": .*lone surrogate/],
      ['{"a":1e999}', /"\/a": .*too large/],
      [`${'['.repeat(65)}${']'.repeat(65)}`, /"\/0\/0.*more than 64 levels/],
    ] as const) {
      assert.throws(() => parseValue(text, { json: true }), message)
      assert.throws(() => parseValue(text, { document: true }), message)
    }
  })

  it('are rejected unless they are strictly valid base64', () => {
    for (const text of ['-_8=', '-_8', '+/8=', '']) {
      assert.deepEqual(
        parseValue(text, { bytes: true }),
        Uint8Array.from(Buffer.from(text, 'base64')),
      )
    }
    // A single leftover character, spare bits, wrong padding, spaces, and invalid characters.
    for (const text of ['A', 'AAEC=', 'AB==', 'AAE==', 'AA=', 'AAEC\n', 'AA EC', 'héllo', '====']) {
      assert.throws(() => parseValue(text, { bytes: true }), /is not base64/, text)
      const json = JSON.stringify({ bytes: text })
      assert.throws(() => parseValue(json, { json: true }), /is not base64/, text)
    }
  })

  it('are integers only if they are written as exact integers', () => {
    for (const text of ['', ' 5', '5\n', '1e3', '0x10', '1_000', '٣', '5.0', '--5']) {
      assert.throws(() => parseValue(text, { int: true }), /is not an integer/, text)
    }
    for (const text of ['1e3', '5.0', '0.99999999999999999999', '9007199254740991.4', '1e-400']) {
      assert.deepEqual(parseValue(text, { json: true }), json(Number(text)))
    }
    assert.equal(parseValue('-0', { int: true }), 0n)
    assert.equal(parseValue('-0', { json: true }), 0n)
    assert.throws(() => parseValue('9223372036854775808', { json: true }), /64-bit/)
    assert.throws(() => parseValue('01234567890123456789', { json: true }), /--json/)
  })

  it('have raw bytes, except for lists', () => {
    const bytes = Uint8Array.of(0, 255, 10)
    assert.equal(rawValue(bytes), bytes)
    assert.deepEqual(rawValue('é\n'), Buffer.from('é\n'))
    assert.deepEqual(rawValue(-5n), Buffer.from('-5'))
    assert.throws(() => rawValue(['a']), /-o json/)
  })

  it('keep every bit through JSON', async () => {
    await fc.assert(
      fc.property(anyValue, (value) => {
        const text = stringifyExactly(jsonOfValue(value), 2)
        assert.deepEqual(valueOfJson(text), value)
      }),
    )
  })

  it('that are documents stay documents if they look like another type', () => {
    for (const text of ['"a"', '5', '["a"]', '{"int":"5"}', '{"json":1}']) {
      const exported = stringifyExactly(jsonOfValue(documentOf(text)))
      assert.deepEqual(valueOfJson(exported), documentOf(text), text)
    }
  })

  it('that are documents are read back from their plain form', async () => {
    await fc.assert(
      fc.property(document, (value) => {
        assert.deepEqual(parseValue(plainValue(value), { document: true }), value)
      }),
    )
  })

  it('are printed plainly for scripts and with their types for display', () => {
    assert.equal(plainValue('hello'), 'hello')
    assert.equal(plainValue(5n), '5')
    assert.equal(plainValue(['a', 1n]), 'a\n1')
    assert.equal(plainValue(Uint8Array.of(0, 1)), 'AAE=')
    assert.equal(displayValue('5'), '"5"')
    assert.equal(displayValue(5n), '5')
    assert.equal(displayValue(Uint8Array.of(0, 1)), 'bytes(AAE=)')
    assert.equal(displayValue(['a', 1n]), '["a",1]')
    assert.equal(displayValue(json(['a', 1])), 'json(["a",1])')
    assert.equal(
      displayValue({ id: 2n ** 60n, text: '\x9b' }),
      '{"id":1152921504606846976,"text":"\\u009b"}',
    )
  })

  it('have durations and sizes in common units', () => {
    assert.equal(parseDuration('500ms'), 500)
    assert.equal(parseDuration('10s'), 10_000)
    assert.equal(parseDuration('1.5m'), 90_000)
    assert.equal(parseDuration('2h'), 7_200_000)
    assert.equal(parseDuration('7d'), 604_800_000)
    assert.equal(parseDuration('3'), 3000)
    assert.throws(() => parseDuration('soon'), /not a duration/)
    assert.equal(formatBytes(512), '512 B')
    assert.equal(formatBytes(1_500_000), '1.4 MiB')
    assert.equal(formatSeconds(0), '0s')
    assert.equal(formatSeconds(3661), '1h 1m')
    assert.equal(formatSeconds(90_061), '1d 1h')
  })
})

describe('kvctl load: lines', () => {
  it('read back exactly what scan -o json wrote', async () => {
    await fc.assert(
      fc.property(
        fc.uint8Array({ minLength: 1, maxLength: 20 }),
        anyValue,
        fc.constantFrom(0, 1_795_396_875_064_000),
        (keyBytes, value, expiry) => {
          const key = keyText(keyOfBytes(keyBytes))
          const context = new Uint8Array(0)
          const row = { key, keyBytes, value, expiry, context, timestamp: 1, author: '' }
          const line = stringifyExactly(dumpRow(row as KeyedEntry, false))
          const parsed = parseLoadLine(line)!
          const back = typeof parsed.key === 'string' ? Buffer.from(parsed.key) : parsed.key
          assert.deepEqual(Uint8Array.from(back), keyBytes)
          assert.deepEqual(parsed.value, value)
          assert.equal(parsed.expiry, expiry)
        },
      ),
    )
  })

  it('that are blank are skipped', () => {
    assert.equal(parseLoadLine('  '), undefined)
  })

  it('that are invalid are rejected with the reason', () => {
    assert.throws(() => parseLoadLine('{'), /not JSON/)
    assert.throws(() => parseLoadLine('[1]'), /not a JSON object/)
    assert.throws(() => parseLoadLine('{"value":1}'), /"key" is missing/)
    assert.throws(() => parseLoadLine('{"key":"a"}'), /"value" is missing/)
    assert.throws(() => parseLoadLine('{"key":null,"value":1}'), /"key" must be/)
    assert.throws(() => parseLoadLine('{"key":"a","value":{"int":"1.5"}}'), /not an integer/)
    assert.throws(() => parseLoadLine('{"key":"a","value":1,"expiry":"x"}'), /"expiry"/)
  })

  it('show keys as text where they are text', () => {
    assert.equal(jsonOfKey(Buffer.from('grün')), 'grün')
    assert.deepEqual(jsonOfKey(Uint8Array.of(0xff)), { bytes: '/w==' })
  })
})
