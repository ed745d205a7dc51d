/**
 * Prints a line for each finished test file, and at the end the CPU time, the failures and one
 * total.
 */
import { COUNTS_CHILDREN, cpuSeconds } from './cpu-time.ts'
import type { Result } from './job.ts'

const SLOWEST_SHOWN = 10
/**
 * The share of a run's CPU time above which a file is far slower than the rest. A share does not
 * depend on the machine's speed or load. It is several times that of the slowest quick files,
 * because the first file of a worker also pays for loading and optimizing the shared code.
 */
const SHARE_MAX = 0.06

export class Report {
  private readonly files: number
  private readonly print: (line: string) => void
  private readonly maySkip: (title: string) => boolean
  private readonly startedMs = new Map<string, number>()
  private readonly cpuOfFiles = new Map<string, number>()
  private readonly failures: string[] = []
  private readonly skipped: string[] = []
  private passed = 0
  private done = 0

  constructor(files: number, print: (line: string) => void, maySkip: (title: string) => boolean) {
    this.files = files
    this.print = print
    this.maySkip = maySkip
  }

  started(file: string): void {
    this.startedMs.set(file, performance.now())
  }

  /** `output`, which the file has printed, is shown only if the file failed. */
  finished(file: string, result: Result, output: string): void {
    const failures = [...result.failures]
    for (const title of result.skipped) {
      if (this.maySkip(title)) this.skipped.push(`${file}: ${title}`)
      else failures.push(`${title}\nwas skipped unexpectedly`)
    }
    this.passed += result.passed
    this.cpuOfFiles.set(file, result.cpuSeconds)
    this.failures.push(...failures.map((text) => `${file}: ${text}`))
    const verdict = failures.length === 0 ? 'ok  ' : 'FAIL'
    const cpu = `${result.cpuSeconds.toFixed(1)} s of CPU`
    this.print(`[${++this.done}/${this.files}] ${verdict} ${this.withTime(file)}, ${cpu}`)
    if (failures.length > 0) this.print([output, ...failures].join('\n'))
    this.startedMs.delete(file)
  }

  printRunning(): void {
    const files = [...this.startedMs.keys()].map((file) => this.withTime(file))
    this.print(`running: ${files.join(', ')}`)
  }

  /** Fails each file that is far slower than the rest, unless it is `exempt`. */
  rejectSlowFiles(exempt: readonly string[]): void {
    const total = this.cpuOfAllFiles()
    for (const [file, seconds] of this.cpuOfFiles) {
      if (seconds <= SHARE_MAX * total || exempt.includes(file)) continue
      this.failures.push(
        `${file}: is too slow for \`npm test\`\n` +
          `It used ${seconds.toFixed(1)} of ${total.toFixed(0)} CPU seconds, and the limit is ` +
          `${100 * SHARE_MAX}%. Make it cheaper, or list it in test/runner/slow-files.ts.`,
      )
    }
  }

  /** Prints the summary, and returns whether the run succeeded. */
  end(): boolean {
    const { passed, failures, skipped } = this
    for (const file of this.startedMs.keys()) failures.push(`${file}: did not finish`)
    this.printCpuTime()
    for (const text of skipped) this.print(`skipped ${text}`)
    for (const text of failures) this.print(`\nfailed ${text}`)
    this.print(`\n${passed} passed, ${failures.length} failed, ${skipped.length} skipped`)
    return failures.length === 0 && passed + skipped.length > 0
  }

  private cpuOfAllFiles(): number {
    return [...this.cpuOfFiles.values()].reduce((sum, seconds) => sum + seconds, 0)
  }

  private printCpuTime(): void {
    const slowest = [...this.cpuOfFiles].sort(([, a], [, b]) => b - a).slice(0, SLOWEST_SHOWN)
    this.print('\nslowest files, by CPU time:')
    for (const [file, seconds] of slowest)
      this.print(`${seconds.toFixed(1).padStart(7)} s  ${file}`)
    const [total, scope] = COUNTS_CHILDREN
      ? [cpuSeconds(), 'including child processes']
      : [cpuSeconds() + this.cpuOfAllFiles(), 'without the processes that tests start']
    this.print(`CPU time: ${total.toFixed(1)} s, ${scope}`)
  }

  private withTime(file: string): string {
    return `${file} (${((performance.now() - this.startedMs.get(file)!) / 1000).toFixed(1)} s)`
  }
}
