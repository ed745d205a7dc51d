/**
 * Measures put latency during cluster operations. Four real nodes hold some data, and a client
 * sends puts at a constant rate, timing each from its scheduled start. Meanwhile a shard splits,
 * leaders move, a replica is copied, and a node restarts. For each phase it prints latency
 * percentiles and the number of event-loop stalls above 50 ms.
 *
 *   npm run bench:trouble -- --seconds 15 [--rate 4000]     the default rate is half of the peak
 */
import { setTimeout as pause } from 'node:timers/promises'
import { parseArgs } from 'node:util'
import type { Histogram } from 'hdr-histogram-js'
import { SeededRandom } from '../src/base/random.ts'
import { newHistogram, recordMicros } from '../src/cli/kvbench/histogram.ts'
import { defaultInitialShards } from '../src/config/initial-shards.ts'
import { Cluster } from '../test/e2e/harness/real-cluster.ts'
import { lagHistogramAt, since, ticksLaterThan, type LagHistogram } from './event-loop-lag.ts'

const { values } = parseArgs({
  options: {
    rate: { type: 'string' },
    seconds: { type: 'string', default: '15' },
  },
})
const FOR_MS = Number(values.seconds) * 1_000
const WARM_UP_MS = 15_000
const TICK_MS = 2
const KEYS = 100_000
const VALUE = Buffer.alloc(256, 'v')
const NODES = 4

const random = new SeededRandom(1)
const cluster = await Cluster.start({
  nodes: NODES,
  shards: defaultInitialShards(NODES),
  metrics: true,
})
const kv = await cluster.connect()
const putAny = () => kv.put(`key-${random.integer(0, KEYS - 1)}`, VALUE)
let perMs = 0

/** Sends puts at the constant rate until the operation completes, and for at least `forMs`. */
async function observe(
  title: string,
  forMs: number,
  trouble: () => Promise<unknown> = () => Promise.resolve(),
): Promise<void> {
  const histogram = newHistogram()
  let [sent, open, failed] = [0, 0, 0]
  const put = (dueMs: number): void => {
    open++
    const done = (): void => {
      open--
      recordMicros(histogram, (performance.now() - dueMs) * 1000)
    }
    putAny().then(done, () => {
      failed++
      done()
    })
  }
  const lateBefore = await lateness()
  const beganMs = performance.now()
  const state = { isOver: false }
  const ended = trouble().finally(() => {
    state.isOver = true
  })
  while (!state.isOver || performance.now() - beganMs < forMs) {
    for (const nowMs = performance.now(); beganMs + sent / perMs <= nowMs; sent++) {
      put(beganMs + sent / perMs)
    }
    await pause(TICK_MS)
  }
  await ended
  while (open > 0) await pause(TICK_MS)
  const at = (percentile: number): string =>
    (histogram.getValueAtPercentile(percentile) / 1000).toFixed(1).padStart(6)
  const times = `p50 ${at(50)}  p99 ${at(99)}  p99.9 ${at(99.9)}  max ${at(100)} ms`
  const lateNow = [...(await lateness())]
  const late = ticksLaterThan(
    50,
    lateNow.map(([id, now]) => since(lateBefore.get(id), now)),
  )
  console.log(`${title.padEnd(24)} ${times}; ${late} stalls; ${failed} failed`)
}

/** The event-loop lag of the running nodes, by node id. */
async function lateness(): Promise<ReadonlyMap<number, LagHistogram>> {
  const all = new Map<number, LagHistogram>()
  for (const { id, running } of cluster.nodes) {
    if (running) all.set(id, await lagHistogramAt(cluster.metricsPorts[id - 1]!))
  }
  return all
}

/** Runs a closed loop of puts for `forMs`, and returns their latencies. */
async function closedLoop(inFlight: number, forMs: number): Promise<Histogram> {
  const histogram = newHistogram()
  const endMs = performance.now() + forMs
  const caller = async (): Promise<void> => {
    for (let beganMs = performance.now(); beganMs < endMs; beganMs = performance.now()) {
      await putAny()
      recordMicros(histogram, (performance.now() - beganMs) * 1000)
    }
  }
  await Promise.all(Array.from({ length: inFlight }, caller))
  return histogram
}

async function shards() {
  const all = await cluster.nodes[0]!.admin.listShards()
  return all.map(({ shard = 0, leader = 0, replicas }) => {
    return { shard: String(shard), leader, holders: (replicas ?? []).map(({ node = 0 }) => node) }
  })
}

async function kvctl(...words: string[]): Promise<void> {
  const { exit, stderr } = await cluster.kvctl(words)
  if (exit.code !== 0) throw new Error(`kvctl ${words.join(' ')}: ${stderr}`)
}

try {
  await kvctl('config', 'set', 'balance=0')
  await closedLoop(256, WARM_UP_MS)
  const peak = Math.round(((await closedLoop(256, FOR_MS)).totalCount * 1000) / FOR_MS)
  const aloneMs = (await closedLoop(1, FOR_MS)).getValueAtPercentile(50) / 1000
  const rate = Number(values.rate ?? Math.round(peak / 2))
  console.log(`a single put takes ${aloneMs.toFixed(1)} ms; peak ${peak}/s, offered ${rate}/s`)
  perMs = rate / 1000
  await observe('baseline', FOR_MS)
  await observe('a shard splits', FOR_MS, () => kvctl('shard', 'split', '1'))
  await observe('leaders move', FOR_MS, async () => {
    for (const { shard, leader, holders } of await shards()) {
      const next = holders.find((node) => node !== leader)!
      await kvctl('shard', 'transfer-leader', shard, '--to', String(next))
    }
  })
  await observe('a replica is copied', FOR_MS, async () => {
    const { shard, holders } = (await shards())[1]!
    const free = cluster.nodes.find(({ id }) => !holders.includes(id))!
    const move = ['--from', String(holders[0]), '--to', String(free.id), '--wait']
    await kvctl('shard', 'move', shard, ...move)
  })
  await observe('a node stops', FOR_MS, () => cluster.node(2).stop())
  await observe('the node restarts', FOR_MS, () => {
    cluster.node(2).start()
    return Promise.resolve()
  })
} finally {
  await cluster.destroy()
}
