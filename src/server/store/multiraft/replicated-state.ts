/**
 * The Raft driver's interface to a state machine, either a key-value shard or placement. Committed
 * entries are applied one at a time, in order, and exactly once per process run. Their effects are
 * then staged as rows for the storage engine.
 */
import type { Entry } from '../../../raft/messages.ts'
import type { ApplyWait } from '../../../shard/evaluation/apply-limits.ts'
import type { Row } from '../../../storage/engine.ts'
import type { WantedRows } from '../../../storage/row-slices.ts'
import type { WriteBatch } from '../../../storage/write-batch.ts'

/** Rows that must be read from the engine before an entry can continue. */
export interface PendingRows extends WantedRows {
  /** See `NeedsValue`. It is called with items of `keys`. By default all values are needed. */
  needsValue?(key: Buffer, stored: Buffer): boolean
  /** Supplies the results for the first `keys` and the first `ranges`, and removes those. */
  fill(values: readonly (Buffer | undefined)[], ranges: readonly (readonly Row[])[]): void
}

export interface ReplicatedState {
  /**
   * Whether the next `stage` includes rows for the right-hand shard of a split. Those must be
   * written even if a snapshot replaces this state.
   */
  readonly hasChildRows?: boolean
  /** Index of the last entry that was applied. */
  readonly appliedIndex: number
  /** Index of the last entry whose effects `stage` has added to a batch. */
  readonly stagedIndex: number
  /** Approximate number of rows that the next `stage` will write. */
  readonly pendingRows: number
  /** Approximate size of those rows. A small entry may move a large value to the history table. */
  readonly pendingBytes: number
  /** A bound on the values that it will write beyond those, in prepare records. */
  readonly rewrittenBytes?: number
  /** Whether the next `stage` is awaited. */
  readonly awaitsStage?: boolean
  /** Whether an entry has begun and not ended. The state must then not be staged. */
  readonly isMidEntry?: boolean
  /** The work of the last `apply` (shard/evaluation/apply-limits.ts). */
  readonly lastWork?: number
  /** Approximate bytes of the values that it holds for entries that have not ended. */
  readonly heldBytes?: number
  /** Whether apply may be deferred briefly, because no caller waits for it. */
  readonly mayDeferApply: boolean
  /**
   * Returns the rows to prefetch for an entry that is in the local log and will probably be
   * applied.
   */
  prefetch(entry: Entry): PendingRows | undefined
  /**
   * Applies one committed entry and replies to its callers. If it returns something to wait for,
   * call it again afterwards. The effects stay in memory until `stage`.
   */
  apply(entry: Entry): ApplyWait<PendingRows> | undefined
  /**
   * Adds the rows changed since the last call, and the applied index, to `batch`. `sequence`
   * increases with each batch.
   */
  stage(sequence: number, batch: WriteBatch): void
  /** Called when the engine has written all batches up to `sequence`. */
  written(sequence: number): void
  /**
   * Called before the `stage` of a checkpoint, which must also include the state that is normally
   * kept only in memory.
   */
  beforeCheckpoint(): void
}
