/**
 * Workload: a `WorkQueue`. Producers add jobs alone, with a delay and in slow transactions. Workers
 * acknowledge, fail, extend and abandon them, and pause for longer than the visibility timeout.
 * Every added job is acknowledged exactly once or ends as a dead letter [ONCE, DUR].
 */
import assert from 'node:assert/strict'
import { RingKvError, WorkQueue, type Job } from '../../../src/client/index.ts'
import { choose } from '../faults.ts'
import { outcomeOfError, type World } from '../world.ts'
import { repeat, type Actor } from './pausing-clients.ts'
import { retryUntilOk, type Workload } from './workload.ts'

const NAME = 'jobs'
/** The numbers of the jobs that were acknowledged in a transaction. */
const DONE = 'jobs-done'
const OPTIONS = { visibilityTimeoutMs: 800, maxAttempts: 3 }
const PRODUCERS = 2
const WORKERS = 4
const FREEZE_MS = 1_500

type Outcome = 'ok' | 'fail' | 'info'

export class Jobs implements Workload {
  readonly name = 'jobs'
  private readonly world: World
  /** The outcome of each enqueue. A job's payload is its index. */
  private readonly added: Outcome[] = []
  /** The acknowledgments outside transactions. */
  private readonly acks: { readonly number: number; outcome: Outcome }[] = []
  private readonly deliveries = new Set<string>()

  constructor(world: World) {
    this.world = world
  }

  async run(): Promise<void> {
    const clients = Array.from({ length: PRODUCERS + WORKERS }, (_, i) =>
      repeat(this.world, i < PRODUCERS ? 150 : 20, (actor) => {
        const queue = new WorkQueue<number>(actor.process.client, NAME, OPTIONS)
        return () => (i < PRODUCERS ? this.produce(actor, queue) : this.work(actor, queue))
      }),
    )
    await Promise.all(clients)
  }

  async verify(): Promise<void> {
    const { world } = this
    const client = await world.newClient()
    const queue = new WorkQueue<number>(client, NAME, OPTIONS)
    const ends = await retryUntilOk(world, async () => {
      for (let left = await queue.count(); left.waiting + left.active > 0;) {
        const job = await queue.receive({ waitMs: 500 })
        if (job === undefined) left = await queue.count()
        else await this.received(job).fail('left over', { retry: false })
      }
      const numbers = (await client.listRange(DONE)).map(Number)
      for await (const { payload } of queue.deadLetters()) numbers.push(payload)
      return numbers
    })
    for (const [number, added] of this.added.entries()) {
      const acks = (outcome: Outcome) =>
        this.acks.filter((ack) => ack.number === number && ack.outcome === outcome).length
      const count = ends.filter((each) => each === number).length + acks('ok')
      assert(count <= (added === 'fail' ? 0 : 1), `job ${number} (${added}) ended ${count} times`)
      assert(added !== 'ok' || count + acks('info') > 0, `job ${number} is lost`)
    }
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
      async () => (await Promise.all([outcomeOf(alone()), freeze(2 * FREEZE_MS)]))[0],
    ]
    this.added[number] = await outcomeOf(choose(random, ways)())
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
      ack.outcome = await outcomeOf(job.ack())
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

  private received(job: Job<number>): Job<number> {
    const delivery = `attempt ${job.attempts} of job ${job.payload}`
    assert(!this.deliveries.has(delivery), `${delivery} was delivered twice`)
    assert(job.attempts <= OPTIONS.maxAttempts, `${delivery} is beyond the limit`)
    this.deliveries.add(delivery)
    return job
  }
}

/** Passes on an outcome that the call has already determined. */
async function outcomeOf(call: Promise<unknown>): Promise<Outcome> {
  try {
    const result = await call
    return result === 'fail' || result === 'info' ? result : 'ok'
  } catch (error) {
    if (!(error instanceof RingKvError) || error.code === 'INTERNAL') throw error
    return outcomeOfError(error)
  }
}
