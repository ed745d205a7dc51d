/** A work queue; see docs/guide/work-queues.md. queue-keys.ts describes how it is stored. */
import type { Client } from '../api/client.ts'
import { KnownKeys } from '../api/options/known-keys.ts'
import { refuseTransaction, stepOf, transactionOf } from '../api/options/transaction-option.ts'
import type { Transaction } from '../api/transactions/transaction.ts'
import type { JsonData } from '../wire/documents.ts'
import type { DurationInput } from '../wire/times.ts'
import {
  checkCount,
  checkOptions,
  checkDuration,
  checkStepOptions,
  LEASE_MS_MAX,
  WAIT_KEYS,
  type WaitOptions,
} from './arguments.ts'
import type { Job } from './job.ts'
import { Consumer } from './queue-consumer.ts'
import { enqueue, REPLACE_KEYS, type EnqueueOptions, type ReplaceOptions } from './queue-enqueue.ts'
import { cancelJob, checkIdType, findJob, withKeepTime } from './queue-ids.ts'
import { QueueKeys, recordOf, type JobRecord, type QueueContext } from './queue-keys.ts'
import {
  backlogOf,
  infoOf,
  listedJob,
  listJobs,
  type Backlog,
  type JobCounts,
  type JobInfo,
  type JobPage,
  type JobState,
  type ListJobsOptions,
} from './queue-listing.ts'
import { Producer } from './queue-producer.ts'
import { removeJob } from './queue-replace.ts'
import { processJobs, type ProcessOptions } from './queue-worker.ts'
import { Runtime } from './runtime.ts'

const VISIBILITY_MS_MIN = 100
const VISIBILITY_MS_DEFAULT = 30_000
const ATTEMPTS_DEFAULT = 5

/** Options of a `WorkQueue`. Those about deliveries apply to the jobs that this object receives. */
export interface WorkQueueOptions {
  /**
   * How long a received job is hidden from other workers, in milliseconds, from 100 to one day.
   * Default: 30,000.
   */
  readonly visibilityTimeoutMs?: DurationInput | undefined
  /**
   * The number of deliveries after which a job that fails or times out becomes a dead letter;
   * `Infinity` for no limit. Default: 5.
   */
  readonly maxAttempts?: number | undefined
  /** The keyspace of the queue's keys. Default: the `keyspace` option of `connect`. */
  readonly keyspace?: string | undefined
}

/** Options of `queue.cancel`. */
export interface CancelOptions {
  /** The job is canceled if and only if this transaction commits. Default: none. */
  readonly tx?: Transaction | undefined
}

/** A job that is no longer delivered. */
export interface DeadLetter<Payload = JsonData> {
  /** The id that `enqueue` returned. */
  readonly id: string
  /** The value that was passed to `enqueue`. */
  readonly payload: Payload
  /** The number of deliveries. */
  readonly attempts: number
  /** Why the last attempt failed, shortened to 1,000 characters. */
  readonly error: string
}

const QUEUE_KEYS = new KnownKeys<WorkQueueOptions>('the options of a queue', {
  visibilityTimeoutMs: 1,
  maxAttempts: 1,
  keyspace: 1,
})
const CANCEL_KEYS = new KnownKeys<CancelOptions>('the options of cancel', { tx: 1 })

/**
 * A durable queue that delivers each job at least once, roughly in the order in which the jobs are
 * due. `Payload` is the type of a job's data, any JSON value, and is not checked. Needs cluster
 * version 9.
 */
export class WorkQueue<Payload = JsonData> {
  private readonly context: QueueContext
  private readonly producer: Producer
  private readonly consumer: Consumer

  /** Sends no request. All objects with the same name and keyspace share their jobs. */
  constructor(kv: Client, name: string, options: WorkQueueOptions = {}) {
    const runtime = new Runtime(kv)
    checkOptions(QUEUE_KEYS, options)
    const { visibilityTimeoutMs = VISIBILITY_MS_DEFAULT, maxAttempts = ATTEMPTS_DEFAULT } = options
    const visibilityMs = checkDuration(
      'visibilityTimeoutMs',
      visibilityTimeoutMs,
      VISIBILITY_MS_MIN,
      LEASE_MS_MAX,
    )
    checkCount('maxAttempts', maxAttempts, Infinity)
    const keys = new QueueKeys(name, runtime.scopeOf(options.keyspace))
    this.context = { kv, runtime, keys, visibilityMs: Math.ceil(visibilityMs), maxAttempts }
    this.producer = new Producer(this.context)
    this.consumer = new Consumer(this.context, this.producer)
  }

  /**
   * Adds a job, and returns its id. If the option `id` is taken, it adds nothing. After a
   * `cancel` of that id in the same transaction, it acts like `replace`.
   * @throws `VALUE_TOO_LARGE` if the payload has more than 512 KiB as JSON.
   * @throws `OUTCOME_UNKNOWN` if the job may have been added. With an `id`, repeat the call.
   */
  enqueue(payload: Payload, options: EnqueueOptions = {}): Promise<string> {
    return stepOf(transactionOf(options), async () => {
      return (await enqueue(this.context, this.producer, payload, options, 'enqueue')).id
    })
  }

  /** Like `enqueue` with an `id`, but returns whether it has added the job. */
  tryEnqueue(
    payload: Payload,
    options: EnqueueOptions & { readonly id: string },
  ): Promise<boolean> {
    return stepOf(transactionOf(options), async () => {
      checkIdType((options as EnqueueOptions | null | undefined)?.id)
      return (await enqueue(this.context, this.producer, payload, options, 'tryEnqueue')).isAdded
    })
  }

