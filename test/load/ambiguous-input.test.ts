/** A load stops where it would drop or guess data, and goes on with the option that it names. */
import assert from 'node:assert/strict'
import { Readable } from 'node:stream'
import { json } from '../../src/client/index.ts'
import { openInput, type InputOptions } from '../../src/load/input.ts'
import { Loader } from '../../src/load/loader.ts'
import { load, read } from './read-input.ts'

const OWN = { keyColumn: 'sku', valueColumn: 'cents' }
const PAIR = { key: 'YQ==', value: 'MQ==' }
const etcd = (members: object) =>
  JSON.stringify({ header: { revision: 1 }, kvs: [PAIR], ...members })

/** The input and its options, then the option that the stop names and the value of the last row. */
const CASES: [string, InputOptions, InputOptions, unknown][] = [
  ['sku,cents,expiry\na,1,2100-01-01T00:00Z', OWN, { ignoreColumn: ['expiry'] }, '1'],
  ['sku,cents,expiry\na,1,2100-01-01', OWN, { ignoreColumn: ['expiry'] }, '1'],
  ['sku,value,ttl\na,1,300', { keyColumn: 'sku' }, { accept: ['ttl'] }, '1'],
  ['{"sku":"a","cents":"1","keyspace":"x"}', OWN, { accept: ['keyspace'] }, '1'],
  ['key,value,expiry\na,1,2020-01-01T00:00Z', {}, { accept: ['expiry'] }, '1'],
  ['key,value,note\na,0,\nb,1,x', {}, { ignoreColumn: ['note'] }, '1'],
  ['{"key":"a","value":"1","type":"book"}', {}, { ignoreColumn: ['type'] }, '1'],
  ['{"Key":"b","key":"a","value":"1"}', {}, { valueColumn: 'value' }, '1'],
  [',key,value\n0,a,1', {}, { ignoreColumn: ['1'] }, '1'],
  [',key\n0,a', { wholeRow: true }, { ignoreColumn: ['1'] }, { key: 'a' }],
  ['{"key":"a","flags":2,"value":"MQ=="}', { format: 'consul' }, { ignoreColumn: ['flags'] }, '1'],
  [etcd({ more: true }), {}, { accept: ['partial'] }, '1'],
  [etcd({ count: 2 }), {}, { accept: ['partial'] }, '1'],
  [etcd({ kvs: [{ key: PAIR.key }] }), {}, { accept: ['partial'] }, ''],
  [etcd({ kvs: [{ ...PAIR, lease: 7 }] }), {}, { accept: ['leases'] }, '1'],
  ['key,value\na,1.250', { json: true }, { decimal: 'point' }, json(1.25)],
  ['key,value\na,12E3', { document: true }, { accept: ['json-types'] }, json(12_000)],
  ['key,value\na,\\N', {}, { text: true }, '\\N'],
  ['key,a\nk,NULL', { wholeRow: true }, { missing: ['NULL'] }, { key: 'k', a: null }],
  ['key,value\na,1\nb,2\nTotal,3\n,\n', {}, { accept: ['totals'] }, '3'],
  ['key\tvalue\na\t"x"\n', {}, { quotes: 'literal' }, '"x"'],
  ['key\tvalue\na\t"x\nb\t27"\n', {}, { quotes: 'literal' }, '27"'],
  ['{"n":1,"rows":[{"a":1}]}', {}, { format: 'map' }, json([{ a: 1 }])],
]

const flagOf = (options: object): string =>
  `--${Object.keys(options)[0]!.replace(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`)}`

describe('kvctl load: ambiguous input', () => {
  for (const [text, options, remedy, value] of CASES) {
    it(`needs ${flagOf(remedy)}: ${JSON.stringify(text)}`, async () => {
      const message = new RegExp(
        `${flagOf(remedy)}\\b${remedy.accept?.map((it) => ` ${it}`).join() ?? ''}`,
      )
      for (const isPipe of [false, true]) {
        await assert.rejects(read(text, { ...options, isPipe }), { exitCode: 2, message })
        const { rows, errors } = await read(text, { ...options, ...remedy, isPipe })
        assert.deepEqual([rows.at(-1)?.value, errors], [value, ''])
      }
    })
  }

  it('needs an option in a collection, too', async () => {
    for (const [text, remedy] of [
      ['id,at\na,14-Mar-65', { accept: ['short-years'] }],
      ['id,place\na,"1 Main St, Oslo"', { textColumn: ['place'] }],
      ['id,zip,price\na,NA,NA', { textColumn: ['zip'] }],
      ['{"id":"é:1"}', { accept: ['prefixed-ids'] }],
      ['{"a":{"n":{"$numberDecimal":"0.12345678901234567891"}}}', { accept: ['rounding'] }],
    ] as const) {
      await assert.rejects(load(text), { exitCode: 2, message: new RegExp(flagOf(remedy)) })
      assert.equal(Object.keys((await load(text, remedy)).documents).length, 1)
    }
  })

  it('is not found in what kvctl prints, in empty fields, or in quoted TSV', async () => {
    const version = '"key":"a","value":"1","timestamp":1,"author":"x"'
    for (const text of [
      `{${version},"expiry":0,"context":"AA==","clock":""}`,
      `{"type":"put",${version},"token":"AA=="}`,
      '{"key":"a","value":"1","note":null}',
      'key,value,note\na,1,',
      '"key"\t"value"\na\t"1"',
    ])
      assert.deepEqual((await read(text)).pairs, [['a', '1']], text)
    for (const expiry of [1_600_000_000e6, 4_102_444_800e6]) {
      const { rows } = await read(JSON.stringify({ key: 'a', value: 1, expiry }))
      assert.equal(rows[0]?.expiry, expiry)
    }
  })

  it('names the member of an object that wraps the records', async () => {
    const accounts = [{ uid: 'a', key: 'a', value: 1 }]
    for (const wrapper of [
      { accounts },
      { uid: 'export', tags: [{}], accounts },
      { data: { accounts } },
    ]) {
      for (const options of [{}, { keyColumn: 'uid', wholeRow: true }, { keyColumn: 'id' }]) {
        const outcome = await read(JSON.stringify(wrapper), options).then(
          ({ errors }) => errors,
          String,
        )
        assert.match(outcome, /jq '(\.data)?\.accounts'/)
      }
    }
    const order = JSON.stringify({ id: 1, items: [{ id: 2 }] })
    assert.equal((await load(`${order}\n${order}`)).errors, '')
  })

  it('stops the loader at its line, without waiting for more input', async () => {
    const pipe = new Readable({ read: () => undefined })
    pipe.push('{"key":"a","value":1}\n{"key":"b","value":1,"note":"x"}\n{"key":"c","value":1}\n')
    const keys: unknown[] = []
    const put = (key: unknown) => Promise.resolve(keys.push(key))
    const loader = new Loader({ put, resolve: () => assert.fail() }, 0, {
      inFlight: 8,
      errorsMax: 10,
      now: () => 0,
      onBadLine: () => assert.fail(),
    })
    const { records } = await openInput(pipe, { isPipe: true })
    await assert.rejects(loader.run(records), { exitCode: 2, message: /^line 2: .*"note"/ })
    assert.deepEqual([keys, loader.doneThrough], [['a'], 1])
  })
})
