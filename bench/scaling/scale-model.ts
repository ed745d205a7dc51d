/**
 * Measures whether throughput grows with the number of nodes. On one machine, unconstrained nodes
 * would only compete for CPU, so every node is limited to the same share of a core and saturated.
 * Each cluster, new or grown from three nodes, runs beside one of three nodes, so that changes in
 * the machine's speed affect both alike. Placement has its default settings, and adapts to each
 * workload before it is measured.
 *
 * With `--against`, it instead compares the transfers of this build with those of release 0.12.0,
 * at each size of `--nodes`. The two builds run at the same time.
 *
 * Requires root and the `cpu` controller of cgroups v1 or v2.
 */
import { resolve } from 'node:path'
import { setTimeout as pause } from 'node:timers/promises'
import { SeededRandom } from '../../src/base/random.ts'
import { sdkOperation } from '../../src/cli/kvbench/sdk-workloads.ts'
import { eventually } from '../../test/e2e/harness/eventually.ts'
import type { Cluster } from '../../test/e2e/harness/real-cluster.ts'
import { PLAN } from '../comparison/compare/ringkv.ts'
import { adapted, STABLE_SECONDS, type Throttled } from '../lib/adapt.ts'
import { Cgroup, nodeShare, slowerTimers } from '../lib/cgroup.ts'
import { kvctl, pidsOf, startCluster } from '../lib/cluster.ts'
import { parseFlags, refuse } from '../lib/flags.ts'
import { startLoad, type Load } from '../lib/load.ts'
import { cpuSeconds, settled } from '../lib/process-usage.ts'
import { shown, shownSpread, table } from '../lib/report.ts'
import { mean, sum } from '../lib/statistics.ts'
import { checkTargets, NO_WORSE, type Target } from '../lib/targets.ts'
import { Pages } from '../publish/pages.ts'
import { conditions } from '../publish/settings.ts'

// Each node's cgroup is removed at exit.
process.setMaxListeners(0)

const BASE_NODES = 3
const KINDS = ['new', 'grown']
const flags = parseFlags('scale-model', {
  nodes: [[6, 12], 'sizes to compare with three nodes, ascending'],
  against: ['', 'a built checkout of release 0.12.0, to compare with at each of --nodes'],
  kinds: [KINDS, 'clusters that start at their size, or grow to it'],
  rounds: [10, 'samples of each workload'],
  seconds: [10, 'duration of each sample'],
  warmUp: [6, 'CPU seconds that a node spends on each workload, on average, before it is limited'],
  stable: [STABLE_SECONDS, 'seconds without a split or leader transfer before the samples'],
  publish: [false, 'write the table into docs/performance.md'],
})
const sizes = [BASE_NODES, ...flags.nodes.filter((size) => size !== BASE_NODES)]
const hasOtherBuild = flags.against !== ''
if (hasOtherBuild && flags.publish) refuse('--publish cannot be combined with --against')
if (
  (sizes.length === 1 && !hasOtherBuild) ||
  sizes.some((size, at) => size <= (sizes[at - 1] ?? 0))
) {
  refuse('--nodes must be ascending, and have a size above 3')
}
if (flags.kinds.some((kind) => !KINDS.includes(kind))) refuse('--kinds must be of: new, grown')

