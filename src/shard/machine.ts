/**
 * The replicated MVCC key-value state machine of one shard. It takes committed Raft entries in
 * order and returns replies and released locks. It does no I/O and is synchronous and
 * deterministic: the same entries produce the same state and the same replies on every replica,
 * whatever each has cached.
 *
 * The server drives it as follows:
 *
 * - Call `apply` for each entry, and again until it returns `applied`. While `isMidEntry`, do not
 *   read or stage. `missingHeads` reports early which heads an entry will need, so that they can be
 *   prefetched for many shards at once.
 * - `stage` adds all rows that changed since its last call to an engine write batch: each head
 *   once, however often it changed, and always the `meta` row with the applied index. When the
 *   engine has written the batch, call `cleanUpTo` with its sequence number. Until then the changed
 *   rows stay in memory, where reads find them.
 * - Serve reads with `getNewest`, `getAt` and `confirm`, and the others while `isScannable`.
 *
 * The file is long because this class is the server's only interface to a shard. Most methods
 * delegate to a subdirectory.
 */
import { assert } from '../base/assert.ts'
import {
  NEVER,
  timestamp,
  type KeyRef,
  type Key,
  type KeyspaceId,
  type OperationId,
  type Segment,
  type ShardId,
  type Timestamp,
} from '../base/ids.ts'
import { isCompanion, ownerOf } from '../model/receipts.ts'
import type { ConfState } from '../raft/messages.ts'
import type { Row } from '../storage/engine.ts'
import type { WriteBatch } from '../storage/write-batch.ts'
import type { LockBlock, LockTable } from '../txn/locks.ts'
import type { PreparedObserver } from '../txn/participant.ts'
import type { DetectedConflict, PrepareRecord, RangeCheck, ReadCheck } from '../txn/types.ts'
import type { Version } from '../versions/version.ts'
import {
  nothingSince,
  planChanges,
  resolvedOf,
  type ChangesFilter,
  type ChangesPlan,
  type ChangesPosition,
} from './reads/changes.ts'
import { NOTHING_CLOSED } from './state/closed-timestamps.ts'
import type { Batch, Command, CommandOf, KeyspaceRules } from './messages/command.ts'
import { planConflicts, type ConflictsPlan, type ConflictsRead } from './reads/conflict-reads.ts'
import type { Descriptor, TokenRange } from './descriptor.ts'
import { DroppedKeyspaces } from './state/dropped-keyspaces.ts'
import {
  EntryContext,
  type ReleasedLocks,
  type OlderWriteEvaluator,
} from './evaluation/entry-context.ts'
import type { Garbage } from './state/garbage.ts'
import type { HeadEntry } from './state/head-entry.ts'
import type { HeadCacheBudget } from './state/head-cache-budget.ts'
import { shardTableBounds, tableBounds, type KeyBounds } from './rows/keys.ts'
import type { LargeFormat } from './rows/large-rows.ts'
import { commandBlocker } from './entries/command-locks.ts'
import { decodeMeta, encodeMeta, type MetaRow, type NewShard } from './state/meta-row.ts'
import type { NameFences } from './state/name-fences.ts'
import { BLOCKED, NO_LIMITS, type ApplyLimits, type ApplyWait } from './evaluation/apply-limits.ts'
import { EntryRows } from './evaluation/entry-rows.ts'
import { EntryRun } from './entries/entry-run.ts'
import {
  missingHeads,
  missingHistory,
  missingRows,
  needsOmittedValue,
} from './entries/needed-rows.ts'
import { confirmReads, type ConfirmResult } from './reads/confirm.ts'
import { adoptHead, HeadsToSend, type StoredHeads } from './entries/stored-heads.ts'
import type { UnforgottenCommit } from './state/outcomes.ts'
import {
  committedIntent,
  newestPoints,
  pointsAt,
  type GetRead,
  type PointsResult,
  type ReadLocked,
  type ReadTooOld,
  type RulesLookup,
} from './reads/reads.ts'
import type { CommandReply, OrderedRead, ReadRow } from './messages/request.ts'
import type { DenseRanges } from './reads/dense-ranges.ts'
import { freezeShard, orderedObstacle, type FrozenShard } from './reads/ordered-scan.ts'
import type { IndexWriter } from './rows/index-writer.ts'
import type { QueryPlan } from './reads/query-page.ts'
import type { ExtraIndexRows } from './state/extra-index-rows.ts'
import type { RowFetch } from './reads/row-fetch.ts'
import { expectedRewrites } from './evaluation/intent-sizes.ts'
import { seemsSmall } from './evaluation/rewrites.ts'
import { planScan, type ScanPlanResult, type ScanRead } from './reads/scan.ts'
import { newestSizes } from './reads/sizes.ts'
import { stageRows } from './state/stage-rows.ts'
import { ShardState } from './state/shard-state.ts'
import { splitOff } from './commands/split.ts'
import { clampedUsage, storedBytes, type KeyspaceUse, type ReportedUse } from './state/usage.ts'

