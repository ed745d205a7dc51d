/**
 * The data types of the commit protocol: read sets, participants, prepare records and responses.
 * They appear in log entries, stored rows and messages between nodes.
 */
import type { ErrorCode } from '../base/errors.ts'
import type {
  Key,
  KeyRef,
  KeyspaceId,
  NodeId,
  OperationId,
  ShardId,
  Timestamp,
  Token,
} from '../base/ids.ts'
import type {
  ConflictExplanation,
  ConflictSide,
  Policy,
  Version,
  WriteOutcome,
} from '../versions/version.ts'
import type { Value } from '../versions/value.ts'

/**
 * A shard and a token in its range. After a split, the token identifies the half that participates.
 */
export interface Participant {
  readonly shard: ShardId
  readonly token: Token
}

/**
 * A point read in a transaction's read set. It is valid while the version `timestamp` is still the
 * key's newest.
 */
export interface ReadCheck extends KeyRef {
  /** 0 = the key had no version at all. A tombstone counts as a version. */
  readonly timestamp: Timestamp
  /**
   * Snapshot timestamp of the read. Once the shard's GC point has passed it, the check can no
   * longer prove that the key had no version.
   */
  readonly readAt: Timestamp
}

/**
 * A range read in a transaction's read set: a scan of [start, end) in one partition returned
 * exactly `rows`. Tombstones are not rows.
 */
export interface RangeCheck {
  readonly keyspace: KeyspaceId
  /** Token of the partition. */
  readonly token: Token
  readonly start: Key
  /** Exclusive; empty string = no upper bound inside the partition. */
  readonly end: Key
  /**
   * Partitions can share a token, so the first row tells which was scanned. An empty scan has
   * one row for that alone, with timestamp 0.
   */
  readonly rows: readonly { readonly key: Key; readonly timestamp: Timestamp }[]
  readonly readAt: Timestamp
}

/** The result of one write of a command. */
export interface WriteResult {
  readonly outcome: WriteOutcome
  readonly timestamp: Timestamp
  /** The new value after an increment, list edit or merge; undefined for a plain write. */
  readonly value: Value | undefined
  /** A put has kept the stored expiry, which it had not seen, instead of its own. */
  readonly keptExpiry?: true
}

/**
 * Why a command had no effect. The outcome table stores the code and the message in an abort
 * record.
 */
export interface Rejection {
  readonly code: ErrorCode
  readonly message: string
  /**
   * For `CONFLICT`, one item per key whose conflict could not be resolved. These are not stored in
   * the abort record, so the reply to a retry lacks them.
   */
  readonly conflicts: readonly RejectedWrite[]
}

/** A write whose conflict could not be resolved, as the client receives it. */
export interface RejectedWrite extends KeyRef {
  /** Truncated by versions/truncate-explanation.ts. */
  readonly conflict: ConflictExplanation
  /**
   * Context of the stored version, for the client's next write; empty if the key has no version.
   */
  readonly newest: Uint8Array
}

/**
 * A conflict that a write encountered, resolved or not, for the conflict log. Its values are not
 * truncated.
 */
export interface DetectedConflict extends KeyRef {
  /** The policy that was applied. */
  readonly policy: Policy
  /** How the conflict was resolved; undefined = the write was rejected. */
  readonly outcome: WriteOutcome | undefined
  readonly explanation: ConflictExplanation
  /** The version that a merge produced. */
  readonly merged: ConflictSide | undefined
}

/**
 * A digest of what a gateway had read when it chose a branch and prepared it; 0 = it had read
 * nothing. Two gateways that read at different times may prepare the same request. Votes for
 * different plans must not be combined, because that could commit parts of two different branches.
 * The expiry of the operation id is added to it.
 */
export type Plan = number

/** The plan of a transaction that the client planned itself, or that reads nothing. */
export const NO_PLAN: Plan = 0

/** What the records of an operation say about its request. Stored records may lack it. */
export interface RequestFacts {
  /** Identifies the request, so that another one with the same id is not taken for a retry. */
  readonly requestHash?: number | undefined
  /** The transaction has conditions, and they selected a branch without writes. */
  readonly wroteNothing?: true
}

const NO_FACTS: RequestFacts = {}

/** Only the facts of a command, record or response, to be spread into the next one. */
export function factsOf({ requestHash, wroteNothing }: RequestFacts): RequestFacts {
  if (requestHash === undefined) return NO_FACTS
  return wroteNothing ? { requestHash, wroteNothing } : { requestHash }
}

/** Adds the facts to a new object. Spreading them into its literal would cost far more. */
export function withFacts<Target extends object>(
  target: Target,
  { requestHash, wroteNothing }: RequestFacts,
): Target & RequestFacts {
  if (requestHash === undefined) return target
  const facts: { requestHash?: number; wroteNothing?: true } = target
  facts.requestHash = requestHash
  if (wroteNothing) facts.wroteNothing = true
  return target
}

/** The process that coordinates a transaction. A restart of its node ends it. */
export interface CoordinatorId {
  readonly node: NodeId
  readonly bootCounter: number
}

