/**
 * Evaluates one operation on one key at apply: first the size limits, then conflict detection and
 * resolution (src/versions). It does not change the shard's state; the caller writes the result.
 *
 * The rejection messages in this file are stored in abort records and must not change (see
 * txn/stored-messages.ts).
 */
import { keyText, NEVER, type Timestamp } from '../../base/ids.ts'
import { describeValue } from '../../base/describe-value.ts'
import type { Rejection, RejectedWrite } from '../../txn/types.ts'
import { lesserExpiry } from '../../txn/participant.ts'
import { CONTEXT_OF_NOTHING, decodeContext, encodeContext } from '../../versions/context.ts'
import { loaded, storedBytes, whole, type AnyVersion } from '../../versions/outline.ts'
import { dotsPrunedSince } from '../../versions/pruned-dots.ts'
import { truncateExplanation, SIDE_BOUNDS } from '../../versions/truncate-explanation.ts'
import { withRecordEnd } from '../../versions/record-end.ts'
import { blindVersion, type Evaluation } from '../../versions/evaluate.ts'
import { evaluateOffline } from '../../versions/evaluate-offline.ts'
import type { EncodedEdit } from '../../versions/encoded-edit.ts'
import type { EvaluationRules } from '../../versions/evaluation-rules.ts'
import { endOfTtl, hasPassed } from '../../versions/expiry.ts'
import { editedVersion, editValue } from '../../versions/operations.ts'
import { asList, notAList, popList } from '../../versions/list-access.ts'
import { textBytesWithin } from '../../versions/types/json.ts'
import type { Value } from '../../versions/value.ts'
import { valueBytes } from '../../versions/value-codec.ts'
import { sideOf } from '../../versions/explain.ts'
import type {
  ConflictExplanation,
  Context,
  Dot,
  Version,
  WriteOutcome,
} from '../../versions/version.ts'
import type { IncomingWrite, WriteInput } from '../../versions/write-input.ts'
import type { OperationOf, PopOperation, WriteOperation } from '../messages/command.ts'
import { makeRejection, type EntryContext } from './entry-context.ts'
import { hasKeptExpiry } from './kept-expiry.ts'
import { isConditional } from './operation-costs.ts'
import { newReceipts, receiptProblem } from './receipts.ts'
import type { HeadWrite } from './write-heads.ts'
import { successorOf, successorOfSimple, withEmptySince } from './successor.ts'
import type { HeadEntry } from '../state/head-entry.ts'

export type Evaluated =
  | {
      readonly kind: 'write'
      readonly version: Version
      readonly outcome: WriteOutcome
      readonly storeDot: boolean
      /** For the reply: the result of an increment, list edit or merge, or what a pop took. */
      readonly returned: Value | undefined
      /** Earliest expiry of the live versions that the result was derived from; 0 = none. */
      readonly builtOnExpiry: Timestamp
      /** An increment created the value, with its TTL. */
      readonly startsTtl?: boolean
      /** Those of an offline write. They must be stored with the version. */
      readonly receipts?: readonly HeadWrite[]
    }
  /** The write was already applied and has no effect. */
  | { readonly kind: 'duplicate'; readonly version: AnyVersion }
  /** The key gets no version: a pop found no element, or an offline write stores only receipts. */
  | {
      readonly kind: 'unchanged'
      readonly outcome: WriteOutcome
      readonly returned?: Value
      readonly receipts?: readonly HeadWrite[]
    }
  | { readonly kind: 'conflict'; readonly rejected: RejectedWrite }
  | { readonly kind: 'rejected'; readonly rejection: Rejection }

const NO_CONTEXT = new Uint8Array(0)

export function evaluatePut(
  context: EntryContext,
  write: OperationOf<'put'>,
  author: string,
  entry: HeadEntry,
  tentative: Version | undefined,
): Evaluated {
  const limit = context.batch.limits.valueBytes
  const size = valueBytes(write.value)
  if (size > limit)
    return rejected(
      write,
      'VALUE_TOO_LARGE',
      `a value has at most ${limit} bytes, this one ${size}`,
    )
  return evaluateCompared(context, write, author, entry, tentative)
}

