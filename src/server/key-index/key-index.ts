/**
 * The state of this node's key index (shard/rows/index-rows.ts).
 *
 * Releases before 0.9.0 do not maintain the index, so it is enabled in this order:
 *
 * 1. The cluster version is saved in the data directory, which keeps those releases from starting.
 * 2. Every batch that creates a head adds its index row from now on. A row in the engine records
 *    that, and is read at startup before the log is replayed.
 * 3. The writes that were built before finish.
 * 4. The builder walks all heads (builder.ts). Only then do scans use the index.
 */
import { ByteReader, ByteWriter } from '../../base/bytes.ts'
import type { KeyspaceId } from '../../base/ids.ts'
import type { PartitionRule } from '../../base/token.ts'
import { DenseRanges } from '../../shard/reads/dense-ranges.ts'
import { indexRowOfHead, putIndexRow, type IndexWriter } from '../../shard/rows/index-rows.ts'
import { INDEX_STALE_KEY, INDEX_STATE_KEY, isHeadKey, tableBounds } from '../../shard/rows/keys.ts'
import type { Engine } from '../../storage/engine.ts'
import { WriteBatch } from '../../storage/write-batch.ts'

export interface BuildProgress {
  /** The engine key from which the heads have not been walked yet. */
  readonly from: Buffer
  /** Number of heads walked. */
  readonly heads: number
  /** Whether the index was complete before, and a replica check found a row missing. */
  readonly isRepair: boolean
}

const FIRST_HEAD = tableBounds('heads').gte
const NO_VALUE = Buffer.alloc(0)

export class KeyIndex implements IndexWriter {
  deletedRows = 0
  /** Defined while the index is incomplete. */
  build: BuildProgress | undefined
  /** Counts the batches that deleted ranges of heads, and so left index rows behind. */
  staleMarks = 0
  readonly denseRanges = new DenseRanges()
  private readonly engine: Engine
  private readonly ruleOf: (keyspace: KeyspaceId) => PartitionRule | undefined
  private isEnabled = false
  /** The writes in flight that were built before the index was enabled. */
  private readonly unindexedWrites = new Set<Promise<void>>()

  /** @param ruleOf returns undefined for a keyspace that is dropped or not known yet */
  constructor(engine: Engine, ruleOf: KeyIndex['ruleOf']) {
    this.engine = engine
    this.ruleOf = ruleOf
  }

  /** Call before any head is written or deleted. */
  async load(): Promise<void> {
    const [state, stale] = await this.engine.multiGet([INDEX_STATE_KEY, INDEX_STALE_KEY])
    if (state === undefined) return
    this.isEnabled = true
    this.build = decodeState(state)
    if (stale !== undefined) this.staleMarks += 1
  }

  /** Call once the data directory has the cluster version. */
  enable(): void {
    if (this.isEnabled) return
    this.isEnabled = true
    this.build = { from: FIRST_HEAD, heads: 0, isRepair: false }
  }

  /** Stops serving scans until all heads have been walked again. */
  rebuild(): void {
    this.build ??= { from: FIRST_HEAD, heads: 0, isRepair: true }
  }

  get isComplete(): boolean {
    return this.isEnabled && this.build === undefined
  }

  /** Under the rule `all`, the heads themselves are in key order. */
  covers(keyspace: KeyspaceId): boolean {
    return this.isEnabled && this.ruleOf(keyspace)?.kind !== 'all'
  }

  /** Whether every head of the keyspace in the engine has its index row. */
  serves(keyspace: KeyspaceId): boolean {
    return this.isComplete && this.ruleOf(keyspace) !== undefined && this.covers(keyspace)
  }

  /** Adds the index row for the engine row with this key, if that is a head that needs one. */
  addRowFor(batch: WriteBatch, key: Buffer): void {
    if (!isHeadKey(key)) return
    const row = indexRowOfHead(key)
    if (this.covers(row.keyspace)) putIndexRow(batch, row.segment, row)
  }

  /** Resolves when no write is in flight that may create a head without its index row. */
  async earlierWrites(): Promise<void> {
    await Promise.all(this.unindexedWrites)
  }

  /** Writes `batch` together with the progress that it makes; undefined = the index is complete. */
  async advance(batch: WriteBatch, progress: BuildProgress | undefined): Promise<void> {
    await this.engine.write(batch.put(INDEX_STATE_KEY, encodeState(progress)))
    this.build = progress
  }

  /** Records that the rows left behind by the first `marks` batches are gone. */
  async staleRowsRemoved(marks: number): Promise<void> {
    if (marks === this.staleMarks) await this.engine.write(new WriteBatch().delete(INDEX_STALE_KEY))
  }

  /** Like `Engine.write`. All batches with heads go through here, in the turn that builds them. */
  write(batch: WriteBatch): Promise<void> {
    if (!this.isEnabled) {
      const written = this.engine.write(batch)
      const forget = (): boolean => this.unindexedWrites.delete(written)
      this.unindexedWrites.add(written)
      written.then(forget, forget)
      return written
    }
    if (!batch.deletedRangeStarts.some(isHeadKey)) return this.engine.write(batch)
    return this.engine.write(batch.put(INDEX_STALE_KEY, NO_VALUE)).then(() => {
      this.staleMarks += 1
    })
  }
}

function encodeState(progress: BuildProgress | undefined): Buffer {
  const writer = new ByteWriter().bool(progress === undefined)
  if (progress !== undefined)
    writer.bool(progress.isRepair).varint(progress.heads).bytes(progress.from)
  return writer.finish()
}

function decodeState(bytes: Buffer): BuildProgress | undefined {
  const reader = new ByteReader(bytes)
  if (reader.bool()) return undefined
  return { isRepair: reader.bool(), heads: reader.varint(), from: reader.bytes() }
}
