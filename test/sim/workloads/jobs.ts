/**
 * Workload: a `WorkQueue`. Producers add jobs alone, with a delay and in slow transactions. Workers
 * acknowledge, fail, extend and abandon them, and pause for longer than the visibility timeout.
 * Others run `process`, which nothing may end. Unknown outcomes are resolved, disks fill up, and
 * two keyspaces take turns under the queue's name (operator.ts).
 * Every added job is acknowledged exactly once or ends as a dead letter [ONCE, DUR].
 */
import assert from 'node:assert/strict'
import { RingKvError, WorkQueue, type Job } from '../../../src/client/index.ts'
import { choose } from '../faults.ts'
import type { World } from '../world.ts'
import { Operator } from './operator.ts'
import { repeat, resolvedOutcome, type Actor, type Outcome } from './pausing-clients.ts'
import { retryUntilOk, type Workload } from './workload.ts'

const NAME = 'jobs'
/** The numbers of the jobs that were acknowledged in a transaction. */
const DONE = 'jobs-done'
const OPTIONS = { visibilityTimeoutMs: 800, maxAttempts: 3 }
const PRODUCERS = 2
const WORKERS = 4
const FREEZE_MS = 1_500
/** How long one call of `process` lasts. */
const SHIFT_MS = 3_000
/** A worker waits this long for a keyspace that it has used. */
const MISSING_MS = 60_000

export class Jobs implements Workload {
  readonly name = 'jobs'
  private readonly world: World
  private readonly operator: Operator
  /** The outcome of each enqueue. A job's payload is its index. */
  private readonly added: Outcome[] = []
  /** The acknowledgments outside transactions. */
  private readonly acks: { readonly number: number; outcome: Outcome }[] = []
  private readonly deliveries = new Set<string>()

  constructor(world: World) {
    this.world = world
    this.operator = new Operator(world, NAME, 2)
  }

  async run(): Promise<void> {
    const { world, operator } = this
    const options = { ...OPTIONS, keyspace: operator.keyspace }
    const clients = Array.from({ length: PRODUCERS + WORKERS + 1 }, (_, i) =>
      repeat(world, i < PRODUCERS ? 150 : 20, (actor) => {
        const queue = new WorkQueue<number>(actor.process.client, NAME, options)
        if (i < PRODUCERS) return () => this.produce(actor, queue)
        return i < PRODUCERS + WORKERS ? () => this.work(actor, queue) : this.shifts(queue)
      }),
    )
    await Promise.all([operator.run(), ...clients])
  }

  async verify(): Promise<void> {
    const { world } = this
    const client = await world.newClient()
    const ends = (await retryUntilOk(world, () => client.listRange(DONE))).map(Number)
    for (const keyspace of this.operator.finalKeyspaces()) {
      const queue = new WorkQueue<number>(client, NAME, { ...OPTIONS, keyspace })
      ends.push(...(await retryUntilOk(world, () => this.drain(queue))))
    }
    for (const [number, added] of this.added.entries()) {
      const acks = (outcome: Outcome) =>
        this.acks.filter((ack) => ack.number === number && ack.outcome === outcome).length
      const count = ends.filter((each) => each === number).length + acks('ok')
      assert(count <= (added === 'fail' ? 0 : 1), `job ${number} (${added}) ended ${count} times`)
      assert(added !== 'ok' || count + acks('info') > 0, `job ${number} is lost`)
    }
  }

  /** Makes dead letters of the remaining jobs, and returns the numbers of all dead letters. */
  private async drain(queue: WorkQueue<number>): Promise<number[]> {
    for (let left = await queue.count(); left.waiting + left.active > 0;) {
      const job = await queue.receive({ waitMs: 500 })
      if (job === undefined) left = await queue.count()
      else await this.received(job).fail('left over', { retry: false })
    }
    const numbers = []
    for await (const { payload } of queue.deadLetters()) numbers.push(payload)
    return numbers
  }

