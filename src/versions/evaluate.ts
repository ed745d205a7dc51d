/**
 * Evaluates a put or delete: detects a conflict with the key's newest version, resolves it
 * according to the policy, and creates the new version. Every replica evaluates the write at apply,
 * so the result must depend only on the input.
 *
 * A conflicting write needs its merge base, the version that the writer had read. In that case the
 * result is `need-base`, and the caller reads that version from history and calls again. Writes
 * without a conflict therefore never read history.
 *
 * The rejection messages in this file are stored in abort records and must not change (see
 * txn/stored-messages.ts).
 */
import { assert, unreachable } from '../base/assert.ts'
import { NEVER, type Timestamp } from '../base/ids.ts'
import { actorProblem, storeActor } from './actor.ts'
import {
  compareWithHead,
  compareWithNothing,
  FOLLOWS,
  isDuplicate,
  newestOwnCounter,
  type Comparison,
  type MissedComparison,
  type Seen,
} from './compare.ts'
import { CONTEXT_OF_NOTHING } from './context.ts'
import {
  assumesExpiry,
  expiresUnseenWrite,
  hasStayedEmpty,
  mayHaveExpired,
  missesExpiry,
  recreationMissed,
  undoesDeletion,
  withActualDeletions,
} from './deletions.ts'
import { explainConflict, explainUnknown, ownDotOf, type Missed } from './explain.ts'
import { resolveConflict } from './resolve.ts'
import type { MergeBase } from './merge.ts'
import { nextStoreDot, storeVersion } from './store-version.ts'
import type { Value } from './value.ts'
import { withOptionalFields } from './version-codec.ts'
import type { IncomingWrite, WriteInput } from './write-input.ts'
import { fieldOrderOf } from './write-order.ts'
import {
  advanceClock,
  clocksEqual,
  counterOf,
  dropThrough,
  EMPTY_CLOCK,
  greatestCounter,
  pruneClock,
} from './vector-clock.ts'
import type {
  ConflictExplanation,
  ConflictReason,
  Dot,
  ExplanationDetail,
  Predecessor,
  UnknownCause,
  VectorClock,
  Version,
} from './version.ts'

export type Evaluation =
  /** Call again with the version at this timestamp as `base`. */
  | { readonly kind: 'need-base'; readonly timestamp: Timestamp }
  | {
      readonly kind: 'write'
      readonly outcome: 'APPLIED' | 'MERGED' | 'WON' | 'LOST'
      /** The new head. */
      readonly version: Version
      /**
       * Whether the dot is the store's. If so, a transaction's commit moves it (`redateVersion`).
       */
      readonly storeDot: boolean
      /** The explanation for the conflict log, if a conflict was resolved. */
      readonly conflict: ConflictExplanation | undefined
    }
  /** The write was already applied. It has no effect and is reported as applied. */
  | { readonly kind: 'duplicate'; readonly version: Version }
  | { readonly kind: 'conflict'; readonly explanation: ConflictExplanation }
  | {
      readonly kind: 'reject'
      readonly code: 'CLOCK_AHEAD' | 'INVALID_ARGUMENT'
      readonly message: string
    }

/**
 * Evaluates one put or delete. The order of the checks matters: the first one that applies decides.
 */
