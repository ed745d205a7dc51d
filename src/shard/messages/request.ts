/**
 * The reads that a gateway sends to a shard, and the replies to reads and commands. Commands
 * (command.ts) go through the Raft log; reads never do.
 */
import type {
  Key,
  KeyRef,
  KeyspaceId,
  OperationId,
  Position,
  ShardId,
  Timestamp,
} from '../../base/ids.ts'
import type {
  ParticipantResponse,
  RangeCheck,
  ReadCheck,
  Rejection,
  RequestFacts,
  WriteResult,
} from '../../txn/types.ts'
import type { LockRange } from '../../txn/locks.ts'
import type { ReservationMode } from '../../txn/reservations.ts'
import type { IndexQuery } from '../../versions/indexes/types.ts'
import type { Value } from '../../versions/value.ts'
import type { Dot } from '../../versions/version.ts'
import type { ConflictRecord } from '../rows/conflict-codec.ts'
import type { TokenRange } from '../descriptor.ts'

/**
 * Where an export continues: all earlier keys are done, and so are this key's versions up to
 * `since`.
 */
export interface ExportPosition {
  readonly token: number
  readonly key: Key
  readonly since: Timestamp | undefined
}

/** One page of rows for a backup. Any replica on which `at` is closed may serve it. */
export interface ExportRead {
  readonly kind: 'export'
  readonly keyspace: KeyspaceId
  readonly at: Timestamp
  /** 0 = the keys that are live at `at`. Otherwise every version in (`after`, `at`]. */
  readonly after: Timestamp
  /** The time at which expiry is evaluated for live keys. */
  readonly liveAt: Timestamp
  readonly from: ExportPosition
  /** Exclusive token. The page also ends with the shard. */
  readonly end: number
  readonly maxBytes: number
}

/**
 * A node's part of a scan in key order or of a query: the first rows in [start, end) of all the
 * shards that it can serve.
 */
export interface OrderedRead {
  readonly kind: 'ordered'
  readonly keyspace: KeyspaceId
  /** With `mayWalk` and one token, 0 = the leader uses its current time. */
  readonly at: Timestamp
  readonly start: Key
  /** Exclusive; empty = unbounded. */
  readonly end: Key
  /** The wanted tokens, in ascending order. */
  readonly ranges: readonly TokenRange[]
  /** The shards that own them, as far as the gateway knows. */
  readonly shards: readonly ShardId[]
  readonly limit: number
  readonly maxBytes: number
  readonly keysOnly: boolean
  readonly reverse: boolean
  /** As for a `get`. */
  readonly anyReplica: boolean
  /** Reads in the order of this index instead. [start, end) is then the collection's prefix. */
  readonly query?: IndexQuery | undefined
  /**
   * For a query: the current time, if `at` is earlier. The read gets `SNAPSHOT_TOO_OLD` unless the
   * shard is unchanged since `at`.
   */
  readonly currentAt?: Timestamp | undefined
  /**
   * For a query: read the heads of `ranges` if the index cannot serve `at`, or if they are one
   * token and that is cheaper. For a scan: read their keys if there is no key index.
   */
  readonly mayWalk?: boolean | undefined
  /**
   * For a query with `mayWalk` and one token: the reply may give the number of rows in place of
   * them. For a scan: its rows may have nothing but their keys.
   */
  readonly isCount?: boolean | undefined
}

/** One key of a reservation. */
export interface ReservedKey extends KeyRef {
  readonly mode: ReservationMode
  /** The reply includes the key's newest row. */
  readonly withRow: boolean
  /** Reserved in place of the key, whose partition it is in. */
  readonly range?: LockRange
  /**
   * Reserves a turn to commit a write of the key, which delays only others that ask for such a
   * turn. Needs cluster version 17.
   */
  readonly isCommitTurn?: true
}

/** Reserves keys of one shard for the transaction `id`; see txn/reservations.ts. */
export interface ReserveRead {
  readonly kind: 'reserve'
  readonly id: OperationId
  readonly age: Timestamp
  /** Sorted by keyspace. */
  readonly keys: readonly ReservedKey[]
  readonly isOrdered: boolean
  readonly isLast: boolean
  /** How long the request may wait in a queue, in milliseconds. */
  readonly waitMs: number
  /** The minimum read timestamp. */
  readonly at: Timestamp
}

/** Reservations travel as reads, because they are not logged. */
export type ReservationRead =
  | ReserveRead
  | { readonly kind: 'renew' | 'release'; readonly id: OperationId; readonly at: Timestamp }