const LARGEST = Math.max(...sizes)
const SHARE = nodeShare(LARGEST + (hasOtherBuild ? LARGEST : BASE_NODES))
// The kernel's least quota is a millisecond in each period.
if (SHARE < 0.05) refuse('this machine has too few cores for so many nodes')
// The timeouts of the SDK and of two-phase commit do not scale with the share.
if (SHARE < 0.1) console.error('warning: below 0.1 cores per node, transfers can run into timeouts')
const NODE_FLAGS = [...slowerTimers(SHARE), '--slow-request', `${Math.round(500 / SHARE)}ms`]
const CLUSTER = { shards: 'default', metrics: false, flags: NODE_FLAGS } as const
/** A longer period delays every message. In a shorter one, a node would only refill its caches. */
const PERIOD_MS = 20
/** Per node: enough to saturate the leaders, at latencies below the commit protocol's timeouts. */
const IN_FLIGHT = { puts: 64, transfers: 24 }
type Workload = keyof typeof IN_FLIGHT
const WORKLOADS = Object.keys(IN_FLIGHT) as Workload[]
/** The keys grow with the callers, so that transfers conflict equally often. */
const KEYS_PER_NODE = 10_000
const VALUE = 'x'.repeat(PLAN.valueBytes)
/** Longer than the interval of leader balancing. */
const STABLE_MS = 6_000
const WITHIN_MS = 300_000
/** A limited node that has just begun to lead is slow for half a minute. */
const TIMEOUT_MS = 120_000
/** The least ratio of two total rates that counts as a rise. */
const RISE = 1.05
/** The least gain over release 0.12.0 on six nodes, of which it lets only two lead. */
const SIX_NODES_GAIN = 1.2

interface Subject extends Throttled {
  readonly start: (workload: Workload) => Load
}

interface Sample {
  readonly rate: number
  readonly cpuMicros: number
  /** The CPU time of the busiest node, as a fraction of its limit. */
  readonly busiest: number
}

/** Resolves once the shards and their leaders have stopped changing. */
async function stableLayout({ nodes }: Cluster): Promise<void> {
  let last = { layout: '', sinceMs: 0 }
  const isStable = async (): Promise<boolean> => {
    const shards = await nodes[0]!.admin.list('shards')
    const layout = JSON.stringify(shards.map(({ leader, replicas }) => [leader, replicas?.length]))
    if (layout !== last.layout) last = { layout, sinceMs: performance.now() }
    return performance.now() - last.sinceMs >= STABLE_MS
  }
  await eventually('the layout is stable', isStable, WITHIN_MS, 500)
  console.error(
    `${nodes.length} nodes have ${(await nodes[0]!.admin.call('Status')).shards} shards`,
  )
}

async function prepare(cluster: Cluster): Promise<Subject> {
  await stableLayout(cluster)
  const pids = pidsOf(cluster)
  const kv = await cluster.connect({ timeoutMs: TIMEOUT_MS })
  const keys = KEYS_PER_NODE * pids.length
  const plan = { ...PLAN, keys, timeoutMs: TIMEOUT_MS }
  const transfer = await sdkOperation('transfer', kv, plan, new SeededRandom(1))
  const observer = { retried: () => undefined, missed: () => undefined }
  const operations = {
    puts: (index: number) => kv.put(`key${(index * 7919) % keys}`, VALUE),
    transfers: () => transfer(observer),
  }
  const start = (workload: Workload): Load =>
    startLoad(operations[workload], { inFlight: IN_FLIGHT[workload] * pids.length })
  return { pids, admin: cluster.nodes[0]!.admin, start }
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
  await Promise.all(subjects.map((each, at) => adapted(each, loads[at]!, SHARE, flags.stable)))
  // V8 has yet to optimize the code of the nodes that have just begun to lead.
  await pause((2000 * flags.warmUp) / SHARE)
  const samples = await Promise.all(subjects.map((subject, at) => sample(subject, loads[at]!)))
  for (const load of loads) load.stop()
  for (const group of groups) group.remove()
  await Promise.all(loads.map((load) => load.finished()))
  return samples
}

const rows: (string | number)[][] = []
const requirements: Target[] = []
const aims: Target[] = []

/** Logs the samples. A pause for garbage collection takes seconds here, so one says little. */
function meanRate(title: string, samples: readonly Sample[]): number {
  const meanOf = (figure: keyof Sample): number => mean(samples.map((each) => each[figure]))
  const rates = shownSpread(samples.map(({ rate }) => rate))
  const cost = `${shown(meanOf('cpuMicros'))} CPU µs each`
  console.error(`${title}: ${rates}/s, ${cost}, ${shown(meanOf('busiest'))} of the limit`)
  return meanOf('rate')
}

