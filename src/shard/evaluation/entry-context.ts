/**
 * The context in which a command is evaluated: the shard's state, the entry's header and the
 * command's write timestamp.
 *
 * It also locates the head of a key, or reports why the command cannot access the key: the entry
 * has no rules for the keyspace, the key is invalid, or the key belongs to another shard. A cached
 * head stores its token, so only keys that are not cached are hashed.
 *
 * The rejection messages in this file are stored in abort records and must not change (see
 * txn/stored-messages.ts).
 */
import { assert } from '../../base/assert.ts'
import { keyText, timestamp, type Key, type KeyspaceId, type Timestamp } from '../../base/ids.ts'
import { keyBytesIn } from '../../model/receipts.ts'
import { tokenOf } from '../../model/token.ts'
import type { ConfState } from '../../raft/messages.ts'
import type { LockHolder, Footprint } from '../../txn/locks.ts'
import type { DetectedConflict, PrepareRecord, Rejection } from '../../txn/types.ts'
import { NEWEST_RULES, rulesOf, type EvaluationRules } from '../../versions/evaluation-rules.ts'
import { evaluateWrite, type Evaluation } from '../../versions/evaluate.ts'
import type { WriteInput } from '../../versions/write-input.ts'
import type { AnyVersion } from '../../versions/outline.ts'
import type { PrunedPage } from '../../versions/version.ts'
import type {
  Batch,
  Command,
  KeyspaceRules,
  KeyspaceShare,
  OperationOf,
} from '../messages/command.ts'
import { rangeContains, type Descriptor } from '../descriptor.ts'
import type { HeadEntry } from '../state/head-entry.ts'
import { truncateConflict } from '../rows/conflict-codec.ts'
import type { HistoryVersion } from '../rows/history-rows.ts'
import { prunedPageAt, rulesIn, versionInCache } from '../reads/cached-rows.ts'
import type { EntryRows } from './entry-rows.ts'
import { isCollected, versionAt, type ShardState } from '../state/shard-state.ts'

/** Locks that an entry released. Commands that wait for them can be retried. */
export interface ReleasedLocks {
  readonly holder: LockHolder
  readonly footprint: Footprint
}

/** Why a key cannot be accessed: it belongs to another shard, or the command is rejected. */
export type KeyUnavailable = 'elsewhere' | Rejection

/** The right-hand shard to create once the split entry has been applied. */
export interface PlannedSplit {
  readonly descriptor: Descriptor
  readonly confState: ConfState
  readonly shares: readonly KeyspaceShare[]
}

/**
 * Evaluates a put or delete of an older evaluation version, or one with own dots. The node supplies
 * it, because it is in src/migrations/.
 */
export type OlderWriteEvaluator = (
  input: WriteInput,
  write: OperationOf<'put' | 'delete'>,
  limits: Batch['limits'],
) => Evaluation

export class EntryContext {
  readonly state: ShardState
  readonly batch: Batch
  /** The rules of the entry's evaluation version. */
  readonly evaluation: EvaluationRules
  readonly index: number
  readonly rows: EntryRows
  readonly released: ReleasedLocks[] = []
  /** The conflicts that this entry has added to the conflict log. */
  readonly logged: DetectedConflict[] = []
  /**
   * Whether a caller waits for the replies. It differs between replicas, so no state may depend on
   * it.
   */
  needsReplies = true
  /** Bytes of JSON that the entry has parsed. No cache reduces the count, so replicas agree. */
  parsedBytes = 0
  /** Bytes of stored values that the entry has rewritten or returned. Replicas agree on them. */
  producedBytes = 0
  /** Bytes of the merge bases that it has read. Replicas agree on them too. */
  baseBytes = 0
  /** The sum of those three from which small commands are deferred too (rewrites.ts). */
  spentBytesMax: number | undefined = undefined
  /** The work of the current step (apply-limits.ts), and the work at which it ends. */
  work = 0
  stepWork = Infinity
  /** Whether the current command stores its conflicts with whole values, as old prepares do. */
  keepsWholeConflicts = false
  /** Set once a command has split the shard. */
  split: PlannedSplit | undefined = undefined
  /** Write timestamp of the current command. */
  writeTimestamp: Timestamp = timestamp(0)
  private conflicts: DetectedConflict[] = []
  private edited: Set<HeadEntry> | undefined = undefined
  /** The head cache's change counter at the start of the entry. */
  private readonly changeCounterAtStart: number
  private readonly evaluateOlderWrite: OlderWriteEvaluator

