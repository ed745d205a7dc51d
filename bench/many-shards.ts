/**
 * Measures the cost of many idle shards. Three `kvd` processes on loopback are bootstrapped,
 * restarted and left idle, and then one is killed. It prints the time until all nodes are ready
 * after each start, the resource usage of an idle node, and the time until every shard has a leader
 * again after the kill.
 *
 * Run with `npm run bench:shards -- --shards 2000 [--base-port 29500] [--data DIRECTORY] [--idle
 * SECONDS] [--settle SECONDS] [--rivals N]` after `npm run build`. `--rivals` starts threads that
 * compete for the CPUs during the elections after the kill.
 */
import { spawn, type ChildProcess } from 'node:child_process'
import { once } from 'node:events'
import { createWriteStream, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as pause } from 'node:timers/promises'
import { parseArgs } from 'node:util'
import { Worker } from 'node:worker_threads'
import { residentMib, cpuSeconds } from './process-usage.ts'

const NODES = [1, 2, 3] as const
/**
 * Poll interval in milliseconds. Each poll visits every shard, so faster polling slows elections.
 */
const POLL_MS = 200
const WAIT_MAX_MS = 300_000

const { values } = parseArgs({
  options: {
    shards: { type: 'string', default: '2000' },
    'base-port': { type: 'string', default: '29500' },
    data: { type: 'string', default: '' },
    idle: { type: 'string', default: '60' },
    // Seconds until leaders are balanced and all shards hibernate.
    settle: { type: 'string', default: '240' },
    rivals: { type: 'string', default: '0' },
    'node-flags': { type: 'string', default: '' },
  },
})
const settleMs = Number(values.settle) * 1000
const basePort = Number(values['base-port'])
const data = values.data === '' ? mkdtempSync(join(tmpdir(), 'ringkv-shards-')) : values.data
const program = join(import.meta.dirname, '..', '..', 'dist', 'cli', 'kvd.js')
const members = NODES.map((node) => `${node}=127.0.0.1:${basePort + node}`).join(',')
const children = new Map<number, ChildProcess>()

function start(node: number): void {
  const flags = [
    ...['--node-id', `${node}`, '--cluster-id', 'many-shards', '--members', members],
    ...['--listen', `127.0.0.1:${basePort + node}`, '--http', `127.0.0.1:${basePort + 10 + node}`],
    ...['--data', join(data, `${node}`), '--initial-shards', values.shards, '--insecure'],
  ]
  const nodeFlags = values['node-flags'].split(' ').filter((flag) => flag !== '')
  const child = spawn(process.execPath, [...nodeFlags, program, ...flags], {
    stdio: ['ignore', 'ignore', 'pipe'],
  })
  child.stderr.pipe(createWriteStream(join(data, `${node}.log`), { flags: 'a' }))
  children.set(node, child)
}

async function end(node: number, signal: NodeJS.Signals): Promise<void> {
  const child = children.get(node)
  if (child === undefined) return
  children.delete(node)
  if (child.exitCode !== null) return
  const over = once(child, 'exit')
  child.kill(signal)
  await over
}

async function isReady(node: number): Promise<boolean> {
  try {
    return (await fetch(`http://127.0.0.1:${basePort + 10 + node}/readyz`)).ok
  } catch {
    return false
  }
}

/** Waits until every replica on these nodes knows a leader. Returns the seconds since `sinceMs`. */
async function allReady(nodes: readonly number[], sinceMs: number): Promise<number> {
  const missing = new Set(nodes)
  while (missing.size > 0) {
    for (const node of missing) {
      if (await isReady(node)) missing.delete(node)
      if (children.get(node)?.exitCode != null) throw new Error(`node ${node} exited: see ${data}`)
    }
    if (performance.now() - sinceMs > WAIT_MAX_MS)
      throw new Error(`not ready: ${[...missing].join()}`)
    await pause(POLL_MS)
  }
  return (performance.now() - sinceMs) / 1000
}

/** The number of shards that the node leads. */
async function ledBy(node: number): Promise<number> {
  const response = await fetch(`http://127.0.0.1:${basePort + 10 + node}/metrics`)
  return Number(/^ringkv_shard_leaders (\d+)$/m.exec(await response.text())![1])
}

/**
 * Waits until these nodes lead all shards, and returns the seconds since `sinceMs`. Readiness is
 * not enough, because the nodes still report ready before they detect the failure.
 */
async function allLed(nodes: readonly number[], sinceMs: number): Promise<number> {
  for (;;) {
    const led = await Promise.all(nodes.map(ledBy))
    const seconds = (performance.now() - sinceMs) / 1000
    if (led.reduce((sum, each) => sum + each, 0) === Number(values.shards)) return seconds
    if (seconds * 1000 > WAIT_MAX_MS) throw new Error(`nodes lead ${led.join(' and ')} shards`)
    await pause(POLL_MS)
  }
}

/** A node's cumulative CPU seconds and current resident MiB. */
function used(node: number): { readonly cpu: number; readonly rss: number } {
  const { pid } = children.get(node)!
  return { cpu: cpuSeconds(pid!), rss: residentMib(pid!) }
}

async function idle(): Promise<void> {
  await pause(settleMs)
  const nodes = [...children.keys()]
  const before = nodes.map(used)
  const seconds = Number(values.idle)
  await pause(seconds * 1000)
  const after = nodes.map(used)
  const cores = after.map(({ cpu }, at) => (((cpu - before[at]!.cpu) / seconds) * 100).toFixed(1))
  const memory = after.map(({ rss }) => rss.toFixed(0))
  console.log(`idle: ${cores.join(', ')} % of a core; ${memory.join(', ')} MiB resident`)
}

async function startAll(what: string): Promise<void> {
  const sinceMs = performance.now()
  for (const node of NODES) start(node)
  const seconds = await allReady(NODES, sinceMs)
  const cpu = NODES.map((node) => used(node).cpu.toFixed(1))
  console.log(`${what}: ready after ${seconds.toFixed(1)} s; ${cpu.join(', ')} s of CPU time`)
}

try {
  console.log(`${values.shards} shards, three replicas each, on three nodes`)
  await startAll('founded')
  await idle()
  for (const node of NODES) await end(node, 'SIGTERM')
  await startAll('restarted after graceful shutdown')
  await idle()
  for (const node of NODES) await end(node, 'SIGKILL')
  await startAll('restarted after all were killed')
  await pause(settleMs)
  const rivals = Array.from({ length: Number(values.rivals) }, () => {
    return new Worker('for (;;);', { eval: true })
  })
  // The threads must not keep this process alive if the elections fail.
  for (const rival of rivals) rival.unref()
  const count = await ledBy(1)
  const killedMs = performance.now()
  await end(1, 'SIGKILL')
  const led = await allLed([2, 3], killedMs)
  console.log(
    `killed the leader of ${count} shards: all shards have a leader after ${led.toFixed(1)} s`,
  )
  for (const rival of rivals) await rival.terminate()
  await idle()
} finally {
  for (const node of NODES) await end(node, 'SIGKILL')
  if (values.data === '') rmSync(data, { recursive: true, force: true })
}
