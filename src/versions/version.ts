/**
 * The data types of versioning: a key's versions with their dotted version vectors, the causal
 * context that a read returns, and the parts of a conflict explanation.
 */
import type { Timestamp } from '../base/ids.ts'
import type { JsonValue, Value } from './value.ts'

/**
 * One event (a write) of `actor`, identified by `counter`. Counters are hybrid timestamps and never
 * restart.
 */
export interface Dot {
  readonly actor: string
  readonly counter: number
}

/**
 * A version vector, mapping each actor to the greatest counter seen. It is stored as two parallel
 * arrays sorted by actor, because most clocks have one entry. `dropped` is the greatest counter
 * that pruning has removed, or 0.
 */
export interface VectorClock {
  readonly actors: readonly string[]
  readonly counters: readonly number[]
  readonly dropped: number
}

/** A part of the record of a key's pruned clock entries. */
export interface PrunedPage {
  /** When an entry was last pruned. */
  readonly timestamp: Timestamp
  /** The clock's `dropped` before the oldest entry of this page was pruned. */
  readonly droppedBefore: number
  /** The version that has the page before this one; 0 = there is none. */
  readonly previous: Timestamp
  /** Newest first, each with the `dropped` of the first clock that lacked it. */
  readonly dots: readonly (Dot & { readonly dropped: number })[]
}

/**
 * One version of a key. All code that creates one must set the fields in this order, so that all
 * versions share one V8 hidden class.
 */
export interface Version {
  /** Identifies the version: no two versions of a key share one. */
  readonly timestamp: Timestamp
  readonly clock: VectorClock
  /** The event that created this version. */
  readonly dot: Dot
  /**
   * Name of the client that wrote it, for display; empty if it gave none. It is not part of the
   * clock.
   */
  readonly author: string
  /**
   * Absolute expiry in hybrid time; 0 = never. From then on the version is a tombstone with the
   * same timestamp. A tombstone has one only if it stands for an expired value (`keptVersion`).
   */
  readonly expiry: Timestamp
  /** `undefined` = tombstone. */
  readonly value: Value | undefined
  /**
   * Only on a document that an offline session edited several times: when the first edit was made.
   * The writer's entry in the clock is the time of the last. Needs evaluation version 6.
   */
  readonly editedSince?: number
  /**
   * When the key got its value, at first or after a deletion or expiry, like etcd's
   * `create_revision`. Before evaluation version 11, only a recent re-creation was kept.
   * This, `pruned` and `prunedDot` need evaluation version 8.
   */
  readonly recreatedAt?: number
  /**
   * Only on a tombstone that removed nothing: the newest version that had or removed a value, or 0
   * if the key had no version. Needs evaluation version 9.
   */
  readonly emptySince?: number
  /** The newest of the entries that were pruned from the key's clock (pruned-dots.ts). */
  readonly pruned?: PrunedPage
  /** The offline edit that created this version, if the clock was too full to keep it. */
  readonly prunedDot?: Dot
  /**
   * Only on a head whose predecessor is stored as a delta: the cost of the chain of deltas
   * that ends here (shard/rows/delta-rows.ts). It is not part of the version's encoding.
   */
  readonly chainBytes?: number
}

/**
 * A causal context. A read returns it and a later write sends it back, as opaque bytes. It is valid
 * for one key only.
 */
export interface Context {
  readonly incarnation: string
  readonly timestamp: Timestamp
  readonly clock: VectorClock
  /**
   * The reader found no value: the version was a tombstone or had expired, or there was none. Needs
   * evaluation version 5.
   */
  readonly isAbsent?: true
  /**
   * A write returned the context, and stored something other than what it had sent. Every write
   * with such a context is rejected.
   */
  readonly isUnseen?: true
  /**
   * The version has an expiry that the holder of the context has neither set nor been shown, so a
   * put without one does not mean to remove it. Ignored before evaluation version 12.
   */
  readonly hidesExpiry?: true
}

/**
 * How to resolve a write that conflicts with the stored version.
 *
 * - `auto`: three-way merge where the value type allows it; otherwise the write fails with
 *   `CONFLICT`. Ints add up both changes, lists keep both sides' insertions and deletions, and
 *   documents merge by field.
 * - `text`: like `auto`, but strings that both sides changed are merged line by line.
 * - `lww`: last write wins. An offline edit counts from when it was made, not when it arrived.
 * - `abort`: every conflicting write fails with `CONFLICT`.
 */
export type Policy = 'auto' | 'lww' | 'abort' | 'text'

export const POLICIES: readonly Policy[] = ['auto', 'lww', 'abort', 'text']

/**
 * The result of a successful write.
 *
 * - `APPLIED`: there was no conflict, and the value was stored as sent.
 * - `MERGED`: the write conflicted and was merged with the stored value.
 * - `WON`: the write conflicted and replaced the stored value under the `lww` policy.
 * - `LOST`: the write conflicted, and the stored value was kept under the `lww` policy.
 */
export type WriteOutcome = 'APPLIED' | 'MERGED' | 'WON' | 'LOST'

/** An outcome is stored as its index in this list, so only append to it. */
export const OUTCOMES: readonly WriteOutcome[] = ['APPLIED', 'MERGED', 'WON', 'LOST']

/**
 * How a conflicting write relates to the stored version.
 *
 * - `STALE`: the key was modified after the write's context was read.
 * - `CONCURRENT`: the write is an offline edit, and neither it nor the stored version has seen the
 *   other.
 * - `EXISTS`: the write has `ifAbsent`, but the key has a value.
 * - `UNKNOWN`: the write's context cannot be matched to the key's history.
 */
