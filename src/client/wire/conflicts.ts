/**
 * The SDK's conflict types, decoded from a `CONFLICT` error or from a shard's conflict log.
 * `describeConflict` formats them as text.
 */
import { RingKvError } from '../../base/errors.ts'
import { keyOfBytes, keyString, keyText, timestamp, type OperationId } from '../../base/ids.ts'
import type { wire } from '../../net/wire/protobuf.ts'
import type { ConflictWords } from '../../versions/conflict-advice.ts'
import { describeConflict as describe } from '../../versions/describe-conflict.ts'
import type { JsonValue } from '../../versions/value.ts'
import {
  POLICIES,
  type ConflictDetail,
  type ConflictExplanation,
  type ConflictReason,
  type ConflictRelation,
  type FieldsDetail,
  type ConflictSide as VersionsSide,
  type Policy,
  type UnknownCause,
  type WriteOutcome,
} from '../../versions/version.ts'
import { json, dataOf, type JsonData } from './documents.ts'
import { decodeOutcome } from './entries.ts'
import { decodeValue, typedValue, type Value } from './values.ts'

/** One side of a conflict. */
export interface ConflictSide {
  /**
   * Write timestamp of the version, in microseconds; for a rejected write, the time of the
   * rejection.
   */
  readonly timestamp: number
  /**
   * The whole value; `undefined` for a deletion or expiry. If the side has a `preview`, reading
   * this throws `ANSWER_TOO_LARGE`: read the key, or call `conflicts` with `at`.
   */
  readonly value: Value | undefined
  /** In place of `value` if the side is truncated: up to 4 KiB of it, for display. */
  readonly preview?: Value
  /** Set if the side has no value because that has expired: when, in microseconds. */
  readonly expiredAt?: number
  /** The `actor` of the client that wrote the version; empty if it had none. */
  readonly author: string
  /** Whether the value or the clock is truncated. `conflicts` with `at` returns them in full. */
  readonly truncated: boolean
  /** The version's vector clock: a counter per actor. */
  readonly clock: Readonly<Record<string, number>>
  /** Clock entries up to this counter have been pruned; 0 if the clock is complete. */
  readonly clockDropped: number
}

/** A field of a document whose two changes cannot be merged. */
export interface ConflictField {
  /** A JSON Pointer. An array element has its index in the base, or else its lower index. */
  readonly path: string
  /** The value that both sides started from; `undefined` if the field was absent. */
  readonly base: JsonData | undefined
  /** The stored value; `undefined` if the field was removed. */
  readonly theirs: JsonData | undefined
  /** The value of the attempted write; `undefined` if it removes the field. */
  readonly mine: JsonData | undefined
  /**
   * Whether a value has more than 256 bytes, or the path was cut to 512. Reading `base`, `theirs`
   * or `mine` then throws `ANSWER_TOO_LARGE`, unless that value is absent.
   */
  readonly truncated: boolean
  /** In place of the three values if `truncated` is set: up to 256 bytes of each, for display. */
  readonly preview?: Pick<ConflictField, 'base' | 'theirs' | 'mine'>
}

/** The explanation of a conflicting write to one key. */
export interface Conflict {
  /** Name of the keyspace; empty if it was dropped. */
  readonly keyspace: string
  /** The key as text, for display: bytes that are not UTF-8 are escaped. See `keyBytes`. */
  readonly key: string
  /** The exact bytes of the key. */
  readonly keyBytes: Uint8Array
  /** The causal relation between the attempted write and the stored version. */
  readonly relation: ConflictRelation
  /** Why the conflict could not be resolved; in the conflict log, `RESOLVED` if it was. */
  readonly reason: ConflictReason
  /** Details of the reason: which part both sides changed, or what is wrong with the context. */
  readonly detail: ConflictDetail | undefined
  /** For a document that could not be merged: the first conflicting fields, at most 16. */
  readonly fields?: readonly ConflictField[]
  /** The number of conflicting fields, including those that `fields` omits. */
  readonly fieldCount?: number
  /**
   * Set if the value that the writer had read was deleted or has expired, and `theirs` belongs to a
   * new one: when that was created, in microseconds.
   */
  readonly recreatedAt?: number
  /**
   * The common ancestor of both sides; `undefined` if there was none or history no longer has it.
   */
  readonly base: ConflictSide | undefined
  /** The stored version; `undefined` if there is none. */
  readonly theirs: ConflictSide | undefined
  /** The attempted write. */
  readonly mine: ConflictSide
  /**
   * In an error: the context of the stored version, to pass to the next write. Empty in the
   * conflict log.
   */
  readonly newestContext: Uint8Array
}

/** An entry of a shard's conflict log. */
export interface LoggedConflict extends Conflict {
  /**
   * When the write was rejected, or when the resolved write took effect, in microseconds. It
   * identifies the conflict: pass it as `at` to `conflicts`.
   */
  readonly at: number
  /** How the conflict was resolved; `undefined` if the write was rejected. */
  readonly outcome: WriteOutcome | undefined
  /** The policy that was applied. */
  readonly policy: Policy
  /** The version produced by a merge; `undefined` if there was no merge. */
  readonly merged: ConflictSide | undefined
  /** The id of the operation that encountered the conflict. */
  readonly id: OperationId
}

/**
 * Formats a conflict as several lines of human-readable text: both sides, the reason, and how to
 * resolve it. `words` optionally replaces the wording of the advice.
 */
export function describeConflict(conflict: Conflict, words?: ConflictWords): string {
  return describe(explanationOf(conflict), keyText(keyOfBytes(conflict.keyBytes)), words)
}

// ---- decoding -----------------------------------------------------------------------------------

