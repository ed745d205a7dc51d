/**
 * Measures for how long a scrape of `/metrics` blocks the event loop. One real node in this process
 * leads all shards, and each shard holds keys. Exits with 1 above the target.
 *
 * Times are CPU time of the main thread, which depends little
 * on other load, and which the kernel may count in steps of 4 ms.
 *
 * The node's timers fire during a scrape too, so their time is taken out of each turn
 * and reported by subsystem. The rest counts for the scrape, including the HTTP client and garbage
 * collection. Between scrapes, the rest is the later slices of metrics and diagnostics, and the
 * continuations of other background work, such as the status report to placement.
 */
import { mkdtempSync, rmSync } from 'node:fs'
import { get } from 'node:http'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { setImmediate as nextTurn, setTimeout as pause } from 'node:timers/promises'
import { systemScheduler } from '../../src/base/clock.ts'
import { connect } from '../../src/client/api/connection/connect.ts'
import { resolveConfig, settingsOfFlags } from '../../src/config/load.ts'
import { Diagnostics } from '../../src/server/node/diagnostics/diagnostics.ts'
import { Maintenance } from '../../src/server/store/maintenance/maintenance.ts'
import { NodeStats } from '../../src/server/node/node-stats.ts'
import { standardErrorOutput } from '../../src/server/process/log-output.ts'
import { startNode } from '../../src/server/process/node-process.ts'
import { ProcessLog } from '../../src/server/process/process-log.ts'
import { freePorts } from '../../test/e2e/harness/ports.ts'
import { parseFlags } from '../lib/flags.ts'
import { startLoad } from '../lib/load.ts'
import { shown, shownSpread } from '../lib/report.ts'
import { checkTargets } from '../lib/targets.ts'

const TARGET_MS = 20
/** The pause between scrapes, in milliseconds. The runs then span two samples of the history. */
const BETWEEN_MS = 700
const KEYS_PER_SHARD = 2
const PUTS_AT_ONCE = 500
/** Time for the engine writes to finish and for the shards to hibernate, in milliseconds. */
const SETTLE_MS = 10_000
const ANY_TIMER = 'any timer'
const SUBSYSTEMS: Record<string, { prototype: { everySecond: () => void } }> = {
  metrics: NodeStats,
  diagnostics: Diagnostics,
  maintenance: Maintenance,
}

const { shards, rounds } = parseFlags('scrape', {
  shards: [10_000, 'shards of the node'],
  rounds: [30, 'scrapes'],
})
const [listen, http] = (await freePorts(2)).map((port) => `127.0.0.1:${port}`) as [string, string]
const data = mkdtempSync(join(tmpdir(), 'ringkv-scrape-'))
process.on('exit', () => rmSync(data, { recursive: true, force: true }))

function cpuMs(): number {
  const { user, system } = process.threadCpuUsage()
  return (user + system) / 1000
}

/** The longest call of each kind of periodic work, in milliseconds. */
const longestCalls = new Map<string, number>()
let timersMs = 0

function timed<Args extends unknown[]>(name: string, run: (...args: Args) => void) {
  return function (this: unknown, ...args: Args): void {
    const before = cpuMs()
    run.apply(this, args)
    const ms = cpuMs() - before
    if (name === ANY_TIMER) timersMs += ms
    longestCalls.set(name, Math.max(longestCalls.get(name) ?? 0, ms))
  }
}

function timePeriodicWork(): void {
  for (const method of ['after', 'every'] as const) {
    const schedule = systemScheduler[method].bind(systemScheduler)
    systemScheduler[method] = (ms, run) => schedule(ms, timed(ANY_TIMER, run))
  }
  for (const [name, { prototype }] of Object.entries(SUBSYSTEMS))
    prototype.everySecond = timed(name, Reflect.get(prototype, 'everySecond'))
}

interface Span {
  readonly startMs: number
  readonly endMs: number
}

/** `ms` is its CPU time without timers. */
interface Turn extends Span {
  readonly ms: number
}

/** The turns of the event loop until `work` has finished, without those under 1 ms. */
async function turnsOf(work: () => Promise<unknown>): Promise<Turn[]> {
  const state = { isDone: false }
  const turns: Turn[] = []
  let [before, startMs] = [cpuMs() - timersMs, performance.now()]
  void work().finally(() => (state.isDone = true))
  while (!state.isDone) {
    await nextTurn()
    const [after, endMs] = [cpuMs() - timersMs, performance.now()]
    if (after - before > 1) turns.push({ startMs, endMs, ms: after - before })
    before = after
    startMs = endMs
  }
  return turns
}

function scrape(): Promise<string> {
  return new Promise((resolve, reject) => {
    get(`http://${http}/metrics`, { agent: false }, (response) => resolve(text(response))).on(
      'error',
      reject,
    )
  })
}

async function fill(): Promise<void> {
  const kv = await connect([listen], { timeoutMs: 120_000 })
  const pace = { inFlight: PUTS_AT_ONCE, count: shards * KEYS_PER_SHARD }
  await startLoad((index) => kv.put(String(index), 'x'), pace).finished()
  await kv.close()
}

function longest(turns: readonly Turn[]): number {
  return Math.max(0, ...turns.map(({ ms }) => ms))
}

function summary(runs: readonly Turn[][], collections: readonly Span[]): string {
  const isClear = (turn: Span): boolean =>
    !collections.some(({ startMs, endMs }) => startMs < turn.endMs && endMs > turn.startMs)
  const clear = shown(longest(runs.flat().filter(isClear)))
  return `${shownSpread(runs.map(longest))} ms; at most ${clear} ms without a V8 garbage collection`
}

const config = resolveConfig(
  settingsOfFlags({
    nodeId: 1,
    clusterId: 'scrape',
    members: [`1=${listen}`],
    listen,
    http,
    data,
    replicas: 1,
    initialShards: shards,
    insecure: true,
    logLevel: 'error',
  }),
)
const fatal = (error: unknown): never => {
  throw error
}
const log = new ProcessLog(config, standardErrorOutput())
timePeriodicWork()
const node = await startNode(config, log, fatal, new AbortController().signal)
while (!(await scrape()).includes(`\nringkv_shard_leaders ${shards}\n`)) await pause(1000)
await fill()
await pause(SETTLE_MS)

longestCalls.clear()
const collections: Span[] = []
new PerformanceObserver((list) => {
  for (const { startTime, duration } of list.getEntries())
    collections.push({ startMs: startTime, endMs: startTime + duration })
}).observe({ entryTypes: ['gc'] })
const during: Turn[][] = []
const between: Turn[][] = []
for (let i = 0; i < rounds; i++) {
  during.push(await turnsOf(scrape))
  between.push(await turnsOf(() => pause(BETWEEN_MS)))
}
const series = (await scrape()).match(/^\w/gm)!.length
const worstMs = Math.max(
  longest(during.flat()),
  longestCalls.get('metrics')!,
  longestCalls.get('diagnostics')!,
)
console.log(`${shards} shards, ${series} series; the longest turn in each of ${rounds} runs:`)
console.log(`  of a scrape: ${summary(during, collections)}`)
console.log(`  between scrapes: ${summary(between, collections)}`)
console.log('the longest call of periodic work:')
for (const [name, ms] of longestCalls) console.log(`  ${name}: ${ms.toFixed(1)} ms`)
checkTargets({ requirements: [['scrape, metrics and diagnostics, ms', worstMs, '≤', TARGET_MS]] })
await node.stop()
process.exit()
