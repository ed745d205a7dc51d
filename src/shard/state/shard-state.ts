/**
 * One replica's in-memory copy of a shard's state: everything that apply reads and changes, apart
 * from the log entry itself. It is determined by the log alone, except for the closed timestamp,
 * the cache contents and the fields that `MetaRow` marks as not replicated.
 */
import {
  NEVER,
  timestamp,
  type KeyspaceId,
  type Segment,
  type ShardId,
  type Timestamp,
} from '../../base/ids.ts'
import type { ConfState } from '../../raft/messages.ts'
import { PreparedTransactions } from '../../txn/participant.ts'
import type { AnyVersion } from '../../versions/outline.ts'
import { plainClock } from '../../versions/version-codec.ts'
import type { Predecessor, Version } from '../../versions/version.ts'
import { ClosedTimestamps } from './closed-timestamps.ts'
import { ConflictLog } from './conflict-log.ts'
import type { Descriptor, TokenRange } from '../descriptor.ts'
import type { PlannedDelta } from '../rows/delta-rows.ts'
import { pointerBy, type LargeRule } from '../rows/large-rows.ts'
import { NO_FENCES, type NameFences } from './name-fences.ts'
import { inKeyspaceRange, type DroppedKeyspaces, type KeyspaceRange } from './dropped-keyspaces.ts'
import { ExtraIndexRows } from './extra-index-rows.ts'
import { FieldRows } from './field-rows.ts'
import { Garbage } from './garbage.ts'
import { HeadCache } from './head-cache.ts'
import { PENDING, type HeadEntry } from './head-entry.ts'
import type { HeadCacheBudget } from './head-cache-budget.ts'
import type { MetaRow } from './meta-row.ts'
import { OutcomeTable } from './outcomes.ts'
import { PreparedRows } from './prepared-rows.ts'
import { KeyspaceUsage } from './usage.ts'

export class ShardState {
  readonly segment: Segment
  descriptor: Descriptor
  confState: ConfState
  appliedIndex: number
  appliedTerm: number
  /** Shard time: the highest write timestamp in the applied log. */
  lastTimestamp: Timestamp
  /** The highest commit timestamp applied. Every later write timestamp is above it. */
  maxCommitTimestamp: Timestamp
  /**
   * The read-timestamp bound. Reads are served up to it, and every later leader assigns write
   * timestamps above it. It never decreases.
   */
  readBound: Timestamp
  readonly closed: ClosedTimestamps
  /** See `MetaRow`. */
  readonly replacedAt: Timestamp
  readonly replaces: ShardId | 0
  /** GC point of every keyspace that ever had a row here. */
  readonly gcPoints: Map<KeyspaceId, Timestamp>
  readonly dropped: DroppedKeyspaces
  nameFences: NameFences
  /** Dropped keyspaces whose rows the next write batch deletes. */
  purges: KeyspaceId[] = []
  /**
   * Token ranges whose versions the next write batch deletes. A split gave them to a shard whose
   * replica on this node started without them.
   */
  disowned: TokenRange[] = []
  /** The usage of each keyspace in this shard. */
  readonly usage: Map<KeyspaceId, KeyspaceUsage>
  readonly heads: HeadCache
  readonly outcomes: OutcomeTable
  readonly prepared = new PreparedTransactions()
  readonly preparedRows = new PreparedRows()
  readonly conflicts: ConflictLog
  readonly garbage: Garbage
  readonly extraIndexRows: ExtraIndexRows
  readonly fieldRows: FieldRows
  /** No head in the engine, or in a batch on its way there, is above this timestamp. */
  storedUpTo: Timestamp
  /** Number of garbage lists that this replica has written. */
  garbageLists: number
  /**
   * Bytes of keys and values freed by MVCC GC and dropped keyspaces since this object was created.
   */
  collectedBytes = 0
  /** No head that the engine had when this object was created is above this timestamp. */
  readonly loadedUpTo: Timestamp
  /** Like `newestTimestamp`, but entries that write nothing do not advance it. */
  private lastChange: number
  /** Called for every new head; undefined while the shard has no watcher. */
  watcher: ((entry: HeadEntry, version: Version) => void) | undefined

  /**
   * The shards that this one was split from and whose garbage lists this replica has yet to copy
   * its part of.
   */
  inherits: readonly ShardId[]
  /** See `MetaRow`. */
  large: LargeRule | undefined
  listedSince: Timestamp

