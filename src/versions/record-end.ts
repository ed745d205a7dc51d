/**
 * A record of the conflict log repeats values of its key, and must not outlive them by more than
 * the retention. It ends in one of two ways:
 *
 * - A value in it has a TTL, or was deleted before the conflict. The record then has `endsAt`.
 * - Its key has no value, or got its value after the conflict. The head shows that.
 *
 * Otherwise it stays until the log is full.
 */
import type { Evaluation } from './evaluate.ts'
import { withExpiries } from './explain.ts'
import type { AnyVersion } from './outline.ts'
import type { ConflictExplanation } from './version.ts'
import type { WriteInput } from './write-input.ts'

/** Sets `endsAt` and the expiries of the sides in the explanation of `result`, if it has one. */
export function withRecordEnd(input: WriteInput, result: Evaluation): Evaluation {
  if (!input.evaluation.collectsConflicts) return result
  if (result.kind === 'conflict')
    return { ...result, explanation: dated(input, result.explanation) }
  if (result.kind !== 'write' || result.conflict === undefined) return result
  return { ...result, conflict: dated(input, result.conflict) }
}

function dated(input: WriteInput, explanation: ConflictExplanation): ConflictExplanation {
  const { base, current, incoming, baseSupersededAt, writeTimestamp } = input
  const isDeleted = current?.value === undefined
  // A tombstone that removed nothing may repeat an expiry, but has no value that it ends.
  const expiry = current?.emptySince === undefined ? current?.expiry : 0
  const ends: (number | undefined)[] = [expiry || (isDeleted ? current?.timestamp : undefined)]
  if (incoming.expiry !== 0) ends.push(Math.max(incoming.expiry, writeTimestamp))
  if (typeof base !== 'string' && base.value !== undefined) {
    ends.push(base.expiry)
    if (isDeleted || explanation.recreatedAt !== undefined) ends.push(baseSupersededAt)
  }
  // An offline write brings its own base, and a rejected value may be an edit of a collected one.
  const createdAt = current?.recreatedAt ?? 0
  const readAt = (explanation.base?.value && explanation.base.timestamp) || Infinity
  if (readAt < createdAt || explanation.recreatedAt !== undefined) ends.push(createdAt)
  const endsAt = Math.min(...ends.map((end) => end || Infinity))
  const full = input.evaluation.explainsExpiries ? withExpiries(input, explanation) : explanation
  return endsAt === Infinity ? full : { ...full, endsAt }
}

/**
 * Whether a record has ended. A stored head may not say when the key got its value,
 * so the key may have been deleted just before it was written.
 * @param head that of the record's key, as a reader sees it now
 * @param horizon one retention ago
 */
export function hasEnded(
  { at, endsAt }: { readonly at: number; readonly endsAt: number },
  head: AnyVersion | undefined,
  horizon: number,
): boolean {
  const hasLivedOn = head?.value !== undefined && (head.recreatedAt ?? head.timestamp) <= at
  return endsAt <= horizon || (at <= horizon && !hasLivedOn)
}
