/**
 * Counts the queries that writes cause in a client with many live queries, on three real nodes, and
 * measures that client's heap. Each live query has the newest open issues of one assignee. Every
 * other document is then written again: half of them are closed, and half are too old for the page.
 */
import { setTimeout as sleep } from 'node:timers/promises'
import { setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'
import { eventually } from '../../test/e2e/harness/eventually.ts'
import { startCluster } from '../lib/cluster.ts'
import { parseFlags } from '../lib/flags.ts'
import { startLoad } from '../lib/load.ts'
import { table } from '../lib/report.ts'
import { checkTargets } from '../lib/targets.ts'

const { documents, lists, limit } = parseFlags('live-queries', {
  documents: [100_000, 'documents in the collection'],
  lists: [100, 'live queries'],
  limit: [20, 'rows of each'],
})
const IN_FLIGHT = 256
const TIMEOUT_MS = 120_000
/** The memory that a row of a result may take, and the allowance for code and buffers. */
const ROW_KIB = 2
const FIXED_KIB = 4096
const shown = lists * limit
if (documents <= shown) throw new Error('--documents must exceed --lists times --limit')

setFlagsFromString('--expose-gc')
const collectGarbage = runInNewContext('gc') as () => void

async function memoryKiB(): Promise<number> {
  collectGarbage()
  await sleep(1000)
  collectGarbage()
  const { heapUsed, arrayBuffers } = process.memoryUsage()
  return Math.round((heapUsed + arrayBuffers) / 1024)
}

const cluster = await startCluster()
const writer = await cluster.connect({ timeoutMs: TIMEOUT_MS })
const reader = await cluster.connect({ timeoutMs: TIMEOUT_MS })
const indexes = { mine: ['/assignee', '/state', { path: '/age', type: 'number' }] } as const
const issues = await reader.defineCollection('issues', { prefix: 'issue:', indexes, wait: true })

function writeAll(first: number, end: number): Promise<unknown> {
  const put = (index: number): Promise<unknown> => {
    const age = first + index
    const state = age >= shown && age % 2 === 0 ? 'closed' : 'open'
    return writer.put(`issue:${age}`, { assignee: age % lists, state, age, text: 'x'.repeat(200) })
  }
  return startLoad(put, { inFlight: IN_FLIGHT, count: end - first }).finished()
}

let [queries, events, results] = [0, 0, 0]
const watches = new Set<unknown>()
const invoke = reader.core.invoke.bind(reader.core)
reader.core.invoke = (invocation, deadlineMs, signal, decode) => {
  const { query, watch } = invocation.request
  if (query) queries++
  if (watch) watches.add(watch.watch)
  return invoke(invocation, deadlineMs, signal, (response) => {
    events += response.watch?.events?.length ?? 0
    return decode(response)
  })
}

await writeAll(0, documents)
const baseKiB = await memoryKiB()
const rows: [phase: string, events: number, queries: number, results: number, kib: number][] = []

async function record(phase: string, isDone: () => boolean): Promise<void> {
  await eventually(phase, isDone, TIMEOUT_MS)
  const kib = (await memoryKiB()) - baseKiB
  rows.push([phase, events, queries, results, kib])
  queries = events = results = 0
}

const iterators = Array.from({ length: lists }, (_, assignee) =>
  issues.watchQuery('mine', { equals: [assignee, 'open'], limit }),
)
const loops = iterators.map(async (iterator) => {
  while ((await iterator.next()).done !== true) results++
})
await record('first results', () => results >= lists)
await writeAll(shown, documents)
await record('writes that affect none', () => events >= documents - shown)
await writeAll(0, 1)
await record('a write that affects one', () => results > 0)
await Promise.all([...iterators.map((iterator) => iterator.return()), ...loops])
await Promise.all([reader.close(), writer.close()])
await cluster.destroy()

console.log(table(['phase', 'events', 'queries', 'results', 'added KiB'], rows))
checkTargets({
  requirements: [
    ['watches', watches.size, '≤', 1],
    ['queries for writes that affect none', rows[1]![2], '≤', 0],
    ['queries for a write that affects one', rows[2]![2], '≤', 1],
    ['added KiB', rows[1]![4], '≤', FIXED_KIB + shown * ROW_KIB],
  ],
})
