/**
 * Read-modify-write operations (increments and list edits) and their results. Each value type in
 * types/ defines the edits that it supports.
 */
import type { Scalar, Value } from './value.ts'

/** Append, prepend (keeping the given order), or remove all equal elements. */
export const LIST_EDITS = ['append', 'prepend', 'remove'] as const

export interface ListEdit {
  readonly op: (typeof LIST_EDITS)[number]
  readonly elements: readonly Scalar[]
}

export type Edit = { readonly op: 'increment'; readonly by: bigint } | ListEdit

const ZERO: Value = { type: 'int', value: 0n }
const NO_ELEMENTS: Value = { type: 'list', value: [] }

/** The value that each operation starts from if the key is absent or deleted. */
export const INITIAL_VALUES: { readonly [Op in Edit['op']]: Value } = {
  increment: ZERO,
  append: NO_ELEMENTS,
  prepend: NO_ELEMENTS,
  remove: NO_ELEMENTS,
}

export type EditResult =
  | { readonly kind: 'edited'; readonly value: Value }
  | {
      readonly kind: 'rejected'
      readonly code: 'TYPE_MISMATCH' | 'OVERFLOW' | 'VALUE_TOO_LARGE'
      readonly message: string
    }