export type ConflictRelation = 'STALE' | 'CONCURRENT' | 'EXISTS' | 'UNKNOWN'

/**
 * Why a conflict could not be resolved.
 *
 * - `EXISTS`: the key has a value, but the write has `ifAbsent`.
 * - `INCOMPATIBLE`: both sides changed the value, or one deleted it, and the changes cannot be
 *   merged.
 * - `INCOMPATIBLE_TYPES`: one side changed the type of the value.
 * - `OVERLAPPING_EDITS`: both sides changed the same elements, lines or fields, or may have.
 * - `OVERFLOW`: the sum of both changes overflows a signed 64-bit integer.
 * - `BASE_GONE`: the value that the write was based on is no longer available or is ambiguous.
 * - `UNKNOWN_CONTEXT`: the context cannot be matched to the key's history.
 * - `POLICY_ABORT`: the policy is `abort`.
 * - `WORK_BOUND`: the merge exceeds the work limit, or its result exceeds the value size limit.
 * - `TEST_FAILED`: a `test` of an offline patch does not hold for the stored document.
 * - `RESOLVED`: the conflict was resolved. This appears only in the conflict log, whose outcome
 *   shows how.
 */
export type ConflictReason =
  | 'EXISTS'
  | 'INCOMPATIBLE'
  | 'INCOMPATIBLE_TYPES'
  | 'OVERLAPPING_EDITS'
  | 'OVERFLOW'
  | 'BASE_GONE'
  | 'UNKNOWN_CONTEXT'
  | 'POLICY_ABORT'
  | 'WORK_BOUND'
  | 'TEST_FAILED'
  | 'RESOLVED'

/** The specific cause of an `UNKNOWN_CONTEXT` conflict. */
export type UnknownCause =
  /** The context is corrupt or belongs to another key. */
  | 'MALFORMED'
  /** The context was read before a restore or a quorum recovery. */
  | 'OTHER_INCARNATION'
  /** The context contains events that this key never had. */
  | 'AHEAD'
  /** An offline edit of an SDK before 0.16.0 lacked an earlier edit of its actor. */
  | 'PREVIOUS_DOT_MISSING'
  /** Such an edit arrived after a later one of its actor. */
  | 'OWN_DOT_OLD'
  /** The clock has been pruned, so it is unknown whether the writer missed an event. */
  | 'PRUNED'
  /**
   * The key has no version, and its history up to the time of the context or edit was
   * garbage-collected.
   */
  | 'COLLECTED'
  /**
   * The context was returned by a write whose result its writer had not sent, such as a merge or a
   * patch. Continue from the result's `stored`, or read the key.
   */
  | 'UNSEEN_VALUE'

/**
 * Further details of a conflict: the cause of an `UNKNOWN_CONTEXT`, or the range of
 * `OVERLAPPING_EDITS`. They are data rather than text, so that the wording can change without
 * changing the replicated conflict log.
 */
export type ConflictDetail =
  | { readonly kind: 'unknown'; readonly cause: UnknownCause }
  /**
   * The list elements or text lines `[start, end)` of the base that both sides changed, counted
   * from 0.
   */
  | { readonly kind: 'overlap'; readonly start: number; readonly end: number }

/** A field of a document whose two changes cannot be merged. An undefined value is absent. */
export interface ConflictingField {
  /** A JSON Pointer. An array element has its index in the base, or else its lower index. */
  readonly path: string
  readonly base: JsonValue | undefined
  readonly theirs: JsonValue | undefined
  readonly mine: JsonValue | undefined
  /** True if the path or a value was truncated. */
  readonly truncated: boolean
}

/** The conflicting fields of a document. */
export interface FieldsDetail {
  readonly kind: 'fields'
  /** The first of them. */
  readonly fields: readonly ConflictingField[]
  /** How many there are. */
  readonly count: number
}

export type ExplanationDetail = ConflictDetail | FieldsDetail

/** One side of a conflict: the parts of a version that an explanation shows. */
export interface ConflictSide {
  /** When the version was written or, for a rejected write, when it was rejected. */
  readonly timestamp: Timestamp
  readonly clock: VectorClock
  /** `undefined` = deleted, or a base that is no longer known. */
  readonly value: Value | undefined
  readonly author: string
  /** True if the value or the clock was truncated to fit in a response. */
  readonly truncated?: boolean
  /** When the value expires or, if the side has none, has expired. Needs evaluation version 12. */
  readonly expiry?: number
}

/**
 * The full explanation of a conflict on one key. `theirs` is the stored version and `mine` is the
 * incoming write.
 */
export interface ConflictExplanation {
  readonly relation: ConflictRelation
  readonly reason: ConflictReason
  /**
   * The version that the writer had read; undefined if there was none or history no longer has it.
   */
  readonly base: ConflictSide | undefined
  readonly theirs: ConflictSide | undefined
  readonly mine: ConflictSide
  readonly detail?: ExplanationDetail
  /** Set if the value that the writer had read was deleted: when the key got a new one. */
  readonly recreatedAt?: number
  /**
   * The earliest expiry among the sides, or the time of a deletion that preceded the conflict. The
   * conflict's record lasts for one retention from then. Needs evaluation version 11.
   */
  readonly endsAt?: number
}

/** The fields of the previous version that a blind write needs. */
export type Predecessor = Pick<Version, 'timestamp' | 'clock'>
