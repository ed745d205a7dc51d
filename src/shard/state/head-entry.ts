/**
 * What the cache of heads (head-cache.ts) knows of one key. Its versions are packed, so each look
 * at `version` decodes one: look at key, token or timestamp first.
 */
import type { Key, KeyspaceId, Timestamp, Token } from '../../base/ids.ts'
import { timestampOf, unpackVersion, type PackedVersion } from '../../versions/packed-version.ts'
import type { Version } from '../../versions/version.ts'
import type { HistoryVersion } from '../rows/history-rows.ts'
import type { Pointer } from '../rows/large-rows.ts'

/** `sequence` of what no sealed engine batch holds yet. */
export const UNSEALED = -1
/** `sequence` of what came from the engine: earlier than every batch. */
export const FROM_ENGINE = 0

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

export class HeadEntry implements HeadPlace {
  readonly keyspace: KeyspaceId
  readonly key: Key
  readonly token: Token
  /** undefined = the key has no head. */
  packed: PackedVersion | undefined = undefined
  /** Encoded size of the head's value; 0 = it has none. */
  valueBytes = 0
  /** Engine batch that holds this state. */
  sequence = FROM_ENGINE
  /** Whether it is among the dirty entries: the engine may lack its version or its history. */
  dirty = false
  /** Superseded versions that the engine may lack, oldest first. */
  history: DirtyHistory[] | undefined = undefined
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

  constructor({ keyspace, key, token }: HeadPlace, incarnation: string) {
    this.keyspace = keyspace
    this.key = key
    this.token = token
    this.incarnation = incarnation
  }

  /** The head; undefined = the key has none. */
  get version(): Version | undefined {
    return this.packed === undefined ? undefined : unpackVersion(this.packed, this.incarnation)
  }

  /** Of the head. */
  get timestamp(): Timestamp | undefined {
    return this.packed === undefined ? undefined : timestampOf(this.packed)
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
