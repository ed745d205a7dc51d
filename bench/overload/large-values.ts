/**
 * Checks that no valid request on large stored values exceeds a node's memory or stops its event
 * loop. It crosses every operation, condition and other request with the size and state of the
 * values and with the ways to send it (large-values/cases.ts), on three real nodes, while another
 * client writes small keys. By default it runs a sample of the crossings.
 *
 * The nodes have the default settings, except that they split no shard by themselves.
 */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { rewriteBytesOf } from '../../src/config/memory.ts'
import { eventually } from '../../test/e2e/harness/eventually.ts'
import { kvdProgram } from '../../test/e2e/harness/program.ts'
import { NO_TIMEOUT, type ClusterNode } from '../../test/e2e/harness/real-cluster.ts'
import { CaseRunner, type Outcome } from './large-values/case-runner.ts'
import { CASES, isAcrossShards, isRecovery, type Case } from './large-values/cases.ts'
import { longestTurnMs, writeProbedProgram } from './large-values/stall-probe.ts'
import { defineCollection } from './large-values/stored-set.ts'
import { electionsOf, kvctl, pidsOf, startCluster } from '../lib/cluster.ts'
import { parseFlags, refuse } from '../lib/flags.ts'
import { startLoad } from '../lib/load.ts'
import { cpuSeconds, peakMib, resetPeak } from '../lib/process-usage.ts'
import { sum } from '../lib/statistics.ts'
import { checkTargets, type Target } from '../lib/targets.ts'

const flags = parseFlags('large-values', {
  only: ['', 'a regular expression for the names of the cases to run'],
  all: [false, 'choose from all crossings instead of the sample'],
  list: [false, 'print the names of the chosen cases, and run none'],
  values: [256, 'values of 1 MB in each state'],
  callers: [200, 'callers that each send one request'],
  memory: [512, 'the memory setting of each node, in MiB'],
  program: ['', 'the kvd.js to measure instead of the current build'],
})
const MEMORY_RATIO_MAX = 1.15
const TURN_MS_MAX = 250
const TURN_MS_AIM = 50
const SMALL_PUTS_PER_SECOND = 20
const RECOVERY_MS_MAX = 300_000
const POLL_MS = 50

const chosen = CASES.filter(
  ({ name, isSampled }) => (flags.all || isSampled) && new RegExp(flags.only).test(name),
)
if (chosen.length === 0) refuse('no case has such a name; see --list and --all')
if (flags.list) {
  console.log(chosen.map(({ name }) => name).join('\n'))
  process.exit()
}

const directory = mkdtempSync(join(tmpdir(), 'ringkv-probe-'))
process.on('exit', () => rmSync(directory, { recursive: true, force: true }))
const program = join(directory, 'kvd.mjs')
writeProbedProgram(program, flags.program === '' ? kvdProgram() : resolve(flags.program))
const cluster = await startCluster({
  shards: 'default',
  flags: ['--memory', `${flags.memory}MiB`],
  program,
})

interface Result extends Outcome {
  readonly name: string
  readonly peakMib: number
  readonly turnMs: number
  readonly elections: number
  readonly failedPuts: number
}

const results: Result[] = []

const portsOf = (nodes: readonly ClusterNode[]) => ({
  metricsPorts: nodes.map(({ id }) => cluster.metricsPorts[id - 1]!),
})

/** Waits until every replica has applied what any has applied now. */
async function caughtUp(): Promise<void> {
  const indexesAt = async ({ admin }: ClusterNode): Promise<number[]> =>
    (await admin.list('shards')).map(({ appliedIndex }) => appliedIndex ?? 0)
  const indexes = () => Promise.all(cluster.nodes.map(indexesAt))
  const wanted = await eventually('every node lists its shards', indexes, RECOVERY_MS_MAX)
  const hasAll = (own: number[]): boolean =>
    wanted.every((each) => each.every((index, at) => own[at]! >= index))
  const isDone = async (): Promise<boolean> => (await indexes()).every(hasAll)
  await eventually('every replica has caught up', isDone, RECOVERY_MS_MAX, POLL_MS)
}

/** A node that leads no group, so that killing it causes no election. */
async function idleFollower(): Promise<ClusterNode> {
  const { admin } = cluster.node(1)
  const { placementLeader } = await admin.call('Status')
  const nodes = await admin.list('nodes')
  return cluster.node(nodes.find(({ id, leaders }) => !leaders && id !== placementLeader)!.id!)
}

