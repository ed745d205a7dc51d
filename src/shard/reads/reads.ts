/**
 * MVCC point reads, served by the leader or, at a closed timestamp, by any replica. These functions
 * see only applied state. The caller must first establish that the read is safe to serve, by
 * checking the lease, the read-timestamp bound and in-flight proposals below the read timestamp.
 */
import { timestamp, type Key, type KeyRef, type Timestamp } from '../../base/ids.ts'
import { tokenOf } from '../../base/token.ts'
import type { LockHolder, LockTable } from '../../txn/locks.ts'
import type { RangeCheck, ReadCheck } from '../../txn/types.ts'
import { committedVersion } from '../state/committed-version.ts'
import type { Version } from '../../versions/version.ts'
import type { CommandOf, KeyspaceRules } from '../messages/command.ts'
import { rangeContains } from '../descriptor.ts'
import type { HeadEntry } from '../state/head-entry.ts'
import { dirtyInRange } from './cached-rows.ts'
import { readRowOf } from './read-rows.ts'
import type { Read, ReadRow } from '../messages/request.ts'
import type { HistoryVersion } from '../rows/history-rows.ts'
import { RowFetch } from './row-fetch.ts'
import { versionAt, type ShardState } from '../state/shard-state.ts'
import { validateRange, validateRead } from './validation.ts'

export type GetRead = Extract<Read, { kind: 'get' }>
export type RulesLookup = ReadonlyMap<number, KeyspaceRules>

/** A prepared transaction has locked a key. Wait for its outcome, then repeat the whole read. */
export interface ReadLocked {
  readonly kind: 'locked'
  readonly holder: LockHolder
  readonly key: Key
}

/**
 * Rows are missing. Read them, `fill` them, and repeat the call with the same fetch in the same
 * event-loop turn.
 */
interface ReadNeeds {
  readonly kind: 'needs'
  readonly fetch: RowFetch
}

/** The read timestamp is below `gcPoint`, so its versions may have been garbage-collected. */
export interface ReadTooOld {
  readonly kind: 'too-old'
  readonly gcPoint: Timestamp
}

/** A key is not, or is no longer, in the shard's range. */
export interface ReadElsewhere {
  readonly kind: 'stale-epoch'
}

export type PointsResult =
  | { readonly kind: 'rows'; readonly rows: readonly ReadRow[] }
  | ReadLocked
  | ReadNeeds
  | ReadTooOld
  | ReadElsewhere

export type ConfirmResult =
  | { readonly kind: 'unchanged' }
  | { readonly kind: 'changed'; readonly key: Key }
  | ReadLocked
  | ReadNeeds
  | ReadElsewhere

const ELSEWHERE: ReadElsewhere = { kind: 'stale-epoch' }

/**
 * Reads the newest versions, evaluating expiry at `now`. Any exclusive lock on one of the keys
 * blocks the read.
 */
export function newestPoints(
  state: ShardState,
  read: GetRead,
  rules: KeyspaceRules,
  now: Timestamp,
  fetched: RowFetch | undefined,
): PointsResult {
  const entries = locateAll(state, read, rules, Infinity, fetched)
  if (!Array.isArray(entries)) return entries
  const { incarnation } = state
  const rows = entries.map((entry) =>
    readRowOf(entry.keyspace, entry.key, state.headAt(entry, now), incarnation),
  )
  return { kind: 'rows', rows }
}

/**
 * Reads the versions at snapshot timestamp `read.at`. Exclusive locks with a prepare timestamp at
 * or below it block the read.
 */
export function pointsAt(
  state: ShardState,
  read: GetRead,
  rules: KeyspaceRules,
  fetched: RowFetch | undefined,
): PointsResult {
  const { at, keyspace } = read
  const gcPoint = state.gcPoint(keyspace)
  if (at < gcPoint) return { kind: 'too-old', gcPoint }
  const entries = locateAll(state, read, rules, at, fetched)
  if (!Array.isArray(entries)) return entries
  const rows: ReadRow[] = []
  let fetch: RowFetch | undefined
  let isMissing = false
  for (const entry of entries) {
    const cached = cachedAt(entry, at, gcPoint)
    if (cached !== 'past') {
      rows.push(readRowOf(keyspace, entry.key, cached, state.incarnation))
      continue
    }
    // Request all rows in one fetch. Fetching them one by one could livelock, because one row can
    // leave the cache while another is being read.
    fetch ??= new RowFetch(state.segment, state.heads.changeCounter, false)
    fetch.wantVersion(keyspace, entry.key, entry.token, at)
    const found = fetched === undefined ? 'missing' : fetched.found(keyspace, entry.key, at)
    if (found === 'missing') isMissing = true
    else rows.push(readRowOf(keyspace, entry.key, pastVersionAt(found, at), state.incarnation))
  }
  return isMissing ? { kind: 'needs', fetch: fetch! } : { kind: 'rows', rows }
}

/**
 * The row that a decided commit will write, as a read at `at` will see it. The commit's transaction
 * must hold the key's exclusive lock, and `at` must not be below its timestamp.
 */
export function committedIntent(
  state: ShardState,
  commit: CommandOf<'commit'>,
  { keyspace, key }: KeyRef,
  at: Timestamp,
): ReadRow {
  const { incarnation, prepared } = state
  const { intents } = prepared.find(commit.id)!
  const intent = intents.find((each) => each.key === key && each.keyspace === keyspace)!
  const committed = committedVersion(intent, commit.at, incarnation)
  return readRowOf(keyspace, key, versionAt(committed, at, timestamp(0)), incarnation)
}

