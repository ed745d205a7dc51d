/**
 * Workload: a `WorkQueue`. Producers add jobs alone, with a delay and in slow transactions. Workers
 * acknowledge, fail, extend and abandon them, and pause for longer than the visibility timeout.
 * Others run `process`, which nothing may end. Unknown outcomes are resolved, disks fill up, and
 * two keyspaces take turns under the queue's name (operator.ts).
 * Some jobs compete for an id, and one client lists the waiting jobs and cancels some.
 * In a second queue, clients replace and work on one job, which must never exist twice.
 * In a third, workers make a job recur, and must never undo a replacement by its owner.
 * Every added job is acknowledged or canceled exactly once, or ends as a dead letter [ONCE, DUR].
 * Of the jobs that share an id, at most one is added to each keyspace.
 */
import assert from 'node:assert/strict'
import {
  isOutcomeUnknown,
  RingKvError,
  WorkQueue,
  type EnqueueOptions,
  type Job,
} from '../../../src/client/index.ts'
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
/** This many consecutive jobs have the same id, if they have a shared one. */
const JOBS_PER_ID = 6
const SHARED = 'shared-'
const FREEZE_MS = 1_500
/** How long one call of `process` lasts. */
const SHIFT_MS = 3_000
/** A worker waits this long for a keyspace that it has used. */
const MISSING_MS = 60_000

class Taken extends Error {}

