/**
 * The memory of responses, from the arrival of their rows until they are sent. Reads wait for room
 * well below the limit, so a client that reads its responses is delayed but not evicted.
 */
import { EvictingPool, type Evictable } from './pool.ts'

/** A request never waits for this many bytes of rows. */
export const SMALL_BYTES = 16 << 10
/** The share of the limit up to which reads start. The rest is for what cannot wait. */
const READS_SHARE = 2 / 3
/** The same for a connection that holds little, so that one which hoards delays only itself. */
const FIRST_READS_SHARE = 4 / 5
/** Up to this share of the used bytes is little. One with many callers always holds some. */
const LITTLE_SHARE = 1 / 4

export interface Reader {
  /** Identifies the connection. */
  readonly peer: string
  /** The kind of request. */
  readonly body?: string | undefined
}

/** Each kind of request on a connection has a queue, so that gets do not wait behind scans. */
const queueOf = ({ peer, body = '' }: Reader): string => peer + body

export class ResponsePool extends EvictingPool<Evictable & Reader> {
  /** The bytes of the requests that are gathering rows, oldest first. */
  private readonly rows = new Map<Reader, number>()
  private rowBytes = 0
  private readonly byPeer = new Map<string, number>()
  /** The queues of `queueOf`, and one for each request that holds rows and needs more. */
  private readonly waiting = new Map<unknown, Set<Reader>>()
  /** The waiting reads of each request in those queues. */
  private readonly waiters = new Map<Reader, Set<() => void>>()

  /**
   * The size of a read does not matter, or small ones would starve large ones. The oldest request
   * ignores the rows of others, or all might wait for each other.
   */
  hasRoom(reader: Reader): boolean {
    const [oldest = reader] = this.rows.keys()
    const used = oldest === reader ? this.evictableBytes : this.used
    const holdsMuch = (this.byPeer.get(reader.peer) ?? 0) > this.used * LITTLE_SHARE
    return used < this.limit * (holdsMuch ? READS_SHARE : FIRST_READS_SHARE)
  }

  holdRows(reader: Reader, bytes: number): void {
    const change = bytes - (this.rows.get(reader) ?? 0)
    if (bytes === 0) this.rows.delete(reader)
    else this.rows.set(reader, bytes)
    this.rowBytes += change
    // Its other reads must not stay behind a request that waits for these rows to be released.
    if (bytes > 0 && this.waiting.get(queueOf(reader))?.delete(reader) === true)
      this.enqueue(reader)
    this.changed(reader, change)
  }

  /** `start` must hold its bytes. Returns a function that ends the wait. */
  wait(reader: Reader, start: () => void): () => void {
    this.waiters.set(reader, (this.waiters.get(reader) ?? new Set<() => void>()).add(start))
    this.enqueue(reader)
    return () => this.remove(reader, start)
  }

  override evictStalled(checks: number): void {
    // The limit may have risen.
    this.startWaiting()
    super.evictStalled(checks)
  }

  protected override get evictableBytes(): number {
    return this.used - this.rowBytes
  }

  protected override get isShort(): boolean {
    return this.waiting.size > 0 || super.isShort
  }

  protected override changed(holder: Reader, change: number): void {
    super.changed(holder, change)
    const bytes = (this.byPeer.get(holder.peer) ?? 0) + change
    if (bytes === 0) this.byPeer.delete(holder.peer)
    else this.byPeer.set(holder.peer, bytes)
    // The next check covers small changes, which are too frequent for a pass over all queues.
    if (change < -SMALL_BYTES) this.startWaiting()
  }

  private enqueue(reader: Reader): void {
    const key = this.rows.has(reader) ? reader : queueOf(reader)
    this.waiting.set(key, (this.waiting.get(key) ?? new Set<Reader>()).add(reader))
  }

  private remove(reader: Reader, start: () => void): void {
    const waiters = this.waiters.get(reader)
    if (waiters?.delete(start) !== true || waiters.size > 0) return
    this.waiters.delete(reader)
    for (const key of [reader, queueOf(reader)]) this.waiting.get(key)?.delete(reader)
  }

  /** The queues take turns: one that was served moves to the end, and is visited again. */
  private startWaiting(): void {
    for (const [key, queue] of this.waiting) {
      const [reader] = queue
      if (reader !== undefined && !this.hasRoom(reader)) continue
      this.waiting.delete(key)
      if (reader === undefined) continue
      const [first] = this.waiters.get(reader)!
      this.waiting.set(key, queue)
      this.remove(reader, first!)
      first!()
    }
  }
}