/** Adds the coordinator, if there is one, to a new command or record. */
export function withCoordinator<Target extends object>(
  target: Target,
  coordinator: CoordinatorId | undefined,
): Target {
  if (coordinator !== undefined)
    (target as { coordinator?: CoordinatorId }).coordinator = coordinator
  return target
}

/** A participant's yes vote, which stays durable until the outcome is known. */
export interface PrepareRecord extends RequestFacts {
  readonly id: OperationId
  /** Start of the transaction's first attempt. The older (smaller) age wins in wait-die. */
  readonly age: Timestamp
  /** It only decides when recovery starts. Absent before cluster version 15. */
  readonly coordinator?: CoordinatorId | undefined
  readonly participants: readonly Participant[]
  /** Which branch of a one-shot transaction this is; true for other transactions. */
  readonly succeeded: boolean
  /** See `Plan`. */
  readonly plan: Plan
  /**
   * The timestamp at which this participant prepared. The commit timestamp is the maximum over all
   * participants.
   */
  readonly prepareTimestamp: Timestamp
  /**
   * Earliest expiry of the live versions that were read or that writes were derived from; 0 = none.
   * The transaction aborts unless its commit timestamp is below this.
   */
  readonly leastExpiry: Timestamp
  readonly reads: readonly ReadCheck[]
  readonly ranges: readonly RangeCheck[]
  /**
   * The write intents, one per key, with conflicts already resolved. The commit moves their
   * timestamps and the store's dots to the commit timestamp.
   */
  readonly intents: readonly Intent[]
  /**
   * The results to return with the vote: one per write of the `Prepare`, in order. Several writes
   * may share one intent.
   */
  readonly results: readonly WriteResult[]
  /**
   * The conflicts that were resolved. They are added to the conflict log when the transaction
   * commits.
   */
  readonly conflicts: readonly DetectedConflict[]
  /**
   * The record was inherited from a shard that lost its quorum and may have committed it. It is not
   * stored, but derived from the prepare timestamp.
   */
  readonly inherited?: true
}

export interface Intent extends KeyRef {
  readonly token: Token
  readonly version: Version
  /**
   * True if the dot is the store's and moves to the commit timestamp; false if the writer supplied
   * it.
   */
  readonly storeDot: boolean
  /** The expiry comes from a TTL of this transaction, and moves with the commit timestamp. */
  readonly relativeExpiry?: true
}

/** A participant's response to `Prepare`, `Abort` or `resolve`, produced at apply. */
export type ParticipantResponse =
  | (RequestFacts & {
      readonly kind: 'prepared'
      readonly prepareTimestamp: Timestamp
      readonly leastExpiry: Timestamp
      readonly participants: readonly Participant[]
      /** Which branch of a one-shot transaction this is; true for other transactions. */
      readonly succeeded: boolean
      readonly plan: Plan
      /**
       * One per write of the `Prepare`, in order. They carry the prepare timestamp, which the
       * commit timestamp replaces.
       */
      readonly results: readonly WriteResult[]
      /** See `PrepareRecord`. */
      readonly inherited?: true
      /**
       * The vote of a last step (last-step.ts). The shard has recorded the outcome with it, and
       * needs no `Commit` or `Abort`.
       */
      readonly isFinished?: true
      /** With a commit in a last step: the most recent write of its keys before this one. */
      readonly previousWrite?: KeyRef & { readonly at: Timestamp }
    })
  /** `participants` is empty if the id belonged to a single-shard write or transaction. */
  | (RequestFacts & {
      readonly kind: 'committed'
      readonly at: Timestamp
      /** Which branch of a one-shot transaction this is; true for other transactions. */
      readonly succeeded: boolean
      readonly participants: readonly Participant[]
      /** One per write of the shard's part, in order. */
      readonly outcomes: readonly WriteOutcome[]
    })
  /**
   * An abort record is in the log, so the rejection is final. In response to `Abort`, the shard
   * found a prepare record or an abort record, or wrote an abort record. `rejection` gives the
   * reason if this shard itself rejected the transaction.
   */
  | {
      readonly kind: 'rejected'
      readonly rejection: Rejection
      /** When this very prepare met its final rejection. Absent before cluster version 17. */
      readonly at?: Timestamp
    }
  /** The id is prepared under a different participant list. Recover by that list. */
  | { readonly kind: 'other-list'; readonly participants: readonly Participant[] }
  /**
   * There is no record, and the id has expired or is below the client's low-water mark. Nothing was
   * written.
   */
  | { readonly kind: 'gone' }
  /**
   * No vote, because the id's outcome is no longer retained (`ALREADY_ANSWERED`,
   * `OUTCOME_EXPIRED`).
   */
  | { readonly kind: 'no-vote'; readonly code: 'ALREADY_ANSWERED' | 'OUTCOME_EXPIRED' }
  /** A lock blocks the command. It had no effect, and nothing was recorded. */
  | { readonly kind: 'locked'; readonly holder: OperationId }
  /** The shard no longer owns the range. The command had no effect, and nothing was recorded. */
  | { readonly kind: 'stale-epoch' }

/** A yes vote. */
export type Vote = Extract<ParticipantResponse, { kind: 'prepared' }>

/** A no vote. */
export type NoVote = Extract<ParticipantResponse, { kind: 'rejected' }>
