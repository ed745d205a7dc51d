/**
 * Renders a conflict as text for users. The text shows the three sides of the merge (base, theirs
 * and mine) with their authors, times and changes, the writes that each side had not seen, why the
 * conflict could not be resolved, and what to do next.
 *
 * The text is generated from a `ConflictExplanation` when it is displayed and is never stored, so
 * its wording may change between releases.
 */
import { printable, quoted } from '../base/printable.ts'
import { isStoreActor } from './actor.ts'
import { adviceOf, SDK_WORDS, type ConflictWords } from './conflict-advice.ts'
import { describeActor, describeChange, describeTime, describeValue } from './describe.ts'
import { hasExpired } from './expiry.ts'
import { describePointer } from './json/text.ts'
import { typeOf } from './types/index.ts'
import type { Parts } from './types/type.ts'
import type { Value } from './value.ts'
import { counterOf } from './vector-clock.ts'
import type {
  ConflictExplanation,
  ConflictReason,
  ConflictRelation,
  ConflictSide,
  FieldsDetail,
  UnknownCause,
  VectorClock,
} from './version.ts'

/** Maximum bytes of text per value: enough to recognize it in a terminal. */
const VALUE_BYTES_MAX = 400
/** Maximum bytes of text per value of a conflicting field. */
const FIELD_BYTES_MAX = 80
/** Maximum number of elements or lines shown of a range that both sides changed. */
const OVERLAP_SHOWN_MAX = 5
/** Maximum number of unseen writes listed per side. */
const ACTORS_SHOWN_MAX = 4

/**
 * Renders the explanation as several lines, without a trailing newline.
 * @param keyText the key, formatted by `keyText` in base/ids.ts
 */
export function describeConflict(
  explanation: ConflictExplanation,
  keyText: string,
  words: ConflictWords = SDK_WORDS,
): string {
  const { relation, reason, base } = explanation
  const summary = summarizeConflict(explanation, words)
  const resolved = reason === 'RESOLVED'
  const key = `"${printable(keyText)}"`
  const lines = [
    `${resolved ? 'Resolved conflict' : 'CONFLICT'} on ${key}: ${summary.headline}.`,
    '',
    ...SIDES.flatMap((name) => describeSide(name, summary.sides[name], base, words)),
    '',
    ...describeUnseenWrites(explanation),
    `  relation  ${relation}`,
    `  reason    ${reason}: ${summary.reason}`,
    ...summary.overlap.map((line) => `            ${line}`),
    ...(explanation.detail?.kind === 'fields' ? describeFields(explanation.detail) : []),
  ]
  if (!resolved) lines.push('', 'What you can do:', ...summary.advice.map((one) => `  - ${one}`))
  return lines.join('\n')
}

const SIDES = ['base', 'theirs', 'mine'] as const

interface SideSummary {
  readonly side: ConflictSide | undefined
  /** Who wrote the side and when; without a side, why there is none. */
  readonly origin: string
}

interface ConflictSummary {
  readonly headline: string
  readonly sides: Readonly<Record<(typeof SIDES)[number], SideSummary>>
  readonly reason: string
  readonly overlap: readonly string[]
  readonly advice: readonly string[]
}

/** The sentences of `describeConflict`, for a display that lays out the sides itself. */
export function summarizeConflict(
  explanation: ConflictExplanation,
  words: ConflictWords,
): ConflictSummary {
  return {
    headline: HEADLINES[explanation.relation] ?? 'the write conflicts with the stored version',
    sides: summarizeSides(explanation),
    reason: describeReason(explanation),
    overlap: describeOverlap(explanation),
    advice: adviceOf(explanation, words),
  }
}

/** A newer node may send a relation, reason or cause that this file does not know. */
const HEADLINES: Record<ConflictRelation, string | undefined> = {
  STALE: 'the key was modified after it was read',
  CONCURRENT: 'an offline edit is concurrent with the stored version',
  EXISTS: 'the key already exists, but the write requires it to be absent',
  UNKNOWN: "the write's context cannot be matched to the key's history",
}

// ---- the sides ----------------------------------------------------------------------------------

