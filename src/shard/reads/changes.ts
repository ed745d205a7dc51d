/**
 * The shard's side of a watch (change feed): resolved timestamps and catch-up searches.
 *
 * **Resolved timestamp.** Every version that will ever be written at or below `resolvedOf(state)`
 * has been applied. Later entries have higher write timestamps, and a transaction commits at or
 * above its prepare timestamp, which belongs either to an open prepare or to a future one. The
 * value depends only on replicated state, so it stays valid under every later leader and a watch
 * can resume from it.
 *
 * **Catch-up search.** The versions above a timestamp are the heads above it plus the part of their
 * history above it. As in a range scan, the plan freezes the dirty heads in the event-loop turn
 * that takes the engine snapshot, so a page reflects exactly one applied index. Heads are read in
 * (token, key) order and each key's versions in timestamp order. A page may end in the middle of a
 * frequently updated key. The changed keys come from the garbage lists (listed-keys.ts) if those
 * reach back to the start timestamp, and otherwise from a scan of all heads. Both give the same
 * order, so each page can use either.
 *
 * No change is missed as long as the GC point is not above the start timestamp, because every
 * collected version was superseded, deleted or expired at or below the GC point.
 */
import {
  byPosition,
  timestamp,
  type Key,
  type KeyspaceId,
  type Position,
  type Segment,
  type Timestamp,
} from '../../base/ids.ts'
import { rowBytes, type Row, type ScanRange } from '../../storage/engine.ts'
import { insideRange } from '../../txn/locks.ts'
import { isOutline, whole } from '../../versions/outline.ts'
import { timestampOf, unpackVersion } from '../../versions/packed-version.ts'
import { valueBytes } from '../../versions/value-codec.ts'
import type { Version } from '../../versions/version.ts'
import type { TokenRange } from '../descriptor.ts'
import {
  decodeHeadKey,
  headKey,
  historyAbove,
  historyAtOrBelow,
  historyKey,
  keyspaceBounds,
  largeKey,
  partitionBounds,
  type KeyBounds,
} from '../rows/keys.ts'
import { isListedSince, ListsPlan, type ChangedKey } from './change-lists.ts'
import type { ListedKey } from './listed-keys.ts'
import type { ReadTooOld } from './reads.ts'
import { decodeHistoryRow } from '../rows/history-rows.ts'
import { decodeValueRow } from '../rows/outlines.ts'
import { decodeHead } from '../rows/rows.ts'
import type { ShardState } from '../state/shard-state.ts'

export type { ChangedKey }

/** Selects the watched keys: those in [start, end) whose tokens are in `range`. */
export interface ChangesFilter {
  readonly keyspace: KeyspaceId
  readonly range: TokenRange
  readonly start: Key
  /** Exclusive; empty = unbounded. */
  readonly end: Key
}

/** One version to deliver to a watcher. */
export interface Change {
  readonly token: number
  readonly key: Key
  readonly version: Version
}

/**
 * Where a catch-up search resumes: all earlier keys are done, and so are this key's versions up to
 * `since`.
 */
export interface ChangesPosition extends Position {
  readonly since: Timestamp | undefined
}

/** Limits of one engine read, for heads and for the history of one key. */
const HEAD_READ_LIMITS = { limit: 512, maxBytes: 1 << 20 }
const HISTORY_READ_LIMITS = { limit: 256, maxBytes: 1 << 18 }
/** Estimated bytes of a change, excluding key and value. */
const CHANGE_BYTES = 128

/** The lowest resolved timestamp. It cannot be 0, which means "from now on" in a request. */
const FIRST = 1

/** A key's versions above the start timestamp, oldest first. */
export interface KeyVersions {
  readonly versions: readonly Version[]
  /** False = newer versions follow. */
  readonly complete: boolean
}

/**
 * The resolved timestamp: all versions at or below it are applied, and every future version is
 * above it.
 */
export function resolvedOf(state: ShardState): Timestamp {
  let resolved = Math.max(state.lastTimestamp, FIRST)
  for (const { prepareTimestamp } of state.prepared.all())
    resolved = Math.min(resolved, prepareTimestamp - 1)
  return timestamp(resolved)
}

/** Whether every version written to this shard is at or below `since`. */
export function nothingSince(state: ShardState, since: Timestamp): boolean {
  return state.lastTimestamp <= since && state.maxCommitTimestamp <= since
}

export function isWatched(filter: ChangesFilter, token: number, key: Key): boolean {
  return token >= filter.range.start && token < filter.range.end && insideRange(filter, key)
}

