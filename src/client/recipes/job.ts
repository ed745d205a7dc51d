/**
 * One delivery of a job. Each method writes only if the job's slot still holds this delivery, so a
 * job is acknowledged at most once, and a worker that has lost it changes no job.
 */
import { invalid } from '../../base/errors.ts'
import { printable } from '../../base/printable.ts'
import { truncated } from '../../base/text.ts'
import { KnownKeys } from '../api/options/known-keys.ts'
import {
  checkTransaction,
  refuseTransaction,
  stepOf,
  transactionOf,
} from '../api/options/transaction-option.ts'
import type { AnyOperation } from '../api/writes/operations.ts'
import type { Transaction } from '../api/transactions/transaction.ts'
import type { JsonData } from '../wire/documents.ts'
import type { Entry } from '../wire/entries.ts'
import type { DurationInput } from '../wire/times.ts'
import { checkFlag, checkOptions, checkDuration, checkStepOptions } from './arguments.ts'
import { failureText } from './failure-text.ts'
import { LeaseLost } from './lease-lost.ts'
import { DELAY_MS_MAX, enqueue, REPLACE_KEYS, type ReplaceOptions } from './queue-enqueue.ts'
import { finishingOf, inOrder, withKeepTime } from './queue-ids.ts'
import type { Candidate, JobRecord, QueueContext } from './queue-keys.ts'
import type { Producer } from './queue-producer.ts'
import { keepReplaced, removeJob } from './queue-replace.ts'
import { clientForLease, separateClient } from './renewals.ts'

/** The default delay after the first failure, which doubles up to the maximum, in milliseconds. */
const BACKOFF_MS = 1_000
const BACKOFF_MS_MAX = 900_000
/** The most UTF-16 code units of an error that a dead letter keeps. */
const ERROR_UNITS_MAX = 1_000
/** The share of the visibility timeout for which a request may wait for a new session. */
const DIAL_SHARE = 1 / 6

/** Options of `job.fail`. */
export interface FailOptions {
  /**
   * Milliseconds until the next delivery. Default: one second, doubled with each attempt, up to 15
   * minutes.
   */
  readonly delayMs?: DurationInput | undefined
  /** With `false`, the job becomes a dead letter even if it has attempts left. Default: true. */
  readonly retry?: boolean | undefined
}

const FAIL_KEYS = new KnownKeys<FailOptions>('the options of fail', { delayMs: 1, retry: 1 })

/**
 * A job that a worker has received. It belongs to the worker until it is acknowledged or failed, or
 * until another worker takes it after the visibility timeout. From then on, its methods throw
 * `CONFLICT`, for which `isLeaseLost` is true.
 */
export class Job<Payload = JsonData> {
  /** The id that `enqueue` returned. */
  readonly id: string
  /** The value that was passed to `enqueue`. */
  readonly payload: Payload
  /** The number of deliveries, including this one. */
  readonly attempts: number
  /** @internal Whether `ack` or `fail` has returned. The transaction of an `ack` may still fail. */
  isSettled = false
  private readonly context: QueueContext
  private readonly producer: Producer
  private readonly key: string
  private readonly record: JobRecord
  private readonly freeSlot: () => void
  /** The last version of the slot that is known to hold this delivery. */
  private timestamp: number
  /** The transactions that have found this delivery in its slot, and acknowledge it. */
  private readonly ackedIn = new WeakSet<Transaction>()

  /** @internal */
  constructor(context: QueueContext, producer: Producer, slot: Candidate, freeSlot: () => void) {
    this.context = context
    this.producer = producer
    this.key = slot.key
    this.timestamp = slot.timestamp
    this.record = slot.record
    this.freeSlot = freeSlot
    this.id = slot.record.id
    this.attempts = slot.record.attempts
    // The record is written again, whatever the program does to its copy.
    this.payload = structuredClone(slot.record.payload) as Payload
  }

  /**
   * Acknowledges the job, which deletes it. With `tx`, that commits together with the transaction's
   * other writes, so they take effect for exactly one delivery. It reads the job, so call it last:
   * an extension after that read makes the transaction run again.
   */
  ack(tx?: Transaction): Promise<void> {
    return stepOf(tx, async () => {
      const { context } = this
      if (tx === undefined) {
        const finishing = await finishingOf(await this.through(clientForLease), this.record)
        await this.write({ op: 'delete', ...context.keys.scope, key: this.key }, finishing)
      } else {
        checkTransaction(tx)
        await inOrder(context, tx, this.id, () => this.ackIn(tx))
      }
      this.settle()
    })
  }

  /** Restarts the visibility timeout. */
  extend(): Promise<void>
  async extend(unexpected?: unknown): Promise<void> {
    refuseTransaction(unexpected)
    return this.write({ op: 'put', ...this.context.keys.scope, key: this.key, value: this.record })
  }

  /**
   * Returns the job to the queue with a delay. After its last attempt, it becomes a dead letter
   * with the message of `error`.
   */
  async fail(error: Error | string, options: FailOptions = {}): Promise<void> {
    if (isFailOptions(error)) throw invalid('fail takes an Error or a string first, then options')
    checkOptions(FAIL_KEYS, options)
    checkFlag('retry', options.retry)
    const { keys, maxAttempts } = this.context
    const backoffMs = Math.min(BACKOFF_MS * 2 ** (this.record.attempts - 1), BACKOFF_MS_MAX)
    const delayMs = checkDuration('delayMs', options.delayMs ?? backoffMs, 0, DELAY_MS_MAX)
    const message = truncated(failureText(error), ERROR_UNITS_MAX).toWellFormed()
    const context = await this.through(separateClient)
    const record = await withKeepTime(context, this.record)
    await context.kv.transact(async (tx) => {
      if ((await this.deleteIn(tx)) === 'replaced') return
      if (options.retry !== false && record.attempts < maxAttempts) {
        await this.producer.addIn(tx, record, { delayMs })
      } else tx.put(keys.deadKey(record.id), { ...record, error: message }, keys.scope)
    })
    this.settle()
  }