function summarizeSides(explanation: ConflictExplanation): ConflictSummary['sides'] {
  const { relation, reason, base, theirs, mine } = explanation
  const noBase = sawNoValue(explanation) ? '(absent)' : '(unknown)'
  const by = (author: string): string => (author === '' ? '' : ` by ${quoted(author)}`)
  const written = (side: ConflictSide): string =>
    `written ${describeTime(side.timestamp)}${by(side.author)}`
  const own = relation === 'CONCURRENT' ? ownEvent(mine) : undefined
  const arrived = `${reason === 'RESOLVED' ? 'received' : 'rejected'} ${describeTime(mine.timestamp)}`
  const made =
    own === undefined
      ? `${arrived}${by(mine.author)}`
      : `edited offline ${describeTime(own.counter)} by ${describeActor(own.actor)}, ${arrived}`
  const summary = (side: ConflictSide, origin = written(side)): SideSummary =>
    hasExpired(side)
      ? { side: undefined, origin: `(expired) at ${describeTime(side.expiry!)}, ${origin}` }
      : { side, origin }
  // An older record has no expiries. An expiry writes no version, so the base is still the head.
  const isBaseExpired =
    base?.value !== undefined && theirs?.timestamp === base.timestamp && theirs.value === undefined
  const hasStored = theirs !== undefined && (hasExpired(theirs) || !isBaseExpired)
  const noStored = isBaseExpired ? '(expired)' : NO_VERSION
  return {
    base: base ? summary(base) : { side: undefined, origin: noBase },
    theirs: hasStored ? summary(theirs) : { side: undefined, origin: noStored },
    mine: summary(mine, made),
  }
}

const NO_VERSION = '(the key has no version)'

/** A merge whose base is lost fails with `BASE_GONE` before it can fail for one of these. */
const REASONS_WITH_BASE: readonly ConflictReason[] = [
  'INCOMPATIBLE',
  'OVERLAPPING_EDITS',
  'OVERFLOW',
]

/** For an explanation without a base: whether the writer certainly started from no value. */
function sawNoValue({ relation, reason, mine: { clock } }: ConflictExplanation): boolean {
  const sawNoWrite = relation === 'STALE' && clock.actors.length === 0 && clock.dropped === 0
  return reason !== 'BASE_GONE' && (sawNoWrite || REASONS_WITH_BASE.includes(reason))
}

function describeSide(
  name: string,
  { side, origin }: SideSummary,
  base: ConflictSide | undefined,
  { rest }: ConflictWords,
): string[] {
  const label = `  ${name.padEnd(8)}`
  if (side === undefined) return [label + origin]
  const margin = ' '.repeat(label.length)
  const cut = side.truncated === true ? ` (truncated; full value: ${rest})` : ''
  // What truncation removed would appear as a change, or hide one.
  const isPartial = side.truncated === true || base?.truncated === true
  const changes = side === base || isPartial ? [] : describeChange(base?.value, side.value)
  return [
    label + describeValue(side.value, VALUE_BYTES_MAX, side.truncated !== true) + cut,
    margin + origin,
    ...changes.map((change) => `${margin}  ${change}`),
  ]
}

/** An edit that was redone is older than the writes that it has seen. */
function ownEvent({ clock, author }: ConflictSide) {
  const { actors, counters } = clock
  const counter = counterOf(clock, author) || Math.max(0, ...counters)
  const at = counters.indexOf(counter)
  return at < 0 ? undefined : { actor: actors[at]!, counter }
}

// ---- unseen writes ------------------------------------------------------------------------------

function describeUnseenWrites({ relation, theirs, mine }: ConflictExplanation): string[] {
  // An unknown context shows nothing about what the writer has seen, and a failed precondition does
  // not depend on it.
  if (theirs === undefined || relation === 'EXISTS' || relation === 'UNKNOWN') return []
  const lines: string[] = []
  const missedByMine = missedEvents(mine.clock, theirs.clock)
  const missedByTheirs = missedEvents(theirs.clock, mine.clock)
  if (missedByMine !== '') lines.push(`  mine had not seen: ${missedByMine}`)
  if (missedByTheirs !== '') lines.push(`  theirs had not seen: ${missedByTheirs}`)
  return lines.length === 0 ? [] : [...lines, '']
}

/** Lists the newest event of each actor that is in `other` but not in `clock`, newest first. */
function missedEvents(clock: VectorClock, other: VectorClock): string {
  const missed = other.actors
    .map((actor, at) => ({ actor, counter: other.counters[at]! }))
    .filter(({ actor, counter }) => counter > counterOf(clock, actor))
    .sort((a, b) => b.counter - a.counter)
  const shown = missed
    .slice(0, ACTORS_SHOWN_MAX)
    .map(({ actor, counter }) => `${describeWrite(actor)} at ${describeTime(counter)}`)
  const more = missed.length - shown.length
  return shown.join(', ') + (more > 0 ? ` and ${more} more` : '')
}

function describeWrite(actor: string): string {
  return isStoreActor(actor) ? 'the write' : `the offline edit by ${describeActor(actor)}`
}

// ---- the reason ---------------------------------------------------------------------------------

