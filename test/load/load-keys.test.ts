/** The keys of a load: repeated ones, those of several columns, and the numbers of the rows. */
import assert from 'node:assert/strict'
import { Readable } from 'node:stream'
import * as fc from 'fast-check'
import { keyOfText } from '../../src/base/ids.ts'
import { decodeOrderedKey } from '../../src/client/index.ts'
import { openInput, type InputOptions } from '../../src/load/input.ts'
import { Loader } from '../../src/load/loader.ts'
import { SeenKeys } from '../../src/load/seen-keys.ts'
import { runs } from '../properties.ts'
import { load, read } from './read-input.ts'

const NUMBERED = { wholeRow: true, numberRows: true }
const quote = (cell: string): string => `"${cell.replaceAll('"', '""')}"`

describe('kvctl load: repeated keys', () => {
  async function store(text: string, options: InputOptions, skip: number, hasUniqueKeys: boolean) {
    const stored: unknown[] = []
    const put = (_key: unknown, value: unknown) => Promise.resolve(stored.push(value))
    const loader = new Loader({ put, resolve: () => assert.fail() }, skip, {
      inFlight: 4,
      errorsMax: 10,
      hasUniqueKeys,
      now: () => 0,
      onBadLine: () => undefined,
    })
    const { records } = await openInput(Readable.from([Buffer.from(text)]), options)
    let error
    try {
      await loader.run(records)
    } catch (cause) {
      error = cause as Error & { exitCode: number }
    }
    return { stored, error, repeats: loader.seen.repeats }
  }

  it('stop the load before the first row is replaced, also after it has resumed', async () => {
    const ids = fc.array(fc.nat(12), { minLength: 1, maxLength: 12 })
    let stops = 0
    const law = fc.property(ids, fc.boolean(), fc.nat(), async (ids, isCsv, resumeAt) => {
      const rows = ids.map((id, n) => ({ id: String(id), n: String(n) }))
      const lines = rows.map((row) => (isCsv ? `${row.id},${row.n}` : JSON.stringify(row)))
      const header = isCsv ? 1 : 0
      const text = `${isCsv ? 'id,n\n' : ''}${lines.join('\n')}\n`
      const repeat = ids.findIndex((id, at) => ids.indexOf(id) < at)
      const end = repeat < 0 ? ids.length : repeat
      const done = resumeAt % (end + 1)
      const options = { keyColumn: 'id', wholeRow: true }
      const { stored, error } = await store(text, options, done + header, true)
      assert.deepEqual(stored, rows.slice(done, end))
      if (repeat < 0) assert.equal(error, undefined)
      else {
        stops++
        const [line, first] = [repeat, ids.indexOf(ids[repeat]!)].map((at) => at + header + 1)
        const message = `^line ${line}: the key "${ids[repeat]}" .* line ${first}\n.*--accept repeated-keys`
        assert.match(error!.message, new RegExp(message))
        assert.equal(error!.exitCode, 2)
      }
      const allowed = await store(text, options, 0, false)
      assert.deepEqual(
        [allowed.stored.length, allowed.repeats, allowed.error],
        [ids.length, ids.length - new Set(ids).size, undefined],
      )
    })
    await fc.assert(law, runs(60))
    assert(stops > 10)
  })

  it('do not include the key of an invalid row', async () => {
    const options = { keyColumn: 'id', wholeRow: true }
    for (const skip of [0, 2]) {
      const { stored, error } = await store('id,n\na,1,x\na,2\nb,3\n', options, skip, true)
      assert.deepEqual([stored.length, error], [2, undefined])
    }
  })

  it('are still counted among the keys that are remembered', () => {
    const seen = new SeenKeys(2)
    const firsts = 'abcabc'.split('').map((key, at) => seen.add(undefined, keyOfText(key), at + 1))
    assert.deepEqual(firsts.slice(2), [undefined, 1, 2, undefined])
    assert.deepEqual([seen.repeats, seen.isComplete], [2, false])
    assert.equal(seen.add('other', keyOfText('a'), 7), undefined)
  })
})

