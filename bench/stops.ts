/**
 * Measures the effect of a graceful shutdown on clients. Three real nodes receive a put every 10
 * ms, spread over all shards. Each node in turn is stopped with SIGTERM and restarted. It prints
 * put latencies around the stops and the starts, and every error.
 *
 * Run with `npm run bench:stops -- [STOPS] [BASE PORT]` after `npm run build`, on an idle machine.
 */
import { spawn, type ChildProcess } from 'node:child_process'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as pause } from 'node:timers/promises'
import type { Histogram } from 'hdr-histogram-js'
import { newHistogram, recordMicros } from '../src/cli/kvbench/histogram.ts'
import { AdminClient } from '../src/client/api/admin-client.ts'
import { RingKv } from '../src/client/index.ts'

const NODES = 3
const SHARDS = 32
const PROBE_MS = 10
const KEYS = 400
/** Time for leaders to move back to a restarted node, in milliseconds. */
const SETTLE_MS = 12_000

const [stopsText = '10', baseText = '22000'] = process.argv.slice(2)
const stops = Number(stopsText)
const base = Number(baseText)
const addresses = Array.from({ length: NODES }, (_, i) => `127.0.0.1:${base + 1 + i}`)
const program = join(import.meta.dirname, '..', '..', 'dist', 'cli', 'kvd.js')
const directory = mkdtempSync(join(tmpdir(), 'ringkv-stops-'))

class Probe {
  readonly histogram: Histogram = newHistogram()
  readonly errors = new Map<string, number>()
  private running = true
  private readonly open = new Set<Promise<void>>()
  private readonly put: (key: string) => Promise<unknown>

  constructor(put: (key: string) => Promise<unknown>) {
    this.put = put
  }

  async run(): Promise<void> {
    let next = performance.now()
    for (let number = 0; this.running; number++) {
      const one = this.one(`key-${number % KEYS}`).finally(() => this.open.delete(one))
      this.open.add(one)
      next += PROBE_MS
      await pause(Math.max(0, next - performance.now()))
    }
    await Promise.all(this.open)
  }

  stop(): void {
    this.running = false
  }

  private async one(key: string): Promise<void> {
    const sinceMs = performance.now()
    try {
      await this.put(key)
    } catch (error) {
      const text = error instanceof Error ? error.message : String(error)
      this.errors.set(text, (this.errors.get(text) ?? 0) + 1)
    }
    recordMicros(this.histogram, (performance.now() - sinceMs) * 1000)
  }
}

function start(id: number): ChildProcess {
  const members = addresses.map((address, i) => `${i + 1}=${address}`).join(',')
  const flags = [
    ...['--node-id', String(id), '--listen', addresses[id - 1]!, '--cluster-id', 'stops'],
    ...['--members', members, '--initial-shards', String(SHARDS), '--insecure'],
    ...['--data', join(directory, `${id}`), '--log-file', join(directory, `${id}.log`)],
  ]
  return spawn(process.execPath, [program, ...flags], { stdio: 'inherit' })
}

async function ready(admin: AdminClient): Promise<void> {
  for (;;) {
    try {
      const { shards, shardsWithLeader, nodesUp } = await admin.status()
      if (shards === SHARDS && shardsWithLeader === SHARDS && nodesUp === NODES) return
    } catch {
      // The node is not up yet.
    }
    await pause(100)
  }
}

function show(name: string, histogram: Histogram): void {
  const at = (percentile: number) => (histogram.getValueAtPercentile(percentile) / 1000).toFixed(1)
  const quantiles = [50, 90, 99, 99.9].map((it) => `p${it} ${at(it)}`).join('  ')
  const longest = (histogram.maxValue / 1000).toFixed(1)
  process.stdout.write(`${name}: ${histogram.totalCount} puts, ms: ${quantiles}  max ${longest}\n`)
}

const nodes = addresses.map((_, i) => start(i + 1))
const admins = addresses.map((address) => new AdminClient([address], { timeoutMs: 1_000 }))
try {
  await Promise.all(admins.map(ready))
  await pause(SETTLE_MS)
  const kv = await RingKv.connect(addresses, { timeoutMs: 10_000 })
  const all = newHistogram()
  let failed = 0
  for (let stop = 0; stop < stops; stop++) {
    const id = (stop % NODES) + 1
    const probe = new Probe((key) => kv.put(key, `${stop}`))
    const running = probe.run()
    await pause(500)
    const child = nodes[id - 1]!
    const sinceMs = performance.now()
    const ended = new Promise((resolve) => child.once('exit', resolve))
    child.kill('SIGTERM')
    await ended
    const tookMs = Math.round(performance.now() - sinceMs)
    await pause(3_000)
    probe.stop()
    await running
    show(`stop ${stop + 1} of node ${id}, exited after ${tookMs} ms`, probe.histogram)
    for (const [text, count] of probe.errors) process.stdout.write(`  ${count} × ${text}\n`)
    failed += [...probe.errors.values()].reduce((sum, count) => sum + count, 0)
    all.add(probe.histogram)
    const restartProbe = new Probe((key) => kv.put(key, `${stop}`))
    const homing = restartProbe.run()
    nodes[id - 1] = start(id)
    await Promise.all(admins.map(ready))
    await pause(SETTLE_MS)
    restartProbe.stop()
    await homing
    show(`  restart, while its leaders return`, restartProbe.histogram)
    for (const [text, count] of restartProbe.errors) process.stdout.write(`  ${count} × ${text}\n`)
  }
  await kv.close()
  show('all stops', all)
  process.stdout.write(`${all.outputPercentileDistribution(2, 1000)}\n${failed} errors\n`)
} finally {
  for (const node of nodes) node.kill('SIGKILL')
  for (const admin of admins) admin.close()
  rmSync(directory, { recursive: true, force: true })
}
