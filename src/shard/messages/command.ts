/**
 * The contents of a key-value shard's Raft log: batches of commands. Commands are evaluated at
 * apply, on every replica, so evaluation may depend only on the entry and the shard's replicated
 * state. The leader therefore puts every other input into the batch header: write timestamp,
 * read-timestamp bound, range epoch, limits, keyspace rules and evaluation version.
 */
import type { Key, KeyspaceId, OperationId, ShardId, Timestamp, Token } from '../../base/ids.ts'
import type { PartitionRule } from '../../model/token.ts'
import type { LockRange } from '../../txn/locks.ts'
import type { LastStep } from '../../txn/last-step.ts'
import type { AbortCode } from '../../txn/abort-codes.ts'
import type { CoordinatorId, Participant, Plan, RangeCheck, ReadCheck } from '../../txn/types.ts'
import type { Epoch, TokenRange } from '../descriptor.ts'
import type { KeyspaceRange } from '../state/dropped-keyspaces.ts'
import type { Pop } from '../../versions/list-access.ts'
import type { EncodedEdit } from '../../versions/encoded-edit.ts'
import type { EditTimes } from '../../versions/json/field-order.ts'
import type { PathRule } from '../../versions/json/rules.ts'
import type { OfflineWrite } from '../../versions/offline-write.ts'
import type { Value } from '../../versions/value.ts'
import type { Policy } from '../../versions/version.ts'

/** A write to one key. */
export type WriteOperation =
  | {
      readonly op: 'put'
      readonly keyspace: KeyspaceId
      readonly key: Key
      readonly value: Value
      /** Absolute expiry, 0 = never. */
      readonly expiry: Timestamp
      /** Replaces `expiry`: microseconds from the write's timestamp. */
      readonly ttlMicros?: number
      /** `expiry` applies only if the key has no value. */
      readonly keepExpiry?: true
      /** The opaque causal context that the client sent; empty = none. */
      readonly context: Uint8Array
      /** Empty, unless an older node has accepted the write (migrations/own-dots.ts). */
      readonly ownDots: readonly number[]
      /** The conflict policy for this write; undefined = the keyspace's policy. */
      readonly policy: Policy | undefined
      readonly ifAbsent: boolean
      /** How the fields of a document merge; never empty. Needs evaluation version 5. */
      readonly mergeRules?: readonly PathRule[]
      /** How many of the last `mergeRules` the gateway took from a collection. Not logged. */
      readonly storedRuleCount?: number
      /** Only for an offline edit of a document. Needs evaluation version 6. */
      readonly editTimes?: EditTimes
      /** Only with own dots. This and the next field need evaluation version 9. */
      readonly deletedAt?: number
      /** See `PutRequest.examined_at`. */
      readonly examinedAt?: number
      /** Excludes own dots and `ttlMicros`. Needs evaluation version 11. */
      readonly offline?: OfflineWrite
    }
  | {
      readonly op: 'delete'
      readonly keyspace: KeyspaceId
      readonly key: Key
      readonly context: Uint8Array
      readonly ownDots: readonly number[]
      readonly policy: Policy | undefined
      readonly offline?: OfflineWrite
    }
  | (EncodedEdit & {
      readonly keyspace: KeyspaceId
      readonly key: Key
      /** The result omits the new value. Not for increments; needs evaluation version 3. */
      readonly omitValue?: true
      /** The TTL of a value that an increment creates. Needs evaluation version 5. */
      readonly ttlMicros?: number
    })
  | PopOperation

/** Removes elements from one end of a list, and returns them. Needs evaluation version 3. */
export interface PopOperation extends Pop {
  readonly op: 'pop'
  readonly keyspace: KeyspaceId
  readonly key: Key
}

/** `<=` and `>=` need evaluation version 13. */
export type Relation = '=' | '!=' | '<' | '>' | '<=' | '>='

/** A condition of a one-shot transaction on the newest version of a key. */
export type Compare =
  | { readonly kind: 'exists' | 'absent'; readonly keyspace: KeyspaceId; readonly key: Key }
  | {
      readonly kind: 'value'
      readonly keyspace: KeyspaceId
      readonly key: Key
      /** An order needs two values of one type. Lists and mixed types are only equal or unequal. */
      readonly relation: Relation
      readonly value: Value
    }
  | {
      readonly kind: 'timestamp'
      readonly keyspace: KeyspaceId
      readonly key: Key
      readonly relation: Relation
      readonly timestamp: Timestamp
    }

export type TransactOperation =
  | WriteOperation
  | { readonly op: 'get'; readonly keyspace: KeyspaceId; readonly key: Key }

