/**
 * The Raft driver's interface to a state machine, either a key-value shard or placement. Committed
 * entries are applied one at a time, in order, and exactly once per process run. Their effects are
 * then staged as rows for the storage engine.
 */
import type { Entry } from '../../../raft/messages.ts'
import type { Row, ScanRange } from '../../../storage/engine.ts'
import type { WriteBatch } from '../../../storage/write-batch.ts'

/** Rows that must be read from the engine before an entry can be applied. */
export interface PendingRows {
  readonly keys: readonly Buffer[]
  readonly ranges: readonly ScanRange[]
  /** Supplies the results, in the order of `keys` and `ranges`. The entry can then be retried. */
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
  /** Bytes of JSON that the last `apply` parsed. A small entry may patch a large document. */
  readonly parsedBytes?: number
  /** Whether apply may be deferred briefly, because no caller waits for it. */
  readonly mayDeferApply: boolean
  /**
   * Returns the rows to prefetch for an entry that is in the local log and will probably be
   * applied.
   */
  prefetch(entry: Entry): PendingRows | undefined
  /**
   * Applies one committed entry and replies to its callers. This is atomic: if rows are missing, it
   * returns them and changes nothing. The effects stay in memory until `stage`.
   */
  apply(entry: Entry): PendingRows | undefined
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
