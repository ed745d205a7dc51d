/**
 * What the console's server reports about keys. Keys are in kvctl's printable form, which can be
 * passed back. Times are microseconds since 1970, and all text is already escaped for display.
 */

export interface KeyspaceRow {
  readonly name: string
  /** The prefixes that the user may read; `''` = all keys. */
  readonly readable: readonly string[]
  /** Null without the permission `observe`. */
  readonly usage: {
    /** This and `bytes` are null if unknown. */
    readonly keys: number | null
    readonly bytes: number | null
    readonly quotaBytes: number
    readonly policy: string
    readonly retentionMs: number
  } | null
}

export interface ShownValue {
  readonly type: 'string' | 'bytes' | 'int' | 'list' | 'json' | 'deleted' | 'expired'
  readonly text: string
  readonly bytes: number
  /** `text` is only the beginning of the value. */
  readonly isCut: boolean
}

export interface KeyRow {
  readonly key: string
  readonly value: ShownValue
  readonly timestamp: number
  /** In a query: the value of each field of the index. */
  readonly cells?: readonly string[]
}

export interface KeyList {
  /** Sorted by key. */
  readonly rows: readonly KeyRow[]
  /** Whether keys may precede the rows. */
  readonly hasEarlier: boolean
  readonly hasMore: boolean
  /** The search was stopped before it had covered the keyspace. */
  readonly isTimedOut: boolean
}

export interface CollectionRow {
  readonly keyspace: string
  readonly name: string
  readonly prefix: string
  /** Each is a path and its rule. */
  readonly merge: readonly string[]
  readonly indexes: readonly IndexRow[]
}

export interface IndexRow {
  readonly name: string
  /** Each with its type, if it has one. */
  readonly fields: readonly string[]
  /** The build on the slowest node that is up; 1 = finished. */
  readonly progress: number
}

export interface QueryResult {
  readonly rows: readonly KeyRow[]
  /** Null on the last page. */
  readonly cursor: string | null
}

/** An entry of a vector clock. The counter is a timestamp. */
export interface ClockEntry {
  readonly actor: string
  readonly counter: number
  /** In a conflict: the other side has not seen this entry, or may have pruned it. */
  readonly mark?: 'unseen' | 'uncertain'
}

export interface Version {
  readonly timestamp: number
  readonly author: string
  /** 0 = never. */
  readonly expiry: number
  readonly value: ShownValue
  /** Newest first; null if the node does not report it. */
  readonly clock: readonly ClockEntry[] | null
  /** Entries up to this counter have been pruned; 0 = none. */
  readonly clockDropped: number
}

/** The fields in which a document differs from its previous version. */
export interface FieldChanges {
  /** The first ones. Values are the beginnings of JSON texts; null = absent. */
  readonly fields: readonly { path: string; before: string | null; after: string | null }[]
  readonly hasMore: boolean
}

export interface HistoryRow extends Version {
  /** Null unless this version and the one before it are documents. */
  readonly changes: FieldChanges | null
  /** The time as of which its value can be read; 0 = now. */
  readonly readAt: number
}

export interface KeyDetail {
  /** Null if the key has no value. The first of `history` then says why. */
  readonly current: Version | null
  /** Newest first. */
  readonly history: readonly HistoryRow[]
  readonly isHistoryComplete: boolean
  /** The command that prints the whole value. */
  readonly command: string
}

export interface KeyRef {
  readonly keyspace: string
  readonly key: string
}

/** Rates are per second. */
export interface HotKey {
  /** Null if the user may not read the key. */
  readonly key: KeyRef | null
  readonly shard: number
  readonly requests: number
  readonly lockWaits: number
  readonly conflicts: number
}

export interface HotKeys {
  readonly keys: readonly HotKey[]
  /** The number of nodes that did not report. */
  readonly missingNodes: number
}

export interface ConflictedKey extends KeyRef {
  /** Time of the latest conflict. */
  readonly at: number
  readonly count: number
}

export interface ConflictedKeys {
  /** Newest first. */
  readonly keys: readonly ConflictedKey[]
  /** Older conflicts of other keys exist. */
  readonly hasMore: boolean
  /** The number of shards for which no leader has responded, so that their keys may be missing. */
  readonly missingShards: number
}

export type Outcome = 'rejected' | 'merged' | 'won' | 'lost' | 'applied'

export interface ConflictRow {
  readonly at: number
  readonly outcome: Outcome
  readonly author: string
}

/** A piece of text. `omitted` stands for text that is left out, and says how much. */
export interface Span {
  readonly kind: 'same' | 'changed' | 'omitted'
  readonly text: string
}

/** Corresponding lines of the three sides. */
export interface DiffBlock {
  readonly changedBy: 'none' | 'theirs' | 'mine' | 'both'
  readonly base: readonly Span[]
  readonly theirs: readonly Span[]
  readonly mine: readonly Span[]
}

export interface ConflictSide {
  /** Who wrote it and when, or why there is no value. */
  readonly origin: string
  /** Null = there is no version. */
  readonly type: ShownValue['type'] | null
  /** The conflict log has only the beginning of the value. */
  readonly isPreview: boolean
  /** Null = not known. */
  readonly clock: readonly ClockEntry[] | null
  readonly clockDropped: number
}

/** A field of a document that could not be merged. Its values are JSON; null = absent. */
export interface ConflictField {
  readonly path: string
  readonly base: string | null
  readonly theirs: string | null
  readonly mine: string | null
  /** The values are only beginnings. */
  readonly isPreview: boolean
}

export interface ConflictDetail {
  readonly at: number
  readonly outcome: Outcome
  readonly policy: string
  readonly headline: string
  readonly reasonCode: string
  readonly reason: string
  readonly advice: readonly string[]
  /** The part of a list or text that both sides changed. */
  readonly overlap: readonly string[]
  /** What follows from the vector clocks, and under `lww` why the winner won. */
  readonly verdict: readonly string[]
  readonly base: ConflictSide
  readonly theirs: ConflictSide
  readonly mine: ConflictSide
  readonly diff: readonly DiffBlock[]
  readonly fields: readonly ConflictField[]
  /** The number of further conflicting fields. */
  readonly moreFields: number
  /** The version that resolved the conflict. */
  readonly result: Pick<Version, 'value' | 'clock' | 'clockDropped'> | null
  /** The command that explains this conflict. */
  readonly command: string
}
