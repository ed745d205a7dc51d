/**
 * Read-modify-write operations (increments, list edits and patches) and their results. Each value
 * type in types/ defines the edits that it supports.
 */
import type { PatchStep } from './json/patch-steps.ts'
import type { JsonValue, Scalar, Value } from './value.ts'

/** Append, prepend (keeping the given order), or remove all equal elements. */
export const LIST_EDITS = ['append', 'prepend', 'remove'] as const

export interface ListEdit {
  readonly op: (typeof LIST_EDITS)[number]
  readonly elements: readonly Scalar[]
}

/** A JSON Patch or a JSON Merge Patch of a document. Needs evaluation version 5. */
export type DocumentEdit = (
  | { readonly op: 'patch'; readonly steps: readonly PatchStep[] }
  | { readonly op: 'mergePatch'; readonly patch: JsonValue }
) & {
  /** The edit is rejected if the key has no value. Needs evaluation version 6. */
  readonly ifExists?: true
}

export type Edit<Lists = ListEdit> =
  | { readonly op: 'increment'; readonly by: bigint }
  | Lists
  | DocumentEdit

const ZERO: Value = { type: 'int', value: 0n }
const NO_ELEMENTS: Value = { type: 'list', value: [] }
const NO_MEMBERS: Value = { type: 'json', value: '{}' }

/** The value that each operation starts from if the key is absent or deleted. */
export const INITIAL_VALUES: { readonly [Op in Edit['op']]: Value } = {
  increment: ZERO,
  append: NO_ELEMENTS,
  prepend: NO_ELEMENTS,
  remove: NO_ELEMENTS,
  patch: NO_MEMBERS,
  mergePatch: NO_MEMBERS,
}

export interface EditRejection {
  readonly kind: 'rejected'
  readonly code:
    | 'TYPE_MISMATCH'
    | 'OVERFLOW'
    | 'VALUE_TOO_LARGE'
    | 'PATCH_FAILED'
    | 'INVALID_ARGUMENT'
    | 'NOT_FOUND'
  readonly message: string
}

export type EditResult = ({ readonly kind: 'edited'; readonly value: Value } | EditRejection) & {
  /** For a patch: its cost, in bytes of JSON. It depends only on the value and the edit. */
  readonly parsedBytes?: number
}
