/**
 * The replicated key-value state machine of one shard (docs/design/01-architecture.md
 * "Deterministic cores"; docs/design/03-storage.md "Applying and durability";
 * docs/design/05-transactions.md). Committed log entries go in, in order; answers and released
 * locks come out; rows for the engine are collected with `seal`. Synchronous and deterministic: the
 * same entries make the same state and the same answers on every replica, whatever each of them has
 * cached.
 *
 * How the shell drives it:
 * - `apply` each entry. If it answers `needs`, nothing has happened: read the named rows, `fill`
 *   them, `apply` again. `missingHeads` says early which heads an entry will need, for fetching
 *   them for many shards at once.
 * - `seal` puts all rows that changed since the last seal into an engine batch: every head once,
 *   however often it changed, and always the `meta` row with the applied index. When the engine has
 *   the batch, `cleanUpTo` its number. Until then the changed rows stay in memory, and reads find
 *   them there.
 * - Reads on the leader: `getNewest`, `getAt`, `planScan`, `confirm`.
 *
 * The file is long because it is the shell's only way to a shard. Most methods pass a call on to
 * the room that answers it.
 */
import { assert } from '../base/assert.ts'
import {
  timestamp,
  type KeyspaceId,
  type OperationId,
  type Segment,
  type ShardId,
  type Timestamp,
} from '../base/ids.ts'
import type { ConfState } from '../raft/messages.ts'
import type { Row } from '../storage/engine.ts'
import type { WriteBatch } from '../storage/write-batch.ts'
import type { LockBlock, LockTable } from '../txn/locks.ts'
import type { PrepareRecord, RangeCheck, ReadCheck } from '../txn/types.ts'
import type { Version } from '../versions/version.ts'
import { definitionOf } from './commands/index.ts'
import {
  nothingSince,
  planChanges,
  resolvedOf,
  type ChangesFilter,
  type ChangesPlan,
  type ChangesPosition,
} from './reads/changes.ts'
import { NOTHING_CLOSED } from './state/closed-timestamps.ts'
import type { Batch, Command, KeyspaceRules } from './messages/command.ts'
import { planConflicts, type ConflictsPlan, type ConflictsRead } from './reads/conflict-reads.ts'
import type { Descriptor, TokenRange } from './descriptor.ts'
import { DroppedKeyspaces } from './state/dropped-keyspaces.ts'
import { EntryContext, type ReleasedLocks } from './evaluation/entry-context.ts'
import type { Garbage } from './state/garbage.ts'
import type { HeadEntry } from './state/head-entry.ts'
import type { HeadCacheBudget } from './state/head-cache-budget.ts'
import { newestAtOrBelow } from './rows/history-rows.ts'
import { decodeHeadKey, shardTableBounds, tableBounds, type KeyBounds } from './rows/keys.ts'
import { commandBlocker } from './entries/command-locks.ts'
import { decodeMeta, encodeMeta, type MetaRow } from './state/meta-row.ts'
import { missingHeads, missingRows } from './entries/needed-rows.ts'
import type { UnforgottenCommit } from './state/outcomes.ts'
import {
  confirmReads,
  newestPoints,
  pointsAt,
  type ConfirmResult,
  type GetRead,
  type PointsResult,
  type ReadTooOld,
  type RulesLookup,
} from './reads/reads.ts'
import type { CommandReply } from './messages/request.ts'
import type { RowFetch } from './reads/row-fetch.ts'
import { decodeHead, decodePrepareRecord } from './rows/rows.ts'
import { planScan, type ScanPlanResult, type ScanRead } from './reads/scan.ts'
import { sealRows } from './state/seal.ts'
import { ShardState } from './state/shard-state.ts'
import { splitOff } from './commands/split.ts'
import type { KeyspaceUse } from './state/usage.ts'

export type ApplyResult =
  | {
      readonly kind: 'applied'
      /** One per command of the entry, in order. */
      readonly replies: readonly CommandReply[]
      readonly released: readonly ReleasedLocks[]
      /**
       * The other half, as of this entry, if the entry split the shard. The shell decides whether a
       * replica begins with it, as the node may have one already. What the parent's segment has of
       * those tokens is the child's from now on.
       */
      readonly child?: ShardMachine | undefined
    }
  /** Nothing has happened: `fill` this, then apply the entry again. */
  | { readonly kind: 'needs'; readonly fetch: RowFetch }

