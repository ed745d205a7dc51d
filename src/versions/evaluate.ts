/**
 * Evaluates an online put or delete. A client reads the list [tea], another appends jam, and the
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
 * Every replica evaluates the write at apply, so the result must depend only on the input.
 * Deletions and expiries add exceptions to each step (deletions.ts). The exported steps are shared
 * with the evaluation of older log entries.
 */
import { assert } from '../base/assert.ts'
import type { Timestamp } from '../base/ids.ts'
import { compareWithHead, compareWithNothing, type Comparison } from './compare.ts'
import { CONTEXT_OF_NOTHING } from './context.ts'
import { explainConflict, explainUnknown, type Missed } from './explain.ts'
import type { MergeBase } from './merge.ts'
import { keptVersion, mergedVersion, newVersion } from './new-version.ts'
import type { AnyVersion } from './outline.ts'
import { resolveConflict, type Resolution } from './resolve.ts'
import { nextStoreDot } from './store-version.ts'
import { clocksEqual, counterOf, EMPTY_CLOCK } from './vector-clock.ts'
import type {
  ConflictExplanation,
  ConflictReason,
  Context,
  ExplanationDetail,
  UnknownCause,
  VectorClock,
  Version,
} from './version.ts'
import type { WriteInput } from './write-input.ts'
import { WRITE_RULES, type WriteRules } from './write-rules.ts'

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
  | { readonly kind: 'conflict'; readonly explanation: ConflictExplanation }
  /** The write is stored already, and has no effect. Only older entries give this or the next. */
  | { readonly kind: 'duplicate'; readonly version: AnyVersion }
  | {
      readonly kind: 'reject'
      readonly code: 'CLOCK_AHEAD' | 'INVALID_ARGUMENT'
      readonly message: string
    }

/**
 * The order of the checks matters: the first one that applies decides.
 * @param rules those of the log entry's evaluation version
 */
export function evaluateWrite(given: WriteInput, rules = WRITE_RULES): Evaluation {
  const input = rules.withExpiredPutAsDelete(given)
  const { current: head, incoming } = input
  assert(
    head === undefined || input.writeTimestamp > head.timestamp,
    () => `write timestamp ${input.writeTimestamp} is not above the head's ${head?.timestamp ?? 0}`,
  )
  const exists = checkAbsence(input)
  if (exists !== undefined) return exists
  if (incoming.context === 'none') return follow(input, rules)
  // If the key was created, deleted and collected in between, it is still as the writer saw it.
  if (head === undefined && incoming.context !== 'invalid' && incoming.context.isAbsent)
    return follow(input, rules)
  const context = usableContext(input)
  if (typeof context === 'string') return unknownContext(input, context)
  const comparison =
    head === undefined ? compareWithNothing(context, input.gcPoint) : compareWithHead(context, head)
  const found = findMissed(input, context, comparison, rules)
  return 'kind' in found ? found : applyPolicy(input, context, found, rules)
}

/** Steps 1 and 2: what the writer has missed. The result if there is no conflict to resolve. */
export function findMissed(
  input: WriteInput,
  context: Context,
  comparison: Comparison,
  rules: WriteRules,
): Missed | Evaluation {
  const { incoming, policy } = input
  const follows = comparison.kind === 'follows' || isStillEmpty(input, context, comparison, rules)
  if (follows) {
    const refused = editOfExpired(input)
    if (refused !== undefined) return refused
    // An expiry changes no clock, so the comparison cannot tell that the writer has missed one.
    if (!rules.missesExpiry(input, context)) return follow(input, rules)
  } else if (comparison.kind === 'unknown') return unknownContext(input, comparison.cause)
  const needsAncestor = !follows && comparison.kind === 'missed' && comparison.needsAncestor
  const head = input.current!
  // With `lww` the higher dot wins regardless of the base. All other policies need the base, at
  // least for the explanation. The base also shows which expiry the writer has read.
  const usesBase = policy !== 'lww' || rules.mayWinOverExpiry(input) || rules.mayRepeatExpiry(input)
  const needsBase = needsAncestor || (usesBase && !incoming.ifAbsent)
  const base = needsBase ? baseOf(input, context, head) : 'gone'
  if (base === 'unfetched') return { kind: 'need-base', timestamp: context.timestamp }
  if (base === 'gone') {
    if (needsAncestor) return unknownContext(input, 'PRUNED')
  } else if (!clocksEqual(base.clock, context.clock)) {
    return unknownContext(input, 'AHEAD')
  }
  // The key is deleted, so the precondition is satisfied.
  if (incoming.ifAbsent) return follow(input, rules)
  const known = base === 'gone' ? undefined : base
  // The context that a delete returns is not marked as absent.
  if (known && known.value === undefined && rules.hasStayedEmpty(input, context))
    return follow(input, rules)
  return { head, relation: 'STALE', base: known }
}

