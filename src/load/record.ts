/** The record type that the readers of all input formats pass to the loader. */
import { usageError, type CliError } from '../base/exit.ts'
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
