import assert from 'node:assert/strict'
import { Readable } from 'node:stream'
import { gzipSync } from 'node:zlib'
import { dryRunTarget } from '../../src/cli/kvctl/load/dry-run.ts'
import { openInput, type InputOptions } from '../../src/load/input.ts'
import { RECORD_BYTES_MAX } from '../../src/load/record.ts'
import { Output } from '../../src/cli/kvctl/output/output.ts'
import { ENCODINGS } from '../text-variants.ts'
import { load, read, warned } from './read-input.ts'

const PAIRS = [
  ['grün', 'voilà'],
  ['b', 'a, "b"; {c} 🌍'],
]
const OBJECTS = PAIRS.map(([key, value]) => ({ key, value }))
const QUOTED = '"a, ""b""; {c} 🌍"'
const FILES = {
  'JSON Lines': `${OBJECTS.map((row) => JSON.stringify(row)).join('\n\n')}\n`,
  'a JSON array on one line': `${JSON.stringify(OBJECTS)}\n`,
  'an indented JSON array': `${JSON.stringify(OBJECTS, undefined, 2)}\n`,
  'indented JSON objects': OBJECTS.map((row) => `${JSON.stringify(row, undefined, 2)}\n`).join(''),
  CSV: `key,value\ngrün,voilà\nb,${QUOTED}\n`,
  'CSV with titles and empty rows': `sep=;\n"Export; all\n;;\nKey;VALUE;\n\ngrün;voilà;\n;;\nb;${QUOTED};\n`,
  'padded CSV': `key  , value\ngrün , voilà\nb    , ${QUOTED}\n`,
  'joined CSV files': `key,value\ngrün,voilà\n\ufeffkey,value\nb,${QUOTED}\n`,
  'padded CSV in quotes': `"key" , "value"\n"grün" , "voilà" \n"b" , ${QUOTED} \n`,
  'joined CSV files in quotes': `"key","value"\ngrün,voilà\n\ufeff"key","value"\nb,${QUOTED}\n`,
  'CSV with empty columns': `,key,,value\n,grün,,voilà,\n,b,,${QUOTED},\n`,
  TSV: 'value\tkey\nvoilà\tgrün\na, "b"; {c} 🌍\tb\n',
}

const withFields = (fields: object, options?: InputOptions) =>
  read(JSON.stringify({ key: 'k', value: 'v', ...fields }), options)

