/**
 * Takes jobs. The concurrent calls of one queue object share a survey, its candidates and one
 * watch. A claim moves a job to a free slot in one request, provided that its key is unchanged.
 */
import { RingKvError } from '../../base/errors.ts'
import { Job } from './job.ts'
import { advance, isAdvanceDue } from './queue-cursor.ts'
import type { QueueContext } from './queue-keys.ts'
import type { Producer } from './queue-producer.ts'
import { Slots } from './queue-slots.ts'
import { survey, waitForJob, type Candidate, type EmptySurvey } from './queue-survey.ts'
import { ignore } from './runtime.ts'

/** A survey reads twice as many jobs as were tried since the last one, within these bounds. */
const SURVEY_JOBS_MIN = 8
const SURVEY_JOBS_MAX = 128
/** Older candidates are dropped, so that a slow worker notices expired jobs. In milliseconds. */
const CANDIDATE_LIFE_MS = 1_000
/** After this many lost claims in a row, other workers have probably taken all candidates. */
const LOSSES_MAX = 4
/**
 * The hexadecimal digits of a claim's id. With all 32, an active job would be larger than a ready
 * one, and a keyspace over its quota would refuse the claim.
 */
const CLAIM_DIGITS = 16
const TIMED_OUT = 'the visibility timeout passed'

/** The watch that idle calls share. */
interface Wait {
  readonly over: Promise<void>
  readonly controller: AbortController
  waiters: number
}

export class Consumer {
  private readonly context: QueueContext
  private readonly producer: Producer
  private readonly slots: Slots
  private candidates: Candidate[] = []
  private candidatesEndMs = 0
  /** Surveys are numbered as they start. */
  private started = 0
  /** The last one that has ended. `empty` is set if it had no candidate. */
  private latest: { readonly number: number; readonly empty: EmptySurvey | undefined } | undefined
  private quietUntil = 0
  private surveying: Promise<void> | undefined
  private wait: Wait | undefined
  private triedSinceSurvey = 0
  private triedSinceAdvance = 0
  private losses = 0

  constructor(context: QueueContext, producer: Producer) {
    this.context = context
    this.producer = producer
    this.slots = new Slots(context)
  }

  /** See `WorkQueue.receive`. */
  async receive(
    waitMs: number,
    signal: AbortSignal | undefined,
  ): Promise<Job<unknown> | undefined> {
    const { runtime } = this.context
    const endMs = runtime.nowMs() + waitMs
    for (;;) {
      const outcome = await runtime.retrying(endMs, signal, async () => {
        const found = await this.take(signal)
        if (found instanceof Job) return found
        if (runtime.nowMs() >= endMs) return undefined
        await this.idle(found, endMs, signal)
        return 'again'
      })
      if (outcome !== 'again') return outcome
    }
  }

  /** Returns a job, or a survey that began after this call and had no candidate. */
  private async take(signal: AbortSignal | undefined): Promise<Job<unknown> | EmptySurvey> {
    const { runtime } = this.context
    for (let needed = this.started + 1; ;) {
      if (runtime.nowMs() > this.candidatesEndMs) this.candidates = []
      const candidate = signal?.aborted === true ? undefined : this.candidates.shift()
      if (candidate !== undefined) {
        const job = await this.claim(candidate)
        if (job !== undefined) return job
        needed = this.started + 1
        continue
      }
      const { latest } = this
      if (latest?.empty !== undefined && latest.number >= needed) return latest.empty
      this.surveying ??= this.refresh().finally(() => (this.surveying = undefined))
      await runtime.race(this.surveying, Infinity, signal)
    }
  }

