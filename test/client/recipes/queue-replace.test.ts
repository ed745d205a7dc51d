/** Replacing a job, and what a job's id or a slow transaction costs. */
import assert from 'node:assert/strict'
import { createHash } from 'node:crypto'
import sinon from 'sinon'
import { isLeaseLost, type Job, type WorkQueue } from '../../../src/client/index.ts'
import { QueueKeys } from '../../../src/client/recipes/queue-keys.ts'
import { EMPTY, Setup, TIMEOUT_MS } from './setup.ts'

const KEYS = new QueueKeys('mail', { keyspace: 'default' })
const LATER = { delayMs: 86_400_000 }
const digestOf = (text: unknown): string => createHash('md5').update(String(text)).digest('hex')

describe('a work queue', () => {
  const setup = new Setup()
  const { run, pass, sleep } = setup
  let queue: WorkQueue<unknown>
  const receive = async () => (await run(queue.receive({ waitMs: 5_000 })))!

  beforeEach(() => void (queue = setup.queueOf(setup.first)))
  afterEach(() => sinon.restore())

  async function assertOnlyNew(id: string): Promise<void> {
    assert.deepEqual(await run(queue.count()), { ...EMPTY, waiting: 1 })
    assert.equal((await run(queue.get(id)))?.payload, 'new')
    assert.equal(await run(queue.cancel(id)), true)
  }

  it('replaces a job in every state, whatever its id', async () => {
    const { client } = setup.first
    const states: [string | undefined, () => Promise<unknown>][] = [
      ['waiting', () => pass(1)],
      ['active', receive],
      ['waiting', async () => run((await receive()).fail('x', LATER))],
      ['dead', async () => run((await receive()).fail('x', { retry: false }))],
      [undefined, async () => run((await receive()).ack())],
    ]
    for (const [state, reach] of states) {
      for (const given of ['a', digestOf(1), undefined]) {
        for (const isOneCall of [true, false]) {
          const id = await run(queue.enqueue('old', { id: given }))
          await reach()
          if (state !== undefined) assert.equal(await run(queue.tryEnqueue('twin', { id })), false)
          if (isOneCall) assert.equal(await run(queue.replace(id, 'new', LATER)), state)
          else
            await run(
              client.transact((tx) =>
                Promise.all([queue.cancel(id, { tx }), queue.enqueue('new', { ...LATER, id, tx })]),
              ),
            )
          await assertOnlyNew(id)
        }
      }
    }
  })

  it('lets the delivery of a replaced job end once, without effect on the new one', async () => {
    const endings: ((job: Job<unknown>) => Promise<void>)[] = [
      (job) => job.ack(),
      (job) => setup.first.client.transact((tx) => job.ack(tx)),
      (job) => job.fail('x'),
      (job) => job.fail('x', { retry: false }),
    ]
    for (const end of endings) {
      await run(queue.enqueue('old', { id: 'a' }))
      const job = await receive()
      await run(queue.replace('a', 'new', LATER))
      await run(job.extend())
      await run(end(job))
      await assert.rejects(run(end(job)), isLeaseLost)
      await assertOnlyNew('a')
    }
  })

  it('keeps one job if replacements race, or a handler replaces its own', async () => {
    await run(Promise.all([1, 2, 3].map(() => queue.replace('a', 'old'))))
    const job = await receive()
    await run(
      setup.first.client.transact((tx) =>
        Promise.all([
          queue.replace('a', 'next', { tx }),
          job.ack(tx),
          queue.replace('a', 'new', { tx }),
        ]),
      ),
    )
    await assertOnlyNew('a')
  })

  it('lets a worker replace its own job, before or after it acknowledges it', async () => {
    const { client } = setup.first
    const ways: ((job: Job<unknown>) => Promise<unknown>)[] = [
      (job) => job.replace('new', LATER).then(() => job.ack()),
      (job) => client.transact((tx) => Promise.all([job.replace('new', { tx }), job.ack(tx)])),
      (job) => client.transact((tx) => Promise.all([job.ack(tx), job.replace('new', { tx })])),
      (job) =>
        client.transact(async (tx) => {
          await job.ack(tx)
          await queue.replace(job.id, 'between', { tx })
          await job.replace('new', { tx })
        }),
    ]
    for (const way of ways) {
      for (const given of ['a', undefined]) {
        const id = await run(queue.enqueue('old', { id: given, keepIdMs: given ? 7 : undefined }))
        const job = await receive()
        await assert.rejects(run(job.replace(1, { id: 'b' } as never)), {
          code: 'INVALID_ARGUMENT',
        })
        await run(way(job))
        await assert.rejects(run(job.replace('again')), isLeaseLost)
        const stored = await run(client.getJson<{ keepIdMs: number }>(KEYS.idKey(id)))
        assert.equal(stored?.keepIdMs, given ? 7 : 86_400_000)
        await assertOnlyNew(id)
      }
    }
  })

  it('lets no call of a worker that has lost its job change anything', async () => {
    const { client } = setup.first
    const other = setup.queueOf(setup.second, { visibilityTimeoutMs: 60_000 })
    const take = async () =>
      (await other.receive({ waitMs: 10 * TIMEOUT_MS })) ?? assert.fail('no job')
    const losses: ((id: string) => Promise<unknown>)[] = [
      (id) => other.replace(id, 'new', LATER),
      (id) => other.replace(id, 'new').then(take),
      (id) => other.replace(id, 'new').then(() => other.cancel(id)),
      take,
      async () => (await take()).ack(),
      async () => (await take()).fail('x', { retry: false }),
    ]
    const stored = async () => {
      const { rows } = await run(client.scanPage(KEYS.range(KEYS.all)))
      const ranges = [KEYS.ready, KEYS.active, KEYS.dead, KEYS.ids]
      return rows.filter(({ key }) => ranges.some((range) => key.startsWith(range)))
    }
    for (const [at, lose] of losses.entries()) {
      for (const ending of ['ack', 'fail'] as const) {
        const id = await run(queue.enqueue('old', { id: `${ending}${at}` }))
        const job = await receive()
        await run(lose(id))
        const before = await stored()
        await assert.rejects(run(job.replace('stale')), isLeaseLost)
        const inTransaction = client.transact(async (tx) => {
          tx.put('result', 1)
          await job.replace('stale', { tx })
        })
        await assert.rejects(run(inTransaction), isLeaseLost)
        for (const call of [
          () => job.extend(),
          () => (ending === 'ack' ? job.ack() : job.fail('x')),
        ])
          await run(call().catch((error: unknown) => assert(isLeaseLost(error))))
        assert.deepEqual(await stored(), before)
      }
    }
    assert.equal(await run(client.get('result')), undefined)
  })

  it('does not replace another job that takes the slot after the search', async () => {
    const id = await run(queue.enqueue('old'))
    await receive()
    const replacing = setup.first.client.transact((tx) => {
      const get = tx.stepGet.bind(tx)
      sinon.stub(tx, 'stepGet').callsFake(async (key, options) => {
        if (String(key).startsWith(KEYS.active))
          await setup.second.client.mergePatch(key, { id: 'other' })
        return get(key, options)
      })
      return queue.replace(id, 'new', { tx })
    })
    assert.equal(await run(replacing), undefined)
    assert.deepEqual(await run(queue.count()), { ...EMPTY, waiting: 1, active: 1 })
  })

  it('adds digests without a search, and finds older jobs in the middle of the queue', async () => {
    const { client } = setup.first
    const scan = sinon.spy(client, 'scan')
    const ids = Array.from({ length: 60 }, (_, at) => (at % 2 ? digestOf(at) : undefined))
    await run(client.transact((tx) => Promise.all(ids.map((id) => queue.enqueue(1, { id, tx })))))
    assert(!scan.calledWithMatch({ prefix: KEYS.ready }))
    const { rows } = await run(client.scanPage(KEYS.range(KEYS.ready)))
    const middle = KEYS.dueOf(rows[30]!.key)
    // An id of release 0.9, and one of 0.10 that was first due long ago.
    for (const id of [digestOf('old'), '1'.padStart(13, '0').padEnd(32, 'a')]) {
      assert.equal(await run(queue.get(id)), undefined)
      await run(setup.second.client.put(KEYS.readyKey(middle, id), { id, attempts: 1, payload: 1 }))
      assert.equal((await run(queue.get(id)))?.state, 'waiting')
      assert.equal(await run(queue.cancel(id)), true)
    }
  })

  it('lets a slow transaction add jobs while workers are busy', async () => {
    const other = setup.queueOf(setup.second)
    const handled = setup.handledBy(other)
    for (let atMs = 0; atMs < 7_500; atMs += 200)
      void sleep(atMs).then(() => other.enqueue('other'))
    for (const [delays, expected] of [
      [[LATER.delayMs], 1],
      [[LATER.delayMs, 500, 0], 2],
    ] as const) {
      let runs = 0
      const slow = setup.first.client.transact(async (tx) => {
        runs++
        for (const delayMs of delays) await queue.enqueue(delayMs, { tx, delayMs })
        await sleep(2_500)
      })
      await run(slow)
      assert.equal(runs, expected)
    }
    await pass(200)
    assert.deepEqual(handled.filter((payload) => payload !== 'other').sort(), [0, 500])
  })
})
