/**
 * The operations and conditions of a one-shot transaction, by the names that programs use. The SDK,
 * the HTTP API and the gateway's table of requests derive their lists from these.
 */
import { wire } from './protobuf.ts'

export const OVERWRITE_KEYS = { context: 1, onConflict: 1 }
export const PUT_KEYS = { ...OVERWRITE_KEYS, merge: 1, ttlMs: 1, ifAbsent: 1, expiry: 1 }
const PUT = { ...OVERWRITE_KEYS, value: 1, ...PUT_KEYS }
const LIST_EDIT = { elements: 1, omitValue: 1 }
const PATCH = { patch: 1, omitValue: 1, ifExists: 1 }

/**
 * - `request`: its field in `wire.Operation` and in `wire.Request`.
 * - `metric`: its label in the request metrics.
 * - `members`: those of its object, besides `op`, `key` and `keyspace`.
 */
export const OPERATIONS = {
  get: { request: 'get', metric: 'get', members: {} },
  put: { request: 'put', metric: 'put', members: PUT },
  delete: { request: 'delete', metric: 'delete', members: OVERWRITE_KEYS },
  increment: { request: 'increment', metric: 'increment', members: { by: 1, ttlMs: 1 } },
  append: { request: 'listAppend', metric: 'list_edit', members: LIST_EDIT },
  prepend: { request: 'listPrepend', metric: 'list_edit', members: LIST_EDIT },
  remove: { request: 'listRemove', metric: 'list_edit', members: LIST_EDIT },
  pop: { request: 'listPop', metric: 'list_pop', members: { count: 1, from: 1 } },
  length: { request: 'listLength', metric: 'list_read', members: {} },
  range: { request: 'listRange', metric: 'list_read', members: { start: 1, end: 1 } },
  patch: { request: 'patch', metric: 'patch', members: PATCH },
  mergePatch: { request: 'patch', metric: 'patch', members: PATCH },
} as const

export type OperationName = keyof typeof OPERATIONS
export const OPERATION_NAMES = Object.keys(OPERATIONS) as OperationName[]

export const READ_KINDS = ['get', 'listLength', 'listRange'] as const
export type ReadKind = (typeof READ_KINDS)[number]
export type WriteKind = Exclude<NonNullable<wire.Operation['kind']>, ReadKind>

/** The fields of `wire.Operation`, reads first. */
export const OPERATION_KINDS = [
  ...new Set([...READ_KINDS, ...Object.values(OPERATIONS).map(({ request }) => request)]),
]
export const WRITE_KINDS = OPERATION_KINDS.slice(READ_KINDS.length) as WriteKind[]

export const RELATIONS = {
  '=': wire.Compare.Relation.RELATION_EQUAL,
  '!=': wire.Compare.Relation.RELATION_NOT_EQUAL,
  '<': wire.Compare.Relation.RELATION_LESS,
  '>': wire.Compare.Relation.RELATION_GREATER,
  '<=': wire.Compare.Relation.RELATION_LESS_OR_EQUAL,
  '>=': wire.Compare.Relation.RELATION_GREATER_OR_EQUAL,
}
export const RELATION_NAMES = Object.keys(RELATIONS) as (keyof typeof RELATIONS)[]