describe('kvctl load: a key of several columns', () => {
  const keyColumn = ['year', 'Country']

  it('has its parts in the order of the options, whatever they contain', async () => {
    const part = fc.string({ unit: fc.constantFrom(...'a1:#{}$ ,"é'.split('')), maxLength: 4 })
    const law = fc.property(part, part, fc.boolean(), async (country, year, isWhole) => {
      fc.pre(`${country}${year}`.trim() !== '')
      const options = { keyColumn, ...(isWhole && { wholeRow: true }) }
      for (const text of [
        `COUNTRY,value,year\n${quote(country)},x,${quote(year)}\n`,
        JSON.stringify({ COUNTRY: country, value: 'x', year }),
      ]) {
        const { rows, errors } = await read(text, options)
        assert.equal(errors, '')
        assert.deepEqual(decodeOrderedKey(rows[0]!.key as string, ['string', 'string']), [
          year,
          country,
        ])
      }
    })
    await fc.assert(law, runs(60))
  })

  it('is the same id in CSV and JSON', async () => {
    for (const text of ['Sales;\n\ncountry;year\nNO;2024\n', '[{"country":"NO","year":2024}]'])
      assert.deepEqual(Object.keys((await load(text, { keyColumn })).documents), ['é:2024#NO#'])
  })

  it('suggests the JSON Pointer for a dotted name, if the row has that field', async () => {
    const text = '{"Item":{"id":{"S":"a"}}}\n'
    const hinted = await load(text, { keyColumn: 'Item.id.S' })
    assert.match(hinted.errors, /--key-column "\/Item\/id\/S"/)
    const { errors } = await load(text, { keyColumn: 'Item.sku.S' })
    assert.match(errors, /"Item.sku.S" is missing/)
    assert.doesNotMatch(errors, /Pointer/)
  })

  it('needs every column, and one that is not empty', async () => {
    await assert.rejects(load('country,n\nNO,1\n', { keyColumn }), /"year" and "Country"/)
    await assert.rejects(load('year,country,Year\n1,2,3\n', { keyColumn }), /given twice/)
    for (const [text, problem] of [
      ['{"year":1}\n', /"Country" is missing/],
      ['{"year":1,"country":{"bytes":"AA=="}}\n', /bytes cannot be part/],
      ['year,country,n\n,,1\n', /the key is empty/],
      ['year,n,country\n1,2\n', /expected 3 columns/],
    ] as const)
      assert.match((await load(text, { keyColumn })).errors, problem)
  })
})

describe('kvctl load: the key of a whole row', () => {
  /** Each document's id, beside the text of its key field. */
  const idsOf = (documents: object, name: string) =>
    Object.entries(documents).map(([key, document]) => [key.slice(2), String(document[name])])

  it('has the number that a CSV cell means, as its field does', async () => {
    const locales = { comma: 'de-DE', point: 'en-US' } as const
    const law = fc.property(
      fc.uniqueArray(fc.integer({ min: -9e8, max: 9e8 }), { minLength: 1, maxLength: 5 }),
      fc.constantFrom(1, 100),
      fc.constantFrom('comma', 'point'),
      fc.constantFrom('price', 'views', 'untyped'),
      fc.constantFrom(0, 2),
      async (units, scale, decimal, name, minimumFractionDigits) => {
        const numbers = units.map((it) => it / scale)
        const cells = numbers.map((it) =>
          it.toLocaleString(locales[decimal], { minimumFractionDigits }),
        )
        const text = `${name};note\n${cells.map((cell) => `${cell};x\n`).join('')}`
        const options = { decimal, json: true }
        const single = await load(text, { ...options, keyColumn: name })
        assert.deepEqual(
          idsOf(single.documents, name),
          numbers.map((it) => [`${it}`, `${it}`]),
        )
        const pair = await load(text, { ...options, keyColumn: ['note', name] })
        assert.deepEqual(
          idsOf(pair.documents, name),
          numbers.map((it) => [`x#${it}#`, `${it}`]),
        )
      },
    )
    await fc.assert(law, runs(100))
  })

  it('is the text of its field, whatever the type of its column', async () => {
    for (const [name, cell, options, id] of [
      ['price', '007', {}, '7'],
      ['price', '9223372036854775807', {}, '9223372036854775807'],
      ['sold', 'WAHR', {}, 'true'],
      ['at', '3.4.2026', { dateOrder: 'dmy' }, '2026-04-03'],
      ['zip', '1.000', { json: true, decimal: 'comma' }, '1.000'],
      ['sku', '1.000', { decimal: 'comma' }, '1.000'],
      ['sku', '1.000', { json: true, decimal: 'comma', textColumn: ['sku'] }, '1.000'],
      ['sku', '007', { json: true }, '007'],
      ['sku', ' 5.0', { json: true }, '5'],
      ['sku', '"""a"""', { json: true }, 'a'],
      ['sku', 'NA', {}, 'NA'],
      ['sku', 'NA', { missing: ['NA'], textColumn: ['sku'] }, 'NA'],
    ] as const) {
      const { documents } = await load(`${name};n\n${cell};x\n`, { ...options, keyColumn: name })
      assert.deepEqual(idsOf(documents, name), [[id, id]])
    }
  })

  it('stops the load if its cell is ambiguous', async () => {
    const loading = load('id;n\n1.000;x\n', { json: true })
    await assert.rejects(loading, /--decimal point for 1.000, or --decimal comma for 1000/)
  })

  it('is missing if its cell stands for no value, unless an empty one is a part of it', async () => {
    for (const [name, cell, options] of [
      ['sku', '-', { missing: ['-'] }],
      ['sku', '-', { missing: ['-'], ignoreColumn: ['sku'] }],
      ['sku', 'null', { json: true }],
      ['sku', '\\N', {}],
      ['price', 'NA', {}],
      ['views', 'NA', {}],
    ] as const) {
      for (const keyColumn of [name, ['n', name]]) {
        const { documents, errors } = await load(`${name},n\n${cell},x\n`, {
          ...options,
          keyColumn,
        })
        assert.deepEqual(documents, {})
        assert.match(errors, /^line 2: the key is missing: .*--text-column/)
      }
    }
    const { documents } = await load('price,n\n,x\n', { keyColumn: ['n', 'price'] })
    assert.deepEqual(documents, { 'é:x##': { price: null, n: 'x' } })
  })

  it('is the same for every spelling of a JSON number', async () => {
    for (const [id, spellings] of [
      ['1', ['1', '1.0', '1e0', '0.10E+1']],
      ['0', ['-0', '-0.0', '0e5']],
      ['-2.5', ['-2.50', '-25e-1']],
      ['10000000000000000', ['1.0E+16', '10000000000000000']],
      ['9007199254740993', ['9007199254740993']],
    ] as const) {
      for (const text of spellings) {
        for (const json of [text, `{"$numberDouble":"${text}"}`, `{"$numberDecimal":"${text}"}`])
          assert.deepEqual(idsOf((await load(`{"_id":${json}}`)).documents, '_id'), [[id, id]])
        const { rows } = await read(`{"id":${text}}`, { keyColumn: 'id', wholeRow: true })
        assert.equal(rows[0]!.key, id)
      }
    }
  })
})

