import assert from 'node:assert/strict'
import type { WatchEvent, WatchOptions } from '../../../../src/client/index.ts'
import type { Arrival } from '../../fake-cluster.ts'
import { FakeCluster } from '../../fake-cluster.ts'

const text = (bytes: Uint8Array | null | undefined): string => Buffer.from(bytes ?? []).toString()

/** Response number n has one event, with value n, and the token `tn`. */
function respond({ request, reply }: Arrival, number: number): void {
  const event = { key: Buffer.from('k'), timestamp: number, value: { int: BigInt(number) } }
  assert.ok(request.watch)
  reply({ watch: { events: [event], token: Buffer.from(`t${number}`), resolved: number * 10 } })
}

describe('client: watches', () => {
  let fake: FakeCluster

  beforeEach(() => {
    fake = new FakeCluster(['a:1', 'b:2'])
  })

  /** Collects the first events while simulated time passes. */
  async function take(
    count: number,
    options: WatchOptions = {},
    passMs = 5_000,
  ): Promise<{ events: WatchEvent[]; error: unknown }> {
    const kv = await fake.client()
    const events: WatchEvent[] = []
    let error: unknown
    const run = (async () => {
      for await (const event of kv.watch(options)) {
        events.push(event)
        if (events.length >= count) return
      }
    })().catch((failure: unknown) => (error = failure))
    await fake.time.pass(passMs)
    await kv.close()
    await fake.time.pass(1_000)
    await run
    return { events, error }
  }

  it('poll one node repeatedly, with the token of its last response', async () => {
    fake.behaviour = (arrival) => respond(arrival, fake.arrivals.length)
    const { events } = await take(3, { prefix: 'k', from: Buffer.from('t0') })
    assert.deepEqual(
      events.map((event) => event.type === 'put' && event.value),
      [1n, 2n, 3n],
    )
    assert.deepEqual(
      events.map(({ token }) => text(token)),
      ['t1', 't2', 't3'],
      'the last event of a response resumes after it',
    )
    const asked = fake.arrivals.map(({ request }) => text(request.watch!.token))
    assert.deepEqual(asked.slice(0, 3), ['t0', 't1', 't2'])
    assert.equal(new Set(fake.arrivals.map(({ address }) => address)).size, 1)
    assert.equal(new Set(fake.arrivals.map(({ request }) => request.watch!.watch)).size, 1)
  })

  it('resume on another node with the same token', async () => {
    fake.behaviour = (arrival) => {
      if (fake.arrivals.length === 2) fake.node(arrival.address).crash()
      else respond(arrival, fake.arrivals.length)
    }
    const { events } = await take(2)
    assert.equal(events.length, 2)
    const [, lost, again] = fake.arrivals
    assert.notEqual(lost!.address, again!.address)
    assert.equal(text(again!.request.watch!.token), 't1')
  })

  it('report the resolved timestamp if progress is requested', async () => {
    fake.behaviour = (arrival) => respond(arrival, fake.arrivals.length)
    const { events } = await take(2, { progress: true })
    assert.deepEqual(events[1], {
      type: 'progress',
      resolved: 10,
      token: Uint8Array.from(Buffer.from('t1')),
    })
  })

  it('report progress once a second during writes, and once more after the last', async () => {
    fake.behaviour = (arrival) => {
      if (fake.arrivals.length <= 20) respond(arrival, fake.arrivals.length)
    }
    const { events } = await take(Infinity, { progress: true }, 1_500)
    const progress = events.filter((event) => event.type === 'progress')
    assert.deepEqual(
      progress.map(({ resolved, token }) => `${resolved} ${text(token)}`),
      ['10 t1', '200 t20'],
    )
    assert.equal(events.indexOf(progress[1]!), 21)
  })

  it('retry transient errors, and throw permanent ones', async () => {
    fake.behaviour = (arrival) => {
      if (fake.arrivals.length < 3) arrival.reject('OVERLOADED')
      else arrival.reject('SNAPSHOT_TOO_OLD', 'gone')
    }
    const { error } = await take(1)
    assert.equal((error as { code?: string }).code, 'SNAPSHOT_TOO_OLD')
    assert.equal(fake.arrivals.length, 3)
  })

  it('end when their signal is aborted, and when the client is closed', async () => {
    const stop = new AbortController()
    const kv = await fake.client()
    const aborted = assert.rejects(async () => {
      for await (const event of kv.watch({ signal: stop.signal })) assert.fail(event.type)
    }, /enough/)
    await fake.time.pass(100)
    stop.abort(new Error('enough'))
    await fake.time.pass(100)
    await aborted
    await kv.close()
    const { error } = await take(1)
    assert.equal((error as { code?: string }).code, 'SHUTTING_DOWN')
  })

  it('reject an empty token, which would silently start the watch now', async () => {
    const { error } = await take(1, { from: new Uint8Array(0) }, 10)
    assert.match(String(error), /the token is empty/)
  })

  it('reject a partition with a key, and a progress interval out of range', async () => {
    const intervals = [0, 999, 1_000.5, 30_001].map((ms) => ({ progressIntervalMs: ms }))
    for (const options of [{ key: 'a', partitionOf: 'a' }, { partitionOf: '' }, ...intervals]) {
      const { error } = await take(1, options, 10)
      assert.match((error as { code: string }).code, /^(INVALID_ARGUMENT|KEY_INVALID)$/)
    }
    assert.equal(fake.arrivals.length, 0)
  })

  it('reject contradictory options', async () => {
    assert.match(
      String((await take(1, { key: 'a', prefix: 'b' }, 10)).error),
      /only one of key, prefix/,
    )
  })

  it('reject a start that is neither a token nor a timestamp', async () => {
    for (const from of [-1, 1.5, 5n, 'AQL9', new Date(5), null, { type: 'Buffer', data: [1] }]) {
      const { error } = await take(1, { from: from as never }, 10)
      assert.match(String(error), /from must be a token/)
    }
  })

  it('do not print the bytes of a token that went through JSON', async () => {
    const from = JSON.parse(JSON.stringify(new Uint8Array(100))) as never
    assert.match(String((await take(1, { from }, 10)).error), /microseconds, not an object$/)
  })
})
