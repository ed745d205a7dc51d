/**
 * Per-keyspace usage statistics of a shard, maintained incrementally at apply. They are replicated
 * state, so all replicas agree regardless of what each has cached or swept.
 *
 * Apply does not read the versions that an advancing GC point collects. Instead, everything that
 * disappears with time is counted in a time histogram: superseded versions by when they were
 * superseded, expiring values by their expiry. A span of the histogram is subtracted when the GC
 * point has passed all of it. Spans start as cells of about a minute, and neighbors are merged to
 * bound their number. Collected data may therefore stay counted for up to an eighth of the time
 * that the spans cover.
 *
 * Spans are disjoint and sorted, and they only grow by merging, so whatever was counted in a span
 * is found there again while the span exists. A collected version is subtracted with its span and
 * never individually, because replicas may or may not still have its row.
 *
 * A split divides the counts by estimated shares, because counting the halves would take seconds.
 * Afterward one half may be too high and the other too low by the same amount, even negative, but
 * their sum stays exact.
 */
import { assert } from '../../base/assert.ts'
import type { ByteReader, ByteWriter } from '../../base/bytes.ts'
import type { KeyspaceId, Timestamp } from '../../base/ids.ts'
import { readList, readSigned, writeList, writeSigned } from '../rows/field-codecs.ts'

const CELL_MICROS = 2 ** 26
const SPANS_MAX = 8

/** A keyspace's usage in one shard, or summed over all shards. */
export interface KeyspaceUse {
  readonly keyspace: KeyspaceId
  /** Number of keys that have a value. */
  readonly keys: number
  /** Encoded bytes of those keys and their values. */
  readonly bytes: number
  /** Bytes of superseded versions that are still readable, including their keys. */
  readonly historyBytes: number
}

/** The usage that shards report. It includes the keyspace's companion. */
export interface ReportedUse extends KeyspaceUse {
  /** Bytes of the receipts of offline edits, with their history. No other count includes them. */
  readonly receiptBytes: number
}

/** Counts of either kind, for one keyspace. */
export type Counts = Omit<KeyspaceUse, 'keyspace'> & { readonly receiptBytes?: number }

/** The bytes of all versions. */
export function storedBytes({ bytes, historyBytes, receiptBytes = 0 }: Counts): number {
  return bytes + historyBytes + receiptBytes
}

/** A histogram bucket that covers the cells [start, end). */
interface Span {
  readonly start: number
  end: number
  count: number
  bytes: number
}

/** A time histogram of items that disappear when the GC point passes their time. */
export class TimedCounts {
  count = 0
  bytes = 0
  private readonly spans: Span[]
  /**
   * Upper bound on the times of the counted items. It is not stored, so it may differ between
   * replicas.
   */
  #latest: number

  constructor(spans: Span[] = []) {
    this.spans = spans
    this.#latest = (spans.at(-1)?.end ?? 0) * CELL_MICROS
    for (const span of spans) {
      this.count += span.count
      this.bytes += span.bytes
    }
  }

  /** @param gcPoint an item in a span that this point has already passed is not counted */
  add(at: Timestamp, bytes: number, gcPoint: Timestamp): void {
    const cell = Math.floor(at / CELL_MICROS)
    const span = this.spanOf(cell) ?? this.newSpan(cell, gcPoint)
    if (span !== undefined) this.change(span, 1, bytes)
    this.#latest = Math.max(this.#latest, at)
  }