export type Read =
  | ReservationRead
  | ExportRead
  | OrderedRead
  | {
      /**
       * Point reads: the newest versions if `at` is 0, otherwise the versions at snapshot timestamp
       * `at`.
       */
      readonly kind: 'get'
      readonly keyspace: KeyspaceId
      readonly keys: readonly Key[]
      readonly at: Timestamp
      /**
       * Follower read: any replica whose closed timestamp covers `at` may serve it. By default only
       * the leader may.
       */
      readonly anyReplica?: boolean
      /**
       * The rows need to be final only up to this timestamp, not up to `at`, and the reply has
       * `valid`.
       */
      readonly minValidUntil?: Timestamp | undefined
      /**
       * With `at` = 0: each value is replaced by its encoded size, as an integer. A row may have
       * been superseded since the read began.
       */
      readonly sizesOnly?: true
      /**
       * With `sizesOnly` and one key: the row has only an estimate of the bytes that this pop
       * would take, or of a list that it would have to load.
       */
      readonly pop?: { readonly back: boolean; readonly count: number }
      /** The rows have `createdAt`. Needs cluster version 17, and excludes the three above. */
      readonly withCreation?: true
    }
  | {
      /**
       * The keyspace's rows in [start, end) in this shard at snapshot timestamp `at`, in (token,
       * key) order.
       */
      readonly kind: 'scan'
      readonly keyspace: KeyspaceId
      /** Restricts the scan to one partition's token; undefined = all tokens of the shard. */
      readonly token: number | undefined
      readonly start: Key
      /** Exclusive; empty = unbounded. */
      readonly end: Key
      /** Resume after this row; undefined = start at the beginning. */
      readonly after: Position | undefined
      /**
       * The caller does not need rows at or above this token. This is only a hint and is not sent
       * to other nodes.
       */
      readonly until?: number
      /** 0 = the leader uses its current time. */
      readonly at: Timestamp
      readonly limit: number
      readonly maxBytes: number
      readonly keysOnly: boolean
      /** Descending order; `after` is then an upper bound. */
      readonly reverse?: boolean
      /** See `get`. */
      readonly anyReplica?: boolean
    }
  | {
      /**
       * Validates a strict read-only transaction: checks that everything it read is still the
       * newest. It is sent after the transaction's last read has completed.
       */
      readonly kind: 'confirm'
      readonly reads: readonly ReadCheck[]
      readonly ranges: readonly RangeCheck[]
      /**
       * The maximum of all timestamps read and of all clock readings used to evaluate an expiry.
       */
      readonly at: Timestamp
    }
  | {
      /**
       * Checks that none of these operations is prepared or has taken effect in this shard. It is
       * rejected with `PERMISSION_DENIED` otherwise.
       */
      readonly kind: 'unused-ids'
      readonly ids: readonly OperationId[]
      /** Always 0. */
      readonly at: Timestamp
    }
  | {
      /**
       * A long poll for the changes since the resolved timestamp `at` (0 = from now on). The leader
       * responds when there are changes or after a timeout. It tracks what it has sent to each
       * watcher, so the next request, which acknowledges the last response, receives only newer
       * changes. A leader that does not know the watcher restarts after `at`.
       */
      readonly kind: 'changes'
      readonly keyspace: KeyspaceId
      /** The watched tokens. Those outside the shard's range are ignored. */
      readonly range: TokenRange
      readonly start: Key
      /** Exclusive; empty = unbounded. */
      readonly end: Key
      readonly at: Timestamp
      /** A unique watcher id, chosen by the gateway. */
      readonly watcher: string
      /** Sequence number of the last response received; 0 = none. */
      readonly received: number
      readonly maxBytes: number
      /** How often an idle shard advances its resolved timestamp. */
      readonly progressMs?: number | undefined
    }
  | {
      /**
       * A key's most recent conflicts from the shard's conflict log or, if `at` is above 0, the
       * conflict logged at that timestamp.
       */
      readonly kind: 'conflicts'
      readonly keyspace: KeyspaceId
      readonly key: Key
      readonly at: Timestamp
      readonly limit: number
    }

/** Whether a follower may serve the read. */
export function allowsFollowerRead(read: Read): boolean {
  if (read.kind === 'export') return true
  const mayBeStale = read.kind === 'get' || read.kind === 'scan' || read.kind === 'ordered'
  return mayBeStale && read.anyReplica === true
}

/** One row returned by a read. A tombstone or an expired version has a timestamp but no value. */
export interface ReadRow {
  readonly key: Key
  /** 0 = the key never had a version (or it was collected). */
  readonly timestamp: Timestamp
  readonly value: Value | undefined
  readonly expiry: Timestamp
  readonly author: string
  /** The opaque causal context to send with a later write; empty if the key has no version. */
  readonly context: Uint8Array
  /** See `Version.editedSince`. Scans omit it. */
  readonly editedSince?: number
  /** See `Version.prunedDot`. Scans omit it. */
  readonly prunedDot?: Dot
  /** See `Version.recreatedAt`. Only for a read `withCreation`. */
  readonly createdAt?: number
  /** With `minValidUntil`: transactions are queuing to update the key. It is not forwarded. */
  readonly isContended?: true
}