export interface AppliedEntry {
  readonly kind: 'applied'
  /** One reply per command of the entry, in order. */
  readonly replies: readonly CommandReply[]
  readonly released: readonly ReleasedLocks[]
  /** The conflicts that the entry has added to the conflict log. */
  readonly conflicts: readonly DetectedConflict[]
  /**
   * The right-hand shard as of this entry, if the entry split the shard. The caller decides
   * whether to start a replica from it, because the node may already have one. From now on the
   * segment's rows in that token range belong to the child.
   */
  readonly child?: ShardMachine | undefined
}

export interface ApplyOptions {
  /** False if no caller waits for the replies, which then omit the rows that were read. */
  readonly needsReplies?: boolean
  readonly limits?: ApplyLimits
}

const NOTHING_APPLIED: AppliedEntry = { kind: 'applied', replies: [], released: [], conflicts: [] }

/** Tables whose rows a replica loads at startup. */
const LOADED_TABLES = ['prepared', 'outcomes', 'marks', 'conflicts'] as const

export class ShardMachine {
  private readonly state: ShardState
  private readonly evaluateOlderWrite: OlderWriteEvaluator
  /** The work of the last call of `apply` (evaluation/apply-limits.ts). */
  lastWork = 0
  /** Bytes that entries have rewritten since the last `stage`, also in prepare records. */
  rewrittenBytes = 0
  /** The last fetch for the next entry, and the last one that was filled. */
  private fetch: RowFetch | undefined
  private fetched: RowFetch | undefined
  /** Bytes of the large values that have been fetched for entries since the last one. */
  private fetchedBytes = 0
  /** The entry that has paused. */
  private run: EntryRun | undefined

  private constructor(state: ShardState, evaluateOlderWrite: OlderWriteEvaluator) {
    this.state = state
    this.evaluateOlderWrite = evaluateOlderWrite
  }

  /** Creates an empty shard. It exists on disk once the batch of its first `stage` is written. */
  static empty(
    shard: NewShard,
    caches: HeadCacheBudget,
    evaluateOlderWrite: OlderWriteEvaluator,
  ): ShardMachine {
    const meta: MetaRow = {
      ...shard,
      lastTimestamp: NEVER,
      maxCommitTimestamp: NEVER,
      readBound: NEVER,
      closed: NOTHING_CLOSED,
      replacedAt: NEVER,
      replaces: 0,
      gcPoints: new Map(),
      garbageLists: 0,
      usage: new Map(),
      dropped: new DroppedKeyspaces(),
      inherits: [],
      large: undefined,
      listedSince: NEVER,
    }
    return new ShardMachine(new ShardState(meta, caches), evaluateOlderWrite)
  }

  /** The engine key ranges to read completely, in this order, for `load`. */
  static loadBounds(shard: ShardId, segment: Segment): readonly KeyBounds[] {
    return LOADED_TABLES.map((table) => shardTableBounds(table, segment, shard))
  }

  /** The whole tables that contain the ranges of `loadBounds`, in the same order. */
  static loadTables(): readonly KeyBounds[] {
    return LOADED_TABLES.map(tableBounds)
  }

  /**
   * Loads a replica from its rows in the engine.
   * @param meta value of the shard's `meta` row
   * @param tables the rows of each range of `loadBounds`
   * @throws MalformedBytes if a row is corrupt
   */
  static load(
    meta: Uint8Array,
    tables: readonly (readonly Row[])[],
    caches: HeadCacheBudget,
    evaluateOlderWrite: OlderWriteEvaluator,
  ): ShardMachine {
    const machine = new ShardMachine(new ShardState(decodeMeta(meta), caches), evaluateOlderWrite)
    const { state } = machine
    const [prepared = [], outcomes = [], marks = [], conflicts = []] = tables
    for (const record of state.preparedRows.load(prepared, state.incarnation)) {
      const isInherited = record.prepareTimestamp <= state.replacedAt
      state.prepared.restore(isInherited ? { ...record, inherited: true } : record)
    }
    state.outcomes.load(outcomes, marks, state.lastTimestamp)
    state.conflicts.load(conflicts)
    return machine
  }