/** Whether the key sorts before `position`, so that an earlier page has covered it. */
export function isBefore(token: number, key: Key, position: Position): boolean {
  return token !== position.token ? token < position.token : key < position.key
}

export function bytesOfChange({ key, version }: Change): number {
  const { value } = version
  return CHANGE_BYTES + key.length + (value === undefined ? 0 : valueBytes(value))
}

/** Plans one page of a catch-up search. Take the engine snapshot in the same event-loop turn. */
export function planChanges(
  state: ShardState,
  filter: ChangesFilter,
  since: Timestamp,
  from: ChangesPosition | undefined,
): ChangesPlan | ReadTooOld {
  const gcPoint = state.gcPoint(filter.keyspace)
  if (since < gcPoint) return { kind: 'too-old', gcPoint }
  const frozen: ChangedKey[] = []
  for (const entry of state.heads.dirty()) {
    const { keyspace, token, key } = entry
    if (keyspace !== filter.keyspace || !isWatched(filter, token, key)) continue
    if (from !== undefined && isBefore(token, key, from)) continue
    const { packed, history } = entry
    if (packed === undefined) continue
    const past = history?.map((row) => row.packed) ?? []
    frozen.push({ token, key, head: whole(packed), history: past })
  }
  return new ChangesPlan(state, filter, since, from, frozen.sort(byPosition))
}

export class ChangesPlan {
  readonly kind = 'plan'
  /** Undefined = this page scans the heads. */
  readonly lists: ListsPlan | undefined
  private readonly filter: ChangesFilter
  private readonly since: Timestamp
  private readonly from: ChangesPosition | undefined
  private readonly frozen: readonly ChangedKey[]
  private frozenByKey: ReadonlyMap<Key, ChangedKey> | undefined
  private readonly segment: Segment
  private readonly incarnation: string

  constructor(
    state: ShardState,
    filter: ChangesFilter,
    since: Timestamp,
    from: ChangesPosition | undefined,
    frozen: readonly ChangedKey[],
  ) {
    this.filter = filter
    this.since = since
    this.from = from
    this.frozen = frozen
    this.segment = state.segment
    this.incarnation = state.incarnation
    if (!isListedSince(state, since) || isScanShort(filter, from)) return
    const isWanted = ({ token, key }: Position): boolean =>
      isWatched(filter, token, key) && (from === undefined || !isBefore(token, key, from))
    const { keyspace } = filter
    const resolved = resolvedOf(state)
    this.lists = new ListsPlan(state, { keyspace, since, resolved, from, isWanted, dirty: frozen })
  }

  /** The engine keys of a listed key's head and, if it is known, of its only history row. */
  rowsOf({ token, key, history }: ListedKey): Buffer[] {
    const { segment, filter } = this
    const head = headKey(segment, filter.keyspace, token, key)
    if (typeof history !== 'number') return [head]
    return [head, historyKey(segment, filter.keyspace, token, key, history)]
  }

  /** Given the head row of a listed key, returns undefined if the key has not changed. */
  changedKey({ token, key }: ListedKey, row: Buffer | undefined): ChangedKey | undefined {
    this.frozenByKey ??= new Map(this.frozen.map((frozen) => [frozen.key, frozen]))
    const changed =
      this.frozenByKey.get(key) ??
      (row && { token, key, head: decodeHead(row, this.incarnation), history: [] })
    return changed !== undefined && timestampOf(changed.head) > this.since ? changed : undefined
  }

  /** The heads to read from the engine snapshot. */
  get heads(): ScanRange {
    const needsValue = (rowKey: Buffer): boolean => {
      const { token, key } = decodeHeadKey(rowKey)
      return isWatched(this.filter, token, key)
    }
    return { ...this.bounds(), ...HEAD_READ_LIMITS, needsValue }
  }

  /**
   * Given the rows read for `heads`, returns the changed keys in order and the start of the next
   * page.
   */
  changed(rows: readonly Row[]): {
    readonly keys: readonly ChangedKey[]
    readonly next: ChangesPosition | undefined
  } {
    const { keys, next } = this.merge(rows, isExhausted(rows, HEAD_READ_LIMITS))
    return { keys: keys.filter(({ head }) => timestampOf(head) > this.since), next }
  }

