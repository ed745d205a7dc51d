/** Lists and counts the jobs of a queue, without taking any. */
import { describeTyped } from '../../base/describe-value.ts'
import { invalid } from '../../base/errors.ts'
import { messageOf } from '../../base/message-of.ts'
import { KnownKeys } from '../api/options/known-keys.ts'
import type { JsonData } from '../wire/documents.ts'
import type { KeyedEntry } from '../wire/entries.ts'
import { checkOptions, optional } from './arguments.ts'
import { recordOf, type Candidate, type QueueContext } from './queue-keys.ts'

/** Where a job is. `JobCounts` describes the states. */
export type JobState = 'waiting' | 'active' | 'dead'

export const JOB_STATES: readonly JobState[] = ['waiting', 'active', 'dead']

/** The result of `queue.count`. */
export interface JobCounts {
  /** Jobs that wait for a worker or for the end of their delay. */
  readonly waiting: number
  /** Jobs that a worker has received and not finished, even if their timeout has passed. */
  readonly active: number
  /** Dead letters. */
  readonly dead: number
}

/** The result of `queue.backlog`. */
export interface Backlog extends JobCounts {
  /** The waiting jobs whose due time has come. */
  readonly due: number
  /** The due time of the first waiting job; `undefined` if there is none. */
  readonly firstDueAt: Date | undefined
}

/** A job as `queue.get` and `queue.list` report it. */
export interface JobInfo<Payload = JsonData> {
  /** The id that `enqueue` returned. */
  readonly id: string
  /** Where the job was at the time of the read. */
  readonly state: JobState
  /** The value that was passed to `enqueue`. */
  readonly payload: Payload
  /** The number of deliveries so far. */
  readonly attempts: number
  /** When the job entered its state, or was last extended. */
  readonly updatedAt: Date
  /** When a waiting job is due, or an active one times out. A dead letter has none. */
  readonly dueAt?: Date
  /** Only for a dead letter: why the last attempt failed. */
  readonly error?: string
}

/** Options of `queue.list`. */
export interface ListJobsOptions {
  /** Maximum number of jobs, at most 10,000. Default: 100. */
  readonly limit?: number | undefined
  /** The `cursor` of the previous page of the same state. Default: the first page. */
  readonly cursor?: string | null | undefined
}

/** The result of `queue.list`. */
export interface JobPage<Payload = JsonData> {
  /** The jobs. A page can have fewer than `limit` without being the last. */
  readonly jobs: JobInfo<Payload>[]
  /** Continues the list, within the keyspace's retention. `undefined` means the end. */
  readonly cursor: string | undefined
}

const LIST_KEYS = new KnownKeys<ListJobsOptions>('the options of list', { limit: 1, cursor: 1 })

export async function listJobs(
  context: QueueContext,
  state: JobState,
  options: ListJobsOptions,
): Promise<JobPage> {
  if (!JOB_STATES.includes(state)) {
    throw invalid(`the state must be "waiting", "active" or "dead", not ${describeTyped(state)}`)
  }
  checkOptions(LIST_KEYS, options)
  const { kv, keys } = context
  const range = keys.range(state === 'waiting' ? keys.ready : keys[state])
  const page = { ...range, ...optional('limit', options.limit), cursor: options.cursor }
  const { rows, cursor } = await kv.scanPage(page)
  const jobs = rows.flatMap((row) => listedJob(context, row) ?? [])
  return { jobs: jobs.map((job) => infoOf(context, job)), cursor }
}

/** Undefined = the key holds no job, which must not hide the jobs behind it. */
export function listedJob({ keys }: QueueContext, row: KeyedEntry): Candidate | undefined {
  const { key, timestamp, value } = row
  try {
    return { key, timestamp, record: recordOf(key, value) }
  } catch (error) {
    const message = `the queue "${keys.name}" skips a key: ${messageOf(error)}`
    process.emitWarning(message, { code: 'RINGKV_JOB_SKIPPED' })
    return undefined
  }
}

export function infoOf({ keys }: QueueContext, { key, timestamp, record }: Candidate): JobInfo {
  const { id, payload, attempts, error = '' } = record
  const job = { id, payload, attempts, updatedAt: dateOf(timestamp) }
  if (key.startsWith(keys.dead)) return { ...job, state: 'dead', error }
  if (key.startsWith(keys.ready))
    return { ...job, state: 'waiting', dueAt: dateOf(keys.dueOf(key)) }
  return { ...job, state: 'active', dueAt: dateOf(timestamp + keys.visibilityMsOf(key) * 1000) }
}

export async function backlogOf({ kv, keys }: QueueContext): Promise<Backlog> {
  const { readAt: at } = await kv.scanPage({ ...keys.range(keys.cursor), limit: 1 })
  const countOf = async (prefix: string, visit?: (key: string) => void): Promise<number> => {
    let count = 0
    for await (const { key } of kv.scan({ ...keys.range(prefix), at, keysOnly: true })) {
      visit?.(key)
      count++
    }
    return count
  }
  const later = keys.readyFrom(at + 1)
  let due = 0
  let firstDueAt: Date | undefined
  const visit = (key: string): void => {
    firstDueAt ??= dateOf(keys.dueOf(key))
    if (key < later) due++
  }
  const counts = [countOf(keys.ready, visit), countOf(keys.active), countOf(keys.dead)] as const
  const [waiting, active, dead] = await Promise.all(counts)
  return { waiting, due, active, dead, firstDueAt }
}

function dateOf(micros: number): Date {
  // oxlint-disable-next-line no-restricted-globals -- it does not read the clock
  return new Date(Math.floor(micros / 1000))
}