  /**
   * The items whose time is certainly at or before `now`, and when that amount next grows. Used
   * only for reports.
   */
  passed(now: number): { count: number; bytes: number; nextAt: number } {
    const passed = { count: 0, bytes: 0, nextAt: Infinity }
    for (const { end, count, bytes } of this.spans) {
      const at = Math.min(end * CELL_MICROS, this.#latest)
      if (at > now) return { ...passed, nextAt: at }
      passed.count += count
      passed.bytes += bytes
    }
    return passed
  }

  /** No item is between the result and `now`. It ignores counts, which a split only estimates. */
  lastBy(now: number): number {
    const span = this.spans.findLast(({ start }) => start * CELL_MICROS <= now)
    return span === undefined ? 0 : Math.min(span.end * CELL_MICROS, this.#latest, now)
  }

  /**
   * Removes an item that was added and is not collected. Returns false if a count became negative.
   */
  remove(at: Timestamp, bytes: number): boolean {
    const span = this.spanOf(Math.floor(at / CELL_MICROS))
    return span === undefined || this.change(span, -1, -bytes)
  }

  /** Subtracts the spans that the GC point `point` has passed. */
  collect(point: Timestamp): void {
    const passed = Math.floor(point / CELL_MICROS)
    while (this.spans.length > 0 && this.spans[0]!.end <= passed) {
      const { count, bytes } = this.spans.shift()!
      this.count -= count
      this.bytes -= bytes
    }
  }

  /** The lowest GC point that would subtract something; Infinity if nothing is counted. */
  get nextPoint(): number {
    const next = this.spans.find(({ count, bytes }) => count !== 0 || bytes !== 0)
    return next === undefined ? Infinity : next.end * CELL_MICROS
  }

  /** Moves the fraction `share` of every span to a new histogram and returns it. */
  divide(share: number): TimedCounts {
    const parts = this.spans.map((span) => {
      const count = Math.floor(span.count * share)
      const bytes = Math.floor(span.bytes * share)
      span.count -= count
      span.bytes -= bytes
      this.count -= count
      this.bytes -= bytes
      return { ...span, count, bytes }
    })
    const other = new TimedCounts(parts)
    other.#latest = this.#latest
    return other
  }

  write(writer: ByteWriter): void {
    writeList(writer, this.spans, (to, { start, end, count, bytes }) => {
      to.varint(start).varint(end - start)
      writeSigned(to, count)
      writeSigned(to, bytes)
    })
  }

  static read(reader: ByteReader): TimedCounts {
    return new TimedCounts(
      readList(reader, (from) => {
        const start = from.varint()
        const end = start + from.varint()
        return { start, end, count: readSigned(from), bytes: readSigned(from) }
      }),
    )
  }

  /** Returns false if a count of the span became negative. */
  private change(span: Span, count: number, bytes: number): boolean {
    span.count += count
    span.bytes += bytes
    this.count += count
    this.bytes += bytes
    return span.count >= 0 && span.bytes >= 0
  }

  /** Searches from the latest span, which receives nearly all items. */
  private spanOf(cell: number): Span | undefined {
    for (let i = this.spans.length - 1; i >= 0; i--) {
      const span = this.spans[i]!
      if (cell >= span.start) return cell < span.end ? span : undefined
    }
    return undefined
  }

  private newSpan(cell: number, gcPoint: Timestamp): Span | undefined {
    if (cell + 1 <= Math.floor(gcPoint / CELL_MICROS)) return undefined
    const span = { start: cell, end: cell + 1, count: 0, bytes: 0 }
    let place = this.spans.length
    while (place > 0 && this.spans[place - 1]!.start > cell) place--
    this.spans.splice(place, 0, span)
    if (this.spans.length > SPANS_MAX) this.join()
    return this.spanOf(cell)
  }

  /** Merges the two neighbors that cover the shortest time together, preferring the oldest pair. */
  private join(): void {
    let shortest = 0
    const length = (i: number): number => this.spans[i + 1]!.end - this.spans[i]!.start
    for (let i = 1; i + 1 < this.spans.length; i++) if (length(i) < length(shortest)) shortest = i
    const [joined] = this.spans.splice(shortest + 1, 1)
    const into = this.spans[shortest]!
    into.end = joined!.end
    into.count += joined!.count
    into.bytes += joined!.bytes
  }
}

/** The usage of one keyspace in one shard. */
export class KeyspaceUsage {
  /** Count and bytes of the values that never expire. */
  private permanentKeys: number
  private permanentBytes: number
  private readonly expiring: TimedCounts
  private readonly history: TimedCounts
  /** Whether a split has divided these counts, which makes them estimates. */
  private estimated: boolean

  constructor(
    permanentKeys = 0,
    permanentBytes = 0,
    expiring = new TimedCounts(),
    history = new TimedCounts(),
    estimated = false,
  ) {
    this.permanentKeys = permanentKeys
    this.permanentBytes = permanentBytes
    this.expiring = expiring
    this.history = history
    this.estimated = estimated
  }

  get keys(): number {
    return this.permanentKeys + this.expiring.count
  }

  get bytes(): number {
    return this.permanentBytes + this.expiring.bytes
  }

  get historyBytes(): number {
    return this.history.bytes
  }

  /** The lowest GC point that would reduce these counts; Infinity if none would. */
  get nextPoint(): number {
    return Math.min(this.expiring.nextPoint, this.history.nextPoint)
  }

  /** No value expires between the result and `now`. */
  lastExpiryBy(now: Timestamp): number {
    return this.expiring.lastBy(now)
  }

  /**
   * The counts at `now`. Expired values count as history until the GC point passes them.
   * `changesAt` is when time alone will next change the result.
   */
  at(now: number): Omit<KeyspaceUse, 'keyspace'> & { readonly changesAt: number } {
    const { count, bytes, nextAt } = this.expiring.passed(now)
    const historyBytes = this.historyBytes + bytes
    return { keys: this.keys - count, bytes: this.bytes - bytes, historyBytes, changesAt: nextAt }
  }

  /**
   * Counts a new value.
   * @param bytes size of the key and the value
   * @param expiry 0 = never
   */
  valueWritten(bytes: number, expiry: Timestamp, gcPoint: Timestamp): void {
    if (expiry !== 0) {
      this.expiring.add(expiry, bytes, gcPoint)
      return
    }
    this.permanentKeys += 1
    this.permanentBytes += bytes
  }

  /** Subtracts a value that has been superseded and is not collected. */
  valueRemoved(bytes: number, expiry: Timestamp): void {
    if (expiry !== 0) {
      const wasThere = this.expiring.remove(expiry, bytes)
      assert(wasThere || this.estimated, 'the usage count of expiring values became negative')
      return
    }
    this.permanentKeys -= 1
    this.permanentBytes -= bytes
    const wasThere = this.permanentKeys >= 0 && this.permanentBytes >= 0
    assert(wasThere || this.estimated, 'the usage count of permanent values became negative')
  }

  /**
   * Counts a version that has moved to history.
   * @param bytes size of the key and the value
   */
  superseded(at: Timestamp, bytes: number, gcPoint: Timestamp): void {
    this.history.add(at, bytes, gcPoint)
  }

  collect(point: Timestamp): void {
    this.expiring.collect(point)
    this.history.collect(point)
  }

  /**
   * Moves about the fraction `share` of the heads, and `historyShare` of the history, to a new
   * object for the right-hand shard of a split.
   */
  divide(share: number, historyShare = share): KeyspaceUsage {
    const keys = Math.floor(this.permanentKeys * share)
    const bytes = Math.floor(this.permanentBytes * share)
    this.permanentKeys -= keys
    this.permanentBytes -= bytes
    this.estimated = true
    const { expiring, history } = this
    return new KeyspaceUsage(
      keys,
      bytes,
      expiring.divide(share),
      history.divide(historyShare),
      true,
    )
  }

  write(writer: ByteWriter): void {
    writer.bool(this.estimated)
    writeSigned(writer, this.permanentKeys)
    writeSigned(writer, this.permanentBytes)
    this.expiring.write(writer)
    this.history.write(writer)
  }

  static read(reader: ByteReader): KeyspaceUsage {
    const estimated = reader.bool()
    return new KeyspaceUsage(
      readSigned(reader),
      readSigned(reader),
      TimedCounts.read(reader),
      TimedCounts.read(reader),
      estimated,
    )
  }
}

/** One shard's counts, or an incomplete sum, as amounts. Sum over shards before calling this. */
export function clampedUsage({ keys, bytes, historyBytes }: Counts): Omit<KeyspaceUse, 'keyspace'> {
  return {
    keys: Math.max(0, keys),
    bytes: Math.max(0, bytes),
    historyBytes: Math.max(0, historyBytes),
  }
}

/** Like `clampedUsage`, for a report. */
export function clampedReport(use: Omit<ReportedUse, 'keyspace'>): Omit<ReportedUse, 'keyspace'> {
  return { ...clampedUsage(use), receiptBytes: Math.max(0, use.receiptBytes) }
}

/** Whether a shard has neither heads nor history. One with a negative count may have both. */
export function usesNothing(usage: Iterable<Counts>): boolean {
  for (const { keys, bytes, historyBytes, receiptBytes = 0 } of usage) {
    if (keys !== 0 || bytes !== 0 || historyBytes !== 0 || receiptBytes !== 0) return false
  }
  return true
}
