/**
 * Checks that MVCC garbage collection returns disk space. Three real nodes overwrite a few keys in
 * a keyspace with a short retention, and then go idle. Every few seconds it prints each node's disk
 * usage (engine and log) and the usage that `kvctl keyspace show` reports.
 *
 *   npm run bench:retention -- --write 20s --retention 1min --watch 200s
 *
 * Exits with 1 if, at the end, the engine uses more than a quarter of its peak size, or the
 * keyspace still reports history.
 */
import { spawn, type ChildProcess } from 'node:child_process'
import { mkdtempSync, readdirSync, rmSync, statSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as pause } from 'node:timers/promises'
import { parseArgs } from 'node:util'
import { AdminClient } from '../src/client/api/admin-client.ts'
import { RingKv, type RingKvClient } from '../src/client/index.ts'
import { duration } from '../src/config/units.ts'

const { values } = parseArgs({
  options: {
    write: { type: 'string', default: '20s' },
    retention: { type: 'string', default: '1min' },
    watch: { type: 'string', default: '200s' },
    every: { type: 'string', default: '5s' },
    keys: { type: 'string', default: '1000' },
    'value-bytes': { type: 'string', default: '8000' },
    'in-flight': { type: 'string', default: '128' },
    'base-port': { type: 'string', default: '7760' },
  },
})
const WRITE_MS = duration.parse(values.write)
const WATCH_MS = duration.parse(values.watch)
const EVERY_MS = duration.parse(values.every)
const KEYS = Number(values.keys)
const VALUE_BYTES = Number(values['value-bytes'])
const IN_FLIGHT = Number(values['in-flight'])
const BASE_PORT = Number(values['base-port'])
const KEYSPACE = 'overwritten'
const NODES = [1, 2, 3]
const ENDPOINTS = NODES.map((id) => `127.0.0.1:${BASE_PORT + id}`)
const MIB = 2 ** 20
const LEFT_SHARE_MAX = 1 / 4

const data = mkdtempSync(join(tmpdir(), 'ringkv-retention-'))
const members = NODES.map((id) => `${id}=127.0.0.1:${BASE_PORT + id}`).join(',')

function start(id: number): ChildProcess {
  const flags = [
    ...['--node-id', String(id), '--cluster-id', 'retention', '--members', members],
    ...['--listen', `127.0.0.1:${BASE_PORT + id}`, '--http', `127.0.0.1:${BASE_PORT + 100 + id}`],
    ...['--data', join(data, `node-${id}`), '--log-level', 'warn'],
  ]
  const program = join(import.meta.dirname, '..', 'dist', 'cli', 'kvd.js')
  return spawn(process.execPath, [program, '--insecure', ...flags], { stdio: 'inherit' })
}

async function eventually<Result>(call: () => Promise<Result>): Promise<Result> {
  for (let tries = 0; ; tries++) {
    try {
      return await call()
    } catch (error) {
      if (tries === 30) throw error
      await pause(1000)
    }
  }
}

/** The total size of the files in a directory, in bytes. Files deleted meanwhile count as 0. */
function sizeOf(directory: string): number {
  let bytes = 0
  for (const name of readdirSync(directory)) {
    bytes += statSync(join(directory, name), { throwIfNoEntry: false })?.blocks ?? 0
  }
  return bytes * 512
}

let written = 0

async function overwrite(kv: RingKvClient, untilMs: number): Promise<void> {
  const filler = 'x'.repeat(VALUE_BYTES)
  while (performance.now() < untilMs) {
    const number = written++
    await kv.put(`key-${number % KEYS}`, `${number}${filler}`.slice(0, VALUE_BYTES))
  }
}

const children = NODES.map(start)
const admin = new AdminClient(ENDPOINTS, { timeoutMs: 10_000 })
try {
  const retentionMs = duration.parse(values.retention)
  await eventually(() => admin.createKeyspace({ name: KEYSPACE, retentionMs }))
  const kv = await eventually(() => RingKv.connect(ENDPOINTS, { keyspace: KEYSPACE }))
  const startedMs = performance.now()
  const writing = Promise.all(
    Array.from({ length: IN_FLIGHT }, () => overwrite(kv, startedMs + WRITE_MS)),
  )
  let most = 0
  let last = 0
  let historyBytes = 0
  console.log('disk usage per node in MiB (engine+log); usage from `kvctl keyspace show`')
  while (performance.now() < startedMs + WRITE_MS + WATCH_MS) {
    await pause(EVERY_MS)
    const rows = NODES.map((id) => sizeOf(join(data, `node-${id}`, 'kv')) / MIB)
    const logs = NODES.map((id) => sizeOf(join(data, `node-${id}`, 'raft')) / MIB)
    last = Math.max(...rows)
    most = Math.max(most, last)
    const { keyspace } = await admin.showKeyspace(KEYSPACE)
    historyBytes = keyspace?.historyBytes ?? 0
    const seconds = Math.round((performance.now() - startedMs) / 1000)
    const disks = rows.map((size, i) => `${size.toFixed(0)}+${logs[i]!.toFixed(0)}`.padStart(9))
    console.log(
      `${String(seconds).padStart(4)} s ${disks.join('')}  ${keyspace?.keys} keys, ` +
        `${((keyspace?.bytes ?? 0) / MIB).toFixed(1)} MiB, history ` +
        `${(historyBytes / MIB).toFixed(1)} MiB, ${written} written`,
    )
  }
  await writing
  await kv.close()
  if (last > most * LEFT_SHARE_MAX || historyBytes > 0) process.exitCode = 1
} finally {
  admin.close()
  for (const child of children) child.kill()
  await Promise.all(children.map((child) => new Promise((resolve) => child.once('exit', resolve))))
  rmSync(data, { recursive: true, force: true })
}
