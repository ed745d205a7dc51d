/** Definitions, bounds and bodies as people and other languages write them. */
import assert from 'node:assert/strict'
import { assertProblem, useApi, type ApiRig } from './api-rig.ts'

describe('a collection with typed fields over HTTP', () => {
  const rigs = useApi()
  let api: ApiRig

  const query = (filter: string): string => `GET /query?collection=c&index=${filter}`
  const refuses = async (message: RegExp, line: string, body?: object): Promise<void> =>
    assertProblem(await api.send(line, body), 400, 'INVALID_ARGUMENT', message)

  beforeEach(async () => {
    api = rigs.current
    const typed = ['string', 'number', 'boolean', 'time'].map((type) => [
      type,
      [{ path: `/${type}`, type }],
    ])
    await api.ok('PUT /collections/c', {
      prefix: 'c:',
      indexes: { ...Object.fromEntries(typed), plain: ['/time'] },
    })
    await api.ok('PUT /keys/c:1', {
      string: '10115',
      number: -0.5,
      boolean: true,
      time: '1999-03-01T00:30+01:00',
    })
    await api.ok('PUT /keys/c:2', { string: '1.10', number: 7, boolean: false, time: '1999-03-01' })
    await api.ok('PUT /keys/c:3', { string: 10115, number: '9' })
  })

  it('reads values by the type of their field, and refuses those that do not fit', async () => {
    const cases = {
      'string&gte=10115': '1',
      'string&lt=%2210115%22': '2',
      'string&equals=[1.10]': '2',
      'number&gte=-.5&reverse=True': '21',
      'number&lt=007': '1',
      'boolean&gt=False': '1',
      'time&lt=1999-03-01': '1',
      'time&gte=1999&lt=now': '12',
      'time&gte=-1h': '',
      'time&equals=[null]': '3',
      'time&equals=[%2219990228T2330Z%22]': '1',
    }
    for (const [filter, ids] of Object.entries(cases)) {
      const { rows, warnings } = (await api.ok(query(filter))).json
      assert.deepEqual(
        [rows.map(({ key }: { key: string }) => key.at(-1)).join(''), warnings],
        [ids, undefined],
        filter,
      )
    }
    for (const filter of [
      'number&gt=ten',
      'number&gt=',
      'number&gt=%225%22',
      'boolean&gt=1',
      'time&gt=1700000000',
      'time&gt=2026-02-30',
      'time&gt=-5',
      'time&gt=null',
    ])
      assertProblem(await api.send(query(filter)), 400, 'INVALID_ARGUMENT', /gt/)
  })

  it('continues a query with a relative time after the clock has moved', async () => {
    const line = query('time&lt=-1h&limit=1')
    const { cursor } = (await api.ok(line)).json
    await api.cluster.time.pass(1_000)
    assert.equal((await api.ok(`${line}&cursor=${cursor}`)).json.rows[0].key, 'c:2')
  })

  it('selects by the type of the bound on a field without a type, and refuses a time', async () => {
    const count = async (filter: string) =>
      (await api.ok(`GET /count?collection=c&index=plain&${filter}`)).json.count as number
    assert.deepEqual([await count('lt=%22x%22'), await count('gt=5')], [2, 0])
    assert.equal(await count('gt=%221999-03-01T00:00:00.000Z%22'), 1)
    for (const bound of ['1999-03-01T00:00Z', 'now', '-1h']) {
      await refuses(/as text/, query(`plain&gt=%22${bound}%22`))
      await refuses(/as text/, `GET /count?collection=c&index=plain&lt=%22${bound}%22`)
    }
  })

  it('refuses a JSON object that is sent to a collection as text', async () => {
    const put = (key: string) =>
      api.send(`PUT /keys/${key}`, '{"a":1}', { 'content-type': 'text/plain' })
    const { status, json } = await put('c:4')
    assert.deepEqual([status, (await api.send('GET /keys/c:4')).status], [400, 404])
    assert.match(json.detail, /send a document as application\/json/)
    assert.equal((await put('other')).status, 200)
  })

  it('accepts the definition that it returns', async () => {
    await api.cluster.time.pass(2_000)
    const { json: shown } = await api.ok('GET /collections/c')
    assert.deepEqual(shown.indexes.time.types, ['time'])
    await api.ok('DELETE /collections/c')
    await api.ok('PUT /collections/c', shown)
    await api.cluster.time.pass(2_000)
    assert.deepEqual((await api.ok('GET /collections/c')).json, shown)
  })

  it('refuses new fields, rules and prefixes that will match nothing, unless told not to', async () => {
    const fields = ['/at desc', '/at:DESC', '/who /state', '/a,/b', '/at:time', '/tags[]', '/a/']
    const mistakes: (readonly [RegExp, string, object])[] = [
      ...fields.map(
        (field, at) => [/exactly such/, 'c', { indexes: { [`i${at}`]: [field] } }] as const,
      ),
      [/the merge rule for/, 'c', { merge: { '/a=max,/b': 'max' } }],
      [/the merge rule for/, 'c', { merge: { '/a': 'key:/id' } }],
      [/not a pattern/, 'u', { prefix: 'user:*' }],
      [/quotation marks/, 'q', { prefix: '“q:”' }],
    ]
    for (const [message, name, body] of mistakes) {
      const line = `PUT /collections/${name}`
      // The second refusal shows that the first has stored nothing.
      for (let round = 0; round < 2; round++) await refuses(message, line, body)
      await api.ok(line, { ...body, exactNames: true })
      await api.ok(line, body)
    }
    const hidden = { merge: { '/a': 'lww', '/a/b': 'max' }, exactNames: true }
    await refuses(/never applies/, 'PUT /collections/c', hidden)
    const merge = { '/*': 'lww', '/items': 'key:sku', '/items/*/qty': 'counter' }
    await api.ok('PUT /collections/c', {
      merge,
      indexes: { fine: ['/desc', '/first name', '/a/*/b'] },
    })
  })

  it('applies the rules of a write whose members are sorted', async () => {
    const { context } = (await api.ok('PUT /keys/best', { n: 10 })).json
    const merge = { '/*': 'counter', '/n': 'max' }
    for (const n of [50, 70]) await api.ok('POST /merge/best', { context, value: { n }, merge })
    assert.deepEqual((await api.ok('GET /keys/best')).json, { n: 70 })
  })

  it('ignores a byte order mark before JSON, and keeps it in text', async () => {
    for (const [line, type] of [
      ['PUT /collections/c', 'application/json'],
      ['PUT /keys/k', 'application/json'],
      ['PATCH /keys/k', 'application/merge-patch+json'],
      ['PUT /keys/k', 'application/vnd.ringkv.value+json'],
      ['PUT /keys/k', 'text/plain'],
    ] as const)
      assert.equal((await api.send(line, '\ufeff{}', { 'content-type': type })).status, 200, type)
    assert.equal((await api.ok('GET /keys/k')).text, '\ufeff{}')
  })

  it('has its required parameters marked in the OpenAPI file', async () => {
    const { paths } = (await api.ok('GET /v1/openapi.json')).json
    const parameters: { name: string; required?: boolean }[] =
      paths['/v1/keyspaces/{keyspace}/query'].get.parameters
    assert.deepEqual(
      parameters.filter(({ required }) => required).map(({ name }) => name),
      ['keyspace', 'collection', 'index'],
    )
  })
})
