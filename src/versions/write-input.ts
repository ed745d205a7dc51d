/** The input to the evaluation of a write (evaluate.ts). */
import type { Timestamp } from '../base/ids.ts'
import type { EvaluationRules } from './evaluation-rules.ts'
import type { EditTimes } from './json/field-order.ts'
import type { PathRule } from './json/rules.ts'
import type { AnyVersion } from './outline.ts'
import type { Value } from './value.ts'
import type { Context, Dot, Policy } from './version.ts'

/** A put or delete, as decoded from its command. */
export interface IncomingWrite {
  /** `undefined` = delete. */
  readonly value: Value | undefined
  /** Absolute expiry, 0 = never. */
  readonly expiry: Timestamp
  /** The expiry is the end of a TTL, which starts with this write. */
  readonly hasTtl?: boolean
  /** The write keeps the expiry of the head's value; `expiry` is the one that the writer read. */
  readonly keepExpiry?: boolean
  /** `none` = the command has no context; `invalid` = its bytes are not a context of this key. */
  readonly context: Context | 'none' | 'invalid'
  /** The name under which the writer's offline edits are in the clock; empty = it has none. */
  readonly actor: string
  readonly ifAbsent: boolean
  readonly author: string
  /** How the fields of a document merge. */
  readonly mergeRules?: readonly PathRule[] | undefined
  /** For an offline edit: its event. An online write is an event of the store. */
  readonly dot?: Dot
  /** For an offline edit of a document: when it was made. Default: at its dot. */
  readonly editTimes?: EditTimes | undefined
  /** For an offline put: its writer has deleted the value that it had read, so this one is new. */
  readonly recreates?: boolean
}

export interface WriteInput {
  /**
   * The head. The caller converts an expired head to a tombstone and a collected one to
   * `undefined`.
   */
  readonly current: AnyVersion | undefined
  readonly incoming: IncomingWrite
  readonly policy: Policy
  readonly evaluation: EvaluationRules
  /**
   * The entries that were pruned from the key's clock since the context was read, newest first.
   * Undefined = they are not known.
   */
  readonly prunedDots?: readonly Dot[] | undefined
  /** Timestamp of the new version. It must be above the head's. */
  readonly writeTimestamp: Timestamp
  /** The shard's incarnation. */
  readonly incarnation: string
  /** Maximum number of entries in a clock; at least 2. */
  readonly clockActors: number
  /** Maximum encoded size of a merged value, in bytes. */
  readonly valueByteLimit: number
  /** The keyspace's GC point on this shard, 0 = none. */
  readonly gcPoint: Timestamp
  /**
   * The version whose timestamp `need-base` requested. It is `gone` if it does not exist or was
   * superseded at or below the GC point, even if this replica still has its row, because all
   * replicas must agree.
   */
  readonly base: AnyVersion | 'gone' | 'unfetched'
  /** Whether the head is the next version after the base. Only older entries need it. */
  readonly headFollowsBase?: boolean
  /** The timestamp of the next version after the base. Default: there is none. */
  readonly baseSupersededAt?: number | undefined
}
