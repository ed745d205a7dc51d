/**
 * Measures the cost of many idle shards. Three `kvd` processes on loopback are bootstrapped,
 * restarted and left idle, and then one is killed. It prints the time until all nodes are ready
 * after each start, the resource usage of an idle node, and the time until every shard has a leader
 * again after the kill.
 */
import { setTimeout as pause } from 'node:timers/promises'
import { Worker } from 'node:worker_threads'
import { eventually } from '../test/e2e/harness/eventually.ts'
import { metricsAt, pidsOf, startCluster } from './lib/cluster.ts'
import { parseFlags } from './lib/flags.ts'
import { cpuShares, residentMib } from './lib/process-usage.ts'
import { shown } from './lib/report.ts'
import { sum } from './lib/statistics.ts'

const { shards, idle, settle, rivals } = parseFlags('shards', {
  shards: [2000, 'shards of the cluster'],
  idle: [60, 'seconds for which the idle cost is measured'],
  settle: [240, 'seconds until leaders are balanced and all shards hibernate'],
  rivals: [0, 'threads that compete for the CPUs during the elections'],
})
/** In milliseconds. Each poll visits every shard, so faster polling slows elections. */
const POLL_MS = 200
const WAIT_MAX_MS = 300_000

async function timed<Result>(title: string, run: () => Promise<Result>): Promise<Result> {
  const sinceMs = performance.now()
  const result = await run()
  console.log(`${title}: ${shown((performance.now() - sinceMs) / 1000)} s`)
  return result
}

const cluster = await timed('bootstrap', () =>
  startCluster({ shards, startTimeoutMs: WAIT_MAX_MS }),
)

/** Starts all nodes, and waits until every replica knows a leader. */
async function restart(): Promise<void> {
  for (const node of cluster.nodes) node.start()
  for (const port of cluster.metricsPorts) {
    const isReady = async () => (await fetch(`http://127.0.0.1:${port}/readyz`)).ok
    await eventually('the node is ready', isReady, WAIT_MAX_MS, POLL_MS)
  }
}

/** The number of shards that these nodes lead. */
async function ledBy(...ids: number[]): Promise<number> {
  const counts = ids.map((id) => metricsAt(cluster.metricsPorts[id - 1]!, 'ringkv_shard_leaders'))
  return sum((await Promise.all(counts)).flat())
}

async function measureIdle(): Promise<void> {
  await pause(settle * 1000)
  const pids = pidsOf(cluster)
  const cores = (await cpuShares(pids, idle)).map((share) => shown(share * 100))
  const memory = pids.map(residentMib).map(shown)
  console.log(`idle: ${cores.join(', ')}% of a core; ${memory.join(', ')} MiB resident`)
}

try {
  await measureIdle()
  for (const node of cluster.nodes) await node.stop()
  await timed('restart after a graceful shutdown', restart)
  await measureIdle()
  for (const node of cluster.nodes) await node.kill()
  await timed('restart after all nodes were killed', restart)
  await pause(settle * 1000)
  const threads = Array.from({ length: rivals }, () => new Worker('for (;;);', { eval: true }))
  await timed(`elections after killing the leader of ${await ledBy(1)} shards`, async () => {
    await cluster.node(1).kill()
    // Readiness is not enough, because the nodes report it until they detect the failure.
    const areLed = async () => (await ledBy(2, 3)) === shards
    await eventually('every shard has a leader', areLed, WAIT_MAX_MS, POLL_MS)
  })
  for (const thread of threads) await thread.terminate()
  await measureIdle()
} finally {
  await cluster.destroy()
}
