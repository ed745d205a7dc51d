/** The two jobs of a worker, each with its own connections: loading keys, and a run. */
import { systemClock, systemScheduler } from '../../base/clock.ts'
import type { RingKvError } from '../../base/errors.ts'
import { keyBytes } from '../../base/ids.ts'
import { SeededRandom } from '../../base/random.ts'
import { connect } from '../../client/api/connection/connect.ts'
import type { RingKvClient } from '../../client/index.ts'
import type { Runtime } from './generator.ts'
import type { Interval } from './intervals.ts'
import { divide, keyRangeOf } from './keys.ts'
import { isSdkWorkload, type BenchPlan, type BenchResult, type Part } from './plan.ts'
import { defineQueried, putQueried } from './query-workload.ts'
import { Run, submit, type Lane } from './runner.ts'
import { fillDeleted, sdkOperation } from './sdk-workloads.ts'
import { MERGED_KEY, TaskSource } from './workloads.ts'

/** Limit on the writes that one worker has in flight while keys are loaded. */
const FILL_IN_FLIGHT = 512
/** Limits on the writes and (approximately) the bytes of all workers together. */
const FILL_TOTAL = { writes: 2048, bytes: 4 * 2 ** 20 }
/** Distance between the seeds of two parts, which would otherwise pick the same lists. */
const SEEDS_PER_PART = 1000
const NO_CONTEXT = new Uint8Array()

const SYSTEM: Runtime = {
  clock: systemClock,
  scheduler: systemScheduler,
  busyMs: () => performance.eventLoopUtilization().active,
}

export interface RunListener {
  /** Called when the clients have connected. The load starts when it resolves. */
  readonly ready: () => Promise<void>
  readonly interval: (interval: Interval) => void
  readonly interrupted: AbortSignal
}

/** Connects, warms up and measures. Throws if the cluster is unreachable. */
export async function runWorker(plan: BenchPlan, listener: RunListener): Promise<BenchResult> {
  const clients = await Promise.all(
    Array.from({ length: plan.connections }, () => connectFor(plan)),
  )
  try {
    const base = plan.workload === 'merge' ? await putMergeBase(clients[0]!) : NO_CONTEXT
    const lanes = await Promise.all(clients.map((client, i) => laneOf(plan, client, i, base)))
    await listener.ready()
    return await new Run(plan, lanes, SYSTEM, listener.interval).measure(listener.interrupted)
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
  const seed = plan.seed + ((plan.part?.number ?? 1) - 1) * SEEDS_PER_PART
  const random = new SeededRandom(seed * 1000 + index)
  return isSdkWorkload(workload)
    ? { operation: await sdkOperation(workload, client, plan, random) }
    : { dispatcher, next: new TaskSource(plan, dispatcher, random, base).next() }
}

/** Writes this worker's keys and calls `onePut` for each. Rejects with the first error. */
export async function fillKeys(plan: BenchPlan, worker: Part, onePut: () => void): Promise<void> {
  const range = divide(keyRangeOf(plan), worker)
  const client = await connectFor(plan)
  if (plan.workload === 'scan-deleted') {
    return fillDeleted(client, plan, onePut, range).finally(() => client.close())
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
  let next = range.first
  const putOneByOne = async (): Promise<void> => {
    while (next < range.end) {
      await put(next++)
      onePut()
    }
  }
  const total = Math.min(FILL_TOTAL.writes, FILL_TOTAL.bytes / plan.valueBytes)
  const length = Math.min(FILL_IN_FLIGHT, Math.ceil(total / worker.of))
  try {
    if (plan.workload === 'query') await defineQueried(client)
    await Promise.all(Array.from({ length }, putOneByOne))
  } finally {
    next = range.end
    await client.close()
  }
}
