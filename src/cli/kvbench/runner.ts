/**
 * Generates and measures the load of one worker. In a closed loop, a fixed number of operations is
 * in flight. In an open loop, operations start on a schedule regardless of earlier ones, and
 * latency is measured from the scheduled time, so that stalls show in full (no coordinated
 * omission).
 *
 * To keep overhead low, most workloads are callbacks on the SDK's dispatcher: there are no
 * promises, and one closure per slot rather than per operation.
 */
import { RingKvError } from '../../base/errors.ts'
import type { Done } from '../../client/dispatch/call.ts'
import type { WireResponse } from '../../client/dispatch/session.ts'
import type { Dispatcher } from '../../client/dispatch/dispatcher.ts'
import { pauseAfterLossMs } from '../../client/api/transactions/transaction-backoff.ts'
import { GeneratorMeter, PROBE_MS, type Runtime } from './generator.ts'
import { encodeHistogram, mergeHistograms, newHistogram, recordMicros } from './histogram.ts'
import { IntervalRecorder, type Interval } from './intervals.ts'
import type { Access, BenchPlan, BenchResult, Observer, Operation } from './plan.ts'
import type { NextTask, Task } from './workloads.ts'

/** Open loop: maximum number of operations overdue or in flight. Further ones are skipped. */
const OPEN_LOOP_MAX = 200_000
/**
 * Open loop: maximum number of operations started per event-loop turn before responses are read.
 * Without it, each long turn would lengthen the next until all operations time out in the worker.
 */
const STARTS_PER_TURN = 1024
const TOO_SLOW = 'the cluster or this worker cannot keep up: lower --rate or raise --workers'

/** The load of one client. */
export type Lane = TaskLane | { readonly operation: Operation }

interface TaskLane {
  readonly dispatcher: Dispatcher
  readonly next: NextTask
}

/**
 * Starts one operation.
 * @param done must keep no view of the response
 * @param age cluster time of a transaction's first attempt
 */
export function submit(
  plan: BenchPlan,
  dispatcher: Dispatcher,
  task: Task,
  done: Done,
  age = 0,
  isRetry = false,
): void {
  const header = task.kind === 'read' ? undefined : dispatcher.newHeader(plan.timeoutMs)
  dispatcher.submit({
    kind: task.kind,
    request: task.build(header, age, isRetry),
    header,
    keyspace: plan.keyspace,
    key: task.key,
    anyReplica: false,
    node: undefined,
    deadlineMs: dispatcher.nowMs() + plan.timeoutMs,
    done,
    keys: undefined,
    sentBefore: false,
    copiesResponse: true,
  })
}

/** Whether a read found nothing. Such reads are cheaper than a hit and would skew the result. */
export function isMiss({ get, scan, transact }: WireResponse): boolean {
  if (get) return !get.row?.value
  if (scan) return (scan.rows ?? []).length === 0
  return transact?.results?.some(({ row }) => row && !row.value) ?? false
}

export class Run {
  readonly runtime: Runtime
  private readonly plan: BenchPlan
  private readonly lanes: readonly Lane[]
  private readonly latencies = { reads: newHistogram(), writes: newHistogram() }
  private readonly failed = newHistogram()
  private readonly meter: GeneratorMeter
  private readonly intervals: IntervalRecorder
  private readonly errors: Record<string, number> = {}
  private firstError: string | undefined
  private operations = 0
  private retries = 0
  private attempts = 0
  private misses = 0
  private abandoned = 0
  private inFlight = 0
  /** Open loop: operations scheduled before the end are still started, however late. */
  private hasMoreToStart = false
  private turn = 0
  private readonly recordFromMs: number
  /** The plan's duration, until the run is interrupted. Negative if that was in the warm-up. */
  private durationMs: number
  private finished: () => void = () => undefined

  /** The warm-up starts now. */
  constructor(
    plan: BenchPlan,
    lanes: readonly Lane[],
    runtime: Runtime,
    onInterval: (interval: Interval) => void,
  ) {
    this.plan = plan
    this.lanes = lanes
    this.runtime = runtime
    this.meter = new GeneratorMeter(runtime, plan.rate > 0)
    this.intervals = new IntervalRecorder(plan, runtime.clock.wallMicros() / 1000, onInterval)
    this.recordFromMs = this.nowMs + plan.warmUpMs
    this.durationMs = plan.durationMs
  }

