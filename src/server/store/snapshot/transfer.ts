/**
 * Streams a replica's state from one engine snapshot, chunk by chunk. It records the start key of
 * its latest chunks, so that an interrupted transfer can resume at one of them while the engine
 * snapshot is retained.
 */
import { assert } from '../../../base/assert.ts'
import { RingKvError } from '../../../base/errors.ts'
import type { ShardId } from '../../../base/ids.ts'
import { withCleanup } from '../../../base/iterators.ts'
import type { SnapshotHeader, SnapshotSource } from '../../../net/peer/transport.ts'
import { metaKey, TABLE, type KeyBounds } from '../../../shard/rows/keys.ts'
import { decodeMeta } from '../../../shard/state/meta-row.ts'
import { encodeChunk, replicaRanges } from '../../../shard/snapshot.ts'
import { rangeAfter, reachedEnd, type EngineSnapshot } from '../../../storage/engine.ts'
import { rowLimitAfter } from './page-limit.ts'

const CHUNK = { limit: 512, maxBytes: 1 << 20 }
/** Maximum number of rows per round trip to the engine's threads. */
const ROWS_PER_TRIP = 128
/** Number of chunks at which a transfer can resume: more than the network can have in flight. */
const STARTS_KEPT = 2048
const KEEPALIVE = new Uint8Array()

/** The start of a chunk. It determines the chunk, so that all streams cut at the same rows. */
interface ChunkStart {
  /** The index of a key range. */
  readonly range: number
  /** One character per byte. A small Buffer would keep its whole pool slab alive. */
  readonly gte: string
  /** Maximum number of rows in the chunk. */
  readonly limit: number
  /** Bytes of the earlier chunks. */
  readonly offset: number
}

/**
 * Waits until the snapshot may be sent from the byte offset `from` up to some offset not beyond
 * `to`, and returns that offset.
 */
type Pace = (from: number, to: number) => Promise<number>

export class SnapshotTransfer {
  /** The index of the last entry whose effects are in the snapshot. */
  readonly index: number
  private readonly snapshot: EngineSnapshot
  private readonly header: Omit<SnapshotHeader, 'firstChunk'>
  private readonly ranges: readonly KeyBounds[]
  /** By chunk number. */
  private readonly starts = new Map<number, ChunkStart>()
  private isClosed = false

  /** Takes ownership of the engine snapshot; `close` releases it. */
  static async of(snapshot: EngineSnapshot, shard: ShardId): Promise<SnapshotTransfer> {
    const meta = await snapshot.get(metaKey(shard))
    assert(meta !== undefined, () => `shard ${shard} has no meta row`)
    return new SnapshotTransfer(snapshot, meta)
  }

  private constructor(snapshot: EngineSnapshot, meta: Buffer) {
    const decoded = decodeMeta(meta)
    const { appliedIndex: index, appliedTerm: term, confState } = decoded
    this.snapshot = snapshot
    this.index = index
    this.header = { index, term, confState, meta }
    this.ranges = replicaRanges(decoded)
    this.starts.set(0, this.startOf(0, 0)!)
  }

  /** The bytes of the first `chunks` chunks; undefined if the transfer cannot resume after them. */
  offsetOf(chunks: number): number | undefined {
    return this.starts.get(chunks)?.offset
  }

  /**
   * Streams all chunks starting at `first`, with keepalives while `pace` holds one back. `ended` is
   * called once.
   */
  streamFrom(
    first: number,
    pace: Pace,
    ended: (complete: boolean) => Promise<void>,
  ): SnapshotSource {
    const header = { ...this.header, firstChunk: first }
    return { header, chunks: withCleanup(this.chunks(first, pace), ended) }
  }

  close(): Promise<void> {
    this.isClosed = true
    return this.snapshot.close()
  }

  /**
   * A follower may request more after its transfer was aborted. That must not count as an engine
   * failure.
   */
  private checkOpen(): void {
    if (this.isClosed) throw new RingKvError('NOT_LEADER', 'the snapshot transfer was aborted')
  }

  /** The start of a key range; undefined after the last one. */
  private startOf(range: number, offset: number): ChunkStart | undefined {
    const gte = this.ranges[range]?.gte
    const limit = gte?.[0] === TABLE.large ? 1 : CHUNK.limit
    return gte && { range, gte: gte.toString('latin1'), offset, limit }
  }

  private async *chunks(first: number, pace: Pace): AsyncGenerator<Uint8Array> {
    let count = first
    for (let start = this.starts.get(first); start !== undefined;) {
      this.checkOpen()
      const { range, limit, offset: from } = start
      const gte = Buffer.from(start.gte, 'latin1')
      const page = { ...CHUNK, gte, lt: this.ranges[range]!.lt, limit }
      // A large row of 2 KiB may be followed by many of a megabyte.
      const rowsPerTrip = gte[0] === TABLE.large ? undefined : ROWS_PER_TRIP
      const rows = await this.snapshot.iterate({ ...page, rowsPerTrip })
      if (rows.length === 0) {
        start = this.startOf(range + 1, from)
        continue
      }
      const chunk = encodeChunk(rows)
      const offset = from + chunk.length
      const rest = rangeAfter(page, rows.at(-1)!).gte.toString('latin1')
      const next = { range, gte: rest, limit: rowLimitAfter(rows, CHUNK), offset }
      this.starts.set(++count, next)
      this.starts.delete(count - STARTS_KEPT)
      start = reachedEnd(page, rows) ? this.startOf(range + 1, offset) : next
      for (let paced = from; (paced = await pace(paced, offset)) < offset;) {
        this.checkOpen()
        yield KEEPALIVE
      }
      yield chunk
    }
  }
}
