/**
 * The Raft core's view of the replicated log: stable storage followed by the unstable tail, with
 * the invariant `applied ≤ applying ≤ committed ≤ lastIndex`. `applying` is the last entry released
 * to the caller for application.
 */
import { assert } from '../base/assert.ts'
import type { TraceSink } from '../base/trace.ts'
import { entriesBytes, limitEntries } from './entry-size.ts'
import type { LogStorage } from './log-storage.ts'
import { NO_ENTRIES, type Entry, type Snapshot } from './messages.ts'
import { Unstable } from './unstable.ts'

/** A position at which two logs may match: an index and its term, or 0 if the term is unknown. */
export interface LogPosition {
  readonly index: number
  readonly term: number
}

export class RaftLog {
  readonly unstable: Unstable
  committed: number
  applying: number
  applied: number
  private readonly storage: LogStorage
  private readonly trace: TraceSink
  private readonly maxApplyingBytes: number
  private applyingBytes = 0
  private applyingPaused = false
  /**
   * Storage is reading committed entries from disk: do not request them again before
   * `entriesFetched`.
   */
  private applyFetching = false
  /** Index of the last membership change released for application. */
  private applyingConfChange = 0
  /** While true, no entries are released for application. */
  private applyBlocked = false

  /**
   * `maxApplyingBytes` limits the entries that are released for application but not yet applied. At
   * least one entry is always released.
   */
  constructor(storage: LogStorage, trace: TraceSink, maxApplyingBytes: number) {
    this.storage = storage
    this.trace = trace
    this.maxApplyingBytes = maxApplyingBytes
    this.unstable = new Unstable(storage.lastIndex() + 1, trace)
    this.committed = storage.firstIndex() - 1
    this.applying = this.committed
    this.applied = this.committed
  }

  get firstIndex(): number {
    const { snapshot } = this.unstable
    return snapshot === undefined ? this.storage.firstIndex() : snapshot.index + 1
  }

  get lastIndex(): number {
    const { unstable } = this
    if (unstable.length > 0) return unstable.end - 1
    return unstable.snapshot === undefined ? this.storage.lastIndex() : unstable.snapshot.index
  }

  get lastTerm(): number {
    const term = this.term(this.lastIndex)
    assert(term !== undefined, 'the last entry has no term')
    return term
  }

  /** Term of the entry at `index`; undefined if it is compacted or beyond the end. */
  term(index: number): number | undefined {
    const unstable = this.unstable.termAt(index)
    if (unstable !== undefined) return unstable
    if (index + 1 < this.firstIndex || index > this.lastIndex) return undefined
    const term = this.storage.term(index)
    return typeof term === 'number' ? term : undefined
  }

  /**
   * Whether a log that ends with this term and index is at least as up to date as this one (Raft,
   * section 5.4.1).
   */
  isUpToDate(lastTerm: number, lastIndex: number): boolean {
    const own = this.lastTerm
    return lastTerm > own || (lastTerm === own && lastIndex >= this.lastIndex)
  }

  /** Appends entries. They replace those at their indexes and after, which must be uncommitted. */
  append(entries: readonly Entry[]): void {
    const first = entries[0]
    if (first === undefined) return
    assert(
      first.index > this.committed,
      () => `append at ${first.index} would replace committed entries (${this.committed})`,
    )
    this.unstable.append(entries)
  }

  /**
   * The receiver's side of AppendEntries (Raft, figure 2). Returns undefined if the previous entry
   * does not match. Otherwise appends the new entries, advances the commit index, and returns the
   * index up to which the log now matches the leader's.
   */
  appendFromLeader(
    prevIndex: number,
    prevTerm: number,
    entries: readonly Entry[],
    leaderCommit: number,
  ): number | undefined {
    if (this.term(prevIndex) !== prevTerm) return undefined
    // A stale or duplicate message must not truncate later entries, so replace entries only from
    // the first conflict on.
    const firstConflict = entries.findIndex((entry) => this.term(entry.index) !== entry.term)
    if (firstConflict >= 0) {
      const first = entries[firstConflict]!
      if (first.index <= this.lastIndex) this.traceConflict(first)
      this.append(firstConflict === 0 ? entries : entries.slice(firstConflict))
    }
    const matchIndex = prevIndex + entries.length
    // Beyond `matchIndex` this log may still contain another leader's entries.
    this.commitTo(Math.min(leaderCommit, matchIndex))
    return matchIndex
  }

  /**
   * The largest index up to `index` whose term is at most `term`: the last position at which this
   * log can match one that has `term` at `index` (etcd/raft's `findConflictByTerm`).
   */
  conflictHint(index: number, term: number): LogPosition {
    for (let i = index; i > 0; i--) {
      const own = this.term(i)
      if (own === undefined) return { index: i, term: 0 }
      if (own <= term) return { index: i, term: own }
    }
    return { index: 0, term: 0 }
  }

  /** Raises the commit index; never lowers it. */
  commitTo(index: number): void {
    if (index <= this.committed) return
    assert(index <= this.lastIndex, () => `commit ${index} beyond the log's end ${this.lastIndex}`)
    this.committed = index
  }

