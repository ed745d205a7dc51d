/**
 * The unstable part of the log, as in etcd/raft: the entries that are not yet known to be durable,
 * and a received snapshot that is not yet installed.
 *
 * Entries stay here until storage has acknowledged them, even while they are being written;
 * `inProgress` is the exclusive end of the entries passed to storage. An acknowledgment carries the
 * index *and* the term, because another leader's entry may have replaced the one at that index
 * during the write.
 */
import { assert } from '../base/assert.ts'
import type { TraceSink } from '../base/trace.ts'
import { NO_ENTRIES, type Entry, type Snapshot } from './messages.ts'

export class Unstable {
  /** Index of the first entry here, or of the next one if there is none. */
  offset: number
  inProgress: number
  snapshot: Snapshot | undefined = undefined
  private entries: Entry[] = []
  private snapshotInProgress = false
  private readonly trace: TraceSink

  /** An empty tail that continues at `offset`. */
  constructor(offset: number, trace: TraceSink) {
    this.offset = offset
    this.inProgress = offset
    this.trace = trace
  }

  get length(): number {
    return this.entries.length
  }

  /** Index after the last entry here. */
  get end(): number {
    return this.offset + this.entries.length
  }

  get hasNextEntries(): boolean {
    return this.end > this.inProgress
  }

  /** The snapshot that storage has not been asked to install yet. */
  get nextSnapshot(): Snapshot | undefined {
    return this.snapshotInProgress ? undefined : this.snapshot
  }

  /** Term at `index` if this tail knows it. */
  termAt(index: number): number | undefined {
    if (index >= this.offset) return this.entries[index - this.offset]?.term
    return this.snapshot?.index === index ? this.snapshot.term : undefined
  }

  /** A copy of the entries in [low, high), which must be within the unstable log. */
  slice(low: number, high: number): readonly Entry[] {
    assert(low >= this.offset && high <= this.end, 'slice outside the unstable log')
    return this.entries.slice(low - this.offset, high - this.offset)
  }

  /** Entries that storage has not been asked to write yet. */
  nextEntries(): readonly Entry[] {
    return this.hasNextEntries ? this.slice(this.inProgress, this.end) : NO_ENTRIES
  }

  /** Records that storage has been asked to write all current entries and the snapshot. */
  acceptInProgress(): void {
    this.inProgress = this.end
    this.snapshotInProgress = this.snapshot !== undefined
  }

  /** Appends `entries`. They replace those at their indexes and after. */
  append(entries: readonly Entry[]): void {
    const from = entries[0]!.index
    if (from === this.end) {
      for (const entry of entries) this.entries.push(entry)
    } else if (from <= this.offset) {
      this.info(() => `replace the unstable entries from index ${from}`)
      this.entries = [...entries]
      this.offset = from
      this.inProgress = from
    } else {
      this.info(() => `truncate the unstable entries before index ${from}`)
      assert(from < this.end, () => `gap in the log before index ${from}`)
      this.entries = [...this.entries.slice(0, from - this.offset), ...entries]
      // Storage is writing the replaced entries, so the new ones from `from` on must be written
      // again.
      this.inProgress = Math.min(this.inProgress, from)
    }
  }

  /** Records that storage has everything up to the entry with this index and term. */
  stableTo(index: number, term: number): void {
    const own = index >= this.offset ? this.entries[index - this.offset]?.term : undefined
    if (own === undefined) {
      this.info(() => `entry at index ${index} missing from unstable log; ignoring`)
      return
    }
    if (own !== term) {
      this.info(
        () =>
          `entry at (index,term)=(${index},${term}) mismatched with ` +
          `entry at (${index},${own}) in unstable log; ignoring`,
      )
      return
    }
    const count = index + 1 - this.offset
    if (count === this.entries.length) this.entries = []
    else this.entries.splice(0, count)
    this.offset = index + 1
    this.inProgress = Math.max(this.inProgress, this.offset)
  }

  /** Records that storage has installed the snapshot with this index. */
  stableSnapshotTo(index: number): void {
    if (this.snapshot?.index !== index) return
    this.snapshot = undefined
    this.snapshotInProgress = false
  }

  /** Replaces the whole log with this snapshot. */
  restore(snapshot: Snapshot): void {
    this.offset = snapshot.index + 1
    this.inProgress = this.offset
    this.entries = []
    this.snapshot = snapshot
    this.snapshotInProgress = false
  }

  private info(text: () => string): void {
    if (this.trace.wants('info')) this.trace.emit('info', text())
  }
}