export type OperationOf<Op extends TransactOperation['op']> = TransactOperation & {
  readonly op: Op
}

interface Identified {
  readonly id: OperationId
  /**
   * The client's low-water mark: it has received the outcome of every sequence number below this
   * one.
   */
  readonly lowWater: number
  /**
   * Name of the writing client, or empty. It is stored with versions and conflicts, and is the
   * actor of an offline write.
   */
  readonly author: string
  /** See `RequestFacts`. Stored entries may lack it. */
  readonly requestHash?: number | undefined
}

export type Command =
  /** A single-key write. */
  | (Identified & { readonly kind: 'write'; readonly write: WriteOperation })
  /**
   * A single-shard transaction. `reads` and `ranges` are validated, then `compares` select the
   * branch. Each read in the branch sees the transaction's earlier writes.
   */
  | (Identified & {
      readonly kind: 'transact'
      readonly reads: readonly ReadCheck[]
      readonly ranges: readonly RangeCheck[]
      readonly compares: readonly Compare[]
      readonly then: readonly TransactOperation[]
      readonly otherwise: readonly TransactOperation[]
      /**
       * Set if the command has only one of the branches: the result of `compares` that selects it.
       * The other result is rejected with `RETRY`. Needs evaluation version 13.
       */
      readonly expected?: boolean
    })
  | (Identified & {
      readonly kind: 'prepare'
      readonly age: Timestamp
      readonly coordinator?: CoordinatorId | undefined
      /**
       * Which branch of a one-shot transaction this is; true for other transactions. It is stored
       * for replies to duplicates.
       */
      readonly succeeded: boolean
      readonly plan: Plan
      /** See `RequestFacts`. */
      readonly wroteNothing?: true
      readonly participants: readonly Participant[]
      readonly reads: readonly ReadCheck[]
      readonly ranges: readonly RangeCheck[]
      readonly writes: readonly WriteOperation[]
      /**
       * Set if all other participants have voted. `compares` are none or all of the transaction's
       * conditions, whose result must be `succeeded`. Needs evaluation version 13.
       */
      readonly last?: LastStep & { readonly compares: readonly Compare[] }
    })
  /** Deletes all live keys in a range of one partition. */
  | (Identified &
      LockRange & {
        readonly kind: 'delete-range'
        /** The partition key. The token is not enough, because two partitions may share one. */
        readonly partition: Key
      })
  | { readonly kind: 'commit'; readonly id: OperationId; readonly at: Timestamp }
  | {
      /** Removes the prepare record, if any, and writes an abort record. */
      readonly kind: 'abort'
      readonly id: OperationId
      readonly participants: readonly Participant[]
      readonly abortRecord: {
        readonly code: AbortCode
        readonly message: string
      }
    }
  | {
      /**
       * Reports this shard's record of the id. If there is none, it writes an abort record to fence
       * a delayed prepare.
       */
      readonly kind: 'resolve'
      readonly id: OperationId
      /** The caller's participant list; empty if a client resolves the id by its keys. */
      readonly participants: readonly Participant[]
      /** Tokens that this shard must own at apply; otherwise the command has no effect. */
      readonly tokens: readonly Token[]
    }
  /** Reports that every participant has applied these commits. */
  | { readonly kind: 'forget'; readonly ids: readonly OperationId[] }
  /**
   * A no-op whose batch raises the read-timestamp bound, so that an idle shard can serve reads at a
   * timestamp.
   */
  | { readonly kind: 'raise-read-bound' }
  /**
   * Advances the GC point of `keyspace`: versions superseded at or below `point` become invisible
   * to all readers.
   */
  | { readonly kind: 'collect'; readonly keyspace: KeyspaceId; readonly point: Timestamp }
  /**
   * Removes all data of dropped keyspaces. The command has no effect while a transaction is
   * prepared in one of them, and the leader proposes it again.
   */
  | ({ readonly kind: 'drop-keyspaces' } & KeyspaceRange)
  /**
   * Moves the tokens from `token` upward to the new shard `child`. It has no effect if the shard's
   * epoch is no longer `epoch`, a membership change is in progress, or a transaction is prepared.
   */
  | {
      readonly kind: 'split'
      readonly child: ShardId
      readonly token: number
      readonly epoch: Epoch
      /**
       * The estimated share of each keyspace that moves to the child. Unlisted keyspaces are split
       * in half.
       */
      readonly shares: readonly KeyspaceShare[]
    }
  /** Finalizes the membership of configuration epoch `config`. */
  | { readonly kind: 'settle'; readonly config: number }
  /** Writes rows of a backup, all live at `asOf`, into a hidden keyspace. */
  | {
      readonly kind: 'import'
      readonly keyspace: KeyspaceId
      readonly asOf: Timestamp
      readonly block: Uint8Array
    }
  /** Closes a hidden keyspace to imports or, with `counted`, sets its usage. */
  | {
      readonly kind: 'finish-import'
      readonly keyspace: KeyspaceId
      readonly asOf: Timestamp
      /** The command has no effect unless this is the shard's range. */
      readonly range: TokenRange
      /** An encoded `KeyspaceUsage`. */
      readonly counted: Uint8Array | undefined
    }
  /** Records that these keyspaces have lost a name by this version of the cluster map. */
  | {
      readonly kind: 'fence-names'
      readonly mapVersion: number
      readonly keyspaces: readonly KeyspaceId[]
    }
  /** Raises the low-water marks of clients that have stopped writing to this shard. */
  | { readonly kind: 'acknowledge'; readonly marks: readonly LowWaterMark[] }
  /** Exempts an id from its client's low-water mark. */
  | { readonly kind: 'keep'; readonly id: OperationId }
  /** Drops the records of these keys that have ended from the conflict log. */
  | {
      readonly kind: 'collect-conflicts'
      readonly keyspace: KeyspaceId
      readonly keys: readonly Key[]
    }