export function evaluateEdit(
  context: EntryContext,
  write: WriteOperation & EncodedEdit,
  author: string,
  entry: HeadEntry,
  tentative: Version | undefined,
): Evaluated {
  const { writeTimestamp, state, batch } = context
  const current = tentative ?? context.head(entry)
  const edited = editValue(
    loaded(current?.value),
    write,
    batch.limits.valueBytes,
    context.evaluation,
  )
  context.parsedBytes += edited.parsedBytes ?? 0
  if (edited.kind === 'rejected') return rejected(write, edited.code, edited.message)
  const expiry = firstExpiry(write, writeTimestamp)
  const { incarnation } = state
  const version = editedVersion(current, edited.value, writeTimestamp, incarnation, author, expiry)
  return {
    kind: 'write',
    version: successorOf(context, write.keyspace, current, version, tentative !== undefined),
    startsTtl: expiry !== 0 && current?.value === undefined,
    outcome: 'APPLIED',
    storeDot: true,
    returned: 'omitValue' in write ? undefined : edited.value,
    builtOnExpiry: liveExpiry(current),
  }
}

export function evaluatePop(
  context: EntryContext,
  pop: PopOperation,
  author: string,
  entry: HeadEntry,
  tentative: Version | undefined,
): Evaluated {
  const { writeTimestamp, state } = context
  const current = tentative ?? whole(context.head(entry))
  const list = asList(current?.value)
  if (list === undefined) return rejected(pop, 'TYPE_MISMATCH', notAList('pop', current!.value!))
  const { taken, rest } = popList(list, pop)
  if (rest === undefined) return { kind: 'unchanged', outcome: 'APPLIED', returned: taken }
  const version = editedVersion(current, rest, writeTimestamp, state.incarnation, author)
  return {
    kind: 'write',
    version: successorOf(context, pop.keyspace, current, version, tentative !== undefined),
    outcome: 'APPLIED',
    storeDot: true,
    returned: taken,
    builtOnExpiry: liveExpiry(current),
  }
}

type Compared = Extract<WriteOperation, { op: 'put' | 'delete' }>

/** Evaluates a put or delete, which is compared with the versions that its writer has seen. */
export function evaluateCompared(
  context: EntryContext,
  write: Compared,
  author: string,
  entry: HeadEntry,
  tentative: Version | undefined,
): Evaluated {
  const { state, batch, writeTimestamp, evaluation } = context
  const { keyspace, offline } = write
  const isPut = write.op === 'put'
  const value = isPut ? write.value : undefined
  const expiry = isPut ? requestedExpiry(write, writeTimestamp) : NEVER
  if (!isConditional(write)) {
    const isExpired = evaluation.deletesExpiredPuts && hasPassed(expiry, writeTimestamp)
    const version = overwrite(
      context,
      entry,
      tentative,
      isExpired ? undefined : value,
      expiry,
      author,
    )
    return {
      kind: 'write',
      version,
      outcome: 'APPLIED',
      storeDot: true,
      returned: undefined,
      builtOnExpiry: NEVER,
    }
  }
  const problem = offline && receiptProblem(context, write, offline, author)
  if (problem !== undefined) return rejected(write, problem.code, problem.message)
  if (offline?.receiptsOnly) {
    const receipts = newReceipts(context, write, offline, 'LOST')
    return { kind: 'unchanged', outcome: 'LOST', receipts }
  }
  const current = tentative ?? context.head(entry)
  const keepExpiry = isPut && write.keepExpiry === true
  const incoming = {
    value,
    expiry,
    hasTtl: isPut && write.ttlMicros !== undefined,
    keepExpiry,
    context: contextOf(write, evaluation),
    actor: author,
    ifAbsent: isPut && write.ifAbsent,
    author,
    mergeRules: isPut ? write.mergeRules : undefined,
    editTimes: isPut ? write.editTimes : undefined,
  }
  const policy = write.policy ?? context.rules(keyspace)!.policy
  let input: WriteInput = {
    current,
    incoming,
    policy,
    evaluation,
    prunedDots:
      evaluation.keepsPrunedDots && !offline
        ? prunedDotsOf(context, entry, current, write, incoming)
        : undefined,
    writeTimestamp,
    incarnation: state.incarnation,
    // The setting may be 1, but a clock needs room for the store and the writer.
    clockActors: Math.max(2, batch.limits.clockActors),
    valueByteLimit: batch.limits.valueBytes,
    gcPoint: state.gcPoint(keyspace),
    base: 'unfetched',
  }
  let result = withRecordEnd(
    input,
    offline ? evaluateOffline(input, offline) : context.evaluateWrite(input, write),
  )
  if (offline) context.baseBytes += context.liveBytes(entry)
  let builtOnExpiry = NEVER
  if (result.kind === 'need-base') {
    const base = context.pastVersion(entry, result.timestamp)
    if (base !== 'gone') context.baseBytes += storedBytes(base)
    if (base !== 'gone' && base.expiry > writeTimestamp) builtOnExpiry = liveExpiry(base)
    const baseSupersededAt =
      base === 'gone' ? undefined : context.supersededAt(entry, base.timestamp)
    const headFollowsBase = tentative === undefined && baseSupersededAt === current!.timestamp
    input = { ...input, base, headFollowsBase, baseSupersededAt }
    result = withRecordEnd(input, context.evaluateWrite(input, write))
  }
  return recorded(context, write, entry, tentative, input, result, builtOnExpiry)
}

