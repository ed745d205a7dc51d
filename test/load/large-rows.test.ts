import assert from 'node:assert/strict'
import { Readable } from 'node:stream'
import * as fc from 'fast-check'
import { typedValue } from '../../src/client/wire/values.ts'
import type { InputOptions } from '../../src/load/input.ts'
import { lineRecords } from '../../src/load/json-records.ts'
import { Loader } from '../../src/load/loader.ts'
import { checkValueSize } from '../../src/syntax/value-size.ts'
import { valueOfJson } from '../../src/syntax/values.ts'
import { valueBytes } from '../../src/versions/value-codec.ts'
import { holds } from '../properties.ts'
import { read } from './read-input.ts'

const LIMIT = 1024
const list = (element: string, count = LIMIT) => `[${Array<string>(count).fill(element).join()}]`
const row = (key: string, value: string) => `{"key":"${key}","value":${value}}`

describe('kvctl load, given a value far above the limit,', () => {
  it('refuses it unparsed and goes on, in every format', async () => {
    const fields = Array.from({ length: LIMIT }, (_, i) => `"${i}":0`).join()
    for (const large of [list('7'), list('{}'), list('[[[[[]]]]]', 300), `{${fields}}`]) {
      const cell = `"${large.replaceAll('"', '""')}"`
      const lines = [row('a', large), row('b', '1')]
      const inputs: [string, InputOptions][] = [
        [lines.join('\n'), {}],
        [lines.join('\n'), { document: true }],
        [lines.join('\n'), { wholeRow: true }],
        [lines.join('\n'), { wholeRow: true, ignoreColumn: ['other'] }],
        [`[${lines.join()}]`, {}],
        [`{"a":${large},"b":1}`, { format: 'map' }],
        [`key,value\na,${cell}\nb,1\n`, { json: true }],
        [`key,value\na,${cell}\nb,1\n`, { document: true }],
        [`key,value\na,${cell}\nb,1\n`, { json: true, wholeRow: true }],
      ]
      for (const [input, options] of inputs) {
        const { rows, errors } = await read(input, options, undefined, LIMIT)
        assert.match(errors, /^line \d: .*larger than the limit of 1.0 KiB$/)
        assert.deepEqual(
          rows.map(({ key }) => key),
          ['b'],
        )
      }
    }
  })

  it('still loads a long row whose value is small', async () => {
    const padded = row('a', list(`${' '.repeat(LIMIT)}"${','.repeat(9)}\\""`, 20))
    const ignored = `{"key":"b","value":1,"other":${list('{}')}}`
    for (const options of [{ valueColumn: 'value' }, { wholeRow: true, ignoreColumn: ['other'] }]) {
      const { rows, errors } = await read(`${padded}\n${ignored}`, options, undefined, LIMIT)
      assert.deepEqual([rows.length, errors], [2, ''])
    }
  })

  it('never refuses a value that fits', async () => {
    const scalar = fc.constantFrom(0, '', ',[', { int: '0' }, { bytes: '' })
    await holds(
      fc.property(fc.oneof(fc.array(scalar), fc.jsonValue({ maxDepth: 3 })), (value) => {
        const text = JSON.stringify(value, null, 4)
        const bytes = valueBytes(typedValue(valueOfJson(text)))
        assert.doesNotThrow(() => checkValueSize(text, bytes))
      }),
      500,
    )
  })

  it('asks for the limit once, at the first large row', async () => {
    const events: string[] = []
    const put = (key: unknown) => Promise.resolve(events.push(String(key)))
    const loader = new Loader({ put, resolve: () => assert.fail() }, 0, {
      inFlight: 1,
      errorsMax: 9,
      now: () => 0,
      valueBytesMax: () => put('limit').then(() => LIMIT),
      onBadLine: (line) => events.push(`line ${line}`),
    })
    const large = row('large', list('7', 2 ** 19))
    const lines = [row('a', '1'), large, large, row('b', '1')]
    await loader.run(lineRecords(Readable.from([lines.join('\n')]), {}))
    assert.deepEqual(events, ['a', 'limit', 'line 2', 'line 3', 'b'])
  })
})
