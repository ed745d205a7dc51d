/**
 * The state of this node's key index (shard/rows/index-rows.ts). All batches with heads pass
 * through it, so it also holds the field indexes.
 *
 * A data directory may have heads without an index, so it is enabled in this order:
 *
 * 1. The cluster version is saved in the data directory. Software that would let the index go stale
 *    then refuses to start.
 * 2. Every batch that creates a head adds its index row from now on. A row in the engine records
 *    that, and is read at startup before the log is replayed.
 * 3. The writes that were built before finish.
 * 4. The builder walks all heads (builder.ts). Only then do scans use the index.
 */
import { ByteReader, ByteWriter } from '../../../base/bytes.ts'
import type { Key, KeyspaceId } from '../../../base/ids.ts'
import { isCompanion } from '../../../model/receipts.ts'
import { tokenOf, type PartitionRule } from '../../../model/token.ts'
import type { HeadFields, IndexWriter } from '../../../shard/rows/index-writer.ts'
import { DenseRanges } from '../../../shard/reads/dense-ranges.ts'
import type { Listing } from '../../../shard/reads/query-page.ts'
import { IndexTable, NO_EXPIRY } from '../../../shard/rows/index-rows.ts'
import {
  headKeyOfLarge,
  INDEX_STALE_KEY,
  INDEX_STATE_KEY,
  isHeadKey,
  type HeadPosition,
} from '../../../shard/rows/keys.ts'
import type { Engine } from '../../../storage/engine.ts'
import { WriteBatch } from '../../../storage/write-batch.ts'
import { writeBatch } from './batch-writer.ts'
import { FieldIndexes } from './field-indexes.ts'
import {
  LocalIndex,
  NOTHING_BUILT,
  readProgress,
  writeProgress,
  type BuildProgress,
} from './local-index.ts'

const NO_VALUE = Buffer.alloc(0)
const ONE_ROW: HeadFields = { rows: [''], expiry: NO_EXPIRY }

export class KeyIndex extends LocalIndex implements IndexWriter {
  readonly table = new IndexTable()
  readonly keyspace = undefined
  readonly readsValues = false
  readonly name = 'key index'
  readonly fields: FieldIndexes
  /** Counts the batches that deleted ranges of heads, and so left index rows behind. */
  staleMarks = 0
  /**
   * Whether an earlier process has left such rows. Their segment may be in use again, and a replica
   * then seems to own them.
   */
  hasInheritedRows = false
  readonly denseRanges = new DenseRanges()
  private readonly engine: Engine
  private readonly ruleOf: (keyspace: KeyspaceId) => PartitionRule | undefined
  private isEnabled = false
  private readonly writesInFlight = new Set<Promise<void>>()

  /** @param ruleOf returns undefined for a keyspace that is dropped or not known yet */
  constructor(engine: Engine, ruleOf: KeyIndex['ruleOf']) {
    super()
    this.engine = engine
    this.ruleOf = ruleOf
    this.fields = new FieldIndexes(engine, () => this.earlierWrites())
  }

  /** Call before any head is written or deleted. */
  async load(): Promise<void> {
    const [state, stale] = await this.engine.multiGet([INDEX_STATE_KEY, INDEX_STALE_KEY])
    await this.fields.load()
    this.hasInheritedRows = stale !== undefined
    if (this.hasInheritedRows) this.staleMarks += 1
    if (state === undefined) return
    this.isEnabled = true
    this.build = readProgress(new ByteReader(state))
  }

  /** Call once the data directory has the cluster version. */
  enable(): void {
    if (this.isEnabled) return
    this.isEnabled = true
    this.build = NOTHING_BUILT
  }

  get isComplete(): boolean {
    return this.isEnabled && this.build === undefined
  }

  /** This index and the field indexes. */
  all(): LocalIndex[] {
    return [this, ...this.fields.all()]
  }

  /** Under the rule `all`, the heads themselves are in key order. No read lists receipts. */
  covers(keyspace: KeyspaceId): boolean {
    return this.isEnabled && this.ruleOf(keyspace)?.kind !== 'all' && !isCompanion(keyspace)
  }

  lists({ keyspace }: HeadPosition): boolean {
    return this.covers(keyspace)
  }

  serves(keyspace: KeyspaceId): boolean {
    return this.isComplete && this.ruleOf(keyspace) !== undefined && this.covers(keyspace)
  }

  /** How the keys of a prefix can be listed without reading all heads, if at all. */
  listingOf(keyspace: KeyspaceId): Listing | undefined {
    const rule = this.ruleOf(keyspace)
    if (rule?.kind === 'all') return { onlyToken: tokenOf(keyspace, '' as Key, rule) }
    return this.serves(keyspace) ? 'key-index' : undefined
  }

  putState(batch: WriteBatch, progress: BuildProgress | undefined): void {
    batch.put(INDEX_STATE_KEY, writeProgress(new ByteWriter(), progress).finish())
  }

  fieldsOfHead(): HeadFields {
    return ONE_ROW
  }

  /**
   * Adds the rows of all indexes for a row of a snapshot. A large value arrives long after the row
   * that points to it, and is taken for a head. If it is history, it gets extra rows.
   */
  addRowFor(batch: WriteBatch, key: Buffer, value: Buffer): void {
    if (isHeadKey(key)) this.putRowsOf(batch, { key, value })
    if (this.fields.isEmpty) return
    const headKey = isHeadKey(key) ? key : headKeyOfLarge(key)
    if (headKey !== undefined) this.fields.putRowsOf(batch, { key: headKey, value })
  }

  /** Resolves when the batches with heads that have been built so far are written. */
  async earlierWrites(): Promise<void> {
    await Promise.all(this.writesInFlight)
  }

  /** Records that the rows left behind by the first `marks` batches are gone. */
  async staleRowsRemoved(marks: number): Promise<void> {
    this.hasInheritedRows = false
    if (marks === this.staleMarks) await this.engine.write(new WriteBatch().delete(INDEX_STALE_KEY))
  }

  /** Like `Engine.write`. All batches with heads go through here, in the turn that builds them. */
  write(batch: WriteBatch): Promise<void> {
    const leavesRows = this.isEnabled && batch.deletedRangeStarts.some(isHeadKey)
    if (leavesRows) batch.put(INDEX_STALE_KEY, NO_VALUE)
    const written = writeBatch(this.engine, batch)
    const settled = (): void => {
      this.writesInFlight.delete(written)
      if (leavesRows) this.staleMarks += 1
    }
    this.writesInFlight.add(written)
    written.then(settled, settled)
    return written
  }
}
