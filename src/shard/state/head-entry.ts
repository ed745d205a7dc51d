/**
 * One key's entry in the head cache (head-cache.ts). Its versions are packed, so every access to
 * `version` decodes one; check the key, token or timestamp first.
 */
import type { Key, KeyspaceId, Timestamp, Token } from '../../base/ids.ts'
import {
  isOutline,
  storedBytes,
  type AnyPacked,
  type AnyVersion,
  type Outline,
} from '../../versions/outline.ts'
import {
  isSimple,
  packedBytes,
  packVersion,
  stringBytes,
  timestampOf,
  unpackVersion,
  type PackedHead,
  type PackedVersion,
} from '../../versions/packed-version.ts'
import type { Version } from '../../versions/version.ts'
import type { HistoryVersion } from '../rows/history-rows.ts'
import { type HeadPosition } from '../rows/keys.ts'
import type { Pointer } from '../rows/large-rows.ts'

/** The `sequence` of a change that is not yet in a write batch. */
export const PENDING = -1
/** The `sequence` of a head that was read from the engine. It precedes every batch. */
export const FROM_ENGINE = 0

/** Estimated overhead, in bytes, of a superseded version in its entry. */
export const HISTORY_BYTES = 80

/** A head as the engine has it. */
export type StoredHead = HeadPosition & PackedHead

/** A superseded version that the engine may not have yet. */
export interface DirtyHistory {
  readonly packed: AnyPacked
  /** The version that superseded it. */
  readonly successor: AnyPacked
  /** Its history row, if it is stored as a list delta. */
  readonly delta: string | undefined
  /** Estimated size in memory. */
  readonly bytes: number
  /** Number of the write batch that contains it. */
  sequence: number
}

/**
 * Whether the engine has written a head or superseded version, given that it has written all
 * batches up to `upTo`.
 */
export function isWritten({ sequence }: HeadEntry | DirtyHistory, upTo: number): boolean {
  return sequence !== PENDING && sequence <= upTo
}

/** Whether the entry sorts before this key, by keyspace and then by key. */
export function precedes(entry: HeadEntry, keyspace: number, key: string): boolean {
  return entry.keyspace === keyspace ? entry.key < key : entry.keyspace < keyspace
}

export class HeadEntry implements HeadPosition {
  readonly keyspace: KeyspaceId
  readonly key: Key
  readonly token: Token
  /** Estimated bytes of the head in memory; 0 = the key has none. */
  headBytes = 0
  /** Encoded size of the head's value; 0 = it has none. */
  valueBytes = 0
  /** Number of the write batch that contains this state. */
  sequence = FROM_ENGINE
  /** Whether the engine may lack the entry's head or history. */
  dirty = false
  /** Whether the entry has a superseded version that is not yet in a write batch. */
  hasPendingHistory = false
  /** While the head is pending: the large-value pointer that the key's row still holds, if any. */
  replaced: Pointer | undefined = undefined
  /**
   * While the head is pending: the timestamp of the version that an import loaded. The engine may
   * or may not have that version from an earlier copy of the import.
   */
  loadedAt: Timestamp | undefined = undefined
  /**
   * While the head is pending: whether the engine may have no row for the key, so that the key
   * index needs one. That is also so for a key whose previous head was collected.
   */
  isNew = false
  bytes = 0
  /** CLOCK reference count: the number of eviction passes that the entry will survive. */
  chances = 0
  /** Whether an unapplied log entry needs this head, which prevents its eviction. */
  pinned = false
  /** Whether a leader has sent the head to its followers (entries/stored-heads.ts). */
  wasSent = false
  /** The cache's change counter when this entry last changed. */
  changed = 0
  /** The head; undefined = the key has none. */
  packed: AnyPacked | undefined = undefined
  /** Whether the head is an outline. To ask `packed` would cost each write a CPU cache miss. */
  isOutline = false
  private readonly incarnation: string
  private past: DirtyHistory[] | undefined = undefined

  constructor({ keyspace, key, token }: HeadPosition, incarnation: string) {
    this.keyspace = keyspace
    this.key = key
    this.token = token
    this.incarnation = incarnation
  }

