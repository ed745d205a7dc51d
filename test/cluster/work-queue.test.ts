/** Runs examples/work-queue.ts, the recipe of docs/guide/queues.md, against a simulated cluster. */
import assert from 'node:assert/strict'
import { runDemo, WorkQueue } from '../../examples/work-queue.ts'
import { RingKvError } from '../../src/base/errors.ts'
import { keyspaceId } from '../../src/base/ids.ts'
import { RigCluster } from './rig/rig-cluster.ts'
import { RigSdk } from './rig/rig-sdk.ts'

const LEASE_MS = 4_000

describe('the work queue recipe', () => {
  let cluster: RigCluster
  let sdk: RigSdk

  const pause = (ms: number) => new Promise<void>((resolve) => void cluster.time.after(ms, resolve))

  beforeEach(async () => {
    cluster = await RigCluster.started({ nodes: 3, seed: 39 })
    sdk = new RigSdk(cluster)
  })

  afterEach(() => cluster.assertHealthy())

  it('gives the job of a stalled worker to another, and commits its effects once', async () => {
    const said: string[] = []
    await cluster.waitFor(runDemo(await sdk.connect('demo'), pause, (line) => said.push(line)))
    assert.deepEqual(said, [
      'first   takes ada, and stalls',
      'second  requeues 1 job',
      'second  takes ada, and finishes: true',
      'first   resumes, and finishes: false',
      '        sent 1 time',
    ])
  })

  it('leaves a job with its worker for as long as the lease is renewed', async () => {
    const queue = new WorkQueue(await sdk.connect('worker'), 'q', LEASE_MS)
    await cluster.waitFor(queue.add('long'))
    const claim = (await cluster.waitFor(queue.take(1_000)))!
    for (let round = 0; round < 3; round++) {
      await cluster.time.pass(LEASE_MS * 0.7)
      assert.equal(await cluster.waitFor(queue.requeueExpired()), 0)
      assert.equal(await cluster.waitFor(queue.renew(claim)), true)
    }
    await cluster.time.pass(LEASE_MS + 500)
    assert.equal(await cluster.waitFor(queue.requeueExpired()), 1)
    assert.equal(await cluster.waitFor(queue.renew(claim)), false)
  })

  it('keeps an expired claim while the list is full, and requeues it once there is room', async () => {
    const queue = new WorkQueue(await sdk.connect('worker'), 'q', LEASE_MS)
    const add = (name: string) => cluster.waitFor(queue.add(name.padEnd(400_000)))
    const take = async () => ((await cluster.waitFor(queue.take(1_000)))!.job as string).trim()
    await add('a')
    assert.equal(await take(), 'a')
    await add('b')
    await add('c')
    await cluster.time.pass(LEASE_MS + 500)
    assert.equal(await cluster.waitFor(queue.requeueExpired()), 0)
    assert.equal(await take(), 'b')
    assert.equal(await cluster.waitFor(queue.requeueExpired()), 1)
    assert.equal(await take(), 'a')
  })

  it('takes no job in a keyspace over its quota, and continues when the quota is raised', async () => {
    const queue = new WorkQueue(await sdk.connect('worker'), 'q', LEASE_MS)
    const setQuota = async (quotaBytes: number): Promise<void> => {
      const { placement } = cluster.node(1).node.membership
      const unchanged = { policy: undefined, retentionMs: undefined }
      const keyspace = { name: 'default', id: keyspaceId(0) }
      await cluster.waitFor(
        placement.propose({ kind: 'alter-keyspace', ...keyspace, ...unchanged, quotaBytes }),
      )
      await cluster.time.pass(10_000)
    }
    await cluster.waitFor(queue.add('job'))
    await setQuota(1)
    assert.equal((await sdk.errorOf(queue.take(1_000))).code, 'QUOTA_EXCEEDED')
    await setQuota(1_000)
    assert.equal((await cluster.waitFor(queue.take(1_000)))?.job, 'job')
  })

  it('completes every job exactly once while leaders crash and workers die with a job', async () => {
    const jobs = Array.from({ length: 60 }, (_, i) => `job-${i}`)
    const kv = await sdk.connect('producer')
    const queue = new WorkQueue(kv, 'q', LEASE_MS)
    const takenAtMs = new Map<string, number[]>()
    const abandoned: string[] = []
    let isRunning = true

    const produce = async (): Promise<void> => {
      for (const job of jobs) {
        await queue.add(job)
        await pause(200)
      }
    }
    const reap = async (): Promise<void> => {
      while (isRunning) {
        await queue.requeueExpired()
        await pause(1_000)
      }
    }
    const work = async (name: string, diesAtJob: number): Promise<void> => {
      const client = await sdk.dial(name)
      const own = new WorkQueue(client, 'q', LEASE_MS)
      for (let taken = 0; isRunning;) {
        const sinceMs = cluster.time.nowMs
        const claim = await own.take(1_000).catch(unavailable)
        if (claim === undefined) continue
        const job = claim.job as string
        takenAtMs.set(job, [...(takenAtMs.get(job) ?? []), sinceMs, cluster.time.nowMs])
        if (++taken === diesAtJob) {
          abandoned.push(job)
          return client.close()
        }
        await pause(100)
        await own.finish(claim, (tx) => tx.listAppend('done', [job])).catch(unavailable)
      }
    }

    const workers = [3, 5, Infinity, Infinity].map((diesAt, i) => work(`worker-${i}`, diesAt))
    const all = Promise.all([produce(), reap(), ...workers])
    for (let round = 0; round < 3; round++) {
      await cluster.time.pass(1_530)
      const { id } = cluster.leader(cluster.node(1).shardOf(round === 1 ? 'done' : '{q}')).node
      cluster.crash(id)
      await cluster.time.pass(3_000)
      await cluster.start(id)
      await cluster.ready()
    }
    const finished = async (): Promise<void> => {
      while ((await kv.listLength('done')) < jobs.length) await pause(500)
      // Anything that could still be delivered again has been by then.
      await pause(2 * LEASE_MS)
      isRunning = false
    }
    await cluster.waitFor(Promise.all([all, finished()]), 120_000)

    const done = await cluster.waitFor(kv.listRange('done'))
    assert.deepEqual(done.toSorted(), jobs.toSorted())
    assert.equal(abandoned.length, 2)
    for (const job of abandoned)
      assert(takenAtMs.get(job)!.length > 2, `${job} was not taken again`)
    for (const [job, [firstAskedMs, , , secondMs = Infinity]] of takenAtMs)
      assert(secondMs - firstAskedMs! >= LEASE_MS, `${job} was taken twice within one lease`)
    assert.equal(await cluster.waitFor(kv.listLength('{q}:ready')), 0)
  })
})

function unavailable(error: unknown): undefined {
  if (error instanceof RingKvError && error.retry !== 'no') return undefined
  throw error
}