  /**
   * Entries from `low` on, limited to `maxBytes` but at least one. `compacted`: a snapshot is
   * needed instead. `fetching`: storage is reading them from disk.
   */
  entriesFrom(low: number, maxBytes: number): readonly Entry[] | 'compacted' | 'fetching' {
    return low > this.lastIndex ? NO_ENTRIES : this.slice(low, this.lastIndex + 1, maxBytes)
  }

  /** Entries in [low, high), which must be within the log, limited to `maxBytes`. */
  slice(low: number, high: number, maxBytes: number): readonly Entry[] | 'compacted' | 'fetching' {
    if (low >= high) return NO_ENTRIES
    const { offset } = this.unstable
    if (low >= offset) return limitEntries(this.unstable.slice(low, high), maxBytes)
    if (low < this.firstIndex) return 'compacted'
    const stableHigh = Math.min(high, offset)
    const stable = this.storage.entries(low, stableHigh, maxBytes)
    if (stable === 'compacted' || stable === 'fetching') return stable
    assert(stable !== 'unavailable', () => `entries [${low}, ${stableHigh}) missing from storage`)
    assert(stable.length > 0 && stable[0]!.index === low, 'storage returned the wrong entries')
    // Storage may have returned fewer entries. Those after them must then wait for the next call.
    if (low + stable.length < stableHigh || high <= offset) return limitEntries(stable, maxBytes)
    return limitEntries([...stable, ...this.unstable.slice(offset, high)], maxBytes)
  }

  snapshot(): Snapshot | 'fetching' {
    return this.unstable.snapshot ?? this.storage.snapshot()
  }

  /**
   * Whether `entriesToApply` would return entries. `durableOnly` leaves out those that storage has
   * not acknowledged.
   */
  hasEntriesToApply(durableOnly: boolean): boolean {
    // The driver asks after every message and tick, and mostly all committed entries are released.
    if (this.applying >= this.committed) return false
    return (
      this.applying < this.maxAppliable(durableOnly) &&
      !this.applyingPaused &&
      !this.applyFetching &&
      !this.applyBlocked &&
      this.unstable.snapshot === undefined
    )
  }

  /** The next committed entries to apply, within the limit on outstanding bytes. */
  entriesToApply(durableOnly: boolean): readonly Entry[] {
    if (!this.hasEntriesToApply(durableOnly)) return NO_ENTRIES
    const entries = this.slice(
      this.applying + 1,
      this.maxAppliable(durableOnly) + 1,
      this.maxApplyingBytes - this.applyingBytes,
    )
    assert(entries !== 'compacted', () => `entry ${this.applying + 1} compacted before applied`)
    if (entries === 'fetching') {
      this.applyFetching = true
      return NO_ENTRIES
    }
    return entries
  }

  /** Records that `entries`, returned by `entriesToApply`, were released for application. */
  markApplying(entries: readonly Entry[], durableOnly: boolean): void {
    this.applying = entries[entries.length - 1]!.index
    this.applyingBytes += entriesBytes(entries)
    for (const { type, index } of entries) {
      if (type !== 'normal') this.applyingConfChange = index
    }
    this.applyingPaused =
      this.applyingBytes >= this.maxApplyingBytes || this.applying < this.maxAppliable(durableOnly)
  }

  /**
   * Records that everything up to `index` is applied. `bytes` is the size of the released entries
   * that this covers.
   */
  appliedTo(index: number, bytes: number): void {
    assert(
      index >= this.applied && index <= this.committed,
      () => `applied ${index} outside [${this.applied}, ${this.committed}]`,
    )
    this.applied = index
    this.applying = Math.max(this.applying, index)
    this.applyingBytes = Math.max(0, this.applyingBytes - bytes)
    this.applyingPaused = this.applyingBytes >= this.maxApplyingBytes
  }

  /** True while a membership change is released for application but not yet applied. */
  get isApplyingConfChange(): boolean {
    return this.applyingConfChange > this.applied
  }

  /** Blocks or unblocks the release of entries for application. */
  blockApply(blocked: boolean): void {
    this.applyBlocked = blocked
  }

  /** Called when storage has loaded the entries for which it returned `fetching`. */
  entriesFetched(): void {
    this.applyFetching = false
  }

  /** Replaces the whole log with a received snapshot. */
  restore(snapshot: Snapshot): void {
    if (this.trace.wants('info')) {
      const { unstable } = this
      this.trace.emit(
        'info',
        `log [committed=${this.committed}, applied=${this.applied}, applying=${this.applying}, ` +
          `unstable.offset=${unstable.offset}, unstable.offsetInProgress=${unstable.inProgress}, ` +
          `len(unstable.Entries)=${unstable.length}] starts to restore snapshot ` +
          `[index: ${snapshot.index}, term: ${snapshot.term}]`,
      )
    }
    this.committed = snapshot.index
    this.unstable.restore(snapshot)
  }

  private maxAppliable(durableOnly: boolean): number {
    return durableOnly ? Math.min(this.committed, this.unstable.offset - 1) : this.committed
  }

  private traceConflict(first: Entry): void {
    if (!this.trace.wants('info')) return
    this.trace.emit(
      'info',
      `found conflict at index ${first.index} ` +
        `[existing term: ${this.term(first.index) ?? 0}, conflicting term: ${first.term}]`,
    )
  }
}
