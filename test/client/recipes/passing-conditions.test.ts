/** Workers, receivers, lock waiters, candidates and observers outlast conditions that pass. */
import assert from 'node:assert/strict'
import { Election, Lock } from '../../../src/client/index.ts'
import { Setup } from './setup.ts'

const ALL = ['candidate', 'observer', 'receiver', 'waiter', 'worker']

describe('a wait', () => {
  const setup = new Setup()
  const { run, pass, until } = setup

  /** Starts a wait of each kind. Returns the names of those that have ended, with their errors. */
  function startWaits(keyspace: string): string[] {
    const { client } = setup.second
    const ended: string[] = []
    const election = new Election(client, 'leader', { keyspace })
    const observe = async () => {
      for await (const leader of election.observe()) if (leader === 'new') return
    }
    const waits = {
      worker: new Promise((resolve, reject) => {
        setup.queueOf(setup.second, { keyspace }).process(resolve).catch(reject)
      }),
      receiver: setup.queueOf(setup.second, { keyspace }, 'other').receive({ waitMs: 600_000 }),
      waiter: new Lock(client, 'lock', { keyspace }).acquire(),
      candidate: election.campaign('new'),
      observer: observe(),
    }
    for (const [name, wait] of Object.entries(waits)) {
      wait.then(
        () => ended.push(name),
        (error: unknown) => ended.push(`${name} ${(error as { code: string }).code}`),
      )
    }
    return ended
  }

  async function hold(keyspace: string, ttlMs: number): Promise<void> {
    for (const key of ['lock', 'leader']) {
      await run(setup.first.client.put(key, { holder: 'gone', value: 'old' }, { keyspace, ttlMs }))
    }
  }

  async function enqueue(keyspace: string, delayMs: number): Promise<void> {
    for (const name of ['mail', 'other']) {
      await run(setup.queueOf(setup.first, { keyspace }, name).enqueue('job', { delayMs }))
    }
  }

  async function assertSucceed(ended: string[]): Promise<void> {
    await until('the end of the waits', () => ended.length === ALL.length)
    assert.deepEqual(ended.toSorted(), ALL)
  }

  it('continues through a full disk, with a warning', async () => {
    await hold('default', 4_000)
    await enqueue('default', 4_000)
    const ended = startWaits('default')
    await setup.setDiskFull(true)
    await pass(15_000)
    assert.deepEqual(ended, [])
    assert.match(setup.warnings[0]!, /^RINGKV_WAITING .*nearly full/)
    await assert.rejects(run(new Lock(setup.first.client, 'x').tryAcquire()), { code: 'DISK_FULL' })
    await setup.setDiskFull(false)
    await assertSucceed(ended)
  })

  it('continues through a full keyspace, in which a holder keeps its lock', async () => {
    const held = await run(new Lock(setup.first.client, 'held').acquire())
    await setup.setQuota(1)
    const ended = startWaits('default')
    await pass(3_000)
    assert.deepEqual([ended, held.signal.aborted], [[], false])
    await setup.setQuota(0)
    await enqueue('default', 0)
    await assertSucceed(ended)
  })

  it('continues in a keyspace that takes the name of its own', async () => {
    for (const name of ['live', 'next']) await setup.createKeyspace(name)
    await hold('live', 600_000)
    await enqueue('next', 0)
    const ended = startWaits('live')
    await pass(1_000)
    await setup.renameKeyspace('live', 'former')
    await pass(5_000)
    await setup.renameKeyspace('next', 'live')
    await assertSucceed(ended)
  })

  it('ends if its keyspace never existed, or stays away', async () => {
    const failed = ALL.map((name) => `${name} KEYSPACE_UNKNOWN`)
    await setup.createKeyspace('live')
    await hold('live', 600_000)
    const [mistyped, ended] = [startWaits('lvie'), startWaits('live')]
    await pass(3_000)
    assert.deepEqual(mistyped.toSorted(), failed)
    await setup.renameKeyspace('live', 'former')
    await until('the end of the waits', () => ended.length === ALL.length, 70_000)
    assert.deepEqual(ended.toSorted(), failed)
  })
})
