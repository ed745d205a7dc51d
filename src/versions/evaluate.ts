/**
 * Evaluates a put or delete. A client reads the list [tea], another client appends jam, and the
 * first then writes [milk, tea] with the context of its read:
 *
 * 1. Compare (compare.ts). The context is older than the key's newest version, the head, so the
 *    writer has missed a write. Had it missed none, its value would simply follow the head.
 * 2. Fetch the merge base, the version that the writer had read. The result is `need-base`, and the
 *    caller reads [tea] from history and calls again. A write without a conflict reads no history.
 * 3. Resolve (resolve.ts). The policy `auto` merges both changes into [milk, tea, jam]. Other
 *    policies pick a winner or reject the write.
 * 4. Create the new head (new-version.ts), whose clock covers both writes.
 *
 * Every replica evaluates the write at apply, so the result must depend only on the input. The
 * rejection messages in this file are stored in abort records and must not change (see
 * txn/stored-messages.ts).
 *
 * Deletions and expiries add exceptions to each step (deletions.ts). This file applies today's
 * rules. For an older log entry, `writeRulesOf` replaces those that it predates
 * (migrations/older-writes.ts).
 */
import { assert, unreachable } from '../base/assert.ts'
import type { Timestamp } from '../base/ids.ts'
import { actorProblem } from './actor.ts'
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
import { withoutStoredDelete } from './deletions.ts'
import { explainConflict, explainUnknown, ownDotOf, type Missed } from './explain.ts'
import type { MergeBase } from './merge.ts'
import { keptVersion, mergedVersion, newVersion } from './new-version.ts'
import { writeRulesOf } from '../migrations/older-writes.ts'
import type { AnyVersion } from './outline.ts'
import { resolveConflict } from './resolve.ts'
import { nextStoreDot } from './store-version.ts'
import { clocksEqual, counterOf, EMPTY_CLOCK, greatestCounter } from './vector-clock.ts'
import type {
  ConflictExplanation,
  ConflictReason,
  ExplanationDetail,
  UnknownCause,
  VectorClock,
  Version,
} from './version.ts'
import type { IncomingWrite, WriteInput } from './write-input.ts'

export { blindVersion } from './new-version.ts'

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
  | { readonly kind: 'duplicate'; readonly version: AnyVersion }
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
  const input = withoutStoredDelete(writeRulesOf(given.evaluation).withExpiredPutAsDelete(given))
  const { current, incoming } = input
  assert(
    current === undefined || input.writeTimestamp > current.timestamp,
    () =>
      `write timestamp ${input.writeTimestamp} is not above the head's ${current?.timestamp ?? 0}`,
  )
  const { context, ownDots } = incoming
  const early = ownDots.length > 0 ? checkOfflineEdit(input) : undefined
  if (early !== undefined) return early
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

/** Step 1: what the writer has missed. */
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
  if (!isEmpty || isMisplaced) return comparison
  return writeRulesOf(input.evaluation).hasStayedEmpty(input, context) ? FOLLOWS : comparison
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
  const rules = writeRulesOf(input.evaluation)
  if (!rules.missesExpiry(input, seen.context)) return undefined
  const relation = seen.ownDots.length === 0 ? 'STALE' : 'CONCURRENT'
  return actOnMissed(input, seen, { kind: 'missed', relation, needsAncestor: false })
}

/** Step 2: fetches the merge base, and checks that it is the version of the context. */
function actOnMissed(input: WriteInput, seen: Seen, comparison: MissedComparison): Evaluation {
  const { incoming, policy } = input
  const { relation, needsAncestor } = comparison
  const rules = writeRulesOf(input.evaluation)
  const head = input.current!
  // With `lww` the higher dot wins regardless of the base. All other policies need the base, at
  // least for the explanation. The base also shows whether the writer has read the head's expiry.
  const usesBase = policy !== 'lww' || rules.mayWinOverExpiry(input)
  const needsBase = needsAncestor || (usesBase && !incoming.ifAbsent)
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
  if (known && known.value === undefined && rules.hasStayedEmpty(input, seen.context))
    return follow(input)
  const wasEmpty = sawNoValue(incoming) && !rules.assumesExpiry(input, known)
  const asSeen = known && wasEmpty ? { ...known, value: undefined } : known
  const recreatedAt = rules.recreationMissed(input, seen.context, asSeen)
  return applyPolicy(input, seen, { head, relation, base: asSeen, recreatedAt })
}

