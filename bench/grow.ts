/**
 * Measures the effect of scaling on clients. A cluster of real nodes grows from three nodes to six
 * and then shrinks to four, under constant SDK load, while replicas are rebalanced automatically.
 *
 *   npm run bench:grow -- --rate 500 --figure grow.svg
 *
 * Exits with 1 if a target is missed: no request fails; replica counts end within 15% of their
 * mean; p99 latency during rebalancing is at most three times the baseline; and at most 1.25 times
 * the minimum number of replicas are moved.
 */
import { mkdirSync, writeFileSync } from 'node:fs'
import { dirname } from 'node:path'
import { setTimeout as pause } from 'node:timers/promises'
import { parseArgs } from 'node:util'
import { build, type Histogram } from 'hdr-histogram-js'
import type { RingKvClient } from '../src/client/index.ts'
import { Cluster } from '../test/e2e/harness/real-cluster.ts'
import { eventually } from '../test/e2e/harness/eventually.ts'
import { lineChart, type Mark } from './chart.ts'

const { values } = parseArgs({
  options: {
    rate: { type: 'string', default: '500' },
    shards: { type: 'string', default: '32' },
    keys: { type: 'string', default: '20000' },
    figure: { type: 'string' },
  },
})
const RATE = Number(values.rate)
const KEYS = Number(values.keys)
const REPLICAS = 3
const TICK_MS = 20
const STEADY_MS = 15_000
const MOVED_WITHIN_MS = 600_000
const TARGETS = { spread: 1.15, slower: 3, moved: 1.25 }
const VALUE = 'x'.repeat(256)

/** An open-loop load at a constant rate. Half of the requests are puts. */
class Load {
  readonly seconds: { readonly responses: number; readonly p99Ms: number }[] = []
  readonly failures: string[] = []
  private readonly kv: RingKvClient
  private readonly timers: NodeJS.Timeout[]
  private second = newHistogram()
  private phase = newHistogram()
  private sent = 0

  constructor(kv: RingKvClient) {
    this.kv = kv
    this.timers = [
      setInterval(() => this.send((RATE * TICK_MS) / 1000), TICK_MS),
      setInterval(() => this.endSecond(), 1000),
    ]
  }

  /** Returns the p99 latency since the previous call, in milliseconds. */
  takePhase(): number {
    const { phase } = this
    this.phase = newHistogram()
    return phase.getValueAtPercentile(99) / 1000
  }

  stop(): void {
    for (const timer of this.timers) clearInterval(timer)
  }

  private send(count: number): void {
    for (let i = 0; i < count; i++) {
      const key = `key${(this.sent * 7919) % KEYS}`
      const startedMs = performance.now()
      const request = this.sent++ % 2 === 0 ? this.kv.put(key, VALUE) : this.kv.get(key)
      request.then(
        () => {
          const micros = Math.max(1, Math.round((performance.now() - startedMs) * 1000))
          this.second.recordValue(micros)
          this.phase.recordValue(micros)
        },
        (error: unknown) => this.failures.push(String(error)),
      )
    }
  }

  private endSecond(): void {
    const { totalCount } = this.second
    const p99Ms = totalCount === 0 ? 0 : this.second.getValueAtPercentile(99) / 1000
    this.seconds.push({ responses: totalCount, p99Ms })
    this.second = newHistogram()
  }
}

function newHistogram(): Histogram {
  return build({ lowestDiscernibleValue: 1, highestTrackableValue: 60_000_000 })
}

/** The highest replica count among `nodes`, divided by their mean. */
async function spread(cluster: Cluster, nodes: readonly number[]): Promise<number> {
  const infos = await cluster.nodes[0]!.admin.listNodes()
  const counts = infos.filter(({ id }) => nodes.includes(id ?? 0)).map((node) => node.replicas ?? 0)
  const mean = counts.reduce((sum, count) => sum + count, 0) / counts.length
  return Math.max(...counts) / mean
}

