/** Jobs that are written back into a queue, as by a revert or a load. */
import assert from 'node:assert/strict'
import { EMPTY, Setup } from './setup.ts'

describe('a job that is written back', () => {
  const setup = new Setup()
  const { run, pass, until } = setup

  /** Finishes three jobs, and moves the cursor past them. Returns what writes them back. */
  async function finishJobs(range: 'ready' | 'active'): Promise<() => Promise<unknown>> {
    const { client } = setup.first
    const queue = setup.queueOf(setup.first)
    const rows = async () => (await run(client.scanPage({ prefix: `queue#{mail}#${range}` }))).rows
    for (const n of [1, 2, 3]) await run(queue.enqueue(n))
    const ready = await rows()
    const jobs = await run(Promise.all([1, 2, 3].map(() => queue.receive())))
    const saved = [...ready, ...(await rows())]
    await run(Promise.all(jobs.map((job) => job!.ack())))
    for (let round = 0; round < 2; round++) {
      await pass(1_200)
      await run(setup.queueOf(setup.first).receive())
    }
    assert((await run(client.getString('queue#{mail}#cursor#')))! > saved[2]!.key)
    return () => run(Promise.all(saved.map(({ key, value }) => client.put(key, value))))
  }

  it('is counted, and received by a new worker without waiting', async () => {
    await (
      await finishJobs('ready')
    )()
    const queue = setup.queueOf(setup.second)
    assert.deepEqual(await run(queue.count()), { ...EMPTY, waiting: 3 })
    for (const n of [1, 2, 3]) assert.equal((await run(queue.receive()))?.payload, n)
  })

  for (const range of ['ready', 'active'] as const) {
    it(`wakes an idle worker if it is ${range}`, async () => {
      const writeBack = await finishJobs(range)
      const handled = setup.handledBy(setup.queueOf(setup.second))
      await pass(1_000)
      await writeBack()
      await until('the jobs', () => handled.length === 3, range === 'ready' ? 1_000 : 3_000)
    })
  }

  it('is found by a worker that was busy meanwhile', async () => {
    const writeBack = await finishJobs('ready')
    const queue = setup.queueOf(setup.second)
    const handled: unknown[] = []
    void queue.process(({ payload }) => (handled.push(payload), setup.sleep(500)))
    await pass(200)
    await run(queue.enqueue('busy'))
    await until('the first job', () => handled.length === 1)
    await writeBack()
    await until('the jobs', () => handled.length === 4, 8_000)
  })

  it('is found by a worker that is never idle', async () => {
    const writeBack = await finishJobs('ready')
    const queue = setup.queueOf(setup.second)
    await run(queue.enqueue('again'))
    await writeBack()
    let found = 0
    void queue.process(async ({ payload }) => {
      if (payload !== 'again') found++
      else await Promise.all([queue.enqueue(payload), setup.sleep(3_000)])
    })
    await until('the jobs', () => found === 3, 80_000)
  })

  it('is found if the cursor is beyond all jobs, as in the dump of another queue', async () => {
    const queue = setup.queueOf(setup.first)
    await run(queue.enqueue('loaded'))
    await run(setup.first.client.put('queue#{mail}#cursor#', 'queue#{other}#ready#'))
    assert.equal((await run(queue.receive({ waitMs: 10_000 })))?.payload, 'loaded')
  })

  it('is not searched for by every new worker if the search is slow', async () => {
    await finishJobs('ready')
    const { client } = setup.second
    const scan = client.scan.bind(client)
    let sweeps = 0
    client.scan = async function* (options: Parameters<typeof scan>[0]) {
      if (options?.end !== undefined) await (sweeps++, setup.sleep(500))
      yield* scan(options)
    }
    for (let n = 0; n < 3; n++) await run(setup.queueOf(setup.second).receive())
    assert.equal(sweeps, 1)
  })
})