  constructor(
    state: ShardState,
    batch: Batch,
    index: number,
    rows: EntryRows,
    evaluateOlderWrite: OlderWriteEvaluator,
  ) {
    this.state = state
    this.batch = batch
    this.evaluation = rulesOf(batch.evaluationVersion)
    this.evaluateOlderWrite = evaluateOlderWrite
    this.index = index
    this.rows = rows
    this.changeCounterAtStart = state.heads.changeCounter
  }

  /** Evaluates a put or delete that is not an offline write, by the rules of this entry. */
  evaluateWrite(input: WriteInput, write: OperationOf<'put' | 'delete'>): Evaluation {
    return this.evaluation === NEWEST_RULES && write.ownDots.length === 0
      ? evaluateWrite(input)
      : this.evaluateOlderWrite(input, write, this.batch.limits)
  }

  /**
   * The key's version with exactly the timestamp `at`, or `gone` if it does not exist or was
   * garbage-collected.
   */
  pastVersion(entry: HeadEntry, at: Timestamp): AnyVersion | 'gone' {
    const { keyspace } = entry
    const gcPoint = this.state.gcPoint(keyspace)
    const head = entry.timestamp === at ? entry.version : undefined
    // Treat a collected head as gone, because other replicas may already have deleted it.
    if (head !== undefined)
      return isCollected(head, gcPoint) ? 'gone' : this.rows.withValue(entry, head)
    const found = versionInCache(entry, at) ?? this.fetchedVersion(entry, at)
    // If the version's own row was deleted, the row found in its place differs between replicas.
    if (found?.version.timestamp !== at || found.supersededAt <= gcPoint) return 'gone'
    return this.rows.withValue(entry, found.version)
  }

  /** The next version after the one at `at`, which `pastVersion` has found; undefined = none. */
  supersededAt(entry: HeadEntry, at: Timestamp): number | undefined {
    if (entry.timestamp === at) return undefined
    return (versionInCache(entry, at) ?? this.fetchedVersion(entry, at))?.supersededAt
  }

  /** The page of pruned clock entries in the key's version at `at`, unless that was collected. */
  prunedPage(entry: HeadEntry, at: Timestamp): PrunedPage | undefined {
    const page = prunedPageAt(this.state, entry, at, this.rows.history)
    assert(page !== 'missing', () => `version ${at} of ${keyText(entry.key)} was not fetched`)
    return page
  }

  private fetchedVersion(entry: HeadEntry, at: Timestamp): HistoryVersion<AnyVersion> | undefined {
    const { keyspace, key, hasHead, changed } = entry
    const { history } = this.rows
    const found = history === undefined ? 'missing' : history.found(keyspace, key, at)
    if (found !== 'missing') return found
    // The row search skips keys without a head, because all of their history has been collected.
    const hadHead = hasHead && changed <= this.changeCounterAtStart
    assert(!hadHead, () => `version ${at} of ${keyText(key)} was not fetched`)
    return undefined
  }

  rules(keyspace: KeyspaceId): KeyspaceRules | undefined {
    return rulesIn(this.state, this.batch, keyspace)
  }

  /** Returns the key's cache entry, which must have been fetched already. */
  locate(keyspace: KeyspaceId, key: Key): HeadEntry | KeyUnavailable {
    const rules = this.rules(keyspace)
    if (rules === undefined) return unknownKeyspace(keyspace)
    const { state } = this
    let { keyBytes } = this.batch.limits
    if (key.length > keyBytes) keyBytes = keyBytesIn(keyspace, keyBytes)
    // A key from before the limit was lowered may be cached on some replicas only.
    const entry = key.length <= keyBytes ? state.heads.get(keyspace, key) : undefined
    const { range } = state.descriptor
    if (entry?.outline !== undefined) this.rows.expectMissing()
    if (entry !== undefined) return rangeContains(range, entry.token) ? entry : 'elsewhere'
    const problem = keyProblem(key, keyBytes)
    if (problem !== undefined) return problem
    const token = tokenOf(keyspace, key, rules.partition)
    assert(!rangeContains(range, token), () => `head of ${keyText(key)} was not fetched`)
    return 'elsewhere'
  }