  get shard(): ShardId {
    return this.state.shard
  }

  get segment(): Segment {
    return this.state.segment
  }

  get descriptor(): Descriptor {
    return this.state.descriptor
  }

  get confState(): ConfState {
    return this.state.confState
  }

  get appliedIndex(): number {
    return this.state.appliedIndex
  }

  get appliedTerm(): number {
    return this.state.appliedTerm
  }

  /** Highest write timestamp in the applied log. */
  get lastTimestamp(): Timestamp {
    return this.state.lastTimestamp
  }

  /** Highest commit timestamp in the applied log. New write timestamps must be above it. */
  get maxCommitTimestamp(): Timestamp {
    return this.state.maxCommitTimestamp
  }

  /**
   * The read-timestamp bound. Reads may be served at timestamps up to it, and a new leader assigns
   * write timestamps above it. It never decreases.
   */
  get readBound(): Timestamp {
    return this.state.readBound
  }

  /**
   * The closed timestamp: this replica may serve snapshot and stale reads up to it, even as a
   * follower.
   */
  get closedUpTo(): Timestamp {
    const { closed, appliedIndex, readBound } = this.state
    return timestamp(Math.min(closed.at(appliedIndex).timestamp, readBound))
  }

  /**
   * When this shard replaced one that had lost its quorum. Writes acknowledged at or below this
   * timestamp may be missing. 0 = no data was lost.
   */
  get replacedAt(): Timestamp {
    return this.state.replacedAt
  }

  /** The shard that this one replaced; 0 = none. */
  get replaces(): ShardId | 0 {
    return this.state.replaces
  }

  get locks(): LockTable {
    return this.state.prepared.locks
  }

  /**
   * Bytes of keys and values freed by MVCC GC and dropped keyspaces since this object was created.
   */
  get collectedBytes(): number {
    return this.state.collectedBytes
  }

  /** Estimated bytes of the outcome table, for the setting `outcomesMax`. */
  get outcomeBytes(): number {
    return this.state.outcomes.bytes
  }

  /** See `OutcomeTable.baseBytes`. */
  get baseOutcomeBytes(): number {
    return this.state.outcomes.baseBytes
  }

  /** The number of this client's records in the outcome table. */
  outcomeCount(client: string): number {
    return this.state.outcomes.recordCount(client)
  }

  /** Whether the command's low-water mark would remove records from the outcome table. */
  relievesOutcomes(command: Command): boolean {
    return 'lowWater' in command && this.state.outcomes.isRelievedBy(command.id, command.lowWater)
  }

  /** Whether this shard has applied the drop of the keyspace. */
  wasDropped(keyspace: KeyspaceId): boolean {
    return this.state.dropped.has(keyspace)
  }

  get nameFences(): NameFences {
    return this.state.nameFences
  }

  /** The keyspaces that have or had data in this shard. */
  keyspaces(): IterableIterator<KeyspaceId> {
    return this.state.usage.keys()
  }

  /** The mean size of a key and its value in a keyspace, in bytes. */
  meanRowBytes(keyspace: KeyspaceId): number {
    return this.state.meanRowBytes(keyspace)
  }

  /** The usage of each keyspace in this shard, in no particular order. No count is negative. */
  *usage(): Generator<KeyspaceUse> {
    for (const [keyspace, counts] of this.state.usage) yield { keyspace, ...clampedUsage(counts) }
  }

  /**
   * Like `usage`, but counts values that have expired by `now` as history. `changesAt` is when
   * further values expire. The counts are signed, so that their sum over all shards is exact.
   * A companion counts as the receipts of its owner.
   */
  liveUsage(now: number): { readonly usage: ReportedUse[]; readonly changesAt: number } {
    const usage = new Map<KeyspaceId, ReportedUse>()
    let earliest = Infinity
    for (const [id, counts] of this.state.usage) {
      const { changesAt, ...use } = counts.at(now)
      const keyspace = ownerOf(id)
      const none = { keyspace, keys: 0, bytes: 0, historyBytes: 0, receiptBytes: 0 }
      const own = isCompanion(id) ? { receiptBytes: storedBytes(use) } : use
      usage.set(keyspace, { ...(usage.get(keyspace) ?? none), ...own })
      earliest = Math.min(earliest, changesAt)
    }
    return { usage: [...usage.values()], changesAt: earliest }
  }

