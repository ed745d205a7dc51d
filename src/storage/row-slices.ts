/**
 * Divides a list of reads into slices of about a given number of bytes. The size of a row is not
 * known before it is read, so the first slice has few rows, and each later one goes by the rows
 * that have been seen.
 */
import { KEYS_PER_READ_BATCH, rowBytes, type Row, type ScanRange } from './engine.ts'

/** The reads that remain. Their owner removes those whose rows it has received. */
export interface WantedRows {
  readonly keys: readonly Buffer[]
  readonly ranges: readonly ScanRange[]
  /** The expected size of a row, in bytes. */
  readonly meanBytes: number
}

export interface Slice {
  readonly keys: readonly Buffer[]
  readonly ranges: readonly ScanRange[]
  /** An estimate. */
  readonly bytes: number
}

/** The least estimates for a key and for a range, in bytes. They bound the rows of a slice. */
const KEY_BYTES_MIN = 2 << 10
const RANGE_BYTES_MIN = 16 << 10
/** A slice has at most this many times the reads of the one before it. */
const GROWTH = 4
const READS_MAX = 512

export class RowSlices {
  private readonly wanted: WantedRows
  private readsMax = KEYS_PER_READ_BATCH
  /** The mean size of the results of the last slice, in bytes. */
  private seenBytes = 0

  constructor(wanted: WantedRows) {
    this.wanted = wanted
  }

  get isDone(): boolean {
    return this.wanted.keys.length + this.wanted.ranges.length === 0
  }

  /** The first of the remaining reads: at least one, if any remain. */
  next(room: number): Slice {
    const { wanted, readsMax } = this
    const expected = Math.max(wanted.meanBytes, this.seenBytes)
    const keyBytes = Math.max(expected, KEY_BYTES_MIN)
    const keys = wanted.keys.slice(0, Math.min(readsMax, Math.ceil(room / keyBytes)))
    const ranges: ScanRange[] = []
    let bytes = keys.length * keyBytes
    for (const range of wanted.ranges) {
      if (bytes >= room || ranges.length >= readsMax) break
      ranges.push(range)
      bytes += Math.max(expected, range.maxBytes ?? RANGE_BYTES_MIN)
    }
    return { keys, ranges, bytes }
  }

  /** Takes the results of a slice into account, and returns their size in bytes. */
  observe(values: readonly (Buffer | undefined)[], pages: readonly (readonly Row[])[]): number {
    const count = values.length + pages.length
    if (count === 0) return 0
    let bytes = 0
    for (const value of values) bytes += value?.length ?? 0
    for (const rows of pages) for (const row of rows) bytes += rowBytes(row)
    this.seenBytes = bytes / count
    this.readsMax = Math.min(GROWTH * this.readsMax, READS_MAX)
    return bytes
  }
}
