/**
 * Runs RingKV with three nodes and three replicas, and drives it through the SDK as kvbench does.
 */
import { resolve } from 'node:path'
import { SeededRandom } from '../../src/base/random.ts'
import { VERSION } from '../../src/base/version.ts'
import { defaultInitialShards } from '../../src/config/initial-shards.ts'
import { submit } from '../../src/cli/kvbench/runner.ts'
import type { BenchPlan } from '../../src/cli/kvbench/plan.ts'
import { TaskSource } from '../../src/cli/kvbench/workloads.ts'
import { pauseAfterLossMs } from '../../src/client/api/transaction-backoff.ts'
import { Cluster, type ClusterOptions } from '../../test/e2e/harness/real-cluster.ts'
import { lagHistogramAt } from '../event-loop-lag.ts'
import { KEYS, VALUE_BYTES, type StartOperation, type System, type Workload } from './system.ts'

export interface RingKvSystem extends System {
  /** Returns the total number of entries in all Raft logs so far. */
  readonly entries: () => Promise<number>
}

/** The default number of shards for three nodes. */
const SHARDS = defaultInitialShards(3)
const TIMEOUT_MS = 10_000

const PLAN: BenchPlan = {
  ...{ workload: 'put', endpoints: [], keyspace: '', inFlight: 0, rate: 0, durationMs: 0 },
  ...{ warmUpMs: 0, valueBytes: VALUE_BYTES, keys: KEYS, zipf: 0, readFraction: 0, hot: false },
  ...{ connections: 1, timeoutMs: TIMEOUT_MS, seed: 1 },
}

/**
 * Starts the nodes of another checkout, which must be built. The client comes from this checkout.
 */
export async function startOtherBuild(checkout: string, pinLeaders = false): Promise<System> {
  const program = resolve(checkout, 'dist', 'cli', 'kvd.js')
  const system = await startRingKv({ program }, pinLeaders)
  return { ...system, name: 'other build', version: `in ${checkout}` }
}

/**
 * Makes the first node lead every shard. Placement does not move leaders that were set this way.
 */
async function pinLeadersOf(cluster: Cluster): Promise<void> {
  const { admin, id } = cluster.nodes[0]!
  for (const { shard } of await admin.listShards()) {
    await admin.transferLeader({ shard: shard!, to: id })
  }
}

export async function startRingKv(
  options: ClusterOptions = {},
  pinLeaders = false,
): Promise<RingKvSystem> {
  const cluster = await Cluster.start({ shards: SHARDS, metrics: true, ...options })
  if (pinLeaders) {
    await pinLeadersOf(cluster).catch(async (error: unknown) => {
      await cluster.destroy()
      throw error
    })
  }
  const { dispatcher } = await cluster.connect()
  const random = new SeededRandom(1)

  const begin = (workload: Workload): StartOperation => {
    const plan = { ...PLAN, workload }
    const nextTask = new TaskSource(plan, dispatcher, random, new Uint8Array()).next()
    return (done) => {
      const task = nextTask()
      const age = task.kind === 'transaction' ? dispatcher.clusterClock.now() : 0
      let losses = 0
      const attempt = (): void => {
        const beganMs = performance.now()
        submit(
          plan,
          dispatcher,
          task,
          (error) => {
            if (error?.code !== 'RETRY') done(error)
            else {
              const tookMs = performance.now() - beganMs
              setTimeout(attempt, pauseAfterLossMs(++losses, tookMs, random))
            }
          },
          age,
        )
      }
      attempt()
    }
  }

  return {
    name: 'RingKV',
    version: VERSION,
    pids: cluster.nodes.map((node) => node.process!.pid),
    begin,
    entries: async () => {
      const infos = await cluster.nodes[0]!.admin.listShards()
      return infos.reduce((sum, { appliedIndex }) => sum + (appliedIndex ?? 0), 0)
    },
    lateness: () => Promise.all(cluster.metricsPorts.map(lagHistogramAt)),
    stop: () => cluster.destroy(),
  }
}
