/**
 * Streams a replica's state from one engine snapshot, chunk by chunk. It records the start key of
 * each chunk, so that an interrupted transfer can resume at any chunk boundary while the engine
 * snapshot is retained.
 */
import { assert } from '../../base/assert.ts'
import { RingKvError } from '../../base/errors.ts'
import type { ShardId } from '../../base/ids.ts'
import { withCleanup } from '../../base/iterators.ts'
import type { SnapshotHeader, SnapshotSource } from '../../net/peer/transport.ts'
import { metaKey, type KeyBounds } from '../../shard/rows/keys.ts'
import { decodeMeta } from '../../shard/state/meta-row.ts'
import { encodeChunk, replicaRanges } from '../../shard/snapshot.ts'
import { scanPages, type EngineSnapshot, type Row, type ScanRange } from '../../storage/engine.ts'

const CHUNK_ROWS = 512
const CHUNK_BYTES = 1 << 20

/** The start of a chunk: the index of a key range, and a key in it. */
interface ChunkStart {
  readonly range: number
  readonly gte: Buffer
}

export class SnapshotTransfer {
  /** The index of the last entry whose effects are in the snapshot. */
  readonly index: number
  private readonly snapshot: EngineSnapshot
  private readonly header: Omit<SnapshotHeader, 'firstChunk'>
  private readonly ranges: readonly KeyBounds[]
  private readonly starts: ChunkStart[]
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
    this.starts = [{ range: 0, gte: this.ranges[0]!.gte }]
  }

  /** Whether a follower that has the first `chunks` chunks can resume from there. */
  canResumeAt(chunks: number): boolean {
    return chunks < this.starts.length
  }

  /**
   * Streams all chunks starting at `first`. `pace` is awaited before each chunk is sent, and
   * `ended` is called once.
   */
  streamFrom(
    first: number,
    pace: (bytes: number) => Promise<void>,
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
  iterate(range: ScanRange): Promise<Row[]> {
    if (!this.isClosed) return this.snapshot.iterate(range)
    return Promise.reject(new RingKvError('NOT_LEADER', 'the snapshot transfer was aborted'))
  }

  private async *chunks(
    first: number,
    pace: (bytes: number) => Promise<void>,
  ): AsyncGenerator<Uint8Array> {
    let count = first
    const start = this.starts[first]!
    for (let range = start.range; range < this.ranges.length; range++) {
      const { gte, lt } = this.ranges[range]!
      const bounds = { gte: range === start.range ? start.gte : gte, lt }
      const limits = { limit: CHUNK_ROWS, maxBytes: CHUNK_BYTES }
      for await (const rows of scanPages(this, { ...bounds, ...limits })) {
        const { key } = rows[rows.length - 1]!
        this.starts[++count] = { range, gte: Buffer.concat([key, Buffer.alloc(1)]) }
        const chunk = encodeChunk(rows)
        await pace(chunk.length)
        yield chunk
      }
    }
  }
}
