/** Builds the structured explanation of a conflict, for the client and the conflict log. */
import { hasPassed } from './expiry.ts'
import { loaded, OmittedValue, type AnyVersion } from './outline.ts'
import { SIDE_BOUNDS, truncateSide } from './truncate-explanation.ts'
import type { WriteInput } from './write-input.ts'
import { advanceClock, EMPTY_CLOCK, greatestCounter } from './vector-clock.ts'
import type {
  ConflictExplanation,
  ConflictReason,
  ConflictRelation,
  ConflictSide,
  ExplanationDetail,
  UnknownCause,
} from './version.ts'

/** A conflict as the comparison detected it. */
export interface Missed {
  readonly head: AnyVersion
  readonly relation: ConflictRelation
  /** The version that the writer had read, if history still has it. */
  readonly base: AnyVersion | undefined
  /** See `ConflictExplanation`. */
  readonly recreatedAt?: number | undefined
}

export function explainConflict(
  input: WriteInput,
  { head, relation, base, recreatedAt }: Missed,
  reason: ConflictReason,
  detail: ExplanationDetail | undefined,
): ConflictExplanation {
  return {
    relation,
    reason,
    base: base === undefined ? undefined : sideOf(base),
    theirs: sideOf(head),
    mine: mySide(input),
    ...(detail === undefined ? undefined : { detail }),
    ...(recreatedAt === undefined ? undefined : { recreatedAt }),
  }
}

export function explainUnknown(input: WriteInput, cause: UnknownCause): ConflictExplanation {
  const { current } = input
  return {
    relation: 'UNKNOWN',
    reason: 'UNKNOWN_CONTEXT',
    base: undefined,
    theirs: current === undefined ? undefined : sideOf(current),
    mine: mySide(input),
    detail: { kind: 'unknown', cause },
  }
}

/** Adds the expiry of each side, without which an expired one would pass for a deletion. */
export function withExpiries(
  { base, current, incoming, writeTimestamp }: WriteInput,
  explanation: ConflictExplanation,
): ConflictExplanation {
  const dated = (side: ConflictSide, expiry = 0): ConflictSide =>
    expiry === 0 ? side : { ...side, expiry }
  const { theirs, mine } = explanation
  // An offline put may have inherited the expiry that ended it.
  const passed = [incoming.expiry, current?.expiry ?? 0].find((at) => hasPassed(at, writeTimestamp))
  const isEnded = incoming.value !== undefined && mine.value === undefined
  return {
    ...explanation,
    base: explanation.base && dated(explanation.base, typeof base === 'string' ? 0 : base.expiry),
    theirs: theirs && dated(theirs, current?.expiry),
    mine: dated(mine, isEnded ? passed : 0),
  }
}

/** A stored version as a side of a conflict. That of an outline is already truncated. */
export function sideOf({ timestamp, clock, value, author }: AnyVersion): ConflictSide {
  if (!(value instanceof OmittedValue)) return { timestamp, clock, value, author }
  const side = truncateSide({ timestamp, clock, value: undefined, author }, SIDE_BOUNDS)
  return { ...side, value: value.excerpt ?? loaded(value), truncated: true }
}

/** The incoming write as a side of a conflict, with the events that its writer has seen. */
function mySide({ incoming, writeTimestamp }: WriteInput): ConflictSide {
  const { context, value, author, dot } = incoming
  const known = typeof context === 'string' ? EMPTY_CLOCK : context.clock
  const isNew = dot !== undefined && dot.counter > greatestCounter(known)
  const clock = isNew ? advanceClock(known, dot.actor, dot.counter) : known
  return { timestamp: writeTimestamp, clock, value, author }
}