async function isWhole(cluster: Cluster): Promise<boolean> {
  const shards = await cluster.nodes[0]!.admin.listShards()
  return shards.every(({ replicas }) => {
    return replicas?.length === REPLICAS && replicas.every(({ learner }) => learner !== true)
  })
}

/** The current replica locations. Comparing two results gives the number of moved replicas. */
async function replicaLocations(cluster: Cluster): Promise<ReadonlySet<string>> {
  const shards = await cluster.nodes[0]!.admin.listShards()
  return new Set(
    shards.flatMap(({ shard, replicas }) => (replicas ?? []).map(({ node }) => `${shard}@${node}`)),
  )
}

const cluster = await Cluster.start({ shards: Number(values.shards) })
const marks: Mark[] = []
let moved = 0
let least = 0
try {
  const kv = await cluster.connect({ timeoutMs: 10_000 })
  const load = new Load(kv)
  const mark = (text: string): void => {
    marks.push({ second: load.seconds.length, text })
    console.log(`${load.seconds.length} s: ${text}`)
  }
  await pause(STEADY_MS)
  const before = load.takePhase()
  const total = Number(values.shards) * REPLICAS

  const grow = async (): Promise<void> => {
    for (let count = 0; count < 3; count++) await cluster.join()
    await eventually(
      'replicas are balanced over six nodes',
      async () =>
        (await isWhole(cluster)) && (await spread(cluster, [1, 2, 3, 4, 5, 6])) <= TARGETS.spread,
      MOVED_WITHIN_MS,
    )
  }
  const shrink = async (): Promise<void> => {
    for (const id of [6, 5]) {
      const { exit, stderr } = await cluster.kvctl(['node', 'remove', String(id), '--wait'])
      if (exit.code !== 0) throw new Error(stderr)
    }
  }
  const during: number[] = []
  for (const [name, change, needed] of [
    ['3 → 6 nodes', grow, total / 2],
    ['6 → 4 nodes', shrink, total / 3],
  ] as const) {
    const places = await replicaLocations(cluster)
    mark(name)
    await change()
    mark('done')
    during.push(load.takePhase())
    moved += [...(await replicaLocations(cluster))].filter((place) => !places.has(place)).length
    least += needed
    await pause(STEADY_MS)
    load.takePhase()
  }
  load.stop()
  const ends = await spread(cluster, [1, 2, 3, 4])
  const slower = Math.max(...during) / before
  console.log(`\n${RATE} requests per second, ${values.shards} shards with ${REPLICAS} replicas\n`)
  console.log('| | measured | target |')
  console.log('| --- | --: | --: |')
  console.log(`| failed requests | ${load.failures.length} | 0 |`)
  console.log(`| replicas per node, max / mean | ${ends.toFixed(2)} | ${TARGETS.spread} |`)
  console.log(`| p99 before, ms | ${before.toFixed(1)} | |`)
  console.log(
    `| p99 while replicas moved, ms | ${during.map((ms) => ms.toFixed(1)).join(', ')} | |`,
  )
  console.log(`| p99 / baseline p99 | ${slower.toFixed(2)} | ${TARGETS.slower} |`)
  console.log(`| replicas moved / minimum | ${(moved / least).toFixed(2)} | ${TARGETS.moved} |`)
  for (const failure of new Set(load.failures)) console.log(failure)
  const missed =
    load.failures.length > 0 ||
    ends > TARGETS.spread ||
    slower > TARGETS.slower ||
    moved > least * TARGETS.moved
  if (missed) process.exitCode = 1
  if (values.figure !== undefined) {
    const { seconds } = load
    const picture = lineChart(
      'A cluster grows and shrinks under load',
      [
        {
          name: 'responses',
          unit: 'per second',
          values: seconds.map(({ responses }) => responses),
        },
        { name: 'p99', unit: 'ms', values: seconds.map(({ p99Ms }) => p99Ms) },
      ],
      marks,
    )
    mkdirSync(dirname(values.figure), { recursive: true })
    writeFileSync(values.figure, picture)
    console.log(`\nwrote the chart to ${values.figure}`)
  }
} finally {
  await cluster.destroy()
}