/** Whether the writer found no value, and has missed only deletes that removed nothing. */
function isStillEmpty(
  input: WriteInput,
  context: Context,
  comparison: Comparison,
  rules: WriteRules,
): boolean {
  // The events in the context of a missing value may have been collected without harm.
  const isMisplaced =
    comparison.kind === 'unknown' &&
    comparison.cause !== 'COLLECTED' &&
    (comparison.cause !== 'AHEAD' || context.timestamp > input.gcPoint)
  // Under `lww`, it does not matter whether the writer has seen that its value expired.
  const ignoresExpiry = input.policy === 'lww' && input.current?.emptySince !== undefined
  const isEmpty = context.isAbsent === true || context.timestamp === 0 || ignoresExpiry
  return isEmpty && !isMisplaced && rules.hasStayedEmpty(input, context)
}

/** The base that the caller passed (possibly `unfetched`), or `gone` if there cannot be one. */
function baseOf(
  input: WriteInput,
  { timestamp: at }: Context,
  head: AnyVersion,
): WriteInput['base'] {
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

/** Step 3: resolves the conflict. */
function applyPolicy(
  input: WriteInput,
  context: Context,
  found: Missed,
  rules: WriteRules,
): Evaluation {
  const { value, mergeRules } = input.incoming
  const asSeen = found.base && context.isAbsent ? { ...found.base, value: undefined } : found.base
  const recreatedAt = rules.recreationMissed(input, context, asSeen)
  const missed = { ...found, base: asSeen, recreatedAt }
  const base = mergeBaseOf(input, context, missed, rules)
  if (rules.undoesDeletion(input, missed)) return undoneDeletion(input, missed, base)
  const dot = nextStoreDot(missed.head.clock, input.writeTimestamp, input.incarnation)
  const mine = { value, dot }
  const resolution = resolveConflict(input.policy, base, missed.head, mine, {
    valueByteLimit: input.valueByteLimit,
    evaluation: input.evaluation,
    // Two lists merge only if the writer read the key as missing. A blind put would double one.
    mergesCreations: context.isAbsent === true || value?.type === 'json',
    relative: false,
    paths: mergeRules,
  })
  return resultOf(input, missed, resolution, rules)
}

/** Step 4: creates the version for the outcome. */
export function resultOf(
  input: WriteInput,
  missed: Missed,
  resolution: Resolution,
  rules: WriteRules,
): Evaluation {
  if (resolution.kind === 'rejected')
    return conflict(input, missed, resolution.reason, resolution.detail)
  if (resolution.kind === 'lost')
    return resolved(input, missed, 'LOST', keptVersion(input, missed.head))
  if (rules.expiresUnseenWrite(input, missed.head)) return conflict(input, missed, 'INCOMPATIBLE')
  const mayRepeat = rules.mayRepeatExpiry(input)
  // Equal strings merge without a base, but only the base tells whether the put changes the expiry.
  if (mayRepeat && resolution.kind === 'merged' && missed.base === undefined)
    return conflict(input, missed, 'BASE_GONE')
  const keeps = mayRepeat
    ? missed.base?.expiry === input.incoming.expiry
    : (resolution.kind === 'merged' || rules.mayWinOverExpiry(input)) &&
      (rules.missesNewExpiry(input, missed.base) || rules.missesHiddenExpiry(input.incoming))
  const write = keeps ? keepingExpiry(input) : input
  return resolution.kind === 'merged'
    ? resolved(input, missed, 'MERGED', mergedVersion(write, resolution.value))
    : (editOfExpired(input) ?? resolved(input, missed, 'WON', newVersion(write)))
}

/**
 * The base's value, or `gone` if the edit may have started from a different value. That is so if
 * the writer has since stored an offline edit, which a merge could count twice. It may be so if the
 * base expired as the head, because the writer may have seen the key as deleted, unless its context
 * says that it did.
 */
export function mergeBaseOf(
  input: WriteInput,
  context: Context,
  { base }: Missed,
  rules: WriteRules,
): MergeBase {
  if (mayHaveLaterDot(input, base?.clock ?? EMPTY_CLOCK)) return 'gone'
  if (context.isAbsent) return undefined
  if (base === undefined) return context.timestamp === 0 ? undefined : 'gone'
  return rules.mayHaveExpired(input, base) ? 'gone' : base.value
}

/** Whether the key has a later event of the writer than `earlier` does, or pruning may hide one. */
function mayHaveLaterDot(input: WriteInput, earlier: VectorClock): boolean {
  const { actor } = input.incoming
  if (actor === '') return false
  const newest = newestCounterOfWriter(input)
  if (newest > 0) return newest > counterOf(earlier, actor)
  return input.prunedDots === undefined && input.current!.clock.dropped > earlier.dropped
}

/** The counter of the writer's newest event on the key; 0 if none is known. */
export function newestCounterOfWriter({ current, incoming, prunedDots }: WriteInput): number {
  const inClock = counterOf(current?.clock ?? EMPTY_CLOCK, incoming.actor)
  return inClock || (prunedDots?.find(({ actor }) => actor === incoming.actor)?.counter ?? 0)
}

// ---- checks -------------------------------------------------------------------------------------

/** The conflict of a write with `ifAbsent` whose key has a value. */
export function checkAbsence(input: WriteInput): Evaluation | undefined {
  const { current: head, incoming } = input
  if (!incoming.ifAbsent || head?.value === undefined) return undefined
  return conflict(input, { head, relation: 'EXISTS', base: undefined }, 'EXISTS')
}

/** What the writer has read, or why that is unknown. */
export function usableContext({ incoming, incarnation }: WriteInput): Context | UnknownCause {
  const { context } = incoming
  if (context === 'none') return CONTEXT_OF_NOTHING
  if (context === 'invalid') return 'MALFORMED'
  if (context.isUnseen) return 'UNSEEN_VALUE'
  const isOfNothing = context.isAbsent === true && context.timestamp === 0
  return context.incarnation === incarnation || isOfNothing ? context : 'OTHER_INCARNATION'
}

/**
 * Rejects a write that keeps the expiry of a value that has expired since it was read. Its result
 * would either vanish at once, or bring the expired value back.
 */
function editOfExpired(input: WriteInput): Evaluation | undefined {
  const { current: head, incoming, writeTimestamp } = input
  if (incoming.keepExpiry !== true || head === undefined || head.value !== undefined)
    return undefined
  if (incoming.expiry === 0 || incoming.expiry > writeTimestamp) return undefined
  return conflict(input, { head, relation: 'CONCURRENT', base: undefined }, 'BASE_GONE')
}

// ---- results ------------------------------------------------------------------------------------

/** Applies the write unchanged, as the successor of the head. */
function follow(input: WriteInput, rules: WriteRules): Evaluation {
  const version = newVersion(
    rules.missesHiddenExpiry(input.incoming) ? keepingExpiry(input) : input,
  )
  const storeDot = input.incoming.dot === undefined
  return { kind: 'write', outcome: 'APPLIED', version, storeDot, conflict: undefined }
}

export function keepingExpiry(input: WriteInput): WriteInput {
  return { ...input, incoming: { ...input.incoming, keepExpiry: true } }
}

function resolved(
  input: WriteInput,
  missed: Missed,
  outcome: 'MERGED' | 'WON' | 'LOST',
  version: Version,
): Evaluation {
  const storeDot = outcome === 'MERGED' || input.incoming.dot === undefined
  const explanation = explainConflict(input, missed, 'RESOLVED', undefined)
  return { kind: 'write', outcome, version, storeDot, conflict: explanation }
}

function conflict(
  input: WriteInput,
  missed: Missed,
  reason: ConflictReason,
  detail?: ExplanationDetail,
): Evaluation {
  return { kind: 'conflict', explanation: explainConflict(input, missed, reason, detail) }
}

export function undoneDeletion(input: WriteInput, missed: Missed, base: MergeBase): Evaluation {
  const isBaseGone = base === 'gone' && missed.base === undefined
  return conflict(input, missed, isBaseGone ? 'BASE_GONE' : 'INCOMPATIBLE')
}

export function unknownContext(input: WriteInput, cause: UnknownCause): Evaluation {
  return { kind: 'conflict', explanation: explainUnknown(input, cause) }
}