export function decodeConflict(encoded: wire.Conflict.$Properties): Conflict {
  const key = new Uint8Array(encoded.key ?? [])
  return {
    keyspace: encoded.keyspace ?? '',
    key: keyString(keyOfBytes(key)),
    keyBytes: key,
    relation: (encoded.relation ?? 'UNKNOWN') as ConflictRelation,
    reason: (encoded.reason ?? '') as ConflictReason,
    detail: decodeDetail(encoded),
    ...(encoded.fields?.length
      ? { fields: encoded.fields.map(decodeField), fieldCount: encoded.fieldCount ?? 0 }
      : undefined),
    ...(encoded.recreatedAt ? { recreatedAt: encoded.recreatedAt } : undefined),
    base: decodeSide(encoded.base),
    theirs: decodeSide(encoded.theirs),
    mine: decodeSide(encoded.mine ?? {})!,
    newestContext: new Uint8Array(encoded.newestContext ?? []),
  }
}

export function decodeLogged(encoded: wire.LoggedConflict.$Properties): LoggedConflict {
  const { id } = encoded
  return {
    ...decodeConflict(encoded.conflict ?? {}),
    at: encoded.at ?? 0,
    outcome: (encoded.outcome ?? 0) === 0 ? undefined : decodeOutcome(encoded.outcome),
    // On the wire 0 means the keyspace's policy, but the log always records the actual one.
    policy: POLICIES[(encoded.policy ?? 1) - 1] ?? 'auto',
    merged: decodeSide(encoded.merged),
    id: {
      client: Buffer.from(id?.client ?? []).toString('hex'),
      sequence: id?.sequence ?? 0,
      expiry: timestamp(id?.expiry ?? 0),
    },
  }
}

function decodeDetail({ cause, overlap }: wire.Conflict.$Properties): ConflictDetail | undefined {
  if (overlap !== null && overlap !== undefined) {
    return { kind: 'overlap', start: overlap.start ?? 0, end: overlap.end ?? 0 }
  }
  if (cause === null || cause === undefined || cause === '') return undefined
  return { kind: 'unknown', cause: cause as UnknownCause }
}

export function decodeField(field: wire.ConflictField.$Properties): ConflictField {
  const texts = field.preview ?? field
  const [base, theirs, mine] = [texts.base, texts.theirs, texts.mine].map((text) =>
    text ? dataOf(text) : undefined,
  )
  const values = { base, theirs, mine }
  const decoded = { path: field.path ?? '', ...values, truncated: field.truncated ?? false }
  if (!decoded.truncated) return decoded
  const cut = { ...decoded, preview: values }
  for (const [name, value] of Object.entries(values)) if (value !== undefined) withhold(cut, name)
  return cut
}

function decodeSide(
  encoded: wire.ConflictSide.$Properties | null | undefined,
): ConflictSide | undefined {
  if (encoded === null || encoded === undefined) return undefined
  return withPreview({
    timestamp: encoded.timestamp ?? 0,
    value: decodeValue(encoded.preview ?? encoded.value),
    ...(encoded.expiredAt ? { expiredAt: encoded.expiredAt } : undefined),
    author: encoded.author ?? '',
    truncated: encoded.truncated ?? false,
    clock: { ...encoded.clock?.counters },
    clockDropped: encoded.clock?.dropped ?? 0,
  })
}

/** Moves the value of a truncated side to `preview`. */
export function withPreview(side: ConflictSide): ConflictSide {
  if (!side.truncated || side.value === undefined) return side
  return withhold({ ...side, preview: side.value }, 'value')
}

/**
 * Makes reading a property fail, since `undefined` would pass for a deletion. It is not enumerable,
 * so the error that contains it can still be logged and serialized.
 */
function withhold<Owner extends object>(owner: Owner, name: string): Owner {
  const get = (): never => {
    throw new RingKvError(
      'ANSWER_TOO_LARGE',
      `the conflict has only a "preview" of "${name}": read the key for its value and context, or call conflicts() with "at" for all sides`,
    )
  }
  return Object.defineProperty(owner, name, { get, enumerable: false })
}

/** As much of a side's value as the conflict has, for display; `undefined` for a deletion. */
export function displayedValue(side: ConflictSide | undefined): Value | undefined {
  return side?.preview ?? side?.value
}

// ---- formatting ---------------------------------------------------------------------------------

export function explanationOf(conflict: Conflict): ConflictExplanation {
  const { relation, reason, base, theirs, mine, recreatedAt } = conflict
  const detail = conflict.detail ?? fieldsOf(conflict)
  return {
    relation,
    reason,
    base: base && sideOf(base),
    theirs: theirs && sideOf(theirs),
    mine: sideOf(mine),
    ...(detail === undefined ? undefined : { detail }),
    ...(recreatedAt === undefined ? undefined : { recreatedAt }),
  }
}

function fieldsOf({ fields, fieldCount = 0 }: Conflict): FieldsDetail | undefined {
  if (fields === undefined) return undefined
  const typed = (data: JsonData | undefined): JsonValue | undefined =>
    data === undefined ? undefined : (typedValue(json(data)) as JsonValue)
  const all = fields.map((field) => {
    const { path, truncated } = field
    const { base, theirs, mine } = field.preview ?? field
    return { path, truncated, base: typed(base), theirs: typed(theirs), mine: typed(mine) }
  })
  return { kind: 'fields', fields: all, count: fieldCount }
}

function sideOf(side: ConflictSide): VersionsSide {
  const { timestamp: at, clock, clockDropped, author, truncated } = side
  const actors = Object.keys(clock).sort()
  return {
    author,
    truncated,
    timestamp: timestamp(at),
    clock: { actors, counters: actors.map((actor) => clock[actor]!), dropped: clockDropped },
    value: typedValue(displayedValue(side)),
    ...(side.expiredAt === undefined ? undefined : { expiry: side.expiredAt }),
  }
}
