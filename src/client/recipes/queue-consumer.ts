/**
 * Takes jobs. The concurrent calls of one queue object share a survey, its candidates and one
 * watch. A claim moves a job to a free slot in one request, provided that its key is unchanged.
 */
import { Job } from './job.ts'
import { bury, claim } from './queue-claim.ts'
import { advance, isAdvanceDue } from './queue-cursor.ts'
import type { Candidate, QueueContext } from './queue-keys.ts'
import { Obstacles } from './queue-obstacles.ts'
import type { Producer } from './queue-producer.ts'
import { Slots } from './queue-slots.ts'
import { survey, waitForJob, type EmptySurvey, type Survey } from './queue-survey.ts'
import { Sweeper } from './queue-sweep.ts'
import type { Turns } from './queue-turns.ts'
import { ignore } from './runtime.ts'

/** A survey reads twice as many jobs as were tried since the last one, within these bounds. */
const SURVEY_JOBS_MIN = 8
const SURVEY_JOBS_MAX = 128
/** Older candidates are dropped, so that a slow worker notices expired jobs. In milliseconds. */
const CANDIDATE_LIFE_MS = 1_000
/** After this many lost claims in a row, other workers have probably taken all candidates. */
const LOSSES_MAX = 4
/** How long an empty first survey waits for its sweep, in milliseconds. */
const FIRST_SWEEP_MS = 1_000
/** When a worker looks again at an overdue job that it still runs itself, in milliseconds. */
const OVERDUE_MS = 1_000

