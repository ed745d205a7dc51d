/**
 * Takes one large shard through its life on four real nodes, under a constant load of writes: it is
 * moved, repaired after the loss of a node, checked, backed up and split. For each phase it prints
 * the CPU time and peak resident memory of the nodes, and the latency of the writes. Run it at two
 * sizes to see whether memory grows with the shard.
 *
 * Exits with 1 if a write fails, if a transfer has to start over, if the replicas differ, or if a
 * moved replica does not free its disk space.
 */
import { randomBytes } from 'node:crypto'
import { readdirSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as pause } from 'node:timers/promises'
import { Child } from '../../test/e2e/harness/child.ts'
import { eventually } from '../../test/e2e/harness/eventually.ts'
import { kvctlProgram } from '../../test/e2e/harness/program.ts'
import type { ClusterNode } from '../../test/e2e/harness/real-cluster.ts'
import { pidsOf, startCluster } from '../lib/cluster.ts'
import { parseFlags } from '../lib/flags.ts'
import { startLoad } from '../lib/load.ts'
import { cpuSeconds, residentMib } from '../lib/process-usage.ts'
import { shown, table } from '../lib/report.ts'
import { percentileMs, sum } from '../lib/statistics.ts'
import { checkTargets } from '../lib/targets.ts'

const flags = parseFlags('large-shard', {
  mib: [2048, 'size of the shard, in MiB'],
  valueBytes: [262_144, 'size of the values that fill it'],
  rate: [50, 'puts per second during the phases'],
  putBytes: [4096, 'size of those puts'],
  steady: [
    10,
    'seconds of writes before the move, to give a small shard as long a run as a large one',
  ],
  nodeFlags: ['', 'further flags for the nodes, such as "--log-max 128MiB"'],
})
const MIB = 2 ** 20
const PHASE_MS_MAX = 4 * 3_600_000
const POLL_MS = 1000
const SAMPLE_MS = 100
/** Bytes in flight while the shard is filled, and the most requests for them. */
const FILL = { bytes: 2 * MIB, requests: 256 }
const WRITTEN_KEYS = 10_000

const cluster = await startCluster({
  nodes: 4,
  shards: 1,
  flags: ['--node-down-after', '30s', ...flags.nodeFlags.split(' ').filter(Boolean)],
})
const rows: (string | number)[][] = []
const failures: Error[] = []
let command: Child | undefined

/** Unlike the harness, this waits for as long as the command takes. */
async function kvctl(line: string): Promise<string> {
  const environment = { RINGKV_ENDPOINTS: cluster.endpoints.join(',') }
  const child = new Child(kvctlProgram(), line.split(' '), { cwd: cluster.directory, environment })
  command = child
  const { code } = await child.exited
  if (code !== 0) throw new Error(`kvctl ${line}: ${child.stdout}${child.stderr}`)
  return child.stdout
}

function largestMib(pids: readonly number[]): number {
  try {
    return Math.max(0, ...pids.map(residentMib).filter(Number.isFinite))
  } catch {
    // A process has just exited.
    return 0
  }
}

function engineMib({ data }: ClusterNode): number {
  const directory = join(data, 'kv')
  const sizeOf = (name: string): number =>
    statSync(join(directory, name), { throwIfNoEntry: false })?.size ?? 0
  return sum(readdirSync(directory).map(sizeOf)) / MIB
}

async function holders(): Promise<{ voters: number[]; leader: number }> {
  const [shard] = await cluster.nodes.find(({ running }) => running)!.admin.list('shards')
  const voters = shard!.replicas!.filter(({ learner }) => learner !== true)
  return { voters: voters.map(({ node }) => node!), leader: shard!.leader ?? 0 }
}

async function follower(): Promise<ClusterNode> {
  const { voters, leader } = await holders()
  return cluster.node(voters.find((node) => node !== leader)!)
}

function logLines(message: string): number {
  return sum(cluster.nodes.map((node) => node.log().split(message).length - 1))
}

try {
  const kv = await cluster.connect({ timeoutMs: 60_000 })
  const [filler, value] = [randomBytes(flags.valueBytes), randomBytes(flags.putBytes)]
  const phase = async (title: string, work: () => Promise<unknown>): Promise<void> => {
    const startMs = performance.now()
    const cpuBefore = new Map(pidsOf(cluster).map((pid) => [pid, cpuSeconds(pid)]))
    let [nodeMib, commandMib] = [0, 0]
    const sampler = setInterval(() => {
      nodeMib = Math.max(nodeMib, largestMib(pidsOf(cluster)))
      if (command?.running === true) commandMib = Math.max(commandMib, largestMib([command.pid]))
    }, SAMPLE_MS)
    const load = startLoad((index) => kv.put(`put-${index % WRITTEN_KEYS}`, value), flags)
    try {
      await work()
    } finally {
      load.stop()
      clearInterval(sampler)
    }
    const seconds = (performance.now() - startMs) / 1000
    const cpu = sum(pidsOf(cluster).map((pid) => cpuSeconds(pid) - cpuBefore.get(pid)!))
    const { latencies, errors } = await load.finished()
    failures.push(...errors)
    const memory = [nodeMib, commandMib].map(Math.round)
    rows.push([title, seconds, cpu, ...memory, percentileMs(latencies, 99), errors.length])
    console.log(`${title}: ${shown(seconds)} s, ${memory[0]!} MiB`)
  }

  await kvctl('config set balance=0 splitMinBytes=16GiB')
  await phase('fill', () => {
    const inFlight = Math.min(FILL.requests, Math.ceil(FILL.bytes / filler.length))
    const count = Math.ceil((flags.mib * MIB) / filler.length)
    return startLoad((index) => kv.put(`fill-${index}`, filler), { inFlight, count }).finished()
  })
  await phase('steady', () => pause(flags.steady * 1000))

  const { voters } = await holders()
  const [source, target] = [await follower(), cluster.nodes.find(({ id }) => !voters.includes(id))!]
  await phase('move', () => kvctl(`shard move 1 --from ${source.id} --to ${target.id} --wait`))
  await phase('free the old replica', () => {
    const isFreed = (): boolean => engineMib(source) < flags.mib / 2
    return eventually('the disk space is free', () => Promise.resolve(isFreed()), 300_000, POLL_MS)
  })
  await phase('repair', async () => {
    await (await follower()).kill()
    const isWhole = async (): Promise<boolean> =>
      (await holders()).voters.filter((id) => cluster.node(id).running).length === 3
    await eventually('the shard has three live voters', isWhole, PHASE_MS_MAX, POLL_MS)
    await pause(5000)
  })
  await phase('check, with a leader change', async () => {
    const checked = kvctl('shard check 1')
    const handedOver = pause(10_000).then(async () => {
      await kvctl(`shard transfer-leader 1 --to ${(await follower()).id}`)
    })
    await Promise.all([checked, handedOver])
  })
  await phase('back up', () => kvctl('backup create backups'))
  await phase('split', () => kvctl('shard split 1').then(() => pause(10_000)))

  const titles = ['phase', 'seconds', 'node CPU s', 'node MiB', 'kvctl MiB', 'put p99 ms', 'failed']
  console.log(`\n${table(titles, rows)}`)
  console.log(`\nwrites were slowed ${logLines('writes are slowed until')} times`)
  for (const text of new Set(failures.map(String))) console.log(text)
  checkTargets({
    requirements: [
      ['failed writes', failures.length, '≤', 0],
      ['failed transfers', logLines('failed to receive a snapshot'), '≤', 0],
    ],
  })
} catch (error) {
  cluster.showLogs()
  throw error
} finally {
  await cluster.destroy()
}
