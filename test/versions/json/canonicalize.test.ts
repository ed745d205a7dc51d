import assert from 'node:assert/strict'
import * as fc from 'fast-check'
import { RingKvError } from '../../../src/base/errors.ts'
import { SeededRandom } from '../../../src/base/random.ts'
import { isCanonicalWithin } from '../../../src/versions/json/canonical-check.ts'
import { isCanonical, parseJson } from '../../../src/versions/json/canonicalize.ts'
import { fromUtf8, toUtf8 } from '../../../src/versions/json/text.ts'
import { truncateJson } from '../../../src/versions/json/truncate.ts'
import { holds, runs } from '../../properties.ts'
import { arbitraryDocument } from './support.ts'

const canonical = (text: string) => fromUtf8(parseJson(text).value)
const nested = (depth: number) => '['.repeat(depth) + ']'.repeat(depth)
/** `JSON.parse`, except that -0 is 0. */
const reference = (text: string) => JSON.parse(text, (_, value) => (value === 0 ? 0 : value))

describe('canonical JSON', () => {
  for (const [given, expected] of [
    [' { "b" : [ 1 , { } ] ,\r\n\t"a" : null } ', '{"a":null,"b":[1,{}]}'],
    ['"\\u0041\\/\\u00e9\\ud83d\\ude00\\u000A\\u001F"', '"A/é😀\\n\\u001f"'],
    [
      '{"😀":1,"\uffff":2,"10":3,"9":4,"\\n":5," ":6}',
      '{"\\n":5," ":6,"10":3,"9":4,"\uffff":2,"😀":1}',
    ],
    ['[1.0,-0,-0.0,1e2,1E-7,0.10,1e-999]', '[1,0,0,100,1e-7,0.1,0]'],
    ['[9223372036854775807,-9223372036854775808]', '[9223372036854775807,-9223372036854775808]'],
    [
      '[9007199254740991.0,9007199254740993.0,1e21]',
      '[9007199254740991,9.007199254740992e+15,1e+21]',
    ],
    ['{"constructor":1,"__proto__":{"a":1}}', '{"__proto__":{"a":1},"constructor":1}'],
  ] as const) {
    it(`of ${JSON.stringify(given)} is ${expected}`, () => assert.equal(canonical(given), expected))
  }

  for (const [given, message] of [
    ['', /the root: expected a value at byte 0, but the text ends/],
    ['{"a":[1,]}', /"\/a\/1": expected a value at byte 8/],
    ['{"a":{"x":1,"\\u0078":2}}', /"\/a\/x": the name occurs twice/],
    ['{"a/b":"\\ud800"}', /"\/a~1b": a string has a lone surrogate/],
    ['"\ud800"', /lone surrogate/],
    ['[9223372036854775809]', /"\/0": the integer does not fit in 64 bits/],
    ['-9223372036854775809', /does not fit in 64 bits/],
    ['18446744073709551615', /a double would round it/],
    ['9'.repeat(400), /the number is too large/],
    ['{"n":1e999}', /"\/n": the number is too large/],
    ['\ufeff{}', /expected a value/],
    ['{} {}', /expected the end of the text/],
    [nested(65), /more than 64 levels/],
  ] as const) {
    it(`rejects ${JSON.stringify(given.slice(0, 30))} with ${message.source}`, () => {
      assert.throws(() => parseJson(given), { code: 'INVALID_ARGUMENT', message })
    })
  }

  it('is recognized exactly if canonicalizing would change nothing', async () => {
    const joined = (...tokens: string[]) =>
      fc.array(fc.constantFrom(...tokens), { maxLength: 6 }).map((some) => some.join(''))
    const number = joined('0', '.', '-', '5', '00000', '123456789', '92233720368', 'e+21', 'e-7')
    const escapes = ['\\"', '\\n', '\\/', '\\u000a', '\\u001f', '\\u001F', '\\', '\n']
    const string = joined('a', '!', '#', 'é', ...escapes).map((content) => `"${content}"`)
    const object = fc.tuple(string, string).map(([a, b]) => `{${a}:[],${b}:{}}`)
    const texts = fc.oneof(number, string, object, joined('[', ']', '{', '}', ',', '"a":', 'null'))
    await holds(
      fc.property(texts, (text) => {
        let expected = false
        try {
          // The space rules out the shortcut.
          expected = canonical(` ${text}`) === text
        } catch (error) {
          assert(error instanceof RingKvError)
        }
        assert.equal(isCanonicalWithin(toUtf8(text), 64), expected)
      }),
      3000,
    )
  })

  it('has one form for all spellings of a double beyond the 64-bit integers', async () => {
    const magnitude = fc.oneof(
      fc.double({ min: 2 ** 63, max: 1e22, noNaN: true }),
      fc.double({ min: 2 ** 63, noNaN: true, noDefaultInfinity: true }),
    )
    await holds(
      fc.property(magnitude, fc.constantFrom(1, -1), (size, sign) => {
        const double = size * sign
        fc.pre(size > 2 ** 63)
        const spellings = [
          JSON.stringify(double),
          double.toLocaleString('en', { useGrouping: false }),
          String(BigInt(double)),
          `${BigInt(double)}.0`,
          double.toExponential(16).replace('e+', 'E'),
          double.toExponential(16).replace(/\.(\d+)e(.+)/, (_, d, e) => d.padEnd(+e, '0')),
        ]
        for (const text of spellings) assert.equal(canonical(text), double.toExponential(), text)
      }),
    )
  })

  it('allows 64 levels, and rejects a million without overflowing the stack', () => {
    assert.equal(canonical(nested(64)), nested(64))
    assert.throws(() => parseJson('['.repeat(1e6)), { code: 'INVALID_ARGUMENT' })
  })

  it('applies the size limit to the canonical text, and names where it is exceeded', () => {
    assert.equal(parseJson(' { "a" : "\\u0041" , "b" : 1.000 } ', { bytes: 15 }).value.length, 15)
    assert.throws(() => parseJson('{"a":"A","b":1}', { bytes: 14 }), { code: 'VALUE_TOO_LARGE' })
    assert.throws(() => parseJson('{"a":[1,1e9,not even JSON', { bytes: 14 }), {
      code: 'VALUE_TOO_LARGE',
      message: /at "\/a\/1"/,
    })
  })

  it('has the value that JSON.parse finds, whatever the layout', async () => {
    const data = fc.jsonValue({ stringUnit: 'binary', maxDepth: 4 })
    await holds(
      fc.property(data, fc.nat(3), (value, indent) => {
        const text = JSON.stringify(value, undefined, indent)
        assert.deepEqual(reference(canonical(text)), reference(text))
        assert(isCanonical(parseJson(text).value))
      }),
    )
  })

  it('accepts damaged text exactly if JSON.parse does, apart from its stricter rules', async () => {
    const random = new SeededRandom(Number(process.env['PROPERTY_SEED'] ?? 51))
    const pick = <T>(choices: readonly T[]) => choices[random.integer(0, choices.length - 1)]!
    const samples = (await fc.sample(arbitraryDocument, 200)).map(({ value }) => fromUtf8(value))
    const pieces = [
      ...'{}[],:"\\/-+.0129eEut \n\t\v\0\x7f\xa0é'.split(''),
      ...['', '', 'null', 'true', '\\u', '\\u0061', '\\ud83d', '\\ude00', '"a":1,', '1e400'],
    ]
    const counts = { accepted: 0, rejected: 0, stricter: 0 }
    for (let run = 0; run < runs(8_000).numRuns; run++) {
      let text = pick(samples)
      for (let edits = random.integer(1, 2); edits > 0; edits--) {
        const at = random.integer(0, text.length)
        text = text.slice(0, at) + pick(pieces) + text.slice(at + random.integer(0, 1))
      }
      const [expected, actual] = [attempt(() => reference(text)), attempt(() => canonical(text))]
      if (typeof actual === 'string') {
        assert.deepEqual(reference(actual), expected, text)
        assert.equal(canonical(actual), actual, text)
        counts.accepted++
        continue
      }
      assert(actual instanceof RingKvError, text)
      if (expected instanceof SyntaxError) counts.rejected++
      else {
        assert.match(actual.message, /twice|lone surrogate|64 bits|too large/, text)
        counts.stricter++
      }
    }
    assert(
      Object.values(counts).every((count) => count > 20),
      JSON.stringify(counts),
    )
  })

  it('stays canonical and within the limit when it is truncated', async () => {
    await holds(
      fc.property(arbitraryDocument, fc.nat(80), ({ value }, limit) => {
        const cut = truncateJson(value, limit)
        assert(isCanonical(cut), cut)
        // The longest number, which is never cut.
        assert(cut.length <= Math.max(limit, 19), cut)
        assert.equal(cut === value || value.length > limit, true)
      }),
    )
  })
})

function attempt(run: () => unknown): unknown {
  try {
    return run()
  } catch (error) {
    return error
  }
}
