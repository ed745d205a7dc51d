/**
 * Evaluates an offline edit as the SDKs before 0.16.0 sent it: a put or delete with a context and
 * _own dots_, the ascending counters of its actor's edits since that context. The last one is the
 * write's dot. The clock shows whether the edit is stored already, and history has its base.
 *
 * Gateways refuse such a write, but logs have them. The results must never change, nor the
 * messages, which abort records store (txn/stored-messages.ts).
 */
import { NEVER } from '../base/ids.ts'
import { actorProblem } from '../versions/actor.ts'
import {
  compareWithHead,
  compareWithNothing,
  FOLLOWS,
  unknown,
  type Comparison,
} from '../versions/compare.ts'
import { mayHaveExpired } from '../versions/deletions.ts'
import { fieldOrderOf } from '../versions/evaluate-offline.ts'
import * as steps from '../versions/evaluate.ts'
import type { Missed } from '../versions/explain.ts'
import { spanOfVersion } from '../versions/json/field-order.ts'
import type { AnyVersion } from '../versions/outline.ts'
import { resolveConflict } from '../versions/resolve.ts'
import { counterOf, greatestCounter } from '../versions/vector-clock.ts'
import type { Context } from '../versions/version.ts'
import type { WriteInput } from '../versions/write-input.ts'
import type { WriteRules } from '../versions/write-rules.ts'

export interface OwnDots {
  /** Not empty. */
  readonly ownDots: readonly number[]
  /** For a put: when its writer deleted the value that it had read. */
  readonly deletedAt?: number | undefined
  /** How far the last dot may be ahead of the write's timestamp. */
  readonly aheadMicrosMax: number
}

export function evaluateOwnDots(
  given: WriteInput,
  edit: OwnDots,
  entryRules: WriteRules,
): steps.Evaluation {
  const { ownDots } = edit
  const input = inputOf(given, edit, entryRules)
  const early = checkDots(input, edit) ?? steps.checkAbsence(input)
  if (early !== undefined) return early
  const context = steps.usableContext(input)
  if (typeof context === 'string') return steps.unknownContext(input, context)
  if (ownDots[0]! <= greatestCounter(context.clock))
    return invalid('an own dot must be above every counter of its context')
  const first = { ...input.incoming, dot: { actor: input.incoming.actor, counter: ownDots[0]! } }
  const rules: WriteRules = {
    ...entryRules,
    hasStayedEmpty: () => entryRules.hasStayedEmpty({ ...input, incoming: first }, context),
    // A new value inherits no expiry.
    ...(input.incoming.recreates && {
      missesNewExpiry: () => false,
      missesHiddenExpiry: () => false,
    }),
  }
  const found = steps.findMissed(input, context, compare(input, context, ownDots), rules)
  if ('kind' in found) return found
  // These SDKs set `keepExpiry` for increments and list edits.
  return applyPolicy(input, context, found, rules, given.incoming.keepExpiry === true)
}

function inputOf(
  given: WriteInput,
  { ownDots, deletedAt = 0 }: OwnDots,
  rules: WriteRules,
): WriteInput {
  const input = rules.withExpiredPutAsDelete(given)
  const { actor, value, editTimes } = input.incoming
  const dot = { actor, counter: ownDots.at(-1)! }
  // The delete does not count if the put has expired, or if an earlier commit has stored it.
  const recreates =
    input === given && input.current !== undefined && steps.newestCounterOfWriter(input) < deletedAt
  return {
    ...input,
    incoming: { ...input.incoming, dot, recreates, editTimes: value && editTimes },
  }
}

/** The result of an edit that is malformed, stored already, or dated too far ahead. */
function checkDots(
  input: WriteInput,
  { ownDots, aheadMicrosMax }: OwnDots,
): steps.Evaluation | undefined {
  const problem = actorProblem(input.incoming.actor)
  if (problem !== undefined) return invalid(problem)
  let last = 0
  for (const counter of ownDots) {
    if (!Number.isSafeInteger(counter) || counter <= last)
      return invalid(`own dots must be rising positive integers, ${counter} comes after ${last}`)
    last = counter
  }
  if (input.current !== undefined && steps.newestCounterOfWriter(input) === last)
    return { kind: 'duplicate', version: input.current }
  const ahead = last - input.writeTimestamp
  if (ahead <= aheadMicrosMax) return undefined
  const message = `the edit is dated ${ahead} µs ahead of the store's clock`
  return { kind: 'reject', code: 'CLOCK_AHEAD', message }
}

