/**
 * `npm run fuzz`: runs the property tests with a fresh seed, then feeds corrupted input to every
 * decoder until the time is up. Decoding runs in a worker thread, so that an infinite loop is
 * detected too. Exits with 1 if it finds a fault.
 */
import { spawnSync } from 'node:child_process'
import { randomInt } from 'node:crypto'
import { parseArgs } from 'node:util'
import { setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'
import { isMainThread, Worker, workerData } from 'node:worker_threads'
import { runCase, textOf } from './run.ts'
import { TARGETS } from './targets/index.ts'

const USAGE = `npm run fuzz: explores the property tests and the decoders. Exit code 1 when one fails.

  --seed N          the seed (default: a fresh one)
  --only PART       "properties" or "decoders"
  --times N         properties: N times the usual number of cases (default 1)
  --minutes N       decoders: duration (default 1)
  --cases N         decoders: stop after N seeds
  --target NAME     only this decoder
`
const STUCK_MS = 30_000
/** Warm-up rounds, after which caches are full and memory must stop growing. */
const WARM_ROUNDS = 200
const LEAK_BYTES_MAX = 64 << 20

interface Job {
  readonly endsInMs: number
  readonly seed: number
  readonly cases: number
  readonly target: string | undefined
  /** The index of the current target, and the current seed. */
  readonly progress: Int32Array
}

function main(): void {
  const { values } = parseArgs({
    options: {
      help: { type: 'boolean', default: false },
      minutes: { type: 'string', default: '1' },
      seed: { type: 'string', default: String(randomInt(2 ** 30)) },
      only: { type: 'string' },
      times: { type: 'string', default: '1' },
      cases: { type: 'string', default: 'Infinity' },
      target: { type: 'string' },
    },
  })
  if (values.help) {
    console.log(USAGE)
    process.exit(0)
  }
  const only = values.target === undefined ? values.only : 'decoders'
  if (![undefined, 'properties', 'decoders'].includes(only)) throw new Error(USAGE)
  console.log(`seed ${values.seed}`)
  if (only !== 'decoders') {
    const env = { ...process.env, PROPERTY_SEED: values.seed, PROPERTY_SCALE: values.times }
    const args = ['test', '--', '--properties', 'unit']
    if (spawnSync('npm', args, { env, stdio: 'inherit' }).status !== 0) process.exitCode = 1
  }
  if (only === 'properties') return
  runWithWatchdog({
    endsInMs: 60_000 * Number(values.minutes),
    seed: Number(values.seed),
    cases: Number(values.cases),
    target: values.target,
    progress: new Int32Array(new SharedArrayBuffer(8)),
  })
}

/** Returns the number of faults. */
async function run({
  endsInMs,
  seed: first,
  cases,
  target: wanted,
  progress,
}: Job): Promise<number> {
  const targets = TARGETS.filter(({ name }) => wanted === undefined || name === wanted)
  if (targets.length === 0) throw new Error(`there is no target "${wanted}"`)
  const failed = new Set<string>()
  const endMs = performance.now() + endsInMs
  let seed = first
  let warmBytes = Infinity
  for (; seed < first + cases && performance.now() < endMs; seed++) {
    if (seed === first + WARM_ROUNDS) warmBytes = usedBytes()
    for (const target of targets) {
      if (failed.has(target.name)) continue
      progress.set([TARGETS.indexOf(target), seed])
      const fault = await runCase(target, seed)
      if (fault === undefined) continue
      failed.add(target.name)
      console.log(`${textOf(fault)}\n`)
    }
  }
  const leaked = usedBytes() - warmBytes
  if (leaked > LEAK_BYTES_MAX) {
    failed.add('memory')
    console.log(`${leaked >> 20} MiB more are in use than after ${WARM_ROUNDS} rounds`)
  }
  const count = (seed - first) * targets.length
  console.log(`${count} cases for ${targets.length} decoders, ${failed.size} faults`)
  return failed.size
}

function usedBytes(): number {
  setFlagsFromString('--expose-gc')
  ;(runInNewContext('gc') as () => void)()
  const { heapUsed, external } = process.memoryUsage()
  return heapUsed + external
}

/** Runs the job in a worker thread, and exits the process if it hangs. */
function runWithWatchdog(job: Job): void {
  const worker = new Worker(new URL(import.meta.url), { workerData: job })
  let last = ''
  let sinceMs = performance.now()
  const timer = setInterval(() => {
    const now = job.progress.join()
    if (now !== last) [last, sinceMs] = [now, performance.now()]
    else if (performance.now() - sinceMs > STUCK_MS) {
      const [target, seed] = job.progress
      console.log(`${TARGETS[target!]!.name} does not end, seed ${seed}`)
      process.exit(1)
    }
  }, 1000)
  worker.on('exit', (code) => {
    clearInterval(timer)
    if (code !== 0) process.exitCode = code
  })
}

if (isMainThread) main()
else process.exitCode = (await run(workerData as Job)) === 0 ? 0 : 1