export function evaluateWrite(given: WriteInput): Evaluation {
  const input = withActualDeletions(given)
  const { current, incoming } = input
  assert(
    current === undefined || input.writeTimestamp > current.timestamp,
    () =>
      `write timestamp ${input.writeTimestamp} is not above the head's ${current?.timestamp ?? 0}`,
  )
  const { context, ownDots } = incoming
  if (ownDots.length > 0) {
    const malformed = ownDotsProblem(incoming)
    if (malformed !== undefined) return reject('INVALID_ARGUMENT', malformed)
    if (isDuplicate(current, { actor: incoming.actor, ownDots, prunedDots: input.prunedDots })) {
      return { kind: 'duplicate', version: current! }
    }
    const ahead = ownDots.at(-1)! - input.writeTimestamp
    if (ahead > input.clockMaxAheadMicros) {
      return reject('CLOCK_AHEAD', `the edit is dated ${ahead} µs ahead of the store's clock`)
    }
  }
  if (incoming.ifAbsent && current?.value !== undefined) {
    const missed: Missed = { head: current, relation: 'EXISTS', base: undefined }
    return conflict(input, missed, 'EXISTS', undefined)
  }
  if (context === 'none' && ownDots.length === 0) return follow(input)
  // If the key was created, deleted and collected in between, it is still as the writer saw it.
  if (current === undefined && ownDots.length === 0 && sawNoValue(incoming)) return follow(input)
  const seen = seenBy(input)
  if (typeof seen === 'string') return unknownContext(input, seen)
  if (ownDots.length > 0 && ownDots[0]! <= greatestCounter(seen.context.clock)) {
    return reject('INVALID_ARGUMENT', 'an own dot must be above every counter of its context')
  }
  return actOn(input, seen, compare(input, seen))
}

function compare(input: WriteInput, seen: Seen): Comparison {
  const { context } = seen
  const comparison =
    input.current === undefined
      ? compareWithNothing(seen, input.gcPoint)
      : compareWithHead(seen, input.current)
  // The events in the context of a missing value may have been collected without harm.
  const isMisplaced =
    comparison.kind === 'unknown' &&
    comparison.cause !== 'COLLECTED' &&
    (comparison.cause !== 'AHEAD' || context.timestamp > input.gcPoint)
  // Under `lww`, it does not matter whether the writer has seen that its value expired.
  const ignoresExpiry = input.policy === 'lww' && input.current?.emptySince !== undefined
  const isEmpty = context.isAbsent === true || context.timestamp === 0 || ignoresExpiry
  return isEmpty && !isMisplaced && hasStayedEmpty(input, context) ? FOLLOWS : comparison
}

function actOn(input: WriteInput, seen: Seen, comparison: Comparison): Evaluation {
  switch (comparison.kind) {
    case 'follows':
      return editOfExpired(input) ?? actOnExpiry(input, seen) ?? follow(input)
    case 'unknown':
      return unknownContext(input, comparison.cause)
    case 'missed':
      return actOnMissed(input, seen, comparison)
    default:
      return unreachable(comparison)
  }
}

/** An expiry changes no clock, so the comparison cannot tell that the writer has missed one. */
function actOnExpiry(input: WriteInput, seen: Seen): Evaluation | undefined {
  if (!missesExpiry(input, seen.context)) return undefined
  const relation = seen.ownDots.length === 0 ? 'STALE' : 'CONCURRENT'
  return actOnMissed(input, seen, { kind: 'missed', relation, needsAncestor: false })
}

function actOnMissed(input: WriteInput, seen: Seen, comparison: MissedComparison): Evaluation {
  const { incoming, policy } = input
  const { relation, needsAncestor } = comparison
  const head = input.current!
  // With `lww` the higher dot wins regardless of the base. All other policies need the base, at
  // least for the explanation.
  const needsBase = needsAncestor || (policy !== 'lww' && !incoming.ifAbsent)
  const base = needsBase ? baseOf(input, seen, head) : 'gone'
  if (base === 'unfetched') return { kind: 'need-base', timestamp: seen.context.timestamp }
  if (base === 'gone') {
    if (needsAncestor) return unknownContext(input, 'PRUNED')
  } else if (!clocksEqual(base.clock, seen.context.clock)) {
    return unknownContext(input, 'AHEAD')
  }
  // The key is deleted, so the precondition is satisfied.
  if (incoming.ifAbsent) return follow(input)
  const known = base === 'gone' ? undefined : base
  // The context that a delete returns is not marked as absent.
  if (known && known.value === undefined && hasStayedEmpty(input, seen.context))
    return follow(input)
  const wasEmpty = sawNoValue(incoming) && !assumesExpiry(input, known)
  const asSeen = known && wasEmpty ? { ...known, value: undefined } : known
  const recreatedAt = recreationMissed(input, seen.context, asSeen)
  return applyPolicy(input, seen, { head, relation, base: asSeen, recreatedAt })
}