  /** For each keyspace, the lowest GC point that would reduce its usage; Infinity if none would. */
  *countsDue(): Generator<[KeyspaceId, number]> {
    for (const [keyspace, usage] of this.state.usage) yield [keyspace, usage.nextPoint]
  }

  /** For each keyspace in the conflict log, the lowest GC point that may end a record. */
  get conflictsDue(): ReadonlyMap<KeyspaceId, number> {
    return this.state.conflicts.dues
  }

  /** The keys whose logged conflicts may have ended by the GC point. */
  keysWithDueConflicts(keyspace: KeyspaceId): Key[] {
    return this.state.conflicts.dueKeys(keyspace, this.gcPoint(keyspace))
  }

  /** Approximate number of version rows that the next `stage` will write. */
  get pendingRows(): number {
    return this.state.heads.pendingRows
  }

  /** Approximate bytes of the values in those rows, and of unusually many index rows. */
  get pendingBytes(): number {
    const { heads, fieldRows } = this.state
    return heads.pendingBytes + heads.pendingRows * fieldRows.bytesPerRow
  }

  /** The keyspace's GC point. 0 = nothing has been collected, so every timestamp is readable. */
  gcPoint(keyspace: KeyspaceId): Timestamp {
    return this.state.gcPoint(keyspace)
  }

  /**
   * Whether there is state that expires with time alone: superseded versions, their usage counts,
   * outcomes, or records of conflicts.
   */
  get hasExpiringState(): boolean {
    const { garbage, inherits } = this.state
    if (!garbage.isEmpty || inherits.length > 0 || this.outcomesUntil > 0) return true
    for (const [, point] of this.countsDue()) if (point < Infinity) return true
    for (const due of this.conflictsDue.values()) if (due < Infinity) return true
    return false
  }

  /** Parent shards from whose garbage lists this replica has yet to copy its own part. */
  get inherits(): readonly ShardId[] {
    return this.state.inherits
  }

  /** Call when the parents' garbage lists have been copied. */
  markGarbageListsCopied(): void {
    this.state.inherits = []
    this.state.garbage.resetDueTimes()
  }

  /** Tracks rows that are collected but still in the engine. */
  get garbage(): Garbage {
    return this.state.garbage
  }

  /**
   * When the last outcome expires, in shard time; 0 = the table is empty. A commit that awaits its
   * `forget` stays longer.
   */
  get outcomesUntil(): Timestamp {
    return this.state.outcomes.latestExpiry
  }

  /** Whether a command with this id was applied here, that is, it has an outcome or is prepared. */
  isRecorded(id: OperationId): boolean {
    const { prepared, outcomes, lastTimestamp } = this.state
    return prepared.find(id) !== undefined || outcomes.find(id, lastTimestamp) !== undefined
  }

  /** Whether the operation with exactly this id is prepared here, or has taken effect. */
  mayHaveWritten(id: OperationId): boolean {
    const { prepared, outcomes, lastTimestamp } = this.state
    const outcome = outcomes.find(id, lastTimestamp)
    if (outcome === undefined) return prepared.find(id)?.id.expiry === id.expiry
    return outcome.kind !== 'rejected' && outcomes.knownUntil(id, lastTimestamp) === id.expiry
  }

  /**
   * All prepare records whose outcome is not known here, for the recovery of overdue transactions.
   */
  preparedRecords(): IterableIterator<PrepareRecord> {
    return this.state.prepared.all()
  }

  /** Reports the prepare records as they come and go, until `close`. */
  observePrepared(observer: PreparedObserver): void {
    this.state.prepared.observe(observer)
  }

  /** An estimate of the stored bytes that a prepare will rewrite; 0 if they are few. */
  expectedRewrites({ writes }: CommandOf<'prepare'>): number {
    return expectedRewrites(this.state, writes)
  }

  /** Whether apply will probably not defer the command behind those on large values. */
  seemsSmall(command: Command): boolean {
    return seemsSmall(this.state, command)
  }

  /**
   * Up to `limit` cross-shard commits whose ids expired before `before` and that still await their
   * `forget`.
   */
  unforgottenBefore(before: Timestamp, limit: number): UnforgottenCommit[] {
    return this.state.outcomes.unforgottenBefore(before, limit)
  }

