/**
 * Checks that throughput scales with the number of nodes. On one machine, unconstrained nodes would
 * only compete for CPU, so each node is limited to the same small CPU share with cgroups and then
 * saturated. Throughput per node should be equal for 3, 6 and 12 nodes. Nodes are warmed up first,
 * because a new process runs unoptimized code, which is not typical of a large cluster.
 *
 * Requires root and the `cpu` controller of cgroups v1 or v2. Exits with 1 if throughput per node
 * is more than 10% lower with 12 nodes than with 3.
 */
import { existsSync, mkdirSync, readFileSync, rmdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as pause } from 'node:timers/promises'
import { eventually } from '../test/e2e/harness/eventually.ts'
import { Cluster, type ClusterNode } from '../test/e2e/harness/real-cluster.ts'
import { putsAndGets } from './lib/cluster.ts'
import { parseFlags, refuse } from './lib/flags.ts'
import { startLoad } from './lib/load.ts'
import { shown } from './lib/report.ts'
import { imbalance } from './lib/statistics.ts'
import { checkTargets } from './lib/targets.ts'

const flags = parseFlags('scale-model', {
  share: [0.12, 'the fraction of a core that each node gets'],
  seconds: [20, 'measured duration for each size'],
  nodes: [[3, 6, 12], 'cluster sizes, ascending from 3'],
})
if (flags.nodes.some((size, at) => size <= (flags.nodes[at - 1] ?? 2))) {
  refuse('--nodes must be ascending, and at least 3')
}
/** Warm-up time for three unthrottled nodes. More nodes share the CPUs and need longer. */
const WARM_SECONDS = 15
const SHARDS = 48
/** Requests in flight per node; enough to saturate it. */
const IN_FLIGHT_PER_NODE = 128
const KEYS = 10_000
/** The CPU quota period. It is short, so that a throttled node never pauses for long. */
const PERIOD_MICROS = 10_000
const MOVED_WITHIN_MS = 900_000
const SPREAD_MAX = 1.2

/** A cgroup that limits its processes to a share of one CPU. */
class CpuShare {
  private readonly path: string

  constructor(name: string) {
    const isFirstVersion = existsSync('/sys/fs/cgroup/cpu')
    this.path = join(isFirstVersion ? '/sys/fs/cgroup/cpu' : '/sys/fs/cgroup', name)
    mkdirSync(this.path)
    const quota = Math.round(flags.share * PERIOD_MICROS)
    if (isFirstVersion) {
      writeFileSync(join(this.path, 'cpu.cfs_period_us'), `${PERIOD_MICROS}`)
      writeFileSync(join(this.path, 'cpu.cfs_quota_us'), `${quota}`)
    } else writeFileSync(join(this.path, 'cpu.max'), `${quota} ${PERIOD_MICROS}`)
  }

  add(pid: number): void {
    writeFileSync(join(this.path, 'cgroup.procs'), `${pid}`)
  }

  /** Removes the limit. */
  lift(): void {
    const path = join(this.path, '..', 'cgroup.procs')
    const held = readFileSync(join(this.path, 'cgroup.procs'), 'utf8').split('\n')
    for (const pid of held.filter((line) => line !== '')) writeFileSync(path, pid)
  }

  remove(): void {
    rmdirSync(this.path)
  }
}

const shares = new Map<ClusterNode, CpuShare>()

function throttle(node: ClusterNode): void {
  const share = shares.get(node) ?? new CpuShare(`ringkv-${process.pid}-${node.id}`)
  share.add(node.process!.pid)
  shares.set(node, share)
}

/** Measures responses per second with every node saturated. Half of the requests are puts. */
async function capacity(
  operation: (index: number) => Promise<unknown>,
  nodes: number,
  seconds: number,
): Promise<number> {
  const load = startLoad(operation, { inFlight: IN_FLIGHT_PER_NODE * nodes })
  await pause(5_000)
  load.take()
  await pause(seconds * 1000)
  const { rate } = load.take()
  load.stop()
  await load.finished()
  return rate
}

async function isBalanced(cluster: Cluster): Promise<boolean> {
  const nodes = await cluster.nodes[0]!.admin.list('nodes')
  return (
    imbalance(nodes.map(({ replicas }) => replicas ?? 0)) <= SPREAD_MAX &&
    imbalance(nodes.map(({ leaders }) => leaders ?? 0)) <= SPREAD_MAX
  )
}

const cluster = await Cluster.start({ shards: SHARDS })
const perNode: number[] = []
try {
  for (const size of flags.nodes) {
    while (cluster.nodes.length < size) await cluster.join()
    await eventually(
      'replicas and leaders are balanced',
      () => isBalanced(cluster),
      MOVED_WITHIN_MS,
    )
    const kv = await cluster.connect({ timeoutMs: 20_000 })
    const operation = await putsAndGets(kv, KEYS)
    await capacity(operation, size, WARM_SECONDS * (size / 3))
    for (const node of cluster.nodes) throttle(node)
    const rate = await capacity(operation, size, flags.seconds)
    for (const share of shares.values()) share.lift()
    await kv.close()
    perNode.push(rate / size)
    console.log(`${size} nodes: ${shown(rate)} requests/s, ${shown(rate / size)} per node`)
  }
} finally {
  await cluster.destroy()
  for (const share of shares.values()) share.remove()
}
checkTargets({
  requirements: [
    ['rate per node, largest / smallest cluster', perNode.at(-1)! / perNode[0]!, '≥', 0.9],
  ],
})