/** The base that the caller passed (possibly `unfetched`), or `gone` if there cannot be one. */
function baseOf(input: WriteInput, seen: Seen, head: Version): WriteInput['base'] {
  const at = seen.context.timestamp
  // Either the context was read from a key without a version, or its version was superseded at or
  // below the GC point (by the head at the latest).
  if (at === 0 || (at < head.timestamp && head.timestamp <= input.gcPoint)) return 'gone'
  const { base } = input
  assert(
    typeof base === 'string' || base.timestamp === at,
    () => `the base must be version ${at}, but another version was passed`,
  )
  return base
}

function applyPolicy(input: WriteInput, seen: Seen, missed: Missed): Evaluation {
  const { incoming, policy, writeTimestamp } = input
  const { head } = missed
  const ownDot = ownDotOf(incoming)
  // The value of a put after an offline delete is new, so only the delete is merged.
  const recreates = incoming.deletedAt !== undefined
  const mine = {
    value: recreates ? undefined : incoming.value,
    dot: ownDot ?? nextStoreDot(head.clock, writeTimestamp, input.incarnation),
  }
  const base = mergeBaseOf(input, seen, missed)
  if (undoesDeletion(input, missed)) {
    const isBaseGone = base === 'gone' && missed.base === undefined
    return conflict(input, missed, isBaseGone ? 'BASE_GONE' : 'INCOMPATIBLE', undefined)
  }
  // Two lists merge only if the writer read the key as missing. A blind put would double the list.
  const mergesCreations = seen.context.isAbsent === true || incoming.value?.type === 'json'
  const resolution = resolveConflict(policy, base, head, mine, {
    valueByteLimit: input.valueByteLimit,
    evaluation: input.evaluation,
    mergesCreations,
    paths: incoming.mergeRules,
    fieldOrder: fieldOrderOf(input, missed),
  })
  const takesEffect = resolution.kind === 'won' || resolution.kind === 'merged'
  if (takesEffect && expiresUnseenWrite(input, head)) {
    return conflict(input, missed, 'INCOMPATIBLE', undefined)
  }
  switch (resolution.kind) {
    case 'rejected':
      return conflict(input, missed, resolution.reason, resolution.detail)
    case 'won':
      return (
        editOfExpired(input) ??
        resolved(input, missed, 'WON', newVersion(input, ownDot), ownDot === undefined)
      )
    case 'lost':
      return resolved(input, missed, 'LOST', keptVersion(input, head), false)
    case 'merged': {
      const version = mergedVersion(input, missed, recreates ? incoming.value : resolution.value)
      return resolved(input, missed, 'MERGED', version, true)
    }
  }
}

/**
 * The base's value, or `gone` if the edit may have started from a different value. That is so if an
 * earlier edit of the same offline chain was applied, which a merge would count twice. It may be so
 * if the base expired as the head, because the writer may have seen the key as deleted, unless its
 * context says that it did.
 */
function mergeBaseOf(input: WriteInput, seen: Seen, missed: Missed): MergeBase {
  const { base, head } = missed
  if (seen.actor !== '' && mayHaveLaterDot(head, base?.clock ?? EMPTY_CLOCK, seen)) return 'gone'
  if (seen.context.isAbsent) return undefined
  if (base === undefined) return seen.context.timestamp === 0 ? undefined : 'gone'
  return mayHaveExpired(input, base) ? 'gone' : base.value
}

/** Whether the key has a later event of the writer than `earlier` does, or pruning may hide one. */
function mayHaveLaterDot(head: Version, earlier: VectorClock, seen: Seen): boolean {
  const newest = newestOwnCounter(head, seen)
  if (newest > 0) return newest > counterOf(earlier, seen.actor)
  return seen.prunedDots === undefined && head.clock.dropped > earlier.dropped
}