/** Memory and turns count from the end of the previous measurement, so that none is missed. */
async function measure(
  name: string,
  work: () => Promise<Outcome>,
  killed?: ClusterNode,
): Promise<void> {
  const stable = cluster.nodes.filter((node) => node !== killed)
  const electionsBefore = await electionsOf(portsOf(stable))
  const cpuBefore = new Map([process.pid, ...pidsOf(cluster)].map((pid) => [pid, cpuSeconds(pid)]))
  const puts = startLoad((index) => other.put(`other:${index}`, 'small'), {
    rate: SMALL_PUTS_PER_SECOND,
  })
  const outcome = await work()
  await caughtUp()
  puts.stop()
  const { errors } = await puts.finished()
  const result: Result = {
    name,
    ...outcome,
    peakMib: Math.round(Math.max(...pidsOf(cluster).map(peakMib))),
    turnMs: Math.max(...cluster.nodes.map((node) => longestTurnMs(node.process!.stdout))),
    elections: (await electionsOf(portsOf(killed ? cluster.nodes : stable))) - electionsBefore,
    failedPuts: errors.length,
  }
  results.push(result)
  pidsOf(cluster).forEach(resetPeak)
  for (const node of cluster.nodes) node.process!.stdout = ''
  const cpu = [process.pid, ...pidsOf(cluster)].map(
    (pid) => cpuSeconds(pid) - (cpuBefore.get(pid) ?? 0),
  )
  const seconds = sum(cpu).toFixed(1)
  const { count, turnMs, elections, failedPuts } = result
  printRow([count, seconds, result.peakMib, turnMs, elections, failedPuts], name)
  for (const error of [outcome.errors[0], errors[0]]) if (error) console.log(`  ${error.message}`)
}

function printRow(figures: readonly (number | string)[], name: string): void {
  console.log(`${figures.map((figure) => String(figure).padStart(12)).join('')}  ${name}`)
}

async function runCase(testCase: Case): Promise<void> {
  const { name, shape, size, state } = testCase
  if (isAcrossShards(shape)) await splitOnce()
  if (!runner.isPrepared(testCase)) {
    await measure(`(storing values: ${size}, ${state})`, () => runner.prepare(testCase))
  }
  const follower = isRecovery(shape) ? await idleFollower() : undefined
  const work = async (): Promise<Outcome> => {
    if (shape === 'catch-up') await follower!.kill()
    const outcome = await runner.run(testCase)
    if (shape === 'restart') await follower!.kill()
    if (follower !== undefined) await cluster.revive()
    return outcome
  }
  await measure(name, work, follower)
}

/** Makes four shards of the first one. */
async function splitOnce(): Promise<void> {
  for (
    let shards = await cluster.shardIds();
    shards.length < 4;
    shards = await cluster.shardIds()
  ) {
    for (const shard of shards) await kvctl(cluster, `shard split ${shard}`)
    await cluster.waitUntilHealthy()
  }
}

const kv = await cluster.connect(NO_TIMEOUT)
const other = await cluster.connect()
const runner = new CaseRunner(kv, {
  sets: {
    '1 MB': { valueBytes: 1_000_000, values: flags.values },
    '50 kB': { valueBytes: 50_000, values: 1024 },
  },
  callers: flags.callers,
  operations: 1024,
  transactionBytes: 8 << 20,
  rewriteBytes: rewriteBytesOf(flags.memory * 2 ** 20),
})

try {
  await kvctl(cluster, 'config set balance=0 splitMinBytes=16GiB')
  await defineCollection(kv)
  printRow(['operations', 'CPU s', 'peak MiB', 'turn ms', 'elections', 'failed puts'], 'case')
  for (const testCase of chosen) await runCase(testCase)
  /** The worst result of all cases. */
  const worst = (title: string, of: (result: Result) => number, bound: number): Target => {
    const result = results.reduce((a, b) => (of(b) > of(a) ? b : a))
    return [of(result) > 0 ? `${title} (${result.name})` : title, of(result), '≤', bound]
  }
  checkTargets({
    requirements: [
      worst('peak MiB', (each) => each.peakMib, Math.floor(MEMORY_RATIO_MAX * flags.memory)),
      worst('CPU ms of one turn', ({ turnMs }) => turnMs, TURN_MS_MAX),
      worst('elections', ({ elections }) => elections, 0),
      worst('failed small puts', ({ failedPuts }) => failedPuts, 0),
      worst('failed calls', ({ errors }) => errors.length, 0),
    ],
    aims: [worst('CPU ms of one turn', ({ turnMs }) => turnMs, TURN_MS_AIM)],
  })
} finally {
  await cluster.destroy()
}
