/** Records the finished steps of filling a store, so that a later run continues after them. */
import { existsSync, readFileSync, writeFileSync } from 'node:fs'

export class Journal {
  private readonly file: string
  private readonly results: Record<string, unknown>

  constructor(file: string) {
    this.file = file
    this.results = existsSync(file)
      ? (JSON.parse(readFileSync(file, 'utf8')) as typeof this.results)
      : {}
  }

  /** Runs the step, or returns what it returned in an earlier run. */
  async once<Result>(step: string, run: () => Promise<Result>): Promise<Result> {
    if (step in this.results) console.error(`${step}: taken from an earlier run`)
    else {
      const startMs = performance.now()
      this.results[step] = (await run()) ?? null
      writeFileSync(this.file, JSON.stringify(this.results))
      console.error(`${step}: ${Math.round((performance.now() - startMs) / 1000)} s`)
    }
    return this.results[step] as Result
  }
}