  /**
   * @internal The whole state, for the shard code that does not apply entries: digests and
   *   snapshots.
   */
  get internals(): ShardState {
    return this.state
  }

  // ---- applying ---------------------------------------------------------------------------------

  /**
   * Heads that `batch` will need and that are not cached. Entries before it need not be applied
   * yet.
   * @param received heads that need no read
   */
  missingHeads(batch: Batch, received?: StoredHeads, limits = NO_LIMITS): RowFetch | undefined {
    return missingHeads(this.state, batch, (bytes) => this.keeps(bytes, limits), received)
  }

  /** On a leader: takes the heads for its followers. Call immediately before `apply`. */
  headsToSend(batch: Batch): HeadsToSend {
    return new HeadsToSend(this.state, batch)
  }

  /** Caches a leader's heads. Call immediately before `apply` of the entry that they belong to. */
  adoptHeads({ all }: StoredHeads): void {
    for (const head of all) adoptHead(this.state, head)
  }

  /** Whether an entry has begun and not ended. */
  get isMidEntry(): boolean {
    return this.run !== undefined
  }

  /** Whether scans wait for the next batch, which should therefore be written at once. */
  get awaitsStage(): boolean {
    return this.state.heads.hasPendingStranded
  }

  /** Approximate bytes of the large values that are in memory for entries that have not ended. */
  get heldBytes(): number {
    const context = this.run?.context
    return this.fetchedBytes + (context ? context.rows.loadedBytes + context.producedBytes : 0)
  }

  /**
   * Applies one committed entry, or its next step. Its effects stay in memory until `stage`.
   * `batch` is undefined for an entry without commands, such as a new leader's first.
   */
  apply(
    index: number,
    term: number,
    batch: Batch | undefined,
    { needsReplies = true, limits = NO_LIMITS }: ApplyOptions = {},
  ): AppliedEntry | ApplyWait {
    this.checkPosition(index, term)
    this.lastWork = 0
    if (batch === undefined) {
      this.advance(index, term)
      return NOTHING_APPLIED
    }
    const run = this.run ?? this.begin(index, batch, limits)
    if (!(run instanceof EntryRun)) return run
    const { context, replies } = run
    if (this.run === undefined) context.needsReplies = needsReplies
    context.work = 0
    context.stepWork = limits.stepWork
    const wait = run.step()
    this.lastWork = context.work
    if (wait !== undefined) {
      this.run = run
      return wait
    }
    const { state } = this
    if (batch.commands.length === 0) state.lastTimestamp = batch.writeTimestamp
    if (batch.readBound > state.readBound) state.readBound = batch.readBound
    this.advance(index, term)
    const child =
      context.split && new ShardMachine(splitOff(context, context.split), this.evaluateOlderWrite)
    this.rewrittenBytes += context.producedBytes
    const { released, logged: conflicts } = context
    return { kind: 'applied', replies, released, conflicts, child }
  }

  /** Changes nothing unless it returns the run. */
  private begin(index: number, batch: Batch, limits: ApplyLimits): EntryRun | ApplyWait {
    const { state } = this
    const { hasStranded } = state.heads
    // The right-hand shard must not inherit stranded outlines.
    const splits = batch.commands.some(isSplit)
    if (hasStranded && (splits || needsOmittedValue(state, batch))) return BLOCKED
    if (this.fetch?.filled === true) this.fetched = this.fetch
    if (this.isCurrent(batch)) {
      const keeps = splits ? undefined : (bytes: number) => this.keeps(bytes, limits)
      this.fetch = missingRows(state, batch, keeps, this.fetched)
      if (this.fetch !== undefined) return { kind: 'needs', fetch: this.fetch }
    }
    // One entry at a time strands outlines, so that scans get their turn in between.
    if (hasStranded && this.fetched?.isPartial === true) return BLOCKED
    this.checkBatch(batch)
    const keptBytes = hasStranded || splits ? Infinity : limits.keptBytes
    const rows = new EntryRows(
      state,
      (operation, fetched) => missingHistory(state, batch, operation, fetched),
      this.fetched,
      keptBytes,
    )
    return new EntryRun(new EntryContext(state, batch, index, rows, this.evaluateOlderWrite))
  }

  private keeps(bytes: number, { keptBytes }: ApplyLimits): boolean {
    if (this.fetchedBytes + bytes > keptBytes) return false
    this.fetchedBytes += bytes
    return true
  }

