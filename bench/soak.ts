/**
 * Soak test: checks that a node's memory levels off. Three real nodes run under a steady load of
 * puts over many keys, with some reads and deletes. Every minute it prints each process's total
 * memory, JavaScript heap and off-heap buffers.
 *
 *   npm run soak -- --minutes 20 --rate 300 --memory 512MiB
 *
 * Exits with 1 if a node exceeds its memory limit, if its memory grows by more than 10% in the last
 * third of the run, or if a request fails.
 */
import { spawn, type ChildProcess } from 'node:child_process'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as pause } from 'node:timers/promises'
import { parseArgs } from 'node:util'
import { SeededRandom } from '../src/base/random.ts'
import { RingKv, RingKvError, type RingKvClient } from '../src/client/index.ts'
import { bytes } from '../src/config/units.ts'
import { peakMib } from './process-usage.ts'

const { values } = parseArgs({
  options: {
    minutes: { type: 'string', default: '20' },
    rate: { type: 'string', default: '300' },
    keys: { type: 'string', default: '100000' },
    'value-bytes': { type: 'string', default: '256' },
    memory: { type: 'string', default: '512MiB' },
    'base-port': { type: 'string', default: '7660' },
  },
})
const MINUTES = Number(values.minutes)
const RATE = Number(values.rate)
const KEYS = Number(values.keys)
const BASE_PORT = Number(values['base-port'])
const LIMIT_BYTES = bytes.parse(values.memory)
const VALUE = 'x'.repeat(Number(values['value-bytes']))
const NODES = [1, 2, 3]
const MIB = 2 ** 20
const MINUTE_MS = 60_000
const TICK_MS = 20
const GROWTH_MAX = 1.1

const data = mkdtempSync(join(tmpdir(), 'ringkv-soak-'))
const members = NODES.map((id) => `${id}=127.0.0.1:${BASE_PORT + id}`).join(',')

function start(id: number): ChildProcess {
  const flags = [
    ...['--node-id', String(id), '--cluster-id', 'soak', '--members', members],
    ...['--listen', `127.0.0.1:${BASE_PORT + id}`, '--http', `127.0.0.1:${BASE_PORT + 100 + id}`],
    ...['--data', join(data, `node-${id}`), '--memory', values.memory, '--log-level', 'warn'],
  ]
  const program = join(import.meta.dirname, '..', 'dist', 'cli', 'kvd.js')
  return spawn(process.execPath, [program, '--insecure', ...flags], { stdio: 'inherit' })
}

async function connected(): Promise<RingKvClient> {
  const endpoints = NODES.map((id) => `127.0.0.1:${BASE_PORT + id}`)
  for (let tries = 0; ; tries++) {
    try {
      const kv = await RingKv.connect(endpoints)
      await kv.put('warm', 'up')
      return kv
    } catch (error) {
      if (tries === 30) throw error
      await pause(1000)
    }
  }
}

interface Use {
  readonly all: number
  readonly heap: number
  readonly outside: number
}

/** A node's memory usage, in MiB. */
async function memoryOf(id: number): Promise<Use> {
  const response = await fetch(`http://127.0.0.1:${BASE_PORT + 100 + id}/metrics`)
  const text = await response.text()
  const of = (name: string): number =>
    Math.round(Number(new RegExp(`^${name} (\\S+)`, 'm').exec(text)?.[1]) / MIB)
  return {
    all: of('process_resident_memory_bytes'),
    heap: of('nodejs_heap_size_total_bytes'),
    outside: of('nodejs_external_memory_bytes'),
  }
}

const random = new SeededRandom(1)
const counts = { done: 0, found: 0, rejected: 0, failed: 0 }

function operation(kv: RingKvClient, number: number): Promise<unknown> {
  const key = `key-${random.integer(0, KEYS - 1)}`
  if (number % 8 === 7) return kv.delete(key)
  if (number % 8 === 6) return kv.get(key).then((entry) => entry && counts.found++)
  return kv.put(key, VALUE)
}

/** Starts operations at the configured rate until `untilMs`. */
async function load(kv: RingKvClient, untilMs: number): Promise<void> {
  const startedMs = performance.now()
  let begun = 0
  while (performance.now() < untilMs) {
    const due = Math.floor(((performance.now() - startedMs) / 1000) * RATE)
    for (; begun < due; begun++) {
      operation(kv, begun).then(
        () => counts.done++,
        (error: unknown) => {
          if (error instanceof RingKvError && error.code === 'OVERLOADED') counts.rejected++
          else counts.failed++
        },
      )
    }
    await pause(TICK_MS)
  }
}

const children = NODES.map(start)
try {
  const kv = await connected()
  const untilMs = performance.now() + MINUTES * MINUTE_MS
  const loading = load(kv, untilMs)
  const seen: Use[][] = []
  console.log(`limit ${LIMIT_BYTES / MIB} MiB per node; total (heap, off-heap) in MiB`)
  for (let minute = 1; minute <= MINUTES; minute++) {
    await pause(MINUTE_MS)
    const uses = await Promise.all(NODES.map(memoryOf))
    seen.push(uses)
    const shown = uses.map(({ all, heap, outside }) => `${all} (${heap}, ${outside})`)
    console.log(
      `${minute} min  ${shown.join('  ')}  done ${counts.done} rejected ${counts.rejected}`,
    )
  }
  await loading
  await kv.close()
  const most = Math.round(Math.max(...children.map(({ pid }) => peakMib(pid!))))
  const before = Math.max(...(seen[Math.floor((MINUTES * 2) / 3) - 1] ?? []).map(({ all }) => all))
  const last = Math.max(...seen.at(-1)!.map(({ all }) => all))
  const isFlat = last <= before * GROWTH_MAX
  console.log(
    `peak ${most} MiB; ${before} after two thirds, ${last} at the end; ${counts.failed} failed`,
  )
  console.log(`${counts.found} gets found a value`)
  if (most > LIMIT_BYTES / MIB || !isFlat || counts.failed + counts.rejected > 0)
    process.exitCode = 1
} finally {
  for (const child of children) child.kill()
  await Promise.all(children.map((child) => new Promise((resolve) => child.once('exit', resolve))))
  rmSync(data, { recursive: true, force: true })
}
