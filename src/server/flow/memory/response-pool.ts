/**
 * The memory of responses, from the arrival of their rows until they are sent. Reads wait for room
 * well below the limit, so a client that reads its responses is delayed but not evicted.
 */
import { WaitQueue, type WaitQueueOptions } from '../../../flow/wait-queue.ts'
import type { Waiter } from '../../../flow/waiter.ts'
import { RESPONSE_BYTES_MAX } from '../../../net/wire/response-size.ts'
import { EvictingPool, type Evictable, type Size } from './pool.ts'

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

interface WaitingRead extends Waiter {
  readonly reader: Reader
}

export class ResponsePool extends EvictingPool<Evictable & Reader> {
  /** The bytes of the requests that are gathering rows, oldest first. */
  private readonly rows = new Map<Reader, number>()
  private rowBytes = 0
  private readonly byPeer = new Map<string, number>()
  private readonly waiting: WaitQueue<WaitingRead>
  /** The waiting reads of each request. */
  private readonly reads = new Map<Reader, Set<WaitingRead>>()
  /** The holder of a response above the usual size, and its unsent bytes beyond that size. */
  private oversized: { readonly holder: Reader; bytes: number } | undefined = undefined

  constructor(options: WaitQueueOptions, ...size: Size) {
    super(...size)
    this.waiting = new WaitQueue(options, ({ reader }) => this.fitsRead(reader))
  }

  /** Whether a new read may start now. A request that holds rows must finish to free them. */
  hasRoom(reader: Reader): boolean {
    return this.fitsRead(reader) && (this.rows.has(reader) || !this.waiting.isClaimed())
  }

  /**
   * Like `hold`, after a response of `size` bytes was added. The elements of a pop may exceed the
   * whole pool, and an eviction would then repeat with every retry. For one holder at a time, the
   * bytes beyond the usual size of a response therefore cause no eviction, unless it stalls.
   */
  holdResponse(holder: Evictable & Reader, bytes: number, size: number): void {
    const excess = Math.min(size, bytes) - RESPONSE_BYTES_MAX
    if (excess > 0) this.oversized ??= { holder, bytes: excess }
    this.hold(holder, bytes)
  }

  holdRows(reader: Reader, bytes: number): void {
    const change = bytes - (this.rows.get(reader) ?? 0)
    if (bytes === 0) this.rows.delete(reader)
    else this.rows.set(reader, bytes)
    this.rowBytes += change
    // Its other reads must not stay behind a request that waits for these rows to be released.
    const reads = bytes > 0 ? this.reads.get(reader) : undefined
    if (reads !== undefined) for (const read of reads) this.waiting.add(read, reader)
    this.changed(reader, change)
  }

  /** For a read that has found no room. When it starts, it must hold its bytes at once. */
  wait(reader: Reader, waiter: Waiter): void {
    const reads = this.reads.get(reader) ?? new Set()
    const done: Waiter['done'] = (refusal) => {
      reads.delete(read)
      if (reads.size === 0) this.reads.delete(reader)
      waiter.done(refusal)
    }
    const read = { ...waiter, reader, done }
    this.reads.set(reader, reads.add(read))
    this.waiting.add(read, this.queueOf(reader))
  }

  protected override get evictableBytes(): number {
    return this.used - this.rowBytes - (this.oversized?.bytes ?? 0)
  }

  protected override evictableOf(holder: Reader, bytes: number): number {
    return holder === this.oversized?.holder ? bytes - this.oversized.bytes : bytes
  }

  override evictStalled(checks: number): void {
    // The limit may have risen.
    this.waiting.serve()
    super.evictStalled(checks)
  }

  protected override evictedStalled(): void {
    this.waiting.serve()
  }

  protected override isShort(): boolean {
    return this.waiting.size > 0 || super.isShort()
  }

  protected override changed(holder: Reader, change: number): void {
    super.changed(holder, change)
    if (holder === this.oversized?.holder && change < 0) {
      this.oversized.bytes += change
      if (this.oversized.bytes <= 0) this.oversized = undefined
    }
    const bytes = (this.byPeer.get(holder.peer) ?? 0) + change
    if (bytes === 0) this.byPeer.delete(holder.peer)
    else this.byPeer.set(holder.peer, bytes)
    // The next check covers small changes, which are too frequent for a pass over all queues.
    if (change < -SMALL_BYTES) this.waiting.wake()
  }

  /**
   * The size of a read does not matter, or small ones would starve large ones. The oldest request
   * ignores the rows of others, or all might wait for each other.
   */
  private fitsRead(reader: Reader): boolean {
    const [oldest = reader] = this.rows.keys()
    const used = oldest === reader ? this.evictableBytes : this.used
    const holdsMuch = (this.byPeer.get(reader.peer) ?? 0) > this.used * LITTLE_SHARE
    return used < this.limit * (holdsMuch ? READS_SHARE : FIRST_READS_SHARE)
  }

  /**
   * Each kind of request on a connection takes its own turns, so that gets do not wait behind
   * scans. So does each request that holds rows and needs more.
   */
  private queueOf(reader: Reader): unknown {
    return this.rows.has(reader) ? reader : reader.peer + (reader.body ?? '')
  }
}
