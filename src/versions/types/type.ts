/**
 * The interface of a value type. Each type is one object in its own file, and index.ts holds the
 * table of all types. All functions are pure. Except for the `describe` functions, their results
 * are part of evaluation, so changing one requires a new evaluation version.
 */
import type { ByteReader, ByteWriter } from '../../base/bytes.ts'
import type { Edit, EditResult, ListEdit } from '../edit.ts'
import type { EvaluationRules } from '../evaluation-rules.ts'
import type { FieldOrder } from '../json/field-order.ts'
import type { PathRule } from '../json/rules.ts'
import type { MergeResult } from '../merge-result.ts'
import type { Value } from '../value.ts'

export interface MergeRules {
  /** Whether strings are merged line by line. */
  readonly text: boolean
  /**
   * Whether `mine` has the higher dot. Its elements then come first where both sides insert at the
   * same position.
   */
  readonly mineIsHigher: boolean
  readonly evaluation: EvaluationRules
  /** Maximum encoded size of a result, in bytes. */
  readonly valueByteLimit: number
  /** Whether two creations of a key merge against an empty base, if their type has one. */
  readonly mergesCreations?: boolean
  /** Whether `mine` results only from increments, list edits and patches, and not from a put. */
  readonly relative?: boolean | undefined
  /** The write's rules for the fields of a document, or with an empty path for an integer. */
  readonly paths?: readonly PathRule[] | undefined
  /** Whether a scalar that both sides changed gets the value of `mine`. Only for `redo`. */
  readonly mineWinsFields?: boolean
  /** Which side edited a field later. Default: the side with the higher dot. */
  readonly fieldOrder?: FieldOrder | undefined
}

/** The operations of one value type. Every value passed to them has that type. */
export interface Type<V extends Value> {
  /**
   * The type's name in messages, with its article. It is stored in abort records and must not
   * change (see txn/stored-messages.ts).
   */
  readonly noun: string

  // ---- bytes and memory -------------------------------------------------------------------------

  /** The tag bytes that its encodings start with. No two types share one. */
  readonly tags: readonly number[]
  /** Appends the tag and the value, which must be well-formed. */
  write(writer: ByteWriter, value: V): void
  /** Reads the bytes after the tag. Throws `MalformedBytes` if they are not such a value. */
  read(reader: ByteReader, tag: number): V
  /** Exactly the number of bytes that `write` appends. */
  encodedBytes(value: V): number
  /**
   * Whether the value survives `write` and `read` unchanged. RingKV rejects other values from
   * clients.
   */
  isWellFormed(value: V): boolean
  /** See `withOwnBytes` in value-codec.ts. */
  withOwnBytes(value: V): V

  // ---- comparing --------------------------------------------------------------------------------

  isEqual(a: V, b: V): boolean
  /** Negative if `a` sorts first. `undefined` if values of this type have no order. */
  readonly order: ((a: V, b: V) => number) | undefined

  // ---- changing ---------------------------------------------------------------------------------

  /** Returns `undefined` if the type does not allow the edit. */
  edit(
    value: V,
    edit: Edit<Pick<ListEdit, 'op'>>,
    valueByteLimit: number,
    evaluation: EvaluationRules,
  ): EditResult | undefined
  /**
   * Whether two equal values merge without a base, because both sides made the same change. False
   * for types whose changes add up, where setting 5 twice cannot be distinguished from adding 5
   * twice.
   */
  readonly agreesWhenEqual: boolean
  /** The base against which two creations of a key merge; undefined if they conflict. */
  emptyBase?(theirs: V, mine: V, rules: MergeRules): V | undefined
  merge(base: V, theirs: V, mine: V, rules: MergeRules): MergeResult

  // ---- display ----------------------------------------------------------------------------------

  /** See `describeValue` in describe.ts. */
  describe(value: V, maxBytes: number, isWhole: boolean): string
  /** See `describeChange` in describe.ts. */
  describeChange(base: V, side: V): readonly string[]
  /**
   * The parts (elements or lines) that the `overlap` of a failed merge refers to. `undefined` if
   * merges of this type report no overlap.
   */
  readonly parts: Parts<V> | undefined
  /** Returns a prefix of a value that is larger than `maxBytes`. */
  truncate(value: V, maxBytes: number): V
}

export interface Parts<V extends Value> {
  readonly noun: string
  /** Formats the parts `[start, end)`, each in at most about `maxBytes` bytes of text. */
  describe(value: V, start: number, end: number, maxBytes: number): readonly string[]
}
