/** Runs kvbench's load loop against a simulated service, on simulated time. */
import { randomUUID } from 'node:crypto'
import { schedulerOf } from '../../src/base/clock.ts'
import { sleep } from '../../src/base/sleep.ts'
import { encodeInterval, type EncodedInterval } from '../../src/cli/kvbench/intervals.ts'
import type { BenchPlan, Operation } from '../../src/cli/kvbench/plan.ts'
import { Run } from '../../src/cli/kvbench/runner.ts'
import type { RunRecord, Setup } from '../../src/cli/kvbench/saved-run.ts'
import { FakeTime } from '../client/fake-time.ts'

export const PLAN: BenchPlan = {
  workload: 'put',
  endpoints: [],
  keyspace: '',
  inFlight: 256,
  rate: 0,
  durationMs: 10_000,
  warmUpMs: 0,
  valueBytes: 256,
  keys: 10_000,
  zipf: 0,
  readFraction: 0.5,
  hot: false,
  connections: 1,
  timeoutMs: 1000,
  seed: 1,
}

const CLUSTER = {
  id: 'one',
  releases: ['1.2.3'],
  clusterVersion: 7,
  nodes: 3,
  nodesUp: 3,
  shards: 12,
  replicas: 3,
}

export function setupOf(plan: BenchPlan, workers: number): Setup {
  const machine = { cpus: 1, cpu: '', node: '' }
  const sources = [{ id: randomUUID(), part: plan.part }]
  return { date: '', machine, plan, workers, cluster: CLUSTER, sources }
}

/** The generator's host. */
export class Host extends FakeTime {
  readonly interrupt = new AbortController()
  busyMs = 0

  compute(ms: number): void {
    this.busyMs += ms
    this.stall(ms)
  }
}

export type Service = (host: Host) => Operation

export const taking =
  (ms: number): Service =>
  (host) =>
  () =>
    sleep(host, ms)

/** Serves one operation at a time, `capacity` per second. */
export const queueOf =
  (capacity: number): Service =>
  (host) => {
    let freeMs = 0
    return () => {
      freeMs = Math.max(freeMs, host.monotonicMs()) + 1000 / capacity
      return sleep(host, freeMs - host.monotonicMs())
    }
  }

export async function simulate(changes: Partial<BenchPlan>, service: Service): Promise<RunRecord> {
  const plan = { ...PLAN, rate: 100, durationMs: 2000, ...changes }
  const host = new Host()
  const intervals: EncodedInterval[] = []
  // Unlike FakeTime, the real scheduler skips the runs that a stall has missed.
  const scheduler = schedulerOf({
    monotonicMs: () => host.monotonicMs(),
    after: (delayMs, run) => host.after(delayMs, run),
    defer: (run) => host.endOfTurn(run),
  })
  const runtime = { clock: host, scheduler, busyMs: () => host.busyMs }
  const run = new Run(plan, [{ operation: service(host) }], runtime, (interval) => {
    if (interval.startMs >= 0) intervals.push(encodeInterval(interval))
  })
  const result = run.measure(host.interrupt.signal)
  await host.pass(600_000)
  const events = { events: [], problem: undefined }
  return { ...setupOf(plan, 1), results: [await result], intervals, events }
}
