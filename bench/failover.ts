/**
 * Measures the outage that clients see when a node fails. Real nodes receive a put every 10 ms,
 * spread over all shards, through each surviving gateway and through an SDK client connected to all
 * nodes. In each round, the node that leads the most shards is killed (SIGKILL), paused (SIGSTOP)
 * or isolated (its link is taken down), and then restored. The outage of a round is the longest put
 * latency.
 *
 * Isolation requires root and `ip` (network namespaces), and is skipped with a notice otherwise.
 * Exits with 1 if an outage exceeds its limit: p50 0.9 s, p99 1.5 s and max 3 s.
 */
import { setTimeout as pause } from 'node:timers/promises'
import { newHistogram, recordMicros } from '../src/cli/kvbench/histogram.ts'
import { keysIn } from '../test/e2e/harness/keys.ts'
import { namespacesAllowed } from '../test/e2e/harness/namespaces.ts'
import { GatewayPuts } from '../test/e2e/harness/probes.ts'
import { startCluster } from './lib/cluster.ts'
import { parseFlags } from './lib/flags.ts'
import { startLoad } from './lib/load.ts'
import { shown } from './lib/report.ts'
import { percentileMs } from './lib/statistics.ts'
import { checkTargets, type Target } from './lib/targets.ts'

const { rounds, nodes, shards } = parseFlags('failover', {
  rounds: [10, 'rounds of each fault'],
  nodes: [3, 'nodes of the cluster'],
  shards: [32, 'shards of the cluster'],
})
const WARM_UP_MS = 2_000
const FAULT_MS = 4_000

const FAULTS = ['kill', 'pause', 'isolate'] as const
const namespaces = namespacesAllowed()
if (!namespaces) console.log('network namespaces are unavailable: skipping isolation')
const faults = FAULTS.filter((fault) => fault !== 'isolate' || namespaces)
const cluster = await startCluster({ nodes, shards, namespaces })
const keys: string[] = []

/** Returns the outage in milliseconds, as seen by the SDK and through each surviving gateway. */
async function outagesOf(fault: (typeof FAULTS)[number]): Promise<number[]> {
  const infos = await cluster.node(1).admin.list('nodes')
  const victim = cluster.node(infos.toSorted((a, b) => b.leaders! - a.leaders!)[0]!.id!)
  const others = cluster.nodes.filter((node) => node !== victim)
  const gateways = others.map(({ listen }) => new GatewayPuts(listen))
  const kv = await cluster.connect({ timeoutMs: 10_000 })
  const loads = [(key: string) => kv.put(key, 'probe'), ...gateways.map(({ put }) => put)].map(
    (put) => startLoad((index) => put(keys[index % keys.length]!), { rate: 100 }),
  )
  await pause(WARM_UP_MS)
  for (const load of loads) load.take()
  await victim[fault]()
  await pause(FAULT_MS)
  for (const load of loads) load.stop()
  const samples = await Promise.all(loads.map((load) => load.finished()))
  for (const text of new Set(samples.flatMap(({ errors }) => errors.map(String)))) console.log(text)
  await kv.close()
  for (const gateway of gateways) gateway.close()
  await cluster.revive()
  return samples.map(({ latencies }) => percentileMs(latencies, 100))
}

const outages = new Map(faults.map((fault) => [fault, newHistogram()]))
try {
  for (const shard of await cluster.shardIds()) keys.push(...(await keysIn(cluster, shard, 'p', 1)))
  for (let round = 1; round <= rounds; round++) {
    for (const [fault, all] of outages) {
      const times = await outagesOf(fault)
      for (const ms of times) recordMicros(all, ms * 1000)
      console.log(`round ${round}, ${fault}: SDK and gateways ${times.map(shown).join('; ')} ms`)
    }
  }
} finally {
  await cluster.destroy()
}
checkTargets({
  requirements: [...outages].flatMap(([fault, all]): Target[] => [
    [`${fault}: median outage, ms`, percentileMs(all, 50), '≤', 900],
    [`${fault}: p99`, percentileMs(all, 99), '≤', 1500],
    [`${fault}: longest`, percentileMs(all, 100), '≤', 3000],
  ]),
})
