/**
 * Measures the outage that clients see when a node fails. Real nodes receive a put every 10 ms,
 * spread over all shards, through each surviving gateway and through an SDK client connected to all
 * nodes. In each round, the node that leads the most shards is killed (SIGKILL), paused (SIGSTOP)
 * or isolated (its link is taken down), and then restored. An outage is the longest wait of one
 * client in one round.
 *
 * That node also coordinates transfers across shards. At the fault, another client puts to their
 * accounts through a surviving node, and so waits for the locks that the transfers have left.
 *
 * Isolation requires root and `ip` (network namespaces), and is skipped with a notice otherwise.
 * Exits with 1 if an outage exceeds its limit: p50 0.9 s, p99 1.5 s and max 3 s.
 */
import { resolve } from 'node:path'
import { setTimeout as pause } from 'node:timers/promises'
import type { Histogram } from 'hdr-histogram-js'
import { newHistogram, recordMicros } from '../../src/cli/kvbench/histogram.ts'
import { keysIn } from '../../test/e2e/harness/keys.ts'
import { namespacesAllowed } from '../../test/e2e/harness/namespaces.ts'
import { GatewayPuts } from '../../test/e2e/harness/probes.ts'
import type { Cluster } from '../../test/e2e/harness/real-cluster.ts'
import { inTurns } from '../comparison/compare/measure.ts'
import { startCluster } from '../lib/cluster.ts'
import { parseFlags } from '../lib/flags.ts'
import { startLoad } from '../lib/load.ts'
import { shown, table } from '../lib/report.ts'
import { percentileMs } from '../lib/statistics.ts'
import { checkTargets, type Target } from '../lib/targets.ts'
import { Pages } from '../publish/pages.ts'
import { conditions, shardsText } from '../publish/settings.ts'

const { rounds, nodes, shards, against, publish } = parseFlags('failover', {
  rounds: [10, 'rounds of each fault'],
  nodes: [3, 'nodes of the cluster'],
  shards: [2, 'shards of the cluster; 0 = the default, and with one there are no transfers'],
  against: ['', 'another built checkout, whose cluster takes turns with this one'],
  publish: [false, 'write the table into docs/performance.md'],
})
const WARM_UP_MS = 2_000
/** While all nodes are cold, a slow machine falls behind this load even without a fault. */
const FIRST_WARM_UP_MS = 15_000
const FAULT_MS = 4_000
/** Transfers in flight. Each has two accounts of its own. */
const TRANSFERS = 8
/** The least time between two transfers of an account. An overloaded node fails over later. */
const TRANSFER_MS = 20
/** Election timeouts are random, so the medians of a few rounds differ by up to this factor. */
const NOISE = 1.25

const FAULTS = ['kill', 'pause', 'isolate'] as const
const namespaces = namespacesAllowed()
if (!namespaces) console.log('network namespaces are unavailable: skipping isolation')
const faults = FAULTS.filter((fault) => fault !== 'isolate' || namespaces)

interface Subject {
  readonly name: string
  readonly cluster: Cluster
  /** A key of each shard. */
  readonly keys: string[]
  /** The keys of `TRANSFERS` accounts in each of two shards; empty with one shard. */
  readonly accounts: string[][]
  readonly outages: ReadonlyMap<(typeof FAULTS)[number], Histogram>
}

/** Runs transfers through a node until the function that it returns is called. */
function startTransfers(address: string, [from = [], to = []]: readonly string[][]): () => void {
  const gateway = new GatewayPuts(address)
  let isOver = false
  const run = async (lane: number): Promise<void> => {
    while (!isOver)
      await Promise.all([gateway.transfer(from[lane]!, to[lane]!), pause(TRANSFER_MS)])
  }
  for (const lane of from.keys())
    run(lane).catch((error: unknown) => isOver || console.log(String(error)))
  return () => {
    isOver = true
    // Closing at once would cancel the transfers before the fault.
    setTimeout(() => gateway.close(), FAULT_MS)
  }
}

/**
 * Returns the outage in milliseconds, as seen by the SDK, through each surviving gateway, and at
 * the accounts.
 */
