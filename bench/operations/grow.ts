/**
 * Measures the effect of scaling on clients. A cluster of real nodes grows from three nodes to six
 * and then shrinks to four, under constant SDK load, while replicas are rebalanced automatically.
 *
 * Exits with 1 if a requirement is broken: no request fails; replica counts end within 15% of their
 * mean; p99 latency during rebalancing is at most three times the baseline; and at most 1.25 times
 * the minimum number of replicas are moved.
 */
import { setTimeout as pause } from 'node:timers/promises'
import { eventually } from '../../test/e2e/harness/eventually.ts'
import { kvctl, putsAndGets, startCluster } from '../lib/cluster.ts'
import { parseFlags } from '../lib/flags.ts'
import { startLoad } from '../lib/load.ts'
import { shown } from '../lib/report.ts'
import { imbalance, percentileMs } from '../lib/statistics.ts'
import { checkTargets } from '../lib/targets.ts'

const { rate, shards, keys, seconds } = parseFlags('grow', {
  rate: [500, 'requests per second, half of them puts'],
  shards: [32, 'shards of the cluster'],
  keys: [20_000, 'distinct keys'],
  seconds: [15, 'duration of the steady load before and after each change'],
})
const REPLICAS = 3
const MOVED_WITHIN_MS = 600_000
const IMBALANCE_MAX = 1.15

const cluster = await startCluster({ shards })
const { admin } = cluster.node(1)

/** The imbalance of replica counts among the first `count` nodes. */
async function imbalanceOf(count: number): Promise<number> {
  const nodes = (await admin.list('nodes')).filter(({ id }) => id! <= count)
  return imbalance(nodes.map(({ replicas }) => replicas ?? 0))
}

async function isWhole(): Promise<boolean> {
  return (await admin.list('shards')).every(({ replicas }) => {
    return replicas?.length === REPLICAS && replicas.every(({ learner }) => learner !== true)
  })
}

async function replicaLocations(): Promise<string[]> {
  const infos = await admin.list('shards')
  return infos.flatMap(({ shard, replicas }) => replicas!.map(({ node }) => `${shard}@${node}`))
}

async function grow(): Promise<void> {
  for (let count = 0; count < 3; count++) await cluster.join()
  const isBalanced = async () => (await isWhole()) && (await imbalanceOf(6)) <= IMBALANCE_MAX
  await eventually('replicas are balanced over six nodes', isBalanced, MOVED_WITHIN_MS)
}

async function shrink(): Promise<void> {
  for (const id of [6, 5]) await kvctl(cluster, `node remove ${id} --wait`)
}

try {
  const kv = await cluster.connect({ timeoutMs: 10_000 })
  const load = startLoad(await putsAndGets(kv, keys), { rate })
  const failures: Error[] = []
  const p99During = async (title: string, work: Promise<void>): Promise<number> => {
    await work
    const { latencies, errors } = load.take()
    failures.push(...errors)
    console.log(`${title}: p99 ${shown(percentileMs(latencies, 99))} ms`)
    return percentileMs(latencies, 99)
  }
  const before = await p99During('before', pause(seconds * 1000))
  let [worst, moved] = [0, 0]
  for (const [title, change] of Object.entries({ '3 → 6 nodes': grow, '6 → 4 nodes': shrink })) {
    const places = new Set(await replicaLocations())
    worst = Math.max(worst, await p99During(title, change()))
    moved += (await replicaLocations()).filter((place) => !places.has(place)).length
    await p99During('afterward', pause(seconds * 1000))
  }
  load.stop()
  failures.push(...(await load.finished()).errors)
  for (const text of new Set(failures.map(String))) console.log(text)
  // Growing must move half of the replicas, and shrinking a third.
  const least = shards * REPLICAS * (1 / 2 + 1 / 3)
  checkTargets({
    requirements: [
      ['failed requests', failures.length, '≤', 0],
      ['replicas per node, max / mean', await imbalanceOf(4), '≤', IMBALANCE_MAX],
      ['p99 while replicas moved / before', worst / before, '≤', 3],
      ['replicas moved / minimum', moved / least, '≤', 1.25],
    ],
  })
} finally {
  await cluster.destroy()
}
