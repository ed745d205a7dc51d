/**
 * Measures whether throughput grows with the number of nodes. On one machine, unconstrained nodes
 * would only compete for CPU, so every node is limited to the same share of a core and saturated.
 * Each larger cluster, new or grown from three nodes, runs at the same time as a cluster of three,
 * so that changes in the machine's speed affect both. Shards do not split for load meanwhile.
 *
 * Requires root and the `cpu` controller of cgroups v1 or v2.
 */
import { setTimeout as pause } from 'node:timers/promises'
import { SeededRandom } from '../src/base/random.ts'
import { sdkOperation } from '../src/cli/kvbench/sdk-workloads.ts'
import { eventually } from '../test/e2e/harness/eventually.ts'
import type { Cluster } from '../test/e2e/harness/real-cluster.ts'
import { PLAN } from './compare/ringkv.ts'
import { Cgroup, nodeShare } from './lib/cgroup.ts'
import { kvctl, pidsOf, startCluster } from './lib/cluster.ts'
import { parseFlags, refuse } from './lib/flags.ts'
import { startLoad, type Load } from './lib/load.ts'
import { cpuSeconds, settled } from './lib/process-usage.ts'
import { shown, shownSpread, table } from './lib/report.ts'
import { mean, ratios, sum } from './lib/statistics.ts'
import { checkTargets, type Target } from './lib/targets.ts'

// Each node's cgroup is removed at exit.
process.setMaxListeners(0)

const BASE_NODES = 3
const KINDS = ['new', 'grown']
const flags = parseFlags('scale-model', {
  nodes: [[6, 12], 'sizes to compare with three nodes, ascending'],
  kinds: [KINDS, 'clusters that start at their size, or grow to it'],
  rounds: [3, 'samples of each workload'],
  seconds: [8, 'duration of each sample'],
  warmUp: [4, 'CPU seconds that a node spends on each workload, on average, before it is limited'],
})
const sizes = flags.nodes.filter((size) => size !== BASE_NODES)
if (sizes.length === 0 || sizes.some((size, at) => size <= (sizes[at - 1] ?? BASE_NODES))) {
  refuse('--nodes must be ascending, and have a size above 3')
}
if (flags.kinds.some((kind) => !KINDS.includes(kind))) refuse('--kinds must be of: new, grown')

const SHARE = nodeShare(BASE_NODES + sizes.at(-1)!)
/**
 * A node with a tenth of a core is ten times slower. With the default timers, heartbeats would take
 * much of its share, and a garbage collection would cause an election.
 */
const SLOW_TIMERS = '--raft-tick 250ms --raft-heartbeat 500ms --raft-election 2500ms'.split(' ')
/** In a shorter period, a node would spend its slices of time on refilling the CPU's caches. */
const PERIOD_MS = 100
/** Operations in flight per node: enough to saturate the leaders. */
const IN_FLIGHT = { puts: 128, transfers: 24 }
type Workload = keyof typeof IN_FLIGHT
const WORKLOADS = Object.keys(IN_FLIGHT) as Workload[]
/** The keys grow with the callers, so that transfers conflict equally often. */
const KEYS_PER_NODE = 10_000
const VALUE = 'x'.repeat(PLAN.valueBytes)
/** Engine writes start two seconds after the load. */
const UNCOUNTED_MS = 3_000
/** Longer than the interval of leader balancing. */
const STABLE_MS = 6_000
const WITHIN_MS = 300_000
/** The least ratio of two total rates that counts as a rise. */
const RISE = 1.05

interface Subject {
  readonly pids: readonly number[]
  readonly shards: number
  readonly start: (workload: Workload) => Load
}

interface Sample {
  readonly rate: number
  readonly cpuMicros: number
  /** The CPU time of the busiest node, as a fraction of its limit. */
  readonly busiest: number
}

/** Resolves with the number of shards, once they and their leaders have stopped changing. */
async function stableShards({ nodes: [first] }: Cluster): Promise<number> {
  let last = { layout: '', sinceMs: 0 }
  const isStable = async (): Promise<boolean> => {
    const shards = await first!.admin.list('shards')
    const layout = JSON.stringify(shards.map(({ leader, replicas }) => [leader, replicas?.length]))
    if (layout !== last.layout) last = { layout, sinceMs: performance.now() }
    return performance.now() - last.sinceMs >= STABLE_MS
  }
  await eventually('the layout is stable', isStable, WITHIN_MS, 500)
  return (await first!.admin.call('Status')).shards
}

async function prepare(cluster: Cluster): Promise<Subject> {
  const shards = await stableShards(cluster)
  const pids = pidsOf(cluster)
  const kv = await cluster.connect({ timeoutMs: PLAN.timeoutMs })
  const keys = KEYS_PER_NODE * pids.length
  const transfer = await sdkOperation('transfer', kv, { ...PLAN, keys }, new SeededRandom(1))
  const observer = { retried: () => undefined, missed: () => undefined }
  const operations = {
    puts: (index: number) => kv.put(`key${(index * 7919) % keys}`, VALUE),
    transfers: () => transfer(observer),
  }
  const start = (workload: Workload): Load =>
    startLoad(operations[workload], { inFlight: IN_FLIGHT[workload] * pids.length })
  return { pids, shards, start }
}

