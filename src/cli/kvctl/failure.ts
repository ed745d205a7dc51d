/** How the programs of RingKV end after an error. */
import { CommanderError } from 'commander'
import type { Hints } from '../../base/hints.ts'
import { EXIT_OK, EXIT_USAGE, exitCodeOf } from './exit.ts'

/** Says what went wrong, and sets the exit code. The process ends when its work is done. */
export async function endWith(error: unknown, hints?: Hints, user?: string): Promise<void> {
  if (error instanceof CommanderError) {
    // Commander has printed what is wrong, or the help that was asked for.
    process.exitCode = error.exitCode === 0 ? EXIT_OK : EXIT_USAGE
    return
  }
  // Most commands never need it, and start sooner without.
  const { describeError } = await import('./describe-error.ts')
  const message = describeError(error, hints, user)
  if (message !== '') process.stderr.write(`${message}\n`)
  process.exitCode = exitCodeOf(error)
}
