/** Runs the load in one or more worker processes and collects their results. */
import { fork } from 'node:child_process'
import { messageOf } from '../../base/message-of.ts'
import type { BenchPlan, BenchResult, Progress } from './plan.ts'
import { runWorker } from './runner.ts'

type Report =
  { readonly result: BenchResult } | { readonly error: string } | { readonly progress: Progress }

/** Called once per second. @param worker the worker's index */
type ProgressListener = (progress: Progress, worker: number) => void

const WORKER_VARIABLE = 'RINGKV_BENCH_WORKER'

/** Whether this process is a worker started by a kvbench parent. */
export function isWorkerProcess(): boolean {
  return process.env[WORKER_VARIABLE] === '1' && process.send !== undefined
}

/** The main function of a worker process. */
export function serveAsWorker(): void {
  process.once('message', (plan: BenchPlan) => {
    runWorker(plan, (progress) => process.send!({ progress })).then(
      (result) => sendAndExit({ result }),
      (error: unknown) => {
        sendAndExit({ error: messageOf(error) })
      },
    )
  })
}

function sendAndExit(report: Report): void {
  process.send!(report, () => process.disconnect())
}

/** Splits in-flight operations (or the rate) over `count` workers; `script` is kvbench itself. */
export async function runWorkers(
  plan: BenchPlan,
  count: number,
  script: string,
  onProgress: ProgressListener,
): Promise<BenchResult[]> {
  if (count === 1) return [await runWorker(plan, (progress) => onProgress(progress, 0))]
  const parts = Array.from({ length: count }, (_, index) => ({
    ...plan,
    inFlight: share(plan.inFlight, count, index),
    rate: plan.rate / count,
    seed: plan.seed + index,
  }))
  return Promise.all(
    parts.map((part, worker) =>
      runInProcess(part, script, (progress) => onProgress(progress, worker)),
    ),
  )
}

function share(total: number, count: number, index: number): number {
  return Math.max(1, Math.floor(total / count) + (index < total % count ? 1 : 0))
}

function runInProcess(
  plan: BenchPlan,
  script: string,
  onProgress: (progress: Progress) => void,
): Promise<BenchResult> {
  return new Promise((resolve, reject) => {
    const child = fork(script, [], { env: { ...process.env, [WORKER_VARIABLE]: '1' } })
    child.on('message', (report: Report) => {
      if ('progress' in report) onProgress(report.progress)
      else if ('result' in report) resolve(report.result)
      else reject(new Error(report.error))
    })
    child.once('error', reject)
    child.once('exit', (code, signal) => {
      reject(new Error(`a worker exited without a result (${signal ?? `exit code ${code ?? 0}`})`))
    })
    child.send(plan)
  })
}