  private async produce({ process, random, freeze }: Actor, queue: WorkQueue<number>) {
    const number = this.added.push('info') - 1
    const delayMs = choose(random, [0, 0, 0, 300, 2_000])
    const alone = () => queue.enqueue(number, { delayMs })
    const inTransaction = (pauseMs: number) =>
      process.client.transact(async (tx) => {
        tx.increment('jobs-added')
        await queue.enqueue(number, { tx, delayMs })
        await this.world.pause(pauseMs)
        pauseMs = 0
      })
    const ways = [
      ...[alone, alone, alone, alone, () => inTransaction(0), () => inTransaction(0)],
      () => inTransaction(2 * FREEZE_MS),
    ]
    const isFrozen = random.float() < 1 / 8
    const adding = outcomeOf(process, isFrozen ? alone() : choose(random, ways)())
    // A pause beyond the timeout of the call leaves its outcome unknown.
    if (isFrozen) await freeze(choose(random, [2, 8]) * FREEZE_MS)
    this.added[number] = await adding
  }

  private async work({ process, random, freeze }: Actor, queue: WorkQueue<number>) {
    const job = await queue.receive({ waitMs: choose(random, [0, 1_000]) })
    if (job === undefined) return
    this.received(job)
    if (random.float() < 0.15) await freeze(FREEZE_MS)
    if (random.float() < 0.2) await job.extend()
    const alone = async () => {
      const ack = { number: job.payload, outcome: 'info' as Outcome }
      this.acks.push(ack)
      ack.outcome = await outcomeOf(process, job.ack())
    }
    const inTransaction = () =>
      process.client.transact(async (tx) => {
        await job.ack(tx)
        tx.listAppend(DONE, [job.payload])
      })
    const ways = [
      ...[alone, alone, inTransaction, inTransaction],
      () => Promise.allSettled([alone(), inTransaction(), alone()]),
      () => job.fail('failed', { delayMs: 100 }),
      () => Promise.resolve(),
    ]
    await choose(random, ways)()
  }

  /** A job that `process` has not reported is acknowledged. */
  private shifts(queue: WorkQueue<number>): () => Promise<void> {
    const { world } = this
    let lastJobMs = -Infinity
    return async () => {
      const acks = new Map<Job<unknown>, (typeof this.acks)[number]>()
      const handler = (job: Job<number>) => {
        const ack = { number: this.received(job).payload, outcome: 'info' as Outcome }
        this.acks.push(ack)
        acks.set(job, ack)
        lastJobMs = world.cluster.time.nowMs
        return world.pause(job.payload % 5 === 0 ? FREEZE_MS : 0)
      }
      const onError = (error: unknown, job: Job<unknown>) => {
        if (!(error instanceof RingKvError)) throw error
        acks.delete(job)
      }
      const stop = new AbortController()
      void world.pause(SHIFT_MS).then(() => stop.abort())
      await queue
        .process(handler, { concurrency: 2, signal: stop.signal, onError })
        .catch((error: unknown) => {
          if (!(error instanceof RingKvError)) throw error
          const mayBeMissing = world.cluster.time.nowMs - lastJobMs >= MISSING_MS
          assert(
            error.code === 'KEYSPACE_UNKNOWN' && mayBeMissing,
            `a worker ended: ${error.message}`,
          )
        })
      for (const ack of acks.values()) ack.outcome = 'ok'
    }
  }

  private received(job: Job<number>): Job<number> {
    const delivery = `attempt ${job.attempts} of job ${job.payload}`
    assert(!this.deliveries.has(delivery), `${delivery} was delivered twice`)
    assert(job.attempts <= OPTIONS.maxAttempts, `${delivery} is beyond the limit`)
    this.deliveries.add(delivery)
    return job
  }
}

function outcomeOf({ client }: Actor['process'], call: Promise<unknown>): Promise<Outcome> {
  return call.then(
    () => 'ok',
    (error: unknown) => resolvedOutcome(client, error),
  )
}