/**
 * Logs the conflict of an evaluation, and completes its version.
 * @param baseExpiry that of the merge base, if the result depends on it
 */
function recorded(
  context: EntryContext,
  write: Compared,
  entry: HeadEntry,
  tentative: Version | undefined,
  input: WriteInput,
  result: Evaluation,
  baseExpiry: Timestamp,
): Evaluated {
  const { writeTimestamp, evaluation } = context
  const { keyspace, key, offline } = write
  const { current, policy, incoming } = input
  const isPut = write.op === 'put'
  let builtOnExpiry = baseExpiry
  switch (result.kind) {
    case 'write': {
      const { outcome, storeDot, conflict: explanation } = result
      const created = withEmptySince(context, entry, result.version)
      const version = successorOf(context, keyspace, current, created, tentative !== undefined)
      if (explanation !== undefined) {
        context.parsedBytes += parsedBytesOf(explanation, input)
        const merged = outcome === 'MERGED' ? sideOf(version) : undefined
        context.recordConflict({ keyspace, key, policy, outcome, explanation, merged })
      }
      // A write depends on the previous value if it was resolved, keeps the expiry, or would have
      // conflicted with an expiry.
      if (
        outcome !== 'APPLIED' ||
        incoming.keepExpiry === true ||
        hasKeptExpiry(write, outcome, version, evaluation) ||
        (policy !== 'lww' && evaluation.respectsDeletions)
      )
        builtOnExpiry = lesserExpiry(builtOnExpiry, liveExpiry(current))
      // If its own expiry passes before the commit, the write must be merged as a delete.
      if (
        outcome === 'MERGED' &&
        isPut &&
        evaluation.deletesExpiredPuts &&
        write.expiry > writeTimestamp
      )
        builtOnExpiry = lesserExpiry(builtOnExpiry, write.expiry)
      const returned = outcome === 'MERGED' ? version.value : undefined
      const written = {
        kind: 'write',
        version,
        outcome,
        storeDot,
        returned,
        builtOnExpiry,
      } as const
      if (!offline) return written
      // Every outcome depends on which of the two expiries have passed.
      const least = lesserExpiry(liveExpiry(current), liveExpiry(version))
      const receipts = newReceipts(context, write, offline, outcome)
      return { ...written, builtOnExpiry: least, receipts }
    }
    case 'duplicate':
      return result
    case 'conflict': {
      const { explanation } = result
      context.parsedBytes += parsedBytesOf(explanation, input)
      const unresolved = { outcome: undefined, explanation, merged: undefined }
      if (!isPut || !isContention(write, explanation))
        context.recordConflict({ keyspace, key, policy, ...unresolved })
      const conflict = truncateExplanation(explanation, SIDE_BOUNDS)
      return {
        kind: 'conflict',
        rejected: { keyspace, key, conflict, newest: newestContext(context, entry) },
      }
    }
    case 'reject':
      return rejected(write, result.code, result.message)
    case 'need-base':
      throw new Error('unreachable')
  }
}

/** The version of a blind write. It does not unpack a simple head. */
function overwrite(
  context: EntryContext,
  entry: HeadEntry,
  tentative: Version | undefined,
  value: Value | undefined,
  expiry: Timestamp,
  author: string,
): Version {
  const { state, writeTimestamp } = context
  const isSimple = tentative === undefined && entry.isSimple
  const head = isSimple ? undefined : (tentative ?? context.head(entry))
  const before = isSimple ? state.simplePredecessor(entry) : head
  const version = blindVersion(before, value, expiry, writeTimestamp, state.incarnation, author)
  if (isSimple) return successorOfSimple(context, entry, version)
  const marked = withEmptySince(context, entry, version)
  return successorOf(context, entry.keyspace, head, marked, tentative !== undefined)
}

