/**
 * The result of a merge: a value (`undefined` = deleted), or the reason why the two changes cannot
 * be merged.
 */
import type { Value } from './value.ts'
import type { ConflictReason, ExplanationDetail } from './version.ts'

export type MergeResult =
  | { readonly kind: 'merged'; readonly value: Value | undefined }
  | {
      readonly kind: 'rejected'
      readonly reason: ConflictReason
      readonly detail: ExplanationDetail | undefined
    }

export function merged(value: Value | undefined): MergeResult {
  return { kind: 'merged', value }
}

export function unmergeable(reason: ConflictReason, detail?: ExplanationDetail): MergeResult {
  return { kind: 'rejected', reason, detail }
}
