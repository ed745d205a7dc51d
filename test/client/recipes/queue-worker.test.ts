/** How `process` records and reports the results of its handler. */
import assert from 'node:assert/strict'
import { runInNewContext } from 'node:vm'
import { isLeaseLost } from '../../../src/client/index.ts'
import { EMPTY, Setup, TIMEOUT_MS } from './setup.ts'

describe('the result of a handler', () => {
  const setup = new Setup()
  const { run, pass, sleep, until } = setup

  /** Runs one job whose handler takes a second, and returns when it has started. */
  async function startJob(outcome: () => unknown = () => undefined, signal?: AbortSignal) {
    const seen = { runs: 0, errors: [] as unknown[] }
    const queue = setup.queueOf(setup.second, { maxAttempts: 1 })
    await run(queue.enqueue('job'))
    const onError = (error: unknown) => seen.errors.push(error)
    const handler = () => (seen.runs++, sleep(1_000).then(outcome))
    const working = queue.process(handler, { onError, signal, concurrency: 2 })
    await until('the job', () => seen.runs === 1)
    return { seen, working }
  }
  const count = () => run(setup.queueOf(setup.first).count())

  it('is recorded after an outage that outlasts the timeouts of the call and the job', async () => {
    const { seen } = await startJob()
    setup.cluster.crash(1)
    await pass(25_000)
    await setup.cluster.start(1)
    await pass(10_000)
    assert.deepEqual([seen, await count()], [{ runs: 1, errors: [] }, EMPTY])
  })

  it('is recorded after a full disk if it is a failure', async () => {
    const { seen } = await startJob(() => sleep(4_000).then(() => Promise.reject(new Error('no'))))
    await setup.setDiskFull(true)
    await pass(5_000)
    await setup.setDiskFull(false)
    await pass(3_000)
    const reasons = (await setup.deadLetters()).map(({ error }) => error)
    assert.deepEqual([seen.errors.length, reasons], [1, ['no']])
  })

  it('is not reported as lost if only the response to its acknowledgment was', async () => {
    const { client, id } = setup.second
    const { seen } = await startJob()
    const transactOnce = client.transactOnce.bind(client)
    let isFirst = true
    client.transactOnce = (...[oneShot, options]: Parameters<typeof transactOnce>) => {
      if (isFirst && oneShot.then[0]?.op === 'delete') {
        isFirst = false
        setup.cluster.network.cut(1 as typeof id, id)
      }
      return transactOnce(oneShot, options)
    }
    await pass(13_000)
    assert.deepEqual(await count(), EMPTY)
    setup.cluster.network.heal()
    await pass(25_000)
    assert.deepEqual(seen, { runs: 1, errors: [] })
  })

  it('is reported if the worker stops during an outage', async () => {
    const stop = new AbortController()
    const { seen, working } = await startJob(undefined, stop.signal)
    setup.cluster.crash(1)
    await pass(2_000)
    stop.abort()
    await run(working)
    assert.equal(seen.errors.length, 1)
  })

  it('is reported if another worker has taken the job meanwhile', async () => {
    const { seen } = await startJob()
    setup.second.time.pause()
    await run(setup.queueOf(setup.first).receive({ waitMs: 2 * TIMEOUT_MS }))
    setup.second.time.resume()
    await until('the report', () => seen.errors.length > 0)
    assert.deepEqual(seen.errors.map(isLeaseLost), [true])
  })

  it('is described in the dead letter, whatever was thrown', async () => {
    const refused = new Error('ECONNREFUSED')
    const cyclic = new Error('cycle')
    cyclic.cause = cyclic
    const { proxy, revoke } = Proxy.revocable({}, {})
    revoke()
    const cases: [unknown, string][] = [
      [new AggregateError([refused, refused]), 'AggregateError: ECONNREFUSED'],
      [new Error('fetch failed', { cause: refused }), 'fetch failed: ECONNREFUSED'],
      [Object.assign(new Error(), { code: 'EPIPE' }), 'EPIPE'],
      [Object.assign(new Error(), { message: { status: 500 } }), '{ status: 500 }'],
      [runInNewContext('new Error("other realm")'), 'other realm'],
      [{ status: 429, message: 'slow down' }, 'slow down'],
      [{ retry: true }, '{ retry: true }'],
      [Object.create(null), '[Object: null prototype] {}'],
      [cyclic, 'cycle'],
      [proxy, 'a thrown value that cannot be read'],
      [undefined, 'undefined'],
      [null, 'null'],
      [Symbol('odd'), 'Symbol(odd)'],
      [1n, '1n'],
    ]
    const queue = setup.queueOf(setup.first, { maxAttempts: 1 })
    await run(Promise.all(cases.map((_, index) => queue.enqueue(index))))
    void queue.process(({ payload }) => {
      throw cases[payload as number]![0]
    })
    await until('a warning for each job', () => setup.warnings.length === cases.length)
    const letters = await setup.deadLetters()
    assert.deepEqual(
      cases.map((_, index) => letters.find(({ payload }) => payload === index)?.error),
      cases.map(([, text]) => text),
    )
  })

  it('may be any caught value in a call of fail', async () => {
    const queue = setup.queueOf(setup.first, { maxAttempts: 1 })
    const job = await run(queue.enqueue('job').then(() => queue.receive()))
    await run(job!.fail({ status: 429 } as never))
    assert.equal((await setup.deadLetters())[0]?.error, '{ status: 429 }')
  })

  it('is recorded if onError fails: a rejection is a warning, and a throw stops', async () => {
    const queue = setup.queueOf(setup.first, { maxAttempts: 1 })
    for (const payload of ['rejects', 'throws']) await run(queue.enqueue(payload))
    const odd: unknown = Object.create(null)
    const throwOdd = () => {
      throw odd
    }
    const onError = (_: unknown, { payload }: { payload: unknown }): unknown =>
      payload === 'rejects' ? Promise.resolve().then(throwOdd) : throwOdd()
    const working = queue.process(throwOdd, { onError })
    assert.equal(await run(working.catch((error: unknown) => error === odd)), true)
    assert.match(setup.warnings.join(), /^RINGKV_JOB_FAILED .* then onError failed/)
    assert.deepEqual(await count(), { ...EMPTY, dead: 2 })
  })
})
