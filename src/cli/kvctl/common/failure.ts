/** The top-level error handler of the command-line programs. */
import { CommanderError } from 'commander'
import type { Hints } from '../../../base/hints.ts'
import { EXIT_OK, EXIT_USAGE, exitCodeOf } from '../../../base/exit.ts'

/** Prints the error and sets the exit code. The process exits when its pending work is done. */
export async function reportFailure(error: unknown, hints?: Hints): Promise<void> {
  if (error instanceof CommanderError) {
    // Commander has already printed the usage error or the requested help.
    process.exitCode = error.exitCode === 0 ? EXIT_OK : EXIT_USAGE
    return
  }
  // Imported lazily to keep startup fast; most runs never need it.
  const { describeError } = await import('../output/describe-error.ts')
  const message = describeError(error, hints)
  if (message !== '') process.stderr.write(`${message}\n`)
  process.exitCode = exitCodeOf(error)
}
