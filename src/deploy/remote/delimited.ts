/**
 * Separates a script's output from the text around it. sshd starts every command with the user's
 * login shell, whose startup files and exit traps may print anything, and ssh adds banners.
 */
import { randomUUID } from 'node:crypto'
import type { ProcessResult } from './process.ts'

export class Delimited {
  private readonly delimiter = randomUUID()

  /** Makes a script print the delimiter before and after its own output, on both streams. */
  wrap(script: string): string {
    const print = `echo ${this.delimiter}; echo ${this.delimiter} >&2`
    return `${print}\n(\n${script}\n); status=$?; ${print}; exit $status\n`
  }

  /** Whether the script has run from its start to its end. */
  isComplete({ stdout }: ProcessResult): boolean {
    return this.split(stdout).length === 3
  }

  /** Keeps only what the script has printed. If it has not started, the output says why. */
  unwrap({ code, stdout, stderr }: ProcessResult): ProcessResult {
    return {
      code,
      stdout: this.split(stdout)[1] ?? stdout,
      stderr: this.split(stderr)[1] ?? stderr,
    }
  }

  private split(text: string): readonly string[] {
    return text.split(`${this.delimiter}\n`)
  }
}