/**
 * Rejects an increment or list edit of a value that has expired since it was read. Its result would
 * either vanish at once, or bring the expired value back.
 */
function editOfExpired(input: WriteInput): Evaluation | undefined {
  const { current: head, incoming, writeTimestamp } = input
  if (incoming.keepExpiry !== true || head === undefined || head.value !== undefined)
    return undefined
  if (incoming.expiry === 0 || incoming.expiry > writeTimestamp) return undefined
  return conflict(input, { head, relation: 'CONCURRENT', base: undefined }, 'BASE_GONE', undefined)
}

// ---- new versions -------------------------------------------------------------------------------

/** Applies the write unchanged, as the successor of the head. */
function follow(input: WriteInput): Evaluation {
  const ownDot = ownDotOf(input.incoming)
  return {
    kind: 'write',
    outcome: 'APPLIED',
    version: newVersion(input, ownDot),
    storeDot: ownDot === undefined,
    conflict: undefined,
  }
}

/**
 * Creates a version with a dot of the store. A blind write (no context, own dots or precondition)
 * needs no other evaluation, because it overwrites the head unconditionally. This is the fast path
 * for most writes.
 */
export function blindVersion(
  current: Predecessor | undefined,
  value: Value | undefined,
  expiry: Timestamp,
  writeTimestamp: Timestamp,
  incarnation: string,
  author: string,
): Version {
  const head = current?.timestamp ?? NEVER
  assert(
    writeTimestamp > head,
    () => `write timestamp ${writeTimestamp} is not above the head's ${head}`,
  )
  const until = value === undefined ? NEVER : expiry
  return storeVersion(current?.clock, writeTimestamp, incarnation, author, until, value)
}

/** The expiry of the new value. An offline edit that set none keeps that of the stored value. */
function expiryOf(input: WriteInput, mergeBase: Version | undefined): Timestamp {
  const { current, incoming } = input
  const { expiry, ownDots } = incoming
  // SDKs before 0.8.0 lack `keepExpiry`, and only repeat the expiry that they read.
  const repeatsBase =
    input.evaluation.keepsUnchangedExpiry &&
    ownDots.length > 0 &&
    expiry !== 0 &&
    expiry === mergeBase?.expiry
  const keeps = incoming.keepExpiry === true || repeatsBase
  return keeps && current?.value !== undefined ? current.expiry : expiry
}

function newVersion(input: WriteInput, ownDot: Dot | undefined): Version {
  const { current, incoming, writeTimestamp, incarnation } = input
  const { author, value } = incoming
  const expiry = expiryOf(input, undefined)
  if (ownDot === undefined) {
    return blindVersion(current, value, expiry, writeTimestamp, incarnation, author)
  }
  const clock = clockWithOwnDot(input)
  const until = value === undefined ? NEVER : expiry
  const version = { timestamp: writeTimestamp, clock, dot: ownDot, author, expiry: until, value }
  return withOwnEdit(input, version, true)
}

/**
 * The head's value with the losing write's dot added to its clock, so that neither side hits this
 * conflict again.
 */
function keptVersion(input: WriteInput, head: Version): Version {
  const { dot, author, value } = head
  const expiry = value === undefined ? NEVER : head.expiry
  const clock = clockWithOwnDot(input)
  const version = { timestamp: input.writeTimestamp, clock, dot, author, expiry, value }
  return withOwnEdit(input, version, false)
}

function mergedVersion(
  input: WriteInput,
  { head, base }: Missed,
  value: Value | undefined,
): Version {
  const { incoming, writeTimestamp, incarnation } = input
  const clock = incoming.ownDots.length === 0 ? head.clock : clockWithOwnDot(input)
  const expiry = value === undefined ? NEVER : expiryOf(input, base)
  const version = storeVersion(clock, writeTimestamp, incarnation, incoming.author, expiry, value)
  return withOwnEdit(input, version, true)
}

