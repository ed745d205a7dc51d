/** Jobs with an id of the caller's, and cancellation. */
import assert from 'node:assert/strict'
import type { WorkQueue } from '../../../src/client/index.ts'
import { QueueKeys, type JobRecord } from '../../../src/client/recipes/queue-keys.ts'
import { EMPTY, Setup } from './setup.ts'

const KEYS = new QueueKeys('mail', { keyspace: 'default' })
/** It has the form of a generated id. */
const DIGEST = '9e107d9d372bb6826bd81d3542a419d6'

describe("a job's id", () => {
  const setup = new Setup()
  const { run, pass } = setup
  let queue: WorkQueue<unknown>
  const add = (id: string, options = {}) => run(queue.tryEnqueue('x', { id, ...options }))
  const receive = async () => (await run(queue.receive({ waitMs: 5_000 })))!
  const stateOf = async (id: string) => (await run(queue.get(id)))?.state
  const keysOf = async (prefix: string) =>
    (await run(setup.first.client.scanPage({ prefix }))).rows.map(({ key }) => key)

  beforeEach(() => void (queue = setup.queueOf(setup.first)))

  /** Writes what a worker of release 0.9 does: it keeps three fields, and knows no key of an id. */
  async function moveAsOldWorker(id: string, to: 'active' | 'waiting' | 'dead' | undefined) {
    const { client } = setup.second
    const { rows, readAt } = await run(client.scanPage({ prefix: KEYS.all }))
    const row = rows.find(({ value }) => (value as Partial<JobRecord>).id === id)!
    const value = { id, attempts: 1, payload: (row.value as unknown as JobRecord).payload }
    const keys = {
      active: KEYS.slotKey(60_000, 1),
      waiting: KEYS.readyKey(readAt + 1_000_000, id),
      dead: KEYS.deadKey(id),
    }
    const moving = client.transact((tx) => {
      tx.delete(row.key)
      if (to !== undefined) tx.put(keys[to], value)
    })
    await run(moving)
  }

  for (const id of ['a#{b} é', DIGEST]) {
    it(`is taken in every state, and for keepIdMs after the acknowledgment: ${id}`, async () => {
      assert.equal(await run(queue.enqueue('first', { id, keepIdMs: 500 })), id)
      const assertTaken = async (state: string | undefined, afterMs = 600) => {
        await pass(afterMs)
        assert.deepEqual([await add(id), await stateOf(id)], [false, state])
      }
      await assertTaken('waiting')
      const job = await receive()
      await assertTaken('active')
      await run(job.fail('again', { delayMs: 0 }))
      await assertTaken('waiting')
      await run((await receive()).fail('for good', { retry: false }))
      await assertTaken('dead')
      await run(queue.requeue(id))
      await assertTaken('waiting')
      const last = await receive()
      assert.deepEqual([last.id, last.payload], [id, 'first'])
      await run(last.ack())
      await assertTaken(undefined, 300)
      await pass(300)
      assert.deepEqual(await keysOf(KEYS.ids), [])
      assert.equal(await add(id), true)
    })

    it(`follows a job that a worker of release 0.9 moves or finishes: ${id}`, async () => {
      await add(id, { keepIdMs: 0 })
      for (const state of ['active', 'dead', 'waiting'] as const) {
        await moveAsOldWorker(id, state)
        assert.deepEqual([await add(id), await stateOf(id)], [false, state])
      }
      assert.equal(await run(queue.cancel(id)), true)
      assert.equal(await add(id, { keepIdMs: 1_000 }), true)
      await moveAsOldWorker(id, undefined)
      assert.deepEqual([await add(id), await stateOf(id)], [false, undefined])
      await pass(1_100)
      assert.equal(await add(id), true)
    })
  }

  it('is released by a new worker after an attempt of an old one', async () => {
    await add('a', { keepIdMs: 0 })
    await moveAsOldWorker('a', 'waiting')
    await run((await receive()).ack())
    assert.deepEqual(await keysOf(KEYS.ids), [])
  })

  it('goes to one of several concurrent calls, also within a transaction', async () => {
    const queues = [queue, queue, setup.queueOf(setup.first), setup.queueOf(setup.second)]
    const alone = await run(Promise.all(queues.map((one) => one.tryEnqueue(1, { id: 'a' }))))
    assert.equal(alone.filter(Boolean).length, 1)
    const together = setup.first.client.transact((tx) =>
      Promise.all(queues.map((one) => one.tryEnqueue(1, { id: 'b', tx }))),
    )
    assert.deepEqual(await run(together), [true, false, false, false])
    assert.deepEqual(await run(queue.count()), { ...EMPTY, waiting: 2 })
  })

  it('can pass to the next job in the transaction that ends the first', async () => {
    const { client } = setup.first
    const options = { id: 'a', keepIdMs: 0 }
    await run(queue.enqueue(1, options))
    const replaced = client.transact((tx) =>
      Promise.all([queue.cancel('a', { tx }), queue.tryEnqueue(2, { ...options, tx })]),
    )
    assert.deepEqual(await run(replaced), [true, true])
    const job = await receive()
    await run(
      client.transact((tx) => Promise.all([job.ack(tx), queue.enqueue(3, { ...options, tx })])),
    )
    assert.deepEqual([job.payload, (await run(queue.get('a')))?.payload], [2, 3])
    assert.deepEqual(await run(queue.count()), { ...EMPTY, waiting: 1 })
  })

  it('stays as it was if the transaction fails', async () => {
    await add('kept')
    const failing = setup.first.client.transact(async (tx) => {
      await queue.cancel('kept', { tx })
      await queue.enqueue(1, { id: 'new', tx })
      throw new Error('rolled back')
    })
    await assert.rejects(run(failing), /rolled back/)
    assert.deepEqual([await add('kept'), await add('new')], [false, true])
  })

  it('is freed by discard, and is taken by a dead letter with a generated id', async () => {
    await add('a')
    const generated = await run(queue.enqueue(1))
    for (const id of ['a', generated]) {
      await run((await receive()).fail('x', { retry: false }))
      assert.deepEqual([await add(id), await run(queue.cancel(id))], [false, false])
    }
    await run(queue.discard('a'))
    assert.equal(await add('a'), true)
  })

  it('cancels a job wherever it waits, but not an active one', async () => {
    const retried = await run(queue.enqueue('retried'))
    const job = await receive()
    assert.equal(await run(queue.cancel(retried)), false)
    await run(job.fail('later', { delayMs: 60_000 }))
    const delayed = await run(queue.enqueue('delayed', { delayMs: 60_000 }))
    await add('named')
    for (const expected of [true, false]) {
      for (const id of [retried, delayed, 'named'])
        assert.equal(await run(queue.cancel(id)), expected)
    }
    assert.deepEqual([await run(queue.count()), await keysOf(KEYS.ids)], [EMPTY, []])
  })

  it('is not canceled if a worker takes it after the search', async () => {
    await add('a')
    const { client } = setup.first
    const transact = client.transact.bind(client)
    client.transact = async (body) => {
      await setup.queueOf(setup.second).receive()
      return transact(body)
    }
    assert.equal(await run(queue.cancel('a')), false)
    assert.equal(await stateOf('a'), 'active')
  })

  it('does not keep a queue over its quota from being drained', async () => {
    for (const id of ['a', 'b', 'c']) await add(id)
    await setup.setQuota(1)
    assert.deepEqual([await add('a'), await run(queue.cancel('c'))], [false, true])
    await run((await receive()).ack())
    const job = await receive()
    await run(setup.first.client.transact((tx) => job.ack(tx)))
    assert.deepEqual([await run(queue.count()), setup.warnings], [EMPTY, []])
  })

  it('lets an operator cancel and discard jobs while the disks are full', async () => {
    for (const id of ['dead', 'waiting']) await add(id)
    await run((await receive()).fail('x', { retry: false }))
    await setup.setDiskFull(true)
    await assert.rejects(add('more'), { code: 'DISK_FULL' })
    assert.deepEqual(await run(Promise.all([queue.cancel('waiting'), queue.discard('dead')])), [
      true,
      true,
    ])
  })

  it('is checked, and nothing is added otherwise', async () => {
    const invalid = { code: 'INVALID_ARGUMENT' }
    for (const id of ['', 17, null, '\ud800', 'é'.repeat(129)])
      await assert.rejects(queue.enqueue(1, { id } as never), invalid)
    for (const options of [{ keepIdMs: 1 }, { id: 'a', keepIdMs: -1 }])
      await assert.rejects(queue.enqueue(1, options), invalid)
    await assert.rejects(queue.tryEnqueue(1, {} as never), invalid)
    await assert.rejects(queue.get(undefined as never), invalid)
    await assert.rejects(queue.cancel('a', { tx: {} } as never), invalid)
    assert.deepEqual(await run(queue.count()), EMPTY)
    assert.equal(await add('#'.repeat(256)), true)
  })
})