/** Runs the workload until V8 has optimized its code, which would take a limited node minutes. */
async function warmUp({ pids, start }: Subject, workload: Workload): Promise<void> {
  const until = mean(pids.map(cpuSeconds)) + flags.warmUp
  const load = start(workload)
  const isWarm = (): boolean => mean(pids.map(cpuSeconds)) >= until
  await eventually('the nodes are warm', isWarm, WITHIN_MS, 200).finally(() => load.stop())
  await load.finished()
  await settled(pids)
}

async function sample({ pids }: Subject, load: Load): Promise<Sample[]> {
  const samples: Sample[] = []
  await pause(UNCOUNTED_MS)
  while (samples.length < flags.rounds) {
    load.take()
    const before = pids.map(cpuSeconds)
    await pause(flags.seconds * 1000)
    const { rate } = load.take()
    const cores = pids.map((pid, at) => (cpuSeconds(pid) - before[at]!) / flags.seconds)
    const busiest = Math.max(...cores) / SHARE
    samples.push({ rate, cpuMicros: (sum(cores) * 1e6) / rate, busiest })
  }
  return samples
}

async function measure(subjects: readonly Subject[], workload: Workload): Promise<Sample[][]> {
  await Promise.all(subjects.map((subject) => warmUp(subject, workload)))
  const groups = subjects
    .flatMap(({ pids }) => pids)
    .map((pid) => Cgroup.limitCpu(pid, SHARE, PERIOD_MS))
  const loads = subjects.map(({ start }) => start(workload))
  const samples = await Promise.all(subjects.map((subject, at) => sample(subject, loads[at]!)))
  for (const load of loads) load.stop()
  for (const group of groups) group.remove()
  await Promise.all(loads.map((load) => load.finished()))
  return samples
}

const rows: (string | number)[][] = []
const requirements: Target[] = []
const aims: Target[] = []
/** By kind and workload: the last size, and its total rate relative to three nodes. */
const previous = new Map<string, { readonly size: number; readonly total: number }>()

async function compare(kind: string, base: Subject, large: Subject): Promise<void> {
  const size = large.pids.length
  for (const workload of WORKLOADS) {
    const [many, few] = (await measure([large, base], workload)) as [Sample[], Sample[]]
    const meanOf = (samples: Sample[], figure: keyof Sample): number =>
      mean(samples.map((each) => each[figure]))
    const both = (figure: keyof Sample): string =>
      [many, few].map((samples) => shown(meanOf(samples, figure))).join(' / ')
    const totals = ratios(many, few, ({ rate }) => rate)
    // A pause for garbage collection takes seconds here, so a single sample says little.
    const total = meanOf(many, 'rate') / meanOf(few, 'rate')
    const perNode = totals.map((each) => (each * BASE_NODES) / size)
    const title = `${workload}, ${size} nodes, ${kind}`
    const row = [
      both('rate'),
      shown(total),
      shownSpread(perNode),
      both('cpuMicros'),
      both('busiest'),
    ]
    rows.push([title, large.shards, ...row])
    console.error(`${title}, ${large.shards} shards: ${row.join('; ')}`)
    const before = previous.get(`${kind} ${workload}`) ?? { size: BASE_NODES, total: 1 }
    previous.set(`${kind} ${workload}`, { size, total })
    // Three nodes have one shard, so their transfers need no two-phase commit.
    if (workload === 'puts' || before.size > BASE_NODES) {
      requirements.push([`${title} / ${before.size} nodes`, total / before.total, '≥', RISE])
    }
    if (workload === 'puts')
      aims.push([`${title}, per node / 3 nodes`, (total * BASE_NODES) / size, '≥', 0.9])
  }
}

async function withCluster(nodes: number, use: (cluster: Cluster) => Promise<void>): Promise<void> {
  const cluster = await startCluster({
    nodes,
    shards: 'default',
    metrics: false,
    flags: SLOW_TIMERS,
  })
  try {
    await kvctl(cluster, 'config set loadSplitReplicas=0')
    await use(cluster)
  } finally {
    await cluster.destroy()
  }
}

async function grow(cluster: Cluster, size: number): Promise<void> {
  await kvctl(cluster, 'config set balance=0')
  while (cluster.nodes.length < size) await cluster.join()
  await kvctl(cluster, 'rebalance --now --wait')
  await kvctl(cluster, 'config set balance=1')
}

await withCluster(BASE_NODES, async (small) => {
  const base = await prepare(small)
  for (const size of flags.kinds.includes('new') ? sizes : []) {
    await withCluster(size, async (cluster) => compare('new', base, await prepare(cluster)))
  }
  if (!flags.kinds.includes('grown')) return
  await withCluster(BASE_NODES, async (cluster) => {
    for (const size of sizes) {
      await grow(cluster, size)
      await compare('grown', base, await prepare(cluster))
    }
  })
})
const titles = ['shards', 'operations/s', 'total', 'per node', 'CPU µs/operation', 'limit used']
console.log(`${shown(SHARE)} cores per node; ${flags.rounds} × ${flags.seconds} s\n`)
console.log(table(['cluster / three nodes', ...titles], rows))
checkTargets({ requirements, aims })
