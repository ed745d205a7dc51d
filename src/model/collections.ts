/**
 * A collection is a key prefix with stored merge rules and indexes. Placement keeps it with its
 * keyspace, and snapshots and backups store these records as JSON, so the field names are a stored
 * format. Pointers and rules are ordinary text, as the application wrote them.
 */
import type { Key } from '../base/ids.ts'

export interface StoredRule {
  /** A JSON Pointer, in which `*` matches any member or element. */
  readonly path: string
  /** Such as `counter` or `key:sku`. */
  readonly rule: string
}

export const FIELD_TYPES = ['string', 'number', 'boolean', 'time'] as const

/** The type of an indexed field. A `time` is ISO 8601 text, which compares as an instant. */
export type FieldType = 'string' | 'number' | 'boolean' | 'time'

export interface IndexSpec {
  readonly name: string
  /** JSON Pointers, none of them the root. At most one has steps that are `*`. */
  readonly fields: readonly string[]
  /** The type of each field, or null. Absent if no field has one. */
  readonly types?: readonly (FieldType | null)[] | undefined
}

export interface Index extends IndexSpec {
  /**
   * From 1 to 2^31 - 1, unique in the cluster and never reused, so an index that is dropped and
   * defined again cannot meet its old rows. An id's keyspace, prefix, fields and types never
   * change.
   */
  readonly id: number
}

export interface CollectionSpec {
  readonly name: string
  /** Empty = the whole keyspace. */
  readonly prefix: Key
  /** The first rule that matches a path applies. */
  readonly merge: readonly StoredRule[]
  /** Hashes of the rule sets that `merge` has superseded, oldest first. Absent = none. */
  readonly superseded?: readonly string[] | undefined
  readonly indexes: readonly IndexSpec[]
}

export interface Collection extends CollectionSpec {
  /** Sorted by id. */
  readonly indexes: readonly Index[]
}

export function isFieldType(type: unknown): type is FieldType {
  return FIELD_TYPES.some((each) => each === type)
}

/** The stored form: without other members, and without `types` if no field has one. */
export function indexSpec({ name, fields, types }: IndexSpec): IndexSpec {
  return { name, fields, ...(types?.some((type) => type !== null) && { types }) }
}

/** Each field as `kvctl` takes and shows it: `/state`, or with a type `time:/createdAt`. */
export function fieldLabels({ fields, types }: IndexSpec): string[] {
  return fields.map((field, at) => (types?.[at] ? `${types[at]}:${field}` : field))
}

/** The rules that `others` lack or change. */
export function rulesNotIn(
  others: readonly StoredRule[],
  rules: readonly StoredRule[],
): StoredRule[] {
  return rules.filter(
    ({ path, rule }) => !others.some((each) => each.path === path && each.rule === rule),
  )
}

export function byPrefix(a: CollectionSpec, b: CollectionSpec): number {
  return a.prefix < b.prefix ? -1 : 1
}

/**
 * The collection that a key belongs to.
 * @param collections sorted by prefix. Prefixes do not nest, so only the last one that is not above
 *   the key can match.
 */
export function collectionOfKey<Each extends { readonly prefix: Key }>(
  collections: readonly Each[],
  key: Key,
): Each | undefined {
  let low = 0
  let high = collections.length
  while (low < high) {
    const middle = (low + high) >>> 1
    if (collections[middle]!.prefix <= key) low = middle + 1
    else high = middle
  }
  const candidate = low === 0 ? undefined : collections[low - 1]!
  return candidate !== undefined && key.startsWith(candidate.prefix) ? candidate : undefined
}
