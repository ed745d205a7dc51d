/**
 * Measures kvctl's startup time:
 *
 * - `--version`: until it exits.
 * - `get`: until it connects to a bare TCP port, so that no cluster affects the measurement.
 * - `dev`: until it reports that its new three-node cluster is running.
 * - For reference, until exit: Node.js alone, an import of the SDK, and a real `get`.
 *
 * Run with `npm run bench:start -- [RUNS] [--old DIR]` after `npm run build`. DIR contains the
 * `dist`, `node_modules` and `package.json` of an older build to compare with. The builds
 * alternate, because machine speed drifts. It prints medians.
 */
import { execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { createServer, type AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { parseArgs } from 'node:util'

const { values, positionals } = parseArgs({
  args: process.argv.slice(2),
  options: { old: { type: 'string' } },
  allowPositionals: true,
})
const runs = Number(positionals[0] ?? 20)
const builds = { new: resolve(import.meta.dirname, '..'), ...(values.old && { old: values.old }) }

const server = createServer((socket) => socket.destroy()).listen(0, '127.0.0.1')
await once(server, 'listening')
const endpoint = `127.0.0.1:${(server.address() as AddressInfo).port}`

type End = 'exit' | 'connection' | 'ready'

/** Milliseconds from starting kvctl until the event `end`. */
async function timeOf(build: string, args: readonly string[], end: End): Promise<number> {
  const sinceMs = performance.now()
  const program = join(resolve(build), 'dist', 'cli', 'kvctl.js')
  const child = spawn(process.execPath, [program, ...args], { stdio: ['pipe', 'pipe', 'ignore'] })
  const exit = once(child, 'exit')
  await {
    exit: () => exit,
    connection: () => once(server, 'connection'),
    ready: () => once(child.stdout, 'data'),
  }[end]()
  const ms = performance.now() - sinceMs
  // SIGINT makes `kvctl dev` stop its nodes too.
  if (end !== 'exit') child.kill(end === 'ready' ? 'SIGINT' : 'SIGKILL')
  child.stdout.resume()
  await exit
  return ms
}

function medianOf(times: number[]): string {
  return `${Math.round(times.sort((a, b) => a - b)[Math.floor(times.length / 2)]!)} ms`
}

const data = mkdtempSync(join(tmpdir(), 'ringkv-start-'))
const place = ['--data', data, '--base-port', '17400']
const COMMANDS: readonly { args: readonly string[]; end: End }[] = [
  { args: ['--version'], end: 'exit' },
  { args: ['get', 'greeting', '--endpoints', endpoint], end: 'connection' },
  { args: ['dev', ...place], end: 'ready' },
  { args: ['dev', '--secure', ...place], end: 'ready' },
]
for (const { args, end } of COMMANDS) {
  const times = new Map<string, number[]>(Object.keys(builds).map((name) => [name, []]))
  for (let run = 0; run < runs; run++) {
    for (const [name, build] of Object.entries(builds)) {
      times.get(name)!.push(await timeOf(build, args, end))
      rmSync(data, { recursive: true, force: true })
    }
  }
  const medians = [...times].map(([name, all]) => `${name} ${medianOf(all)}`)
  const shown = args.slice(0, args[1] === '--secure' ? 2 : 1).join(' ')
  console.log(`kvctl ${shown}: ${medians.join(', ')}`)
}
server.close()

const kvctl = join(builds.new, 'dist', 'cli', 'kvctl.js')
const cluster = spawn(process.execPath, [kvctl, 'dev', ...place])
try {
  await once(cluster.stdout, 'data')
  const there = ['--endpoints', readFileSync(join(data, 'endpoints'), 'utf8').trim()]
  execFileSync(process.execPath, [kvctl, 'put', 'greeting', 'hello', ...there])
  const programs = Object.entries({
    'Node.js alone': ['--eval', '0'],
    'with the SDK': [join(builds.new, 'dist', 'client', 'index.js')],
    'kvctl get, until exit': [kvctl, 'get', 'greeting', ...there],
  }).map(([title, args]) => ({ title, args, times: new Array<number>() }))
  for (let run = 0; run < runs; run++) {
    for (const { args, times } of programs) {
      const sinceMs = performance.now()
      execFileSync(process.execPath, args)
      times.push(performance.now() - sinceMs)
    }
  }
  for (const { title, times } of programs) console.log(`${title}: ${medianOf(times)}`)
} finally {
  cluster.kill('SIGINT')
  await once(cluster, 'exit')
  rmSync(data, { recursive: true, force: true })
}
