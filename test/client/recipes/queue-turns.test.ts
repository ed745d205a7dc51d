/** Jobs that crash their worker. */
import assert from 'node:assert/strict'
import type { Job } from '../../../src/client/index.ts'
import { Setup, TIMEOUT_MS } from './setup.ts'

describe('a job that crashes its worker', () => {
  const setup = new Setup()
  const { run, pass, sleep, until } = setup

  /** Restarts a worker of these queues after each crash, until no job is left. */
  async function supervise(names: readonly string[], maxAttempts: number): Promise<void> {
    const queues = names.map((name) => setup.queueOf(setup.first, {}, name))
    const isLeft = async () =>
      (await run(Promise.all(queues.map((queue) => queue.count())))).some(
        ({ waiting, active }) => waiting + active > 0,
      )
    while (await isLeft()) {
      const worker = await setup.newProcess()
      const handler = async ({ payload }: Job<unknown>) => {
        await sleep(payload === 'poison' ? 300 : 600)
        if (payload === 'poison') worker.crash()
        if (worker.isOver) await new Promise(() => undefined)
      }
      for (const name of names) {
        void setup.queueOf(worker, { maxAttempts }, name).process(handler, { concurrency: 4 })
      }
      while (!worker.isOver && (await isLeft())) await pass(300)
    }
  }

  for (const maxAttempts of [2, 5]) {
    it(`is the only dead letter after ${maxAttempts} attempts, also among two queues`, async () => {
      for (const payload of ['poison', 1, 2, 'poison']) {
        await run(setup.queueOf(setup.first).enqueue(payload))
        await run(setup.queueOf(setup.first, {}, 'other').enqueue('healthy'))
      }
      await supervise(['mail', 'other'], maxAttempts)
      const letters = [...(await setup.deadLetters()), ...(await setup.deadLetters('other'))]
      const poison = ['poison', maxAttempts]
      assert.deepEqual(
        letters.map(({ payload, attempts }) => [payload, attempts]),
        [poison, poison],
      )
    })
  }

  it('does not make the jobs of one lost worker run in turn', async () => {
    const queue = setup.queueOf(setup.first)
    for (let n = 0; n < 3; n++) await run(queue.enqueue(n).then(() => queue.receive()))
    await pass(TIMEOUT_MS)
    let running = 0
    void queue.process(() => new Promise(() => running++), { concurrency: 3 })
    await until('three running jobs', () => running === 3)
  })

  it('holds up other jobs only for a limited time', async () => {
    const queue = setup.queueOf(setup.first, { maxAttempts: 2 })
    await run(queue.enqueue('endless').then(() => queue.receive()))
    await pass(TIMEOUT_MS + 100)
    await run(queue.enqueue('next'))
    const started: unknown[] = []
    const worker = setup.queueOf(setup.second, { maxAttempts: 2, visibilityTimeoutMs: 600_000 })
    void worker.process((job) => new Promise(() => started.push(job.payload)), { concurrency: 2 })
    await pass(10_000)
    assert.deepEqual(started, ['endless'])
    await until('the next job', () => started.length === 2, 300_000)
  })
})
