/**
 * Evaluates a write of offline edits. A device reads a stock of 10 and sells 1, another client sets
 * the stock to 15, and a week later the device sends 9 with its context and its base, the 10:
 *
 * 1. Compare (compare.ts). The head's clock has an event that the context lacks: a missed write.
 * 2. Check that the head is still the value that was edited: it has not been deleted, expired or
 *    been created again since. Every live version has its creation time for this.
 * 3. Merge against the base in the write, which gives 14. No step reads history, so the retention
 *    does not matter.
 *
 * Receipts have already shown that none of the edits is stored (shard/evaluation/receipts.ts). The
 * clock therefore need not identify them, and two sessions of one actor merge like two devices.
 *
 * Every replica evaluates the write at apply, so the result must depend only on the input. The
 * table in docs/internals/versions.md "Offline edits" has the rules in the order of `decide`.
 */
import { timestamp } from '../base/ids.ts'
import { hasSeen } from './compare.ts'
import { CONTEXT_OF_NOTHING } from './context.ts'
import { hasStayedEmpty } from './deletions.ts'
import type { Evaluation } from './evaluate.ts'
import { hasPassed } from './expiry.ts'
import { sideOf } from './explain.ts'
import { givenOrder, laterOf, type FieldOrder, type TimeSpan } from './json/field-order.ts'
import { applyPatch } from './json/patch.ts'
import { keptVersion, mergedVersion, newVersion } from './new-version.ts'
import { applySplice, digestOf } from './offline-base.ts'
import type { OfflineWrite } from './offline-write.ts'
import { editValue } from './operations.ts'
import { loaded, whole, type AnyVersion } from './outline.ts'
import { resolveConflict } from './resolve.ts'
import { listLength, sliceList } from './types/list.ts'
import { valuesEqual } from './value-codec.ts'
import type { Value } from './value.ts'
import {
  advanceClock,
  compareDots,
  counterOf,
  EMPTY_CLOCK,
  greatestCounter,
} from './vector-clock.ts'
import type {
  ConflictExplanation,
  ConflictReason,
  ConflictSide,
  Context,
  Dot,
  ExplanationDetail,
  UnknownCause,
  Version,
} from './version.ts'
import type { WriteInput } from './write-input.ts'

/** A write, with what the rules ask about it. */
interface Edit {
  /** With the write's dot and expiry. If that expiry has passed, the write is a delete. */
  readonly input: WriteInput
  readonly offline: OfflineWrite
  /** Undefined unless it is a context of this key and this incarnation. */
  readonly context: Context | undefined
  /** Orders `lww`. The dot in the clock may be higher, since an actor's counter always rises. */
  readonly dated: Dot
  /** Undefined = there was no value. With a digest, this is only its start. */
  readonly base: Value | undefined
  readonly isHeadTheBase: boolean
  /** It is a put, and the expiry that its value would get has passed. */
  readonly hasExpired: boolean
}

export function evaluateOffline(given: WriteInput, offline: OfflineWrite): Evaluation {
  const edit = editOf(given, offline)
  const { context } = given.incoming
  if (edit.base !== undefined && offline.ownAt === 0 && edit.context === undefined)
    return unknownContext(edit, typeof context === 'string' ? 'MALFORMED' : 'OTHER_INCARNATION')
  if (given.incoming.ifAbsent && given.current?.value !== undefined) return conflict(edit, 'EXISTS')
  return decide(edit)
}

/** The first rule that applies decides. */
function decide(edit: Edit): Evaluation {
  const { input, offline, base, dated } = edit
  const { current: head, incoming, policy } = input
  if (hasSeenHead(edit) && edit.isHeadTheBase) return applied(input)
  // A delete that removed nothing does not count, not even as the later write.
  if (edit.isHeadTheBase && hasStayedEmpty(input, edit.context ?? CONTEXT_OF_NOTHING))
    return applied(input)
  if (policy === 'lww' && head !== undefined && compareDots(head.dot, dated) > 0)
    return resolved(edit, 'LOST', keptVersion(input, head))
  const creates = base === undefined || offline.start !== 'same'
  // Increments of a value that has expired are no deletion of it: their writer expects a value.
  const deletes = incoming.value === undefined && !(edit.hasExpired && incoming.keepExpiry === true)
  if (head?.value === undefined && (creates || deletes)) return applied(input)
  // Neither an expiry that has passed, nor one that was only assumed, removes an unseen value.
  const replaces = policy === 'lww' && !offline.relative
  if (edit.hasExpired || (offline.start === 'expired' && !replaces))
    return conflict(edit, 'INCOMPATIBLE')
  if (policy === 'lww') return lastWriteWins(edit)
  if (policy === 'abort') return conflict(edit, 'POLICY_ABORT')
  if (head?.value === undefined) return conflict(edit, 'INCOMPATIBLE')
  if (mayBeRecreated(edit, head)) {
    const { recreatedAt } = head
    return recreatedAt === undefined
      ? conflict(edit, 'BASE_GONE')
      : { kind: 'conflict', explanation: { ...explain(edit, 'INCOMPATIBLE'), recreatedAt } }
  }
  return passesTests(edit) ? merge(edit, whole(head)) : conflict(edit, 'TEST_FAILED')
}