/** The client has received the outcome of every sequence number below `lowWater`. */
export interface LowWaterMark {
  readonly client: string
  readonly lowWater: number
}

/**
 * The share of a keyspace's rows that a split moves to the child, in millionths. If a split has two
 * for a keyspace, the first is that of its history. Older evaluation versions use only the last.
 */
export interface KeyspaceShare {
  readonly keyspace: KeyspaceId
  readonly millionths: number
}

export type CommandKind = Command['kind']
export type CommandOf<Kind extends CommandKind> = Extract<Command, { readonly kind: Kind }>

/** Whether the command is a prepare that takes locks, which a last step does not. */
export function takesLocks(
  command: Command,
): command is CommandOf<'prepare'> & { readonly last?: never } {
  return command.kind === 'prepare' && command.last === undefined
}

export function isLastStep(command: Command): boolean {
  return command.kind === 'prepare' && command.last !== undefined
}

/** Client commands, whose outcomes are recorded for deduplication. */
export type RecordedCommand = Extract<Command, Identified>

/** A keyspace's rules at the time the leader built the batch. */
export interface KeyspaceRules {
  readonly id: KeyspaceId
  readonly partition: PartitionRule
  readonly policy: Policy
  readonly retentionMicros: number
  /** Set while the keyspace has reached its quota and must not grow. */
  readonly full: FullKeyspace | undefined
  /**
   * For a keyspace that a restore loads: the oldest timestamp at which it is complete, or Infinity
   * while it is hidden. Log entries do not contain it, so apply must not read it.
   */
  readonly readableFrom?: number
}

/** The details that the rejection of a write to a full keyspace reports. */
interface FullKeyspace {
  readonly name: string
  /** The usage, in bytes, when placement last found the keyspace full. */
  readonly usedBytes: number
  readonly quotaBytes: number
}

/**
 * The limits in effect for a batch. A command that exceeds one is rejected at apply with a typed
 * error.
 */
export interface Limits {
  readonly keyBytes: number
  readonly valueBytes: number
  readonly clockActors: number
  readonly transactionOperations: number
  readonly transactionBytes: number
  readonly transactionParticipants: number
  readonly clockMaxAheadMicros: number
}

/**
 * One Raft entry of a key-value shard. Command `i` is applied at `writeTimestamp + i`. `readBound`
 * is the read-timestamp bound: reads may be served up to it, and later leaders assign write
 * timestamps above it.
 */
export interface Batch {
  readonly writeTimestamp: Timestamp
  readonly readBound: Timestamp
  /** Range epoch of the descriptor under which the leader accepted the commands. */
  readonly rangeEpoch: number
  readonly evaluationVersion: number
  readonly limits: Limits
  /** The stored bytes that a transaction may rewrite, by the leader's `memory`. */
  readonly rewriteBytes?: number
  /**
   * The rules of every keyspace that the commands use. A command whose keyspace is missing is
   * rejected with `KEYSPACE_UNKNOWN`.
   */
  readonly keyspaces: readonly KeyspaceRules[]
  readonly commands: readonly Command[]
}

/**
 * The newest version of the rules by which commands are evaluated (versions/evaluation-rules.ts).
 * An entry with a newer version stops the node with upgrade instructions.
 */
export const EVALUATION_VERSION = 13
