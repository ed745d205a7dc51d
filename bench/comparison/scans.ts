/**
 * Scans by prefix on three nodes, in the default keyspace, with values of 100 bytes.
 *
 * - `rows`: the engine rows that a scan of 20 keys reads among 100,000 and among 1 million keys. It
 *   fails if they grow by more than 1.2×. Then the rates of full scans in both orders.
 * - `pages`: the time of a page of 20 keys with 12 and 384 shards and in etcd, in turns.
 * - `inserts`: the rate of puts of new keys with the key index and, in turns, in a release that
 *   has none.
 */
import { resolve } from 'node:path'
import { setTimeout as pause } from 'node:timers/promises'
import type { RingKvClient, ScanOptions } from '../../src/client/index.ts'
import type { Cluster } from '../../test/e2e/harness/real-cluster.ts'
import { installedEtcd } from './compare/etcd-cluster.ts'
import { startEtcdPages } from './compare/etcd-pages.ts'
import { metricsAt, startCluster } from '../lib/cluster.ts'
import { parseFlags, refuse } from '../lib/flags.ts'
import { startLoad } from '../lib/load.ts'
import { shownSpread, table } from '../lib/report.ts'
import { median } from '../lib/statistics.ts'
import { checkTargets } from '../lib/targets.ts'

const flags = parseFlags('scans', {
  only: [['rows', 'pages', 'inserts'], 'the parts to run'],
  keys: [[100_000, 1_000_000], 'the two sizes of "rows"; "pages" uses a fifth of the first'],
  rounds: [5, 'rounds of each timed measurement'],
  against: ['', 'for "inserts": a built checkout of a release without the key index'],
})
const VALUE = 'v'.repeat(100)
const PAGE = 20
const PAGES_PER_ROUND = 200
const INSERTS_PER_ROUND = 30_000
const ROWS_GROWTH_MAX = 1.2
/** Time for the nodes to write their dirty heads to the engine. */
const SETTLE_MS = 3_000

const keyOf = (index: number): string => `row:${String(index).padStart(9, '0')}`

async function insert(kv: RingKvClient, from: number, to: number): Promise<number> {
  const put = (index: number) => kv.put(keyOf(from + index), VALUE)
  return (await startLoad(put, { inFlight: 256, count: to - from }).finished()).rate
}

async function count(kv: RingKvClient, options: ScanOptions): Promise<number> {
  let rows = 0
  for await (const { key } of kv.scan(options)) if (key !== '') rows++
  return rows
}

async function withClusters(
  starts: readonly (() => Promise<Cluster>)[],
  run: (clients: RingKvClient[], clusters: Cluster[]) => Promise<void>,
): Promise<void> {
  const clusters: Cluster[] = []
  const clients: RingKvClient[] = []
  try {
    for (const start of starts) {
      clusters.push(await start())
      clients.push(await clusters.at(-1)!.connect({ timeoutMs: 120_000 }))
    }
    await run(clients, clusters)
  } finally {
    for (const kv of clients) await kv.close()
    for (const cluster of clusters) await cluster.destroy()
  }
}

/** The results of each measurement. The first round only warms up. */
async function inTurns(measurements: readonly (() => Promise<number>)[]): Promise<number[][]> {
  const results = measurements.map((): number[] => [])
  for (let round = 0; round <= flags.rounds; round++) {
    for (const [at, measure] of measurements.entries()) {
      const result = await measure()
      if (round > 0) results[at]!.push(result)
    }
  }
  return results
}

async function rowsRead(cluster: Cluster, kv: RingKvClient, scan: ScanOptions): Promise<number> {
  const total = async (): Promise<number> => {
    const each = cluster.metricsPorts.map((port) =>
      metricsAt(port, 'ringkv_scan_engine_rows_total'),
    )
    return (await Promise.all(each)).flat().reduce((sum, rows) => sum + rows)
  }
  const before = await total()
  const found = await count(kv, scan)
  if (found !== PAGE) throw new Error(`the scan returned ${found} rows`)
  return (await total()) - before
}

