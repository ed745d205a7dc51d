/**
 * Checks that the cost of a query or scan follows its result, where the stored data invites more.
 * It counts rows and memory, so its requirements hold on a busy machine too.
 */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as pause } from 'node:timers/promises'
import type { RingKvClient } from '../../src/client/index.ts'
import { openRocksEngine } from '../../src/storage/rocks-engine.ts'
import { WriteBatch } from '../../src/storage/write-batch.ts'
import { pidsOf, startCluster, totalOf } from '../lib/cluster.ts'
import { parseFlags, refuse } from '../lib/flags.ts'
import { runLoad, startLoad } from '../lib/load.ts'
import { peakMib } from '../lib/process-usage.ts'
import { shown } from '../lib/report.ts'
import { checkTargets, type Target } from '../lib/targets.ts'

type Cluster = Awaited<ReturnType<typeof startCluster>>

const PARTS: Record<string, () => Promise<Target[]>> = {
  expired: () => onCluster(behindExpired),
  wide: () => onCluster(besideWide),
  reverse: belowDeleted,
  count: () => onCluster(countUnderUpdates),
  memory: () => onCluster(memoryOfIndexRows),
}
const { only, documents, rate } = parseFlags('query-costs', {
  only: [Object.keys(PARTS), 'the parts to run'],
  documents: [100_000, 'documents of "count"'],
  rate: [500, 'updates per second during "count"'],
})
const TIMEOUT_MS = 120_000
/** Time for the nodes to write their dirty heads to the engine. */
const SETTLE_MS = 6_000
/** The default of `memory` on a machine with at least 2 GiB. */
const MEMORY_MIB = 512

async function onCluster(
  measure: (kv: RingKvClient, cluster: Cluster) => Promise<Target[]>,
): Promise<Target[]> {
  await using cluster = await startCluster({ startTimeoutMs: TIMEOUT_MS })
  const kv = await cluster.connect({ timeoutMs: TIMEOUT_MS })
  return await measure(kv, cluster).finally(() => kv.close())
}

function define(kv: RingKvClient, indexes: Record<string, `/${string}`[]>) {
  return kv.defineCollection('docs', { prefix: 'doc:', indexes, wait: true })
}

async function fill(
  count: number,
  inFlight: number,
  put: (at: number) => Promise<unknown>,
): Promise<void> {
  await startLoad(put, { inFlight, count }).finished()
  await pause(SETTLE_MS)
}

/** The engine rows that all nodes read for `read`, which must return `expected`. */
async function rowsRead<Result>(
  cluster: Cluster,
  expected: Result,
  read: () => Promise<Result>,
): Promise<number> {
  const total = (): Promise<number> => totalOf(cluster, 'ringkv_scan_engine_rows_total')
  const before = await total()
  const result = await read()
  if (result !== expected) throw new Error(`read ${String(result)}, not ${String(expected)}`)
  return (await total()) - before
}

async function behindExpired(kv: RingKvClient, cluster: Cluster): Promise<Target[]> {
  const expired = 15_000
  const docs = await define(kv, { byStart: ['/start'] })
  await docs.put('live', { start: expired })
  await fill(expired, 256, (start) => docs.put(`${start}`, { start }, { ttlMs: 2_000 }))
  const rows = await rowsRead(
    cluster,
    'live',
    async () => (await docs.query('byStart', { limit: 1 })).rows[0]?.id,
  )
  // Each node may pass its own index row of a document. Reading the document would be one more.
  const bound = cluster.nodes.length * expired + 100
  return [['engine rows for one row behind 15,000 expired documents', rows, '≤', bound]]
}

async function besideWide(kv: RingKvClient, cluster: Cluster): Promise<Target[]> {
  const docs = await define(kv, { byMember: ['/members/*'] })
  const cost = (): Promise<number> =>
    rowsRead(
      cluster,
      1,
      async () => (await docs.query('byMember', { equals: ['guest'] })).rows.length,
    )
  await fill(1, 1, () => docs.put('small', { members: ['guest'] }))
  const alone = await cost()
  const members = Array.from({ length: 1001 }, (_, at) => `user${at}`)
  await fill(400, 4, (at) => docs.put(`${at}`, { members }))
  await cost()
  return [
    ['engine rows of a query, beside 400 wide documents / alone', (await cost()) / alone, '≤', 2],
  ]
}

