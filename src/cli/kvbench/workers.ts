/** Divides the jobs among worker processes and collects their results. */
import { fork, type ChildProcess } from 'node:child_process'
import { CliError, exitCodeOf } from '../../base/exit.ts'
import { messageOf } from '../../base/message-of.ts'
import {
  decodeInterval,
  encodeInterval,
  IntervalMerger,
  type EncodedInterval,
} from './intervals.ts'
import { fillKeys, runWorker, type RunListener } from './jobs.ts'
import type { BenchPlan, BenchResult, Part } from './plan.ts'

type Job = { readonly run: BenchPlan } | { readonly fill: BenchPlan; readonly worker: Part }
type Order = Job | 'start' | 'stop'
type Message =
  | { readonly ready: true }
  | { readonly filled: number }
  | { readonly interval: EncodedInterval }
  | { readonly result: BenchResult }
  | { readonly done: true }
  | { readonly error: string; readonly exitCode: number }

const WORKER_VARIABLE = 'RINGKV_BENCH_WORKER'
/** A worker reports its progress after loading this many keys. */
const KEYS_PER_MESSAGE = 100

/** Whether this process is a worker started by a kvbench parent. */
export function isWorkerProcess(): boolean {
  return process.env[WORKER_VARIABLE] === '1' && process.send !== undefined
}

/** The main function of a worker process. */
export function serveAsWorker(): void {
  // Without its parent, a worker would generate load that nothing measures.
  process.once('disconnect', () => process.exit())
  const send = (message: Message): void =>
    void process.send!(message, (error: Error | null) => error && process.exit())
  const interrupt = new AbortController()
  let start = (): void => undefined
  const listener: RunListener = {
    ready: () =>
      new Promise((resolve) => {
        start = resolve
        send({ ready: true })
      }),
    interval: (interval) => send({ interval: encodeInterval(interval) }),
    interrupted: interrupt.signal,
  }
  const work = async (job: Job): Promise<void> => {
    if ('run' in job) {
      send({ result: await runWorker(job.run, listener) })
      return
    }
    let keys = 0
    await fillKeys(job.fill, job.worker, () => {
      if (++keys % KEYS_PER_MESSAGE === 0) send({ filled: KEYS_PER_MESSAGE })
    }).finally(() => send({ filled: keys % KEYS_PER_MESSAGE }))
  }
  // Ctrl-C, `timeout` and systemd signal the whole process group, but the parent decides.
  for (const signal of ['SIGINT', 'SIGTERM']) process.on(signal, () => undefined)
  process.on('message', (order: Order) => {
    if (order === 'start') start()
    else if (order === 'stop') interrupt.abort()
    else {
      work(order).then(
        () => send({ done: true }),
        (error: unknown) => send({ error: messageOf(error), exitCode: exitCodeOf(error) }),
      )
    }
  })
}

/** The processes serve one job after another, so that their code stays optimized. */
export class Workers {
  readonly count: number
  /** Empty if this process is the only worker. */
  private readonly children: readonly ChildProcess[]

  /** @param script kvbench itself */
  constructor(count: number, script: string) {
    this.count = count
    const env = { ...process.env, [WORKER_VARIABLE]: '1' }
    this.children = Array.from({ length: count > 1 ? count : 0 }, () => fork(script, [], { env }))
  }

  async fill(plan: BenchPlan, onFilled: (keys: number) => void): Promise<void> {
    if (this.count === 1) return fillKeys(plan, { number: 1, of: 1 }, () => onFilled(1))
    await this.assign(
      (index) => ({ fill: plan, worker: { number: index + 1, of: this.count } }),
      (message) => 'filled' in message && onFilled(message.filled),
    )
  }

  /**
   * Divides the operations in flight, or the rate. The workers start together once all have
   * connected, so that their intervals cover the same time.
   */
  async run(plan: BenchPlan, listener: RunListener): Promise<BenchResult[]> {
    const { count } = this
    if (count === 1) return [await runWorker(plan, listener)]
    const merger = new IntervalMerger(count, listener.interval)
    const results: BenchResult[] = []
    const jobOf = (index: number): Job => {
      const inFlight = share(plan.inFlight, count, index)
      return { run: { ...plan, inFlight, rate: plan.rate / count, seed: plan.seed + index } }
    }
    const stop = (): void => this.tell('stop')
    listener.interrupted.addEventListener('abort', stop)
    if (listener.interrupted.aborted) stop()
    let connecting = count
    await new Promise((resolve, reject) => {
      this.assign(jobOf, (message) => {
        if ('interval' in message) merger.add(decodeInterval(message.interval))
        else if ('result' in message) results.push(message.result)
        else if (--connecting === 0) listener.ready().then(() => this.tell('start'), reject)
      }).then(resolve, reject)
    }).finally(() => {
      listener.interrupted.removeEventListener('abort', stop)
      merger.finish()
    })
    return results
  }

  close(): void {
    for (const child of this.children) child.kill('SIGKILL')
  }

  private tell(order: Order): void {
    // `assign` reports a worker that has exited.
    for (const child of this.children) child.send(order, () => undefined)
  }

  private assign(jobOf: (index: number) => Job, onMessage: (message: Message) => void) {
    return Promise.all(this.children.map((child, index) => runJob(child, jobOf(index), onMessage)))
  }
}

function share(total: number, count: number, index: number): number {
  return Math.max(1, Math.floor(total / count) + (index < total % count ? 1 : 0))
}

function runJob(
  child: ChildProcess,
  job: Job,
  onMessage: (message: Message) => void,
): Promise<void> {
  return new Promise((resolve, reject) => {
    for (const event of ['message', 'error', 'close']) child.removeAllListeners(event)
    child.on('message', (message: Message) => {
      if ('done' in message) resolve()
      else if ('error' in message) reject(new CliError(message.exitCode, message.error))
      else onMessage(message)
    })
    child.on('error', reject)
    child.once('close', (code, signal) => {
      reject(new Error(`a worker exited without a result (${signal ?? `exit code ${code ?? 0}`})`))
    })
    child.send(job)
  })
}
