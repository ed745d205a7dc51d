/** A cluster with the default settings whose nodes each have a share of a core, and its client. */
import { SeededRandom } from '../../../src/base/random.ts'
import type { RingKvClient } from '../../../src/client/index.ts'
import type { Cluster, ClusterOptions } from '../../../test/e2e/harness/real-cluster.ts'
import { Cgroup } from '../../lib/cgroup.ts'
import { pidsOf, startCluster } from '../../lib/cluster.ts'
import { startLoad, type Load } from '../../lib/load.ts'
import { cpuSeconds } from '../../lib/process-usage.ts'
import {
  accountKey,
  ACCOUNTS_PER_NODE,
  operationsOf,
  TIMEOUT_MS,
  type Operations,
  type Workload,
} from '../../lib/scaling-workloads.ts'
import { slowEnvironment, type SlowTime } from '../../lib/slow-clocks.ts'
import { percentileMs, sum } from '../../lib/statistics.ts'

const FILL = { inFlight: 16, rows: 500 }
/** Fewer puts would form small batches, and so not reach the peak rate. */
const CALLERS_PER_NODE: Readonly<Record<Workload, number>> = {
  'random transfers': 64,
  'transfers in one tag': 64,
  puts: 256,
}

/** What a cluster did in one round. Times are those of the slow clocks. */
export interface Round {
  /** Operations per second. */
  readonly rate: number
  readonly p50Ms: number
  readonly p99Ms: number
  /** The CPU time of all nodes for one operation. */
  readonly cpuMicros: number
  /** The fraction of its share that each node has used. */
  readonly uses: readonly number[]
  /** The node that leads each shard at the end. */
  readonly leaders: readonly number[]
  /** What the load policy says of the shards whose leaders are short of CPU. */
  readonly verdicts: readonly string[]
}

export class LimitedCluster {
  readonly nodes: number
  private readonly cluster: Cluster
  private readonly operations: Operations
  private readonly groups: readonly Cgroup[]
  private load: Load | undefined
  private last = { atMs: 0, cpuSeconds: [0] }

  private constructor(cluster: Cluster, kv: RingKvClient, share: number) {
    this.cluster = cluster
    this.nodes = cluster.nodes.length
    this.operations = operationsOf(kv, this.nodes, new SeededRandom(1))
    this.groups = pidsOf(cluster).map((pid) => Cgroup.limitCpu(pid, share))
  }

  /** Each node gets `time.speed` of a core, once the accounts are written. */
  static async start(options: ClusterOptions, time: SlowTime): Promise<LimitedCluster> {
    const environment = slowEnvironment(time)
    const cluster = await startCluster({
      shards: 'default',
      launcher: true,
      environment,
      ...options,
    })
    try {
      const kv = await cluster.connect({ timeoutMs: TIMEOUT_MS })
      await fill(kv, ACCOUNTS_PER_NODE * cluster.nodes.length)
      return new LimitedCluster(cluster, kv, time.speed)
    } catch (error) {
      await cluster.destroy()
      throw error
    }
  }

  /** Replaces the workload, and begins a round. */
  async run(workload: Workload): Promise<void> {
    await this.stop()
    const inFlight = CALLERS_PER_NODE[workload] * this.nodes
    this.load = startLoad(this.operations[workload], { inFlight })
    this.last = this.read()
  }

  /** Ends a round, and begins the next. Throws if an operation has failed. */
  async take(): Promise<Round> {
    const { rate, latencies } = this.load!.take()
    const [from, to] = [this.last, this.read()]
    this.last = to
    const seconds = (to.atMs - from.atMs) / 1000
    const uses = to.cpuSeconds.map((total, at) => (total - from.cpuSeconds[at]!) / seconds)
    const shards = await this.cluster.listShards()
    return {
      rate,
      p50Ms: percentileMs(latencies, 50),
      p99Ms: percentileMs(latencies, 99),
      cpuMicros: (sum(uses) * 1e6) / rate,
      uses,
      leaders: shards.map(({ leader }) => leader ?? 0),
      verdicts: shards.flatMap(({ loadVerdict }) => loadVerdict || []),
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const group of this.groups) group.remove()
    await this.stop().finally(() => this.cluster.destroy())
  }

  private async stop(): Promise<void> {
    this.load?.stop()
    await this.load?.finished()
  }

  private read(): typeof this.last {
    const pids = pidsOf(this.cluster)
    if (pids.length < this.nodes) throw new Error(`one of the ${this.nodes} nodes has exited`)
    return { atMs: performance.now(), cpuSeconds: pids.map(cpuSeconds) }
  }
}

async function fill(kv: RingKvClient, accounts: number): Promise<void> {
  const { inFlight, rows } = FILL
  const put = (batch: number): Promise<unknown> =>
    kv.batchPut(
      Array.from({ length: rows }, (_, at) => ({ key: accountKey(batch * rows + at), value: 0n })),
    )
  await startLoad(put, { inFlight, count: accounts / rows }).finished()
}
