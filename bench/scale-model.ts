/**
 * Measures whether throughput grows with the number of nodes. On one machine, unconstrained nodes
 * would only compete for CPU, so each node is limited to the same share of a core and saturated.
 * Each larger cluster, new or grown from three nodes, takes turns with a cluster of three.
 *
 * Requires root and the `cpu` controller of cgroups v1 or v2.
 */
import { availableParallelism } from 'node:os'
import { setTimeout as pause } from 'node:timers/promises'
import { eventually } from '../test/e2e/harness/eventually.ts'
import type { Cluster } from '../test/e2e/harness/real-cluster.ts'
import { inTurns } from './compare/measure.ts'
import { Cgroup } from './lib/cgroup.ts'
import { pidsOf, putsAndGets, startCluster } from './lib/cluster.ts'
import { parseFlags, refuse } from './lib/flags.ts'
import { runLoad, startLoad } from './lib/load.ts'
import { cpuSeconds, settled } from './lib/process-usage.ts'
import { machineText, shown, shownSpread, table } from './lib/report.ts'
import { imbalance, median, ratios, sum } from './lib/statistics.ts'
import { checkTargets, type Target } from './lib/targets.ts'

// Each node's cgroup is removed at exit.
process.setMaxListeners(0)

const BASE_NODES = 3
const KINDS = ['new', 'grown']
const flags = parseFlags('scale-model', {
  nodes: [[6, 12], 'sizes to compare with three nodes, ascending'],
  kinds: [KINDS, 'clusters that start at their size, or grow to it'],
  rounds: [3, 'turns of each cluster'],
  seconds: [5, 'measured duration of each turn'],
  warmUp: [8, 'CPU seconds that each node spends under load before it is measured'],
})
const sizes = flags.nodes.filter((size) => size !== BASE_NODES)
if (sizes.length === 0 || sizes.some((size, at) => size <= (sizes[at - 1] ?? BASE_NODES))) {
  refuse('--nodes must be ascending, and have a size above 3')
}
if (flags.kinds.some((kind) => !KINDS.includes(kind))) refuse('--kinds must be of: new, grown')

/** The part of the machine that the nodes of a cluster share. The rest is for the client. */
const NODES_SHARE = 0.75
/** A node has one busy thread, and cannot use up a larger share. */
const NODE_SHARE_MAX = 0.5
/** Enough to saturate a node. */
const IN_FLIGHT_PER_NODE = 128
const KEYS = 10_000
/** Engine writes start two seconds after the load. */
const UNCOUNTED_MS = 2_500
const BALANCED_WITHIN_MS = 900_000
const IMBALANCE_MAX = 1.5

interface Subject {
  readonly pids: readonly number[]
  readonly operation: (index: number) => Promise<unknown>
  readonly shards: number
}

interface Turn {
  readonly ratePerNode: number
  readonly cpuMicros: number
  /** The CPU time that the nodes used, as a fraction of their limit. */
  readonly used: number
}

async function isBalanced(cluster: Cluster): Promise<boolean> {
  const { admin } = cluster.nodes[0]!
  const nodes = await admin.list('nodes')
  const { operators } = await admin.call('ListOperators')
  return (
    operators.length === 0 &&
    imbalance(nodes.map(({ replicas }) => replicas ?? 0)) <= IMBALANCE_MAX &&
    imbalance(nodes.map(({ leaders }) => leaders ?? 0)) <= IMBALANCE_MAX
  )
}

/** Waits for moves, and loads the cluster until V8 has optimized the code of every node. */
async function prepare(cluster: Cluster): Promise<Subject> {
  await eventually('the cluster is balanced', () => isBalanced(cluster), BALANCED_WITHIN_MS, 500)
  const pids = pidsOf(cluster)
  const operation = await putsAndGets(await cluster.connect({ timeoutMs: 20_000 }), KEYS)
  const before = pids.map(cpuSeconds)
  const isWarm = (): boolean =>
    pids.every((pid, at) => cpuSeconds(pid) - before[at]! >= flags.warmUp)
  const warm = eventually('every node is warm', isWarm, BALANCED_WITHIN_MS, 500)
  await runLoad(operation, { inFlight: IN_FLIGHT_PER_NODE * pids.length }, warm)
  await eventually('the cluster is balanced', () => isBalanced(cluster), BALANCED_WITHIN_MS, 500)
  const { shards } = await cluster.nodes[0]!.admin.call('Status')
  return { pids, operation, shards }
}

async function takeTurn({ pids, operation }: Subject, share: number): Promise<Turn> {
  const groups = pids.map((pid) => Cgroup.limitCpu(pid, share))
  const load = startLoad(operation, { inFlight: IN_FLIGHT_PER_NODE * pids.length })
  await pause(UNCOUNTED_MS)
  load.take()
  const before = sum(pids.map(cpuSeconds))
  await pause(flags.seconds * 1000)
  const { rate } = load.take()
  const cores = (sum(pids.map(cpuSeconds)) - before) / flags.seconds
  load.stop()
  for (const group of groups) group.remove()
  await load.finished()
  await settled(pids)
  const used = cores / pids.length / share
  return { ratePerNode: rate / pids.length, cpuMicros: (cores * 1e6) / rate, used }
}

const rows: (string | number)[][] = []
const aims: Target[] = []

async function compare(kind: string, base: Subject, large: Subject): Promise<void> {
  const size = large.pids.length
  const share = Math.min(NODE_SHARE_MAX, (NODES_SHARE * availableParallelism()) / size)
  const [few, many] = [[] as Turn[], [] as Turn[]]
  for (let round = 0; round < flags.rounds; round++) {
    for (const subject of inTurns([base, large], round)) {
      const turn = await takeTurn(subject, share)
      ;(subject === base ? few : many).push(turn)
      console.error(`${subject.pids.length} nodes: ${shown(turn.ratePerNode)} requests/s per node`)
    }
  }
  const both = (figure: (turn: Turn) => number): string =>
    [many, few].map((turns) => shown(median(turns.map(figure)))).join(' / ')
  const ratio = ratios(many, few, ({ ratePerNode }) => ratePerNode)
  rows.push([
    `${size} nodes, ${kind}`,
    large.shards,
    share,
    both(({ ratePerNode }) => Math.round(ratePerNode)),
    shownSpread(ratio),
    both(({ cpuMicros }) => Math.round(cpuMicros)),
    both(({ used }) => used),
  ])
  aims.push([`rate per node, ${size} nodes (${kind}) / 3`, median(ratio), '≥', 0.85])
}

async function withCluster(nodes: number, use: (cluster: Cluster) => Promise<void>): Promise<void> {
  const cluster = await startCluster({ nodes, metrics: false })
  await use(cluster).finally(() => cluster.destroy())
}

await withCluster(BASE_NODES, async (small) => {
  const base = await prepare(small)
  for (const size of flags.kinds.includes('new') ? sizes : []) {
    await withCluster(size, async (cluster) => compare('new', base, await prepare(cluster)))
  }
  if (!flags.kinds.includes('grown')) return
  await withCluster(BASE_NODES, async (cluster) => {
    for (const size of sizes) {
      while (cluster.nodes.length < size) await cluster.join()
      await compare('grown', base, await prepare(cluster))
    }
  })
})
const titles = ['shards', 'cores per node', 'requests/s per node', 'ratio', 'CPU µs/request']
console.log(`${machineText()}; ${flags.rounds} × ${flags.seconds} s\n`)
console.log(table(['cluster / three nodes', ...titles, 'share used'], rows))
checkTargets({ aims })
