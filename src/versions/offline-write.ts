/** What makes a put or delete the result of offline edits. See `OfflineWrite` in kv.proto. */
import type { PatchStep } from './json/patch-steps.ts'
import type { OfflineBase } from './offline-base.ts'

/** An element's index is its number on the wire and in the log. */
export const OFFLINE_STARTS = ['same', 'deleted', 'expired'] as const

/** The edits of one key that one writer has numbered from `first` to `last`. */
export interface EditRange {
  /** Its bytes as Latin-1. */
  readonly writer: string
  readonly first: number
  readonly last: number
}

/** All times are in microseconds. */
export interface OfflineWrite extends OfflineBase {
  readonly edits: readonly EditRange[]
  /** When the last edit was made, by the writer's clock. */
  readonly date: number
  /** No commit of one of the edits can precede this time; 0 = unknown. */
  readonly since: number
  /** Whether the edits continue from the base, or start a new value. */
  readonly start: (typeof OFFLINE_STARTS)[number]
  /** There are only increments, list edits and patches. */
  readonly relative: boolean
  /** Set if the edits only added elements at the ends of a list: how many at each. */
  readonly added?: { readonly prepended: number; readonly appended: number }
  /** The writer's last commit that is in the base and not in the context; 0 = none. */
  readonly ownAt: number
  /** The value of the base had been created by this time; 0 = by that of the context. */
  readonly createdBy: number
  /** What the writer has read of the base's version. Needs evaluation version 12. */
  readonly read?: { readonly author: string; readonly expiry: number }
  /** Only in a delete, which then leaves the key as it is. Needs evaluation version 13. */
  readonly receiptsOnly?: true
  /** Steps of the kind `test`, which must hold for the stored document. */
  readonly tests: readonly PatchStep[]
}