  /** @param parts the state that the right-hand shard of a split inherits; empty by default */
  constructor(meta: MetaRow, caches: HeadCacheBudget, parts?: SplitOffParts) {
    this.segment = meta.segment
    this.descriptor = meta.descriptor
    this.confState = meta.confState
    this.appliedIndex = meta.appliedIndex
    this.appliedTerm = meta.appliedTerm
    this.lastTimestamp = meta.lastTimestamp
    this.maxCommitTimestamp = meta.maxCommitTimestamp
    this.readBound = meta.readBound
    this.closed = new ClosedTimestamps(meta.closed)
    this.replacedAt = meta.replacedAt
    this.replaces = meta.replaces
    this.gcPoints = new Map(meta.gcPoints)
    this.usage = new Map(meta.usage)
    this.dropped = meta.dropped
    this.nameFences = meta.nameFences ?? NO_FENCES
    this.heads = parts?.heads ?? new HeadCache(caches, meta.descriptor.incarnation)
    this.outcomes = parts?.outcomes ?? new OutcomeTable(meta.segment, meta.descriptor.shard)
    this.conflicts = parts?.conflicts ?? new ConflictLog(meta.segment, meta.descriptor.shard)
    this.inherits = meta.inherits
    this.large = meta.large
    this.listedSince = meta.listedSince
    this.garbageLists = meta.garbageLists
    this.garbage = new Garbage(this)
    this.extraIndexRows = new ExtraIndexRows(this.heads)
    this.fieldRows = new FieldRows(meta.segment, meta.descriptor.incarnation)
    this.storedUpTo = this.loadedUpTo = this.newestTimestamp
    this.lastChange = Math.max(this.newestTimestamp, this.replacedAt)
    this.watcher = undefined
  }

  get shard(): ShardId {
    return this.descriptor.shard
  }

  get incarnation(): string {
    return this.descriptor.incarnation
  }

  /** No version is above this timestamp. */
  get newestTimestamp(): Timestamp {
    return timestamp(Math.max(this.lastTimestamp, this.maxCommitTimestamp))
  }

  /**
   * No key has been written above the result, or expires between it and `now`. It is Infinity while
   * a transaction is prepared, since that may be committed already.
   */
  lastChangeBy(now: Timestamp): number {
    if (!this.prepared.locks.isEmpty) return Infinity
    let last = this.lastChange
    for (const usage of this.usage.values()) last = Math.max(last, usage.lastExpiryBy(now))
    return last
  }

  meta(): MetaRow {
    const { segment, descriptor, confState, appliedIndex, appliedTerm } = this
    const { lastTimestamp, maxCommitTimestamp, readBound, replacedAt, gcPoints, garbageLists } =
      this
    const { replaces, usage, dropped, inherits, large, listedSince } = this
    const closed = this.closed.at(appliedIndex)
    return {
      segment,
      descriptor,
      confState,
      appliedIndex,
      appliedTerm,
      lastTimestamp,
      maxCommitTimestamp,
      readBound,
      closed,
      replacedAt,
      replaces,
      gcPoints,
      garbageLists,
      usage,
      dropped,
      inherits,
      large,
      listedSince,
      nameFences: this.nameFences,
    }
  }

  /** The keyspace's GC point; 0 = nothing has been collected. */
  gcPoint(keyspace: KeyspaceId): Timestamp {
    return this.gcPoints.get(keyspace) ?? NEVER
  }

  /** The mean size of a key and its value in a keyspace, in bytes. */
  meanRowBytes(keyspace: KeyspaceId): number {
    const usage = this.usage.get(keyspace)
    return usage === undefined ? 0 : Math.max(usage.bytes, 0) / Math.max(usage.keys, 1)
  }

  /** Whether this head has been garbage-collected. */
  isCollected(keyspace: KeyspaceId, head: AnyVersion): boolean {
    return isCollected(head, this.gcPoint(keyspace))
  }

  /** Whether the head is an outline whose value can be read. A collected head's may be gone. */
  lacksValue(entry: HeadEntry): boolean {
    return entry.isOutline && !this.isCollected(entry.keyspace, entry.version!)
  }

  /** The key's newest version as a command or reader at `at` sees it. */
  headAt(entry: HeadEntry, at: Timestamp): AnyVersion | undefined {
    const { version } = entry
    return version === undefined ? undefined : versionAt(version, at, this.gcPoint(entry.keyspace))
  }