  private async refresh(): Promise<void> {
    const { context } = this
    const number = ++this.started
    const limit = Math.min(Math.max(2 * this.triedSinceSurvey, SURVEY_JOBS_MIN), SURVEY_JOBS_MAX)
    this.triedSinceSurvey = 0
    const found = await survey(context, limit, this.slots.needsScan ? 0 : this.quietUntil)
    const { positions, first, readAt, due, active } = found
    if (isAdvanceDue(positions, readAt, this.triedSinceAdvance)) {
      this.triedSinceAdvance = 0
      // A failure only leaves more tombstones to pass.
      const advanced = advance(context, positions, first, readAt).catch(ignore)
      // A process that takes one job and exits must advance them too.
      if (number === 1) await advanced
    }
    const late = active?.expired ?? []
    const expired = late.filter(({ record }) => record.attempts < context.maxAttempts)
    const exhausted = late.filter((candidate) => !expired.includes(candidate))
    const buried = await Promise.all(exhausted.map((candidate) => this.bury(candidate)))
    // A job that another worker has just extended expires at a time that this survey lacks.
    const nextMs = buried.includes('changed') ? 0 : found.nextMs
    if (active !== undefined) this.slots.reset(active.slots)
    this.quietUntil = active?.quietUntil ?? this.quietUntil
    this.candidates = [...expired, ...due]
    this.candidatesEndMs = context.runtime.nowMs() + CANDIDATE_LIFE_MS
    this.losses = 0
    this.latest = { number, empty: this.candidates.length > 0 ? undefined : { readAt, nextMs } }
  }

  /** It ignores an abort, which would leave the job invisible and use up one of its attempts. */
  private async claim({ key, timestamp, record }: Candidate): Promise<Job<unknown> | undefined> {
    const { context, slots } = this
    const { scope } = context.keys
    const claim = context.runtime.uniqueId().slice(0, CLAIM_DIGITS)
    const value = { id: record.id, attempts: record.attempts + 1, payload: record.payload, claim }
    this.triedSinceSurvey++
    this.triedSinceAdvance++
    for (;;) {
      const slot = slots.take()
      const claimed = await context.kv.transactOnce({
        compare: [
          { ...scope, key, is: '=', timestamp },
          { ...scope, key: slot, exists: false },
        ],
        then: [
          { op: 'delete', ...scope, key },
          { op: 'put', ...scope, key: slot, value },
        ],
        else: [{ op: 'get', ...scope, key: slot }],
      })
      if (claimed.succeeded) {
        this.losses = 0
        const delivery = { key: slot, timestamp: claimed.timestamp, record: value }
        return new Job(context, this.producer, delivery, () => slots.free(slot))
      }
      const [read] = claimed.results ?? []
      if (read?.kind === 'read' && read.entry !== undefined) continue
      slots.free(slot)
      this.giveWay()
      return undefined
    }
  }

  /** Workers that went on in the same order would lose to each other at every job. */
  private giveWay(): void {
    const { candidates } = this
    if (++this.losses >= LOSSES_MAX) candidates.length = 0
    const skipped = this.context.runtime.random.integer(0, candidates.length)
    candidates.push(...candidates.splice(0, skipped))
  }

  /** Makes a dead letter of a job whose last attempt has timed out. */
  private async bury({ key, timestamp, record }: Candidate): Promise<'changed' | undefined> {
    const { kv, keys } = this.context
    const { scope } = keys
    try {
      const { succeeded } = await kv.transactOnce({
        compare: [{ ...scope, key, is: '=', timestamp }],
        then: [
          { op: 'delete', ...scope, key },
          {
            op: 'put',
            ...scope,
            key: keys.deadKey(record.id),
            value: { ...record, error: TIMED_OUT },
          },
        ],
      })
      return succeeded ? undefined : 'changed'
    } catch (error) {
      // The worker must go on to other jobs, because that is what makes room.
      if (error instanceof RingKvError && error.code === 'QUOTA_EXCEEDED') return undefined
      throw error
    }
  }

  /** A wait that began at an earlier survey also ends for everything after a later one. */
  private async idle(
    found: EmptySurvey,
    endMs: number,
    signal: AbortSignal | undefined,
  ): Promise<void> {
    const wait = (this.wait ??= this.startWait(found))
    wait.waiters++
    try {
      await this.context.runtime.race(wait.over, endMs, signal)
    } finally {
      if (--wait.waiters === 0) {
        if (this.wait === wait) this.wait = undefined
        wait.controller.abort()
      }
    }
  }

  private startWait(found: EmptySurvey): Wait {
    const controller = new AbortController()
    const over = waitForJob(this.context, found, controller.signal).finally(() => {
      if (this.wait?.over === over) this.wait = undefined
    })
    return { over, controller, waiters: 0 }
  }
}