  /**
   * The history to read for a changed key: the row that may straddle the start timestamp, and the
   * rows above it.
   */
  historyOf({ token, key }: ChangedKey): readonly [around: ScanRange, above: ScanRange] {
    const { segment, filter } = this
    const since = this.sinceOf(token, key)
    const around = historyAtOrBelow(segment, filter.keyspace, token, key, since)
    const above = historyAbove(segment, filter.keyspace, token, key, since)
    return [
      { ...around, limit: 1 },
      { ...above, reverse: true, ...HISTORY_READ_LIMITS },
    ]
  }

  /** The large row to read for a changed key, if it has a frozen outline that counts. */
  largeKeyOf({ token, key, history: [oldest] }: ChangedKey): Buffer | undefined {
    if (!isOutline(oldest) || timestampOf(oldest) <= this.sinceOf(token, key)) return undefined
    return largeKey(this.segment, this.filter.keyspace, { token, key }, timestampOf(oldest))
  }

  /**
   * Given the history rows read, returns the key's versions above the start timestamp, oldest
   * first.
   */
  versionsOf(
    { token, key, head, history }: ChangedKey,
    around: readonly Pick<Row, 'value'>[],
    above: readonly Row[],
    large?: Buffer,
  ): KeyVersions {
    const since = this.sinceOf(token, key)
    const versions = new Map<number, Version>()
    for (const { value } of [...around, ...above]) {
      for (const { version } of decodeHistoryRow(value, this.incarnation, since)) {
        if (version.timestamp > since) versions.set(version.timestamp, version)
      }
    }
    if (!isExhausted(above, HISTORY_READ_LIMITS))
      return { versions: [...versions.values()], complete: false }
    for (const packed of [...history, head]) {
      const at = timestampOf(packed)
      if (at <= since) continue
      const { incarnation } = this
      versions.set(
        at,
        isOutline(packed)
          ? decodeValueRow(large, at, incarnation)
          : unpackVersion(packed, incarnation),
      )
    }
    return { versions: [...versions.values()].sort(byTimestamp), complete: true }
  }

  private bounds(): KeyBounds {
    const { filter, from, segment } = this
    const { keyspace, range, start, end } = filter
    const bounds =
      range.end - range.start === 1
        ? partitionBounds(segment, keyspace, range.start, start, end)
        : keyspaceBounds('heads', segment, keyspace, range)
    if (from === undefined) return bounds
    const gte = headKey(segment, keyspace, from.token, from.key)
    return { gte: Buffer.compare(gte, bounds.gte) > 0 ? gte : bounds.gte, lt: bounds.lt }
  }

  /** Overlays the frozen heads on the engine's heads, up to the last row that was read. */
  private merge(
    rows: readonly Row[],
    exhausted: boolean,
  ): { readonly keys: readonly ChangedKey[]; readonly next: ChangesPosition | undefined } {
    const last = exhausted ? undefined : decodeHeadKey(rows.at(-1)!.key)
    const keys = new Map<string, ChangedKey>()
    const name = (token: number, key: Key): string => `${token}/${key}`
    for (const { key: bytes, value } of rows) {
      const { token, key } = decodeHeadKey(bytes)
      if (!isWatched(this.filter, token, key)) continue
      const head = decodeHead(value, this.incarnation)
      keys.set(name(token, key), { token, key, head, history: [] })
    }
    for (const frozen of this.frozen) {
      if (last !== undefined && byPosition(frozen, last) > 0) break
      keys.set(name(frozen.token, frozen.key), frozen)
    }
    const next = last && { token: last.token, key: `${last.key}\x00` as Key, since: undefined }
    return { keys: [...keys.values()].sort(byPosition), next }
  }

  private sinceOf(token: number, key: Key): Timestamp {
    const { from, since } = this
    if (from?.since === undefined || from.token !== token || from.key !== key) return since
    return from.since
  }
}

/**
 * Whether a scan is likely to read less than the lists, which name the changes of the whole shard.
 * That holds for one key. A partition tries one page, and turns to the lists if it is larger.
 */
function isScanShort(filter: ChangesFilter, from: ChangesPosition | undefined): boolean {
  const { range, start, end } = filter
  return range.end - range.start === 1 && (from === undefined || end === `${start}\x00`)
}

/** Whether a read returned all rows of its range, rather than stopping at a limit. */
function isExhausted(rows: readonly Row[], limits: { limit: number; maxBytes: number }): boolean {
  if (rows.length >= limits.limit) return false
  let bytes = 0
  for (const row of rows) bytes += rowBytes(row)
  return bytes < limits.maxBytes
}

function byTimestamp(a: Version, b: Version): number {
  return a.timestamp - b.timestamp
}
