/**
 * Writes ready jobs, never below the floor (queue-cursor.ts), however late the write commits.
 *
 * A one-shot transaction compares the floor with the job's time. An interactive one has no such
 * comparison, and reading the floor would make it conflict with every advance. The floor is
 * therefore also stored in the name of a key, its _mark_. The transaction scans the marks above the
 * job's due time, and so conflicts only with a floor that passes it. A slow transaction that runs
 * again puts its keys ahead of the floor. Its jobs are still due at their own time.
 */
import { RingKvError } from '../../base/errors.ts'
import type { Transaction } from '../api/transactions/transaction.ts'
import { expectInt } from '../wire/entries.ts'
import { optional } from './arguments.ts'
import { FLOOR_LAG_MICROS } from './queue-cursor.ts'
import { GENERATED_ID_LENGTH, generatedId } from './queue-generated-ids.ts'
import type { IdRecord } from './queue-ids.ts'
import type { JobRecord, QueueContext } from './queue-keys.ts'

/** The most by which a repeated write stays ahead of the floor, in microseconds. */
export const HEAD_START_MICROS_MAX = 10_000_000

/** A job to write. One without an id gets a generated one. */
export type NewJob = Omit<JobRecord, 'id'> & { readonly id?: string }

/** When a job is due: after a delay, or at a cluster time in microseconds. */
export type Schedule = { readonly delayMs: number } | { readonly at: number }

/** A scan of the marks. It covers all jobs of its transaction whose keys are not below `from`. */
interface MarkScan {
  readonly from: number
  /** 0 = it is below `from`. */
  readonly floor: Promise<number>
}

/** The last attempt of each transaction that has added a job, and when it first did. */
const ATTEMPTS = new WeakMap<object, { tx: Transaction; sinceMs: number; headStart: number }>()

export class Producer {
  private readonly context: QueueContext
  /** The time of the last job. It increases, which keeps this producer's jobs in order. */
  private last = 0
  private readonly scans = new WeakMap<Transaction, MarkScan>()

  constructor(context: QueueContext) {
    this.context = context
  }

  /** Returns the job's id. An id of the caller's needs `addIn`. */
  async add(job: NewJob, schedule: Schedule): Promise<string> {
    const { kv, keys, runtime } = this.context
    const floorKey = { ...keys.scope, key: keys.floor }
    const startMs = runtime.nowMs()
    for (let atLeast = 0; ;) {
      const sentMs = runtime.nowMs()
      const time = this.nextTime(atLeast)
      const { key, value } = this.readyRow(job, time, schedule)
      const { succeeded: isLate, results } = await kv.transactOnce({
        compare: [{ ...floorKey, is: '>', value: time }],
        then: [{ op: 'get', ...floorKey }],
        else: [{ op: 'put', ...keys.scope, key, value }],
      })
      if (!isLate) return value.id
      if (runtime.nowMs() - startMs >= runtime.timeoutMs) {
        const message = `the job was too late for the queue "${keys.name}" in every attempt, and was not added. It is safe to retry`
        throw new RingKvError('RETRY', message)
      }
      const floor = results?.[0]?.kind === 'read' ? results[0].entry?.value : undefined
      // On a slow link, the floor moves by a round trip before the next attempt arrives.
      const headStart = Math.min(2_000 * (runtime.nowMs() - sentMs), HEAD_START_MICROS_MAX)
      atLeast = Number(floor ?? 0) + Math.ceil(headStart)
    }
  }

  async addIn(tx: Transaction, job: NewJob, schedule: Schedule): Promise<string> {
    const { keys } = this.context
    const time = this.nextTime(0)
    const earliest = Math.max(dueOf(schedule, time), time + this.headStartOf(tx))
    const floor = await this.floorIn(tx, time, earliest)
    const atLeast = Math.max(earliest, floor > 0 ? this.nextTime(floor) : 0)
    const { key, value, due } = this.readyRow(job, time, schedule, atLeast)
    const { id, keepIdMs } = value
    tx.put(key, value, keys.scope)
    if (keepIdMs !== undefined)
      tx.put(keys.idKey(id), { due, keepIdMs } satisfies IdRecord, keys.scope)
    return id
  }

  /** How long the attempt may take from here, in microseconds, judging by the one before it. */
  private headStartOf(tx: Transaction): number {
    const last = ATTEMPTS.get(tx.origin)
    if (last?.tx === tx) return last.headStart
    const sinceMs = this.context.runtime.nowMs()
    const took = Math.ceil(1000 * (sinceMs - (last?.sinceMs ?? sinceMs)))
    const headStart = took < FLOOR_LAG_MICROS ? 0 : took + Math.min(took, HEAD_START_MICROS_MAX)
    ATTEMPTS.set(tx.origin, { tx, sinceMs, headStart })
    return headStart
  }

  /** `tx` commits only if the floor passes neither `due` nor the result. */
  private floorIn(tx: Transaction, now: number, due: number): Promise<number> {
    const last = this.scans.get(tx)
    if (last !== undefined && last.from <= due) return last.floor
    // The margin keeps the scans few if each job is due before the previous one.
    const from = due - Math.floor((due - now) / 4)
    const floor = this.markAbove(tx, from)
    this.scans.set(tx, { from, floor })
    return floor
  }

  private async markAbove(tx: Transaction, time: number): Promise<number> {
    const { keys } = this.context
    const marks = await tx.stepScan({
      ...keys.scope,
      partitionOf: keys.floorMarks,
      start: keys.floorMark(time),
      end: `${keys.floorMarks}~`,
    })
    return Math.max(0, ...marks.map(({ key, value }) => Number(expectInt(key, value))))
  }

  private nextTime(atLeast: number): number {
    this.last = Math.max(this.last + 1, this.context.runtime.clusterTime(), atLeast)
    return this.last
  }

  /** A job without a delay is due at once, even if this client's time is ahead of the shard's. */
  private readyRow(
    job: NewJob,
    time: number,
    schedule: Schedule,
    atLeast = time,
  ): { key: string; value: JobRecord; due: number } {
    const { keys, runtime } = this.context
    const wanted = dueOf(schedule, time)
    const due = Math.max(wanted, atLeast)
    const { id = generatedId(due, runtime), attempts, payload, keepIdMs } = job
    const isDelayed = 'at' in schedule || schedule.delayMs > 0
    // A keyspace over its quota refuses a claim that makes the job larger (queue-claim.ts).
    const padding = '-'.repeat(Math.max(GENERATED_ID_LENGTH - id.length, 0))
    const value = {
      id,
      attempts,
      payload,
      ...optional('due', isDelayed ? wanted : undefined),
      ...optional('keepIdMs', keepIdMs),
      ...optional('padding', padding || undefined),
    }
    return { key: keys.readyKey(due, id), value, due }
  }
}

function dueOf(schedule: Schedule, now: number): number {
  return 'at' in schedule ? schedule.at : now + Math.ceil(schedule.delayMs * 1000)
}