  async measure(interrupted: AbortSignal): Promise<BenchResult> {
    const ended = new Promise<void>((resolve) => {
      this.finished = resolve
    })
    const stop = (): void => void (this.durationMs = this.intervals.endEarly(this.elapsedMs))
    interrupted.addEventListener('abort', stop)
    if (interrupted.aborted) stop()
    if (this.plan.rate > 0) this.openLoop(this.recordFromMs - this.plan.warmUpMs)
    else for (let i = 0; i < this.plan.inFlight; i++) new Slot(this, this.nextLane()).start()
    const timer = this.runtime.scheduler.every(PROBE_MS, () => {
      this.meter.probe(this.elapsedMs, this.durationMs)
      this.intervals.advance(this.elapsedMs)
    })
    await ended
    timer.cancel()
    interrupted.removeEventListener('abort', stop)
    this.meter.probe(this.elapsedMs, this.durationMs)
    this.intervals.finish(this.elapsedMs)
    const failed = encodeHistogram(this.failed)
    const reads = encodeHistogram(this.latencies.reads)
    const writes = encodeHistogram(this.latencies.writes)
    return {
      operations: this.operations,
      measuredMs: Math.max(0, this.durationMs),
      histogram: encodeHistogram(mergeHistograms([reads, writes])),
      byAccess: { reads, writes },
      failed,
      abandoned: this.abandoned,
      generator: this.meter.result(mergeHistograms([reads, writes, failed])),
      errors: this.errors,
      firstError: this.firstError,
      retries: this.retries,
      attempts: this.attempts,
      misses: this.misses,
    }
  }

  submit(lane: TaskLane, task: Task, done: Done, age: number, isRetry: boolean): void {
    submit(this.plan, lane.dispatcher, task, done, age, isRetry)
  }

  started(): void {
    this.inFlight++
  }

  /** Records the completion of an operation that was scheduled for `dueMs`. */
  record(dueMs: number, error: RingKvError | undefined, attempts: number, access: Access): void {
    const { nowMs } = this
    const atMs = nowMs - this.recordFromMs
    if (atMs >= 0) this.attempts += attempts
    if (error !== undefined) {
      this.recordFailure(dueMs, error)
      return
    }
    const micros = (nowMs - dueMs) * 1000
    this.intervals.succeeded(atMs, micros, dueMs - this.recordFromMs)
    if (atMs < 0) return
    if (atMs < this.durationMs) this.operations++
    recordMicros(this.latencies[access], micros)
  }

  abandon(): void {
    this.abandoned++
  }

  ended(): void {
    this.inFlight--
    if (this.inFlight === 0 && !this.hasMoreToStart && this.over) this.finished()
  }

  missed(): void {
    if (this.nowMs >= this.recordFromMs) this.misses++
  }

  retried(): void {
    this.retries++
  }

  get nowMs(): number {
    return this.runtime.clock.monotonicMs()
  }

  get over(): boolean {
    return this.nowMs >= this.endMs
  }

  private get endMs(): number {
    return this.recordFromMs + this.durationMs
  }

  /** Milliseconds since the start of the measured time. */
  private get elapsedMs(): number {
    return this.nowMs - this.recordFromMs
  }

  private openLoop(startMs: number): void {
    const intervalMs = 1000 / this.plan.rate
    const free: Slot[] = []
    let started = 0
    const begin = (): void => {
      const { nowMs } = this
      // The first operation is due at the start.
      const due = Math.floor((Math.min(nowMs + intervalMs, this.endMs) - startMs) / intervalMs)
      for (let budget = STARTS_PER_TURN; started < due && budget > 0; started++) {
        const dueMs = startMs + started * intervalMs
        if (this.inFlight + due - started <= OPEN_LOOP_MAX) {
          const lane = this.nextLane()
          const slot = free.pop() ?? new Slot(this, lane, free)
          if (nowMs >= this.recordFromMs) this.meter.sent(this.nowMs - dueMs)
          slot.startAt(dueMs, lane)
          budget--
        } else if (dueMs >= this.recordFromMs) {
          this.recordFailure(dueMs, { code: 'TOO_SLOW', message: TOO_SLOW })
        }
      }
      if (started < due) this.runtime.scheduler.endOfTurn(begin)
      else if (nowMs < this.endMs) this.runtime.scheduler.after(1, begin)
      else {
        this.hasMoreToStart = false
        if (this.inFlight === 0) this.finished()
      }
    }
    this.hasMoreToStart = true
    begin()
  }