  /** What a blind write needs of a simple head, which has nothing else to pass on. */
  simplePredecessor(entry: HeadEntry): Predecessor {
    const written = entry.timestamp!
    return { timestamp: written, clock: plainClock(written, this.incarnation) }
  }

  /**
   * Makes `version` the key's head. The previous head moves to history unless it has been
   * collected.
   * @param delta how to store the previous head, if not in full
   */
  writeHead(entry: HeadEntry, version: Version, delta?: PlannedDelta): void {
    const usage = this.usageOf(entry.keyspace)
    const gcPoint = this.gcPoint(entry.keyspace)
    const nonSimple = entry.isSimple ? undefined : entry.version
    const keep = entry.hasHead && !(nonSimple && isCollected(nonSimple, gcPoint))
    const keyBytes = entry.key.length
    if (keep) {
      const bytes = keyBytes + entry.valueBytes
      if (entry.valueBytes > 0) usage.valueRemoved(bytes, nonSimple?.expiry ?? NEVER)
      const stored = delta === undefined ? bytes : keyBytes + delta.row.length
      usage.superseded(version.timestamp, stored, gcPoint)
    } else if (nonSimple?.value !== undefined) this.fieldRows.replacesCollected(entry, nonSimple)
    this.conflicts.headWritten(entry, version)
    if (entry.sequence !== PENDING) entry.replaced = pointerBy(this.large, entry)
    if (delta === undefined) this.heads.write(entry, version, keep)
    else this.heads.writeOverDelta(entry, version, delta)
    if (version.value !== undefined) {
      usage.valueWritten(keyBytes + entry.valueBytes, version.expiry, gcPoint)
    }
    if (version.timestamp > this.lastChange) this.lastChange = version.timestamp
    if (this.watcher !== undefined) this.watcher(entry, version)
  }

  /** Permanently removes all data of these keyspaces. */
  dropKeyspaces(range: KeyspaceRange): void {
    this.dropped.add(range)
    for (const keyspace of [...this.usage.keys()]) {
      if (!inKeyspaceRange(range, keyspace)) continue
      const { bytes, historyBytes } = this.usage.get(keyspace)!
      this.collectedBytes += bytes + historyBytes
      this.gcPoints.delete(keyspace)
      this.usage.delete(keyspace)
      this.heads.forgetKeyspace(keyspace)
      this.garbage.forgetKeyspace(keyspace)
      this.purges.push(keyspace)
    }
  }

  /** Returns the keyspace's usage, registering the keyspace in this shard if it is new. */
  private usageOf(keyspace: KeyspaceId): KeyspaceUsage {
    let usage = this.usage.get(keyspace)
    if (usage === undefined) {
      usage = new KeyspaceUsage()
      this.usage.set(keyspace, usage)
      this.gcPoints.set(keyspace, NEVER)
    }
    return usage
  }

  /**
   * Advances the GC point, which hides versions superseded at or below it. The point never
   * decreases.
   */
  collect(keyspace: KeyspaceId, point: Timestamp): void {
    if (point <= this.gcPoint(keyspace)) return
    const usage = this.usageOf(keyspace)
    const before = usage.bytes + usage.historyBytes
    usage.collect(point)
    this.collectedBytes += before - usage.bytes - usage.historyBytes
    this.gcPoints.set(keyspace, point)
  }
}

/** The parts of a shard's state that the right-hand shard of a split takes over or copies. */
interface SplitOffParts {
  readonly heads: HeadCache
  readonly outcomes: OutcomeTable
  readonly conflicts: ConflictLog
}

/**
 * A head as seen at `at`. From its expiry on, a version *is* a tombstone with the same timestamp
 * and clock. A tombstone no longer exists once the GC point has passed it.
 */
export function versionAt<V extends AnyVersion>(
  version: V,
  at: Timestamp,
  gcPoint: Timestamp,
): V | Version | undefined {
  if (isCollected(version, gcPoint)) return undefined
  return isExpired(version, at) ? { ...version, value: undefined } : version
}

export function isExpired(version: AnyVersion, at: Timestamp): boolean {
  return version.value !== undefined && version.expiry !== 0 && version.expiry <= at
}

/**
 * Whether a head has been garbage-collected: it was deleted, or both written and expired, at or
 * below the GC point.
 */
export function isCollected(version: AnyVersion, gcPoint: Timestamp): boolean {
  if (version.timestamp > gcPoint) return false
  return version.value === undefined || (version.expiry !== 0 && version.expiry <= gcPoint)
}