describe('kvctl load: a key from a JSON Pointer', () => {
  it('is found at any depth of objects and arrays', async () => {
    const step = fc.oneof(fc.nat(2), fc.string({ unit: fc.constantFrom(...'a0/~.*é "'.split('')) }))
    const law = fc.property(fc.array(step, { maxLength: 4 }), fc.nat(2), async (steps, indent) => {
      const inner = steps.reduceRight<unknown>(
        (child, at) =>
          typeof at === 'number'
            ? [...Array<string>(at).fill('no'), child]
            : { z: 'no', [at]: child },
        'yes',
      )
      const escaped = steps.map((it) => `/${`${it}`.replaceAll('~', '~0').replaceAll('/', '~1')}`)
      const row = { id: 'no', Item: inner }
      const keyColumn = `/Item${escaped.join('')}`
      const { documents } = await load(JSON.stringify([row], null, indent), { keyColumn })
      assert.deepEqual(documents, { 'é:yes': row })
    })
    await fc.assert(law, runs(100))
  })

  it("keys DynamoDB's export by its partition and sort keys", async () => {
    const row = { Item: { user: { S: 'ada' }, n: { N: '7' } } }
    const text = `${JSON.stringify(row)}\n{"Item":{"user":{"S":"bob"}}}\n`
    const { documents, errors } = await load(text, { keyColumn: ['/Item/user/S', '/Item/n/N'] })
    assert.deepEqual(documents, { 'é:ada#7#': row })
    assert.equal(errors, 'line 2: "/Item/n/N" is missing')
    assert.match((await load(text)).errors, /--key-column, by a JSON Pointer/)
    assert.match((await load(text, { keyColumn: '/Item/user' })).errors, /"\/Item\/user\/S" names/)
    const scan = JSON.stringify({ Items: [row.Item], Count: 1 })
    await assert.rejects(load(scan, { keyColumn: '/user/S' }), /jq '\.Items'/)
  })

  it('is missing where the pointer leads nowhere', async () => {
    for (const keyColumn of ['/a/2', '/a/01', '/a/-', '/a/length', '/a/0/0', '/b', '/a~'])
      assert.match((await load('{"a":["x","y"]}', { keyColumn })).errors, /is missing$/)
  })

  it('yields to a field of that name, and names a CSV column', async () => {
    for (const [text, keyColumn] of [
      ['{"a":{"b":"no"},"/a/b":"yes"}', '/a/b'],
      ['a.b,/a/b\nno,yes\n', '/a/b'],
      ['id,a.b\nno,yes\n', '/a/b'],
      ['{"_id":{"user":{"$oid":"yes"}}}', '/_id/user'],
    ] as const)
      assert.deepEqual(Object.keys((await load(text, { keyColumn })).documents), ['é:yes'])
  })

  it('also keys a single value, and loses no other field', async () => {
    for (const text of ['{"id":"a","value":"x"}', 'id,value\na,x\n'])
      assert.deepEqual((await read(text, { keyColumn: '/id' })).pairs, [['a', 'x']])
    const [text, keyColumn] = ['{"meta":{"id":"a","n":1},"value":"x"}', '/meta/id']
    await assert.rejects(read(text, { keyColumn }), /"meta" would be lost/)
    assert.deepEqual((await read(text, { keyColumn, valueColumn: 'value' })).pairs, [['a', 'x']])
  })
})

