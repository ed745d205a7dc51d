/**
 * Measures put latency during cluster operations. Four real nodes hold some data, and a client
 * sends puts at a constant rate, timing each from its scheduled start. Meanwhile a shard splits,
 * leaders move, a replica is copied, and a node restarts. For each phase it prints latency
 * percentiles and the number of event-loop stalls above 50 ms.
 */
import { setTimeout as pause } from 'node:timers/promises'
import { SeededRandom } from '../src/base/random.ts'
import { eventually } from '../test/e2e/harness/eventually.ts'
import { kvctl, startCluster } from './lib/cluster.ts'
import { lagHistogramAt, since, ticksLaterThan, type LagHistogram } from './lib/event-loop-lag.ts'
import { parseFlags } from './lib/flags.ts'
import { runLoad } from './lib/load.ts'
import { shown } from './lib/report.ts'
import { percentileMs } from './lib/statistics.ts'

const { seconds, ...flags } = parseFlags('trouble', {
  rate: [0, 'puts per second; 0 for half of the peak'],
  seconds: [15, 'least duration of each phase'],
})
const KEYS = 100_000
const VALUE = Buffer.alloc(256, 'v')

const random = new SeededRandom(1)
const cluster = await startCluster({ nodes: 4 })
const kv = await cluster.connect()
const putAny = () => kv.put(`key-${random.integer(0, KEYS - 1)}`, VALUE)
let { rate } = flags

/** Sends puts at the constant rate until `trouble` completes, and for at least `seconds`. */
async function observe(title: string, trouble?: () => Promise<unknown>): Promise<void> {
  const lateBefore = await lateness()
  const phase = Promise.all([trouble?.(), pause(seconds * 1000)])
  const { latencies, errors } = await runLoad(putAny, { rate }, phase)
  const times = [50, 99, 99.9, 100].map((at) => `p${at} ${shown(percentileMs(latencies, at))}`)
  const lags = [...(await lateness())].map(([id, now]) => since(lateBefore.get(id), now))
  const counts = `${ticksLaterThan(50, lags)} stalls; ${errors.length} failed`
  console.log(`${title.padEnd(24)} ${times.join('  ')} ms; ${counts}`)
}

/** The event-loop lag of the running nodes, by node id. */
async function lateness(): Promise<ReadonlyMap<number, LagHistogram>> {
  const all = new Map<number, LagHistogram>()
  for (const { id, running } of cluster.nodes) {
    if (running) all.set(id, await lagHistogramAt(cluster.metricsPorts[id - 1]!))
  }
  return all
}

async function shards() {
  const all = await cluster.nodes[0]!.admin.list('shards')
  return all.map(({ shard = 0, leader = 0, replicas }) => {
    return { shard: String(shard), leader, holders: (replicas ?? []).map(({ node = 0 }) => node) }
  })
}

try {
  await kvctl(cluster, 'config set balance=0')
  const peakRate = async () => (await runLoad(putAny, { inFlight: 256 }, seconds)).rate
  // The first run warms up the nodes.
  await peakRate()
  const peak = await peakRate()
  rate ||= peak / 2
  console.log(`peak ${shown(peak)}/s, offered ${shown(rate)}/s`)
  await observe('baseline')
  await observe('a shard splits', () => kvctl(cluster, 'shard split 1'))
  await observe('leaders move', async () => {
    for (const { shard, leader, holders } of await shards()) {
      const next = holders.find((node) => node !== leader)!
      await kvctl(cluster, `shard transfer-leader ${shard} --to ${next}`)
    }
  })
  await observe('a replica is copied', async () => {
    const { shard, holders } = (await shards())[1]!
    const free = cluster.nodes.find(({ id }) => !holders.includes(id))!
    await kvctl(cluster, `shard move ${shard} --from ${holders[0]!} --to ${free.id} --wait`)
  })
  await observe('a node stops', () => cluster.node(2).stop())
  await observe('the node restarts', () => {
    cluster.node(2).start()
    return eventually('the node serves metrics', lateness, 60_000, 1000)
  })
} finally {
  await cluster.destroy()
}
