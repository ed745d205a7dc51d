/** The record type that the readers of all input formats pass to the loader. */
import { CliError, EXIT_USAGE, usageError } from '../base/exit.ts'
import { messageOf } from '../base/message-of.ts'
import { formatBytes } from '../syntax/units.ts'
import type { LoadRow } from './row.ts'

/**
 * One unit of the input: a line, or an element of a JSON array. The loader counts them, and an
 * interrupted load resumes by that count.
 */
export interface InputRecord {
  /** The 1-based line on which the record starts. */
  readonly line: number
  /** Bytes of input. */
  readonly size: number
  /**
   * Undefined for a blank line or a header. Throws a usage error for an invalid row.
   * @param valueBytesMax a value that is evidently larger is refused without being parsed
   */
  parse(valueBytesMax?: number): LoadRow | undefined
}

/** Large enough for the largest request in base64. A reader buffers at most one such record. */
export const RECORD_BYTES_MAX = 32 << 20

/** In an input of more rows than this, no single row decides how the others are read. */
export const FEW_ROWS = 10

/** A fatal error for the load: the rest of the record is not read. */
export function recordTooLong(line: number): CliError {
  return usageError(
    `line ${line}: too long; the limit for a row is ${formatBytes(RECORD_BYTES_MAX)}`,
  )
}

/** Stops the load: the input is ambiguous, and the option may also change the earlier rows. */
export class OptionNeeded extends CliError {
  constructor(message: string) {
    super(EXIT_USAGE, message)
  }
}

/** Adds the place to an error, which still stops the load if it did. */
export function errorAt(place: string, error: unknown): CliError {
  const message = `${place}: ${messageOf(error)}`
  return error instanceof OptionNeeded ? new OptionNeeded(message) : usageError(message)
}