describe('kvctl load: numbered rows', () => {
  const ROWS = ['name,city,n', 'Ada,"Oslo, NO",1', 'Ada,"Oslo, NO",1', 'Bob,Rome,2']
  const ada = { name: 'Ada', city: 'Oslo, NO', n: '1' }
  const PAIRS = [ada, ada, { name: 'Bob', city: 'Rome', n: '2' }].map((it, at) => [`${at + 1}`, it])

  it('have the same numbers in every layout of a file', async () => {
    for (const delimiter of [',', ';', '\t', '|']) {
      const lines = ROWS.map((row) => row.replace(/,(?! )/g, delimiter))
      const empty = delimiter.repeat(2)
      for (const file of [
        lines,
        ['Visitors', '', ...lines],
        [`Visitors${empty}`, empty, ...lines, empty],
        [`sep=${delimiter}`, ...lines],
        lines.flatMap((line) => [line, '']),
        [...lines.slice(0, 3), lines[0], lines[3]],
      ]) {
        const text = `${file.join('\r\n')}\r\n`
        assert.deepEqual((await read(text, NUMBERED)).pairs, PAIRS, text)
      }
    }
    const objects = PAIRS.map(([, row]) => row)
    for (const text of [
      JSON.stringify(objects, null, 1),
      objects.map((it) => JSON.stringify(it)).join('\n\n'),
    ])
      assert.deepEqual((await read(text, NUMBERED)).pairs, PAIRS)
  })

  it('count an invalid row, and ignore a column named id', async () => {
    for (const text of ['id,a\nx,y\nx,y,z\nx,y\n', '{"id":"x"}\nnonsense\n{"id":"x"}\n'])
      assert.deepEqual(Object.keys((await load(text, NUMBERED)).documents), ['é:1', 'é:3'])
  })

  it('need --header-line where a title or a row may be the header', async () => {
    for (const [text, headerLine] of [
      ['Exported,2026-01-31\nname,city\nAda,Oslo\n', 2],
      ['Visitors, March\nname,city\nAda,Oslo\n', 2],
      ['Visitors,March\n\nname,city\nAda,Oslo\n', 3],
      ['Visitors,March\nname,n\nAda,1\n', 2],
      ['Visitors,March\nname,city,zip\nAda,Oslo,N\n', 2],
      ['Visitors,March\nname;city\nAda;Oslo\n', 2],
      ['Visitors\nname\nAda\n', 2],
      ['name,1\nAda,2\n', 1],
    ] as const) {
      await assert.rejects(read(text, NUMBERED), { exitCode: 2, message: /--header-line/ }, text)
      const { rows } = await read(text, { ...NUMBERED, headerLine })
      assert.deepEqual(
        rows.map(({ key, value }) => [key, (value as { name: string }).name]),
        [['1', 'Ada']],
      )
    }
    await assert.rejects(read(',name\nx,Ada\ny,Bob\n', NUMBERED), /--header-line/)
    await assert.rejects(read('a;b,c\nd;e,f\n', NUMBERED), /--delimiter/)
  })

  it('are whole rows without a key column, and not one object around them', async () => {
    for (const [options, message] of [
      [{ numberRows: true }, /needs --collection or --whole-row/],
      [{ ...NUMBERED, keyColumn: 'a' }, /not both/],
      [{ ...NUMBERED, format: 'map' }, /has no columns/],
      [{ wholeRow: true, append: 'a' }, /--append needs --number-rows/],
      [{ ...NUMBERED, append: '' }, /not empty/],
      [NUMBERED, /jq '\.rows'/],
    ] as const)
      await assert.rejects(read('{"rows":[{"a":1}]}', options), message)
  })
})
