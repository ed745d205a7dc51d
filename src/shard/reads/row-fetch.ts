/**
 * A request for the engine rows that the state machine needs in order to proceed. The machine does
 * no I/O, so it lists the rows, and the caller reads them (all point keys in one batched get, each
 * range with one scan to its end or limit) and passes them to `ShardMachine.fill` in the same
 * order. The read may start at any time after the fetch was created.
 *
 * Dirty rows are never requested by key, because the machine holds them in memory. For a range, the
 * rows that are dirty when the fetch is created are frozen in it. The fetched rows, the frozen rows
 * and the rows that have become dirty since are therefore together at least as new as the fetch
 * itself.
 */
import type { Key, KeyspaceId, Segment, Timestamp, Token } from '../../base/ids.ts'
import type { Row } from '../../storage/engine.ts'
import type { LockRange } from '../../txn/locks.ts'
import type { PrunedPage, Version } from '../../versions/version.ts'
import type { HistoryVersion } from '../rows/history-rows.ts'
import {
  headKey,
  historyAtOrBelow,
  partitionBounds,
  type KeyBounds,
  type HeadPosition,
} from '../rows/keys.ts'

export interface FetchRange extends KeyBounds {
  /** Maximum number of rows; undefined = no limit. */
  readonly limit: number | undefined
}

/** Requests the newest history version at or below `at`. */
export interface WantedVersion extends HeadPosition {
  readonly at: Timestamp
}

export interface RangeRow {
  readonly key: Key
  readonly version: Version
}

interface WantedRange {
  readonly check: LockRange
  /** The range's heads that were dirty when the fetch was created. */
  readonly frozen: readonly RangeRow[]
  found: readonly RangeRow[] | undefined
}

/** Requests the shard's whole conflict log, for a split. */
interface WantedConflicts {
  /** Rows that the engine might not have written when the fetch was created. */
  readonly frozen: readonly Row[]
  found: readonly Row[] | undefined
}

export class RowFetch {
  /** Engine keys to get, one per item of `heads`. */
  readonly keys: Buffer[] = []
  /** Engine ranges to read. */
  readonly ranges: FetchRange[] = []
  readonly heads: HeadPosition[] = []
  /** The requested versions. They correspond to the first items of `ranges`. */
  readonly versions: WantedVersion[] = []
  /** The requested ranges of heads. They follow the versions in `ranges`. */
  readonly checks: WantedRange[] = []
  /** If set, the conflict log is the last item of `ranges`. */
  conflicts: WantedConflicts | undefined
  /** The cache's change counter when the fetch was created. */
  readonly madeAt: number
  /** Whether heads must stay cached until the next entry is applied. */
  readonly pins: boolean
  private readonly segment: Segment
  private readonly foundVersions = new Map<string, HistoryVersion | undefined>()
  private readonly wantedHeads = new Set<string>()
  private readonly wantedVersions = new Set<string>()
  /** The requested pages of pruned clock entries, which are `missing` until they are filled. */
  private pages: Map<string, PrunedPage | undefined | 'missing'> | undefined
  private isFilled = false

  /** @param earlier a fetch for the same entry, whose pages this one keeps */
  constructor(segment: Segment, madeAt: number, pins: boolean, earlier?: RowFetch) {
    this.pages = earlier?.pages
    this.segment = segment
    this.madeAt = madeAt
    this.pins = pins
  }

  get isEmpty(): boolean {
    return this.keys.length + this.ranges.length === 0
  }

  /** Whether the rows have been supplied. */
  get filled(): boolean {
    return this.isFilled
  }

  wantHead(keyspace: KeyspaceId, key: Key, token: Token): void {
    const name = `${keyspace}/${key}`
    if (this.wantedHeads.has(name)) return
    this.wantedHeads.add(name)
    this.heads.push({ keyspace, key, token })
    this.keys.push(headKey(this.segment, keyspace, token, key))
  }

  wantVersion(keyspace: KeyspaceId, key: Key, token: Token, at: Timestamp): void {
    // Many writes of an entry can have the same merge base.
    const name = nameOf({ keyspace, key, at })
    if (this.wantedVersions.has(name)) return
    this.wantedVersions.add(name)
    this.versions.push({ keyspace, key, token, at })
    this.ranges.push({
      ...historyAtOrBelow(this.segment, keyspace, token, key, at),
      limit: 1,
    })
  }

  /** Requests the page of pruned clock entries in the version at `at`. */
  wantPage(keyspace: KeyspaceId, key: Key, token: Token, at: Timestamp): void {
    this.pages ??= new Map()
    this.pages.set(nameOf({ keyspace, key, at }), 'missing')
    this.wantVersion(keyspace, key, token, at)
  }

  /** Call this only after all versions have been requested. */
  wantRange(check: LockRange, frozen: readonly RangeRow[]): void {
    this.checks.push({ check, frozen, found: undefined })
    const { keyspace, token, start, end } = check
    this.ranges.push({
      ...partitionBounds(this.segment, keyspace, token, start, end),
      limit: undefined,
    })
  }

  /** Call this last. */
  wantConflicts(bounds: KeyBounds, frozen: readonly Row[]): void {
    this.conflicts = { frozen, found: undefined }
    this.ranges.push({ ...bounds, limit: undefined })
  }

  /** Stores the fetched rows, except for single heads, which go into the cache. */
  fill(
    versions: readonly (HistoryVersion | undefined)[],
    ranges: readonly (readonly RangeRow[])[],
    conflicts: readonly Row[] | undefined,
  ): void {
    if (this.conflicts !== undefined) this.conflicts.found = conflicts
    this.versions.forEach((wanted, i) => {
      const [name, found] = [nameOf(wanted), versions[i]]
      this.foundVersions.set(name, found)
      if (this.pages?.has(name) !== true) return
      this.pages.set(
        name,
        found?.version.timestamp === wanted.at ? found.version.pruned : undefined,
      )
    })
    this.checks.forEach((wanted, i) => (wanted.found = ranges[i]))
    this.isFilled = true
  }

  /**
   * The result for a requested version: `missing` if it was not requested, undefined if it does not
   * exist.
   */
  found(keyspace: KeyspaceId, key: Key, at: Timestamp): HistoryVersion | undefined | 'missing' {
    const name = `${keyspace}/${at}/${key}`
    const version = this.foundVersions.get(name)
    return version !== undefined || this.foundVersions.has(name) ? version : 'missing'
  }

  /** `missing` if neither this fetch nor an earlier one has read the version. */
  foundPage(keyspace: KeyspaceId, key: Key, at: Timestamp): PrunedPage | undefined | 'missing' {
    const name = nameOf({ keyspace, key, at })
    return this.pages?.has(name) === true ? this.pages.get(name) : 'missing'
  }

  /** The heads of a requested range: first the engine's, then the frozen ones, which are newer. */
  foundRange(check: LockRange): readonly RangeRow[] | undefined {
    for (const { check: wanted, frozen, found } of this.checks) {
      if (found !== undefined && sameRange(wanted, check)) return found.concat(frozen)
    }
    return undefined
  }
}

function nameOf({ keyspace, key, at }: Omit<WantedVersion, 'token'>): string {
  return `${keyspace}/${at}/${key}`
}

function sameRange(a: LockRange, b: LockRange): boolean {
  return (
    a === b ||
    (a.keyspace === b.keyspace && a.token === b.token && a.start === b.start && a.end === b.end)
  )
}
