/**
 * The storage engine interface: an ordered key-value store for the rows of the state machines. Its
 * two implementations, RocksDB and an in-memory engine for simulation, pass the same test suite
 * (test/storage/engine-suite.ts).
 *
 * The contract:
 * - Keys sort bytewise. Buffers that a caller passes in must stay unchanged until the call settles.
 *   Returned buffers belong to the caller and outlive the engine.
 * - A batch is atomic. Once a write has resolved, every later read in this process sees it, but it
 *   is *not* durable; only the Raft log is. `flush` and `sync` make durable every write that
 *   resolved before the call. After any crash a prefix of the batches survives, at least up to the
 *   last of these calls that resolved.
 * - All calls may overlap. Two overlapping writes are applied in either order, so a caller that
 *   needs an order must wait for one write before issuing the next.
 * - On a full disk, `write`, `flush` and `sync` wait until there is space, `compact` gives up, and
 *   reads continue.
 * - Any other I/O failure rejects with `FatalError('engine-failed')`, and so does every later call.
 *   A call after `close` rejects with `RingKvError('SHUTTING_DOWN')`.
 */
import type { WriteBatch } from './write-batch.ts'

/**
 * Values of at least this many bytes are stored in blob files, so that compaction does not have to
 * copy them.
 */
export const BLOB_MIN_BYTES = 2048

/**
 * Concurrent gets share a thread until they have this many keys. Several threads utilize a disk
 * better than one.
 */
export const KEYS_PER_READ_BATCH = 32

export interface Row {
  readonly key: Buffer
  readonly value: Buffer
}

/**
 * A hint: whether the caller needs the value of this row. If not, the row is still returned, but
 * possibly with a different value that is cheaper to read, such as `stored`.
 */
export type NeedsValue = (key: Buffer, stored: Buffer) => boolean

/** A half-open range of keys and how much of it to read at once. */
export interface ScanRange {
  readonly gte: Buffer
  readonly lt: Buffer
  /** Scans in descending key order. */
  readonly reverse?: boolean | undefined
  /** Limit for the number of rows; none if undefined. */
  readonly limit?: number | undefined
  /**
   * Limit for the bytes of keys and values; none if undefined. The page ends with the row that
   * reaches it. A page has at least one row, if the range has any.
   */
  readonly maxBytes?: number | undefined
  /** What a row counts against `maxBytes`, if not `rowBytes`: for a caller that will enlarge it. */
  readonly bytesOf?: ((row: Row) => number) | undefined
  /** Gives every row an empty value. */
  readonly keysOnly?: boolean | undefined
  /** A hint for ranges of small rows: how many to read per round trip to the engine's threads. */
  readonly rowsPerTrip?: number | undefined
  readonly needsValue?: NeedsValue | undefined
}

/** The reads that the engine and its snapshots offer. */
export interface EngineReader {
  /** Resolves to undefined if the row does not exist. */
  get(key: Buffer): Promise<Buffer | undefined>
  /**
   * Returns the values in the order of the keys, using one round trip to the thread pool.
   * @param maxBytes the reader may omit the values after the one that reaches this total size
   */
  multiGet(
    keys: readonly Buffer[],
    maxBytes?: number,
    needsValue?: NeedsValue,
  ): Promise<(Buffer | undefined)[]>
  /**
   * Returns one page of a range, in order. The range is exhausted when the page has fewer rows than
   * `limit` and fewer bytes than `maxBytes`; otherwise `rangeAfter` gives the remainder. Opening a
   * scan is expensive: never use it for point reads.
   */
  iterate(range: ScanRange): Promise<Row[]>
}

/**
 * A point-in-time view. It prevents compaction from dropping superseded rows, so close it promptly.
 */
export interface EngineSnapshot extends EngineReader {
  /** Reads in flight still complete. Idempotent. */
  close(): Promise<void>
}

export interface Engine extends EngineReader {
  /**
   * Applies the batch atomically. The batch must not be modified until the promise settles, and
   * must not be reused.
   */
  write(batch: WriteBatch): Promise<void>
  /** Takes a snapshot synchronously. It contains every write that has resolved. */
  snapshot(): EngineSnapshot
  /** Makes all writes durable that resolved before this call, and empties the write buffers. */
  flush(): Promise<void>
  /** As durable as `flush`, but it writes no table, and so is much faster on a busy engine. */
  sync(): Promise<void>
  /**
   * Estimates the bytes on disk and in memory of the rows in [gte, lt), for balancing and split
   * points. Values in blob files are not included.
   */
  approximateSize(gte: Buffer, lt: Buffer): Promise<number>
  /**
   * Reclaims the space of deleted rows in [gte, lt), except rows visible to a snapshot. The engine
   * does this automatically only in ranges that receive enough writes. Reads and writes continue
   * during the call, and `close` waits for it. Resolves to false if the disk has too little space.
   * @param liveShare the estimated fraction of the range's bytes that is not deleted; 1 by default
   */
  compact(gte: Buffer, lt: Buffer, liveShare?: number): Promise<boolean>
  /** The setting `diskReserve`, or more if the next compaction may need more free space. */
  reserveBytes?(): Promise<number>
  /** Starts no further compaction for `compact` or on its own, so that `close` need not wait. */
  stopCompactions?(): void
  /** Returns the named engine statistic as text, or undefined if there is none. */
  property(name: string): Promise<string | undefined>
  /** Rejects new calls, waits for those in flight, and releases files and locks. Idempotent. */
  close(): Promise<void>
}

/** An object that passes each call to `engine`, for wrappers to spread. */
export function delegating(engine: Engine): Engine {
  return {
    get: (key) => engine.get(key),
    multiGet: (keys, maxBytes, needsValue) => engine.multiGet(keys, maxBytes, needsValue),
    iterate: (range) => engine.iterate(range),
    snapshot: () => engine.snapshot(),
    write: (batch) => engine.write(batch),
    flush: () => engine.flush(),
    sync: () => engine.sync(),
    approximateSize: (gte, lt) => engine.approximateSize(gte, lt),
    compact: (gte, lt, liveShare) => engine.compact(gte, lt, liveShare),
    property: (name) => engine.property(name),
    close: () => engine.close(),
  }
}

/** The remainder of `range` after a page whose last row is `last`. */
export function rangeAfter<Range extends ScanRange>(range: Range, last: Row): Range {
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
  let remaining = range
  for (;;) {
    const page = await reader.iterate(remaining)
    if (page.length > 0) yield page
    if (page.length === 0 || reachedEnd(remaining, page)) return
    remaining = rangeAfter(remaining, page[page.length - 1]!)
  }
}
