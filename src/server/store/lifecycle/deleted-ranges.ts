/**
 * Compacts the rows of removed replicas and discarded snapshots. A range deletion frees no disk
 * space until a compaction meets it, and RocksDB starts none where nothing is written any more.
 * The queue is not persisted: what a restart forgets waits for an ordinary compaction.
 */
import { hasCode } from '../../../base/errors.ts'
import type { KeyBounds } from '../../../shard/rows/keys.ts'
import type { NodeContext } from '../../common/context/node-context.ts'

/** A smaller deletion is not worth rewriting the neighboring tables, in bytes. */
const BYTES_MIN = 32 << 20
/** Time for the engine snapshots of reads to close, and between attempts, in milliseconds. */
const DELAY_MS = 5_000

export interface DeletedRangesOptions extends Pick<NodeContext, 'engine' | 'clock' | 'fatal'> {
  /** When the oldest open snapshot transfer started, in monotonic time; Infinity = none is open. */
  readonly oldestTransferMs: () => number
}

export class DeletedRanges {
  private readonly options: DeletedRangesOptions
  private readonly queue: { readonly range: KeyBounds; readonly atMs: number }[] = []
  private isCompacting = false

  constructor(options: DeletedRangesOptions) {
    this.options = options
  }

  /** Call once the deletion is written. */
  add(ranges: readonly KeyBounds[], bytes: number): void {
    if (bytes < BYTES_MIN) return
    const atMs = this.options.clock.monotonicMs()
    for (const range of ranges) this.queue.push({ range, atMs })
  }

  /** Call once a second. */
  tick(): void {
    if (!this.isCompacting && this.queue.length > 0) void this.compactDue()
  }

  private async compactDue(): Promise<void> {
    const { engine, clock, oldestTransferMs, fatal } = this.options
    this.isCompacting = true
    try {
      // A compaction keeps the rows that the engine snapshot of an earlier transfer can see.
      const beforeMs = Math.min(clock.monotonicMs() - DELAY_MS, oldestTransferMs())
      while ((this.queue[0]?.atMs ?? Infinity) < beforeMs) {
        const { range } = this.queue.shift()!
        if (!(await engine.compact(range.gte, range.lt, 0))) this.add([range], Infinity)
      }
    } catch (error) {
      // The engine rejects calls during shutdown.
      if (!hasCode(error, 'SHUTTING_DOWN')) fatal(error)
    } finally {
      this.isCompacting = false
    }
  }
}
