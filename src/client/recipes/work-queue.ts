/** A work queue; see docs/guide/work-queues.md. queue-keys.ts describes how it is stored. */
import { describeTyped } from '../../base/describe-value.ts'
import { invalid, RingKvError } from '../../base/errors.ts'
import type { Client } from '../api/client.ts'
import { KnownKeys } from '../api/options/known-keys.ts'
import type { Transaction } from '../api/transactions/transaction.ts'
import { dataOf, documentText, type JsonData } from '../wire/documents.ts'
import {
  checkCount,
  checkOptions,
  checkRange,
  checkTransaction,
  isTransaction,
  LEASE_MS_MAX,
  WAIT_KEYS,
  type WaitOptions,
  stepOf,
} from './arguments.ts'
import { DELAY_MS_MAX, type Job } from './job.ts'
import { Consumer } from './queue-consumer.ts'
import { QueueKeys, recordOf, type JobRecord, type QueueContext } from './queue-keys.ts'
import { Producer } from './queue-producer.ts'
import { processJobs, type ProcessOptions } from './queue-worker.ts'
import { Runtime } from './runtime.ts'

const VISIBILITY_MS_MIN = 100
const VISIBILITY_MS_DEFAULT = 30_000
const ATTEMPTS_DEFAULT = 5
/** It leaves room in a value for a job's other fields, which change after it is enqueued. */
const PAYLOAD_BYTES_MAX = 512 * 1024

/** Options of a `WorkQueue`. Those about deliveries apply to the jobs that this object receives. */
export interface WorkQueueOptions {
  /**
   * How long a received job is hidden from other workers, in milliseconds, from 100 to one day.
   * Default: 30,000.
   */
  readonly visibilityTimeoutMs?: number | undefined
  /**
   * The number of deliveries after which a job that fails or times out becomes a dead letter;
   * `Infinity` for no limit. Default: 5.
   */
  readonly maxAttempts?: number | undefined
  /** The keyspace of the queue's keys. Default: the `keyspace` option of `connect`. */
  readonly keyspace?: string | undefined
}

/** Options of `queue.enqueue`. */
export interface EnqueueOptions {
  /** Milliseconds from the call until the job is due, at most ten years. Default: 0. */
  readonly delayMs?: number | undefined
  /** The job is added if and only if this transaction commits. Default: none. */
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

/** The result of `queue.count`. */
export interface JobCounts {
  /** Jobs that wait for a worker or for the end of their delay. */
  readonly waiting: number
  /** Jobs that a worker has received and not finished, even if their timeout has passed. */
  readonly active: number
  /** Dead letters. */
  readonly dead: number
}

const QUEUE_KEYS = new KnownKeys<WorkQueueOptions>('the options of a queue', {
  visibilityTimeoutMs: 1,
  maxAttempts: 1,
  keyspace: 1,
})
const ENQUEUE_KEYS = new KnownKeys<EnqueueOptions>('the options of enqueue', { delayMs: 1, tx: 1 })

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
    checkRange('visibilityTimeoutMs', visibilityTimeoutMs, VISIBILITY_MS_MIN, LEASE_MS_MAX)
    checkCount('maxAttempts', maxAttempts, Infinity)
    const keys = new QueueKeys(name, runtime.scopeOf(options.keyspace))
    this.context = { kv, runtime, keys, visibilityMs: Math.ceil(visibilityTimeoutMs), maxAttempts }
    this.producer = new Producer(this.context)
    this.consumer = new Consumer(this.context, this.producer)
  }

  /**
   * Adds a job, and returns its id.
   * @throws `VALUE_TOO_LARGE` if the payload has more than 512 KiB as JSON.
   * @throws `OUTCOME_UNKNOWN` if the job may have been added.
   */
  enqueue(payload: Payload, options: EnqueueOptions = {}): Promise<string> {
    const tx = isTransaction(options) ? options : (options as EnqueueOptions | null)?.tx
    return stepOf(tx, () => this.add(payload, options))
  }

  /**
   * Takes a job that is due, or returns `undefined` if there is none within `waitMs`. A wait
   * continues through outages of the cluster. An abort rejects with the signal's reason, unless a
   * job is already being taken.
   */
  async receive(options: WaitOptions = {}): Promise<Job<Payload> | undefined> {
    checkOptions(WAIT_KEYS, options)
    const waitMs = checkRange('waitMs', options.waitMs ?? 0, 0, Infinity)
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
  async count(): Promise<JobCounts> {
    const { kv, keys } = this.context
    const { readAt: at } = await kv.scanPage({ ...keys.range(keys.cursor), limit: 1 })
    const countOf = async (prefix: string): Promise<number> => {
      const rows = kv.scan({ ...keys.range(prefix), at, keysOnly: true })
      let count = 0
      while ((await rows.next()).done !== true) count++
      return count
    }
    const counts = [countOf(keys.ready), countOf(keys.active), countOf(keys.dead)] as const
    const [waiting, active, dead] = await Promise.all(counts)
    return { waiting, active, dead }
  }

  /** Iterates over the dead letters, in no particular order. They stay until they are removed. */
  async *deadLetters(): AsyncGenerator<DeadLetter<Payload>, void, undefined> {
    const { kv, keys } = this.context
    for await (const { key, value } of kv.scan(keys.range(keys.dead))) {
      const { id, payload, attempts, error = '' } = recordOf(key, value)
      yield { id, payload: payload as Payload, attempts, error }
    }
  }

  /** Returns a dead letter to the queue, with no attempts used. False if there is none. */
  requeue(id: string): Promise<boolean> {
    return this.removeDead(id, (tx, record) =>
      this.producer.addIn(tx, { ...record, attempts: 0 }, 0),
    )
  }

  /** Deletes a dead letter. Returns false if there is no such letter. */
  discard(id: string): Promise<boolean> {
    return this.removeDead(id, () => undefined)
  }

  private async add(payload: Payload, options: EnqueueOptions): Promise<string> {
    if (isTransaction(options)) throw invalid('pass the transaction as an option: { tx }')
    checkOptions(ENQUEUE_KEYS, options)
    const { tx } = options
    if (tx !== undefined) checkTransaction(tx)
    const delayMs = checkRange('delayMs', options.delayMs ?? 0, 0, DELAY_MS_MAX)
    const record = { id: this.context.runtime.uniqueId(), attempts: 0, payload: copyOf(payload) }
    if (tx === undefined) await this.producer.add(record, delayMs)
    else await this.producer.addIn(tx, record, delayMs)
    return record.id
  }

  private async removeDead(
    id: unknown,
    use: (tx: Transaction, record: JobRecord) => Promise<void> | undefined,
  ): Promise<boolean> {
    if (typeof id !== 'string') throw invalid(`a job's id is a string, not ${describeTyped(id)}`)
    const { kv, keys } = this.context
    const key = keys.deadKey(id)
    return kv.transact(async (tx) => {
      const entry = await tx.get(key, keys.scope)
      if (entry === undefined) return false
      tx.delete(key, keys.scope)
      await use(tx, recordOf(key, entry.value))
      return true
    })
  }
}

function copyOf(payload: unknown): JsonData {
  const text = documentText(payload, () => 'the payload')
  const bytes = Buffer.byteLength(text)
  if (bytes <= PAYLOAD_BYTES_MAX) return dataOf(text)
  throw new RingKvError(
    'VALUE_TOO_LARGE',
    `the payload has ${bytes} bytes, and the limit is ${PAYLOAD_BYTES_MAX}: store the data under a key of its own, and enqueue that key`,
  )
}