async function grow(cluster: Cluster, size: number): Promise<void> {
  await kvctl(cluster, 'config set balance=0')
  while (cluster.nodes.length < size) await cluster.join()
  await kvctl(cluster, 'rebalance --now --wait')
  await kvctl(cluster, 'config set balance=1')
}

/** Splits are permanent, so each measurement gets clusters of its own. */
async function measureBesideBase(
  kind: string,
  workload: Workload,
  size: number,
): Promise<Sample[][]> {
  const clusters: Cluster[] = []
  try {
    const first = kind === 'new' ? size : BASE_NODES
    for (const nodes of [first, BASE_NODES])
      clusters.push(await startCluster({ ...CLUSTER, nodes }))
    for (const step of sizes) if (step > first && step <= size) await grow(clusters[0]!, step)
    return await measure(await Promise.all(clusters.map(prepare)), workload)
  } finally {
    for (const cluster of clusters) await cluster.destroy()
  }
}

async function compare(kind: string, workload: Workload): Promise<void> {
  const row = [`${workload}, on a cluster ${kind === 'new' ? 'created at' : 'grown to'} that size`]
  let smaller = { size: BASE_NODES, gain: 1 }
  for (const size of sizes.slice(1)) {
    const title = `${workload}, ${size} nodes, ${kind}`
    const [samples, baseSamples] = await measureBesideBase(kind, workload, size)
    const rate = meanRate(title, samples!)
    const baseRate = meanRate(`${workload}, 3 nodes`, baseSamples!)
    const gain = rate / baseRate
    // Three nodes have one shard, so their transfers need no two-phase commit.
    if (workload === 'puts' || smaller.size > BASE_NODES)
      requirements.push([`${title} / ${smaller.size} nodes`, gain / smaller.gain, '≥', RISE])
    const perNode = (gain * BASE_NODES) / size
    if (workload === 'puts') aims.push([`${title}, per node / 3 nodes`, perNode, '≥', 0.9])
    else if (size === 12) aims.push([`${title} / 3 nodes`, gain, '≥', 2])
    row.push(`${shown(rate)} / ${shown(baseRate)} = ${shown(gain)}`)
    smaller = { size, gain }
  }
  rows.push(row)
}

async function compareBuilds(nodes: number): Promise<void> {
  const clusters: Cluster[] = []
  try {
    for (const build of [{}, { program: resolve(flags.against, 'dist', 'cli', 'kvd.js') }])
      clusters.push(await startCluster({ ...CLUSTER, ...build, nodes }))
    const samples = await measure(await Promise.all(clusters.map(prepare)), 'transfers')
    const rates = samples.map((each) => each.map(({ rate }) => rate))
    const [title, ratio] = [`transfers, ${nodes} nodes`, mean(rates[0]!) / mean(rates[1]!)]
    rows.push([title, ...rates.map((each) => shownSpread(each))])
    requirements.push([
      `${title} / other build`,
      ratio,
      '≥',
      nodes === 6 ? SIX_NODES_GAIN : NO_WORSE,
    ])
  } finally {
    for (const cluster of clusters) await cluster.destroy()
  }
}

if (hasOtherBuild) for (const nodes of flags.nodes) await compareBuilds(nodes)
else for (const kind of flags.kinds) for (const workload of WORKLOADS) await compare(kind, workload)
const clients = `one client per cluster, with ${IN_FLIGHT.puts} puts or ${IN_FLIGHT.transfers} transfers in flight per node`
const about = conditions(
  `${shown(SHARE)} cores per node`,
  clients,
  `${flags.rounds} × ${flags.seconds} s`,
)
const columns = hasOtherBuild
  ? ['this build', 'other build']
  : sizes.slice(1).map((size) => `${size} nodes / 3 nodes`)
const results = table(['per second', ...columns], rows)
console.log(`${about}\n\n${results}`)
if (flags.publish) await new Pages('.', '.').write('scale-model', about, results)
checkTargets({ requirements, aims })