/** The timestamps at which rows are valid, including both ends. */
export interface ValidInterval {
  readonly from: Timestamp
  readonly until: Timestamp
}

export type ReadReply =
  | {
      readonly kind: 'reserved'
      /** False = the request is still waiting, or the reservation has ended. */
      readonly isHeld: boolean
      /** One per key with `withRow`; none if they are too large. */
      readonly rows: readonly ReadRow[]
      readonly readAt: Timestamp
      /** Only for commit turns: another transaction was ahead. */
      readonly hasWaited?: true
    }
  | {
      readonly kind: 'export'
      readonly block: Uint8Array
      /** After the last page of a shard, this is the start of the next shard. */
      readonly next: ExportPosition
      readonly readAt: Timestamp
    }
  | {
      readonly kind: 'rows'
      readonly rows: readonly ReadRow[]
      readonly readAt: Timestamp
      readonly valid?: ValidInterval | undefined
    }
  | {
      readonly kind: 'page'
      readonly rows: readonly ReadRow[]
      readonly readAt: Timestamp
      /**
       * The last position examined, after which the scan resumes; undefined = the end of the shard
       * was reached.
       */
      readonly next: Position | undefined
    }
  | {
      readonly kind: 'ordered'
      readonly rows: readonly ReadRow[]
      readonly readAt: Timestamp
      /** False = the node has not built the index yet, and nothing was read. */
      readonly isIndexed: boolean
      /** The requested tokens that were read, in ascending order. */
      readonly covered: readonly TokenRange[]
      /**
       * The last key that the rows cover, or for a query the last position; undefined = they cover
       * all that was requested.
       */
      readonly completeTo: Key | undefined
      /** For a query: the position of each row. */
      readonly positions?: readonly Key[] | undefined
      /** For `isCount`: the number of further rows between the two that it has. */
      readonly omitted?: number | undefined
      /** For a query that is not `isIndexed`: the fraction of the index that is built. */
      readonly progress?: number | undefined
    }
  /** `changed` is a key that has changed since it was read, or undefined if none has. */
  | { readonly kind: 'confirmed'; readonly changed: Key | undefined; readonly readAt: Timestamp }
  | {
      readonly kind: 'conflicts'
      /** Newest first. */
      readonly records: readonly ConflictRecord[]
      /** Timestamp of the oldest conflict that the shard still retains; 0 = none. */
      readonly since: Timestamp
      readonly readAt: Timestamp
    }
  | {
      readonly kind: 'changes'
      /** New versions. The versions of each key are in timestamp order. */
      readonly rows: readonly ReadRow[]
      /** The resolved timestamp: with this response, all changes at or below it have been sent. */
      readonly readAt: Timestamp
      /** Sequence number of this response. */
      readonly sent: number
      /** The first token that this response does not cover. */
      readonly end: number
    }

/** The result of applying a command. */
export type CommandReply =
  | {
      readonly kind: 'written'
      readonly result: WriteResult
      /** The context of the new version, if the writer knows its value. */
      readonly context?: Uint8Array
    }
  | {
      readonly kind: 'transacted'
      /** Which branch ran. */
      readonly succeeded: boolean
      /** One per operation of the branch, in order. */
      readonly results: readonly (WriteResult | ReadRow)[]
      readonly timestamp: Timestamp
    }
  /**
   * The command is a duplicate, and this is its recorded outcome. `at` is the commit timestamp, at
   * which the gateway re-reads the values of increments, list edits and merges. Values that have
   * since been garbage-collected are missing from the response.
   */
  | (RequestFacts & {
      readonly kind: 'recorded'
      readonly succeeded: boolean
      readonly outcomes: readonly WriteResult['outcome'][]
      readonly at: Timestamp
      readonly id: OperationId
    })
  /**
   * `recorded` is true if a retry with the same id gets the same rejection: either an abort record
   * exists, or the code is `ALREADY_ANSWERED` or `OUTCOME_EXPIRED`.
   */
  | { readonly kind: 'rejected'; readonly rejection: Rejection; readonly recorded: boolean }
  /** `deleted` is the number of keys that had a value. */
  | { readonly kind: 'range-deleted'; readonly deleted: number; readonly timestamp: Timestamp }
  | { readonly kind: 'participant'; readonly response: ParticipantResponse }
  /**
   * A prepared transaction holds a conflicting lock. The command had no effect and recorded
   * nothing; the leader queues it again.
   */
  | {
      readonly kind: 'locked'
      readonly holder: OperationId
      readonly age: Timestamp
      readonly keyspace: KeyspaceId
      readonly key: Key
    }
  /**
   * The entry had already parsed its share of JSON. The command had no effect and recorded nothing;
   * the leader proposes it again.
   */
  | { readonly kind: 'deferred' }
  | { readonly kind: 'stale-epoch' }
  /** Success of a command without a result, such as `commit`, `forget` or `collect`. */
  | { readonly kind: 'done' }
