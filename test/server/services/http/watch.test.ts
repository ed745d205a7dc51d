import assert from 'node:assert/strict'
import { EventSource } from 'eventsource'
import { RingKvError, type ErrorCode } from '../../../../src/base/errors.ts'
import { encodeError } from '../../../../src/net/wire/error-codec.ts'
import { assertProblem, BASE, useApi, type ApiRig } from './api-rig.ts'
import { testConnections } from '../intake/support.ts'

describe('a watch over HTTP', () => {
  const rigs = useApi()
  const sources: EventSource[] = []
  let api: ApiRig
  beforeEach(() => (api = rigs.current))
  afterEach(() => sources.splice(0).forEach((source) => source.close()))

  async function watch(query: string, lastEventId?: string) {
    const events: { type: string; id: string; [member: string]: unknown }[] = []
    const source = new EventSource(`http://127.0.0.1:${api.port}${BASE}/watch?${query}`, {
      fetch: (url, init) =>
        fetch(url, {
          ...init,
          headers: { ...(lastEventId && { 'Last-Event-ID': lastEventId }), ...init.headers },
        }),
    })
    sources.push(source)
    for (const type of ['put', 'delete', 'progress', 'synced', 'failure', 'message']) {
      source.addEventListener(type, ({ data, lastEventId: id }) =>
        events.push({ type, id, ...JSON.parse(data) }),
      )
    }
    await api.until(() => events.length > 0)
    const changes = () =>
      events
        .filter(({ type }) => type !== 'progress')
        .map(({ type, key, value }) => [type, key, value])
    return { events, changes }
  }

  async function rawWatch(rig: ApiRig, query: string) {
    const raw = await rig.connect()
    raw.socket.write(`GET ${BASE}/watch?${query} HTTP/1.0\r\n\r\n`)
    await rig.until(() => raw.received.includes('event: progress'))
    return raw
  }

  it('starts with progress, keeps stored text inside its event, and resumes from an id', async () => {
    const live = await watch('prefix=w')
    const [first] = live.events
    assert.equal(first!.type, 'progress')
    const text = 'a\n\nevent: delete\r\rid: 1\ndata: {}\n\n'
    await api.ok('PUT /keys/w%0A%0Adata:', text)
    await api.ok('PUT /keys/elsewhere', 'a')
    await api.ok('DELETE /keys/w%0A%0Adata:')
    const expected = [
      ['put', 'w\n\ndata:', text],
      ['delete', 'w\n\ndata:', undefined],
    ]
    await api.until(() => live.changes().length === 2)
    assert.deepEqual(live.changes(), expected)
    const now = (await api.ok('POST /v1/operations')).headers['ringkv-time'] as string
    const resumed = await watch(`prefix=w&from=${now}`, first!.id)
    await api.until(() => resumed.changes().length === 2)
    assert.deepEqual([resumed.events[0]!.type, resumed.changes()], ['progress', expected])
  })

  it('has a resolved timestamp in every progress event, which is 0 until it is known', async () => {
    const { id } = (await watch('prefix=w')).events[0]!
    for (const [query, lastId] of [['prefix=w'], ['prefix=w&initial=true'], ['prefix=w', id]]) {
      const { events } = await watch(query!, lastId)
      const resolved = () =>
        events.filter(({ type }) => type === 'progress').map((it) => it['resolved'])
      await api.ok('PUT /keys/w', 'a')
      await api.until(() => resolved().some(Boolean))
      assert(resolved().every(Number.isSafeInteger), JSON.stringify(events))
      if (lastId !== undefined) assert.equal(resolved()[0], 0)
    }
  })

  it('with initial, sends the rows, synced and changes, and resumes after any of them', async () => {
    for (const key of ['i3', 'i1', 'i2', 'j']) await api.ok(`PUT /keys/${key}`, 'old')
    const live = await watch('prefix=i&initial=true')
    await api.until(() => live.changes().length === 4)
    await api.ok('PUT /keys/i2', 'new')
    await api.until(() => live.changes().length === 5)
    const expected = [
      ...['i1', 'i2', 'i3'].map((key) => ['put', key, 'old']),
      ['synced', undefined, undefined],
      ['put', 'i2', 'new'],
    ]
    assert.deepEqual(live.changes(), expected)
    const ids = live.events.filter(({ type }) => type !== 'progress').map(({ id }) => id)
    for (const [i, id] of ids.slice(0, 4).entries()) {
      const resumed = await watch('prefix=i&initial=true', id)
      await api.until(() => resumed.changes().length === 4 - i)
      assert.deepEqual(resumed.changes(), expected.slice(i + 1))
    }
    const upToDate = await watch('prefix=i&initial=true', ids[4])
    await api.ok('DELETE /keys/i2')
    await api.until(() => upToDate.changes().length > 0)
    assert.deepEqual(upToDate.changes(), [['delete', 'i2', undefined]])
    for (const query of [`prefix=j&token=${ids[0]}`, 'from=1798430400000000', 'key=a&prefix=a'])
      assertProblem(await api.send(`GET /watch?initial=true&${query}`), 400, 'INVALID_ARGUMENT')
  })

  for (const initial of [false, true]) {
    it(`advances with the id of each change${initial ? ', with initial' : ''}`, async () => {
      const query = `prefix=r${initial}&initial=${initial}`
      const started = await watch(query)
      let { id } = started.events[0]!
      const keys = Array.from({ length: 12 }, (_, i) => `r${initial}${10 + i}`)
      for (const key of keys.slice(0, 5)) await api.ok(`PUT /keys/${key}`, 'v')
      await api.ok('POST /txn', {
        then: keys.slice(5).map((key) => ({ op: 'put', key, value: 1 })),
      })
      const handled: unknown[] = []
      while (handled.length < keys.length) {
        const run = await watch(query, id)
        await api.until(() => run.changes().length >= 3)
        sources.pop()!.close()
        for (const event of run.events.filter(({ type }) => type === 'put').slice(0, 3)) {
          handled.push(event.key)
          id = event.id
        }
      }
      assert.deepEqual(handled.sort(), keys)
    })
  }

  it('with initial, reports an expiry, also to a stream that has resumed', async () => {
    await api.ok('PUT /keys/e1?ttlMs=3000', 'v')
    const live = await watch('prefix=e1&initial=true')
    await api.until(() => live.changes().length === 2)
    const { id } = live.events.find(({ type }) => type === 'synced')!
    const resumed = await watch('prefix=e1&initial=true', id)
    await api.cluster.time.pass(2_000)
    const { expiry } = live.events[0] as { expiry?: number }
    for (const { events } of [live, resumed]) {
      await api.until(() => events.some(({ type }) => type === 'delete'))
      const event = events.find(({ type }) => type === 'delete')!
      const expected = { key: 'e1', timestamp: expiry, expiry, expired: true }
      assert.deepEqual(event, { type: 'delete', id: event.id, ...expected })
    }
  })

  it('names its charset, and has no character at which a line reader would cut an event', async () => {
    const raw = await rawWatch(api, 'prefix=u')
    const value = 'Å\u0085\u2028\u2029\v\f\x1c✅'
    await api.ok('PUT /keys/u1', value)
    await api.ok('PUT /keys/u2%E2%80%A8', { [value]: value })
    await api.until(() => raw.received.match(/event: put\n.*\n.*\n\n/g)?.length === 2)
    assert.match(raw.received, /^content-type: text\/event-stream; charset=utf-8\r$/m)
    const rows = Buffer.from(raw.received, 'latin1')
      .toString()
      .split(/[\p{Cc}\p{Zl}\p{Zp}]/u)
      .filter((line) => line.startsWith('data: {"key"'))
      .map((line) => JSON.parse(line.slice('data: '.length)))
    assert.deepEqual(Object.fromEntries(rows.map((row) => [row.key, row.value])), {
      u1: value,
      'u2\u2028': { json: { [value]: value } },
    })
  })

  it('sends comments', async () => {
    const chatty = await rigs.another({ timeouts: { ...api.options.timeouts, commentMs: 10 } })
    const raw = await rawWatch(chatty, 'prefix=b')
    await api.ok('POST /txn', {
      then: ['b1', 'b2', 'b3'].map((key) => ({ op: 'put', key, value: 1 })),
    })
    await api.until(
      () => raw.received.split('event: put').length === 4 && raw.received.includes('\n:\n\n'),
    )
    assert.match(raw.received, /^x-accel-buffering: no\r$/m)
  })

  it('is an empty stream after a transient error, and 410 for a token that is too old', async () => {
    const failing = await rigs.another({
      gateway: {
        request: (from, { id, watch }) =>
          from.respond(id, {
            error: encodeError(new RingKvError(String(watch!.key) as ErrorCode, 'no')),
          }),
      },
    })
    for (const code of ['NO_QUORUM', 'OVERLOADED', 'SHUTTING_DOWN']) {
      const { text, headers } = await failing.ok(`GET /watch?key=${code}`)
      assert.deepEqual(
        [text, headers['content-type']],
        [`: ${code}\nretry: 1000\n\n`, 'text/event-stream; charset=utf-8'],
      )
    }
    assertProblem(await failing.send('GET /watch?key=SNAPSHOT_TOO_OLD'), 410, 'SNAPSHOT_TOO_OLD')
    assertProblem(await api.send('GET /watch?token=AAAA'), 400, 'INVALID_ARGUMENT')
  })

  it('loses its connection if refused at the connection limit, so that a retry can succeed', async () => {
    let hasRoom = false
    const limited = await rigs.another({
      connections: Object.assign(testConnections(), { admitClient: () => hasRoom }),
    })
    const { text, headers } = await limited.ok('GET /watch?key=a')
    assert.deepEqual([text, headers.connection], [': OVERLOADED\nretry: 1000\n\n', 'close'])
    hasRoom = true
    await limited.ok('POST /v1/operations')
  })

  it('is not polled while its client does not read, and is then closed', async () => {
    let polls = 0
    const row = { key: Buffer.from('a'), value: { string: 'a'.repeat(2 ** 20) } }
    const flooding = await rigs.another({
      timeouts: { ...api.options.timeouts, slowReaderMs: 100 },
      gateway: {
        request: (from, { id }) =>
          from.respond(id, {
            watch: { events: polls++ ? [{ ...row, timestamp: polls }] : [], token: Buffer.of(1) },
          }),
      },
    })
    const raw = await flooding.connect()
    raw.socket.pause().write(`GET ${BASE}/watch HTTP/1.0\r\n\r\n`)
    await flooding.until(() => polls > 1 && flooding.options.intake.pools.requests.usedBytes === 0)
    // The sockets buffer a few MiB.
    assert.ok(polls < 30, `${polls} polls`)
    raw.socket.destroy()
  })

  it('ends with a failure event when the node shuts down', async () => {
    const raw = await rawWatch(api, 'key=a')
    api.cluster.node(1).node.requests.gateway.drain()
    await api.until(() => raw.isClosed)
    assert.match(raw.received, /event: failure\ndata: .*"code":"SHUTTING_DOWN".*\n\n$/)
  })
})
