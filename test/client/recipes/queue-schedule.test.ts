/** Due times, and the lists and counts of jobs. */
import assert from 'node:assert/strict'
import type { JobInfo, WorkQueue } from '../../../src/client/index.ts'
import { QueueCost } from '../../cluster/rig/queue-cost.ts'
import { EMPTY, Setup } from './setup.ts'

describe('the schedule of a queue', () => {
  const setup = new Setup()
  const { run, pass, until } = setup
  let queue: WorkQueue<unknown>
  const inMs = (ms: number) =>
    new Date(setup.first.client.core.dispatcher.clusterClock.now() / 1000 + ms)

  beforeEach(() => void (queue = setup.queueOf(setup.first)))

  it('delivers a job at its dueAt, and at once if that has passed', async () => {
    const handled = setup.handledBy(setup.queueOf(setup.second))
    await pass(3_000)
    const times = { far: inMs(100_000), near: inMs(5_000) }
    for (const [payload, dueAt] of Object.entries(times))
      await run(queue.enqueue(payload, { dueAt }))
    await run(queue.enqueue('past', { dueAt: new Date(-1) }))
    await until('the overdue job', () => handled.includes('past'), 200)
    for (const payload of ['near', 'far'] as const) {
      await until(payload, () => handled.includes(payload), 101_000)
      const lateMs = +inMs(0) - +times[payload]
      assert(lateMs >= 0 && lateMs < 200, `${payload} is ${lateMs} ms late`)
    }
  })

  it('finds a due job although the clock of the client has stood still', async () => {
    await run(queue.enqueue('due'))
    const { clusterClock } = setup.second.client.core.dispatcher
    const stale = clusterClock.now() - 3_600_000_000
    clusterClock.now = () => stale
    const { client } = setup.second
    const scanPage = client.scanPage.bind(client)
    client.scanPage = (options) => (Reflect.deleteProperty(clusterClock, 'now'), scanPage(options))
    assert.equal((await run(setup.queueOf(setup.second).receive()))?.payload, 'due')
  })

  it('does not wake an idle worker for jobs that are due later', async () => {
    const { client } = setup.second
    const scanPage = client.scanPage.bind(client)
    let surveys = 0
    client.scanPage = (options) => (surveys++, scanPage(options))
    setup.handledBy(setup.queueOf(setup.second))
    await pass(500)
    for (let n = 0; n < 10; n++) await run(queue.enqueue(n, { delayMs: 10_000 }))
    assert.equal(surveys, 1)
  })

  it('reads no more rows for a job beside later jobs, also canceled ones', async () => {
    const { client } = setup.first
    const cost = new QueueCost(setup.cluster, client)
    const rowsPerJob = async () => (await cost.fill(1), cost.rowsPerJob(1))
    await rowsPerJob()
    const before = await rowsPerJob()
    const later = setup.queueOf(setup.first, {}, 'cost')
    const ids = await run(
      client.transact((tx) =>
        Promise.all(Array.from({ length: 200 }, () => later.enqueue(1, { tx, delayMs: 1e7 }))),
      ),
    )
    await run(Promise.all(ids.slice(0, 150).map((id) => later.cancel(id))))
    const after = await rowsPerJob()
    assert(after < before + 20, `${before} rows per job, and then ${after}`)
  })

  it('lists and counts the jobs of each state, in pages of one snapshot', async () => {
    for (const id of ['dead', 'active']) await run(queue.enqueue({ n: 1 }, { id }))
    await run((await run(queue.receive()))!.fail('broken', { retry: false }))
    await run(queue.receive())
    const dueAt = inMs(60_000)
    await run(queue.enqueue(3, { id: 'c', dueAt }))
    await run(queue.enqueue(1, { id: 'a' }))
    await run(queue.enqueue(2, { id: 'b', delayMs: 30_000 }))
    const first = await run(queue.list('waiting', { limit: 2 }))
    const firstDueAt = first.jobs[0]!.dueAt
    const counts = { waiting: 3, due: 1, active: 1, dead: 1, firstDueAt }
    assert.deepEqual(await run(queue.backlog()), counts)
    const last = await run(queue.get('c'))
    await run(queue.cancel('c'))
    const rest = await run(queue.list('waiting', { cursor: first.cursor }))
    assert.deepEqual(
      [first.jobs.map(({ id }) => id), rest],
      [['a', 'b'], { jobs: [last], cursor: undefined }],
    )
    assert.deepEqual(last?.dueAt, dueAt)

    const only = async (state: JobInfo['state']) => (await run(queue.list(state))).jobs[0]!
    const [active, dead] = [await only('active'), await only('dead')]
    assert.deepEqual([active.id, +active.dueAt! - +active.updatedAt], ['active', 2_000])
    const letter = { id: 'dead', state: 'dead', payload: { n: 1 }, attempts: 1, error: 'broken' }
    assert.deepEqual(dead, { ...letter, updatedAt: dead.updatedAt })
    await assert.rejects(run(queue.list('dead', { cursor: first.cursor })), /cursor/)
  })

  it('lists the dead letters behind a key that holds no job', async () => {
    await run(queue.enqueue(1, { id: 'z' }))
    await run((await run(queue.receive()))!.fail('broken', { retry: false }))
    await run(setup.first.client.put('queue#{mail}#dead#note', 'text'))
    assert.equal((await setup.deadLetters()).length, 1)
    assert.equal((await run(queue.list('dead'))).jobs.length, 1)
    assert.match(setup.warnings[0]!, /^RINGKV_JOB_SKIPPED .*dead#note/)
  })

  it('refuses an invalid time, state or page', async () => {
    const invalid = { code: 'INVALID_ARGUMENT' }
    for (const dueAt of [Date.now(), '2030-01-01', null, new Date(NaN), new Date(8e15)])
      await assert.rejects(queue.enqueue(1, { dueAt } as never), invalid)
    await assert.rejects(queue.enqueue(1, { dueAt: inMs(1), delayMs: 1 }), invalid)
    for (const state of ['ready', 'all', undefined])
      await assert.rejects(queue.list(state as never), invalid)
    for (const options of [{ limit: 0 }, { cursor: '?' }, { after: 'a' }, null])
      await assert.rejects(queue.list('dead', options as never), invalid)
    assert.deepEqual(await run(queue.count()), EMPTY)
  })
})