  /**
   * Like `queue.replace` with this job's id, but only while the job belongs to this delivery. Use
   * it to make a job recur. Afterwards the delivery can still be acknowledged or failed.
   * @throws `CONFLICT`, for which `isLeaseLost` is true, also if the job has been replaced.
   */
  replace(payload: Payload, options: ReplaceOptions = {}): Promise<void> {
    return stepOf(transactionOf(options), async () => {
      checkStepOptions(REPLACE_KEYS, options)
      const all = { ...options, id: this.id }
      const context = transactionOf(options) ? this.context : await this.through(separateClient)
      await enqueue(context, this.producer, payload, all, (tx) => this.removeIn(context, tx))
    })
  }

  /** The context with a client whose requests do not wait behind the program's other ones. */
  private async through(choose: typeof clientForLease): Promise<QueueContext> {
    const { kv, runtime, visibilityMs } = this.context
    return { ...this.context, kv: await choose(kv, runtime, visibilityMs * DIAL_SHARE) }
  }

  private settle(): void {
    this.isSettled = true
    this.freeSlot()
  }

  private async ackIn(tx: Transaction): Promise<void> {
    const finishing = await finishingOf(this.context, this.record)
    if ((await this.deleteIn(tx)) === 'replaced') return
    this.ackedIn.add(tx)
    const { scope } = this.context.keys
    if (finishing?.op === 'delete') tx.delete(finishing.key, scope)
    else if (finishing) tx.put(finishing.key, finishing.value, { ...scope, ttlMs: finishing.ttlMs })
  }

  /** Makes room for the job's replacement. */
  private async removeIn(context: QueueContext, tx: Transaction): Promise<Candidate> {
    const record = await withKeepTime(context, this.record)
    if (await this.leaveSlot(tx)) keepReplaced(this.context, tx, this.record)
    // The acknowledgment has freed the id, which the same transaction may have used again.
    else if (this.ackedIn.delete(tx)) await removeJob(context, tx, this.id)
    else throw this.lost()
    return { key: this.key, timestamp: this.timestamp, record }
  }

  /** Deletes the slot if it holds this delivery, and returns whether it did. */
  private async leaveSlot(tx: Transaction): Promise<boolean> {
    const { scope } = this.context.keys
    // The snapshot may be older than the last extension, and a locking read moves it forward.
    if (!this.isOwn(await tx.stepGet(this.key, { ...scope, forUpdate: true }))) return false
    tx.delete(this.key, scope)
    return true
  }

  private async deleteIn(tx: Transaction): Promise<'active' | 'replaced'> {
    const { keys } = this.context
    if (await this.leaveSlot(tx)) return 'active'
    await this.checkIsReplaced(tx)
    tx.delete(keys.replacedKey(this.record), keys.scope)
    return 'replaced'
  }

  /** An extension whose response was lost leaves a newer version that is still this delivery. */
  private async write(operation: AnyOperation, other?: AnyOperation): Promise<void> {
    const { keys } = this.context
    const slot = { ...keys.scope, key: this.key }
    const then = other === undefined ? [operation] : [operation, other]
    let { kv } = await this.through(clientForLease)
    for (;;) {
      const compare = [{ ...slot, is: '=', timestamp: this.timestamp } as const]
      const { succeeded, timestamp } = await kv.transactOnce({ compare, then })
      if (succeeded) {
        // A tombstone has a timestamp too, which a second call must not match.
        if (operation.op === 'put') this.timestamp = timestamp
        return
      }
      kv = (await this.through(separateClient)).kv
      const entry = await kv.get(this.key, keys.scope)
      if (!this.isOwn(entry)) break
      this.timestamp = entry.timestamp
    }
    await kv.transact(async (tx) => {
      await this.checkIsReplaced(tx)
      if (operation.op === 'put') keepReplaced(this.context, tx, this.record)
      else tx.delete(keys.replacedKey(this.record), keys.scope)
    })
  }

  private isOwn(entry: Entry | undefined): entry is Entry {
    const stored = entry?.value as Partial<JobRecord> | undefined
    return stored?.id === this.record.id && stored.claim === this.record.claim
  }

  /** For a delivery that has left its slot. */
  private async checkIsReplaced(tx: Transaction): Promise<void> {
    const { keys } = this.context
    if ((await tx.stepGet(keys.replacedKey(this.record), keys.scope)) === undefined)
      throw this.lost()
  }

  private lost(): LeaseLost {
    return new LeaseLost(
      `the job ${printable(this.id)} of the queue "${this.context.keys.name}" no longer belongs to this ` +
        'delivery: it was acknowledged, failed or replaced, or its visibility timeout has passed',
    )
  }
}

/** Catches options in place of the error. Any other value may come from a `catch`. */
function isFailOptions(error: unknown): boolean {
  try {
    const names = Object.getOwnPropertyNames(error)
    return names.length > 0 && names.every((name) => name === 'delayMs' || name === 'retry')
  } catch {
    return false
  }
}
