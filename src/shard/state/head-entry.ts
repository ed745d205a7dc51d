/**
 * What the cache of heads (head-cache.ts) knows of one key. Its versions are packed, so each look
 * at `version` decodes one: look at key, token or timestamp first.
 *
 * Its newest versions may be notes in the shard's journal (journal.ts). A look at `packed` or
 * `history` has that replayed, so no reader can tell; writes and point reads avoid both.
 */
import type { Key, KeyspaceId, Timestamp, Token } from '../../base/ids.ts'
import {
  isUsual,
  packedBytes,
  packVersion,
  stringBytes,
  timestampOf,
  unpackVersion,
  type PackedVersion,
} from '../../versions/packed-version.ts'
import { valueBytes } from '../../versions/value-codec.ts'
import type { Version } from '../../versions/version.ts'
import type { HistoryVersion } from '../rows/history-rows.ts'
import type { Pointer } from '../rows/large-rows.ts'
import type { Journal, NotedKey } from './journal.ts'

/** `sequence` of what no sealed engine batch holds yet. */
export const UNSEALED = -1
/** `sequence` of what came from the engine: earlier than every batch. */
export const FROM_ENGINE = 0

/** Estimated bytes of a superseded version's place in its entry. */
export const HISTORY_BYTES = 80

export interface HeadPlace {
  readonly keyspace: KeyspaceId
  readonly key: Key
  readonly token: Token
}

/** A superseded version that the engine may not have yet. */
export interface DirtyHistory {
  readonly packed: PackedVersion
  /** The version that superseded it. */
  readonly successor: PackedVersion
  /** Estimated, in memory. */
  readonly bytes: number
  /** Engine batch that holds it. */
  sequence: number
}

/** Whether the engine has a head or a superseded version, if it has all batches up to `upTo`. */
export function isWritten({ sequence }: HeadEntry | DirtyHistory, upTo: number): boolean {
  return sequence !== UNSEALED && sequence <= upTo
}

export class HeadEntry implements HeadPlace, NotedKey {
  readonly keyspace: KeyspaceId
  readonly key: Key
  readonly token: Token
  /** Estimated bytes of the head in memory; 0 = the key has none. */
  headBytes = 0
  /** Encoded size of the head's value; 0 = it has none. */
  valueBytes = 0
  /** Engine batch that holds this state. */
  sequence = FROM_ENGINE
  /** Whether it is among the dirty entries: the engine may lack its version or its history. */
  dirty = false
  /** Whether a version was superseded that no sealed batch holds. */
  hasUnsealedPast = false
  /** While the head is unsealed: the pointer that the key's row still holds, if it holds one. */
  replaced: Pointer | undefined = undefined
  bytes = 0
  /** Visits of the eviction's hand that it will survive. */
  chances = 0
  /** Whether a log entry that is not applied yet needs it: it must not be evicted before. */
  pinned = false
  /** Apply's change counter when this entry last changed. */
  changed = 0
  private readonly incarnation: string
  /** Head and history without the notes. */
  private head: PackedVersion | undefined = undefined
  private past: DirtyHistory[] | undefined = undefined
  /** Set while the key has notes; the last of them is its head. */
  private journal: Journal | undefined = undefined
  private lastNote = 0

  constructor({ keyspace, key, token }: HeadPlace, incarnation: string) {
    this.keyspace = keyspace
    this.key = key
    this.token = token
    this.incarnation = incarnation
  }

  /** The head; undefined = the key has none. */
  get version(): Version | undefined {
    if (this.journal !== undefined) return this.journal.versionOf(this.lastNote)
    return this.head === undefined ? undefined : unpackVersion(this.head, this.incarnation)
  }

  /** Of the head. */
  get timestamp(): Timestamp | undefined {
    if (this.journal !== undefined) return this.journal.timestampOf(this.lastNote)
    return this.head === undefined ? undefined : timestampOf(this.head)
  }

  get hasHead(): boolean {
    return this.headBytes > 0
  }

  /** Whether it has a head, and that is usual (versions/packed-version.ts). */
  get isUsual(): boolean {
    return this.journal !== undefined || (this.head !== undefined && isUsual(this.head))
  }

  /** The head; undefined = the key has none. */
  get packed(): PackedVersion | undefined {
    this.journal?.replay()
    return this.head
  }

  /** Superseded versions that the engine may lack, oldest first. */
  get history(): readonly DirtyHistory[] | undefined {
    this.journal?.replay()
    return this.past
  }

  /** `version` becomes the head. The one before goes to history if it is to be kept. */
  setHead(version: Version, keepPrevious: boolean): void {
    this.journal?.replay()
    const packed = packVersion(version, this.incarnation)
    if (keepPrevious) this.supersede(packed, this.headBytes)
    this.head = packed
    this.valueBytes = version.value === undefined ? 0 : valueBytes(version.value)
    this.headBytes = packedBytes(packed, this.valueBytes)
  }

  /** As `setHead`, for a usual version over a usual one that is kept. */
  noteHead(version: Version, journal: Journal): void {
    this.lastNote = journal.note(this, version)
    this.journal = journal
    this.valueBytes = valueBytes(version.value!)
    this.headBytes = stringBytes(journal.lengthOf(this.lastNote))
  }

  replayed(packed: string): void {
    this.journal = undefined
    this.supersede(packed, packedBytes(this.head!, 0))
    this.head = packed
  }

  /** Forgets the history that the engine has, of batches up to `sequence`. Returns its bytes. */
  dropPastUpTo(sequence: number): number {
    // No batch holds a note, so they need no replay.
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

  private supersede(successor: PackedVersion, headBytes: number): void {
    const bytes = HISTORY_BYTES + headBytes
    const past = { packed: this.head!, successor, bytes, sequence: UNSEALED }
    if (this.past === undefined) this.past = [past]
    else this.past.push(past)
  }

  /** The newest version of `history` at or below `at`. A hot key has thousands. */
  pastAt(at: number): HistoryVersion | undefined {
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
