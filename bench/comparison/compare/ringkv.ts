/**
 * Runs RingKV with three nodes and three replicas, and drives it through the SDK as kvbench does.
 */
import { resolve } from 'node:path'
import { SeededRandom } from '../../../src/base/random.ts'
import { VERSION } from '../../../src/base/version.ts'
import {
  isSdkWorkload,
  type BenchPlan,
  type Workload,
  type Operation,
} from '../../../src/cli/kvbench/plan.ts'
import type { Task } from '../../../src/cli/kvbench/workloads.ts'
import type { AdminClient } from '../../../src/client/api/admin/admin-client.ts'
import type { WireResponse } from '../../../src/client/dispatch/session.ts'
import type { RingKvClient } from '../../../src/client/index.ts'
import { pauseAfterLossMs } from '../../../src/client/api/transactions/transaction-backoff.ts'
import type { Cluster, ClusterOptions } from '../../../test/e2e/harness/real-cluster.ts'
import { OWN_SDK, type Sdk } from './sdk.ts'
import { KEYS, loadPartitions, VALUE_BYTES, type LoadableSystem, type Variant } from './system.ts'
import { pidsOf, startCluster } from '../../lib/cluster.ts'
import { lagHistogramAt } from '../../lib/event-loop-lag.ts'
import type { StartOperation } from '../../lib/load.ts'
import { sum } from '../../lib/statistics.ts'

export interface RingKvSystem extends LoadableSystem {
  readonly leaders: () => Promise<readonly number[]>
  readonly endpoints: readonly string[]
  readonly apiPorts: readonly number[]
  readonly kv: RingKvClient
  readonly admin: AdminClient
  /** Returns the total number of entries in all Raft logs so far. */
  readonly entries: () => Promise<number>
}

/** Longer than a block, so that a transaction that starves shows as latency. */
const TIMEOUT_MS = 30_000

export const PLAN: BenchPlan = {
  workload: 'put',
  endpoints: [],
  keyspace: '',
  inFlight: 0,
  rate: 0,
  durationMs: 0,
  warmUpMs: 0,
  valueBytes: VALUE_BYTES,
  keys: KEYS,
  zipf: 0,
  readFraction: 0.5,
  hot: false,
  connections: 1,
  timeoutMs: TIMEOUT_MS,
  seed: 1,
}

/** Starts the nodes of another checkout, which must be built. */
export async function startOtherBuild(
  checkout: string,
  pinLeaders = false,
  options: ClusterOptions = {},
  sdk: Sdk = OWN_SDK,
): Promise<RingKvSystem> {
  const program = resolve(checkout, 'dist', 'cli', 'kvd.js')
  const system = await startRingKv({ ...options, program }, pinLeaders, sdk)
  // A copy would keep the process ids from before a restart.
  return Object.assign(system, { name: 'other build', version: `in ${checkout}` })
}

/**
 * Makes the first node lead every shard. Placement does not move leaders that were set this way.
 */
async function pinLeadersOf(cluster: Cluster): Promise<void> {
  const { admin, id } = cluster.nodes[0]!
  for (const { shard } of await admin.list('shards')) {
    await admin.call('TransferLeader', { shard: shard!, to: id })
  }
}

/** The first operation waits until `prepare` has written the workload's data. */
function throughSdk(prepare: () => Promise<Operation>): StartOperation {
  let prepared: Promise<Operation> | undefined
  return (done) => {
    let attempts = 1
    const observer = { retried: () => attempts++, missed: () => undefined }
    prepared ??= prepare()
    prepared.then((operation) => operation(observer)).then(() => done(undefined, attempts), done)
  }
}

/** The nodes start through the launcher of their build, as they do on a host. */
export async function startRingKv(
  options: ClusterOptions = {},
  pinLeaders = false,
  sdk: Sdk = OWN_SDK,
): Promise<RingKvSystem> {
  const { TaskSource, isMiss, isOutcomeUnknown, resolveDoubt, sdkOperation, submit } = sdk
  const cluster = await startCluster({ launcher: true, ...options })
  if (pinLeaders) {
    await pinLeadersOf(cluster).catch(async (error: unknown) => {
      await cluster.destroy()
      throw error
    })
  }
  const connect = (): Promise<RingKvClient> =>
    sdk.connect(cluster.endpoints, { timeoutMs: TIMEOUT_MS })
  const shared = await connect()
  const { admin } = cluster.nodes[0]!
  const random = new SeededRandom(1)
  let isLoaded = false

  const begin = (workload: Workload, variant: Variant = {}, kv = shared): StartOperation => {
    const { dispatcher } = kv
    const plan = { ...PLAN, ...variant, workload }
    if (isSdkWorkload(workload)) return throughSdk(() => sdkOperation(workload, kv, plan, random))
    const nextTask = new TaskSource(plan, dispatcher, random, new Uint8Array()).next()
    const lacksValue = (response: WireResponse): boolean =>
      workload === 'get'
        ? response.get?.row?.value?.bytes?.length !== plan.valueBytes
        : workload !== 'txn' && isMiss(response)
    return (done) => {
      let task: Task = nextTask()
      const age = task.kind === 'transaction' ? dispatcher.clusterClock.now() : 0
      let losses = 0
      const attempt = (): void => {
        const beganMs = performance.now()
        const retry = (): void => {
          setTimeout(attempt, pauseAfterLossMs(++losses, performance.now() - beganMs, random))
        }
        submit(
          plan,
          dispatcher,
          task,
          (error, response) => {
            if (error?.code === 'RETRY') retry()
            else if (isOutcomeUnknown(error) && task.kind === 'transaction') {
              // The SDK's own transactions do the same when their node stalls.
              resolveDoubt(kv.core, error, kv.core.deadline({}), undefined).then(
                ({ outcome }) => (outcome === 'committed' ? proceed() : retry()),
                done,
              )
            } else if (response === undefined) done(error, losses + 1)
            else if (isLoaded && lacksValue(response)) done(new Error('a loaded key was not found'))
            else proceed()
          },
          age,
          losses > 0,
        )
      }
      const proceed = (): void => {
        const next = task.after?.()
        if (next === undefined) done(undefined, losses + 1)
        else {
          task = next
          attempt()
        }
      }
      attempt()
    }
  }

  return {
    name: 'RingKV',
    version: VERSION,
    get pids() {
      return pidsOf(cluster)
    },
    begin,
    connect: async (workload, variant) => {
      const kv = await connect()
      return { start: begin(workload, variant, kv), close: () => kv.close() }
    },
    load: async (keys, valueBytes) => {
      await loadPartitions(
        keys,
        (rows) => shared.transactOnce({ then: rows.map((row) => ({ op: 'put', ...row })) }),
        valueBytes,
      )
      isLoaded = true
    },
    directory: cluster.directory,
    restart: async (whileStopped) => {
      // Shards may have split.
      cluster.shards = 0
      await Promise.all(cluster.nodes.map((node) => node.stop()))
      whileStopped?.()
      await cluster.revive()
    },
    endpoints: cluster.endpoints,
    apiPorts: cluster.apiPorts,
    kv: shared,
    admin,
    leaders: async () => {
      const infos = (await cluster.listShards()).filter(({ shard }) => shard !== 0)
      return cluster.nodes.map(({ id }) => infos.filter(({ leader }) => leader === id).length)
    },
    entries: async () => {
      const infos = await admin.list('shards')
      return sum(infos.map(({ appliedIndex }) => appliedIndex ?? 0))
    },
    lateness: () => Promise.all(cluster.metricsPorts.map(lagHistogramAt)),
    stop: () => shared.close().finally(() => cluster.destroy()),
  }
}
