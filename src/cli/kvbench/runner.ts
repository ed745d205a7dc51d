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
import { keyBytes } from '../../base/ids.ts'
import { SeededRandom } from '../../base/random.ts'
import type { Done } from '../../client/dispatch/call.ts'
import type { WireResponse } from '../../client/dispatch/session.ts'
import type { Dispatcher } from '../../client/dispatch/dispatcher.ts'
import { pauseAfterLossMs } from '../../client/api/transactions/transaction-backoff.ts'
import { connect } from '../../client/api/connection/connect.ts'
import type { RingKvClient } from '../../client/index.ts'
import { encodeHistogram, mergeHistograms, newHistogram, recordMicros } from './histogram.ts'
import { IntervalRecorder, type Interval } from './intervals.ts'
import {
  isSdkWorkload,
  type Access,
  type BenchPlan,
  type BenchResult,
  type Observer,
  type Operation,
} from './plan.ts'
import { defineQueried, putQueried } from './query-workload.ts'
import { fillDeleted, sdkOperation } from './sdk-workloads.ts'
import { MERGED_KEY, TaskSource, type NextTask, type Task } from './workloads.ts'

/** Open loop: maximum number of operations overdue or in flight. Further ones are skipped. */
const OPEN_LOOP_MAX = 200_000
/**
 * Open loop: maximum number of operations started per event-loop turn before responses are read.
 * Without it, each long turn would lengthen the next until all operations time out in the worker.
 */
const STARTS_PER_TURN = 1024
/** Limits on the writes and (approximately) the bytes in flight while keys are loaded. */
const FILL_IN_FLIGHT = 512
const FILL_BYTES = 4 * 2 ** 20
const TOO_SLOW = 'the cluster or this worker cannot keep up: lower --rate or raise --workers'
const NO_CONTEXT = new Uint8Array()
/** Milliseconds between checks for the end of an interval while no operation completes. */
const INTERVAL_CHECK_MS = 100

/** The load of one client. */
type Lane = TaskLane | { readonly operation: Operation }

interface TaskLane {
  readonly dispatcher: Dispatcher
  readonly next: NextTask
}

export interface RunListener {
  /** Called when the clients have connected. The load starts when it resolves. */
  readonly ready?: () => Promise<void>
  readonly interval: (interval: Interval) => void
}

/** Connects, warms up and measures. Throws if the cluster is unreachable. */
export async function runWorker(plan: BenchPlan, listener: RunListener): Promise<BenchResult> {
  const clients = await Promise.all(
    Array.from({ length: plan.connections }, () => connectFor(plan)),
  )
  try {
    const base = plan.workload === 'merge' ? await putMergeBase(clients[0]!) : NO_CONTEXT
    const lanes = await Promise.all(clients.map((client, i) => laneOf(plan, client, i, base)))
    await listener.ready?.()
    return await new Run(plan, lanes, listener.interval).measure()
  } finally {
    await Promise.all(clients.map((client) => client.close()))
  }
}

function connectFor({
  endpoints,
  timeoutMs,
  keyspace,
  tls,
  login,
}: BenchPlan): Promise<RingKvClient> {
  return connect(endpoints, { timeoutMs, keyspace, tls, ...login })
}

/** Writes the base version of all merges and returns its context. */
async function putMergeBase(client: RingKvClient): Promise<Uint8Array> {
  const key = keyBytes(MERGED_KEY)
  await client.put(key, 0n)
  return (await client.get(key))!.context
}

async function laneOf(
  plan: BenchPlan,
  client: RingKvClient,
  index: number,
  base: Uint8Array,
): Promise<Lane> {
  const { dispatcher } = client
  const { workload } = plan
  const random = new SeededRandom(plan.seed * 1000 + index)
  return isSdkWorkload(workload)
    ? { operation: await sdkOperation(workload, client, plan, random) }
    : { dispatcher, next: new TaskSource(plan, dispatcher, random, base).next() }
}

/** Writes every key once and calls `onePut` for each. Rejects with the first error. */
export async function fillKeys(plan: BenchPlan, onePut: () => void): Promise<void> {
  const client = await connectFor(plan)
  if (plan.workload === 'scan-deleted') {
    return fillDeleted(client, plan, onePut).finally(() => client.close())
  }
  const { dispatcher } = client
  const source = new TaskSource(plan, dispatcher, new SeededRandom(plan.seed * 1000), NO_CONTEXT)
  const put = async (index: number): Promise<void> => {
    if (plan.workload === 'query') return putQueried(client, plan, index)
    const error = await new Promise<RingKvError | undefined>((done) => {
      submit(plan, dispatcher, source.fill(index), done)
    })
    if (error !== undefined) throw error
  }
  let next = 0
  const putOneByOne = async (): Promise<void> => {
    while (next < plan.keys) {
      await put(next++)
      onePut()
    }
  }
  const length = Math.min(FILL_IN_FLIGHT, Math.ceil(FILL_BYTES / plan.valueBytes))
  try {
    if (plan.workload === 'query') await defineQueried(client)
    await Promise.all(Array.from({ length }, putOneByOne))
  } finally {
    next = plan.keys
    await client.close()
  }
}