  /** The head; undefined = the key has none. */
  get version(): AnyVersion | undefined {
    return this.packed === undefined ? undefined : unpackVersion(this.packed, this.incarnation)
  }

  /** The head's timestamp; undefined = the key has no head. */
  get timestamp(): Timestamp | undefined {
    return this.packed === undefined ? undefined : timestampOf(this.packed)
  }

  get hasHead(): boolean {
    return this.headBytes > 0
  }

  /** Whether the key has a head that is a simple version (versions/packed-version.ts). */
  get isSimple(): boolean {
    return this.packed !== undefined && isSimple(this.packed)
  }

  /**
   * The version of which only the outline is in memory, if there is one. It is or was the engine's
   * head, so it is the entry's oldest.
   */
  get outline(): Outline | undefined {
    if (this.past === undefined) return this.isOutline ? (this.packed as Outline) : undefined
    const oldest = this.past[0]!.packed
    return isOutline(oldest) ? oldest : undefined
  }

  /** Superseded versions that the engine may lack, oldest first. */
  get history(): readonly DirtyHistory[] | undefined {
    return this.past
  }

  /** Makes `version` the head. If `keepPrevious` is set, the previous head moves to history. */
  setHead(version: Version, keepPrevious: boolean): void {
    const bytes = storedBytes(version)
    const packed = packVersion(version, this.incarnation, bytes)
    if (keepPrevious) this.supersede(packed)
    this.setPacked(packed, bytes)
  }

  /** Makes a packed version the head, and discards the previous one. */
  setPacked(packed: PackedVersion, encodedValueBytes: number): void {
    this.packed = packed
    this.isOutline = false
    this.valueBytes = encodedValueBytes
    this.headBytes = packedBytes(packed, encodedValueBytes)
  }

  /** Makes an outline the head (versions/outline.ts), and discards the previous one. */
  setOutline(outline: Outline): void {
    this.packed = outline
    this.isOutline = true
    this.valueBytes = storedBytes(outline)
    this.headBytes = packedBytes(outline, 0)
  }

  /**
   * Makes `version` the head, and moves the previous one to history as a delta.
   * @param bytes the memory that only the previous head and the delta retain
   */
  setHeadOverDelta(version: Version, delta: string, bytes: number): void {
    const previous = this.packed!
    this.setHead(version, false)
    this.past ??= []
    this.past.push({ packed: previous, successor: this.packed!, delta, bytes, sequence: PENDING })
  }

  /** Makes an encoded version the head, and discards the previous one. */
  loadHead(packed: string, valueBytes: number): void {
    this.packed = packed
    this.isOutline = false
    this.loadedAt = timestampOf(packed)
    this.valueBytes = valueBytes
    this.headBytes = stringBytes(packed.length)
  }

  /**
   * Drops the history that the engine has written in batches up to `sequence`. Returns the bytes
   * freed.
   */
  dropPastUpTo(sequence: number): number {
    const { past } = this
    if (past === undefined) return 0
    let count = 0
    let bytes = 0
    for (; count < past.length && isWritten(past[count]!, sequence); count++) {
      bytes += past[count]!.bytes
    }
    if (count > 0) this.past = count === past.length ? undefined : past.slice(count)
    return bytes
  }

  private supersede(successor: AnyPacked): void {
    const bytes = HISTORY_BYTES + this.headBytes
    const past = { packed: this.packed!, successor, delta: undefined, bytes, sequence: PENDING }
    if (this.past === undefined) this.past = [past]
    else this.past.push(past)
  }

  /**
   * The newest version in `history` at or below `at`. This is a binary search, because a hot key
   * has thousands.
   */
  pastAt(at: number): HistoryVersion<AnyVersion> | undefined {
    const { history = [] } = this
    let low = 0
    let high = history.length
    while (low < high) {
      const middle = (low + high) >>> 1
      if (timestampOf(history[middle]!.packed) <= at) low = middle + 1
      else high = middle
    }
    if (low === 0) return undefined
    const { packed, successor } = history[low - 1]!
    const version = unpackVersion(packed, this.incarnation)
    return { version, supersededAt: timestampOf(successor) }
  }
}