/** Whether the writer only has to order its fields again, against a newer version. */
function isContention(
  { examinedAt }: OperationOf<'put'>,
  { reason, theirs }: ConflictExplanation,
): boolean {
  return (
    examinedAt !== undefined && reason === 'OVERLAPPING_EDITS' && theirs!.timestamp > examinedAt
  )
}

/** The expiry that a put asks for if it is written at `at`. */
export function requestedExpiry(
  put: Extract<WriteOperation, { op: 'put' }>,
  at: Timestamp,
): Timestamp {
  return put.ttlMicros === undefined ? put.expiry : endOfTtl(at, put.ttlMicros)
}

/** The expiry of a value that an edit creates at `at`. */
export function firstExpiry(edit: WriteOperation & EncodedEdit, at: Timestamp): Timestamp {
  return edit.ttlMicros === undefined ? NEVER : endOfTtl(at, edit.ttlMicros)
}

/** An upper bound on the JSON that resolving a conflict has parsed. */
function parsedBytesOf(
  { base, theirs, mine }: ConflictExplanation,
  { policy, current, base: stored }: WriteInput,
): number {
  if (policy === 'abort' || policy === 'lww') return 0
  if (mine.value?.type !== 'json' || theirs?.value?.type !== 'json') return 0
  const textBytes = (side: Pick<AnyVersion, 'value'> | undefined): number =>
    side?.value?.type === 'json' ? textBytesWithin(storedBytes(side)) : 0
  // The side of an outline is only an excerpt.
  const wholeBase = base?.value !== undefined && typeof stored !== 'string' ? stored : base
  return textBytes(wholeBase) + textBytes(current) + textBytes(mine)
}

/** The context that a read of the key would return now. */
function newestContext(context: EntryContext, entry: HeadEntry): Uint8Array {
  const version = context.head(entry)
  const isAbsent = version?.value === undefined && context.evaluation.respectsDeletions
  if (version === undefined && !isAbsent) return NO_CONTEXT
  const { incarnation } = context.state
  const seen = version
    ? { incarnation, timestamp: version.timestamp, clock: version.clock }
    : CONTEXT_OF_NOTHING
  return encodeContext(entry.keyspace, entry.key, isAbsent ? { ...seen, isAbsent } : seen)
}

/** See `WriteInput.prunedDots`. They matter only to a named writer with a context or own dots. */
function prunedDotsOf(
  context: EntryContext,
  entry: HeadEntry,
  current: AnyVersion | undefined,
  { ownDots }: Compared,
  { actor, context: seen }: IncomingWrite,
): readonly Dot[] | undefined {
  if (current === undefined || actor === '' || seen === 'invalid') return undefined
  if (seen === 'none' && ownDots.length === 0) return undefined
  const since = seen === 'none' ? 0 : seen.clock.dropped
  return dotsPrunedSince(current, since, (at) => context.prunedPage(entry, at))
}

function contextOf(
  { keyspace, key, context }: Compared,
  { hasAbsentContexts, hasUnseenContexts }: EvaluationRules,
): Context | 'none' | 'invalid' {
  if (context.length === 0) return 'none'
  const decoded = decodeContext(keyspace, key, context)
  // Under the rules of an old entry, these contexts do not decode.
  if (decoded?.isAbsent && !hasAbsentContexts) return 'invalid'
  if (decoded?.isUnseen && !hasUnseenContexts) return 'invalid'
  return decoded ?? 'invalid'
}

/** The expiry of a live version; 0 if it is a tombstone or never expires. */
function liveExpiry(version: AnyVersion | undefined): Timestamp {
  return version?.value === undefined ? NEVER : version.expiry
}

/** Prefixes the message with the key, because a transaction can have many. */
function rejected({ key }: WriteOperation, code: Rejection['code'], message: string): Evaluated {
  return {
    kind: 'rejected',
    rejection: makeRejection(code, `key "${describeValue(keyText(key))}": ${message}`),
  }
}