/**
 * The version that was newest at `at` if it is in memory, or `past` if the engine's history must be
 * read.
 */
function cachedAt(
  entry: HeadEntry,
  at: Timestamp,
  gcPoint: Timestamp,
): Version | undefined | 'past' {
  const head = entry.version
  if (head === undefined) return undefined
  if (head.timestamp <= at) return versionAt(head, at, gcPoint)
  const dirty = entry.pastAt(at)
  return dirty === undefined ? 'past' : pastVersionAt(dirty, at)
}

/** What a reader at `at` sees, given the newest history version at or below `at`. */
export function pastVersionAt(row: HistoryVersion | undefined, at: Timestamp): Version | undefined {
  // The version was superseded before `at` by one that was collected as a head and left no row.
  if (row === undefined || row.supersededAt <= at) return undefined
  return versionAt(row.version, at, timestamp(0))
}

/**
 * The cached heads of all keys, or whatever prevents the read. Locks are checked first, because a
 * locked key need not be fetched yet.
 */
function locateAll(
  state: ShardState,
  read: GetRead,
  rules: KeyspaceRules,
  lockedUpTo: number,
  fetched: RowFetch | undefined,
): HeadEntry[] | ReadLocked | ReadNeeds | ReadElsewhere {
  const { keyspace } = read
  const { locks } = state.prepared
  const entries: HeadEntry[] = []
  let fetch: RowFetch | undefined
  for (const key of read.keys) {
    if (!locks.isEmpty) {
      const block = locks.readBlocker(keyspace, key, lockedUpTo)
      if (block !== undefined) return { kind: 'locked', holder: block.holder, key }
    }
    const entry = state.heads.get(keyspace, key)
    const token = entry?.token ?? tokenOf(keyspace, key, rules.partition)
    if (!rangeContains(state.descriptor.range, token)) return ELSEWHERE
    if (entry !== undefined) {
      entries.push(entry)
    } else {
      fetch ??= new RowFetch(state.segment, state.heads.changeCounter, false)
      fetch.wantHead(keyspace, key, token)
    }
  }
  if (fetch === undefined) return entries
  if (fetched !== undefined) {
    wantCached(state, fetch, entries)
    for (const { key, token, at } of fetched.versions) fetch.wantVersion(keyspace, key, token, at)
  }
  return { kind: 'needs', fetch }
}

/**
 * Adds the cached heads to the fetch of a read that has fetched before and still lacks heads,
 * because some were evicted while others were read. With a small cache or large values this could
 * repeat forever, so one fetch requests them all. Dirty heads are skipped, because they cannot be
 * evicted.
 */
function wantCached({ heads }: ShardState, fetch: RowFetch, points: readonly KeyRef[]): void {
  for (const { keyspace, key } of points) {
    const entry = heads.peek(keyspace, key)
    if (entry?.dirty === false) fetch.wantHead(keyspace, key, entry.token)
  }
}

/**
 * Validates a strict read-only transaction: everything that it read must still be the newest at
 * `now` and not be locked exclusively. `now` must be at least every clock reading that was used to
 * evaluate an expiry.
 */
export function confirmReads(
  state: ShardState,
  { reads, ranges }: { reads: readonly ReadCheck[]; ranges: readonly RangeCheck[] },
  rules: RulesLookup,
  now: Timestamp,
  fetched: RowFetch | undefined,
): ConfirmResult {
  const block = confirmBlocker(state.prepared.locks, reads, ranges)
  if (block !== undefined) return block
  const fetch = new RowFetch(state.segment, state.heads.changeCounter, false)
  for (const check of reads) {
    const entry = state.heads.get(check.keyspace, check.key)
    const partition = rules.get(check.keyspace)?.partition
    if (entry === undefined && partition === undefined) return { kind: 'changed', key: check.key }
    const token = entry?.token ?? tokenOf(check.keyspace, check.key, partition!)
    if (!rangeContains(state.descriptor.range, token)) return ELSEWHERE
    if (entry === undefined) fetch.wantHead(check.keyspace, check.key, token)
    else if (validateRead(state, check, entry, now).kind === 'changed') {
      return { kind: 'changed', key: check.key }
    }
  }
  let isMissing = !fetch.isEmpty
  if (isMissing && fetched !== undefined) wantCached(state, fetch, reads)
  for (const check of ranges) {
    if (!rangeContains(state.descriptor.range, check.token)) return ELSEWHERE
    if (fetched?.foundRange(check) === undefined) isMissing = true
  }
  if (isMissing) {
    // Request heads and ranges together. Fetching them separately could livelock.
    for (const check of ranges) fetch.wantRange(check, dirtyInRange(state, check))
    return { kind: 'needs', fetch }
  }
  for (const check of ranges) {
    const validity = validateRange(state, check, fetched, now, rules.get(check.keyspace)?.partition)
    if (validity.kind === 'changed') return { kind: 'changed', key: validity.key }
  }
  return { kind: 'unchanged' }
}

function confirmBlocker(
  locks: LockTable,
  reads: readonly ReadCheck[],
  ranges: readonly RangeCheck[],
): ReadLocked | undefined {
  if (locks.isEmpty) return undefined
  for (const { keyspace, key } of reads) {
    const block = locks.readBlocker(keyspace, key, Infinity)
    if (block !== undefined) return { kind: 'locked', holder: block.holder, key }
  }
  for (const range of ranges) {
    const block = locks.rangeBlocker(range, Infinity)
    if (block !== undefined) return { kind: 'locked', holder: block.holder, key: block.key }
  }
  return undefined
}
