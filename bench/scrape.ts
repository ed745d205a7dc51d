/**
 * Measures for how long a scrape of `/metrics` blocks the event loop. One real node in this process
 * leads all shards, and each shard holds keys. It prints the CPU time of the longest turn of the
 * event loop during a scrape, and during an equally long time without one. CPU time does not depend
 * on other load on the machine. It includes the HTTP client, and before Node.js 24 also the other
 * threads of this process.
 *
 *   node scripts/run-compiled.mjs bench/scrape.ts [--shards 10000] [--base-port 29600]
 */
import { mkdtempSync, rmSync } from 'node:fs'
import { get } from 'node:http'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { setImmediate as nextTurn, setTimeout as pause } from 'node:timers/promises'
import { parseArgs } from 'node:util'
import { connect } from '../src/client/api/connect.ts'
import { resolveConfig, settingsOfFlags } from '../src/config/load.ts'
import { standardErrorOutput } from '../src/server/process/log-output.ts'
import { startNode } from '../src/server/process/node-process.ts'
import { ProcessLog } from '../src/server/process/process-log.ts'

const SCRAPES = 30
const KEYS_PER_SHARD = 2
const PUTS_AT_ONCE = 500
/** Time for the engine writes to finish and for the shards to hibernate, in milliseconds. */
const SETTLE_MS = 20_000

const { values } = parseArgs({
  options: {
    shards: { type: 'string', default: '10000' },
    'base-port': { type: 'string', default: '29600' },
  },
})
const shards = Number(values.shards)
const listen = `127.0.0.1:${values['base-port']}`
const http = `127.0.0.1:${Number(values['base-port']) + 1}`
const data = mkdtempSync(join(tmpdir(), 'ringkv-scrape-'))
process.on('exit', () => rmSync(data, { recursive: true, force: true }))

function cpuMs(): number {
  const newer = process as { threadCpuUsage?: () => NodeJS.CpuUsage }
  const { user, system } = newer.threadCpuUsage?.() ?? process.cpuUsage()
  return (user + system) / 1000
}

/** The CPU time of the longest turn of the event loop until `work` has finished. */
async function longestTurnMs(work: Promise<unknown>): Promise<number> {
  const state = { isDone: false }
  void work.finally(() => (state.isDone = true))
  let longest = 0
  while (!state.isDone) {
    const before = cpuMs()
    await nextTurn()
    longest = Math.max(longest, cpuMs() - before)
  }
  return longest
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
  for (let first = 0; first < shards * KEYS_PER_SHARD; first += PUTS_AT_ONCE)
    await Promise.all(Array.from({ length: PUTS_AT_ONCE }, (_, i) => kv.put(`${first + i}`, 'x')))
  await kv.close()
}

function summary(times: number[]): string {
  const sorted = times.sort((a, b) => a - b).map((ms) => ms.toFixed(1))
  return `median ${sorted[sorted.length >> 1]!} ms, maximum ${sorted.at(-1)!} ms`
}

const config = resolveConfig(
  settingsOfFlags({
    ...{ nodeId: 1, clusterId: 'scrape', members: [`1=${listen}`], listen, http, data },
    ...{ replicas: 1, initialShards: shards, insecure: true, logLevel: 'error' },
  }),
)
const fatal = (error: unknown): never => {
  throw error
}
const log = new ProcessLog(config, standardErrorOutput())
const node = await startNode(config, log, fatal, new AbortController().signal)
while (!(await scrape()).includes(`\nringkv_shard_leaders ${shards}\n`)) await pause(1000)
await fill()
await pause(SETTLE_MS)

const during: number[] = []
const without: number[] = []
for (let i = 0; i < SCRAPES; i++) {
  const startMs = performance.now()
  during.push(await longestTurnMs(scrape()))
  without.push(await longestTurnMs(pause(performance.now() - startMs)))
  await pause(300)
}
const series = (await scrape()).match(/^\w/gm)!.length
console.log(`${shards} shards, ${series} series; the longest turn in each of ${SCRAPES} runs:`)
console.log(`during a scrape: ${summary(during)}`)
console.log(`without one: ${summary(without)}`)
await node.stop()
process.exit()