/** On the engine alone, which reports how many deleted rows it still has. */
async function belowDeleted(): Promise<Target[]> {
  const path = mkdtempSync(join(tmpdir(), 'ringkv-query-costs-'))
  const engine = await openRocksEngine({ path, createIfMissing: true })
  try {
    const keyOf = (at: number): Buffer => Buffer.from(String(at).padStart(8, '0'))
    const [puts, deletes] = [new WriteBatch(), new WriteBatch()]
    for (let at = 0; at < 100_200; at++) puts.put(keyOf(at), Buffer.of(1))
    for (let at = 100; at < 100_100; at++) deletes.delete(keyOf(at))
    for (const batch of [puts, deletes]) await engine.write(batch).then(() => engine.flush())
    let deleted = Infinity
    for (let scans = 0; scans < 100 && deleted > 0; scans++) {
      const snapshot = engine.snapshot()
      await snapshot.iterate({ gte: keyOf(80), lt: keyOf(100), reverse: true })
      await snapshot.close()
      await pause(100)
      const properties = await engine.property('rocksdb.aggregated-table-properties')
      deleted = Number(/# deletions=(\d+)/.exec(properties!)![1])
    }
    return [['of 100,000 deleted rows, those left after 100 reverse scans below', deleted, '≤', 0]]
  } finally {
    await engine.close()
    rmSync(path, { recursive: true })
  }
}

async function countUnderUpdates(kv: RingKvClient, cluster: Cluster): Promise<Target[]> {
  const docs = await define(kv, { byRank: ['/rank'] })
  await fill(documents, 512, (rank) => docs.put(`${rank}`, { rank }))
  const cost = (): Promise<number> => rowsRead(cluster, documents, () => docs.count('byRank'))
  const idle = await cost()
  const update = (at: number) =>
    docs.put(`${(at * 7919) % documents}`, { rank: (at * 104_729) % documents })
  const counted = pause(SETTLE_MS).then(cost)
  const updates = await runLoad(update, { rate }, counted)
  if (updates.errors.length > 0) throw updates.errors[0]!
  const busy = await counted
  console.log(
    `a count reads ${shown(idle)} rows, and ${shown(busy)} under ${shown(updates.rate)} updates a second`,
  )
  return [['engine rows of a count, under updates / idle', busy / idle, '≤', 2]]
}

async function memoryOfIndexRows(kv: RingKvClient, cluster: Cluster): Promise<Target[]> {
  const indexes: Record<string, `/${string}`[]> = {}
  for (let at = 0; at < 16; at++) indexes[`index${at}`] = ['/tags/*', `/field${at}`]
  const docs = await define(kv, indexes)
  const tags = Array.from({ length: 1000 }, (_, at) => at)
  await kv.transact((tx) => {
    for (let at = 0; at < 100; at++) tx.put(docs.key(`{shard}${at}`).padEnd(4000, '.'), { tags })
  })
  const peak = async (): Promise<number> => {
    await pause(2 * SETTLE_MS)
    await rowsRead(cluster, 100, () => docs.count('index15', { equals: [999] }))
    return Math.max(...pidsOf(cluster).map(peakMib))
  }
  const written = await peak()
  await Promise.all(cluster.nodes.map((node) => node.kill()))
  for (const node of cluster.nodes) node.start()
  return [
    ['peak memory for 0.8 MB with 16 indexes on arrays, MiB', written, '≤', MEMORY_MIB],
    ['the same after a crash, MiB', await peak(), '≤', MEMORY_MIB],
  ]
}

const unknown = only.find((part) => !Object.hasOwn(PARTS, part))
if (unknown !== undefined)
  refuse(`--only "${unknown}" is none of: ${Object.keys(PARTS).join(', ')}`)
const requirements: Target[] = []
for (const part of only) requirements.push(...(await PARTS[part]!()))
checkTargets({ requirements })
