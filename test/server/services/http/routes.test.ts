import assert from 'node:assert/strict'
import * as fc from 'fast-check'
import { Validator } from '@seriousme/openapi-schema-validator'
import { RingKvError } from '../../../../src/base/errors.ts'
import { currentScope } from '../../../../src/flow/request-scope.ts'
import { encodeError } from '../../../../src/net/wire/error-codec.ts'
import { wire } from '../../../../src/net/wire/protobuf.ts'
import * as schemas from '../../../../src/server/services/http/response-schemas.ts'
import { runs } from '../../../properties.ts'
import { assertProblem, useApi, type ApiRig } from './api-rig.ts'

const typed = (type: string) => ({ 'content-type': type })
const JSON_BODY = typed('application/json')
const NOTATION = typed('application/vnd.ringkv.value+json')
const MERGE_PATCH = typed('application/merge-patch+json')

describe('the routes of the HTTP API', () => {
  const rigs = useApi()
  let api: ApiRig
  beforeEach(() => (api = rigs.current))

  const newId = async () => ({
    'ringkv-operation': (await api.ok('POST /v1/operations')).json.operation,
  })
  const tagOf = async (key: string) => (await api.ok(`GET /keys/${key}`)).headers.etag!
  const contextOf = async (key: string) =>
    (await api.send(`GET /keys/${key}`)).headers['ringkv-context']

  it('are described by an OpenAPI file that a validator accepts', async () => {
    const { json } = await api.ok('GET /v1/openapi.json')
    const validator = new Validator()
    assert.deepEqual(await validator.validate(json), { valid: true })
    validator.resolveRefs()
    assert.equal(json.paths['/v1/keyspaces/{keyspace}/keys/{key}'].put.operationId, 'put')
  })

  it('are described with int64 for every integer beyond 32 bits', async () => {
    const formats = new Set<unknown>()
    JSON.parse((await api.ok('GET /v1/openapi.json')).text, (_, node) => {
      if (node?.type === 'integer' && !(node.maximum < 2 ** 31)) formats.add(node.format)
      return node
    })
    assert.deepEqual([...formats], ['int64'])
  })

  it('refuse a time in seconds or milliseconds', async () => {
    for (const time of [1_798_430_400, 1_798_430_400_000]) {
      const lines = [
        'keys/a?at',
        'scan?minTimestamp',
        'history/a?at',
        'conflicts/a?at',
        'watch?from',
      ]
      for (const line of lines)
        assertProblem(
          await api.send(`GET /${line}=${time}`),
          400,
          'INVALID_ARGUMENT',
          /microseconds/,
        )
      const body = { if: [{ key: 'a', is: '<', timestamp: time }], then: [] }
      assertProblem(await api.send('POST /txn', body), 400, 'INVALID_ARGUMENT', /microseconds/)
    }
  })

  it('store each type of value by its media type, and return it as itself', async () => {
    const cases = [
      [{}, 'plain é', 'text/plain; charset=utf-8', 'plain é'],
      [typed('application/x-www-form-urlencoded'), 'a=b&c', 'text/plain; charset=utf-8', 'a=b&c'],
      [typed('text/plain; charset=UTF-8'), '{<html>', 'text/plain; charset=utf-8', '{<html>'],
      [typed('text/plain'), '', 'text/plain; charset=utf-8', ''],
      [
        JSON_BODY,
        '{ "b": 9007199254740993, "a": null }',
        'application/json',
        '{"a":null,"b":9007199254740993}',
      ],
      [JSON_BODY, '5', 'application/json', '5'],
      [
        typed('application/octet-stream'),
        Buffer.of(0, 255),
        'application/octet-stream',
        Buffer.of(0, 255),
      ],
      [NOTATION, ' 0 ', NOTATION['content-type'], '0'],
      [
        NOTATION,
        '-9223372036854775808',
        NOTATION['content-type'],
        '{"int":"-9223372036854775808"}',
      ],
      [
        NOTATION,
        '[1, "a", {"bytes": "AP8="}]',
        NOTATION['content-type'],
        '[1,"a",{"bytes":"AP8="}]',
      ],
      [NOTATION, '{"json": [1]}', 'application/json', '[1]'],
    ] as const
    for (const [headers, sent, type, returned] of cases) {
      const put = await api.ok('PUT /keys/typed', sent, headers)
      const got = await api.ok('GET /keys/typed')
      assert.deepEqual([got.headers['content-type'], got.bytes], [type, Buffer.from(returned)])
      assert.equal(got.headers['ringkv-context'], schemas.written.parse(put.json).context)
      assert.equal(put.headers.etag, type === 'application/json' ? undefined : got.headers.etag)
      assert.equal(got.headers['x-content-type-options'], 'nosniff')
      assert.equal(got.headers['cache-control'], 'private, no-cache, no-transform')
    }
    const head = await api.ok('HEAD /keys/typed')
    assert.deepEqual([head.text, head.headers['content-length']], ['', '3'])
    await api.ok('DELETE /keys/typed')
    assertProblem(await api.send('GET /keys/typed'), 404, 'NOT_FOUND')
    assertProblem(
      await api.send('GET /v1/keyspaces/none/keys/a?timeoutMs=50'),
      404,
      'KEYSPACE_UNKNOWN',
    )
  })

  it('decode a key once, to any bytes, and never normalize it', async () => {
    const escaped = (key: Uint8Array) => Buffer.from(key).toString('hex').replace(/../g, '%$&')
    const check = async (path: string, key: Buffer) => {
      await api.ok(`PUT /keys/${path}`, path, typed('text/plain'))
      assert.equal((await api.ok(`GET /keys?key=${escaped(key)}`)).text, path)
      const then = [{ op: 'get', key: { bytes: key.toString('base64') } }]
      assert.equal((await api.ok('POST /txn', { then })).json.results[0].value, path)
    }
    for (const key of ['a/../b', '/a//b/', '.', 'a+b;c=d', 'a:b*'])
      await check(key, Buffer.from(key))
    await check('%2541%2F', Buffer.from('%41/'))
    const keys = fc.uint8Array({ minLength: 1, maxLength: 12 })
    await fc.assert(
      fc.property(keys, (key) => check(escaped(key), Buffer.from(key))),
      runs(15),
    )
    await api.ok('PUT /keys?key=a+b', 'space')
    assert.equal((await api.ok('GET /keys/a%20b')).text, 'space')
  })

  it('never merge under If-Match, whichever method writes', async () => {
    const writes = [
      ['PUT', '{"b":2}', JSON_BODY],
      ['PATCH', '{"b":2}', MERGE_PATCH],
      ['DELETE', undefined, {}],
    ] as const
    await api.ok('PUT /keys/other', {})
    for (const [method, body, headers] of writes) {
      const write = (tag: string) =>
        api.send(`${method} /keys/guarded`, body, { ...headers, 'if-match': tag })
      await api.ok('PUT /keys/guarded', {})
      const stale = await tagOf('guarded')
      await api.ok('PUT /keys/guarded', { a: 1 })
      const tag = await tagOf('guarded')
      for (const wrong of [stale, `W/${tag}`, '""', '"?"', '"AAAA"', await tagOf('other')]) {
        assertProblem(await write(wrong), 412, 'CONFLICT')
      }
      for (const bad of [`${tag}, ${stale}`, tag.slice(1, -1)])
        assertProblem(await write(bad), 400, 'INVALID_ARGUMENT')
      assert.equal(await tagOf('guarded'), tag)
      const written = await write(tag)
      assert.equal(written.status, 200, written.text)
      if (body) assert.equal(written.headers['ringkv-context'], await contextOf('guarded'))
      assert.equal((await write('*')).status, method === 'DELETE' ? 412 : 200)
    }
  })

  it('do not match the tag of a value that has expired', async () => {
    const { headers } = await api.ok('PUT /keys/brief?ttlMs=2000', 'a')
    await api.cluster.time.pass(2100)
    const condition = { 'if-match': headers.etag! }
    assertProblem(await api.send('PUT /keys/brief', 'b', condition), 412, 'CONFLICT')
    assertProblem(await api.send('DELETE /keys/brief', undefined, condition), 412, 'CONFLICT')
    const missing = { 'if-match': `"${String(await contextOf('brief'))}"` }
    assertProblem(await api.send('PUT /keys/brief', 'b', missing), 412, 'CONFLICT')
    assertProblem(await api.send('GET /keys/brief'), 404, 'NOT_FOUND')
  })

  it('create a key once under If-None-Match, and answer a conditional read with 304', async () => {
    const absent = { 'if-none-match': '*' }
    const { headers } = await api.ok('PUT /keys/once', 'first', absent)
    assertProblem(await api.send('PUT /keys/once', 'second', absent), 412, 'CONFLICT')
    assertProblem(await api.send('DELETE /keys/once', undefined, absent), 412, 'CONFLICT')
    const read = (tag: string) => api.send('GET /keys/once', undefined, { 'if-none-match': tag })
    const cached = await read(`"x", W/${headers.etag!}`)
    assert.deepEqual([cached.status, cached.text, cached.headers.etag], [304, '', headers.etag])
    assert.equal((await read('"x"')).text, 'first')
    assertProblem(
      await api.send('GET /keys/once', undefined, { 'if-match': '"AAAA"' }),
      412,
      'CONFLICT',
    )
  })

  it('return the stored value of a merge with its context, and explain a conflict', async () => {
    const none = await contextOf('cart')
    const merge = (context: unknown, value: object, more = {}) =>
      api.send('POST /merge/cart', { context, value, ...more })
    const first = (await merge(none, { tea: 1 })).json
    assert.deepEqual([first.outcome, first.value], ['APPLIED', { json: { tea: 1 } }])
    const second = (await merge(none, { jam: 1 })).json
    assert.deepEqual([second.outcome, second.value], ['MERGED', { json: { jam: 1, tea: 1 } }])
    assert.deepEqual(first.stored, { value: first.value, context: first.context })
    assert.deepEqual(second.stored, { value: second.value, context: await contextOf('cart') })
    await merge(second.stored.context, { jam: 1, tea: 2 })
    const refused = await merge(second.stored.context, { jam: 1, tea: 4 })
    assertProblem(refused, 409, 'CONFLICT')
    assert.deepEqual(refused.json.conflicts[0].fields, [
      { path: '/tea', base: 1, theirs: 2, mine: 4, truncated: false },
    ])
    const counted = await merge(
      second.stored.context,
      { jam: 1, tea: 4 },
      { merge: { '/tea': 'counter' } },
    )
    assert.deepEqual(counted.json.value, { json: { jam: 1, tea: 5 } })
    const { conflicts } = schemas.conflictLog.parse((await api.ok('GET /conflicts/cart')).json)
    assert.deepEqual(
      conflicts.map(({ outcome }) => outcome),
      ['MERGED', 'REJECTED', 'MERGED'],
    )
    const { rows, complete } = schemas.history.parse(
      (await api.ok('GET /history/cart?limit=2')).json,
    )
    assert.deepEqual([rows.length, complete], [2, false])
    assert.deepEqual(
      rows.map(({ clock }) => clock),
      [conflicts[0]!.merged!.clock, conflicts[0]!.theirs!.clock],
    )
    assert.equal(
      (await api.ok(`GET /keys/cart?at=${rows[1]!.timestamp}`)).text,
      '{"jam":1,"tea":2}',
    )
    assertProblem(await merge('', {}), 400, 'INVALID_ARGUMENT')
  })

  it('return the value that has won to a merge that has lost', async () => {
    await api.ok('PUT /keys/won', 'theirs')
    const { gateway } = api.options
    const context = await contextOf('won')
    const timestamp = Number((await api.ok('GET /keys/won')).headers['ringkv-timestamp'])
    // Only an offline edit from a clock that is ahead can make an online write lose.
    const losing = await rigs.another({
      gateway: {
        request: (from, request) =>
          request.put
            ? from.respond(request.id, {
                written: { outcome: wire.WriteOutcome.WRITE_OUTCOME_LOST, timestamp },
              })
            : gateway.request(from, request),
      },
    })
    const { json } = await losing.ok('POST /merge/won', {
      context,
      value: 'mine',
      onConflict: 'lww',
    })
    assert.deepEqual(json, {
      outcome: 'LOST',
      timestamp,
      value: 'theirs',
      stored: { value: 'theirs', context },
    })
  })

  it('refuse every write with the plain context of a merge or patch that stored more', async () => {
    const { context } = (await api.ok('PUT /keys/note', { body: '' })).json
    const patched = await api.ok('PATCH /keys/note', { title: 'Minutes' }, MERGE_PATCH)
    const refuses = async ({ json, headers }: typeof patched) => {
      assert.equal(headers['ringkv-context'], json.context)
      const merge = await api.send('POST /merge/note', { context: json.context, value: {} })
      assertProblem(merge, 409, 'CONFLICT')
      assert.equal(merge.json.conflicts[0].cause, 'UNSEEN_VALUE')
      const tag = { 'if-match': `"${json.context}"` }
      assertProblem(await api.send('PUT /keys/note', {}, tag), 412, 'CONFLICT')
      const patch = await api.send('PATCH /keys/note', { title: null }, { ...MERGE_PATCH, ...tag })
      assertProblem(patch, 412, 'CONFLICT')
    }
    await refuses(patched)
    await refuses(await api.ok('POST /merge/note', { context, value: { body: 'We' } }))
    assert.deepEqual((await api.ok('GET /keys/note')).json, { body: 'We', title: 'Minutes' })
  })

  it('name a value that was cut "preview" in a conflict', async () => {
    const note = (letter: string) => ({ text: letter.repeat(5000) })
    const { context } = (await api.ok('PUT /keys/long', note('b'))).json
    await api.ok('PUT /keys/long', note('t'))
    const refused = await api.send('POST /merge/long', { context, value: note('m') })
    for (const { json } of [refused, await api.ok('GET /conflicts/long')]) {
      const [{ theirs, fields }] = json.conflicts
      assert.deepEqual([theirs.value, fields[0].theirs], [undefined, undefined])
      for (const cut of [theirs.preview.json.text, fields[0].preview.theirs])
        assert.match(cut, /^ttt/)
    }
  })

  it('patch a document, or leave it unchanged', async () => {
    const patch = (steps: object[]) =>
      api.send('PATCH /keys/doc', steps, typed('application/json-patch+json'))
    await api.ok('PATCH /keys/doc', { n: 1 }, MERGE_PATCH)
    const { json, headers } = await patch([{ op: 'increment', path: '/n', value: 2 }])
    assert.deepEqual(
      [json.stored.value, json.stored.context, headers.etag],
      [{ json: { n: 3 } }, await contextOf('doc'), undefined],
    )
    assertProblem(await patch([{ op: 'test', path: '/n', value: 1 }]), 409, 'PATCH_FAILED')
  })

  it('run every operation in a transaction, and its other branch', async () => {
    const then = [
      { op: 'put', key: 't1', value: { a: 1 }, ttlMs: 600_000, ifAbsent: true },
      { op: 'patch', key: 't1', patch: [{ op: 'add', path: '/b', value: 2 }], omitValue: true },
      { op: 'mergePatch', key: 't1', patch: { a: null } },
      { op: 'increment', key: 't2', by: { int: '9007199254740993' } },
      { op: 'append', key: 't3', elements: ['b', 'x', 3] },
      { op: 'prepend', key: 't3', elements: ['a'] },
      { op: 'remove', key: 't3', elements: ['x'] },
      { op: 'pop', key: 't3', from: 'back' },
      { op: 'delete', key: 't4' },
    ]
    const body = { if: [{ key: 't1', exists: false }], then, contexts: true, actor: 'ada' }
    const { results } = schemas.transacted.parse((await api.ok('POST /txn', body)).json)
    assert.deepEqual(
      results!.map((result) => ('value' in result ? result.value : undefined)),
      [
        undefined,
        undefined,
        { json: { b: 2 } },
        { int: '9007199254740993' },
        ['b', 'x', 3],
        ['a', 'b', 'x', 3],
        ['a', 'b', 3],
        [3],
        undefined,
      ],
    )
    const reads = [
      { op: 'get', key: 't1' },
      { op: 'length', key: 't3' },
      { op: 'range', key: 't3', start: -1 },
    ]
    const { json } = await api.ok('POST /txn', {
      if: [{ key: 't2', is: '<', value: 5 }],
      then: [],
      else: reads,
    })
    const [row, length, range] = json.results
    assert.deepEqual(
      [json.succeeded, row.author, row.expiry > row.timestamp, length.length, range.elements],
      [false, 'ada', true, 2, ['b']],
    )
    assertProblem(
      await api.send('POST /txn', { then: [{ op: 'increment', key: 't3', by: 1 }] }),
      409,
      'TYPE_MISMATCH',
    )
  })

  it('apply a write once under an operation id, and resolve its outcome', async () => {
    const id = await newId()
    const body = {
      then: [
        { op: 'increment', key: 'n1', by: 1 },
        { op: 'increment', key: 'n2', by: 1 },
      ],
    }
    const first = await api.ok('POST /txn', body, id)
    assert.equal(
      (await api.ok('POST /txn', body, { ...id, 'ringkv-low-water': '1' })).text,
      first.text,
    )
    assert.equal((await api.ok('GET /keys/n1')).text, '1')
    const resolve = async (operation: string) =>
      (
        await api.ok('POST /resolve', {
          operation,
          keys: ['n1', { keyspace: 'default', key: 'n2' }],
        })
      ).json
    assert.deepEqual(await resolve(id['ringkv-operation']), {
      outcome: 'committed',
      timestamp: first.json.timestamp,
    })
    const unsent = await newId()
    assert.deepEqual(await resolve(unsent['ringkv-operation']), { outcome: 'aborted' })
    assertProblem(await api.send('POST /txn', body, unsent), 409, 'RETRY')
    const guarded = { ...(await newId()), 'if-match': await tagOf('n1') }
    const put = await api.ok('PUT /keys/n1', 'a', guarded)
    assert.equal((await api.ok('PUT /keys/n1', 'a', guarded)).text, put.text)
    const expired = {
      'ringkv-operation': `${'0'.repeat(32)}.1.${Number(put.headers['ringkv-time']) - 60e6}`,
    }
    assertProblem(await api.send('PUT /keys/n1', 'b', expired), 410, 'OUTCOME_EXPIRED')
  })

  it('page through keys in key order, in one snapshot', async () => {
    const keys = Array.from({ length: 25 }, (_, i) => `page/${String(i).padStart(2, '0')}`)
    const { timestamp } = (
      await api.ok('POST /txn', { then: keys.map((key) => ({ op: 'put', key, value: key })) })
    ).json
    const pages: unknown[][] = []
    for (let cursor: string | null = ''; cursor !== null;) {
      const page = schemas.page.parse(
        (await api.ok(`GET /scan?prefix=page/&limit=10&minTimestamp=${timestamp}&cursor=${cursor}`))
          .json,
      )
      pages.push(page.rows.map(({ value }) => value))
      cursor = page.cursor
      await api.ok('DELETE /keys/page/24')
    }
    assert.deepEqual(pages, [keys.slice(0, 10), keys.slice(10, 20), keys.slice(20)])
    const { rows } = (await api.ok('GET /scan?start=page/&end=page/03&reverse=true&keysOnly=true'))
      .json
    assert.deepEqual(
      rows.map(({ key, value }: never) => [key, value]),
      [2, 1, 0].map((i) => [keys[i], undefined]),
    )
    assertProblem(await api.send('GET /scan?cursor=AAAA'), 400, 'INVALID_ARGUMENT')
  })

  it('invite an automatic retry only if the request had no effect', async () => {
    const operation = { client: 'ab'.repeat(16), sequence: 1, expiry: 5 }
    const statuses = {
      OVERLOADED: 429,
      NO_QUORUM: 503,
      OUTCOME_UNKNOWN: 500,
      DISK_FULL: 507,
      UNIMPLEMENTED: 501,
    }
    const failing = await rigs.another({
      gateway: {
        request: (from, { id, put }) => {
          const code = put!.value!.string as keyof typeof statuses
          from.respond(id, {
            error: encodeError(
              new RingKvError(code, 'no', code === 'OUTCOME_UNKNOWN' ? { operation } : {}),
            ),
          })
        },
      },
    })
    for (const [code, status] of Object.entries(statuses)) {
      const answer = await failing.send('PUT /keys/a', code)
      assertProblem(answer, status, code)
      assert.equal(
        answer.headers['retry-after'],
        status === 429 || status === 503 ? '1' : undefined,
      )
      assert.equal(
        answer.json.operation,
        code === 'OUTCOME_UNKNOWN' ? `${operation.client}.1.5` : undefined,
      )
    }
  })

  it('report an unknown outcome if a bug strikes after a write was sent', async () => {
    const broken = await rigs.another({
      gateway: {
        request: (from, { id }) => {
          currentScope()!.commandSent(undefined)
          from.respond(id, {})
        },
      },
    })
    assertProblem(await broken.send('PUT /keys/a', 'a'), 500, 'OUTCOME_UNKNOWN')
    assert.equal(broken.recorded.events.splice(0).length, 1)
  })
})
