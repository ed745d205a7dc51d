/** Runs a plan on the workers, and records what the cluster is like and what it does meanwhile. */
import { randomUUID } from 'node:crypto'
import { cpus } from 'node:os'
import { setTimeout as pause } from 'node:timers/promises'
import { AdminClient } from '../../client/api/admin/admin-client.ts'
import { EventRecorder, pollEvents } from './cluster-events.ts'
import { clusterFactsOf } from './cluster-facts.ts'
import { delayOf } from './flags.ts'
import { encodeInterval, type EncodedInterval, type Interval } from './intervals.ts'
import type { BenchPlan } from './plan.ts'
import type { RunRecord } from './saved-run.ts'
import type { Workers } from './workers.ts'

/** Resolves to undefined if the run was interrupted before its measured time. */
export async function measure(
  plan: BenchPlan,
  workers: Workers,
  interrupted: AbortSignal,
  onInterval?: (interval: Interval) => void,
): Promise<RunRecord | undefined> {
  const intervals: EncodedInterval[] = []
  const interval = (each: Interval): void => {
    onInterval?.(each)
    if (each.startMs >= 0) intervals.push(encodeInterval(each))
  }
  let hasStarted = false
  const ready = async (): Promise<void> => {
    await pause(delayOf(plan, Date.now()), undefined, { signal: interrupted })
    hasStarted = true
  }
  const { result, cluster, recorder, problem } = await observed(plan, () =>
    workers.run(plan, { ready, interval, interrupted }).catch((error: unknown) => {
      if (interrupted.aborted && !hasStarted) return []
      throw error
    }),
  )
  const results = result.filter(({ measuredMs }) => measuredMs > 0)
  if (results.length < workers.count) return undefined
  return {
    date: new Date().toISOString(),
    machine: { cpus: cpus().length, cpu: cpus()[0]?.model ?? '', node: process.version },
    plan,
    workers: workers.count,
    cluster,
    sources: [{ id: randomUUID(), part: plan.part }],
    results,
    events: { events: recorder.events(intervals[0]!.dateMs), problem },
    intervals,
  }
}

async function observed<Result>(plan: BenchPlan, work: () => Promise<Result>) {
  const { endpoints, timeoutMs, tls, login } = plan
  const admin = new AdminClient(endpoints, { timeoutMs, tls, ...login, discover: true })
  const ended = new AbortController()
  const cluster = await clusterFactsOf(admin)
  const status =
    'unknown' in cluster ? undefined : await admin.call('Status').catch(() => undefined)
  const recorder = new EventRecorder(status === undefined ? 0 : status.clock / 1000 - Date.now())
  const polled = pollEvents(admin, recorder, ended.signal).finally(() => admin.close())
  const result = await work().finally(() => ended.abort())
  return { result, cluster, recorder, problem: await polled }
}
