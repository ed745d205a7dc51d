/**
 * A conflict may be detected long after its base was deleted or has expired. Its record repeats
 * that value, and must not keep it for another whole retention.
 */
import { evaluateWrite, type Evaluation } from './evaluate.ts'
import type { ConflictExplanation } from './version.ts'
import type { WriteInput } from './write-input.ts'

/** Evaluates a write whose base was fetched, and sets `baseEndedAt` in its explanation. */
export function evaluateWithBase(input: WriteInput): Evaluation {
  const result = evaluateWrite(input)
  const { base, baseSupersededAt, evaluation, writeTimestamp: now } = input
  if (!evaluation.collectsConflicts || typeof base === 'string' || base.value === undefined)
    return result
  const dated = (explanation: ConflictExplanation): ConflictExplanation => {
    const { theirs, recreatedAt } = explanation
    const wasDeleted = theirs?.value === undefined || recreatedAt !== undefined
    const baseEndedAt = Math.min(base.expiry || now, wasDeleted ? (baseSupersededAt ?? now) : now)
    return baseEndedAt < now ? { ...explanation, baseEndedAt } : explanation
  }
  if (result.kind === 'conflict') return { ...result, explanation: dated(result.explanation) }
  if (result.kind !== 'write' || result.conflict === undefined) return result
  return { ...result, conflict: dated(result.conflict) }
}