  private recordFailure(dueMs: number, { code, message }: { code: string; message: string }): void {
    const atMs = this.elapsedMs
    // At its own latency, a quick rejection would improve the percentiles.
    const micros = Math.max(this.nowMs - dueMs, this.plan.timeoutMs) * 1000
    this.intervals.failed(atMs, micros, dueMs - this.recordFromMs)
    if (atMs < 0) return
    recordMicros(this.failed, micros)
    this.firstError ??= message
    this.errors[code] = (this.errors[code] ?? 0) + 1
  }

  private nextLane(): Lane {
    this.turn = (this.turn + 1) % this.lanes.length
    return this.lanes[this.turn]!
  }
}

/**
 * Runs one operation at a time. After each, the slot returns to its pool or, without a pool, starts
 * the next. A conflicting transaction is retried as in the SDK: after a backoff, keeping its age.
 */
class Slot implements Observer {
  access: Access = 'writes'
  private readonly run: Run
  private lane: Lane
  private readonly pool: Slot[] | undefined
  private dueMs = 0
  private task: Task | undefined
  /** Cluster time of a transaction's first attempt. */
  private age = 0
  private losses = 0
  private attemptMs = 0
  private readonly again = (): void => this.attempt()
  private readonly done: Done = (error, response) => {
    if (response === undefined) this.onError(error)
    else this.onResponse(response)
  }

  constructor(run: Run, lane: Lane, pool?: Slot[]) {
    this.run = run
    this.lane = lane
    this.pool = pool
  }

  start(): void {
    this.startAt(this.run.nowMs, this.lane)
  }

  startAt(dueMs: number, lane: Lane): void {
    this.dueMs = dueMs
    this.lane = lane
    this.losses = 0
    this.run.started()
    if ('operation' in lane) {
      this.access = 'writes'
      lane.operation(this).then(
        () => this.ended(undefined),
        (error: unknown) => this.ended(typedError(error)),
      )
      return
    }
    this.task = lane.next()
    this.age = this.task.kind === 'transaction' ? lane.dispatcher.clusterClock.now() : 0
    this.attempt()
  }

  retried(): void {
    this.losses++
    this.run.retried()
  }

  missed(): void {
    this.run.missed()
  }

  private attempt(): void {
    this.attemptMs = this.run.nowMs
    this.access = this.task!.kind === 'read' ? 'reads' : 'writes'
    this.run.submit(this.lane as TaskLane, this.task!, this.done, this.age, this.losses > 0)
  }

  private onResponse(response: WireResponse): void {
    if (isMiss(response)) this.missed()
    this.task = this.task!.after?.()
    if (this.task === undefined) this.ended(undefined)
    else this.attempt()
  }

  private onError(error: RingKvError | undefined): void {
    if (error?.code !== 'RETRY') this.ended(error)
    // A transaction that conflicts after the end is not retried and does not count as failed.
    else if (this.run.over) {
      this.run.abandon()
      this.release()
    } else {
      this.retried()
      const { random } = (this.lane as TaskLane).dispatcher
      const tookMs = this.run.nowMs - this.attemptMs
      this.run.runtime.scheduler.after(pauseAfterLossMs(this.losses, tookMs, random), this.again)
    }
  }

  private ended(error: RingKvError | undefined): void {
    this.run.record(this.dueMs, error, this.losses + 1, this.access)
    this.release()
  }

  private release(): void {
    if (this.pool !== undefined) this.pool.push(this)
    else if (!this.run.over) this.start()
    this.run.ended()
  }
}

function typedError(error: unknown): RingKvError {
  return error instanceof RingKvError ? error : new RingKvError('INTERNAL', String(error))
}
