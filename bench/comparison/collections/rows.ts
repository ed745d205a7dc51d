/** The requirements that count rows and memory, and so hold on a busy machine too. */
import { setTimeout as pause } from 'node:timers/promises'
import { pidsOf, totalOf } from '../../lib/cluster.ts'
import { runLoad } from '../../lib/load.ts'
import { peakMib, resetPeak } from '../../lib/process-usage.ts'
import { shown, table } from '../../lib/report.ts'
import { median } from '../../lib/statistics.ts'
import type { Target } from '../../lib/targets.ts'
import { INDEXES, issueOf, PAGE, TRIAGE, TRIAGE_EVERY, USERS } from './issues.ts'
import type { Journal } from './journal.ts'
import type { RingKvStore } from './ringkv.ts'

const ROWS_READ = 'ringkv_scan_engine_rows_total'
const ROWS_WRITTEN = 'ringkv_index_rows_written_total'
/** The default of `memory` on a machine with at least 2 GiB. */
const MEMORY_MIB = 512
/** Time for the nodes to write their dirty heads to the engine. */
const SETTLE_MS = 5_000
/** A node compacts a run of deleted rows once a read has been slowed by it. */
const RECOVERY_SECONDS = 15
const PAGES = 100
const UPDATES = 1000
const QUERIES_IN_FLIGHT = 2

/** Loads an empty cluster. It ends with both indexes, and with a tenth of the issues closed. */
export async function measureRows(
  store: RingKvStore,
  documents: number,
  journal: Journal,
): Promise<Target[]> {
  const tenth = documents / 10
  const costs: (string | number)[][] = []
  const rowsPerPage = async (
    title: string,
    page: (at: number) => Promise<number>,
    warmUpSeconds = 1,
  ) => {
    const { rows, ms } = await journal.once(`a page, ${title}`, () =>
      pageCost(store, page, warmUpSeconds),
    )
    costs.push([title, rows, ms])
    return rows
  }
  const load = (part: number): Promise<void> =>
    journal.once(`load ${part + 1} of 10`, () =>
      store.putAll(tenth, (at) => issueOf(part * tenth + at)),
    )
  const anyUser = (at: number) => store.queryPage(`user${at % USERS}`, documents)
  const oldestInTriage = () => store.query('mine', { equals: [TRIAGE, 'open'] })

  await store.define({ mine: INDEXES.mine })
  await load(0)
  const few = await rowsPerPage(`among ${shown(tenth)} documents`, anyUser)
  for (let part = 1; part < 10; part++) await load(part)
  const many = await rowsPerPage(`among ${shown(documents)} documents`, anyUser)
  const peak = await journal.once('build an index', () => peakOfBuild(store, anyUser))
  const before = await rowsPerPage('the oldest of a range', oldestInTriage)
  await journal.once('close a tenth', () =>
    store.putAll(tenth, (at) => issueOf(at * TRIAGE_EVERY, { state: 'closed' })),
  )
  const after = await rowsPerPage(`after ${shown(tenth)} have left that range`, oldestInTriage)
  await rowsPerPage(
    `the same after ${RECOVERY_SECONDS} s of such pages`,
    oldestInTriage,
    RECOVERY_SECONDS,
  )
  console.log(`\n${table([`a page of ${PAGE}`, 'engine rows', 'median, ms'], costs)}`)

  // Odd ids are not in triage, so they still have the fields that they were loaded with.
  const unindexed = await journal.once('update bodies', () =>
    rowsWritten(store, (at) => issueOf(2 * at + 1)),
  )
  const indexed = await journal.once('update labels', () =>
    rowsWritten(store, (at) => issueOf(2 * at + 1, { labels: ['moved'] })),
  )
  return [
    ['rows of a page, among all documents / among a tenth', many / few, '≤', 1.2],
    ['rows of a page, after a tenth have left its range / before', after / before, '≤', 2],
    ['index rows written per update of no indexed field', unindexed, '≤', 0],
    ['index rows written per update of an indexed field', indexed, '≥', 1],
    ['peak memory of a node during a build under queries, MiB', peak, '≤', MEMORY_MIB],
  ]
}

async function pageCost(
  { cluster }: RingKvStore,
  page: (at: number) => Promise<number>,
  warmUpSeconds: number,
) {
  await pause(SETTLE_MS)
  await runLoad(page, { inFlight: 1 }, warmUpSeconds)
  const before = await totalOf(cluster, ROWS_READ)
  const times: number[] = []
  for (let at = 0; at < PAGES; at++) {
    const startMs = performance.now()
    const rows = await page(at)
    times.push(performance.now() - startMs)
    if (rows !== PAGE) throw new Error(`the page has ${rows} rows: use more documents`)
  }
  return { rows: ((await totalOf(cluster, ROWS_READ)) - before) / PAGES, ms: median(times) }
}

/** Builds the second index while the first is queried. */
async function peakOfBuild(store: RingKvStore, page: (at: number) => Promise<number>) {
  await store.drop('byLabel')
  const pids = pidsOf(store.cluster)
  pids.forEach(resetPeak)
  const startMs = performance.now()
  const { latencies } = await runLoad(page, { inFlight: QUERIES_IN_FLIGHT }, store.define(INDEXES))
  const seconds = shown((performance.now() - startMs) / 1000)
  console.log(`built an index in ${seconds} s, beside ${shown(latencies.totalCount)} queries`)
  if ((await store.query('byLabel', { equals: ['area1'] })) !== PAGE)
    throw new Error('the new index lacks rows')
  return Math.max(...pids.map(peakMib))
}

/** By all replicas together. */
async function rowsWritten(store: RingKvStore, issueAt: Parameters<RingKvStore['putAll']>[1]) {
  const before = await totalOf(store.cluster, ROWS_WRITTEN)
  await store.putAll(UPDATES, issueAt)
  await pause(SETTLE_MS)
  return ((await totalOf(store.cluster, ROWS_WRITTEN)) - before) / UPDATES
}
