/**
 * Shares the thread pool between the engine reads of point reads, pages and background work. Beside
 * writes they leave a thread to log writes and apply.
 */
import { currentScope } from '../../../flow/request-scope.ts'
import {
  delegating,
  KEYS_PER_READ_BATCH,
  rowBytes,
  type Engine,
  type EngineReader,
  type Row,
} from '../../../storage/engine.ts'
import { FairQueue } from '../../../flow/fair-queue.ts'
import { BYTE_COST, CACHED_ROW_COST, REQUEST_COST, ROW_COST } from './work-costs.ts'
import type { WorkScheduler } from './work-scheduler.ts'

type ReadClass = 'read' | 'page' | 'background'

/** The same engine, with its reads scheduled in each class. Its other calls are unchanged. */
export type ScheduledEngines = Readonly<Record<ReadClass, Engine>>

/** Runs a read of the scan cache's file, which returns so many rows and bytes. */
export type CacheReads = <Result>(
  read: () => Promise<Result>,
  size: { readonly rows: number; readonly bytes: number },
) => Promise<Result>

/** The jobs that a class may run at once without writes. They reach the threads in batches. */
const JOBS_MAX = 128
/** Beside writes, point reads get what these leave of the pool. One is for the writes alone. */
const THREADS = { page: 2, background: 1, write: 1 }

/** Calls that start together, and which the engine passes to one thread. */
class Job {
  /** How much of `JOBS_MAX` it takes. */
  readonly weight: number
  keys = 0
  /** The calls that have no result yet. */
  open = 0
  /** The calls that wait for a thread; undefined once the job has one. */
  starts: (() => void)[] | undefined = []

  constructor(weight: number) {
    this.weight = weight
  }
}

/** The threads of one class. */
class Threads {
  readonly readClass: ReadClass
  readonly work: WorkScheduler
  /** The weight of a job beside writes. */
  private readonly threadWeight: number
  private readonly waiting = new FairQueue<Job>()
  private runningWeight = 0

  constructor(readClass: ReadClass, work: WorkScheduler, count: number) {
    this.readClass = readClass
    this.work = work
    this.threadWeight = Math.ceil(JOBS_MAX / count)
  }

  request(connection: string | undefined): Job {
    const job = new Job(this.work.hasWrites ? this.threadWeight : 1)
    if (this.waiting.size === 0 && this.runningWeight < JOBS_MAX) this.start(job)
    else this.waiting.add(connection, job)
    return job
  }

  release(job: Job): void {
    this.runningWeight -= job.weight
    while (this.waiting.size > 0 && this.runningWeight < JOBS_MAX) this.start(this.waiting.shift()!)
  }

  private start(job: Job): void {
    const { starts } = job
    job.starts = undefined
    this.runningWeight += job.weight
    for (const start of starts!) start()
  }
}

/** The reads of one caller. */
class ScheduledCalls {
  private readonly threads: Threads
  private readonly connection = currentScope()?.peer
  /** The job that further calls join, until the caller yields. */
  private job: Job | undefined
  private open = 0
  private whenIdle: (() => void)[] = []

  constructor(threads: Threads) {
    this.threads = threads
  }

  readerOf(reader: EngineReader): EngineReader {
    const multiGet: EngineReader['multiGet'] = (keys, maxBytes, needsValue) =>
      this.call(keys.length, () => reader.multiGet(keys, maxBytes, needsValue), costOfValues)
    return {
      get: async (key) => (await multiGet([key]))[0],
      multiGet,
      iterate: (range) => this.call(1, () => reader.iterate(range), costOfRows),
    }
  }

  /** Resolves when every call so far has its result. */
  idle(): Promise<void> {
    return new Promise((resolve) => (this.open === 0 ? resolve() : this.whenIdle.push(resolve)))
  }

  /** The result of a point read is not delayed, because its admission has paid for it. */
  call<Result>(
    keys: number,
    read: () => Promise<Result>,
    costOf: (result: Result) => number,
  ): Promise<Result> {
    const { readClass, work } = this.threads
    const job = this.jobFor(keys)
    return new Promise((resolve, reject) => {
      const fail = (error: Error): void => {
        this.finished(job)
        reject(error)
      }
      const succeed = (result: Result): void => {
        this.finished(job)
        resolve(result)
      }
      const deliver = (result: Result): void =>
        work.run(readClass, this.connection, costOf(result), () => succeed(result))
      const start = (): void => void read().then(readClass === 'read' ? succeed : deliver, fail)
      if (job.starts === undefined) start()
      else job.starts.push(start)
    })
  }

  private jobFor(keys: number): Job {
    if (this.job === undefined || this.job.keys >= KEYS_PER_READ_BATCH) {
      if (this.job === undefined) queueMicrotask(() => (this.job = undefined))
      this.job = this.threads.request(this.connection ?? currentScope()?.peer)
    }
    this.job.keys += keys
    this.job.open++
    this.open++
    return this.job
  }

  private finished(job: Job): void {
    if (--job.open === 0) {
      if (this.job === job) this.job = undefined
      this.threads.release(job)
    }
    if (--this.open === 0) for (const resolve of this.whenIdle.splice(0)) resolve()
  }
}

function costOfValues(values: readonly (Buffer | undefined)[]): number {
  let bytes = 0
  for (const value of values) bytes += value?.length ?? 0
  return REQUEST_COST + values.length * ROW_COST + bytes * BYTE_COST
}

function costOfRows(rows: readonly Row[]): number {
  let bytes = 0
  for (const row of rows) bytes += rowBytes(row)
  return REQUEST_COST + rows.length * ROW_COST + bytes * BYTE_COST
}

/** Wraps engines so that all their reads share one pool. */
export class EngineThreads {
  private readonly threads: Readonly<Record<ReadClass, Threads>>

  /** @param poolSize the threads of the process's pool */
  constructor(work: WorkScheduler, poolSize: number) {
    const { page, background, write } = THREADS
    this.threads = {
      read: new Threads('read', work, Math.max(1, poolSize - page - background - write)),
      page: new Threads('page', work, page),
      background: new Threads('background', work, background),
    }
  }

  scheduled(engine: Engine): ScheduledEngines {
    const of = (readClass: ReadClass): Engine => this.engineOf(engine, this.threads[readClass])
    return { read: of('read'), page: of('page'), background: of('background') }
  }

  /** Schedules the reads of one page from the scan cache. */
  cacheReads(): CacheReads {
    const calls = new ScheduledCalls(this.threads.page)
    return (read, { rows, bytes }) =>
      calls.call(1, read, () => REQUEST_COST + rows * CACHED_ROW_COST + bytes * BYTE_COST)
  }

  private engineOf(engine: Engine, threads: Threads): Engine {
    return {
      ...delegating(engine),
      ...new ScheduledCalls(threads).readerOf(engine),
      snapshot() {
        const frozen = engine.snapshot()
        const calls = new ScheduledCalls(threads)
        const close = (): Promise<void> => calls.idle().then(() => frozen.close())
        return Object.assign(calls.readerOf(frozen), { close })
      },
    }
  }
}
