/**
 * Measures the outage that clients see when a node fails. Real nodes receive a put every 10 ms,
 * spread over all shards, through each surviving gateway and through an SDK client connected to all
 * nodes. In each round, the node that leads the most shards is killed (SIGKILL), paused (SIGSTOP)
 * or isolated (its link is taken down), and then restored. The outage of a round is the longest put
 * latency.
 *
 * Two further `--faults` involve no failure: `rest` evicts the node's leaders, as an administrator
 * would, and `none` measures the machine's baseline latency.
 *
 *   npm run bench:failover -- --rounds 50 --nodes 3
 *
 * Isolation requires root and `ip` (network namespaces), and is skipped with a notice otherwise.
 * Exits with 1 if a target is missed: p50 0.9 s, p99 1.5 s and max 3 s, or for `rest` p99 50 ms.
 */
import { cpus, loadavg } from 'node:os'
import { setTimeout as pause } from 'node:timers/promises'
import { parseArgs } from 'node:util'
import { build, type Histogram } from 'hdr-histogram-js'
import { Cluster, type ClusterNode } from '../test/e2e/harness/real-cluster.ts'
import { keysIn } from '../test/e2e/harness/keys.ts'
import { namespacesAllowed } from '../test/e2e/harness/namespaces.ts'
import { GatewayPuts, Probes, type Put } from '../test/e2e/harness/probes.ts'

const { values } = parseArgs({
  options: {
    rounds: { type: 'string', default: '10' },
    nodes: { type: 'string', default: '3' },
    shards: { type: 'string', default: '32' },
    faults: { type: 'string', default: 'kill,stop,isolate' },
  },
})
const ROUNDS = Number(values.rounds)
const EVERY_MS = 10
/** Duration of each fault, in milliseconds. */
const FAULT_MS = 4_000
const SETTLE_MS = 2_000
const TARGETS_MS = { p50: 900, p99: 1_500, max: 3_000 }
/** Latency targets for planned leader transfers, in milliseconds. */
const PLANNED_MS = { p50: 50, p99: 50, max: 500 }

const hasNetworks = namespacesAllowed()

const FAULTS: Readonly<Record<string, (node: ClusterNode) => Promise<void> | void>> = {
  kill: (node) => node.kill(),
  stop: (node) => node.pause(),
  isolate: (node) => node.isolate(),
  none: () => undefined,
  rest: async (node) => {
    await node.admin.evictLeaders({ node: node.id, forMs: FAULT_MS })
  },
}
const faults = values.faults.split(',').filter((fault) => fault !== 'isolate' || hasNetworks)
if (!hasNetworks) console.log('network namespaces are unavailable: skipping isolation')

const histograms = new Map<string, Histogram>()

function record(name: string, ms: number): void {
  let histogram = histograms.get(name)
  if (histogram === undefined) {
    histogram = build({ lowestDiscernibleValue: 1, highestTrackableValue: 60_000 })
    histograms.set(name, histogram)
  }
  histogram.recordValue(Math.max(1, Math.round(ms)))
}

async function richest(cluster: Cluster): Promise<ClusterNode> {
  const nodes = await cluster.nodes[0]!.admin.listNodes()
  const most = nodes.reduce((one, other) =>
    (other.leaders ?? 0) > (one.leaders ?? 0) ? other : one,
  )
  return cluster.node(most.id ?? 0)
}

async function round(cluster: Cluster, fault: string, keys: readonly string[]): Promise<void> {
  const victim = await richest(cluster)
  const others = cluster.nodes.filter((node) => node !== victim)
  const gateways = others.map(({ listen }) => new GatewayPuts(listen))
  const kv = await cluster.connect({ timeoutMs: 10_000 })
  const bySdk: Put = (key) => kv.put(key, 'probe')
  const probesByPath = new Map<string, Put>([['sdk', bySdk]])
  gateways.forEach(({ put }, at) => probesByPath.set(`gateway ${others[at]!.id}`, put))
  const probes = [...probesByPath].map(
    ([name, put]) => [name, new Probes(put, keys, EVERY_MS)] as const,
  )
  try {
    await pause(SETTLE_MS)
    for (const [, probe] of probes) probe.take()
    await FAULTS[fault]!(victim)
    await pause(FAULT_MS)
    for (const [name, probe] of probes) {
      const { longestMs, failures } = probe.take()
      const kind = name === 'sdk' ? name : 'gateways'
      record(`${fault}, ${kind}`, longestMs)
      record(`${fault}, all`, longestMs)
      for (const failure of new Set(failures)) console.log(`${fault}, ${name}: ${failure}`)
    }
  } finally {
    for (const [, probe] of probes) probe.stop()
    await kv.close()
    for (const gateway of gateways) gateway.close()
    await cluster.revive()
  }
}

const cluster = await Cluster.start({
  nodes: Number(values.nodes),
  shards: Number(values.shards),
  namespaces: hasNetworks,
})
try {
  const keys: string[] = []
  for (const shard of await cluster.shardIds()) keys.push(...(await keysIn(cluster, shard, 'p', 1)))
  for (let count = 1; count <= ROUNDS; count++) {
    for (const fault of faults) {
      await round(cluster, fault, keys)
      process.stdout.write(`round ${count} of ${ROUNDS}: ${fault}\n`)
    }
  }
} finally {
  await cluster.destroy()
}

console.log(
  `\n${values.nodes} nodes, ${values.shards} shards, ${ROUNDS} rounds of each; ${cpus().length} processors, load ${loadavg()[0]!.toFixed(1)}\n`,
)
console.log('| outage, ms | p50 | p90 | p99 | max | waits |')
console.log('| --- | --: | --: | --: | --: | --: |')
for (const [name, histogram] of histograms) {
  const at = (share: number): number => histogram.getValueAtPercentile(share)
  const { maxValue, totalCount } = histogram
  console.log(`| ${name} | ${at(50)} | ${at(90)} | ${at(99)} | ${maxValue} | ${totalCount} |`)
  const { p50, p99, max } = /^(rest|none)/.test(name) ? PLANNED_MS : TARGETS_MS
  if (at(50) > p50 || at(99) > p99 || maxValue > max) process.exitCode = 1
}