function lastWriteWins(edit: Edit): Evaluation {
  const { input, dated } = edit
  // The key's deletion has been collected, and may have been later than the edit.
  if (input.current === undefined && dated.counter <= input.gcPoint)
    return unknownContext(edit, 'COLLECTED')
  if (!passesTests(edit)) return conflict(edit, 'TEST_FAILED')
  return resolved(edit, 'WON', newVersion(input))
}

function merge(edit: Edit, head: Version): Evaluation {
  const { input, offline, base, isHeadTheBase, context } = edit
  const { value, mergeRules } = input.incoming
  const merged = (result: Value | undefined): Evaluation =>
    resolved(edit, 'MERGED', mergedVersion(input, result))
  const isContinued = value !== undefined && offline.start === 'same'
  // A field under `lww` that was changed and changed back may still win, so documents always merge.
  const areDocuments = isContinued && value.type === 'json' && base?.type === 'json'
  if (isHeadTheBase && !areDocuments) return merged(value)
  if (!isContinued) return conflict(edit, 'INCOMPATIBLE')
  // A put of a list by a writer that never read the key would double the list.
  const knewOfNoValue = context?.isAbsent === true || offline.ownAt > 0
  const start = isHeadTheBase ? head.value : offline.baseDigest === undefined ? base : 'gone'
  const mine = { value, dot: edit.dated }
  const result = resolveConflict(input.policy, start, head, mine, {
    valueByteLimit: input.valueByteLimit,
    evaluation: input.evaluation,
    mergesCreations: knewOfNoValue || offline.relative || value.type === 'json',
    relative: offline.relative,
    paths: mergeRules,
    fieldOrder: fieldOrderOf(input),
  })
  if (result.kind === 'merged') return merged(result.value)
  const extended = withAddedElements(edit, head.value)
  if (extended !== undefined) return merged(extended)
  return result.kind === 'rejected' && result.reason !== 'BASE_GONE'
    ? conflict(edit, result.reason, result.detail)
    : conflict(edit, 'INCOMPATIBLE')
}

/**
 * Elements that were only added at the ends of a list clash with no other change, even if equal
 * elements make the diffs ambiguous. Undefined for other edits, or if the list would be too large.
 */
function withAddedElements({ input, offline }: Edit, stored: Value | undefined): Value | undefined {
  const { value } = input.incoming
  if (offline.added === undefined || value?.type !== 'list') return undefined
  const length = listLength(value)
  const ends = [
    { op: 'prepend', elements: sliceList(value, 0, offline.added.prepended).value },
    { op: 'append', elements: sliceList(value, length - offline.added.appended, length).value },
  ] as const
  let list = stored
  for (const end of ends) {
    const result = editValue(list, end, input.valueByteLimit, input.evaluation)
    if (result.kind !== 'edited') return undefined
    list = result.value
  }
  return list
}

// ---- what the rules ask -------------------------------------------------------------------------

function editOf(given: WriteInput, offline: OfflineWrite): Edit {
  const { current: head, incoming, writeTimestamp } = given
  const { actor, value } = incoming
  const dated = { actor, counter: Math.min(offline.date, writeTimestamp) }
  const counter = Math.max(dated.counter, counterOf(head?.clock ?? EMPTY_CLOCK, actor) + 1)
  const context = usableContext(given)
  const base = offline.baseSplice && applySplice(offline.baseSplice, value)
  const isHeadTheBase = isBase(loaded(head?.value), base, offline)
  // A put without an expiry removes only the one that its writer has read.
  const readExpiry = offline.read?.expiry ?? 0
  const missesExpiry =
    incoming.expiry === 0 &&
    readExpiry > 0 &&
    head?.value !== undefined &&
    head.expiry !== readExpiry
  const keepExpiry = (incoming.keepExpiry === true || missesExpiry) && offline.start === 'same'
  // Under `lww` a put replaces a deletion, and in an older entry also a value with its expiry.
  const mayInherit = given.evaluation.keepsHiddenExpiry && head?.value !== undefined
  const isWhole = given.policy === 'lww' && !offline.relative && !isHeadTheBase && !mayInherit
  const inherits = keepExpiry && !isWhole && head?.value !== undefined
  const expiry = inherits ? head.expiry : incoming.expiry
  const hasExpired = value !== undefined && hasPassed(expiry, writeTimestamp)
  const live = hasExpired ? undefined : value
  const write = {
    ...incoming,
    value: live,
    expiry,
    keepExpiry: keepExpiry && !isWhole,
    dot: { actor, counter },
    editTimes: live && incoming.editTimes,
    recreates: live !== undefined && offline.start !== 'same',
  }
  const input = { ...given, incoming: write }
  return { input, offline, context, dated, base, isHeadTheBase, hasExpired }
}

