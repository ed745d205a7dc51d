/**
 * Runs three nodes and a busy client in one process on simulated time, without gRPC, disk or
 * RocksDB. Every run does the same work.
 */
import { SeededRandom } from '../../src/base/random.ts'
import { pauseAfterLossMs } from '../../src/client/api/transactions/transaction-backoff.ts'
import { isSdkWorkload, type BenchPlan, type Workload } from '../../src/cli/kvbench/plan.ts'
import { severalShardsEach } from '../../src/config/initial-shards.ts'
import { submit } from '../../src/cli/kvbench/runner.ts'
import { sdkOperation } from '../../src/cli/kvbench/sdk-workloads.ts'
import { TaskSource, type NextTask } from '../../src/cli/kvbench/workloads.ts'
import { RigCluster } from '../../test/cluster/rig/rig-cluster.ts'
import { ClientFactory } from '../../test/sim/world.ts'

const NODES = 3
const UNOBSERVED = { retried: () => undefined, missed: () => undefined }
const FILL_AT_ONCE = 500
/** Exceeds the delay of engine writes. */
const WRITTEN_WITHIN_MS = 2_500
/** Typical one-way latency on a busy machine, in milliseconds. It varies from packet to packet. */
const HOP_MS = [2, 3, 4] as const

/**
 * Advances simulated time. Returns the numbers of completed operations and of those aborted by
 * contention.
 */
type Pass = (ms: number) => Promise<{ readonly done: number; readonly lost: number }>

function planOf(workload: Workload, inFlight: number, keys: number): BenchPlan {
  return {
    workload,
    endpoints: [],
    keyspace: '',
    inFlight,
    rate: 0,
    durationMs: 0,
    warmUpMs: 0,
    valueBytes: 256,
    keys,
    zipf: 0,
    readFraction: 0.5,
    hot: false,
    connections: 1,
    timeoutMs: 10_000,
    seed: 1,
  }
}

/** Empties the head caches, once the engines have all that is applied. */
async function evictHeads(cluster: RigCluster): Promise<void> {
  await cluster.time.pass(WRITTEN_WITHIN_MS)
  for (const { node } of cluster.running) {
    for (const shard of cluster.shards) {
      node.store.replica(shard)?.machine.internals.heads.evict(Infinity)
    }
  }
}

export interface LoadOptions {
  readonly shards?: number | undefined
  /**
   * Overwrites the keys in rotation, with a head cache of this many bytes that starts empty. No put
   * of the first round finds its key cached.
   */
  readonly coldCacheBytes?: number | undefined
}

export async function startSimulatedLoad(
  workload: Workload,
  inFlight: number,
  keys: number,
  { shards = severalShardsEach(NODES), coldCacheBytes }: LoadOptions = {},
): Promise<{ readonly cluster: RigCluster; readonly pass: Pass }> {
  const plan = planOf(workload, inFlight, keys)
  const random = new SeededRandom(1)
  const cluster = await RigCluster.started({
    spreadLeaders: true,
    nodes: NODES,
    settings: {
      initialShards: shards,
      logFileSize: 2 ** 24,
      logMax: 2 ** 28,
      ...(coldCacheBytes === undefined ? {} : { cacheHeads: coldCacheBytes }),
    },
  })
  const { time, network } = cluster
  network.latencyMs = () => HOP_MS[random.integer(0, HOP_MS.length - 1)]!
  const clientRun = await time.waitFor(new ClientFactory(cluster, random).create(), 'a client')
  const { dispatcher } = clientRun.client
  const source = new TaskSource(plan, dispatcher, random, new Uint8Array())
  let done = 0
  let lost = 0

  /** Loads the keys, so that reads find values. */
  async function fill(): Promise<void> {
    let filled = 0
    for (let key = 0; key < plan.keys; key++) {
      submit(plan, dispatcher, source.fill(key), () => filled++)
      if (key % FILL_AT_ONCE === 0) await time.until(() => filled === key + 1, 'keys to read')
    }
    await time.until(() => filled === plan.keys, 'keys to read')
  }

  function keepOneInFlight(nextTask: NextTask): void {
    const task = nextTask()
    const age = dispatcher.clusterClock.now()
    let losses = 0
    const attempt = (): void => {
      const beganMs = time.nowMs
      submit(
        plan,
        dispatcher,
        task,
        (error) => {
          if (error?.code === 'RETRY') {
            lost++
            time.after(pauseAfterLossMs(++losses, time.nowMs - beganMs, random), attempt)
            return
          }
          if (error !== undefined) throw error
          done++
          keepOneInFlight(nextTask)
        },
        age,
      )
    }
    attempt()
  }

  await fill()
  if (coldCacheBytes !== undefined) await evictHeads(cluster)
  if (isSdkWorkload(workload)) {
    const operation = await cluster.waitFor(sdkOperation(workload, clientRun.client, plan, random))
    const repeat = async (): Promise<never> => {
      for (; ; done++) await operation(UNOBSERVED)
    }
    for (let i = 0; i < inFlight; i++) void repeat()
  } else {
    let turn = 0
    const nextTask = coldCacheBytes === undefined ? source.next() : () => source.fill(turn++ % keys)
    for (let i = 0; i < inFlight; i++) keepOneInFlight(nextTask)
  }
  const pass: Pass = async (ms) => {
    done = lost = 0
    await time.pass(ms)
    return { done, lost }
  }
  return { cluster, pass }
}