/** Where a new shard's history begins. */
export interface NewShard {
  readonly segment: Segment
  readonly descriptor: Descriptor
  readonly confState: ConfState
  readonly appliedIndex: number
  readonly appliedTerm: number
}

const NEVER = timestamp(0)
const NOTHING_APPLIED: ApplyResult = { kind: 'applied', replies: [], released: [] }
const STALE_EPOCH: CommandReply = { kind: 'stale-epoch' }

/** A replica keeps the rows of these tables in memory. */
const LOADED_TABLES = ['prepared', 'outcomes', 'marks', 'conflicts'] as const

export class ShardMachine {
  private readonly state: ShardState
  /** The rows that the next entry needs. */
  private fetch: RowFetch | undefined

  private constructor(state: ShardState) {
    this.state = state
  }

  /** A shard without any history. Its first `seal` writes the rows that make it exist. */
  static empty(shard: NewShard, caches: HeadCacheBudget): ShardMachine {
    const meta: MetaRow = {
      ...shard,
      lastStamp: NEVER,
      clockFloor: NEVER,
      ceiling: NEVER,
      closed: NOTHING_CLOSED,
      beganAnewAt: NEVER,
      replaces: 0,
      gcPoints: new Map(),
      garbageLists: 0,
      usage: new Map(),
      dropped: new DroppedKeyspaces(),
      inherits: [],
      large: undefined,
    }
    return new ShardMachine(new ShardState(meta, caches))
  }

  /** Engine ranges to read in full, in this order, for `load`. */
  static loadBounds(shard: ShardId, segment: Segment): readonly KeyBounds[] {
    return LOADED_TABLES.map((table) => shardTableBounds(table, segment, shard))
  }

  /** The tables that `loadBounds` are parts of, in the same order. */
  static loadTables(): readonly KeyBounds[] {
    return LOADED_TABLES.map(tableBounds)
  }