export class Jobs implements Workload {
  readonly name = 'jobs'
  private readonly world: World
  private readonly operator: Operator
  /** The outcome of each enqueue. A job's payload is its index. */
  private readonly added: Outcome[] = []
  /** The jobs that were enqueued with each shared id, and whether one was told that it is taken. */
  private readonly shared = new Map<string, { numbers: number[]; wasTaken: boolean }>()
  /** The cancellations, and the acknowledgments outside transactions. */
  private readonly acks: { readonly number: number; outcome: Outcome }[] = []
  private readonly deliveries = new Set<string>()
  /** The payloads of the recurring job: the last sent, the last confirmed, and those in doubt. */
  private readonly schedule = { sent: 0, confirmed: 0, unknown: new Set<number>() }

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
    const canceler = repeat(world, 300, (actor) => {
      const queue = new WorkQueue<number>(actor.process.client, NAME, options)
      return () => this.cancel(actor, queue)
    })
    const replacers = [0, 1].map(() =>
      repeat(world, 400, (actor) => {
        const queue = new WorkQueue<number>(actor.process.client, 'replaced', OPTIONS)
        return () => replaceOrWork(actor, queue)
      }),
    )
    const recurring = [true, false].map((isOwner) =>
      repeat(world, 400, (actor) => {
        const queue = new WorkQueue<number>(actor.process.client, 'recurring', OPTIONS)
        return () => (isOwner ? this.reschedule(queue) : recur(actor, queue))
      }),
    )
    await Promise.all([operator.run(), canceler, ...clients, ...replacers, ...recurring])
  }

  async verify(): Promise<void> {
    const { world } = this
    const client = await world.newClient()
    const ends = (await retryUntilOk(world, () => client.listRange(DONE))).map(Number)
    for (const keyspace of this.operator.finalKeyspaces()) {
      const queue = new WorkQueue<number>(client, NAME, { ...OPTIONS, keyspace })
      ends.push(...(await retryUntilOk(world, () => this.drain(queue))))
    }
    const ended = new Set<number>()
    for (const [number, added] of this.added.entries()) {
      const acks = (outcome: Outcome) =>
        this.acks.filter((ack) => ack.number === number && ack.outcome === outcome).length
      const count = ends.filter((each) => each === number).length + acks('ok')
      assert(count <= (added === 'fail' ? 0 : 1), `job ${number} (${added}) ended ${count} times`)
      assert(added !== 'ok' || count + acks('info') > 0, `job ${number} is lost`)
      if (count > 0) ended.add(number)
    }
    for (const [id, { numbers, wasTaken }] of this.shared) {
      const owners = numbers.filter((number) => ended.has(number))
      assert(owners.length <= (this.operator.renames ? 2 : 1), `${owners.join()} had the id ${id}`)
      const mayBeTaken = numbers.some((number) => this.added[number] !== 'fail')
      assert(!wasTaken || mayBeTaken, `the id ${id} was taken by no job`)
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
    const dueAt = new Date(process.client.dispatcher.clusterClock.now() / 1000 + delayMs)
    const sharedId = `${SHARED}${Math.floor(number / JOBS_PER_ID)}`
    const id = choose(random, [undefined, undefined, `own-${number}`, sharedId, sharedId])
    const options = { id, ...choose<EnqueueOptions>(random, [{ delayMs }, { dueAt }]) }
    const group = this.shared.get(sharedId) ?? { numbers: [], wasTaken: false }
    if (id === sharedId) this.shared.set(id, group).get(id)!.numbers.push(number)
    const add = async (tx?: EnqueueOptions['tx']): Promise<boolean> => {
      if (id !== undefined) return queue.tryEnqueue(number, { ...options, id, tx })
      await queue.enqueue(number, { ...options, tx })
      return true
    }
    let repeats = 0
    const alone = () =>
      add().catch((error: unknown) => {
        // Another keyspace does not know the id.
        if (id !== sharedId || this.operator.renames || !isOutcomeUnknown(error)) throw error
        repeats++
        return add()
      })
    const inTransaction = (pauseMs: number) =>
      process.client.transact(async (tx) => {
        tx.increment('jobs-added')
        const isAdded = await add(tx)
        await this.world.pause(pauseMs)
        pauseMs = 0
        // An unknown outcome that resolves as committed must mean that the job was added.
        if (!isAdded) throw new Taken()
        return true
      })
    const ways = [
      ...[alone, alone, alone, alone, () => inTransaction(0), () => inTransaction(0)],
      () => inTransaction(2 * FREEZE_MS),
    ]
    const isFrozen = random.float() < 1 / 8
    const call = (isFrozen ? alone() : choose(random, ways)())
      .catch((error: unknown) => (error instanceof Taken ? false : Promise.reject(error as Error)))
      .then((isAdded) => {
        assert(isAdded || id === sharedId, `the new id ${id} was taken`)
        if (!isAdded) group.wasTaken = true
        return isAdded
      })
    const adding = outcomeOf(process, call)
    // A pause beyond the timeout of the call leaves its outcome unknown.
    if (isFrozen) await freeze(choose(random, [2, 8]) * FREEZE_MS)
    const outcome = await adding
    this.added[number] = repeats > 0 && outcome === 'fail' ? 'info' : outcome
  }

  /** Cancels a job of the first pages, for which workers compete. A shared id must stay taken. */
  private async cancel({ process, random }: Actor, queue: WorkQueue<number>) {
    const first = await queue.list('waiting', { limit: 2 })
    const { cursor } = first
    const rest = cursor === undefined ? [] : (await queue.list('waiting', { cursor })).jobs
    const jobs = [...first.jobs, ...rest]
    assert(new Set(jobs.map(({ id }) => id)).size === jobs.length, 'an id is listed twice')
    const candidates = jobs.filter(({ id }) => !id.startsWith(SHARED))
    if (candidates.length === 0) return
    const { id, payload } = choose(random, candidates)
    const ack = { number: payload, outcome: 'info' as Outcome }
    this.acks.push(ack)
    const ways = [
      () => queue.cancel(id),
      () => process.client.transact((tx) => queue.cancel(id, { tx })),
    ]
    ack.outcome = await outcomeOf(process, choose(random, ways)())
  }

  private async reschedule(queue: WorkQueue<number>): Promise<void> {
    const { schedule } = this
    const payload = (await queue.get('daily'))?.payload ?? 0
    // A replacement whose outcome is unknown may still commit after a later one.
    assert(
      payload === schedule.confirmed || schedule.unknown.has(payload),
      `the payload ${payload} has undone the replacement ${schedule.confirmed}`,
    )
    const next = ++schedule.sent
    schedule.unknown.add(next)
    await queue.replace('daily', next)
    schedule.unknown.delete(next)
    schedule.confirmed = next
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

/** No delivery is acknowledged before its job is replaced, so the job must stay. */
async function replaceOrWork({ random }: Actor, queue: WorkQueue<number>): Promise<void> {
  const job = await queue.receive()
  const endsFirst = random.float() < 0.3
  const fail = () => job?.fail('failed', { delayMs: 0, retry: random.float() < 0.5 })
  if (endsFirst) await fail()
  await queue.replace('only', 0, { delayMs: choose(random, [0, 300]) })
  if (!endsFirst) await choose(random, [fail, () => job?.ack()])()
  const { waiting, active, dead } = await queue.count()
  assert.equal(waiting + active + dead, 1, 'a replaced job is lost or doubled')
}

async function recur({ process, random, freeze }: Actor, queue: WorkQueue<number>): Promise<void> {
  const job = await queue.receive()
  if (job === undefined) return
  await freeze(choose(random, [1, 300, FREEZE_MS]))
  const ways = [
    () => job.replace(job.payload),
    () =>
      process.client.transact((tx) => Promise.all([job.ack(tx), job.replace(job.payload, { tx })])),
  ]
  await choose<() => Promise<unknown>>(random, ways)()
}

/** A call that returns false has done nothing. */
function outcomeOf({ client }: Actor['process'], call: Promise<unknown>): Promise<Outcome> {
  return call.then(
    (result) => (result === false ? 'fail' : 'ok'),
    (error: unknown) => resolvedOutcome(client, error),
  )
}
