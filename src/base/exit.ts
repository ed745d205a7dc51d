/** Exit codes of the command-line programs, and the errors that carry them. */
import { ERROR_TABLE, FatalError, RingKvError } from './errors.ts'

export const EXIT_OK = 0
export const EXIT_FAILED = 1
export const EXIT_USAGE = 2
export const EXIT_NOT_FOUND = 3
export const EXIT_CONFLICT = 4
/** No node responded or could serve the request. A later retry may succeed. */
export const EXIT_UNAVAILABLE = 5
/** The cluster responds but is unhealthy, as reported by `kvctl status`. */
export const EXIT_UNHEALTHY = 6
export const EXIT_INTERRUPTED = 130

/** Ends the command with this exit code after printing `message` (unless empty). */
export class CliError extends Error {
  override readonly name = 'CliError'
  readonly exitCode: number

  constructor(exitCode: number, message: string) {
    super(message)
    this.exitCode = exitCode
  }
}

/** Several independent operations failed. Each error is printed; the first sets the exit code. */
export class Failures extends CliError {
  readonly errors: readonly unknown[]

  constructor(errors: readonly unknown[]) {
    super(exitCodeOf(errors[0]), `${errors.length} operations failed`)
    this.errors = errors
  }
}

export function usageError(message: string): CliError {
  return new CliError(EXIT_USAGE, message)
}

export function exitCodeOf(error: unknown): number {
  if (error instanceof CliError || error instanceof FatalError) return error.exitCode
  if (error instanceof RingKvError) return ERROR_TABLE[error.code].exit
  return EXIT_FAILED
}
