/** The calls that add a job: their options, and the choice of one request or a transaction. */
import { describeTyped } from '../../base/describe-value.ts'
import { invalid, RingKvError } from '../../base/errors.ts'
import { KnownKeys } from '../api/options/known-keys.ts'
import type { Transaction } from '../api/transactions/transaction.ts'
import { dataOf, documentText, type JsonData } from '../wire/documents.ts'
import { checkText } from '../wire/texts.ts'
import { dateOf, isDateInput, microsOf, type DateInput, type DurationInput } from '../wire/times.ts'
import { checkDuration, checkStepOptions } from './arguments.ts'
import { checkIdType, inOrder, isTaken, takeCancellation } from './queue-ids.ts'
import type { Candidate, QueueContext } from './queue-keys.ts'
import type { Producer, Schedule } from './queue-producer.ts'
import { removeJob } from './queue-replace.ts'

/** Ten years, in milliseconds. */
export const DELAY_MS_MAX = 3_650 * 86_400_000
/** It leaves room in a value for a job's other fields, which change after it is enqueued. */
const PAYLOAD_BYTES_MAX = 512 * 1024
const ID_BYTES_MAX = 256
/** One day. */
const KEEP_ID_MS_DEFAULT = 86_400_000

/** Options of `queue.enqueue`. */
export interface EnqueueOptions {
  /**
   * The job's id, of 1 to 256 bytes. No other job gets it while this one is in the queue, or for
   * `keepIdMs` after its acknowledgment. Default: a new, unique id.
   */
  readonly id?: string | undefined
  /**
   * How long `id` stays taken after the job is acknowledged, in milliseconds, from 0 to ten years.
   * Default: one day.
   */
  readonly keepIdMs?: DurationInput | undefined
  /** Milliseconds from the call until the job is due, at most ten years. Default: 0. */
  readonly delayMs?: DurationInput | undefined
  /**
   * When the job is due by the cluster's clock, at most ten years ahead. A time in the past means
   * now. It excludes `delayMs`. Default: now.
   */
  readonly dueAt?: DateInput | undefined
  /** The job is added if and only if this transaction commits. Default: none. */
  readonly tx?: Transaction | undefined
}

/** Options of `queue.replace` and `job.replace`. `keepIdMs` defaults to that of the old job. */
export type ReplaceOptions = Omit<EnqueueOptions, 'id'>

interface Enqueued {
  readonly id: string
  readonly isAdded: boolean
  readonly replaced?: Candidate | undefined
}

/** Deletes the job that is being replaced, and returns it. */
type Remove = (tx: Transaction) => Promise<Candidate | undefined>

const KEYS = { keepIdMs: 1, delayMs: 1, dueAt: 1, tx: 1 }
export const REPLACE_KEYS = new KnownKeys<ReplaceOptions>('the options of replace', KEYS)
const ENQUEUE_KEYS = new KnownKeys<EnqueueOptions>('the options of enqueue', { id: 1, ...KEYS })

export async function enqueue(
  context: QueueContext,
  producer: Producer,
  payload: unknown,
  options: EnqueueOptions,
  call: 'enqueue' | 'tryEnqueue' | Remove,
): Promise<Enqueued> {
  checkStepOptions(ENQUEUE_KEYS, options)
  const { id, tx } = options
  const schedule = scheduleOf(options, context.runtime.clusterTime())
  const job = { attempts: 0, payload: copyOf(payload) }
  if (id === undefined) {
    if (options.keepIdMs !== undefined) throw invalid('keepIdMs needs an id')
    const adding =
      tx === undefined ? producer.add(job, schedule) : producer.addIn(tx, job, schedule)
    return { id: await adding, isAdded: true }
  }
  checkId(id)
  // JavaScript callers may pass null for the default.
  const keep = (options.keepIdMs as DurationInput | null | undefined) ?? undefined
  const keepMs = keep === undefined ? undefined : checkDuration('keepIdMs', keep, 0, DELAY_MS_MAX)
  const addIn = (within: Transaction): Promise<Enqueued> =>
    inOrder(context, within, id, async () => {
      // After a `cancel` that came too late, `enqueue` has no way to report that the job is lost.
      const followsCancel = takeCancellation(context, within, id) && call === 'enqueue'
      let replaced: Candidate | undefined
      if (typeof call === 'function') replaced = await call(within)
      else if (followsCancel) replaced = await removeJob(context, within, id)
      else if (await isTaken(context, within, id)) return { id, isAdded: false }
      const keepIdMs = Math.ceil(keepMs ?? replaced?.record.keepIdMs ?? KEEP_ID_MS_DEFAULT)
      await producer.addIn(within, { ...job, id, keepIdMs }, schedule)
      return { id, isAdded: true, replaced }
    })
  return tx === undefined ? context.kv.transact(addIn) : addIn(tx)
}

/** @param now cluster time in microseconds */
function scheduleOf({ delayMs, dueAt }: EnqueueOptions, now: number): Schedule {
  if (dueAt === undefined)
    return { delayMs: checkDuration('delayMs', delayMs ?? 0, 0, DELAY_MS_MAX) }
  if (delayMs !== undefined) throw invalid('pass either dueAt or delayMs, not both')
  if (!isDateInput(dueAt) || Number.isNaN(microsOf(dueAt))) {
    throw invalid(`dueAt must be a valid Date or an instant, not ${describeTyped(dueAt)}`)
  }
  const at = Math.max(microsOf(dueAt), 0)
  if (at - now <= DELAY_MS_MAX * 1000) return { at }
  throw invalid(`dueAt must be at most ten years ahead, not ${dateOf(dueAt).toISOString()}`)
}

function checkId(id: string): void {
  checkText(checkIdType(id), "a job's id", 'INVALID_ARGUMENT', 'encode binary data as hex')
  const bytes = Buffer.byteLength(id)
  if (bytes > 0 && bytes <= ID_BYTES_MAX) return
  throw invalid(`a job's id must have from 1 to ${ID_BYTES_MAX} bytes, not ${bytes}`)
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
