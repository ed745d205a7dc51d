/**
 * The ordered key-value engine that holds the rows of the state machines (docs/design/03-storage.md
 * "Key-value engine"). Two implementations, RocksDB and a memory twin for simulation, pass one
 * suite (test/storage/engine-suite.ts).
 *
 * The contract, for both:
 * - Keys sort by their bytes. Byte strings that a caller passes in must stay unchanged until the
 *   call settles. Those that it gets back are its own and outlive the engine.
 * - A batch is atomic. Once a write has resolved, every later read of this process sees it. But it
 *   is *not* durable; only the Raft log is. `flush` makes every write durable that resolved before
 *   `flush` was called. After any crash a prefix of the batches survives, at least up to the last
 *   `flush` that resolved.
 * - All calls may overlap. Two overlapping writes are applied in either order, so a caller that
 *   needs an order must wait for one write before it makes the next.
 * - On a full disk `write` and `flush` wait until there is space, and `compact` gives up.
 *   Reads go on.
 * - Any other failure of the environment rejects with `FatalError('engine-failed')`, and so does
 *   every call after it; a call after `close` rejects with `RingKvError('SHUTTING_DOWN')`.
 */
import type { WriteBatch } from './write-batch.ts'

/**
 * Values of at least this size go into blob files, so that compaction need not copy them
 * (docs/design/03-storage.md).
 */
export const BLOB_MIN_BYTES = 4096

export interface Row {
  readonly key: Buffer
  readonly value: Buffer
}

/** A half-open range of keys and how much of it to read at once. */
export interface ScanRange {
  readonly gte: Buffer
  readonly lt: Buffer
  /** From the greatest key down. */
  readonly reverse?: boolean | undefined
  /** Limit for the number of rows; none if undefined. */
  readonly limit?: number | undefined
  /**
   * Limit for the bytes of keys and values; none if undefined. The page ends with the row that
   * reaches it. A page has at least one row, if the range has any.
   */
  readonly maxBytes?: number | undefined
  /**
   * A hint: whether the caller will look at the value of this row. If not, the row still comes, but
   * may have another value that is cheaper to read.
   */
  readonly needsValue?: ((key: Buffer) => boolean) | undefined
}

/** The reads that the engine and its snapshots offer. */
export interface EngineReader {
  /** `undefined`: no such row. */
  get(key: Buffer): Promise<Buffer | undefined>
  /** Returns the values in the order of the keys, with one trip to the thread pool. */
  multiGet(keys: readonly Buffer[]): Promise<(Buffer | undefined)[]>
  /**
   * One page of a range, in order. The range is exhausted when the page holds fewer rows than
   * `limit` and fewer bytes than `maxBytes`; otherwise `rangeAfter` names the rest. Opening a scan
   * is expensive: never use it for point reads.
   */
  iterate(range: ScanRange): Promise<Row[]>
}

/** A frozen view. It keeps compaction from dropping superseded rows, so close it soon. */
export interface EngineSnapshot extends EngineReader {
  /** Reads that have begun still finish. Safe to call twice. */
  close(): Promise<void>
}

export interface Engine extends EngineReader {
  /**
   * Applies the batch atomically. The batch must not be changed until the promise settles, and not
   * be used again.
   */
  write(batch: WriteBatch): Promise<void>
  /** Takes a snapshot at once. It holds every write that has resolved. */
  snapshot(): EngineSnapshot
  /** Makes all writes durable that resolved before this call. */
  flush(): Promise<void>
  /**
   * Bytes on disk and in memory of the rows in [gte, lt): an estimate, for balancing and split
   * points. Values in blob files are left out of it.
   */
  approximateSize(gte: Buffer, lt: Buffer): Promise<number>
  /**
   * Frees the space of deleted rows in [gte, lt), except of rows that a snapshot can see. The
   * engine does that by itself only where enough is written. Reads and writes go on during the
   * call, and `close` waits for it.
   */
  compact(gte: Buffer, lt: Buffer): Promise<void>
  /** The engine's own statistic of that name, as text; `undefined` if it has none. */
  property(name: string): Promise<string | undefined>
  /**
   * Refuses new calls, waits for those in flight, and releases files and locks. Safe to call twice.
   */
  close(): Promise<void>
}

/** The rest of `range` after a page whose last row is `last`. */
function rangeAfter(range: ScanRange, last: Row): ScanRange {
  if (range.reverse === true) return { ...range, lt: last.key }
  return { ...range, gte: Buffer.concat([last.key, Buffer.alloc(1)]) }
}

/** Bytes of a row that count against `maxBytes`. */
export function rowBytes(row: Row): number {
  return row.key.length + row.value.length
}

/** Whether a page that `iterate` returned for `range` reached the end of the range. */
export function reachedEnd(range: ScanRange, page: readonly Row[]): boolean {
  if (range.limit !== undefined && page.length >= range.limit) return false
  if (range.maxBytes === undefined) return true
  let bytes = 0
  for (const row of page) bytes += rowBytes(row)
  return bytes < range.maxBytes
}

/** All rows of a range, page by page, each page bounded by `range.limit` and `range.maxBytes`. */
export async function* scanPages(
  reader: Pick<EngineReader, 'iterate'>,
  range: ScanRange,
): AsyncGenerator<Row[]> {
  let rest = range
  for (;;) {
    const page = await reader.iterate(rest)
    if (page.length > 0) yield page
    if (page.length === 0 || reachedEnd(rest, page)) return
    rest = rangeAfter(rest, page[page.length - 1]!)
  }
}
