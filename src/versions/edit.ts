/**
 * Read-modify-write operations (increments and list edits) and their results. Each value type in
 * types/ defines the edits that it supports.
 */
import type { Scalar, Value } from './value.ts'

export type Edit =
  | { readonly op: 'increment'; readonly by: bigint }
  | {
      /** Append, prepend (keeping the given order), or remove all equal elements. */
      readonly op: 'append' | 'prepend' | 'remove'
      readonly elements: readonly Scalar[]
    }

export type EditResult =
  | { readonly kind: 'edited'; readonly value: Value }
  | {
      readonly kind: 'rejected'
      readonly code: 'TYPE_MISMATCH' | 'OVERFLOW' | 'VALUE_TOO_LARGE'
      readonly message: string
    }