async function outagesOf(
  { cluster, keys, accounts }: Subject,
  fault: (typeof FAULTS)[number],
  warmUpMs: number,
): Promise<number[]> {
  const infos = await cluster.node(1).admin.list('nodes')
  const victim = cluster.node(infos.toSorted((a, b) => b.leaders! - a.leaders!)[0]!.id!)
  const others = cluster.nodes.filter((node) => node !== victim)
  const gateways = others.map(({ listen }) => new GatewayPuts(listen))
  const kv = await cluster.connect({ timeoutMs: 10_000 })
  const loads = [(key: string) => kv.put(key, 'probe'), ...gateways.map(({ put }) => put)].map(
    (put) => startLoad((index) => put(keys[index % keys.length]!), { rate: 100 }),
  )
  const stopTransfers = startTransfers(victim.listen, accounts)
  await pause(warmUpMs)
  for (const load of loads) load.take()
  const failing = victim[fault]()
  stopTransfers()
  await failing
  const locked = accounts.flat()
  const reset = (index: number) => gateways[0]!.reset(locked[index]!)
  if (locked.length > 0)
    loads.push(startLoad(reset, { inFlight: locked.length, count: locked.length }))
  await pause(FAULT_MS)
  for (const load of loads) load.stop()
  const samples = await Promise.all(loads.map((load) => load.finished()))
  for (const text of new Set(samples.flatMap(({ errors }) => errors.map(String)))) console.log(text)
  await kv.close()
  for (const gateway of gateways) gateway.close()
  await cluster.revive()
  return samples.map(({ latencies }) => percentileMs(latencies, 100))
}

const subjects: Subject[] = []

async function start(name: string, more: { readonly program?: string } = {}): Promise<void> {
  const cluster = await startCluster({ nodes, shards: shards || 'default', namespaces, ...more })
  const keys: string[] = []
  const outages = new Map(faults.map((fault) => [fault, newHistogram()]))
  const accounts: string[][] = []
  subjects.push({ name, cluster, keys, accounts, outages })
  const ids = await cluster.shardIds()
  for (const shard of ids.length > 1 ? ids.slice(0, 2) : [])
    accounts.push(await keysIn(cluster, shard, 'account', TRANSFERS))
  for (const shard of ids) keys.push(...(await keysIn(cluster, shard, 'p', 1)))
}

try {
  await start('RingKV')
  if (against !== '') await start('other build', { program: resolve(against, 'dist/cli/kvd.js') })
  for (let round = 1; round <= rounds; round++) {
    for (const fault of faults) {
      const warmUpMs = round === 1 && fault === faults[0] ? FIRST_WARM_UP_MS : WARM_UP_MS
      for (const subject of inTurns(subjects, round)) {
        const times = await outagesOf(subject, fault, warmUpMs)
        for (const ms of times) recordMicros(subject.outages.get(fault)!, ms * 1000)
        const title = `round ${round}, ${fault}, ${subject.name}`
        console.log(`${title}: SDK, gateways and accounts ${times.map(shown).join('; ')} ms`)
      }
    }
  }
} finally {
  for (const { cluster } of subjects) await cluster.destroy()
}
const [{ outages, keys }, other] = subjects as [Subject, Subject?]
if (publish) {
  const rows = [...outages].map(([fault, all]) => [
    fault,
    percentileMs(all, 50),
    percentileMs(all, 100),
  ])
  await new Pages('.', '.').write(
    'failover',
    conditions(
      `${nodes} nodes`,
      shardsText(keys.length),
      `${nodes} clients with 100 puts a second each`,
      ...(keys.length > 1 ? [`up to ${(TRANSFERS * 1000) / TRANSFER_MS} transfers a second`] : []),
      `${rounds} rounds`,
    ),
    table(['fault', 'median outage, ms', 'longest, ms'], rows),
  )
}
checkTargets({
  requirements: [...outages].flatMap(([fault, all]): Target[] => {
    const [middle, theirs] = [percentileMs(all, 50), other?.outages.get(fault)]
    const relative = (base: Histogram): Target => {
      return [`${fault}: median / the other build's`, middle / percentileMs(base, 50), '≤', NOISE]
    }
    return [
      [`${fault}: median outage, ms`, middle, '≤', 900],
      [`${fault}: p99`, percentileMs(all, 99), '≤', 1500],
      [`${fault}: longest`, percentileMs(all, 100), '≤', 3000],
      ...(theirs === undefined ? [] : [relative(theirs)]),
    ]
  }),
})