function usableContext({ incoming: { context }, incarnation }: WriteInput): Context | undefined {
  if (typeof context === 'string') return undefined
  return context.incarnation === incarnation || context.timestamp === 0 ? context : undefined
}

function isBase(stored: Value | undefined, base: Value | undefined, offline: OfflineWrite) {
  if (stored === undefined || base === undefined) return stored === base
  const { baseDigest } = offline
  return baseDigest ? digestOf(stored).equals(baseDigest) : valuesEqual(stored, base)
}

/** Whether the writer has read the head, or written it. */
function hasSeenHead(edit: Edit): boolean {
  const { input, offline, context } = edit
  const head = input.current
  if (head === undefined || head.timestamp === offline.ownAt) return true
  if (context === undefined || hasSeen(context.clock, head.clock) !== 'yes') return false
  // A clock starts anew once its key is collected, so an old context may cover a new value.
  return !mayBeRecreated(edit, head)
}

/** Whether the value of the base may have been deleted, and that of the head be another one. */
function mayBeRecreated({ input, offline, context, base }: Edit, head: AnyVersion): boolean {
  if (base === undefined || head.value === undefined) return false
  const createdBy = offline.createdBy || (context?.timestamp ?? offline.ownAt)
  // A head from before evaluation version 11, or from a backup, may lack its creation time. It
  // has that time unless the GC point has passed the deletion before it.
  return (head.recreatedAt ?? Math.min(head.timestamp, input.gcPoint)) > createdBy
}

/**
 * How the edits of a field with the rule `lww` are ordered. Unless the write has the times of its
 * edits, it counts as one edit.
 * @param theirs when the other edit may have been made
 */
export function fieldOrderOf(
  { current, incoming: { dot, editTimes, mergeRules } }: WriteInput,
  theirs: TimeSpan = { from: 0, to: greatestCounter(current!.clock) },
): FieldOrder | undefined {
  if (mergeRules === undefined) return undefined
  if (editTimes !== undefined) return givenOrder(editTimes.fields)
  const later = laterOf(theirs, { from: dot!.counter, to: dot!.counter })
  return { covers: () => false, laterSide: () => later }
}

function passesTests({ input, offline: { tests } }: Edit): boolean {
  if (tests.length === 0) return true
  const stored = loaded(input.current?.value)
  return stored?.type === 'json' && applyPatch(stored.value, tests, Infinity).kind === 'edited'
}

// ---- results ------------------------------------------------------------------------------------

function applied(input: WriteInput): Evaluation {
  const version = newVersion(input)
  return { kind: 'write', outcome: 'APPLIED', version, storeDot: false, conflict: undefined }
}

function resolved(edit: Edit, outcome: 'MERGED' | 'WON' | 'LOST', version: Version): Evaluation {
  const storeDot = outcome === 'MERGED'
  return { kind: 'write', outcome, version, storeDot, conflict: explain(edit, 'RESOLVED') }
}

function conflict(edit: Edit, reason: ConflictReason, detail?: ExplanationDetail): Evaluation {
  return { kind: 'conflict', explanation: { ...explain(edit, reason), ...(detail && { detail }) } }
}

function unknownContext(edit: Edit, cause: UnknownCause): Evaluation {
  return conflict(edit, 'UNKNOWN_CONTEXT', { kind: 'unknown', cause })
}

function explain(edit: Edit, reason: ConflictReason): ConflictExplanation {
  const { current: head, incoming, writeTimestamp } = edit.input
  const { actor, counter } = edit.dated
  const known = edit.context?.clock ?? EMPTY_CLOCK
  const next = Math.max(counter, counterOf(known, actor) + 1, known.dropped + 1)
  // Only a forged context has the greatest counter, but a higher one could not be encoded.
  const clock = Number.isSafeInteger(next) ? advanceClock(known, actor, next) : known
  const { value, author } = incoming
  return {
    relation:
      reason === 'UNKNOWN_CONTEXT' ? 'UNKNOWN' : reason === 'EXISTS' ? 'EXISTS' : 'CONCURRENT',
    reason,
    base: baseSideOf(edit),
    theirs: head && sideOf(head),
    mine: { timestamp: writeTimestamp, clock, value, author },
  }
}

function baseSideOf({ input, offline, context, base }: Edit): ConflictSide | undefined {
  if (base === undefined) return undefined
  return {
    timestamp: timestamp(offline.ownAt || (context?.timestamp ?? 0)),
    clock: context?.clock ?? EMPTY_CLOCK,
    value: base,
    author: offline.ownAt > 0 ? input.incoming.author : (offline.read?.author ?? ''),
    ...(offline.baseDigest && { truncated: true }),
  }
}