/** Starts one operation. @param age cluster time of a transaction's first attempt */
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
  })
}

/** Whether a read found nothing. Such reads are cheaper than a hit and would skew the result. */
export function isMiss({ get, scan, transact }: WireResponse): boolean {
  if (get) return !get.row?.value
  if (scan) return (scan.rows ?? []).length === 0
  return transact?.results?.some(({ row }) => row && !row.value) ?? false
}

class Run {
  private readonly plan: BenchPlan
  private readonly lanes: readonly Lane[]
  private readonly latencies = { reads: newHistogram(), writes: newHistogram() }
  private readonly intervals: IntervalRecorder
  private readonly errors: Record<string, number> = {}
  private firstError: string | undefined
  private operations = 0
  private retries = 0
  private attempts = 0
  private misses = 0
  private inFlight = 0
  /** Open loop: operations scheduled before the end are still started, however late. */
  private hasMoreToStart = false
  private turn = 0
  private recordFromMs = 0
  private endMs = 0
  private finished: () => void = () => undefined

  constructor(plan: BenchPlan, lanes: readonly Lane[], onInterval: RunListener['interval']) {
    this.plan = plan
    this.lanes = lanes
    this.intervals = new IntervalRecorder(plan, Date.now(), onInterval)
  }

  async measure(): Promise<BenchResult> {
    const ended = new Promise<void>((resolve) => {
      this.finished = resolve
    })
    const startMs = performance.now()
    this.recordFromMs = startMs + this.plan.warmUpMs
    this.endMs = this.recordFromMs + this.plan.durationMs
    if (this.plan.rate > 0) this.openLoop(startMs)
    else for (let i = 0; i < this.plan.inFlight; i++) new Slot(this, this.nextLane()).start()
    const timer = setInterval(() => this.intervals.advance(this.elapsedMs), INTERVAL_CHECK_MS)
    await ended
    clearInterval(timer)
    this.intervals.finish(this.elapsedMs)
    const reads = encodeHistogram(this.latencies.reads)
    const writes = encodeHistogram(this.latencies.writes)
    return {
      operations: this.operations,
      measuredMs: this.plan.durationMs,
      histogram: encodeHistogram(mergeHistograms([reads, writes])),
      byAccess: { reads, writes },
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
    const nowMs = performance.now()
    const atMs = nowMs - this.recordFromMs
    if (error === undefined) this.intervals.succeeded(atMs, (nowMs - dueMs) * 1000)
    else this.intervals.failed(atMs)
    if (nowMs < this.recordFromMs) return
    this.attempts += attempts
    if (error === undefined) {
      if (nowMs < this.endMs) this.operations++
      recordMicros(this.latencies[access], (nowMs - dueMs) * 1000)
    } else this.countError(error.code, error.message)
  }

  ended(): void {
    this.inFlight--
    if (this.inFlight === 0 && !this.hasMoreToStart && this.over) this.finished()
  }

  missed(): void {
    if (performance.now() >= this.recordFromMs) this.misses++
  }

  retried(): void {
    this.retries++
  }

  get over(): boolean {
    return performance.now() >= this.endMs
  }

  /** Milliseconds since the start of the measured time. */
  private get elapsedMs(): number {
    return performance.now() - this.recordFromMs
  }

  private openLoop(startMs: number): void {
    const intervalMs = 1000 / this.plan.rate
    const free: Slot[] = []
    let started = 0
    const begin = (): void => {
      const nowMs = performance.now()
      // The first operation is due at the start.
      const due = Math.floor((Math.min(nowMs + intervalMs, this.endMs) - startMs) / intervalMs)
      for (let budget = STARTS_PER_TURN; started < due && budget > 0; started++) {
        const dueMs = startMs + started * intervalMs
        if (this.inFlight + due - started <= OPEN_LOOP_MAX) {
          const lane = this.nextLane()
          const slot = free.pop() ?? new Slot(this, lane, free)
          slot.startAt(dueMs, lane)
          budget--
        } else if (dueMs >= this.recordFromMs) {
          this.intervals.failed(nowMs - this.recordFromMs)
          this.countError('TOO_SLOW', TOO_SLOW)
        }
      }
      if (started < due) setImmediate(begin)
      else if (nowMs < this.endMs) setTimeout(begin, 1)
      else {
        this.hasMoreToStart = false
        if (this.inFlight === 0) this.finished()
      }
    }
    this.hasMoreToStart = true
    begin()
  }

  private countError(code: string, message: string): void {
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
    this.startAt(performance.now(), this.lane)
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
    this.attemptMs = performance.now()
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
    else if (this.run.over) this.release()
    else {
      this.retried()
      const { random } = (this.lane as TaskLane).dispatcher
      const tookMs = performance.now() - this.attemptMs
      setTimeout(this.again, pauseAfterLossMs(this.losses, tookMs, random))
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