  /** Whether the batch was proposed under the shard's current range epoch. */
  private isCurrent({ rangeEpoch }: Batch): boolean {
    return rangeEpoch === this.state.descriptor.epoch.range
  }

  /** Applies the membership change of entry `index`. */
  applyMembership(index: number, term: number, descriptor: Descriptor, confState: ConfState): void {
    this.checkPosition(index, term)
    assert(descriptor.shard === this.shard, 'the descriptor belongs to another shard')
    this.state.descriptor = descriptor
    this.state.confState = confState
    this.advance(index, term)
  }

  private checkPosition(index: number, term: number): void {
    const { appliedIndex, appliedTerm } = this.state
    assert(
      index === appliedIndex + 1,
      () => `entry ${index} does not follow applied index ${appliedIndex}`,
    )
    assert(term >= appliedTerm, () => `term ${term} is below applied term ${appliedTerm}`)
  }

  private checkBatch(batch: Batch): void {
    const { lastTimestamp } = this.state
    assert(
      batch.writeTimestamp > lastTimestamp,
      () =>
        `write timestamp ${batch.writeTimestamp} is not above the previous one, ${lastTimestamp}`,
    )
  }

  private advance(index: number, term: number): void {
    const { state } = this
    state.appliedIndex = index
    state.appliedTerm = term
    state.outcomes.sweep(state.lastTimestamp)
    state.heads.unpin()
    state.heads.budget.enforce()
    this.fetch = this.fetched = this.run = undefined
    this.fetchedBytes = 0
  }

  // ---- the engine -------------------------------------------------------------------------------

  /** The `meta` row as `stage` would write it now. */
  metaBytes(): Buffer {
    return encodeMeta(this.state.meta())
  }

  /**
   * Stores the large values of future versions in this format (rows/large-rows.ts). A replica takes
   * up a format only twice: its first, and the first with outlines.
   */
  storeLargeAs({ bytes, hasOutlines }: LargeFormat): void {
    const { state } = this
    const earlier = state.large
    if (earlier !== undefined && (earlier.hasOutlines || !hasOutlines)) return
    assert(bytes <= (earlier?.bytes ?? Infinity), 'the threshold of large values has risen')
    // Versions that are imported into an empty replica have old timestamps.
    state.large =
      state.gcPoints.size === 0
        ? { bytes, hasOutlines, since: NEVER }
        : { bytes, hasOutlines, since: state.newestTimestamp, ...(earlier && { earlier }) }
  }

  /**
   * Adds every row that changed since the last call to `batch`. `sequence` is the batch's number
   * and must increase.
   */
  stage(sequence: number, batch: WriteBatch, index?: IndexWriter): void {
    assert(this.run === undefined, 'a part of an entry was staged')
    this.rewrittenBytes = 0
    stageRows(this.state, sequence, batch, index)
  }

  get extraIndexRows(): ExtraIndexRows {
    return this.state.extraIndexRows
  }

  /**
   * Deletes the versions in `range` with the next batch. Call this after a split if the child's
   * replica on this node does not start from them.
   */
  disown(range: TokenRange): void {
    this.state.disowned.push(range)
  }

  /** Reports that the engine has written all batches up to `sequence`. */
  cleanUpTo(sequence: number): void {
    this.state.heads.cleanUpTo(sequence)
    this.state.garbage.written(sequence)
    this.state.heads.budget.enforce()
    this.state.conflicts.cleanUpTo(sequence)
  }

  /** Releases the replica's cache memory. */
  close(): void {
    this.state.heads.close()
    this.state.prepared.observe(undefined)
  }

  // ---- reading ----------------------------------------------------------------------------------

  /** Whether the dirty versions may be frozen: no entry has paused, and no outline is stranded. */
  get isScannable(): boolean {
    return this.run === undefined && !this.state.heads.hasStranded
  }

  private readable(): ShardState {
    assert(this.run === undefined, 'a part of an entry was read')
    return this.state
  }

  private scannable(): ShardState {
    assert(this.isScannable, 'a scan has met a part of an entry, or a version without its value')
    return this.state
  }

  /**
   * Reads the newest versions, evaluating expiry at `now`. Any exclusive lock on one of the keys
   * blocks the read.
   * @param fetched the filled fetch that an earlier call requested
   */
  getNewest(read: GetRead, rules: KeyspaceRules, now: Timestamp, fetched?: RowFetch): PointsResult {
    const serve = read.sizesOnly === true ? newestSizes : newestPoints
    return serve(this.readable(), read, rules, now, fetched)
  }