  /**
   * A replica as its rows in the engine say.
   * @param meta value of the shard's `meta` row
   * @param tables rows of each of `loadBounds`
   * @throws MalformedBytes when a row is damaged
   */
  static load(
    meta: Uint8Array,
    tables: readonly (readonly Row[])[],
    caches: HeadCacheBudget,
  ): ShardMachine {
    const machine = new ShardMachine(new ShardState(decodeMeta(meta), caches))
    const { state } = machine
    const [prepared = [], outcomes = [], marks = [], conflicts = []] = tables
    for (const { value } of prepared) {
      const record = decodePrepareRecord(value, state.incarnation)
      const isInherited = record.stamp <= state.beganAnewAt
      state.prepared.restore(isInherited ? { ...record, inherited: true } : record)
    }
    state.outcomes.load(outcomes, marks, state.lastStamp)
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

  /** Greatest stamp in the applied log. */
  get lastStamp(): Timestamp {
    return this.state.lastStamp
  }

  /** Greatest commit timestamp in the applied log: stamps must be above it. */
  get clockFloor(): Timestamp {
    return this.state.clockFloor
  }

  /** Timestamp reads may be served up to here; a new leader stamps above it. Never falls. */
  get ceiling(): Timestamp {
    return this.state.ceiling
  }

  /**
   * This replica may serve snapshot and stale reads up to here, also when it does not lead
   * (docs/design/05-transactions.md "Closed timestamps").
   */
  get closedUpTo(): Timestamp {
    const { closed, appliedIndex, ceiling } = this.state
    return timestamp(Math.min(closed.at(appliedIndex).timestamp, ceiling))
  }

  /**
   * What was acknowledged at or below this may be missing, as an earlier majority was lost; 0 =
   * nothing is.
   */
  get beganAnewAt(): Timestamp {
    return this.state.beganAnewAt
  }

  /** The shard whose place this one took; 0 = there was none. */
  get replaces(): ShardId | 0 {
    return this.state.replaces
  }

  get locks(): LockTable {
    return this.state.prepared.locks
  }

  /** Bytes of keys and values that retention or dropped keyspaces took since this was made. */
  get collectedBytes(): number {
    return this.state.collectedBytes
  }

  /** Estimated bytes of the outcome table, for `outcomes.max-bytes`. */
  get outcomeBytes(): number {
    return this.state.outcomes.bytes
  }

  /** Whether the command's low-water mark would take records out of the outcome table. */
  relievesOutcomes(command: Command): boolean {
    return 'lowWater' in command && this.state.outcomes.isRelievedBy(command.id, command.lowWater)
  }

  /** Whether the keyspace is known here to be dropped. */
  wasDropped(keyspace: KeyspaceId): boolean {
    return this.state.dropped.has(keyspace)
  }

  /** Keyspaces that have, or had, something here. */
  keyspaces(): IterableIterator<KeyspaceId> {
    return this.state.usage.keys()
  }

  /** What each keyspace has in this shard, in no particular order. */
  *usage(): Generator<KeyspaceUse> {
    for (const [keyspace, { keys, bytes, historyBytes }] of this.state.usage) {
      yield { keyspace, keys, bytes, historyBytes }
    }
  }

  /** As `usage`, without the values that have expired by `now`, and when more of them will have. */
  liveUsage(now: number): { readonly usage: KeyspaceUse[]; readonly changesAt: number } {
    const usage: KeyspaceUse[] = []
    let earliest = Infinity
    for (const [keyspace, counts] of this.state.usage) {
      const { changesAt, ...use } = counts.at(now)
      usage.push({ keyspace, ...use })
      earliest = Math.min(earliest, changesAt)
    }
    return { usage, changesAt: earliest }
  }

  /**
   * Keyspaces with the least GC point that takes something off their counts; Infinity = no point
   * does.
   */
  *countsDue(): Generator<[KeyspaceId, number]> {
    for (const [keyspace, usage] of this.state.usage) yield [keyspace, usage.nextPoint]
  }

  /** About how many rows of versions the next `seal` will write. */
  get unsealedRows(): number {
    return this.state.heads.unsealedRows
  }

  /** About how many bytes their values have. */
  get unsealedBytes(): number {
    return this.state.heads.unsealedBytes
  }

  /** 0 = nothing of the keyspace was ever collected: every time can be read. */
  gcPoint(keyspace: KeyspaceId): Timestamp {
    return this.state.gcPoint(keyspace)
  }

  /**
   * Whether time alone will free memory or disk: superseded versions, their counts, or outcomes.
   */
  get hasLeftovers(): boolean {
    const { garbage, inherits } = this.state
    if (!garbage.isEmpty || inherits.length > 0 || this.outcomesUntil > 0) return true
    for (const [, point] of this.countsDue()) if (point < Infinity) return true
    return false
  }

  /** Shards of whose garbage lists this replica has not copied its part yet. */
  get inherits(): readonly ShardId[] {
    return this.state.inherits
  }

  /** The parts are copied. */
  inherited(): void {
    this.state.inherits = []
    this.state.garbage.lookAgain()
  }

  /** What was collected and is still in the engine. */
  get garbage(): Garbage {
    return this.state.garbage
  }

  /**
   * When the last outcome expires, in shard time; 0 = the table is empty. A commit that waits to be
   * forgotten stays longer.
   */
  get outcomesUntil(): Timestamp {
    return this.state.outcomes.latestExpiry
  }

  /** Whether a command of this id was applied here: it has an outcome, or is prepared. */
  isRecorded(id: OperationId): boolean {
    const { prepared, outcomes, lastStamp } = this.state
    return prepared.find(id) !== undefined || outcomes.find(id, lastStamp) !== undefined
  }

  /** Every promise whose outcome is not known here, for sweeps over overdue transactions. */
  preparedRecords(): IterableIterator<PrepareRecord> {
    return this.state.prepared.all()
  }

  /**
   * Cross-shard commits whose ids expired before `before` and whose `forget` has not come, at most
   * `limit`.
   */
  unforgottenBefore(before: Timestamp, limit: number): UnforgottenCommit[] {
    return this.state.outcomes.unforgottenBefore(before, limit)
  }

  /**
   * @internal The whole state, for the parts of the shard that do not apply entries: digests and
   * snapshots.
   */
  get internals(): ShardState {
    return this.state
  }

  // ---- applying ---------------------------------------------------------------------------------

  /**
   * Heads that `batch` will need and that are not cached. Entries before it need not be applied
   * yet.
   */
  missingHeads(batch: Batch): RowFetch | undefined {
    return missingHeads(this.state, batch)
  }

  /**
   * Takes the rows of a fetch: `values` of its `keys`, `ranges` of its `ranges`. After a read's
   * fetch, ask again in the same turn, as the cache promises to keep rows only for the next entry.
   * @throws MalformedBytes when a row is damaged
   */
  fill(
    fetch: RowFetch,
    values: readonly (Buffer | undefined)[],
    ranges: readonly (readonly Row[])[],
  ): void {
    const { heads, incarnation } = this.state
    assert(values.length === fetch.keys.length, 'a fetch filled with too few or too many values')
    assert(ranges.length === fetch.ranges.length, 'a fetch filled with too few or too many ranges')
    fetch.heads.forEach((place, i) => {
      const value = values[i]
      const version = value && decodeHead(value, incarnation)
      heads.fill(place, version, fetch.madeAt, fetch.pins)
    })
    const { versions, checks } = fetch
    fetch.fill(
      versions.map(({ at }, i) => newestAtOrBelow(ranges[i]![0]?.value, at, incarnation)),
      ranges.slice(versions.length, versions.length + checks.length).map((rows) =>
        rows.map(({ key, value }) => ({
          key: decodeHeadKey(key).key,
          version: decodeHead(value, incarnation),
        })),
      ),
      fetch.conflicts && ranges[ranges.length - 1],
    )
  }

  /**
   * Applies one committed entry; `batch` undefined = an entry without commands (a new leader's
   * first). All or nothing. Effects stay in memory until `seal`.
   * @param answers false = nobody gets the replies, so they lack the rows that were read
   */
  apply(index: number, term: number, batch: Batch | undefined, answers = true): ApplyResult {
    const { state } = this
    this.checkPosition(index, term)
    if (batch === undefined) {
      this.advance(index, term)
      return NOTHING_APPLIED
    }
    if (this.isCurrent(batch)) {
      const fetched = this.fetch?.filled === true ? this.fetch : undefined
      const fetch = missingRows(state, batch, fetched)
      if (fetch !== undefined) {
        this.fetch = fetch
        return { kind: 'needs', fetch }
      }
    }
    this.checkBatch(batch)
    const context = new EntryContext(state, batch, index, this.fetch)
    context.answers = answers
    const replies: CommandReply[] = []
    for (let i = 0; i < batch.commands.length; i++) {
      const stamp = timestamp(batch.stamp + i)
      state.lastStamp = stamp
      context.stamp = stamp
      // Look again for each command: an earlier one of the entry may have split the shard.
      if (!this.isCurrent(batch)) {
        replies.push(STALE_EPOCH)
        continue
      }
      assert(stamp > state.clockFloor, () => `stamp ${stamp} is not above ${state.clockFloor}`)
      const command = batch.commands[i]!
      replies.push(definitionOf(command).apply(context, command))
      context.logConflicts(command)
    }
    if (batch.commands.length === 0) state.lastStamp = batch.stamp
    if (batch.ceiling > state.ceiling) state.ceiling = batch.ceiling
    this.advance(index, term)
    const child = context.split && new ShardMachine(splitOff(context, context.split))
    return { kind: 'applied', replies, released: context.released, child }
  }

  /** Whether the shard has the range under which the batch was made. */
  private isCurrent({ rangeEpoch }: Batch): boolean {
    return rangeEpoch === this.state.descriptor.epoch.range
  }

  /** A configuration change took effect with entry `index`. */
  applyMembership(index: number, term: number, descriptor: Descriptor, confState: ConfState): void {
    this.checkPosition(index, term)
    assert(descriptor.shard === this.shard, 'a descriptor of another shard')
    this.state.descriptor = descriptor
    this.state.confState = confState
    this.advance(index, term)
  }

  private checkPosition(index: number, term: number): void {
    const { appliedIndex, appliedTerm } = this.state
    assert(index === appliedIndex + 1, () => `entry ${index} after ${appliedIndex}`)
    assert(term >= appliedTerm, () => `term ${term} after ${appliedTerm}`)
  }

  private checkBatch(batch: Batch): void {
    const { lastStamp } = this.state
    assert(batch.stamp > lastStamp, () => `stamp ${batch.stamp} after ${lastStamp}`)
  }

  private advance(index: number, term: number): void {
    const { state } = this
    state.appliedIndex = index
    state.appliedTerm = term
    state.outcomes.sweep(state.lastStamp)
    state.heads.unpin()
    state.heads.budget.enforce()
    this.fetch = undefined
  }

  // ---- the engine -------------------------------------------------------------------------------

  /** The `meta` row as `seal` would write it now. */
  metaBytes(): Buffer {
    return encodeMeta(this.state.meta())
  }

  /**
   * From now on values of so many bytes get rows of their own (rows/large-rows.ts). A replica that
   * has a rule keeps it.
   */
  storeLargeFrom(bytes: number): void {
    const { state } = this
    state.large ??= { bytes, since: timestamp(Math.max(state.lastStamp, state.clockFloor)) }
  }

  /**
   * Puts every row that changed since the last call into `batch`, number `sequence`; numbers rise.
   */
  seal(sequence: number, batch: WriteBatch): void {
    sealRows(this.state, sequence, batch)
  }

  /**
   * The replica of the shard that was split off does not begin with the versions that lie here: the
   * next batch deletes them.
   */
  disown(range: TokenRange): void {
    this.state.disowned.push(range)
  }

  /** The engine has all batches up to number `sequence`. */
  cleanUpTo(sequence: number): void {
    this.state.heads.cleanUpTo(sequence)
    this.state.garbage.written(sequence)
    this.state.heads.budget.enforce()
    this.state.conflicts.cleanUpTo(sequence)
  }

  /** The replica goes: its memory is given back. */
  close(): void {
    this.state.heads.close()
  }

  // ---- reading ----------------------------------------------------------------------------------

  /**
   * The newest versions, expiry judged at `now`; waits for every exclusive lock on the keys.
   * @param fetched what an earlier call asked for, filled
   */
  getNewest(read: GetRead, rules: KeyspaceRules, now: Timestamp, fetched?: RowFetch): PointsResult {
    return newestPoints(this.state, read, rules, now, fetched)
  }

  /**
   * The versions of snapshot time `read.at`; waits for exclusive locks with a prepare stamp at most
   * that.
   * @param fetched what an earlier call asked for, filled
   */
  getAt(read: GetRead, rules: KeyspaceRules, fetched?: RowFetch): PointsResult {
    return pointsAt(this.state, read, rules, fetched)
  }

  /** A scan at snapshot time `at`. Take the engine's snapshot in the same turn. */
  planScan(read: ScanRead, at: Timestamp): ScanPlanResult {
    return planScan(this.state, read, at)
  }

  /**
   * Everything that is ever written at or below this is applied (docs/design/05-transactions.md
   * "Watch").
   */
  get resolved(): Timestamp {
    return resolvedOf(this.state)
  }

  /** Whether no version above `since` was ever written here. */
  nothingSince(since: Timestamp): boolean {
    return nothingSince(this.state, since)
  }

  /** Versions above `since`, from `position` on. Take the engine's snapshot in the same turn. */
  planChanges(
    filter: ChangesFilter,
    since: Timestamp,
    position: ChangesPosition | undefined,
  ): ChangesPlan | ReadTooOld {
    return planChanges(this.state, filter, since, position)
  }

  /** Apply tells `watcher` of every version that it makes a head; undefined ends that. */
  watch(watcher: ((entry: HeadEntry, version: Version) => void) | undefined): void {
    this.state.watcher = watcher
  }

  /**
   * Whether everything read is still the newest at `now` and nothing of it locked.
   * @param fetched what an earlier call asked for, filled
   */
  confirm(
    reads: readonly ReadCheck[],
    ranges: readonly RangeCheck[],
    rules: RulesLookup,
    now: Timestamp,
    fetched?: RowFetch,
  ): ConfirmResult {
    return confirmReads(this.state, { reads, ranges }, rules, now, fetched)
  }

  /** The recent conflicts of a key. */
  planConflicts(read: ConflictsRead, rules: KeyspaceRules): ConflictsPlan {
    return planConflicts(this.state, read, rules)
  }

  /**
   * What a command would have to wait for, as far as can be told before it is applied. A leader
   * asks before it proposes, of the machine's own locks and of a table of prepares that it proposed
   * and that are not applied yet.
   */
  lockedBy(
    command: Command,
    rules: RulesLookup,
    table: LockTable = this.locks,
  ): LockBlock | undefined {
    return commandBlocker(table, command, rules)
  }

  /**
   * A leader has promised to stamp nothing at or below `at` any more; it had proposed everything up
   * to `index` by then.
   */
  closeTimestamp(at: Timestamp, index: number): void {
    const { closed, appliedIndex } = this.state
    closed.add(at, index, appliedIndex)
  }
}
