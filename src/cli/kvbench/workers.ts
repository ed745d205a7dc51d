/** Runs the load in one or more worker processes and collects their results. */
import { fork, type ChildProcess } from 'node:child_process'
import { once } from 'node:events'
import { messageOf } from '../../base/message-of.ts'
import { mergeHistograms } from './histogram.ts'
import { encodeInterval, IntervalMerger, type EncodedInterval, type Interval } from './intervals.ts'
import type { BenchPlan, BenchResult } from './plan.ts'
import { runWorker, type RunListener } from './runner.ts'

type Report =
  | { readonly ready: true }
  | { readonly interval: EncodedInterval }
  | { readonly result: BenchResult }
  | { readonly error: string }

const WORKER_VARIABLE = 'RINGKV_BENCH_WORKER'

/** Whether this process is a worker started by a kvbench parent. */
export function isWorkerProcess(): boolean {
  return process.env[WORKER_VARIABLE] === '1' && process.send !== undefined
}

/** The main function of a worker process. */
export function serveAsWorker(): void {
  const send = (report: Report): void => void process.send!(report)
  const listener: RunListener = {
    ready: async () => {
      send({ ready: true })
      await once(process, 'message')
    },
    interval: (interval) => send({ interval: encodeInterval(interval) }),
  }
  // Without its parent, a worker would generate load that nothing measures.
  process.once('disconnect', () => process.exit())
  process.once('message', (plan: BenchPlan) => {
    runWorker(plan, listener).then(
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

/**
 * Splits in-flight operations (or the rate) over `count` workers; `script` is kvbench itself. The
 * workers start together once all have connected, so that their intervals cover the same time.
 */
export async function runWorkers(
  plan: BenchPlan,
  count: number,
  script: string,
  onInterval: (interval: Interval) => void,
): Promise<BenchResult[]> {
  if (count === 1) return [await runWorker(plan, { interval: onInterval })]
  const merger = new IntervalMerger(count, onInterval)
  const children = Array.from({ length: count }, (_, index) => {
    const child = fork(script, [], { env: { ...process.env, [WORKER_VARIABLE]: '1' } })
    const inFlight = share(plan.inFlight, count, index)
    child.send({ ...plan, inFlight, rate: plan.rate / count, seed: plan.seed + index })
    return child
  })
  let connecting = count
  const onReady = (): void => {
    if (--connecting === 0) for (const child of children) child.send('start')
  }
  try {
    return await Promise.all(children.map((child) => resultOf(child, onReady, merger)))
  } finally {
    // If one worker has failed, the others may still be waiting for the start.
    for (const child of children) child.kill()
    merger.finish()
  }
}

function share(total: number, count: number, index: number): number {
  return Math.max(1, Math.floor(total / count) + (index < total % count ? 1 : 0))
}

function resultOf(
  child: ChildProcess,
  onReady: () => void,
  merger: IntervalMerger,
): Promise<BenchResult> {
  return new Promise((resolve, reject) => {
    child.on('message', (report: Report) => {
      if ('ready' in report) onReady()
      else if ('interval' in report) {
        merger.add({ ...report.interval, latencies: mergeHistograms([report.interval.latencies]) })
      } else if ('result' in report) resolve(report.result)
      else reject(new Error(report.error))
    })
    child.on('error', reject)
    child.once('close', (code, signal) => {
      reject(new Error(`a worker exited without a result (${signal ?? `exit code ${code ?? 0}`})`))
    })
  })
}