  /** The head as the current command sees it. It is an outline if its value was not loaded. */
  head(entry: HeadEntry): AnyVersion | undefined {
    const { version } = entry
    if (version === undefined) return undefined
    const gcPoint = this.state.gcPoint(entry.keyspace)
    const { rows } = this
    return versionAt(
      rows.mayLack ? rows.withValue(entry, version) : version,
      this.writeTimestamp,
      gcPoint,
    )
  }

  /** The size of the value that the current command sees; 0 if there is none. */
  liveBytes(entry: HeadEntry): number {
    return entry.isSimple || this.head(entry)?.value !== undefined ? entry.valueBytes : 0
  }

  /** True only for the first call with this key. */
  isFirstEditOf(entry: HeadEntry): boolean {
    this.edited ??= new Set()
    return this.edited.size < this.edited.add(entry).size
  }

  /** Removes the prepare record of a finished transaction and releases its locks. */
  release(prepared: PrepareRecord): void {
    const footprint = this.state.prepared.release(prepared)
    this.released.push({ holder: prepared, footprint })
  }

  /** Records a conflict that the current command encountered. */
  recordConflict(conflict: DetectedConflict): void {
    this.conflicts.push(this.keepsWholeConflicts ? conflict : truncateConflict(conflict))
  }

  /**
   * Discards the resolved conflicts of the current command: it was rejected, so the resolutions
   * never took effect.
   */
  dropResolved(): void {
    this.conflicts = this.conflicts.filter(({ outcome }) => outcome === undefined)
  }

  /** Returns the conflicts recorded for the current command and clears the list. */
  takeConflicts(): readonly DetectedConflict[] {
    const taken = this.conflicts
    this.conflicts = []
    return taken
  }

  /**
   * Appends the current command's conflicts to the conflict log, in row order. Only the first
   * conflict of each key is logged.
   */
  logConflicts(command: Command): void {
    if (this.conflicts.length === 0) return
    assert('id' in command, 'only commands with an operation id can have conflicts')
    const { id } = command
    const sorted = this.conflicts.sort(byPlace)
    sorted.forEach((conflict, i) => {
      if (i > 0 && byPlace(sorted[i - 1]!, conflict) === 0) return
      this.state.conflicts.add({ ...conflict, at: this.writeTimestamp, id })
      this.logged.push(conflict)
    })
    this.conflicts = []
  }
}

function byPlace(a: DetectedConflict, b: DetectedConflict): number {
  if (a.keyspace !== b.keyspace) return a.keyspace - b.keyspace
  if (a.key === b.key) return 0
  return a.key < b.key ? -1 : 1
}

export function makeRejection(code: Rejection['code'], message: string): Rejection {
  return { code, message, conflicts: [] }
}

export function unknownKeyspace(keyspace: KeyspaceId): Rejection {
  return makeRejection('KEYSPACE_UNKNOWN', droppedMessage(keyspace))
}

/**
 * Gateways resolve keyspace names to ids, so an id that the shard does not know belongs to a
 * keyspace that was dropped while the request was in flight.
 */
export function droppedMessage(keyspace: KeyspaceId): string {
  return `the keyspace was dropped (its id was ${keyspace})`
}

/** The rejection for an invalid key, or undefined if the key is valid. */
function keyProblem(key: Key, keyBytesMax: number): Rejection | undefined {
  if (key.length >= 1 && key.length <= keyBytesMax) return undefined
  return makeRejection(
    'KEY_INVALID',
    `a key has 1 to ${keyBytesMax} bytes, this one has ${key.length}`,
  )
}
