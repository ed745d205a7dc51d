/** Keys of a queue that a worker cannot take. */
import assert from 'node:assert/strict'
import { EMPTY, Setup, TIMEOUT_MS } from './setup.ts'

const LARGE = 'x'.repeat(3_000)

describe('a job that cannot be taken', () => {
  const setup = new Setup()
  const { run, pass, until } = setup

  for (const limit of ['valueBytes', 'transactionBytes'] as const) {
    it(`is skipped while it exceeds ${limit}, and delivered when the limit is raised`, async () => {
      const queue = setup.queueOf(setup.first)
      // More than one survey reads: ready jobs, and expired ones with and without attempts left.
      for (let n = 0; n < 21; n++) await run(queue.enqueue(LARGE))
      await run(queue.receive())
      await pass(TIMEOUT_MS + 100)
      for (let n = 0; n < 10; n++) await run(queue.receive())
      await run(queue.enqueue('small'))
      await setup.configure({ [limit]: 2_000 })
      const handled = setup.handledBy(setup.queueOf(setup.second, { maxAttempts: 2 }))
      await pass(10_000)
      assert.deepEqual(handled, ['small'])
      assert.deepEqual(await run(queue.count()), { waiting: 11, active: 10, dead: 0 })
      assert.equal(setup.warnings.length, 21)
      assert.match(setup.warnings[0]!, /^RINGKV_JOB_SKIPPED the queue "mail" skips the key "queue#/)
      await setup.configure({ [limit]: 1 << 20 })
      await pass(30_000)
      assert.deepEqual([handled.length, await run(queue.count())], [21, { ...EMPTY, dead: 1 }])
    })
  }

  it('is skipped if its key holds another value', async () => {
    const { client } = setup.first
    await run(client.put('queue#{mail}#ready#0', 'text'))
    await run(client.put('queue#{mail}#ready#1', { id: 'no job' }))
    await run(client.put('queue#{mail}#active#note', 7))
    await run(setup.queueOf(setup.first).enqueue('job'))
    const handled = setup.handledBy(setup.queueOf(setup.second))
    await pass(10_000)
    assert.deepEqual([handled, setup.warnings.length], [['job'], 3])
  })

  it('is never one that has only timed out in a keyspace over its quota', async () => {
    const queue = setup.queueOf(setup.first)
    for (let n = 0; n < 20; n++) await run(queue.enqueue(n).then(() => queue.receive()))
    await setup.setQuota(1)
    const handled = setup.handledBy(setup.queueOf(setup.second, { visibilityTimeoutMs: 600_000 }))
    await until('all jobs', () => handled.length === 20)
    assert.deepEqual(setup.warnings, [])
  })

  it('becomes a dead letter once the quota allows it, and hides no other job', async () => {
    const queue = setup.queueOf(setup.first, { visibilityTimeoutMs: 500 })
    for (let n = 0; n < 10; n++) await run(queue.enqueue(n))
    for (let round = 0; round < 2; round++) {
      await run(Promise.all(Array.from({ length: 10 }, () => queue.receive({ waitMs: 1_000 }))))
      if (round === 0) await pass(600)
    }
    await run(queue.enqueue('last').then(() => setup.queueOf(setup.first).receive()))
    await setup.setQuota(1)
    const handled = setup.handledBy(setup.queueOf(setup.second, { maxAttempts: 2 }))
    await until('the last job', () => handled.length > 0)
    await setup.setQuota(0)
    assert.deepEqual([handled, await run(queue.count())], [['last'], { ...EMPTY, dead: 10 }])
  })
})