/** The base that the caller passed (possibly `unfetched`), or `gone` if there cannot be one. */
function baseOf(input: WriteInput, seen: Seen, head: AnyVersion): WriteInput['base'] {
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

/** Steps 3 and 4: resolves the conflict, and creates the version for the outcome. */
function applyPolicy(input: WriteInput, seen: Seen, missed: Missed): Evaluation {
  const { incoming, policy, writeTimestamp } = input
  const { head } = missed
  const rules = writeRulesOf(input.evaluation)
  const ownDot = ownDotOf(incoming)
  // The value of a put after an offline delete is new, so only the delete is merged.
  const recreates = incoming.deletedAt !== undefined
  const mine = {
    value: recreates ? undefined : incoming.value,
    dot: ownDot ?? nextStoreDot(head.clock, writeTimestamp, input.incarnation),
  }
  const base = mergeBaseOf(input, seen, missed)
  if (rules.undoesDeletion(input, missed, rules.assumesExpiry(input, missed.base))) {
    const isBaseGone = base === 'gone' && missed.base === undefined
    return conflict(input, missed, isBaseGone ? 'BASE_GONE' : 'INCOMPATIBLE', undefined)
  }
  // Two lists merge only if the writer read the key as missing. A blind put would double the list.
  const mergesCreations = seen.context.isAbsent === true || incoming.value?.type === 'json'
  const resolution = resolveConflict(policy, base, head, mine, {
    valueByteLimit: input.valueByteLimit,
    evaluation: input.evaluation,
    mergesCreations,
    relative: incoming.relative ?? incoming.keepExpiry,
    paths: incoming.mergeRules,
    fieldOrder: rules.fieldOrderOf(input, missed),
  })
  const takesEffect = resolution.kind === 'won' || resolution.kind === 'merged'
  if (takesEffect && rules.expiresUnseenWrite(input, head)) {
    return conflict(input, missed, 'INCOMPATIBLE', undefined)
  }
  const keeps =
    (resolution.kind === 'merged' || rules.mayWinOverExpiry(input)) &&
    (rules.missesNewExpiry(input, missed.base) || rules.missesHiddenExpiry(incoming))
  const write = keeps ? keepingExpiry(input) : input
  switch (resolution.kind) {
    case 'rejected':
      return conflict(input, missed, resolution.reason, resolution.detail)
    case 'won':
      return (
        editOfExpired(input) ??
        resolved(input, missed, 'WON', newVersion(write, ownDot), ownDot === undefined)
      )
    case 'lost':
      return resolved(input, missed, 'LOST', keptVersion(input, head), false)
    case 'merged': {
      const version = mergedVersion(write, missed, recreates ? incoming.value : resolution.value)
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
  return writeRulesOf(input.evaluation).mayHaveExpired(input, base) ? 'gone' : base.value
}

/** Whether the key has a later event of the writer than `earlier` does, or pruning may hide one. */
function mayHaveLaterDot(head: AnyVersion, earlier: VectorClock, seen: Seen): boolean {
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

// ---- input validation ---------------------------------------------------------------------------

/** The result of an offline edit that is malformed, already applied or dated too far ahead. */
function checkOfflineEdit(input: WriteInput): Evaluation | undefined {
  const { current, incoming, prunedDots } = input
  const { actor, ownDots } = incoming
  const malformed = ownDotsProblem(incoming)
  if (malformed !== undefined) return reject('INVALID_ARGUMENT', malformed)
  if (isDuplicate(current, { actor, ownDots, prunedDots })) {
    return { kind: 'duplicate', version: current! }
  }
  const ahead = ownDots.at(-1)! - input.writeTimestamp
  return ahead > input.clockMaxAheadMicros
    ? reject('CLOCK_AHEAD', `the edit is dated ${ahead} µs ahead of the store's clock`)
    : undefined
}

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
  if (context.isUnseen) return 'UNSEEN_VALUE'
  const isOfNothing = context.isAbsent === true && context.timestamp === 0
  if (context.incarnation !== incarnation && !isOfNothing) return 'OTHER_INCARNATION'
  return { context, actor, ownDots, prunedDots }
}

function sawNoValue({ context }: IncomingWrite): boolean {
  return typeof context !== 'string' && context.isAbsent === true
}

// ---- results ------------------------------------------------------------------------------------

/** Applies the write unchanged, as the successor of the head. */
function follow(input: WriteInput): Evaluation {
  const ownDot = ownDotOf(input.incoming)
  const keeps = writeRulesOf(input.evaluation).missesHiddenExpiry(input.incoming)
  return {
    kind: 'write',
    outcome: 'APPLIED',
    version: newVersion(keeps ? keepingExpiry(input) : input, ownDot),
    storeDot: ownDot === undefined,
    conflict: undefined,
  }
}

function keepingExpiry(input: WriteInput): WriteInput {
  return { ...input, incoming: { ...input.incoming, keepExpiry: true } }
}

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
