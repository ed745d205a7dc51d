/**
 * MVCC point reads, served by the leader or, at a closed timestamp, by any replica. These functions
 * see only applied state. The caller must first establish that the read is safe to serve, by
 * checking the lease, the read-timestamp bound and in-flight proposals below the read timestamp.
 */
import { timestamp, type Key, type KeyRef, type Timestamp } from '../../base/ids.ts'
import { tokenOf } from '../../model/token.ts'
import type { LockHolder } from '../../txn/locks.ts'
import { committedVersion } from '../state/committed-version.ts'
import { isOutline, whole, type AnyVersion } from '../../versions/outline.ts'
import type { Version } from '../../versions/version.ts'
import type { CommandOf, KeyspaceRules } from '../messages/command.ts'
import { rangeContains } from '../descriptor.ts'
import type { HeadEntry } from '../state/head-entry.ts'
import { readRowOf } from './read-rows.ts'
import type { Read, ReadRow } from '../messages/request.ts'
import type { HistoryVersion } from '../rows/history-rows.ts'
import { RowFetch } from './row-fetch.ts'
import { versionAt, type ShardState } from '../state/shard-state.ts'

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
export interface ReadNeeds {
  readonly kind: 'needs'
  readonly fetch: RowFetch
}

/** The outline of a version is stranded. Repeat the read once the engine has its batch. */
export interface ReadUnwritten {
  readonly kind: 'unwritten'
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
  | ReadUnwritten
  | ReadTooOld
  | ReadElsewhere

export const ELSEWHERE: ReadElsewhere = { kind: 'stale-epoch' }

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
  const gcPoint = state.gcPoint(read.keyspace)
  const rows = entries.map(({ key, version }) =>
    rowOf(read, key, version && whole(versionAt(version, now, gcPoint)), state),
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
      let version: Version | undefined | 'missing'
      if (isOutline(cached)) {
        if (state.heads.hasStranded) return { kind: 'unwritten' }
        fetch ??= new RowFetch(state, { purpose: 'read' })
        fetch.wantValue(entry, cached)
        version = fetched?.foundValue(entry, cached) ?? 'missing'
      } else version = cached
      if (version === 'missing') isMissing = true
      else rows.push(rowOf(read, entry.key, version, state))
      continue
    }
    // Request all rows in one fetch. Fetching them one by one could livelock, because one row can
    // leave the cache while another is being read.
    fetch ??= new RowFetch(state, { purpose: 'read' })
    fetch.wantVersion(keyspace, entry.key, entry.token, at)
    const found = fetched === undefined ? 'missing' : fetched.found(keyspace, entry.key, at)
    if (found === 'missing') isMissing = true
    else rows.push(rowOf(read, entry.key, whole(pastVersionAt(found, at)), state))
  }
  return isMissing ? { kind: 'needs', fetch: fetch! } : { kind: 'rows', rows }
}

function rowOf(read: GetRead, key: Key, version: Version | undefined, state: ShardState): ReadRow {
  const row = readRowOf(read.keyspace, key, version, state.incarnation)
  if (read.withCreation !== true || version?.value === undefined) return row
  // A version from an older entry or a backup has had a value at least since the GC point.
  const bound = Math.min(version.timestamp, state.gcPoint(read.keyspace))
  return { ...row, createdAt: version.recreatedAt ?? bound }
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
): AnyVersion | undefined | 'past' {
  const head = entry.version
  if (head === undefined) return undefined
  if (head.timestamp <= at) return versionAt(head, at, gcPoint)
  const dirty = entry.pastAt(at)
  return dirty === undefined ? 'past' : pastVersionAt(dirty, at)
}

/** What a reader at `at` sees, given the newest history version at or below `at`. */
export function pastVersionAt<V extends AnyVersion>(
  row: HistoryVersion<V> | undefined,
  at: Timestamp,
): V | Version | undefined {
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
    if (entry !== undefined && !(state.lacksValue(entry) && entry.timestamp! <= lockedUpTo)) {
      entries.push(entry)
    } else {
      fetch ??= new RowFetch(state, { purpose: 'read' })
      fetch.wantHead(keyspace, key, token, 'value')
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
    if (entry?.dirty === false) fetch.wantHead(keyspace, key, entry.token, 'value')
  }
}