  /**
   * Adds a job in place of the one with this id, in whatever state that is, and returns that state;
   * `undefined` if there was none. A worker that has the old job can still acknowledge or fail it,
   * which neither retries it nor affects the new one. To replace its own job, a worker calls
   * `job.replace`.
   */
  replace(
    id: string,
    payload: Payload,
    options: ReplaceOptions = {},
  ): Promise<JobState | undefined> {
    return stepOf(transactionOf(options), async () => {
      checkStepOptions(REPLACE_KEYS, options)
      const all = { ...options, id: checkIdType(id) }
      const remove = (tx: Transaction) => removeJob(this.context, tx, id)
      const { replaced } = await enqueue(this.context, this.producer, payload, all, remove)
      return replaced && infoOf(this.context, replaced).state
    })
  }

  /**
   * Takes a job that is due, or returns `undefined` if there is none within `waitMs`. A wait
   * continues through outages of the cluster. An abort rejects with the signal's reason, unless a
   * job is already being taken.
   */
  async receive(options: WaitOptions = {}): Promise<Job<Payload> | undefined> {
    checkOptions(WAIT_KEYS, options)
    const waitMs = checkDuration('waitMs', options.waitMs ?? 0, 0, Infinity)
    return (await this.consumer.receive(waitMs, options.signal))?.job as Job<Payload> | undefined
  }

  /**
   * Receives jobs and calls `handler` for each, while extending its visibility timeout. The job is
   * acknowledged when the handler returns, and failed when it throws, unless the handler has done
   * either itself. Resolves once the signal is aborted and the running handlers have finished.
   * A job that keeps timing out runs alone. Outages, full disks and quotas only delay the worker.
   * It rejects with an error that does not pass, such as `SHUTTING_DOWN` for a closed client.
   */
  process(handler: (job: Job<Payload>) => unknown, options: ProcessOptions = {}): Promise<void> {
    const untyped = handler as (job: Job<unknown>) => unknown
    return processJobs(this.context, this.consumer, untyped, options)
  }

  /** Counts the jobs in one snapshot. It reads the key of each, and of recently finished ones. */
  count(): Promise<JobCounts>
  async count(unexpected?: unknown): Promise<JobCounts> {
    refuseTransaction(unexpected)
    const { waiting, active, dead } = await this.backlog()
    return { waiting, active, dead }
  }

  /** Like `count`, but also tells how many of the waiting jobs are due, and since when. */
  backlog(): Promise<Backlog>
  async backlog(unexpected?: unknown): Promise<Backlog> {
    refuseTransaction(unexpected)
    return backlogOf(this.context)
  }

  /**
   * Returns one page of the jobs in a state. Waiting jobs are in the order in which they are due.
   * All pages read the same snapshot, as those of `scanPage` do.
   */
  list(state: JobState, options: ListJobsOptions = {}): Promise<JobPage<Payload>> {
    return listJobs(this.context, state, options) as Promise<JobPage<Payload>>
  }

  /** Returns the job with this id without taking it, or `undefined` if it is not in the queue. */
  get(id: string): Promise<JobInfo<Payload> | undefined>
  async get(id: string, unexpected?: unknown): Promise<JobInfo<Payload> | undefined> {
    refuseTransaction(unexpected)
    const job = await findJob(this.context, checkIdType(id))
    return job && (infoOf(this.context, job) as JobInfo<Payload>)
  }

  /**
   * Deletes a waiting job, and frees its id. If it returns true, no worker receives the job from
   * then on. It returns false if the job is active, dead, finished or unknown.
   */
  cancel(id: string, options: CancelOptions = {}): Promise<boolean> {
    return stepOf(transactionOf(options), async () => {
      checkIdType(id)
      checkStepOptions(CANCEL_KEYS, options)
      return cancelJob(this.context, id, options.tx)
    })
  }

  /** Iterates over the dead letters, in no particular order. They stay until they are removed. */
  deadLetters(): AsyncGenerator<DeadLetter<Payload>, void, undefined>
  async *deadLetters(unexpected?: unknown): AsyncGenerator<DeadLetter<Payload>, void, undefined> {
    refuseTransaction(unexpected)
    const { kv, keys } = this.context
    for await (const row of kv.scan(keys.range(keys.dead))) {
      const job = listedJob(this.context, row)
      if (job === undefined) continue
      const { id, payload, attempts, error = '' } = job.record
      yield { id, payload: payload as Payload, attempts, error }
    }
  }

  /** Returns a dead letter to the queue, with no attempts used. False if there is none. */
  requeue(id: string): Promise<boolean>
  async requeue(id: string, unexpected?: unknown): Promise<boolean> {
    refuseTransaction(unexpected)
    return this.removeDead(id, async (tx, record) => {
      const job = { ...(await withKeepTime(this.context, record)), attempts: 0 }
      await this.producer.addIn(tx, job, { delayMs: 0 })
    })
  }

  /** Deletes a dead letter, and frees its id. Returns false if there is no such letter. */
  discard(id: string): Promise<boolean>
  async discard(id: string, unexpected?: unknown): Promise<boolean> {
    refuseTransaction(unexpected)
    const { keys } = this.context
    return this.removeDead(id, (tx) => tx.delete(keys.idKey(id), keys.scope))
  }

  private async removeDead(
    id: string,
    use: (tx: Transaction, record: JobRecord) => unknown,
  ): Promise<boolean> {
    const { kv, keys } = this.context
    const key = keys.deadKey(checkIdType(id))
    return kv.transact(async (tx) => {
      const entry = await tx.get(key, keys.scope)
      if (entry === undefined) return false
      tx.delete(key, keys.scope)
      await use(tx, recordOf(key, entry.value))
      return true
    })
  }
}
