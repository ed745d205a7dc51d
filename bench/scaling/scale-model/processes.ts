/** Measures the CPU time that a cluster of real processes needs for each workload. */
import { setTimeout as pause } from 'node:timers/promises'
import { SeededRandom } from '../../../src/base/random.ts'
import type { RingKvClient } from '../../../src/client/index.ts'
import { eventually } from '../../../test/e2e/harness/eventually.ts'
import type { Cluster } from '../../../test/e2e/harness/real-cluster.ts'
import { slowerTimers } from '../../lib/cgroup.ts'
import { electionsOf, kvctl, pidsOf, startCluster, totalOf } from '../../lib/cluster.ts'
import { startLoad } from '../../lib/load.ts'
import { cpuSeconds, eventLoopSeconds } from '../../lib/process-usage.ts'
import { mean, percentileMs, sum } from '../../lib/statistics.ts'
import {
  accountKey,
  ACCOUNTS_PER_NODE,
  BASE,
  operationsOf,
  TIMEOUT_MS,
  WORKLOADS,
  type Layout,
  type Result,
  type Workload,
} from './workloads.ts'

/** The nodes share the machine, so they get the timers of a node with a tenth of a core. */
const NODE_FLAGS = [...slowerTimers(0.1), '--slow-request', '0ms']
const FILL = { inFlight: 16, rows: 500 }
/** A sample begins once each caller has started this many operations, on average. */
const UNCOUNTED_PER_CALLER = 3
const SPREAD_WITHIN_MS = 45_000
const WITHIN_MS = 900_000

export interface Plan {
  /** For each node. */
  readonly callers: number
  /** The CPU seconds of the average node. */
  readonly warmUp: number
  readonly seconds: number
}

/** CPU times are in microseconds for one operation of the cluster. */
export interface Sample {
  readonly rate: number
  readonly p50Ms: number
  /** The greatest CPU time of any event loop. */
  readonly loopMicros: number
  /** That of the first half of the sample, divided by that of the second. A cold node has more. */
  readonly drift: number
  /** The CPU time of each node, with all its threads. */
  readonly nodeMicros: readonly number[]
  readonly clientMicros: number
  /** For one operation, summed over all replicas. */
  readonly entries: number
  readonly elections: number
}

export interface Comparison extends Sample {
  /** The samples of the base just before and after this one. The base itself has its own. */
  readonly base: readonly Sample[]
}

export interface Measured extends Result<Comparison> {
  /** The number of nodes that lead a shard. */
  readonly leaders: number
}

type Sampler = (workload: Workload, seconds: number) => Promise<Sample>

function start(layout: Layout): Promise<Cluster> {
  return startCluster({ ...layout, flags: NODE_FLAGS, startTimeoutMs: WITHIN_MS })
}

/** Writes the accounts, and warms up the nodes. */
async function prepare(cluster: Cluster, layout: Layout, plan: Plan): Promise<Sampler> {
  await kvctl(cluster, `config set loadSplitReplicas=0 splitMinBytes=${2 ** 34}`)
  if (layout.shards !== 'default') await spreadLeaders(cluster)
  const pids = pidsOf(cluster)
  const kv = await cluster.connect({ timeoutMs: TIMEOUT_MS })
  const operations = operationsOf(kv, layout.nodes, new SeededRandom(1))
  const inFlight = plan.callers * layout.nodes
  const warmAt = mean(pids.map(cpuSeconds)) + plan.warmUp
  await fill(kv, ACCOUNTS_PER_NODE * layout.nodes)
  // The workloads run together, or V8 would optimize for one and then start again for the next.
  const mixed = startLoad((index) => operations[WORKLOADS[index % WORKLOADS.length]!](), {
    inFlight,
  })
  const isWarm = (): boolean => mean(pids.map(cpuSeconds)) >= warmAt
  await eventually('the nodes are warm', isWarm, WITHIN_MS, 200).finally(() => mixed.stop())
  await mixed.finished()
  return (workload, seconds) => sample(cluster, operations[workload], inFlight, seconds)
}

