/**
 * How a node divides apply into steps, and how many values it keeps meanwhile. These limits differ
 * between replicas and over time, so no result may depend on them.
 *
 * The unit of *work* is one byte of a value of any type that is parsed, searched or compared.
 */
import type { RowFetch } from '../reads/row-fetch.ts'

export interface ApplyLimits {
  /** The work after which an entry pauses. */
  readonly stepWork: number
  /**
   * The bytes of large values that an entry keeps: of those that it fetches, of those that it
   * supersedes, and of those that it loads again.
   */
  readonly keptBytes: number
  /** The estimated bytes of one engine read. */
  readonly sliceBytes: number
}

export const APPLY_LIMITS: ApplyLimits = {
  stepWork: 1 << 20,
  keptBytes: 8 << 20,
  sliceBytes: 4 << 20,
}

/** An entry under these limits never pauses once it has begun. */
export const NO_LIMITS: ApplyLimits = { ...APPLY_LIMITS, stepWork: Infinity, keptBytes: Infinity }

/** The work of an operation, a condition or a validated row, apart from its values. */
export const ITEM_WORK = 256

/** Why an entry stops for now. Apply it again after the wait. */
export type ApplyWait<Rows = RowFetch> =
  /** It needs these rows from the engine. */
  | { readonly kind: 'needs'; readonly fetch: Rows }
  /** A step has ended, so it continues in a later turn of the event loop. */
  | { readonly kind: 'paused' }
  /** It cannot begin until the engine has written the earlier entries. */
  | { readonly kind: 'blocked' }

export const PAUSED: ApplyWait<never> = { kind: 'paused' }
export const BLOCKED: ApplyWait<never> = { kind: 'blocked' }

/** A part of an entry that may pause. */
export type Steps<Result> = Generator<ApplyWait, Result, void>
