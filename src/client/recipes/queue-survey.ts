/** Finds the jobs that a worker can take, and waits until there may be new ones. */
import { hasCode } from '../../base/errors.ts'
import type { KeyedEntry } from '../wire/entries.ts'
import { readPositions, type Positions } from './queue-cursor.ts'
import { recordOf, type Candidate, type JobRecord, type QueueContext } from './queue-keys.ts'
import type { Obstacles } from './queue-obstacles.ts'
import { HEAD_START_MICROS_MAX } from './queue-producer.ts'

/** The shortest wait for a due time, in milliseconds, since the shard's clock may be behind. */
const DUE_WAIT_MS_MIN = 20
/** How late a worker may notice the expiry of another's shorter timeout, in milliseconds. */
const QUIET_MS_MAX = 5_000
/**
 * How far a survey reads ahead, in microseconds. It passes neither later jobs nor the tombstones of
 * those that were canceled. This also bounds an idle wait, whose watch misses the jobs of a
 * keyspace that takes the name between the survey and the start of the watch.
 */
const HORIZON_MICROS = 30_000_000

export interface ActiveJobs {
  readonly slots: readonly string[]
  /** Those whose visibility timeout has passed. */
  readonly expired: readonly Candidate[]
  /** When the first of the others expires, in microseconds. */
  readonly nextExpiry: number
  /** Until this time no job expires, not even one taken later with this worker's timeout. */
  readonly quietUntil: number
}

export interface Survey {
  readonly positions: Positions
  /** The timestamp of the scan of the ready range, and its first job. */
  readonly readAt: number
  readonly first: string | undefined
  /** Ready jobs that are due, in order. */
  readonly due: readonly Candidate[]
  /** Undefined = they were not read, because none can have expired. */
  readonly active: ActiveJobs | undefined
  /** When the next job is due or expires, on the monotonic clock. */
  readonly nextMs: number
}

export type EmptySurvey = Pick<Survey, 'readAt' | 'nextMs'> & Pick<Positions, 'cursor'>

/**
 * @param limit the most jobs to read from each range
 * @param quietUntil from the last survey that read the active jobs; 0 = read them
 */
export async function survey(
  context: QueueContext,
  obstacles: Obstacles,
  limit: number,
  quietUntil: number,
): Promise<Survey> {
  const { runtime } = context
  const positions = await readPositions(context)
  runtime.sawKeyspace()
  const { jobs, readAt, horizon } = await surveyReady(context, obstacles, positions, limit)
  const readMs = runtime.nowMs()
  const due: Candidate[] = []
  let next = Math.min(horizon, readAt + HORIZON_MICROS)
  for (const candidate of jobs) {
    const time = candidate.record.due ?? 0
    if (time <= readAt) due.push(candidate)
    else next = Math.min(next, time)
  }

  // This scan comes second, so that it finds a job that has left the ready range before the first.
  const active =
    readAt < quietUntil ? undefined : await surveyActive(context, obstacles, limit, readAt)
  next = Math.min(next, active?.nextExpiry ?? quietUntil)
  const nextMs = readMs + Math.max((next - readAt) / 1000, DUE_WAIT_MS_MIN)
  return { positions, readAt, first: jobs[0]?.key, due, active, nextMs }
}

/** Reads on until a page has a job that is not skipped. */
async function surveyReady(
  context: QueueContext,
  obstacles: Obstacles,
  positions: Positions,
  limit: number,
  now = context.runtime.clusterTime(),
): Promise<{ jobs: Candidate[]; readAt: number; horizon: number }> {
  const { kv, keys } = context
  const horizon = Math.max(now, positions.floor) + HORIZON_MICROS
  const end = keys.readyFrom(horizon)
  const ready = { ...keys.range(keys.ready), end, start: positions.cursor, limit }
  for (let page = await kv.scanPage(ready); ;) {
    const { rows, cursor, readAt } = page
    const jobs = rows.flatMap((row) => candidateOf(row, obstacles) ?? [])
    // After a pause of the process, jobs beyond the horizon may be due.
    if (jobs.length === 0 && readAt + HEAD_START_MICROS_MAX > horizon)
      return surveyReady(context, obstacles, positions, limit, readAt)
    if (jobs.length > 0 || cursor === undefined) return { jobs, readAt, horizon }
    page = await kv.scanPage({ ...ready, cursor })
  }
}

async function surveyActive(
  { kv, keys, visibilityMs }: QueueContext,
  obstacles: Obstacles,
  limit: number,
  readAt: number,
): Promise<ActiveJobs> {
  const slots: string[] = []
  const late: KeyedEntry[] = []
  let nextExpiry = Infinity
  for await (const slot of kv.scan({ ...keys.range(keys.active), keysOnly: true })) {
    slots.push(slot.key)
    if (obstacles.has(slot)) continue
    const expiry = slot.timestamp + keys.visibilityMsOf(slot.key) * 1000
    if (expiry > readAt) nextExpiry = Math.min(nextExpiry, expiry)
    else if (late.length < limit) late.push(slot)
    else nextExpiry = readAt
  }
  const entries = await Promise.all(late.map(({ keyBytes }) => kv.get(keyBytes, keys.scope)))
  const expired: Candidate[] = []
  for (const [index, slot] of late.entries()) {
    const entry = entries[index]
    // If another worker has taken or extended the job, the time of its expiry is not known.
    if (entry?.timestamp !== slot.timestamp) nextExpiry = readAt
    else {
      const candidate = candidateOf({ ...slot, ...entry }, obstacles)
      if (candidate !== undefined) expired.push(candidate)
    }
  }
  const quietMs = late.length > 0 ? 0 : Math.min(visibilityMs, QUIET_MS_MAX)
  return { slots, expired, nextExpiry, quietUntil: Math.min(nextExpiry, readAt + quietMs * 1000) }
}

/**
 * Resolves when a due job was added after the survey, or when the next known one is available.
 * Returns true if a job was written below the cursor.
 */
export async function waitForJob(
  { kv, keys, runtime }: QueueContext,
  { readAt, nextMs, cursor }: EmptySurvey,
  signal: AbortSignal,
): Promise<boolean> {
  const events = kv.watch({ ...keys.range(keys.all), from: readAt })
  try {
    for (let endMs = nextMs; ;) {
      const event = (await runtime.race(events.next(), endMs, signal))?.value
      if (event === undefined || event.type === 'progress') return false
      const { type, key, value } = event
      if (key === keys.cursor && (typeof value !== 'string' || value < cursor)) return false
      if (type === 'delete') continue
      if (key.startsWith(keys.ready)) {
        const { due } = (value ?? {}) as Partial<JobRecord>
        const leftMs = typeof due === 'number' ? (due - runtime.clusterTime()) / 1000 : 0
        if (key < cursor || leftMs <= 0) return key < cursor
        endMs = Math.min(endMs, runtime.nowMs() + leftMs)
      }
      // A revert or a load can bring back an active job, which has no worker.
      if (key.startsWith(keys.active)) {
        endMs = Math.min(endMs, runtime.nowMs() + keys.visibilityMsOf(key))
      }
    }
  } catch (error) {
    if (hasCode(error, 'SNAPSHOT_TOO_OLD')) return false
    throw error
  } finally {
    await events.return()
  }
}

/** Undefined = the key is skipped. */
function candidateOf(row: KeyedEntry, obstacles: Obstacles): Candidate | undefined {
  if (obstacles.has(row)) return undefined
  const { key, timestamp, value } = row
  try {
    return { key, timestamp, record: recordOf(key, value) }
  } catch (error) {
    obstacles.add(row, error)
    return undefined
  }
}
