import assert from 'node:assert/strict'
import * as fc from 'fast-check'
import { z } from 'zod'
import { RingKvError } from '../../../../src/base/errors.ts'
import type { Sliced } from '../../../../src/base/sliced.ts'
import { stringifyExactly } from '../../../../src/client/wire/documents.ts'
import { readEnvelope } from '../../../../src/server/services/http/json-reader.ts'
import { jsonText, type RawJson } from '../../../../src/server/services/http/json-writer.ts'
import { jsonOfValue } from '../../../../src/server/services/http/notation.ts'
import { validatedBody } from '../../../../src/server/services/http/request-schemas.ts'
import { checkJson } from '../../../../src/syntax/exact-json.ts'
import * as kvctl from '../../../../src/syntax/values.ts'
import { NotationReader } from '../../../../src/versions/json/notation.ts'
import { holds } from '../../../properties.ts'

const LIMITS = { valueBytes: 2 ** 20, transactionBytes: 2 ** 21 }

function run<Result>(work: Sliced<Result>): { result: Result; slices: number } {
  for (let slices = 1; ; slices++) {
    const step = work.next()
    if (step.done === true) return { result: step.value, slices }
  }
}

const valueOf = (text: string, reader = new NotationReader(LIMITS)) => run(reader.value(text))

function attempt(read: () => unknown, Expected: new (...all: never[]) => Error = Error): unknown {
  try {
    return read()
  } catch (error) {
    assert.ok(error instanceof Expected, String(error))
    return 'refused'
  }
}

describe('JSON in requests to the HTTP API', () => {
  const { json } = fc.letrec((tie) => ({
    json: fc.oneof(
      { maxDepth: 3 },
      fc.constantFrom(null, true, 1.5, 0, -7, '', '12', 'AP8=', 'é"]\\', '9223372036854775808'),
      fc.array(tie('json'), { maxLength: 3 }),
      fc.dictionary(fc.constantFrom('int', 'bytes', 'json', 'a'), tie('json'), { maxKeys: 2 }),
    ),
  }))
  const texts = fc
    .tuple(json, fc.constantFrom(0, 1))
    .map(([value, indent]) => JSON.stringify(value, null, indent))

  it('denotes the same values as in kvctl', async () => {
    await holds(
      fc.property(texts, (text) => {
        assert.deepEqual(
          attempt(() => JSON.parse(jsonOfValue(valueOf(text).result)!.text), RingKvError),
          attempt(() => JSON.parse(stringifyExactly(kvctl.jsonOfValue(kvctl.valueOfJson(text))))),
        )
      }),
      2000,
    )
  })

  it('agrees with kvctl on repeated tags and on unusual spellings', () => {
    for (const text of [
      '{"int":"1","int":"2"}',
      '[{"bytes":"","bytes":"AA=="}]',
      '{"json":1,"json":{}}',
    ]) {
      assert.throws(() => kvctl.valueOfJson(text), /occurs twice/)
      assert.throws(() => valueOf(text), /occurs twice/)
    }
    for (const [text, value] of [
      [`{"int":"+${'0'.repeat(30)}7"}`, '7'],
      ['{"bytes":"-/8"}', '{"bytes":"+/8="}'],
    ] as const) {
      assert.equal(jsonOfValue(valueOf(text).result)!.text, value)
      assert.equal(stringifyExactly(kvctl.jsonOfValue(kvctl.valueOfJson(text))), value)
    }
  })

  it('is accepted exactly if JSON.parse accepts it', async () => {
    const pieces = fc.constantFrom('', ',', '"', ']', '}', '[', '{', ':', ' ', '\\', '0', '\u00a0')
    await holds(
      fc.property(texts, fc.nat(), fc.nat(1), pieces, (whole, position, cut, piece) => {
        const at = position % whole.length
        const text = whole.slice(0, at) + piece + whole.slice(at + cut)
        const expected = attempt(() => JSON.parse(JSON.stringify(JSON.parse(text))))
        // The padding selects kvctl's check for long texts.
        assert.equal(
          attempt(() => checkJson(text.padEnd(2000))) === 'refused',
          expected === 'refused',
        )
        assert.deepEqual(
          attempt(() => JSON.parse(jsonText(run(readEnvelope(text, 1000)).result)), RingKvError),
          expected,
        )
        if (expected !== 'refused' || attempt(() => JSON.parse(`{"value":${text}}`)) !== 'refused')
          return
        const asValue = () =>
          valueOf(
            (run(readEnvelope(`{"value":${text}}`, 1000)).result as { value: RawJson }).value.text,
          )
        assert.equal(attempt(asValue, RingKvError), 'refused')
      }),
      2000,
    )
  })

  it('is read in slices, and its lists and documents are bounded', () => {
    const list = `[${'"a",'.repeat(200_000)}0]`
    assert.ok(run(readEnvelope(`{"value":${list}}`, 10)).slices > 10)
    const reader = new NotationReader(LIMITS)
    assert.ok(valueOf(list, reader).slices > 10)
    valueOf(list, reader)
    assert.throws(() => valueOf(list, reader), { code: 'VALUE_TOO_LARGE' })
    const document = `{"a":"${'a'.repeat(10 ** 6)}"}`
    for (let i = 0; i < 3; i++) valueOf(document, reader)
    assert.throws(() => valueOf(document, reader), { code: 'TXN_TOO_LARGE' })
  })

  it('is read in slices even if its elements are empty', () => {
    const empty = Array<object>(65_536).fill({})
    assert.ok(run(readEnvelope(JSON.stringify({ then: empty }), empty.length)).slices > 10)
  })

  it('is validated in slices, and no further than its first bad element', () => {
    let checked = 0
    const element = z.int().refine((given) => ++checked > 0 && given >= 0, 'is negative')
    const schema = z.strictObject({ a: z.array(element).optional(), b: z.string() })
    const valid = { a: Array.from({ length: 5000 }, (_, i) => i), b: 'b' }
    const { result, slices } = run(validatedBody(schema, valid))
    assert.deepEqual([result, checked], [valid, 5000])
    assert.ok(slices > 10)
    checked = 0
    assert.throws(() => run(validatedBody(schema, { ...valid, a: valid.a.map((i) => 2 - i) })), {
      message: 'a[3] in the body: is negative',
    })
    assert.equal(checked, 4)
  })
})