  /**
   * Reads the versions at snapshot timestamp `read.at`. Exclusive locks with a prepare timestamp at
   * or below it block the read.
   * @param fetched the filled fetch that an earlier call requested
   */
  getAt(read: GetRead, rules: KeyspaceRules, fetched?: RowFetch): PointsResult {
    return pointsAt(this.readable(), read, rules, fetched)
  }

  /** Reads a locked key whose commit is decided, but not applied. */
  getCommitted(commit: CommandOf<'commit'>, locked: KeyRef, at: Timestamp): ReadRow {
    return committedIntent(this.state, commit, locked, at)
  }

  /**
   * Plans a scan at snapshot timestamp `at`. Take the engine snapshot in the same event-loop turn.
   * @param denseRanges pass it if the key index has all keys of the keyspace
   */
  planScan(read: ScanRead, at: Timestamp, denseRanges?: DenseRanges): ScanPlanResult {
    return planScan(this.scannable(), read, at, denseRanges)
  }

  /** See `ShardState.lastChangeBy`. */
  lastChangeBy(now: Timestamp): number {
    return this.state.lastChangeBy(now)
  }

  /** Why a scan in key order cannot read this shard yet, or at all. */
  orderedScanObstacle(read: OrderedRead): ReadLocked | ReadTooOld | undefined {
    return orderedObstacle(this.state, read)
  }

  /**
   * The shard's part of a scan in key order or of a query; undefined if it has an obstacle or has
   * dropped the keyspace. Take the engine snapshot in the same event-loop turn.
   */
  freezeForOrderedScan(read: OrderedRead, query?: QueryPlan): FrozenShard | undefined {
    if (!this.isScannable || this.wasDropped(read.keyspace)) return undefined
    if (this.orderedScanObstacle(read)) return undefined
    return query === undefined ? freezeShard(this.state, read) : query.add(this.state)
  }

  /**
   * The resolved timestamp: every version that will ever be written at or below it has been
   * applied.
   */
  get resolved(): Timestamp {
    return resolvedOf(this.state)
  }

  /** Whether no version above `since` has been written to this shard. */
  nothingSince(since: Timestamp): boolean {
    return nothingSince(this.state, since)
  }

  /**
   * Plans a catch-up scan for versions above `since`, starting at `position`. Take the engine
   * snapshot in the same event-loop turn.
   */
  planChanges(
    filter: ChangesFilter,
    since: Timestamp,
    position: ChangesPosition | undefined,
  ): ChangesPlan | ReadTooOld {
    return planChanges(this.scannable(), filter, since, position)
  }

  /** Calls `watcher` for every version that apply makes a head. Pass undefined to unsubscribe. */
  watch(watcher: ((entry: HeadEntry, version: Version) => void) | undefined): void {
    this.state.watcher = watcher
  }

  /**
   * Checks that everything a read-only transaction has read is still the newest at `now` and is not
   * locked.
   * @param fetched the filled fetch that an earlier call requested
   */
  confirm(
    reads: readonly ReadCheck[],
    ranges: readonly RangeCheck[],
    rules: RulesLookup,
    now: Timestamp,
    fetched?: RowFetch,
  ): ConfirmResult {
    return confirmReads(this.readable(), { reads, ranges }, rules, now, fetched)
  }

  /** Plans a read of a key's recent conflicts. */
  planConflicts(read: ConflictsRead, rules: KeyspaceRules, now: Timestamp): ConflictsPlan {
    return planConflicts(this.readable(), read, rules, now)
  }

  /**
   * The lock that would block a command, as far as can be determined before apply. Before it
   * proposes, the leader checks both the machine's own locks and the projected locks of prepares
   * that are proposed but not yet applied.
   */
  lockedBy(
    command: Command,
    rules: RulesLookup,
    table: LockTable = this.locks,
  ): LockBlock | undefined {
    return commandBlocker(table, command, rules)
  }

  /**
   * Records the leader's promise to assign no more timestamps at or below `at`. `index` was the
   * last entry that it had proposed at that moment.
   */
  closeTimestamp(at: Timestamp, index: number): void {
    const { closed, appliedIndex } = this.state
    closed.add(at, index, appliedIndex)
  }
}

function isSplit({ kind }: Command): boolean {
  return kind === 'split'
}
