import assert from 'node:assert/strict'
import * as fc from 'fast-check'
import { RequestPool } from '../../../../src/server/flow/memory/request-pool.ts'
import { ROUTES } from '../../../../src/server/services/http/routes.ts'
import { runs } from '../../../properties.ts'
import { assertProblem, BASE, useApi, type ApiRig } from './api-rig.ts'
import { testConnections, testIntake, testPools } from '../intake/support.ts'

const MIB = 2 ** 20
const head = (line: string, ...headers: string[]) =>
  [`${line.replace(' ', ` ${BASE}`)} HTTP/1.1`, 'Host: localhost', ...headers, '', ''].join('\r\n')
const statusesOf = (received: string) =>
  [...received.matchAll(/HTTP\/1\.1 (\d+) /g)].map(([, status]) => Number(status))

describe('bad requests to the HTTP API', () => {
  const rigs = useApi()
  let api: ApiRig
  beforeEach(() => (api = rigs.current))

  async function statusOfRaw(text: string, rig = api): Promise<number> {
    const raw = await rig.connect()
    raw.socket.write(text, 'latin1')
    await rig.until(() => raw.received.endsWith('}'))
    raw.socket.destroy()
    return statusesOf(raw.received)[0]!
  }

  it('get a status and a message that name the problem, and change nothing', async () => {
    const json = { 'content-type': 'application/json' }
    const put = (value: string) => `{"then":[{"op":"put","key":"bad","value":${value}}]}`
    const cases: [number, RegExp, ...Parameters<ApiRig['send']>][] = [
      [415, /Content-Type: application\/json/, 'PUT /keys/bad', ' {"a":1}'],
      [415, /text\/html/, 'PUT /keys/bad', 'a', { 'content-type': 'text/html' }],
      [415, /malformed/, 'PUT /keys/bad', 'a', { 'content-type': 'text' }],
      [415, /UTF-8/, 'PUT /keys/bad', 'a', { 'content-type': 'text/plain; charset=latin1' }],
      [415, /compressed/, 'PUT /keys/bad', 'a', { 'content-encoding': 'gzip' }],
      [415, /merge-patch/, 'PATCH /keys/bad', {}],
      [400, /^the body is not UTF-8 text: .*octet-stream/, 'PUT /keys/bad', Buffer.of(0xff)],
      [400, /invalid JSON/, 'PUT /keys/bad', '{"a":}', json],
      [400, /"ttl" is not known/, 'PUT /keys/bad?ttl=5', 'a'],
      [400, /ttlMs/, 'PUT /keys/bad?ttlMs=0', 'a'],
      [400, /ttlMs/, 'PUT /keys/bad?ttlMs=1e3', 'a'],
      [400, /^ttlMs in the query: .* without a sign, not .*-5/, 'PUT /keys/bad?ttlMs=-5', 'a'],
      [400, /^ttlMs/, `PUT /keys/bad?ttlMs=${'9'.repeat(400)}`, 'a'],
      [400, /^then in the body is required$/, 'POST /txn', {}],
      [400, /^then\[0\].key in the body is required$/, 'POST /txn', { then: [{ op: 'get' }] }],
      [400, /twice/, 'PUT /keys/bad?ttlMs=9000&ttlMs=9000', 'a'],
      [400, /__proto__/, 'PUT /keys/bad?__proto__=1', 'a'],
      [400, /%25/, 'PUT /keys/bad%', 'a'],
      [400, /%23/, 'PUT /keys/bad#1', 'a'],
      [400, /path and in its query/, 'PUT /keys/bad?key=bad', 'a'],
      [400, /no key/, 'PUT /keys/', 'a'],
      [400, /no keyspace/, 'PUT /v1/keyspaces//keys/bad', 'a'],
      [400, /no expiry/, 'PUT /keys/bad', 'a', { 'idempotency-key': 'a' }],
      [400, /ringkv-context/, 'PUT /keys/bad', 'a', { 'ringkv-context': 'AAAA' }],
      [400, /content-range/, 'PUT /keys/bad', 'a', { 'content-range': 'bytes 0-0/2' }],
      [400, /CLIENT.SEQUENCE/, 'PUT /keys/bad', 'a', { 'ringkv-operation': 'a.1.1' }],
      [400, /needs RingKV-Operation/, 'PUT /keys/bad', 'a', { 'ringkv-low-water': '1' }],
      [400, /if-match/, 'POST /txn', put('1'), { 'if-match': '*' }],
      [400, /no body/, 'DELETE /keys/bad', 'a'],
      [400, /"iff" is not known/, 'POST /txn', put('1').replace('{', '{"iff":[],')],
      [400, /"then" occurs twice/, 'POST /txn', put('1').replace('{', '{"then":[],')],
      [400, /__proto__/, 'POST /txn', put('1').replace('{', '{"__proto__":{},')],
      [400, /then\[0\].*64-bit/, 'POST /txn', put('9223372036854775808')],
      [400, /base64/, 'POST /txn', put('{"bytes":"a!"}')],
      [400, /surrogate/, 'POST /txn', put('"\\ud800"')],
      [400, /nested/, 'POST /txn', put('['.repeat(100_000) + ']'.repeat(100_000))],
      [400, /nested/, 'POST /txn', '['.repeat(100_000)],
      [
        400,
        /needs a condition/,
        'POST /txn',
        put('1').replace('{', '{"else":[{"op":"get","key":"a"}],'),
      ],
      [400, /exactly one/, 'POST /txn', put('1').replace('{', '{"if":[{"key":"a"}],')],
      [400, /insecure/, 'POST /v1/login', { user: 'a', password: 'b' }],
      [413, /limit/, 'POST /v1/login', { user: 'a', password: 'b'.repeat(9000) }],
      [413, /limit/, 'PUT /keys/bad', 'a'.repeat(MIB + 1)],
      [413, /split it/, 'POST /txn', `{"then":[${'0,'.repeat(20_000)}0]}`],
      [403, /web pages/, 'PUT /keys/bad', 'a', { origin: 'http://localhost' }],
      [403, /127.0.0.1.example/, 'PUT /keys/bad', 'a', { host: '127.0.0.1.example:80' }],
      [404, /no such route/, 'PUT /v1/bad', 'a'],
      [405, /GET, HEAD, PUT, DELETE, PATCH/, 'POST /keys/bad', 'a'],
    ]
    for (const [status, detail, ...request] of cases) {
      const answer = await api.send(...request)
      assert.equal(answer.status, status, `${request[0]}: ${answer.text}`)
      assertProblem(answer, status, answer.json.code, detail)
    }
    for (const host of ['LOCALHOST', '[::1]:1', 'node.example:7601']) {
      assertProblem(await api.send('GET /keys/bad', undefined, { host }), 404, 'NOT_FOUND')
    }
  })

  it('are refused by the length of an array or object, or else at the first bad element', async () => {
    const elements = (count: number) => [0, ...Array<object>(count - 1).fill({ op: 'get', x: 1 })]
    const arrays: [string, string, object][] = [
      ['POST /txn', 'if', { then: [] }],
      ['POST /txn', 'then', {}],
      ['POST /txn', 'else', { then: [] }],
      ['POST /resolve', 'keys', { operation: 'a' }],
    ]
    for (const [line, name, rest] of arrays) {
      const send = (count: number) => api.send(line, { ...rest, [name]: elements(count) })
      assertProblem(await send(1025), 413, 'TXN_TOO_LARGE', /1024 elements/)
      assertProblem(await send(1024), 400, 'INVALID_ARGUMENT', new RegExp(`^${name}\\[0\\] in`))
    }
    const merge = Object.fromEntries(Array.from({ length: 65 }, (_, i) => [`/${i}`, 0]))
    for (const answer of [
      await api.send('POST /merge/bad', { context: 'AAAA', value: 1, merge }),
      await api.send('POST /txn', { then: [{ op: 'put', key: 'bad', value: 1, merge }] }),
    ]) {
      assertProblem(answer, 400, 'INVALID_ARGUMENT', /more than 64 members/)
    }
    for (const body of ['null', '0', '"then"', '[]', '{"then":{}}'])
      assertProblem(await api.send('POST /txn', body), 400, 'INVALID_ARGUMENT', /expected/)
  })

  it('are refused by their size before the body arrives, and while a chunked one does', async () => {
    assert.equal(
      await statusOfRaw(
        head('PUT /keys/a', `Content-Length: ${16 * MIB + 1}`, 'Expect: 100-continue'),
      ),
      413,
    )
    assert.equal(await statusOfRaw(head('GET /keys/a', `Cookie: ${'a'.repeat(33_000)}`)), 431)
    assert.equal(await statusOfRaw('\x16\x03\x01 not HTTP\r\n\r\n'), 400)
    assert.equal(
      await statusOfRaw(`${head('PUT /keys/a', 'Transfer-Encoding: chunked')}1\r\na\r\nzz\r\n`),
      400,
    )
    const chunked = { 'transfer-encoding': 'chunked' }
    await api.ok('PUT /keys/chunks', 'a'.repeat(200_000), chunked)
    assert.equal((await api.ok('GET /keys/chunks')).text, 'a'.repeat(200_000))
    for (const headers of [chunked, { connection: 'close' }]) {
      assertProblem(
        await api.send('PUT /keys/a', Buffer.alloc(17 * MIB, 'a'), headers),
        413,
        'VALUE_TOO_LARGE',
      )
    }
  })

  it('get 408 if their headers or their body stall', async () => {
    const impatient = await rigs.another({ timeouts: { ...api.options.timeouts, headersMs: 50 } })
    assert.equal(await statusOfRaw('GET / HTTP/1.1\r\nHo', impatient), 408)
    const other = await rigs.another({ timeouts: { ...api.options.timeouts, bodySilenceMs: 50 } })
    assert.equal(await statusOfRaw(`${head('PUT /keys/a', 'Content-Length: 5')}ab`, other), 408)
  })

  it('cannot keep others out with uploads that never end, and store nothing when abandoned', async () => {
    const slow = await Promise.all([api.connect(), api.connect()])
    for (const raw of slow) {
      raw.socket.write(
        head('PUT /keys/abandoned', `Content-Length: ${16 * MIB}`, 'Expect: 100-continue'),
      )
      await api.until(() => raw.received.includes('100 Continue'))
      raw.socket.write('part')
    }
    await api.ok('PUT /keys/large', 'a'.repeat(100_000))
    const uploads = api.options.intake.pools.uploads
    assert.equal(uploads.usedBytes, 0)
    for (const { socket } of slow) socket.write('a'.repeat(MIB))
    await api.until(() => uploads.usedBytes > 2 * MIB)
    await api.ok('PUT /keys/large', 'a'.repeat(100_000))
    assert.ok(uploads.usedBytes <= 2 * 2 * (MIB + 'part'.length), `${uploads.usedBytes} bytes`)
    for (const { socket } of slow) socket.destroy()
    await api.until(() => uploads.usedBytes === 0)
    assertProblem(await api.send('GET /keys/abandoned'), 404, 'NOT_FOUND')
  })

  it('get 429 before or within a large body while the memory for it is used up', async () => {
    const { requests, uploads } = api.options.intake.pools
    const large = head('PUT /keys/refused', 'Content-Length: 100000', 'Expect: 100-continue')
    const raw = await api.connect()
    raw.socket.write(large)
    await api.until(() => raw.received.includes('100 Continue'))
    const taken = requests.bytesMax - 50_000
    requests.force(taken)
    assert.equal(await statusOfRaw(large), 429)
    await api.ok('PUT /keys/small', 'a')
    requests.release(taken)
    raw.socket.write('a'.repeat(50_000))
    await api.until(() => uploads.usedBytes >= 50_000)
    // Smaller uploads fill the memory while this one stalls.
    const others = Array.from({ length: Math.floor(uploads.limit / 20_000) }, () => ({
      evict: () => assert.fail('the wrong upload was refused'),
    }))
    for (const bytes of [20_000, 0]) for (const other of others) uploads.hold(other, bytes)
    raw.socket.write('a'.repeat(50_000) + head('GET /keys/refused'))
    await api.until(() => statusesOf(raw.received).length === 3)
    assert.deepEqual(statusesOf(raw.received), [100, 429, 404])
  })

  it('get 429 while the memory for requests or the connections are used up', async () => {
    const budget = new RequestPool(4096)
    const tight = await rigs.another({
      intake: testIntake({ pools: testPools({ requests: budget }) }),
    })
    budget.take(4000)
    assertProblem(await tight.send('GET /keys/a'), 429, 'OVERLOADED')
    budget.release(4000)
    const slots = { clientConnections: 0, peerConnections: 0, pendingConnections: 8 }
    const full = await rigs.another({ connections: testConnections({ slots }) })
    const answer = await full.send('GET /keys/a')
    assertProblem(answer, 429, 'OVERLOADED')
    assert.equal(answer.headers.connection, 'close')
  })

  it('run in order when pipelined, up to a limit', async () => {
    const raw = await api.connect()
    const pair = (i: number) =>
      `${head('PUT /keys/piped', 'Content-Length: 3')}<${i}>${head('GET /keys/piped')}`
    raw.socket.write([1, 2, 3].map(pair).join('') + head('GET /keys/none').repeat(70))
    await api.until(() => raw.isClosed)
    assert.deepEqual(raw.received.match(/<\d>/g), ['<1>', '<2>', '<3>'])
    assert.deepEqual(new Set(statusesOf(raw.received)), new Set([200, 404, 429]))
  })

  it('lose their connection if they do not read their responses', async () => {
    await api.ok('PUT /keys/big', 'a'.repeat(MIB - 16))
    const impatient = await rigs.another({
      timeouts: { ...api.options.timeouts, slowReaderMs: 50 },
    })
    const { meters } = impatient.options
    const raw = await impatient.connect()
    raw.socket.pause().write(head('GET /keys/big').repeat(40))
    await impatient.until(() => impatient.options.intake.pools.responses.usedBytes > 0)
    await impatient.until(() => meters.httpConnections === 0)
    raw.socket.destroy()
  })

  it('never fail the server, however a valid request is damaged', async () => {
    const bodies = [
      '{"if":[{"key":"k","is":"<","value":{"int":"5"}}],"then":[{"op":"put","key":{"bytes":"AA=="},"value":[1,"a"],"ttlMs":5}],"else":[{"op":"patch","key":"k","patch":[{"op":"add","path":"/a","value":1}]},{"op":"range","key":"k","end":-1}]}',
      '{"context":"AAAA","value":{"json":{"a":[1]}},"merge":{"/a":"set"},"onConflict":"lww"}',
      `{"operation":"${'a'.repeat(32)}.1.1","keys":["k",{"key":"k"}]}`,
    ]
    const pieces = fc.constantFrom(
      '',
      '%',
      '%ff',
      '"',
      '\\',
      '{',
      '[',
      ']',
      ',',
      ':',
      '\r\n',
      '\0',
      '\xff',
      '-1',
      '9'.repeat(17),
      'null',
      '&',
      '=',
      '/',
      ' ',
    )
    const queries = [
      '',
      '?at=1',
      '?limit=5&cursor=',
      '?from=1',
      '?consistency=stale',
      '?token=AAAA',
      '?actor=a',
    ]
    const damages = fc.array(fc.tuple(fc.nat(), fc.nat(3), pieces), { maxLength: 2 })
    const damaged = (text: string, edits: [number, number, string][]) =>
      edits.reduce(
        (it, [at, cut, piece]) =>
          it.slice(0, at % (it.length + 1)) + piece + it.slice((at % (it.length + 1)) + cut),
        text,
      )
    const seen = new Set<number>()
    const property = fc.property(
      fc.record({
        route: fc.constantFrom(...ROUTES),
        query: fc.oneof(fc.constant(''), fc.constantFrom(...queries)),
        inHead: fc.oneof(fc.constant([]), damages),
        inBody: damages,
        cutAt: fc.option(fc.nat(), { freq: 2 }),
      }),
      async ({ route, query, inHead, inBody, cutAt }) => {
        const path = route.path.replace('{keyspace}', 'default').replace('{key}', 'k')
        const body = route.body
          ? damaged(bodies[['merge', 'resolve'].indexOf(route.name) + 1]!, inBody)
          : ''
        const type = Object.keys(route.body ?? { 'text/plain': 0 })[0]!
        const lines = `${route.method} ${path}${query} HTTP/1.1\r\nHost: localhost\r\nContent-Type: ${type}`
        const text = `${damaged(lines, inHead)}\r\nContent-Length: ${body.length}\r\n\r\n${body}`
        const [whole, cut] = await Promise.all([api.connect(), api.connect()])
        cut.socket.end(text.slice(0, (cutAt ?? 0) % text.length), 'latin1')
        whole.socket.write(text, 'latin1')
        await api.until(() => whole.received.includes('\r\n\r\n') || whole.isClosed)
        whole.socket.resetAndDestroy()
        for (const status of statusesOf(whole.received)) {
          assert.ok(status < 500, whole.received)
          seen.add(status)
        }
      },
    )
    await fc.assert(property, runs(250))
    for (const status of [200, 400, 404]) assert.ok(seen.has(status), `no ${status}`)
    await api.ok('PUT /keys/after', 'a')
  })
})