function describeReason(explanation: ConflictExplanation): string {
  const { reason, theirs, mine, detail, recreatedAt } = explanation
  if (recreatedAt !== undefined) {
    return `the value that was read was deleted or expired, and the key was created again at ${describeTime(recreatedAt)}`
  }
  switch (reason) {
    case 'EXISTS':
      return 'the ifAbsent precondition failed'
    case 'INCOMPATIBLE':
      if (hasExpired(theirs)) return 'the stored value has expired'
      if (hasExpired(mine))
        return 'the expiry of the write has passed, so it would remove a value that its writer has not seen'
      return theirs?.value === undefined || mine.value === undefined
        ? 'one side wrote the key while the other deleted it, or it expired'
        : `both sides changed the ${mine.value.type} value, and the changes cannot be merged`
    case 'INCOMPATIBLE_TYPES':
      return 'base, theirs and mine do not all have the same type'
    case 'OVERLAPPING_EDITS':
      return detail?.kind === 'fields'
        ? 'both sides changed the same fields'
        : 'both sides changed the same part, or equal elements make that possible'
    case 'OVERFLOW':
      return 'the sum of both changes overflows a signed 64-bit integer'
    case 'BASE_GONE':
      return 'the value that this edit was based on cannot be determined, so the edit cannot be merged'
    case 'UNKNOWN_CONTEXT':
      return (
        (detail?.kind === 'unknown' ? CAUSES[detail.cause] : undefined) ??
        'the context cannot be used'
      )
    case 'POLICY_ABORT':
      return 'the conflict policy is "abort", which rejects every conflicting write'
    case 'WORK_BOUND':
      return 'the merge exceeds the work limit, or its result exceeds the value size limit'
    case 'TEST_FAILED':
      return 'a test of the patch does not hold for the stored document'
    case 'RESOLVED':
      return 'the conflict policy resolved it'
    default:
      reason satisfies never
      return 'this client is older than the node, and cannot explain the reason'
  }
}

const CAUSES: Record<UnknownCause, string | undefined> = {
  MALFORMED: 'the context is corrupt or belongs to another key',
  OTHER_INCARNATION: 'the context was read before a restore or a quorum recovery',
  AHEAD: "the context refers to writes that are not in this key's history",
  PREVIOUS_DOT_MISSING:
    'an earlier edit by the same actor is stored, but this edit does not include it',
  OWN_DOT_OLD: 'a later edit by the same actor is already stored',
  PRUNED:
    "the key's version vector has been pruned, so it is unknown whether the writer missed a write",
  COLLECTED: 'the key does not exist, and its history from that time has been garbage-collected',
  UNSEEN_VALUE: 'the context comes from a write that stored a value which it had not sent',
}

/**
 * Describes the range of the base that both sides changed, and shows its content if the base is
 * known.
 */
function describeOverlap({ base, detail }: ConflictExplanation): string[] {
  if (detail?.kind !== 'overlap') return []
  const { start, end } = detail
  const unit = partsOf(base)?.noun ?? 'element'
  if (end === start) return [`both inserted before ${unit} ${start + 1} of the base`]
  const which = end === start + 1 ? `${unit} ${end}` : `${unit}s ${start + 1} to ${end}`
  return [
    `both changed ${which} of the base`,
    ...shownParts(base, start, end).map((part) => `| ${part}`),
  ]
}

function describeFields({ fields, count }: FieldsDetail): string[] {
  const lines = fields.map((field) => {
    const values = (['base', 'theirs', 'mine'] as const).map((side) => {
      const value = field[side]
      if (value === undefined) return `${side} (absent)`
      // Any long value of a truncated field may be the truncated one, whose size is unknown.
      const isWhole = !field.truncated || value.value.length <= FIELD_BYTES_MAX
      return `${side} ${describeValue(value, FIELD_BYTES_MAX, isWhole)}`
    })
    const cut = field.truncated ? ' (truncated)' : ''
    return `  field     ${describePointer(field.path)}: ${values.join(', ')}${cut}`
  })
  return count > fields.length ? [...lines, `            … ${count - fields.length} more`] : lines
}

function shownParts(base: ConflictSide | undefined, start: number, end: number): readonly string[] {
  const parts = partsOf(base)
  if (parts === undefined) return []
  const last = Math.min(end, start + OVERLAP_SHOWN_MAX)
  const shown = parts.describe(base!.value!, start, last, VALUE_BYTES_MAX)
  return last < end && shown.length > 0 ? [...shown, `… ${end - last} more`] : shown
}

function partsOf(side: ConflictSide | undefined): Parts<Value> | undefined {
  return side?.value && typeOf(side.value).parts
}
