import assert from 'node:assert/strict'
import { inspect } from 'node:util'
import { runInNewContext } from 'node:vm'
import * as fc from 'fast-check'
import sinon from 'sinon'
import { json } from '../../../src/client/index.ts'
import { decodeResult, encodeResult } from '../../../src/client/wire/stored-result.ts'
import { holds } from '../../properties.ts'

/** A node stores the text as UTF-8. */
const readBack = (value: unknown) =>
  decodeResult(Buffer.from(encodeResult(value)).toString())!.result

describe('the stored result of a transaction', () => {
  it('reads back as it was, with its members in order', async () => {
    const { value } = fc.letrec((tie) => ({
      value: fc.oneof(
        { maxDepth: 4 },
        fc.constantFrom<unknown>(
          undefined,
          null,
          true,
          -0,
          NaN,
          -Infinity,
          2 ** 60,
          '\ud800',
          'date',
        ),
        fc.double(),
        fc.bigInt(),
        fc.string({ unit: 'binary' }),
        fc.date({ noInvalidDate: true }),
        fc.uint8Array(),
        fc.uint8Array().map((bytes) => Buffer.from(bytes)),
        fc.array(tie('value'), { maxLength: 3 }),
        tie('value').map(json),
        fc.dictionary(
          fc.constantFrom('b', 'a', '', '7', '__proto__', 'constructor', 'toJSON', '\udc00'),
          tie('value'),
          { maxKeys: 3, noNullPrototype: false },
        ),
      ),
    }))
    const law = fc.property(value, (result) => {
      assert.deepEqual(readBack(result), result)
      assert.equal(inspect(readBack(result), { depth: null }), inspect(result, { depth: null }))
    })
    await holds(law, 500)
    assert(Number.isNaN((readBack(new Date(NaN)) as Date).getTime()))
  })

  it("may come from a test runner's context, or from fake timers", () => {
    const foreign = runInNewContext('({ at: [new Date(5)], bytes: Uint8Array.of(1) })')
    assert.deepEqual(readBack(foreign), { at: [new Date(5)], bytes: Uint8Array.of(1) })
    const clock = sinon.useFakeTimers({ now: 7, toFake: ['Date'] })
    const now = new Date()
    clock.restore()
    assert.deepEqual(readBack(now), new Date(7))
  })

  it('keeps its format', () => {
    const text =
      'ringkv-result:{"z":["array",[1.5,null,["undefined"],["number","-0"],["bigint","5"]]],' +
      '"at":["date",5],"b":["bytes","AQ=="],"c":["buffer","Ag=="],"j":["json",true],"d":["dictionary",{}]}'
    const result = {
      z: [1.5, null, undefined, -0, 5n],
      at: new Date(5),
      b: Uint8Array.of(1),
      c: Buffer.of(2),
      j: json(true),
      d: Object.create(null),
    }
    assert.deepEqual([encodeResult(result), decodeResult(text)], [text, { result }])
  })

  it('is refused, with its path, if it would read back as something else', () => {
    const cycle: unknown[] = []
    cycle.push(cycle, cycle)
    const refused = [
      () => 1,
      Symbol('s'),
      new Map([[1, 2]]),
      new Set(),
      new Error('e'),
      new URL('http://localhost'),
      new (class Order {
        id = 1
      })(),
      new (class extends Array {})(),
      new (class Day extends Date {})(),
      Object.create({ inherited: 1 }),
      Object('boxed'),
      Promise.resolve(),
      Temporal.Instant.fromEpochMilliseconds(0),
      new Float64Array(1),
      new ArrayBuffer(1),
      new Array(2),
      /a/.exec('a'),
      Object.assign(new Date(0), { zone: 'UTC' }),
      { [Symbol('s')]: 1 },
      cycle,
    ]
    const error = { code: 'INVALID_ARGUMENT', message: /the value at "\/items\/0/ }
    for (const value of refused)
      assert.throws(() => encodeResult({ items: [value] }), error, inspect(value))
  })

  it('is not mistaken for another value', () => {
    const marked = ['', '{', '[1]', '["map",[]]', '["bigint","x"]', '["array",5]', ' 1']
    const others = [
      '"paid"',
      1n,
      { result: 1 },
      ['ringkv-result:1'],
      Buffer.from('ringkv-result:1'),
    ]
    for (const value of [...others, ...marked.map((text) => `ringkv-result:${text}`)])
      assert.equal(decodeResult(value), undefined, inspect(value))
  })
})
