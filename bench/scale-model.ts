/**
 * Checks that throughput scales with the number of nodes. On one machine, unconstrained nodes would
 * only compete for CPU, so each node is limited to the same small CPU share with cgroups and then
 * saturated. Throughput per node should be equal for 3, 6 and 12 nodes. Nodes are warmed up first,
 * because a new process runs unoptimized code, which is not typical of a large cluster.
 *
 *   npm run bench:scale-model -- --share 0.12 --seconds 20
 *
 * Requires root and the `cpu` controller of cgroups v1 or v2. Exits with 1 if throughput per node
 * is more than 10% lower with 12 nodes than with 3.
 */
import { existsSync, mkdirSync, readFileSync, rmdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as pause } from 'node:timers/promises'
import { parseArgs } from 'node:util'
import type { RingKvClient } from '../src/client/index.ts'
import { eventually } from '../test/e2e/harness/eventually.ts'
import { Cluster, type ClusterNode } from '../test/e2e/harness/real-cluster.ts'

const { values } = parseArgs({
  options: {
    share: { type: 'string', default: '0.12' },
    seconds: { type: 'string', default: '20' },
  },
})
const SHARE = Number(values.share)
const SECONDS = Number(values.seconds)
const SIZES = [3, 6, 12]
/** Warm-up time for three unthrottled nodes. More nodes share the CPUs and need longer. */
const WARM_SECONDS = 15
const SHARDS = 48
/** Requests in flight per node; enough to saturate it. */
const IN_FLIGHT_PER_NODE = 128
const KEYS = 10_000
const VALUE = 'x'.repeat(256)
/** The CPU quota period. It is short, so that a throttled node never pauses for long. */
const PERIOD_MICROS = 10_000
const MOVED_WITHIN_MS = 900_000
const SPREAD_MAX = 1.2
const LOSS_MAX = 0.1

/** A cgroup that limits its processes to a share of one CPU. */
class CpuShare {
  private readonly path: string

  constructor(name: string) {
    const isFirstVersion = existsSync('/sys/fs/cgroup/cpu')
    this.path = join(isFirstVersion ? '/sys/fs/cgroup/cpu' : '/sys/fs/cgroup', name)
    mkdirSync(this.path)
    const quota = Math.round(SHARE * PERIOD_MICROS)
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
async function capacity(kv: RingKvClient, nodes: number, seconds: number): Promise<number> {
  let responses = 0
  let isOver = false
  let sent = 0
  const worker = async (): Promise<void> => {
    while (!isOver) {
      const key = `key${(sent * 7919) % KEYS}`
      await (sent++ % 2 === 0 ? kv.put(key, VALUE) : kv.get(key))
      responses++
    }
  }
  const workers = Array.from({ length: IN_FLIGHT_PER_NODE * nodes }, worker)
  await pause(5_000)
  responses = 0
  await pause(seconds * 1000)
  const rate = responses / seconds
  isOver = true
  await Promise.all(workers)
  return rate
}

async function isBalanced(cluster: Cluster): Promise<boolean> {
  const nodes = await cluster.nodes[0]!.admin.listNodes()
  const most = (counts: number[]): number =>
    Math.max(...counts) / (counts.reduce((sum, count) => sum + count, 0) / counts.length)
  return (
    most(nodes.map(({ replicas }) => replicas ?? 0)) <= SPREAD_MAX &&
    most(nodes.map(({ leaders }) => leaders ?? 0)) <= SPREAD_MAX
  )
}

const cluster = await Cluster.start({ shards: SHARDS })
const perNode: number[] = []
try {
  console.log(`each node has ${SHARE * 100} % of a CPU\n`)
  console.log('| nodes | responses/s | per node |')
  console.log('| --: | --: | --: |')
  for (const size of SIZES) {
    while (cluster.nodes.length < size) await cluster.join()
    await eventually(
      'replicas and leaders are balanced',
      () => isBalanced(cluster),
      MOVED_WITHIN_MS,
    )
    const kv = await cluster.connect({ timeoutMs: 20_000 })
    await capacity(kv, size, WARM_SECONDS * (size / SIZES[0]!))
    for (const node of cluster.nodes) throttle(node)
    const rate = await capacity(kv, size, SECONDS)
    for (const share of shares.values()) share.lift()
    await kv.close()
    perNode.push(rate / size)
    console.log(`| ${size} | ${rate.toFixed(0)} | ${(rate / size).toFixed(0)} |`)
  }
} finally {
  await cluster.destroy()
  for (const share of shares.values()) share.remove()
}
const lost = 1 - perNode.at(-1)! / perNode[0]!
console.log(
  `\nthroughput per node with ${SIZES.at(-1)!} nodes is ${((1 - lost) * 100).toFixed(0)}% of that with ${SIZES[0]!}`,
)
if (lost > LOSS_MAX) process.exitCode = 1