describe('kvctl load: input', () => {
  for (const [format, text] of Object.entries(FILES)) {
    it(`reads ${format} with any mark and line ends, wherever its chunks end`, async () => {
      for (const [name, encode] of Object.entries(ENCODINGS)) {
        for (const chunkBytes of [1, 7, 1 << 16]) {
          const { pairs, errors } = await read(encode(text), {}, chunkBytes)
          assert.deepEqual({ pairs, errors }, { pairs: PAIRS, errors: '' }, `${name} ${chunkBytes}`)
        }
      }
    })
  }

  it('reads empty input as no rows', async () => {
    for (const text of ['', '\n\n', '[]', '\ufeff', 'key,value']) {
      assert.deepEqual(await read(text), { rows: [], pairs: [], errors: '' })
    }
  })

  it('reads an expiry as a date or as Unix time in any unit', async () => {
    const times = [
      '2100-01-01T01:00:00+01:00',
      '2100-01-01T01:30:00.000+0130',
      '2100-01-01 01:00:00+01',
      '2099-12-31 19:00:00 -0500',
      '2100-01-01 00:00:00 UTC',
      '2100-01-01T00:00Z',
      4102444800,
      '4102444800',
      4102444800e3,
      4102444800e6,
    ]
    for (const expiry of times) {
      assert.equal((await withFields({ expiry })).rows[0]?.expiry, 4102444800e6)
    }
    for (const expiry of [
      3600,
      -2,
      41024448000,
      '2100-01-01',
      '2100-01-01 12:00:00',
      '1/2/2100',
      [],
    ]) {
      assert.match((await withFields({ expiry })).errors, /^line 1: "expiry"/)
    }
  })

  it('reads ttl and keyspace, and rejects contradictions', async () => {
    const [row] = (await withFields({ TTL: '30m', keyspace: 'users', expiry: null })).rows
    assert.deepEqual([row?.ttlMs, row?.keyspace, row?.expiry], [1_800_000, 'users', 0])
    assert.equal((await withFields({ ttl: 60 })).rows[0]?.ttlMs, 60_000)
    assert.match((await withFields({ ttl: 0 })).errors, /a positive duration/)
    assert.match((await withFields({ ttl: 1, expiry: 4102444800 })).errors, /not both/)
    assert.match((await withFields({ keyspace: 'a' }, { keyspace: 'b' })).errors, /--keyspace/)
    assert.match((await withFields({ Ttl: 1, TTL: 2 })).errors, /twice/)
  })

  it('keeps the first character of padded cells and of column names', async () => {
    for (const first of '/_()\x01\x08?é') {
      const text = `${first}x`
      const { pairs } = await read(`${text}, value\n${text}, ${text}\n`, { keyColumn: text })
      assert.deepEqual(pairs, [[text, text]])
    }
  })

  it('keeps the spaces inside the quotes of a padded cell', async () => {
    assert.deepEqual((await read('key, value\n"k " , " v "\n')).pairs, [['k ', ' v ']])
  })

  it('reads quotation marks that cannot enclose a TSV cell as text', async () => {
    for (const last of ['never closed', '"x" y', 'é""']) {
      const rows = Object.entries({ a: '"To be', b: 'grün', c: last, d: '' })
      for (const end of ['\n', '\r\n', '\n\n']) {
        const text = [['key', 'value'], ...rows].map((row) => row.join('\t') + end).join('')
        const { pairs, warnings } = await warned(text, {}, 3)
        assert.deepEqual(pairs, rows)
        assert.match(warnings, /read as text/)
      }
    }
  })

  it('reads the quoted TSV of a spreadsheet with a warning, or as --quotes says', async () => {
    const sheet = await warned('key\tvalue\na\t"1\n""2"""\n')
    assert.deepEqual(sheet.pairs, [['a', '1\n"2"']])
    assert.match(sheet.warnings, /--quotes literal/)
    const joined = await warned('key\tvalue\na\t"1\nb\t2"\n', { quotes: 'csv' })
    assert.deepEqual([joined.pairs, joined.warnings], [[['a', '1\nb\t2']], ''])
    const literal = await warned('key\tvalue\n"a\t"1"\n', { quotes: 'literal' })
    assert.deepEqual([literal.pairs, literal.warnings], [[['"a', '"1"']], ''])
  })

  it('keeps a quoted TSV cell whole if its lines have tabs but are not rows', async () => {
    for (const value of ['all:\n\tmake', 'x\ty\n1\t2', 'say "hi"\nto\tall']) {
      const { pairs, warnings } = await warned(`key\tvalue\na\t"${value.replaceAll('"', '""')}"\n`)
      assert.deepEqual(pairs, [['a', value]])
      assert.match(warnings, /if those lines are rows/)
    }
    assert.deepEqual((await read('key\tvalue\tttl\na\t"1\n2"\t5m\n')).pairs, [['a', '1\n2']])
  })

  it('does not join TSV rows that omit an optional column', async () => {
    const text = (c: string) => `key\tvalue\tttl\na\t"To be\nb\tx\t5m\nc\t${c}\n`
    const { pairs } = await warned(text('open'))
    assert.deepEqual(pairs, Object.entries({ a: '"To be', b: 'x', c: 'open' }))
    await assert.rejects(read(text('27"')), /line 2: .*ambiguous.*--quotes/)
  })

  it('decodes a Consul export, and stops at rows that resemble one', async () => {
    const rows = ['ZGIx', '', '/w=='].map((value) => ({ key: 'k', flags: 0, value }))
    const exported = JSON.stringify(rows, undefined, '\t')
    for (const text of [exported, exported.replaceAll('\n', '\r\n')]) {
      const values = (await warned(text, {}, 3)).rows.map(({ value }) => value)
      assert.deepEqual(values, ['db1', '', Uint8Array.of(255)])
    }
    await assert.rejects(read(JSON.stringify(rows)), /--format consul/)
    assert.deepEqual((await read(exported, { valueColumn: 'value' })).pairs[0], ['k', 'ZGIx'])
    const api =
      '[{"Key":"a","Value":"ZGIx","Flags":0,"ModifyIndex":7},{"Key":"b","Value":null},{"Key":"c","Value":"?"}]'
    const { pairs, errors } = await read(api, { format: 'consul' })
    assert.deepEqual(pairs, Object.entries({ a: 'db1', b: '' }))
    assert.match(errors, /not base64/)
  })

  it('takes a numeric id for the key if its field is named', async () => {
    for (const id of ['1', '9007199254740993']) {
      const { pairs } = await read(`{"id":${id},"value":"x"}`, { keyColumn: 'id' })
      assert.deepEqual(pairs, [[id, 'x']])
    }
  })

  it('reads 1999.0 as an integer, but neither 1.000 nor 1.5', async () => {
    await assert.rejects(read('key,value\nb,1.000', { int: true }), /--decimal/)
    const { pairs } = await read('key,value\na,1999.0\nc,1.5', { int: true })
    assert.deepEqual(pairs, [['a', 1999n]])
  })

  it('matches column names in any letter case', async () => {
    await assert.rejects(read('key,value,Value\n'), /given twice/)
    const options = { keyColumn: 'SKU', valueColumn: 'cents', int: true }
    assert.deepEqual((await read('sku,note,cents\na,x,5\n', options)).pairs, [['a', 5n]])
  })

  it('needs a header, or --no-header with an unambiguous delimiter', async () => {
    await assert.rejects(read('a,1\nb,2\n'), /--no-header/)
    assert.deepEqual((await read('a;1\n', { header: false })).pairs, [['a', '1']])
    await assert.rejects(read('a;1,5\n', { header: false }), /--delimiter/)
    assert.deepEqual((await read('a;1,5\n', { header: false, delimiter: ';' })).pairs, [
      ['a', '1,5'],
    ])
  })

  it('names the line of an invalid row and reads the others', async () => {
    const csv = await read('key,value\na,"1\n2"\nb,1,5\nTotal\nd,\n')
    assert.match(csv.errors, /^line 4: expected 2.*found 3.*\nline 5: .*$/)
    assert.deepEqual(csv.pairs, [
      ['a', '1\n2'],
      ['d', ''],
    ])
    const array = await read('[\n{"key":"a"},\n{"key":"b","value":1}]')
    assert.match(array.errors, /^line 2: "value" is missing; --whole-row .*$/)
    assert.deepEqual(array.pairs, [['b', 1n]])
    const commented = await read('# dump\n{"key":"b","value":1}')
    assert.match(commented.errors, /^line 1: not JSON/)
    assert.equal(commented.rows.length, 1)
  })

  it('rejects unmatched quotation marks, which would swallow rows', async () => {
    for (const rows of ['a,"say \\"hi\\""', 'a,"x" y']) {
      const { pairs, errors } = await read(`key,value\n${rows}\nd,5" disk\ne,"""x"" y"`)
      assert.match(errors, /^line 2: unmatched quotation marks/)
      assert.deepEqual(pairs, [
        ['d', '5" disk'],
        ['e', '"x" y'],
      ])
    }
    assert.deepEqual((await read('key\tvalue\na\t"x" y\n')).pairs, [['a', '"x" y']])
  })

  it('stops at a quotation mark that would change other rows', async () => {
    for (const text of [
      'key,value\na,"open\nb,2\nc,"x"\nd,4\n',
      'key\tvalue\nb\t"open\nc "x" y\n',
      'key\tvalue\na\t"open\nb\t"x"\n',
      'key\tvalue\na\t"open\nb\t"two\nlines"\n',
    ])
      await assert.rejects(read(text), /line [24]: .*quotation mark.*--quotes literal/, text)
    assert.match((await warned('key,value\na,"open\nb,5"\n')).warnings, /if those lines are rows/)
  })

  it('takes neither the delimiter nor the width of rows from the first row alone', async () => {
    const rows = (row: string): string => `${row}\n`.repeat(11)
    const bare = { header: false }
    assert.equal((await read(`a,b,c;d\n${rows('k,1')}`, bare)).rows.length, 11)
    await assert.rejects(read(`a;b;c,d\n${rows('k;1,5')}`, bare), /--delimiter/)
    const header = 'key,value,keyspace\n'
    assert.equal((await read(`${header}a,1\n${rows('k,1,,')}`)).errors, '')
    const moved = await read(`${header}a,Smith, John,\n${rows('k,1,')}b,Doe, Jane,\n`)
    assert.match(moved.errors, /^line 2: expected 3 .*\nline 14: expected 3 /)
  })

  it('reads omitted last cells as empty with --accept short-rows', async () => {
    const accept = ['short-rows'] as const
    for (const delimiter of [',', ';', '\t']) {
      const [short, full] = await Promise.all(
        ['a,1,x\r\nb,2\r\nc\r\n', 'a,1,x\r\nb,2,\r\nc,,\r\n'].map((rows) =>
          load(`id,price,note\r\n${rows}`.replaceAll(',', delimiter), { accept }),
        ),
      )
      assert.deepEqual([short!.documents, short!.errors], [full!.documents, ''])
    }
    assert.deepEqual((await read('key,ttl,value\na,5m\n', { accept })).pairs, [['a', '']])
  })

  it('stores no row that has lost a cell, whichever it is', async () => {
    const cells = ['b', 'Bob', 'Rome', 'Italy']
    for (const options of [{ wholeRow: true }, { valueColumn: 'city' }]) {
      for (const lost of cells.keys()) {
        const text = `key,name,city,country\na,Ada,Oslo,Norway\n${cells.toSpliced(lost, 1).join()}\n`
        await assert.rejects(read(text, options), /line 3: expected 4 .*--accept short-rows/)
      }
    }
  })

  it('reads the -1 of Redis as no expiry, and keeps the TTL of the other rows', async () => {
    for (const text of [
      '{"key":"a","value":"x","ttl":-1}\n{"key":"b","value":"x","ttl":1800,"expiry":"-1"}\n',
      'key;value;TTL\na;x;-1.0\nb;x;1800.0\n',
    ]) {
      const { rows } = await read(text)
      assert.deepEqual(
        rows.flatMap(({ ttlMs, expiry }) => [ttlMs, expiry]),
        [0, 0, 1_800_000, 0],
      )
    }
    const [gone] = (await read('{"key":"a","value":null,"ttl":-2}\n')).rows
    assert.deepEqual([gone!.expiry, gone!.ttlMs], [1, 0], 'the row has expired')
    assert.match((await read('key,value,ttl\na,x,-3\n')).errors, /-1 for none.*in every row/)
    const foreign = read('name,value,ttl\na,x,-1\nb,x,5\n', { keyColumn: 'name' })
    await assert.rejects(foreign, /line 3: [^-]*--accept ttl/)
  })

  it('does not suspect a complete last row that lacks its line break', async () => {
    const { pairs, warnings } = await warned('key,value\na,1250.50\nb,12')
    assert.deepEqual([pairs.at(-1), warnings], [['b', '12'], ''])
  })

  it('reports a short row that is cut off, lacks its key, or is a line of text', async () => {
    for (const quotes of [undefined, 'literal'] as const) {
      for (const last of ['c', 'c,3']) {
        const { documents, errors } = await load(`id,price,note\nb,2,\n${last}`, { quotes })
        assert.deepEqual(Object.keys(documents), ['é:b'])
        assert.match(errors, /^line 3: .*cut off/)
      }
    }
    const footers = ['(3 rows)', 'Total', '```', '---', 'a;x'].map((it) => `id,note\n${it}\n`)
    for (const text of ['note,price,id\nx,1\n', ...footers])
      assert.match((await load(text)).errors, /^line 2: expected \d columns, found \d$/)
    assert.deepEqual((await read('key,value,ttl\na,1')).pairs, [['a', '1']])
  })

  it('names --format map if one member makes a large object a row', async () => {
    const members = Array.from({ length: 11 }, (_, at) => [`k${at}`, { price: at }])
    const text = JSON.stringify({ ...Object.fromEntries(members), value: 1 })
    assert.match((await load(text)).warnings(), /--format map/)
    assert.match(
      (await load(text, { target: undefined, wholeRow: undefined })).warnings(),
      /--format map/,
    )
  })

  it('rejects a cell that has moved into another column', async () => {
    const moved = await read('key,value,keyspace\nx,y,\na,Smith, John,\n')
    assert.match(moved.errors, /^line 3: expected 3 columns, found 4/)
  })

  it('keeps the spaces of a value when a quoted column name has some', async () => {
    const { pairs } = await read('key,"a, b"\nk, v \n', { valueColumn: 'a, b' })
    assert.deepEqual(pairs, [['k', ' v ']])
  })

  it('does not guess whether the point in a ttl separates thousands', async () => {
    assert.match((await read('key;value;ttl\na;1;3.600')).errors, /^line 2: .*3600 or 3\.600s/)
    for (const ttl of ['3.600s', 3.6])
      assert.equal((await withFields({ ttl })).rows[0]?.ttlMs, 3600)
  })

  it('rejects in a dry run what the client would reject', () => {
    const target = dryRunTarget(new Output('json', false, () => undefined))
    assert.throws(() => target.put('k', '\ud800', {}), { code: 'INVALID_ARGUMENT' })
    assert.throws(() => target.put('k', 'v', { ttlMs: 90_000 * 86_400_000 }), /TTL/)
  })

  it('fails on input that is truncated or is not text', async () => {
    await assert.rejects(read('[{"key":"a","value":1},\n'), /ends inside the array/)
    await assert.rejects(read('[\n{"key":"a","val'), /line 2: this row is never closed/)
    await assert.rejects(read('key,value\na,1\nb,"2\nc,3\n'), /line 3: a quotation mark/)
    for (const bytes of [
      gzipSync('key,value'),
      ...['\ufeffa,1\n', 'a,1\n'].map((it) => Buffer.from(it, 'utf16le')),
    ])
      await assert.rejects(read(bytes, { header: false }), /not UTF-8 text; .*iconv/)
  })

  it('stops at the line of a byte that is not UTF-8, wherever the chunks end', async () => {
    for (const end of ['\n', '\r\n', '\r']) {
      for (const last of ['b,grün\n', 'b,\xc3']) {
        const bytes = Buffer.from(`key,value\na,1\n\n${last}`.replaceAll('\n', end), 'latin1')
        for (const chunkBytes of [1, 5, 1 << 16])
          await assert.rejects(read(bytes, {}, chunkBytes), /line 4: the input is not UTF-8/)
      }
    }
    assert.deepEqual((await read('key,value\na,\ufffd\n')).pairs, [['a', '\ufffd']])
  })

  it('limits nesting and digits before parsing, and reads long escaped text', async () => {
    const deep = `{"key":"a","value":${'['.repeat(100_000)}${']'.repeat(100_000)}}`
    assert.match((await read(deep)).errors, /limit is 64 levels/)
    assert.match((await read(`{"key":"a","value":${'9'.repeat(1 << 20)}}`)).errors, /^.{1,200}$/)
    const value = '\\"'.repeat(1 << 20)
    assert.equal((await withFields({ value })).rows[0]?.value, value)
  })

  for (const start of ['{"key":"a","value":"', '[{"key":"a","value":"', 'key,value\na,']) {
    it(`stops reading an endless row at the limit: ${start.replace('\n', ' ')}`, async () => {
      const piece = Buffer.alloc(1 << 20, 'y')
      let taken = 0
      async function* endless() {
        yield await Promise.resolve(Buffer.from(start))
        for (; ; taken += piece.length) yield piece
      }
      const { records } = await openInput(endless(), {})
      await assert.rejects(Readable.from(records).toArray(), /line [12]: too long.* 32\.0 MiB/)
      assert.ok(taken <= RECORD_BYTES_MAX + piece.length)
    })
  }
})
