/** The times of pages and the rates of writes. The stores take turns, round by round. */
import { randomInt } from 'node:crypto'
import { setTimeout as pause } from 'node:timers/promises'
import { runLoad, startLoad } from '../../lib/load.ts'
import { shown, shownSpread, table } from '../../lib/report.ts'
import { median, percentileMs } from '../../lib/statistics.ts'
import type { Target } from '../../lib/targets.ts'
import { issueOf, PAGE, USERS, type Store, type Table } from './issues.ts'

const WRITES_PER_SECOND = 2000
const WRITES_IN_FLIGHT = 64
const WRITE_SECONDS = 2
const PAGE_SECONDS = 1
/** Covers the period at which a node writes its dirty heads. */
const BUSY_SECONDS = 2
/** Lets a store finish the deferred work of its writes before the next measurement. */
const SETTLE_MS = 2_200

const TITLES = {
  keyPage: 'page in key order, ms',
  queryPage: 'page of a query, ms',
  busyPage: `the same under ${WRITES_PER_SECOND} offered writes/s, ms`,
  busyWrites: 'writes/s completed meanwhile',
  plainInserts: 'inserts/s without an index',
  issueInserts: 'inserts/s with two indexes',
  plainUpdates: 'updates/s without an index',
  issueUpdates: 'updates/s that change both indexes',
}

type Round = Record<keyof typeof TITLES, number>

/** Prints the figures of all stores, and returns the aims of the first. */
export async function measureTimes(
  stores: readonly Store[],
  documents: number,
  rounds: number,
): Promise<Target[]> {
  const results = stores.map((): Round[] => [])
  // The first round only warms up.
  for (let round = 0; round <= rounds; round++) {
    for (const [at, store] of stores.entries()) {
      const result = await measureRound(store, documents)
      const figures = Object.entries(result).map(([name, value]) => `${name} ${shown(value)}`)
      console.error(`round ${round}, ${store.name}: ${figures.join(', ')}`)
      if (round > 0) results[at]!.push(result)
    }
  }
  const rows = Object.entries(TITLES).map(([name, title]) => [
    title,
    ...results.map((own) => shownSpread(own.map((round) => round[name as keyof Round]))),
  ])
  console.log(`\n${table(['measurement', ...stores.map(({ name }) => name)], rows)}`)
  const ratio = (of: keyof Round, to: keyof Round): number =>
    median(results[0]!.map((round) => round[of] / round[to]))
  return [
    ['time of a page, query / key order', ratio('queryPage', 'keyPage'), '≤', 1.5],
    ['time of a page, under writes / idle', ratio('busyPage', 'queryPage'), '≤', 2],
    ['rate of inserts, two indexes / none', ratio('issueInserts', 'plainInserts'), '≥', 0.7],
    ['rate of updates, two indexes / none', ratio('issueUpdates', 'plainUpdates'), '≥', 0.7],
  ]
}

async function measureRound(store: Store, documents: number): Promise<Round> {
  // Both kinds of pages start at a random place, so that neither finds its rows cached.
  const anyId = (): number => randomInt(documents / 10, documents - documents / 10)
  const query = (at: number) => store.queryPage(`user${at % USERS}`, anyId())
  const keyPage = await pageMs(() => store.keyPage(anyId()), PAGE_SECONDS)
  const queryPage = await pageMs(query, PAGE_SECONDS)

  const reassign = (at: number): Promise<unknown> => {
    const id = anyId()
    return store.put('issue', id, issueOf(id, { assignee: `user${at % USERS}` }))
  }
  const writes = startLoad(reassign, { rate: WRITES_PER_SECOND })
  await pause(SETTLE_MS)
  writes.take()
  const busyPage = await pageMs(query, BUSY_SECONDS).finally(() => writes.stop())
  const { rate: busyWrites, errors } = writes.take()
  const [error] = [...errors, ...(await writes.finished()).errors]
  if (error !== undefined) throw error
  await pause(SETTLE_MS)

  const [plainInserts, plainUpdates] = await writeRates(store, 'plain')
  const [issueInserts, issueUpdates] = await writeRates(store, 'issue')
  const pages = { keyPage, queryPage, busyPage, busyWrites }
  return { ...pages, plainInserts, issueInserts, plainUpdates, issueUpdates }
}

/** The median time of pages that are read one at a time. */
async function pageMs(page: (at: number) => Promise<number>, seconds: number): Promise<number> {
  const read = async (at: number): Promise<void> => {
    const rows = await page(at)
    if (rows !== PAGE) throw new Error(`the page has ${rows} rows: use more documents`)
  }
  return percentileMs((await runLoad(read, { inFlight: 1 }, seconds)).latencies, 50)
}

/** Inserts new documents, and then updates them. */
async function writeRates(store: Store, name: Table): Promise<[number, number]> {
  // Above the ids of earlier rounds and runs.
  const first = Date.now() * 1000
  const pace = { inFlight: WRITES_IN_FLIGHT }
  const insert = (at: number) => store.put(name, first + at, issueOf(first + at))
  const inserts = await runLoad(insert, pace, WRITE_SECONDS)
  const count = inserts.latencies.totalCount
  const update = (at: number): Promise<unknown> => {
    const id = first + (at % count)
    const changes = { state: `state${Math.floor(at / count)}`, labels: [`new${at % 50}`, 'moved'] }
    return store.put(name, id, issueOf(id, changes))
  }
  const updates = await runLoad(update, pace, WRITE_SECONDS)
  await pause(SETTLE_MS)
  return [inserts.rate, updates.rate]
}
