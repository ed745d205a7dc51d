/**
 * What one command is evaluated in: the shard's state, the entry's header, and the command's stamp.
 *
 * It also finds the head of a key, or says why the command cannot touch the key: the entry has no
 * rules of the keyspace, the key is not valid, or it belongs to another shard. A cached head knows
 * its token, so a token is computed only for keys that are not cached.
 */
import { assert } from '../../base/assert.ts'
import { keyText, timestamp, type Key, type KeyspaceId, type Timestamp } from '../../base/ids.ts'
import { tokenOf } from '../../base/token.ts'
import type { ConfState } from '../../raft/messages.ts'
import type { LockHolder, Footprint } from '../../txn/locks.ts'
import type { MetConflict, PrepareRecord, Refusal } from '../../txn/types.ts'
import type { Version } from '../../versions/version.ts'
import type { Batch, Command, KeyspaceRules, KeyspaceShare } from '../messages/command.ts'
import { rangeContains, type Descriptor } from '../descriptor.ts'
import type { HeadEntry } from '../state/head-entry.ts'
import type { HistoryVersion } from '../rows/history-rows.ts'
import { rulesIn, versionInCache } from '../reads/cached-rows.ts'
import type { RowFetch } from '../reads/row-fetch.ts'
import { isCollected, type ShardState } from '../state/shard-state.ts'

/** Locks that an entry freed: commands that wait for them may try again. */
export interface ReleasedLocks {
  readonly holder: LockHolder
  readonly footprint: Footprint
}

/** Why there is no head: the key lies in another shard, or the command is refused. */
export type Misplaced = 'elsewhere' | Refusal

/** A child that is to be made, once its entry is applied. */
export interface PlannedSplit {
  readonly descriptor: Descriptor
  readonly confState: ConfState
  readonly shares: readonly KeyspaceShare[]
}

export class EntryContext {
  readonly state: ShardState
  readonly batch: Batch
  readonly index: number
  readonly fetched: RowFetch | undefined
  readonly released: ReleasedLocks[] = []
  /** Whether anybody gets the replies. No state may depend on it: it differs between replicas. */
  answers = true
  /** Set once a command has split the shard. */
  split: PlannedSplit | undefined = undefined
  /** The stamp of the present command. */
  stamp: Timestamp = timestamp(0)
  private conflicts: MetConflict[] = []
  /** The change counter of the heads when the entry began. */
  private readonly began: number

  constructor(state: ShardState, batch: Batch, index: number, fetched: RowFetch | undefined) {
    this.state = state
    this.batch = batch
    this.index = index
    this.fetched = fetched
    this.began = state.heads.changeCounter
  }

  /** The key's version of exactly `at`; `gone` if there is none, or if it was collected. */
  pastVersion(entry: HeadEntry, at: Timestamp): Version | 'gone' {
    const { keyspace } = entry
    const gcPoint = this.state.gcPoint(keyspace)
    const head = entry.timestamp === at ? entry.version : undefined
    // Other replicas may have removed a head that was collected.
    if (head !== undefined) return isCollected(head, gcPoint) ? 'gone' : head
    const found = versionInCache(entry, at) ?? this.fetchedVersion(entry, at)
    // If its own row is gone, the row that was found instead differs between replicas.
    if (found?.version.timestamp !== at || found.supersededAt <= gcPoint) return 'gone'
    return found.version
  }

  private fetchedVersion(entry: HeadEntry, at: Timestamp): HistoryVersion | undefined {
    const { keyspace, key, hasHead, changed } = entry
    const found = this.fetched === undefined ? 'missing' : this.fetched.found(keyspace, key, at)
    if (found !== 'missing') return found
    // The search for rows skips a key without a head: what lies in its history was collected.
    const hadHead = hasHead && changed <= this.began
    assert(!hadHead, () => `version ${at} of ${keyText(key)} was not fetched`)
    return undefined
  }

  rules(keyspace: KeyspaceId): KeyspaceRules | undefined {
    return rulesIn(this.state, this.batch, keyspace)
  }

  /** The key's entry in the cache, where it must be by now. */
  locate(keyspace: KeyspaceId, key: Key): HeadEntry | Misplaced {
    const rules = this.rules(keyspace)
    if (rules === undefined) return unknownKeyspace(keyspace)
    const { state } = this
    const entry = state.heads.get(keyspace, key)
    const { range } = state.descriptor
    if (entry !== undefined) return rangeContains(range, entry.token) ? entry : 'elsewhere'
    const problem = keyProblem(key, this.batch.limits.keyBytes)
    if (problem !== undefined) return problem
    const token = tokenOf(keyspace, key, rules.partition)
    assert(!rangeContains(range, token), () => `head of ${keyText(key)} was not fetched`)
    return 'elsewhere'
  }

  /** The head as the present command sees it. */
  head(entry: HeadEntry): Version | undefined {
    return this.state.headAt(entry, this.stamp)
  }

  /** The transaction is over: its record and locks go. */
  release(held: PrepareRecord): void {
    const footprint = this.state.prepared.release(held)
    this.released.push({ holder: held, footprint })
  }

  /** The present command met a conflict. */
  noteConflict(conflict: MetConflict): void {
    this.conflicts.push(conflict)
  }

  /** The present command is refused: what it resolved did not happen. */
  dropResolved(): void {
    this.conflicts = this.conflicts.filter(({ outcome }) => outcome === undefined)
  }

  /** Returns the conflicts that the present command noted, and forgets them. */
  takeConflicts(): readonly MetConflict[] {
    const taken = this.conflicts
    this.conflicts = []
    return taken
  }

  /**
   * Puts the conflicts of the present command into the log, in the order of their rows. Of several
   * on one key it takes the first.
   */
  logConflicts(command: Command): void {
    if (this.conflicts.length === 0) return
    assert('id' in command, 'only commands with an id meet conflicts')
    const { id } = command
    const sorted = this.conflicts.sort(byPlace)
    sorted.forEach((conflict, i) => {
      if (i > 0 && byPlace(sorted[i - 1]!, conflict) === 0) return
      this.state.conflicts.add({ ...conflict, at: this.stamp, id })
    })
    this.conflicts = []
  }
}

function byPlace(a: MetConflict, b: MetConflict): number {
  if (a.keyspace !== b.keyspace) return a.keyspace - b.keyspace
  if (a.key === b.key) return 0
  return a.key < b.key ? -1 : 1
}

export function refusal(code: Refusal['code'], message: string): Refusal {
  return { code, message, conflicts: [] }
}

export function unknownKeyspace(keyspace: KeyspaceId): Refusal {
  return refusal('KEYSPACE_UNKNOWN', droppedMessage(keyspace))
}

/**
 * Gateways turn names into ids. So a keyspace that a shard does not know by its id was dropped
 * while the request was on its way.
 */
export function droppedMessage(keyspace: KeyspaceId): string {
  return `the keyspace was dropped (its id was ${keyspace})`
}

/** Why `key` is no valid key; undefined = it is one. */
function keyProblem(key: Key, keyBytesMax: number): Refusal | undefined {
  if (key.length >= 1 && key.length <= keyBytesMax) return undefined
  return refusal('KEY_INVALID', `a key has 1 to ${keyBytesMax} bytes, this one has ${key.length}`)
}