/**
 * The speed of a shared machine drifts, so the cluster takes turns with a base. That base is new
 * too, or it would be warmer than the cluster.
 */
export async function measureProcesses(layout: Layout, plan: Plan): Promise<Measured> {
  const isBase = layout.nodes === BASE.nodes && layout.shards === BASE.shards
  await using cluster = await start(layout)
  const sampleOwn = await prepare(cluster, layout, plan)
  await using base = isBase ? undefined : await start(BASE)
  const sampleBase = base && (await prepare(base, BASE, plan))
  const figures = {} as Record<Workload, Comparison>
  for (const workload of WORKLOADS) {
    const before = await sampleBase?.(workload, plan.seconds / 2)
    const own = await sampleOwn(workload, plan.seconds)
    const after = await sampleBase?.(workload, plan.seconds / 2)
    figures[workload] = { ...own, base: before && after ? [before, after] : [own] }
  }
  const { shards } = await cluster.node(1).admin.call('Status')
  const leaders = await leadingNodes(cluster)
  return { layout, shards, leaders, figures }
}

async function leadingNodes(cluster: Cluster): Promise<number> {
  return (await cluster.node(1).admin.list('nodes')).filter(({ leaders }) => leaders).length
}

/** Balancing tolerates a node without a leader. The samples then show what that costs. */
async function spreadLeaders(cluster: Cluster): Promise<void> {
  await kvctl(cluster, 'config set spreadLeaders=1')
  const isSpread = async (): Promise<boolean> =>
    (await leadingNodes(cluster)) === cluster.nodes.length
  await eventually('every node leads a shard', isSpread, SPREAD_WITHIN_MS, 500).catch(() => {
    console.error(`warning: some of the ${cluster.nodes.length} nodes lead no shard`)
  })
}

async function fill(kv: RingKvClient, accounts: number): Promise<void> {
  const { inFlight, rows } = FILL
  const put = (batch: number): Promise<unknown> =>
    kv.batchPut(
      Array.from({ length: rows }, (_, at) => ({ key: accountKey(batch * rows + at), value: 0n })),
    )
  await startLoad(put, { inFlight, count: accounts / rows }).finished()
}

async function sample(
  cluster: Cluster,
  operation: () => Promise<unknown>,
  inFlight: number,
  seconds: number,
): Promise<Sample> {
  const pids = pidsOf(cluster)
  const entriesSoFar = (): Promise<number> => totalOf(cluster, 'ringkv_log_batch_entries_sum')
  // The metrics are read while no load runs, so that a scrape adds no CPU time to the sample.
  const [entries, elections] = [await entriesSoFar(), await electionsOf(cluster)]
  const load = startLoad(operation, { inFlight })
  const read = () => ({
    started: load.started,
    loops: pids.map(eventLoopSeconds),
    nodes: pids.map(cpuSeconds),
    client: [eventLoopSeconds(process.pid)],
  })
  type Reading = ReturnType<typeof read>
  const micros = (name: Exclude<keyof Reading, 'started'>, from: Reading, to: Reading): number[] =>
    to[name].map((total, at) => ((total - from[name][at]!) * 1e6) / (to.started - from.started))
  const busiestLoop = (from: Reading, to: Reading): number => Math.max(...micros('loops', from, to))
  try {
    const isSteady = (): boolean => load.started >= UNCOUNTED_PER_CALLER * inFlight
    await pause(seconds * 100)
    await eventually('the load is steady', isSteady, TIMEOUT_MS, 100)
    load.take()
    const first = read()
    await pause(seconds * 500)
    const middle = read()
    await pause(seconds * 500)
    const last = read()
    const { rate, latencies } = load.take()
    load.stop()
    await load.finished()
    return {
      rate,
      p50Ms: percentileMs(latencies, 50),
      loopMicros: busiestLoop(first, last),
      drift: busiestLoop(first, middle) / busiestLoop(middle, last),
      nodeMicros: micros('nodes', first, last),
      clientMicros: sum(micros('client', first, last)),
      entries: ((await entriesSoFar()) - entries) / load.started,
      elections: (await electionsOf(cluster)) - elections,
    }
  } finally {
    load.stop()
  }
}
