import assert from 'node:assert/strict'
import { keyOfText } from '../../src/base/ids.ts'
import { TargetCollection } from '../../src/load/target-collection.ts'
import { load } from './read-input.ts'

describe('a load into a collection', () => {
  it('warns of an index on the length of an array, which is no field', () => {
    const warnings: string[] = []
    const indexes = [{ name: 'size', fields: ['/tags/length', '/tags/0', '/box/length'] }]
    const collection = { name: 'c', prefix: keyOfText('c:'), merge: [], indexes }
    const target = new TargetCollection(collection, (text) => warnings.push(text))
    target.check({ tags: ['a'], box: { length: 2 } }, false)
    target.warnOfUnseenFields()
    assert.equal(warnings.length, 1)
    assert.match(warnings[0]!, /no record has a value .* "\/tags\/length"/)
  })

  it('converts CSV cells by the declared types, and leaves the others strings', async () => {
    const { documents, errors, warnings } = await load(
      'ID;zip;price;sold;at;views;place.lon;place.name;sizes;a.b\r\n' +
        '007;02134; -.50;TRUE;2026-03-01 12:00+01;9223372036854775807;-1e2;x;[1,2];5\r\n' +
        'ü;;;NULL;\\N;+0;;;42;\r\n',
    )
    assert.equal(errors + warnings(), '')
    assert.deepEqual(documents, {
      'é:007': {
        ID: '007',
        zip: '02134',
        price: -0.5,
        sold: true,
        at: '2026-03-01 12:00+01',
        views: 9223372036854775807n,
        place: { lon: -100, name: 'x' },
        sizes: [1, 2],
        'a.b': '5',
      },
      'é:ü': {
        ID: 'ü',
        zip: '',
        price: null,
        sold: null,
        at: null,
        views: 0,
        place: { lon: null, name: '' },
        sizes: 42,
        'a.b': '',
      },
    })
  })

  it('prefers a declared type to --json, and skips an ignored column', async () => {
    const options = { json: true, keyColumn: 'sku', ignoreColumn: ['price'] }
    const { documents } = await load('sku,zip,n,price\na,10115,5,free\n', options)
    assert.deepEqual(documents, { 'é:a': { sku: 'a', zip: '10115', n: 5 } })
  })

  for (const [name, cells] of Object.entries({
    price: ['$5', 'Infinity', '0x10', '1 00', '1,2,3', '1.234,567.8', '-'],
    sold: ['2', 'maybe'],
    at: ['2026-02-30', '1767225600', '-1h'],
  })) {
    it(`reports the line and column of a ${name} that does not fit`, async () => {
      for (const cell of cells) {
        const { documents, errors } = await load(`id,${name}\n1,\n2,"${cell}"\n3,\n`)
        assert.deepEqual(Object.keys(documents), ['é:1', 'é:3'])
        assert.ok(errors.startsWith(`line 3: column 2 ("${name}") is "${cell}"`), errors)
      }
    })
  }

  it('reads the relaxed and the canonical form of mongoexport', async () => {
    const records = [
      {
        _id: { $oid: '65f1' },
        id: 9,
        at: { $date: '2026-03-01T12:00:00+0100' },
        text: '{"$oid":"x"}',
      },
      {
        _id: { $numberInt: '2' },
        at: { $date: { $numberLong: '-1' } },
        sizes: [{ $numberLong: '-9007199254740993' }, { $numberDecimal: '1.50E+1' }],
      },
      { _id: { $numberDouble: '3.0' }, other: { $oid: 'x', more: { $minKey: 1 } } },
      { id: 4, place: { lon: { $numberDouble: 'NaN' } } },
    ]
    for (const input of [
      records.map((it) => JSON.stringify(it)).join('\n'),
      JSON.stringify(records, null, 2),
    ]) {
      const { documents, errors } = await load(input)
      assert.deepEqual(documents, {
        'é:65f1': { _id: '65f1', id: 9, at: '2026-03-01T11:00:00.000Z', text: '{"$oid":"x"}' },
        'é:2': { _id: 2, at: '1969-12-31T23:59:59.999Z', sizes: [-9007199254740993n, 15] },
        'é:3': { _id: 3, other: records[2]!.other },
      })
      assert.match(errors, /^line \d+: "\/place\/lon".*NaN/)
    }
  })

  it("gives a row of mongoexport's CSV the same id as its JSON", async () => {
    const _id = '65a'.repeat(8)
    assert.deepEqual((await load(`_id,price\nObjectId(${_id}),1\n`)).documents, {
      [`é:${_id}`]: { _id, price: 1 },
    })
  })

  it("unwraps the values inside the JSON cells of mongoexport's CSV", async () => {
    const csv = 'id,sizes,at2\n1,"[{""$numberLong"":""5""}]","{""$date"":""2026-03-01T00:00Z""}"\n'
    assert.deepEqual((await load(csv, { json: true })).documents, {
      'é:1': { id: 1, sizes: [5], at2: '2026-03-01T00:00:00.000Z' },
    })
  })

  it('reads a UUID in each form of mongoexport, unless its byte order is unknown', async () => {
    const [uuid, base64] = ['c8edabc3-f738-4ca3-b68d-ab92a91478a3', 'yO2rw/c4TKO2jauSqRR4ow==']
    for (const _id of [
      { $binary: { base64, subType: '04' } },
      { $binary: base64, $type: '04' },
      { $uuid: uuid },
    ]) {
      assert.deepEqual((await load(JSON.stringify({ _id, refs: [_id] }))).documents, {
        [`é:${uuid}`]: { _id: uuid, refs: [uuid] },
      })
    }
    const legacy = JSON.stringify({ _id: { $binary: { base64, subType: '03' } } })
    assert.match((await load(legacy)).errors, /--key-column/)
  })

  it('does not read an ignored field, except for the id', async () => {
    const record = '{"_id":{"$oid":"a"},"n":1,"score":[{"$numberDouble":"NaN"}]}'
    assert.match((await load(record)).errors, /--ignore-column "score"/)
    const options = { ignoreColumn: ['score', '_id'] }
    for (const input of [record, '_id,score,n,score\na,x,1,y\n']) {
      const json = input === record ? {} : { json: true }
      assert.deepEqual((await load(input, { ...options, ...json })).documents, { 'é:a': { n: 1 } })
    }
  })

  it('reads an object from ids to documents, even if one id is "id"', async () => {
    const map = { de: { price: { $numberInt: '1' }, secret: 1 }, id: { price: 2 }, xx: null }
    for (const format of [undefined, 'map'] as const) {
      for (const indent of [0, 2]) {
        const options = { format, ignoreColumn: ['secret'] }
        const { documents, errors } = await load(JSON.stringify(map, null, indent), options)
        assert.deepEqual(documents, { 'é:de': { price: 1 }, 'é:id': { price: 2 } })
        assert.match(errors, /key "xx": expected a JSON object$/)
      }
    }
    assert.deepEqual((await load('{"a":{},\n "b":{}}')).documents, { 'é:a': {}, 'é:b': {} })
    assert.deepEqual((await load('{"id":{"$oid":"a"},"b":{}}')).documents, {
      'é:a': { id: 'a', b: {} },
    })
  })

  it('refuses an object that wraps the documents, unless the format is given', async () => {
    const players = { ada: { price: 1 }, bob: { price: 2 } }
    for (const wrapper of [
      { players },
      { meta: { version: 1 }, players },
      { players: { count: 2, ...players } },
      { data: { players: Object.values(players) } },
    ]) {
      const text = JSON.stringify(wrapper, null, 2)
      await assert.rejects(load(text), /may be one document or hold several.*--format map/)
      const { documents } = await load(text, { format: 'map' })
      assert.deepEqual(Object.values(documents), Object.values(wrapper))
    }
    const map = { ada: { price: 1, place: { lon: 2 } }, bob: { price: { $numberInt: '2' } } }
    assert.equal(Object.keys((await load(JSON.stringify(map))).documents).length, 2)
  })

  it('leaves out a missing counter, and warns of one that is no integer', async () => {
    const { documents, warnings } = await load('id,views\n1,\n2,NA\n3,\\N\n4,5.0\n')
    assert.deepEqual(Object.values(documents), [
      { id: '1' },
      { id: '2' },
      { id: '3' },
      { id: '4', views: 5 },
    ])
    assert.equal(warnings(), '')
    for (const input of ['id,views\n1,1.5\n', '{"id":1,"views":null}', '{"id":1,"views":"1"}'])
      assert.match((await load(input)).warnings(), /"\/views" are not integers/)
  })

  it('refuses a record without an id, and a row of a dump', async () => {
    for (const line of [
      '{"id":""}',
      '{"id":null}',
      '{"name":1}',
      '{"key":"é:1","value":{"json":{}}}',
    ]) {
      const { documents, errors } = await load(line)
      assert.deepEqual(documents, {})
      assert.match(errors, /^line 1: /)
    }
    await assert.rejects(load('sku,price\na,1\n'), /"id".*--key-column/s)
  })

  it('warns of what queries would miss', async () => {
    assert.match((await load('{"id":1,"price":"5"}')).warnings(), /"\/price" are not a number/)
    const { target, warnings } = await load('id,Price,rank,zip\n1,5,7,x\n')
    target.warnOfUnseenFields()
    assert.match(warnings(), /"\/rank" has no type.*no record .* "\/price"/s)
    assert.doesNotMatch(warnings(), /zip/)
  })
})