export interface Delivery {
  readonly job: Job<unknown>
  /** Ends the job's turn. */
  readonly end: () => void
}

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
  private readonly obstacles: Obstacles
  private readonly sweeper: Sweeper
  /** The claims of the jobs that have a turn. They are not taken again, even if overdue. */
  private readonly running = new Set<string | undefined>()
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
    this.obstacles = new Obstacles(context)
    this.sweeper = new Sweeper(context, this.obstacles)
  }

  /** See `WorkQueue.receive`. With `turns`, the caller must end the delivery. */
  async receive(
    waitMs: number,
    signal: AbortSignal | undefined,
    turns?: Turns,
  ): Promise<Delivery | undefined> {
    const { runtime } = this.context
    const endMs = runtime.nowMs() + waitMs
    for (;;) {
      const outcome = await runtime.retrying(endMs, signal, async () => {
        const found = await this.take(signal, turns)
        if ('job' in found) return found
        if (runtime.nowMs() >= endMs) return undefined
        await this.idle(found, endMs, signal)
        return 'again'
      })
      if (outcome !== 'again') return outcome
    }
  }

  /** Returns a job, or a survey that began after this call and had no candidate. */
  private async take(
    signal: AbortSignal | undefined,
    turns: Turns | undefined,
  ): Promise<Delivery | EmptySurvey> {
    const { runtime } = this.context
    for (let needed = this.started + 1; ;) {
      if (runtime.nowMs() > this.candidatesEndMs) this.candidates = []
      const candidate = signal?.aborted === true ? undefined : this.candidates.shift()
      if (candidate !== undefined) {
        const delivery = await this.deliver(candidate, signal, turns)
        if (delivery !== undefined) return delivery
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
    const { context, obstacles } = this
    const { runtime } = context
    const number = ++this.started
    const startMs = runtime.nowMs()
    const limit = Math.min(Math.max(2 * this.triedSinceSurvey, SURVEY_JOBS_MIN), SURVEY_JOBS_MAX)
    this.triedSinceSurvey = 0
    const quietUntil = this.slots.needsScan ? 0 : this.quietUntil
    const found = await survey(context, obstacles, limit, quietUntil)
    const { positions, first, readAt, due, active } = found
    if (isAdvanceDue(positions, readAt, this.triedSinceAdvance)) {
      this.triedSinceAdvance = 0
      // A failure only leaves more tombstones to pass.
      const advanced = advance(context, positions, first, readAt).catch(ignore)
      // A process that takes one job and exits must advance them too.
      if (number === 1) await advanced
    }
    const late = await this.sortOut(active?.expired ?? [])
    const candidates = [...late.expired, ...due]
    const sweepMs = await this.sweepIfDue(found, candidates.length === 0, number === 1)
    if (active !== undefined) this.slots.reset(active.slots)
    this.quietUntil = active?.quietUntil ?? this.quietUntil
    this.candidates = candidates
    this.candidatesEndMs = runtime.nowMs() + CANDIDATE_LIFE_MS
    this.losses = 0
    const nextMs = Math.min(found.nextMs, late.nextMs, obstacles.nextMs(startMs), sweepMs)
    const isEmpty = candidates.length === 0 && sweepMs > 0
    this.latest = {
      number,
      empty: isEmpty ? { readAt, nextMs, cursor: positions.cursor } : undefined,
    }
  }

  /** Buries overdue jobs without attempts left. Returns the others, and when to look again. */
  private async sortOut(
    overdue: readonly Candidate[],
  ): Promise<{ expired: Candidate[]; nextMs: number }> {
    const { context } = this
    const abandoned = overdue.filter(({ record }) => !this.running.has(record.claim))
    const expired = abandoned.filter(({ record }) => record.attempts < context.maxAttempts)
    const burials = abandoned
      .filter((job) => !expired.includes(job))
      .map((job) => bury(context, job).catch((error: unknown) => this.obstacles.add(job, error)))
    // A job that another worker has just extended expires at a time that the survey lacks.
    if ((await Promise.all(burials)).includes(false)) return { expired, nextMs: 0 }
    const waitMs = abandoned.length < overdue.length ? OVERDUE_MS : Infinity
    return { expired, nextMs: context.runtime.nowMs() + waitMs }
  }

  /**
   * Returns when an idle worker must survey again; 0 = the cursor was reset. The watch reports the
   * result of a sweep that ends later, and every job that is written after the survey.
   */
  private async sweepIfDue(
    { positions, readAt }: Survey,
    isIdle: boolean,
    isFirst: boolean,
  ): Promise<number> {
    const { runtime } = this.context
    const dueMs = this.sweeper.dueMs(positions, readAt, isIdle)
    const nowMs = runtime.nowMs()
    if (dueMs > nowMs) return dueMs
    const sweep = this.sweeper.sweep(positions.cursor)
    // A process that finds no job may exit.
    const isReset = isFirst && (await runtime.race(sweep, nowMs + FIRST_SWEEP_MS, undefined))
    return isReset === true ? 0 : Infinity
  }

  private async deliver(
    candidate: Candidate,
    signal: AbortSignal | undefined,
    turns: Turns | undefined,
  ): Promise<Delivery | undefined> {
    const { context, slots, running } = this
    const endTurn = await turns?.take(context.runtime, this.mustRunAlone(candidate), signal)
    let claimed: Candidate | undefined
    try {
      claimed = await this.claim(candidate)
    } finally {
      if (claimed === undefined) endTurn?.()
    }
    if (claimed === undefined) return undefined
    const { key, record } = claimed
    if (turns !== undefined) running.add(record.claim)
    const end = (): void => {
      running.delete(record.claim)
      endTurn?.()
    }
    return { job: new Job(context, this.producer, claimed, () => slots.free(key)), end }
  }

  /**
   * Whether the job has timed out, and may be the cause. One lost worker is routine, so a second
   * attempt runs beside others unless it is the last.
   */
  private mustRunAlone({ key, record }: Candidate): boolean {
    const { keys, maxAttempts } = this.context
    return key.startsWith(keys.active) && record.attempts >= Math.min(2, maxAttempts - 1)
  }

  private async claim(candidate: Candidate): Promise<Candidate | undefined> {
    this.triedSinceSurvey++
    this.triedSinceAdvance++
    try {
      const claimed = await claim(this.context, this.slots, candidate)
      if (claimed === undefined) this.giveWay()
      else this.losses = 0
      return claimed
    } catch (error) {
      this.obstacles.add(candidate, error)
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
    const over = waitForJob(this.context, found, controller.signal)
      .then((isBelowCursor) => {
        if (isBelowCursor) this.sweeper.hurry()
      })
      .finally(() => {
        if (this.wait?.over === over) this.wait = undefined
      })
    return { over, controller, waiters: 0 }
  }
}
