/**
 * A pool of worker processes that runs seeds in parallel. A seed that crashes or hangs its process
 * fails like any other, and the remaining seeds continue. Workers are replaced periodically, so
 * leaks from earlier runs do not accumulate.
 */
import { fork, type ChildProcess } from 'node:child_process'
import { V8_OPTIONS } from '../runner/v8-options.ts'
import { replayCommand } from './flags.ts'
import type { Report, RunSummary } from './report.ts'

/** The message that a worker sends when a seed has ended. */
export interface SeedEnded {
  readonly summary: RunSummary
  /** The seed's output, for the parent to print. */
  readonly output: readonly string[]
}

/** Seeds per worker process. High enough to amortize JIT warm-up. */
const SEEDS_OF_WORKER = 50
/**
 * Real time after which a seed counts as hung. Five simulated minutes take about ten seconds on an
 * idle machine.
 */
const SEED_HANGS_AFTER_MS = 30 * 60_000
const PROGRESS_EVERY_MS = 30_000
const TERMINAL_PROGRESS_EVERY_MS = 1_000

export class Fleet {
  private readonly report: Report
  private readonly nextSeed: () => number | undefined
  private readonly count: number

  /** @param count the maximum number of seeds that `nextSeed` returns */
  constructor(report: Report, count: number, nextSeed: () => number | undefined) {
    this.report = report
    this.count = count
    this.nextSeed = nextSeed
  }

  async run(workers: number): Promise<void> {
    const { isTTY } = process.stdout
    const everyMs = isTTY ? TERMINAL_PROGRESS_EVERY_MS : PROGRESS_EVERY_MS
    const timer = setInterval(() => this.show(isTTY), everyMs)
    try {
      await Promise.all(Array.from({ length: workers }, () => this.work()))
    } finally {
      clearInterval(timer)
    }
  }

  private async work(): Promise<void> {
    let worker: SeedWorker | undefined
    for (let seed = this.nextSeed(); seed !== undefined; seed = this.nextSeed()) {
      worker ??= new SeedWorker()
      try {
        const { summary, output } = await worker.run(seed)
        this.report.add(summary)
        for (const text of output) console.log(text)
      } catch (error) {
        this.report.addLost(seed)
        console.log(`\nseed ${seed} FAILED: ${(error as Error).message}`)
        console.log(`\nreplay: ${replayCommand(seed)}`)
        worker.end()
        worker = undefined
      }
      if (worker !== undefined && worker.seeds >= SEEDS_OF_WORKER) {
        worker.end()
        worker = undefined
      }
    }
    worker?.end()
  }

  private show(isTerminal: boolean): void {
    const line = this.report.progress(this.count)
    if (isTerminal) process.stdout.write(`\r\x1b[K${line}`)
    else console.log(line)
  }
}

/** A child process that runs this program as a worker. */
class SeedWorker {
  seeds = 0
  private readonly child: ChildProcess

  constructor() {
    this.child = fork(process.argv[1]!, process.argv.slice(2), {
      serialization: 'advanced',
      execArgv: ['--enable-source-maps', ...V8_OPTIONS, ...process.execArgv],
    })
  }

  run(seed: number): Promise<SeedEnded> {
    const { child } = this
    this.seeds++
    return new Promise((resolve, reject) => {
      const complete = (): void => {
        clearTimeout(timer)
        child.off('message', ended)
        child.off('exit', died)
      }
      const timer = setTimeout(() => {
        complete()
        reject(new Error(`no end within ${SEED_HANGS_AFTER_MS / 60_000} minutes`))
      }, SEED_HANGS_AFTER_MS)
      const ended = (message: unknown): void => {
        complete()
        resolve(message as SeedEnded)
      }
      const died = (code: number | null, signal: string | null): void => {
        complete()
        reject(new Error(`its process ended with ${signal ?? `exit code ${code}`}`))
      }
      child.on('message', ended)
      child.on('exit', died)
      child.send(seed)
    })
  }

  end(): void {
    this.child.kill('SIGKILL')
  }
}

/** The worker side: runs the seeds that it receives, one at a time, until the parent exits. */
export function serveFleet(run: (seed: number) => Promise<SeedEnded>): void {
  process.on('message', (seed: number) => {
    void run(seed).then((ended) => process.send!(ended))
  })
  process.on('disconnect', () => process.exit())
}