/** Without the record of pruned entries, this may reject a harmless write, but accepts no other. */
function compare(input: WriteInput, context: Context, ownDots: readonly number[]): Comparison {
  const { current: head, gcPoint, prunedDots, incoming } = input
  if (head === undefined) {
    // The edit may have been applied, deleted and collected since.
    if (ownDots[0]! <= gcPoint) return unknown('COLLECTED')
    return compareWithNothing(context, context.timestamp === 0 ? NEVER : gcPoint)
  }
  const { actors, counters, dropped } = head.clock
  const newest = steps.newestCounterOfWriter(input)
  if (ownDots.at(-1)! < newest) return unknown('OWN_DOT_OLD')
  if (prunedDots === undefined && ownDots[0]! <= dropped) return unknown('PRUNED')
  const contained = counterOf(context.clock, incoming.actor) >= newest || ownDots.includes(newest)
  if (!contained) return unknown('PREVIOUS_DOT_MISSING')
  const hasUnknownEntries = prunedDots === undefined && dropped > context.clock.dropped
  if (newest === 0 && hasUnknownEntries) return unknown('PRUNED')
  const comparison = compareWithHead(context, head)
  if (comparison.kind !== 'missed' || hasUnknownEntries) return comparison
  const hasSeen = (actor: string, counter: number): boolean =>
    counter <=
    Math.max(actor === incoming.actor ? ownDots.at(-1)! : 0, counterOf(context.clock, actor))
  const hasMissedOnlyItself =
    actors.every((actor, at) => hasSeen(actor, counters[at]!)) &&
    (prunedDots ?? []).every(({ actor, counter }) => hasSeen(actor, counter))
  return hasMissedOnlyItself ? FOLLOWS : comparison
}

function applyPolicy(
  input: WriteInput,
  context: Context,
  { head, base: read }: Missed,
  rules: WriteRules,
  relative: boolean,
): steps.Evaluation {
  const { policy, evaluation } = input
  const { value, expiry, dot, recreates, mergeRules } = input.incoming
  const isAssumed = context.isAbsent === true && assumesExpiry(input, read)
  const asSeen = read && context.isAbsent && !isAssumed ? { ...read, value: undefined } : read
  const recreatedAt = rules.recreationMissed(input, context, asSeen)
  const missed = { head, relation: 'CONCURRENT', base: asSeen, recreatedAt } as const
  const base = steps.mergeBaseOf(input, context, missed, rules)
  // The value of a put after a delete is new, so only the delete is merged.
  const mine = { value: recreates ? undefined : value, dot: dot! }
  const merging = { ...input, incoming: { ...input.incoming, value: mine.value } }
  const isNeverMerged =
    isAssumed && evaluation.respectsDeletions && (policy === 'auto' || policy === 'text')
  if (
    rules.undoesDeletion(merging, missed) ||
    (isNeverMerged && (value ?? head.value) !== undefined)
  )
    return steps.undoneDeletion(input, missed, base)
  // If several versions follow the base, any may have the other edit of a field.
  const theirs = input.headFollowsBase && asSeen ? spanOfVersion(head, asSeen.clock) : undefined
  const resolution = resolveConflict(policy, base, head, mine, {
    valueByteLimit: input.valueByteLimit,
    evaluation,
    mergesCreations: context.isAbsent === true || value?.type === 'json',
    relative,
    paths: mergeRules,
    fieldOrder: evaluation.datesFields ? fieldOrderOf(input, theirs) : undefined,
  })
  if (resolution.kind !== 'merged') return steps.resultOf(input, missed, resolution, rules)
  // An edit that only repeats the expiry that it read asks for no change of it.
  const repeats = evaluation.keepsUnchangedExpiry && expiry !== 0 && expiry === asSeen?.expiry
  const merged = recreates ? { ...resolution, value } : resolution
  return steps.resultOf(repeats ? steps.keepingExpiry(input) : input, missed, merged, rules)
}

/**
 * Whether the writer has marked its context as absent because it assumed an expiry, and not because
 * a read found no value. It says so with `deletedAt`, and a base that never expired shows it too.
 */
function assumesExpiry(input: WriteInput, base: AnyVersion | undefined): boolean {
  if (!input.evaluation.checksAssumedExpiries) return false
  return (
    input.incoming.recreates === true || (base?.value !== undefined && !mayHaveExpired(input, base))
  )
}

function invalid(message: string): steps.Evaluation {
  return { kind: 'reject', code: 'INVALID_ARGUMENT', message }
}
