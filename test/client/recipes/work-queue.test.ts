/** `WorkQueue` against a simulated cluster. */
import assert from 'node:assert/strict'
import { keyspaceId } from '../../../src/base/ids.ts'
import { SeededRandom } from '../../../src/base/random.ts'
import { Client } from '../../../src/client/api/client.ts'
import { isLeaseLost, WorkQueue, type WorkQueueOptions } from '../../../src/client/index.ts'
import { QueueKeys } from '../../../src/client/recipes/queue-keys.ts'
import { wire } from '../../../src/net/wire/protobuf.ts'
import { createKeyspace } from '../../../src/server/services/admin/keyspaces.ts'
import type { ClientProcess } from '../../sim/client-process.ts'
import { ClientFactory } from '../../sim/world.ts'
import { QueueCost } from '../../cluster/rig/queue-cost.ts'
import { RigCluster } from '../../cluster/rig/rig-cluster.ts'

const TIMEOUT_MS = 2_000
const EMPTY = { waiting: 0, active: 0, dead: 0 }

describe('a work queue', () => {
  let cluster: RigCluster
  let factory: ClientFactory
  let first: ClientProcess
  let second: ClientProcess

  const waitFor = <Result>(promise: Promise<Result>) => cluster.waitFor(promise, 120_000)
  const pause = (ms: number) => new Promise<void>((resolve) => void cluster.time.after(ms, resolve))
  const queueOf = ({ client }: ClientProcess, options: WorkQueueOptions = {}) =>
    new WorkQueue<unknown>(client, 'mail', { visibilityTimeoutMs: TIMEOUT_MS, ...options })
  const receive = async (queue: WorkQueue<unknown>) =>
    (await waitFor(queue.receive({ waitMs: Infinity })))!

  async function deadLettersOf(queue: WorkQueue<unknown>) {
    const letters = []
    for await (const letter of queue.deadLetters()) letters.push(letter)
    return letters
  }

  /** Lets new workers move the floor and the cursor up to the present. */
  async function advanceCursor() {
    for (let round = 0; round < 2; round++) {
      await cluster.time.pass(1_200)
      assert.equal(await waitFor(queueOf(second).receive()), undefined)
    }
  }

  /** A job below the cursor waits for a sweep, which the workers of older releases never make. */
  async function assertJobIsAboveCursor() {
    const keys = new QueueKeys('mail', { keyspace: 'default' })
    const { rows } = await waitFor(second.client.scanPage(keys.range(keys.ready)))
    const cursor = await waitFor(second.client.getString(keys.cursor))
    assert.deepEqual(
      rows.map(({ key }) => key >= cursor!),
      [true],
    )
  }

  beforeEach(async () => {
    cluster = await RigCluster.started({ nodes: 3, seed: 39, settings: { initialShards: 3 } })
    factory = new ClientFactory(cluster, new SeededRandom(3))
    first = await waitFor(factory.create('first'))
    second = await waitFor(factory.create('second'))
  })

  afterEach(() => cluster.assertHealthy())

  it('delivers any JSON value in order, and only to the queue of that name', async () => {
    const payloads = [{ to: 'ada', n: 2n ** 60n }, null, 0, 'text', [1.5], false]
    const queue = queueOf(first)
    const ids = await waitFor(Promise.all(payloads.map((payload) => queue.enqueue(payload))))
    assert.deepEqual(await waitFor(queue.count()), { ...EMPTY, waiting: 6 })
    for (const name of ['mai', 'mail}#ready#', '{mail}']) {
      assert.equal(await waitFor(new WorkQueue(first.client, name).receive()), undefined)
    }
    const worker = queueOf(second)
    for (const [index, payload] of payloads.entries()) {
      const job = (await waitFor(worker.receive()))!
      assert.deepEqual([job.id, job.payload, job.attempts], [ids[index], payload, 1])
      await waitFor(job.ack())
      await assert.rejects(waitFor(job.ack()), isLeaseLost)
    }
    assert.deepEqual(await waitFor(queue.count()), EMPTY)
  })

  it('adds and acknowledges a job only if the transaction commits', async () => {
    const queue = queueOf(first)
    const rolledBack = (step: Parameters<typeof first.client.transact>[0]) => {
      const attempt = first.client.transact(async (tx) => {
        await step(tx)
        throw new Error('rolled back')
      })
      return assert.rejects(waitFor(attempt), /rolled back/)
    }
    await rolledBack((tx) => queue.enqueue('never', { tx }))
    await waitFor(first.client.transact((tx) => queue.enqueue('once', { tx })))
    const job = await receive(queue)
    await rolledBack((tx) => job.ack(tx))
    assert.deepEqual(await waitFor(queue.count()), { ...EMPTY, active: 1 })
    await waitFor(first.client.transact((tx) => job.ack(tx)))
    assert.deepEqual([job.payload, await waitFor(queue.count())], ['once', EMPTY])
  })

  it('acknowledges a job that was extended after the first read of the transaction', async () => {
    const queue = queueOf(first)
    await waitFor(queue.enqueue('slow'))
    const job = await receive(queue)
    let runs = 0
    const slow = first.client.transact(async (tx) => {
      await tx.get('result')
      if (++runs === 1) await job.extend()
      tx.put('result', 'done')
      await job.ack(tx)
    })
    await waitFor(slow)
    assert.deepEqual([runs, await waitFor(queue.count())], [1, EMPTY])
  })

  it('stays in its keyspace in the transaction of a client with another default', async () => {
    const request = new wire.CreateKeyspaceRequest({ name: 'other' })
    await waitFor(createKeyspace(cluster.node(1).node, request))
    await cluster.time.pass(1_000)
    const { dispatcher, defaults } = second.client.core
    const other = new Client(dispatcher, { ...defaults, keyspace: 'other' })
    for (const [owner, guest] of [
      [first.client, other],
      [other, first.client],
    ] as const) {
      const queue = new WorkQueue<unknown>(owner, 'mail')
      await waitFor(guest.transact((tx) => queue.enqueue('ada', { tx })))
      assert.deepEqual(await waitFor(queue.count()), { ...EMPTY, waiting: 1 })
      const job = await receive(queue)
      await waitFor(guest.transact((tx) => job.ack(tx)))
      assert.deepEqual(await waitFor(queue.count()), EMPTY)
    }
  })

  it('wakes a waiting worker for a new job and at the end of a delay, without polling', async () => {
    const [queue, worker] = [queueOf(first), queueOf(second)]
    const { client } = second
    const scanPage = client.scanPage.bind(client)
    let surveys = 0
    client.scanPage = (options) => (surveys++, scanPage(options))
    const startMs = cluster.time.nowMs
    await waitFor(queue.enqueue('later', { delayMs: 20_000 }))
    const waiting = worker.receive({ waitMs: Infinity })
    await cluster.time.pass(10_000)
    assert.deepEqual([surveys], [1])
    await waitFor(queue.enqueue('now'))
    const job = (await waitFor(waiting))!
    assert(job.payload === 'now' && cluster.time.nowMs - startMs < 10_300)
    await waitFor(job.ack())
    assert.equal((await receive(worker)).payload, 'later')
    assert(Math.abs(cluster.time.nowMs - startMs - 20_100) < 110)
    assert(surveys <= 6, `${surveys} surveys`)
  })

  it('gives the job of a stalled worker to another, and commits its effects once', async () => {
    await waitFor(queueOf(first).enqueue('ada'))
    const startMs = cluster.time.nowMs
    const early = await receive(queueOf(first))
    // The timeout of the worker that took the job applies.
    const late = await receive(queueOf(second, { visibilityTimeoutMs: 100 }))
    assert(Math.abs(cluster.time.nowMs - startMs - TIMEOUT_MS - 150) < 150)
    assert.equal(late.attempts, 2)
    const send = (job: typeof early) =>
      first.client.transact(async (tx) => {
        tx.increment('sent')
        await job.ack(tx)
      })
    for (const call of [
      () => send(early),
      () => early.ack(),
      () => early.extend(),
      () => early.fail('x'),
    ]) {
      await assert.rejects(waitFor(call()), isLeaseLost)
    }
    await waitFor(send(late))
    assert.equal(await waitFor(first.client.getInt('sent')), 1n)
  })

  it('tells a delivery from a later one of the same job in the same slot', async () => {
    const queue = queueOf(first, { maxAttempts: Infinity })
    await waitFor(queue.enqueue('again'))
    const early = await receive(queue)
    await waitFor(early.fail('first', { delayMs: 0 }))
    for (let attempts = 2; attempts < 20; attempts++) {
      const job = await receive(queue)
      assert.equal(job.attempts, attempts)
      await assert.rejects(waitFor(early.ack()), isLeaseLost)
      await waitFor(job.fail('next', { delayMs: 0 }))
    }
  })

  it('tells a delivery from one with the same attempt count after a requeue', async () => {
    const queue = queueOf(first, { maxAttempts: 1 })
    const id = await waitFor(queue.enqueue('again'))
    const early = await receive(queue)
    assert.equal(await waitFor(queue.receive({ waitMs: 2 * TIMEOUT_MS })), undefined)
    // Slots are chosen at random, so only some of these deliveries get the slot of the first.
    for (let round = 0; round < 20; round++) {
      assert.equal(await waitFor(queue.requeue(id)), true)
      const job = await receive(queue)
      assert.equal(job.attempts, early.attempts)
      await assert.rejects(waitFor(early.ack()), isLeaseLost)
      await assert.rejects(waitFor(early.fail('late')), isLeaseLost)
      await waitFor(job.fail('next'))
    }
  })

  it('makes a dead letter of a job that fails or times out in every attempt', async () => {
    const queue = queueOf(first, { maxAttempts: 2 })
    const id = await waitFor(queue.enqueue({ n: 1 }))
    const job = await receive(queue)
    Object.assign(job.payload as object, { n: 2 })
    await waitFor(job.fail(new Error('first')))
    assert.equal(await waitFor(queue.receive({ waitMs: 800 })), undefined)
    await waitFor((await receive(queue)).fail(new Error('second \ud800')))
    const letter = { id, payload: { n: 1 }, attempts: 2, error: 'second \ufffd' }
    assert.deepEqual(await waitFor(deadLettersOf(queue)), [letter])

    assert.deepEqual(await waitFor(Promise.all([queue.requeue(id), queue.requeue('x')])), [
      true,
      false,
    ])
    assert.deepEqual([(await receive(queue)).attempts, (await receive(queue)).attempts], [1, 2])
    assert.equal(await waitFor(queue.receive({ waitMs: 2 * TIMEOUT_MS })), undefined)
    const error = 'the visibility timeout passed'
    assert.deepEqual(await waitFor(deadLettersOf(queue)), [{ ...letter, error }])
    assert.equal(await waitFor(queue.discard(id)), true)
    assert.deepEqual(await waitFor(queue.count()), EMPTY)
  })

  it('loses no job whose transaction commits after the cursor has passed its time', async () => {
    const queue = queueOf(first)
    let attempts = 0
    const slow = first.client.transact(async (tx) => {
      await queue.enqueue('slow', { tx })
      if (++attempts === 1) await pause(3_000)
    })
    await advanceCursor()
    await waitFor(slow)
    await assertJobIsAboveCursor()
    assert.equal((await waitFor(queueOf(second).receive()))?.payload, 'slow')
  })

  it('loses no job whose request arrives after the cursor has passed its time', async () => {
    first.time.pause()
    const delayed = queueOf(first).enqueue('delayed')
    await advanceCursor()
    first.time.resume()
    await waitFor(delayed)
    await assertJobIsAboveCursor()
    assert.equal((await waitFor(queueOf(second).receive()))?.payload, 'delayed')
  })

  it('loses no job that commits between the scan of a worker and its advance', async () => {
    await advanceCursor()
    await cluster.time.pass(1_200)
    first.time.pause()
    const delayed = queueOf(first).enqueue('between')
    await cluster.time.pass(500)
    const { client } = second
    const scanPage = client.scanPage.bind(client)
    client.scanPage = async (options) => {
      const page = await scanPage(options)
      first.time.resume()
      await delayed
      return page
    }
    assert.equal(await waitFor(queueOf(second).receive()), undefined)
    await assertJobIsAboveCursor()
    assert.equal((await waitFor(queueOf(second).receive()))?.payload, 'between')
  })

  it('processes jobs concurrently, extends long ones, and finishes them before it stops', async () => {
    const queue = queueOf(first)
    for (const payload of ['long', 'throws', 'acks']) await waitFor(queue.enqueue(payload))
    const controller = new AbortController()
    const seen: string[] = []
    const options = { concurrency: 2, signal: controller.signal }
    const working = queueOf(second).process(
      async (job) => {
        seen.push(`${String(job.payload)} ${job.attempts}`)
        if (job.payload === 'long') await pause(4 * TIMEOUT_MS)
        if (job.payload === 'acks') await second.client.transact((tx) => job.ack(tx))
        if (job.payload === 'throws' && job.attempts === 1) throw new Error('broken')
      },
      { ...options, onError: (error) => seen.push((error as Error).message) },
    )
    await cluster.time.pass(3 * TIMEOUT_MS)
    controller.abort()
    await waitFor(working)
    assert.deepEqual(seen, ['long 1', 'throws 1', 'broken', 'acks 1', 'throws 2'])
    assert.deepEqual(await waitFor(queue.count()), EMPTY)

    const idle = queue.process(() => undefined)
    const closed = assert.rejects(idle, { code: 'SHUTTING_DOWN' })
    await cluster.time.pass(100)
    await first.client.close()
    await waitFor(closed)
  })

  it('shares a backlog among workers, with few lost claims', async () => {
    const jobs = 300
    const queue = queueOf(first)
    const payloads = Array.from({ length: jobs }, (_, n) => n)
    await waitFor(
      first.client.transact((tx) => Promise.all(payloads.map((n) => queue.enqueue(n, { tx })))),
    )
    const workers = await waitFor(Promise.all([1, 2, 3, 4].map(() => factory.create())))
    const done: number[] = []
    const work = async (own: WorkQueue<unknown>) => {
      for (let job = await own.receive(); job !== undefined; job = await own.receive()) {
        await job.ack()
        done.push(job.payload as number)
      }
    }
    await waitFor(Promise.all(workers.map((worker) => work(queueOf(worker)))))
    assert.deepEqual(
      done.toSorted((a, b) => a - b),
      payloads,
    )
    const writes = workers.flatMap((worker) => worker.takeStarted()).length
    assert(writes < 4 * jobs, `${writes} writes`)
  })

  it('can be drained in a keyspace that is over its quota', async () => {
    const queue = queueOf(first)
    for (const payload of ['a', 'b']) await waitFor(queue.enqueue(payload))
    const { placement } = cluster.node(1).node.membership
    const rules = { policy: undefined, retentionMs: undefined, quotaBytes: 1 }
    await waitFor(
      placement.propose({ kind: 'alter-keyspace', name: 'default', id: keyspaceId(0), ...rules }),
    )
    await cluster.time.pass(10_000)
    await assert.rejects(waitFor(queue.enqueue('c')), { code: 'QUOTA_EXCEEDED' })
    await receive(queue)
    for (let left = 2; left > 0; left--) await waitFor((await receive(queue)).ack())
    assert.deepEqual(await waitFor(queue.count()), EMPTY)
  })

  it('reads no more rows for a new worker behind finished jobs', async () => {
    const cost = new QueueCost(cluster, first.client)
    await cost.fill(2_000)
    const before = await cost.rowsPerJob(40)
    await cost.finish(1_800, 32)
    const after = await cost.rowsPerJob(40)
    assert(before > 1 && after < 3 * before, `${before} rows per job, and then ${after}`)
  })

  it('refuses invalid arguments, and adds nothing', async () => {
    const { client } = first
    const invalid = { code: 'INVALID_ARGUMENT' }
    for (const options of [{ visibilityTimeoutMs: 0 }, { maxAttempts: 1.5 }, { attempts: 3 }]) {
      assert.throws(() => queueOf(first, options), invalid)
    }
    assert.throws(() => new WorkQueue(client, ''), { code: 'KEY_INVALID' })
    const queue = queueOf(first)
    for (const payload of [undefined, NaN, new Map()])
      await assert.rejects(queue.enqueue(payload), invalid)
    for (const options of [{ delayMs: -1 }, { delayMs: Infinity }, { delay: 1 }, { tx: client }]) {
      await assert.rejects(queue.enqueue(1, options as never), invalid)
    }
    await assert.rejects(
      waitFor(client.transact((tx) => queue.enqueue(1, tx as never))),
      /\{ tx \}/,
    )
    await assert.rejects(queue.enqueue('x'.repeat(512 * 1024)), { code: 'VALUE_TOO_LARGE' })
    await assert.rejects(
      queue.process(() => undefined, { concurrency: 0 }),
      invalid,
    )
    assert.deepEqual(await waitFor(queue.count()), EMPTY)
    await waitFor(queue.enqueue(1))
    await assert.rejects((await receive(queue)).fail({ delayMs: 5 } as never), invalid)
  })
})
