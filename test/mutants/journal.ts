/**
 * The mutants that a long run has caught so far, in a file, so that the run can be resumed. A line
 * holds a hash of the mutant, its source file and its tests. A mutant therefore runs again if it
 * was not caught, or if one of those has changed since.
 */
import { createHash } from 'node:crypto'
import { appendFileSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Mutant } from './mutant.ts'

export class Journal {
  private readonly path: string
  private readonly project: string
  private readonly lines: Set<string>

  /** @param project the directory that has the code under test, without any mutant */
  constructor(path: string, project: string) {
    this.path = path
    this.project = project
    // This also ends a line that a crash has cut short.
    appendFileSync(path, '\n')
    this.lines = new Set(readFileSync(path, 'utf8').split('\n'))
  }

  hasCaught(mutant: Mutant): boolean {
    return this.lines.has(this.lineOf(mutant))
  }

  recordCaught(mutant: Mutant): void {
    appendFileSync(this.path, `${this.lineOf(mutant)}\n`)
  }

  private lineOf(mutant: Mutant): string {
    const hash = createHash('sha256').update(JSON.stringify(mutant))
    for (const file of [mutant.where, ...(mutant.caughtBy.tests ?? [])]) {
      hash.update(readFileSync(join(this.project, file)))
    }
    return `${mutant.name} ${hash.digest('hex')}`
  }
}
