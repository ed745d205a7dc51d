/** Prints a line for each finished test file, and at the end the failures and one total. */
import type { Result } from './job.ts'

export class Report {
  private readonly files: number
  private readonly print: (line: string) => void
  private readonly maySkip: (title: string) => boolean
  private readonly startedMs = new Map<string, number>()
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
    this.failures.push(...failures.map((text) => `${file}: ${text}`))
    const verdict = failures.length === 0 ? 'ok  ' : 'FAIL'
    this.print(`[${++this.done}/${this.files}] ${verdict} ${this.withTime(file)}`)
    if (failures.length > 0) this.print([output, ...failures].join('\n'))
    this.startedMs.delete(file)
  }

  printRunning(): void {
    const files = [...this.startedMs.keys()].map((file) => this.withTime(file))
    this.print(`running: ${files.join(', ')}`)
  }

  /** Prints the summary, and returns whether the run succeeded. */
  end(): boolean {
    const { passed, failures, skipped } = this
    for (const file of this.startedMs.keys()) failures.push(`${file}: did not finish`)
    for (const text of skipped) this.print(`skipped ${text}`)
    for (const text of failures) this.print(`\nfailed ${text}`)
    this.print(`\n${passed} passed, ${failures.length} failed, ${skipped.length} skipped`)
    return failures.length === 0 && passed + skipped.length > 0
  }

  private withTime(file: string): string {
    return `${file} (${((performance.now() - this.startedMs.get(file)!) / 1000).toFixed(1)} s)`
  }
}