async function measureRows([kv]: RingKvClient[], [cluster]: Cluster[]): Promise<void> {
  for (let index = 0; index < PAGE; index++) await kv!.put(`user:${index}`, VALUE)
  const middle = { prefix: 'row:', after: keyOf(flags.keys[0]! / 2), limit: PAGE }
  const scans: [string, ScanOptions][] = [
    ['a prefix of 20 keys, ring order', { prefix: 'user:', order: 'ring' }],
    ['the same in key order', { prefix: 'user:', order: 'key' }],
    ['20 keys from the middle of all', middle],
    ['the same in reverse', { ...middle, reverse: true }],
  ]
  const read = scans.map((): number[] => [])
  for (const [at, keys] of flags.keys.entries()) {
    await insert(kv!, flags.keys[at - 1] ?? 0, keys)
    await pause(SETTLE_MS)
    for (const [which, [, scan]] of scans.entries())
      read[which]!.push(await rowsRead(cluster!, kv!, scan))
  }
  const titles = ['engine rows read', ...flags.keys.map((keys) => `${keys} keys`)]
  console.log(
    table(
      titles,
      scans.map(([title], at) => [title, ...read[at]!]),
    ),
  )
  const growth = Math.max(...read.map((rows) => rows.at(-1)! / rows[0]!))
  checkTargets({ requirements: [['growth of the rows read', growth, '≤', ROWS_GROWTH_MAX]] })
  const rateIn = (order: 'key' | 'ring') => async (): Promise<number> => {
    const startMs = performance.now()
    return ((await count(kv!, { order })) * 1000) / (performance.now() - startMs)
  }
  const [ring, key] = await inTurns([rateIn('ring'), rateIn('key')])
  console.log(
    `\nfull scan, rows/s: ring order ${shownSpread(ring!)}, key order ${shownSpread(key!)}`,
  )
}

async function measurePages(clients: RingKvClient[]): Promise<void> {
  const keys = Array.from({ length: flags.keys[0]! / 5 }, (_, index) => keyOf(index))
  for (const kv of clients) await insert(kv, 0, keys.length)
  const etcd = await startEtcdPages(keys, VALUE)
  const readers = clients.map((kv) => async (start: string): Promise<number> => {
    return (await kv.scanPage({ prefix: 'row:', start, limit: PAGE })).rows.length
  })
  if (etcd !== undefined) readers.push((start) => etcd.page(start, 'row;', PAGE))
  const medianMsOf = (read: (typeof readers)[number]) => async (): Promise<number> => {
    const times: number[] = []
    for (let page = 0; page < PAGES_PER_ROUND; page++) {
      const startMs = performance.now()
      const rows = await read(keys[(page * 7919) % (keys.length - PAGE)]!)
      times.push(performance.now() - startMs)
      if (rows !== PAGE) throw new Error(`the page has ${rows} rows`)
    }
    return median(times)
  }
  const results = await inTurns(readers.map(medianMsOf)).finally(() => etcd?.stop())
  const names = ['12 shards', '384 shards', 'etcd']
  const rows = results.map((times, at) => [names[at]!, shownSpread(times)])
  console.log(`\n${table([`a page of 20 among ${keys.length} keys`, 'median, ms'], rows)}`)
}

async function measureInserts(clients: RingKvClient[]): Promise<void> {
  const rateOf = (kv: RingKvClient): (() => Promise<number>) => {
    let next = 0
    return () => insert(kv, next, (next += INSERTS_PER_ROUND))
  }
  const [indexed, plain] = await inTurns(clients.map(rateOf))
  console.log(`\ninserts/s: ${shownSpread(indexed!)}; without the index ${shownSpread(plain!)}`)
}

const PARTS: Record<string, () => Promise<void>> = {
  rows: () => withClusters([startCluster], measureRows),
  pages: () => withClusters([startCluster, () => startCluster({ shards: 384 })], measurePages),
  inserts: async () => {
    const program = resolve(flags.against, 'dist', 'cli', 'kvd.js')
    if (flags.against === '') console.log('\ninserts: skipped without --against')
    else await withClusters([startCluster, () => startCluster({ program })], measureInserts)
  },
}
for (const part of flags.only) if (!(part in PARTS)) refuse(`there is no part "${part}"`)
if (flags.only.includes('pages') && installedEtcd() === undefined)
  console.error('etcd is not installed: skipped')
for (const part of flags.only) await PARTS[part]!()