/** Adds what the clock does not tell about an offline edit. */
function withOwnEdit(input: WriteInput, version: Version, tookEffect: boolean): Version {
  const { incoming } = input
  const dot = ownDotOf(incoming)
  const isPruned = input.evaluation.keepsPrunedDots && dot && dot.counter <= version.clock.dropped
  return withOptionalFields(version, {
    editedSince: tookEffect ? editedSinceOf(incoming) : undefined,
    recreatedAt: tookEffect && incoming.deletedAt !== undefined ? version.timestamp : undefined,
    prunedDot: isPruned ? dot : undefined,
  })
}

/** Undefined unless the write has several edits. */
function editedSinceOf({ editTimes, ownDots }: IncomingWrite): number | undefined {
  return editTimes !== undefined && editTimes.since < ownDots.at(-1)! ? editTimes.since : undefined
}

/**
 * The key's clock plus the last own dot. The context need not be merged in, because the write would
 * have been rejected if the context had an event that the key's clock lacks.
 */
function clockWithOwnDot(input: WriteInput): VectorClock {
  const { current, incoming, clockActors, incarnation } = input
  const { actor, counter } = ownDotOf(incoming)!
  const clock = current?.clock ?? EMPTY_CLOCK
  // A dot that is too old for the clock counts as pruned, and every pruning raises `dropped`.
  const advanced =
    counter > clock.dropped
      ? advanceClock(clock, actor, counter)
      : dropThrough(clock, clock.dropped + 1)
  return pruneClock(advanced, clockActors, storeActor(incarnation))
}

// ---- input validation ---------------------------------------------------------------------------

function ownDotsProblem({ actor, ownDots }: IncomingWrite): string | undefined {
  const problem = actorProblem(actor)
  if (problem !== undefined) return problem
  let last = 0
  for (const counter of ownDots) {
    if (!Number.isSafeInteger(counter) || counter <= last) {
      return `own dots must be rising positive integers, ${counter} comes after ${last}`
    }
    last = counter
  }
  return undefined
}

/**
 * The events that the writer has seen, or why they are unknown. A writer with own dots but no
 * context has seen only those dots.
 */
function seenBy({ incoming, incarnation, prunedDots }: WriteInput): Seen | UnknownCause {
  const { context, actor, ownDots } = incoming
  if (context === 'none') return { context: CONTEXT_OF_NOTHING, actor, ownDots, prunedDots }
  if (context === 'invalid') return 'MALFORMED'
  const isOfNothing = context.isAbsent === true && context.timestamp === 0
  if (context.incarnation !== incarnation && !isOfNothing) return 'OTHER_INCARNATION'
  return { context, actor, ownDots, prunedDots }
}

function sawNoValue({ context }: IncomingWrite): boolean {
  return typeof context !== 'string' && context.isAbsent === true
}

// ---- results ------------------------------------------------------------------------------------

function resolved(
  input: WriteInput,
  missed: Missed,
  outcome: 'MERGED' | 'WON' | 'LOST',
  version: Version,
  storeDot: boolean,
): Evaluation {
  const explanation = explainConflict(input, missed, 'RESOLVED', undefined)
  return { kind: 'write', outcome, version, storeDot, conflict: explanation }
}

function conflict(
  input: WriteInput,
  missed: Missed,
  reason: ConflictReason,
  detail: ExplanationDetail | undefined,
): Evaluation {
  return { kind: 'conflict', explanation: explainConflict(input, missed, reason, detail) }
}

function unknownContext(input: WriteInput, cause: UnknownCause): Evaluation {
  return { kind: 'conflict', explanation: explainUnknown(input, cause) }
}

function reject(code: 'CLOCK_AHEAD' | 'INVALID_ARGUMENT', message: string): Evaluation {
  return { kind: 'reject', code, message }
}
