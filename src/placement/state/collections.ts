/**
 * The rules of a collection's definition. A definition only adds: two releases of an application
 * run side by side, and each defines its collections at every start.
 */
import {
  byPrefix,
  FIELD_TYPES,
  indexSpec,
  isFieldType,
  type Collection,
  type CollectionSpec,
  type IndexSpec,
  type StoredRule,
} from '../../model/collections.ts'
import { describeTyped } from '../../base/describe-value.ts'
import { RingKvError, type ErrorCode } from '../../base/errors.ts'
import { keyText, type Key } from '../../base/ids.ts'
import { isRecord } from '../../base/is-record.ts'
import { quoted } from '../../base/printable.ts'
import { parseRules } from '../../versions/json/rules.ts'
import { describePointer, pathOf } from '../../versions/json/text.ts'
import type { Keyspace } from './keyspaces.ts'
import { rulesAfter, supersededProblem, type RulesRequest } from './superseded-rules.ts'

/** What a caller asks for. An absent prefix or list of rules keeps the stored one. */
export interface Definition extends RulesRequest {
  readonly name: string
  readonly prefix?: Key | undefined
  readonly indexes: readonly IndexSpec[]
}

interface HasCollections {
  readonly collections?: readonly Collection[] | undefined
}

export interface Refusal {
  readonly error: ErrorCode
  readonly message: string
}

const COLLECTIONS_MAX = 64
const INDEXES_MAX = 16
const FIELDS_MAX = 4
/** Maximum size of the pointer of an indexed field, in bytes. */
const FIELD_BYTES_MAX = 256
/** Maximum size of all definitions of a keyspace as JSON, in bytes. Every node's map has them. */
const DEFINITIONS_BYTES_MAX = 128 * 1024
/** Maximum size of the merge rules, in bytes. Every write with a context logs them. */
const RULES_BYTES_MAX = 4096
/** The upper bound of the setting `keyBytes`. */
const PREFIX_BYTES_MAX = 65_536
const NAME = /^[A-Za-z][A-Za-z0-9._-]{0,63}$/
const NOT_LATIN_1 = /[\u0100-\uffff]/

/** Validates what needs no state. The definition may come from a log entry, and have any shape. */
export function definitionProblem(definition: unknown): string | undefined {
  if (!isRecord(definition)) return 'the definition is not an object'
  const { name, prefix = '', merge = [], indexes } = definition
  if (typeof prefix !== 'string' || NOT_LATIN_1.test(prefix)) return 'the prefix is not a key'
  if (prefix.length > PREFIX_BYTES_MAX) return 'the prefix is too long: it is limited like a key'
  return (
    nameProblem('a collection', name) ??
    rulesProblem(merge) ??
    indexesProblem(indexes) ??
    supersededProblem(definition)
  )
}

export function nameProblem(of: 'a collection' | 'an index', name: unknown): string | undefined {
  return typeof name === 'string' && NAME.test(name)
    ? undefined
    : `the name of ${of} must be a letter, then up to 63 letters, digits, dots, dashes or ` +
        `underscores, not ${describeTyped(name)}`
}

function rulesProblem(rules: unknown): string | undefined {
  const isRule = (each: unknown): boolean => isRecord(each) && typeof each['path'] === 'string'
  if (!Array.isArray(rules) || !rules.every(isRule))
    return 'the merge rules are not a list of rules'
  const pairs = (rules as StoredRule[]).map(({ path, rule }) => [path, rule] as const)
  try {
    parseRules(pairs, 'a collection')
  } catch (error) {
    if (error instanceof RingKvError) return error.message
    throw error
  }
  if (Buffer.byteLength(pairs.flat().join(''), 'utf8') > RULES_BYTES_MAX) {
    return `the merge rules of a collection have at most ${RULES_BYTES_MAX} bytes together`
  }
  const repeated = firstRepeated(pairs.map(([path]) => path))
  return repeated === undefined
    ? undefined
    : `there are two merge rules for ${describePointer(repeated)}: keep one`
}

function indexesProblem(indexes: unknown): string | undefined {
  if (!Array.isArray(indexes) || !indexes.every(isRecord)) return 'the indexes are not a list'
  if (indexes.length > INDEXES_MAX) {
    return `a collection has at most ${INDEXES_MAX} indexes, not ${indexes.length}`
  }
  for (const { name, fields, types } of indexes) {
    const problem =
      nameProblem('an index', name) ??
      fieldsProblem(`index "${String(name)}"`, fields) ??
      typesProblem(`index "${String(name)}"`, fields as string[], types)
    if (problem !== undefined) return problem
  }
  const repeated = firstRepeated(indexes.map(({ name }) => String(name)))
  return repeated === undefined ? undefined : `index "${repeated}" appears twice: keep one`
}

function fieldsProblem(index: string, fields: unknown): string | undefined {
  if (!Array.isArray(fields) || !fields.every((field) => typeof field === 'string')) {
    return `the fields of ${index} must be a list of JSON Pointers, such as ["/state"]`
  }
  if (fields.length === 0 || fields.length > FIELDS_MAX) {
    return `${index} must have 1 to ${FIELDS_MAX} fields, not ${fields.length}`
  }
  const bad = fields.find((field) => !isFieldPointer(field))
  if (bad !== undefined) {
    return (
      `the field ${bad === '' ? '""' : describePointer(bad)} of ${index} is not a JSON Pointer of ` +
      `1 to ${FIELD_BYTES_MAX} bytes, such as "/state" or "/labels/*"; in a name, write "~" as ` +
      '"~0" and "/" as "~1"'
    )
  }
  const repeated = firstRepeated(fields)
  if (repeated !== undefined) {
    return `${index} has the field ${describePointer(repeated)} twice: keep one`
  }
  const starred = fields.filter((field) => pathOf(field)!.includes('*'))
  return starred.length <= 1
    ? undefined
    : `only one field of an index may contain *, but ${index} has ` +
        `${starred.map(describePointer).join(' and ')}: define an index for each`
}

function typesProblem(
  index: string,
  fields: readonly string[],
  types: unknown,
): string | undefined {
  if (types === undefined) return undefined
  if (!Array.isArray(types) || types.length !== fields.length)
    return `the types of ${index} must be a list with a type or null for each field`
  const at = types.findIndex((type) => type !== null && !isFieldType(type))
  return at < 0
    ? undefined
    : `the type of the field ${describePointer(fields[at]!)} of ${index} must be one of ` +
        `${FIELD_TYPES.join(', ')}, not ${describeTyped(types[at])}`
}

function isFieldPointer(field: string): boolean {
  const isShort = field !== '' && Buffer.byteLength(field, 'utf8') <= FIELD_BYTES_MAX
  return isShort && field.isWellFormed() && pathOf(field) !== undefined
}

function firstRepeated(texts: readonly string[]): string | undefined {
  return texts.find((text, at) => texts.indexOf(text) < at)
}

export function collectionNamed(
  { collections }: HasCollections,
  name: string,
): Collection | undefined {
  return collections?.find((collection) => collection.name === name)
}

/**
 * The collection that results from a valid definition: the stored object itself if nothing changes.
 * @param nextIndexId the id of the first new index
 */
export function defined(
  keyspace: Keyspace,
  definition: Definition,
  nextIndexId: number,
): Collection | Refusal {
  const { name } = definition
  const known = collectionNamed(keyspace, name)
  const prefix = definition.prefix ?? known?.prefix
  if (prefix === undefined) return refusal(`the new collection "${name}" needs a key prefix`)
  const conflict = known && changeRefusal(known, prefix, definition.indexes)
  if (conflict !== undefined) return conflict
  const kept = known?.indexes ?? []
  const added = definition.indexes
    .filter((index) => !kept.some((each) => each.name === index.name))
    .map((index, at) => ({ id: nextIndexId + at, ...indexSpec(index) }))
  const rules = rulesAfter(known, definition)
  if (known !== undefined && added.length === 0 && isSame(rules.merge, known.merge)) return known
  const collection = { name, prefix, ...rules, indexes: [...kept, ...added] }
  const others = keyspace.collections?.filter((each) => each !== known) ?? []
  const ignored = ignoredRulesProblem({ ...keyspace, collections: [collection] })
  if (ignored !== undefined) return refusal(ignored)
  return nestingRefusal(collection, others) ?? limitRefusal(collection, others) ?? collection
}

/** Only a policy that merges reads the rules. Under another, a counter would lose updates. */
export function ignoredRulesProblem({ policy, collections }: Keyspace): string | undefined {
  const ruled = collections?.find(({ merge }) => merge.length > 0)
  if (ruled === undefined || policy === 'auto' || policy === 'text') return undefined
  return (
    `the conflict policy ${policy} never merges, so it would ignore the merge rules of ` +
    `collection "${ruled.name}": give the keyspace the policy auto or text, or remove the rules`
  )
}

function changeRefusal(
  known: Collection,
  prefix: Key,
  indexes: readonly IndexSpec[],
): Refusal | undefined {
  if (prefix !== known.prefix) {
    return refusal(
      `collection "${known.name}" already exists with the prefix ${shown(known.prefix)}, not ` +
        `${shown(prefix)}: choose another name, or drop the collection first`,
      'ALREADY_EXISTS',
    )
  }
  for (const index of indexes) {
    const { name } = index
    const stored = known.indexes.find((each) => each.name === name)
    if (stored === undefined || satisfies(stored, index)) continue
    const [is, asked] = [stored, index].map(describeFields)
    return refusal(
      `index "${name}" of collection "${known.name}" already exists with the fields ${is}, not ` +
        `${asked}: give the new index another name, and drop the old one when nothing uses it`,
      'ALREADY_EXISTS',
    )
  }
  return undefined
}

/** A field without a type accepts the stored one, so an older application still starts. */
function satisfies(stored: IndexSpec, { fields, types = [] }: IndexSpec): boolean {
  return (
    isSame(stored.fields, fields) &&
    types.every((type, at) => type === null || type === stored.types?.[at])
  )
}

function describeFields({ fields, types }: IndexSpec): string {
  return fields
    .map((field, at) => describePointer(field) + (types?.[at] ? ` (${types[at]})` : ''))
    .join(', ')
}

function nestingRefusal(
  { name, prefix }: CollectionSpec,
  others: readonly Collection[],
): Refusal | undefined {
  const other = others.find(
    (each) => prefix.startsWith(each.prefix) || each.prefix.startsWith(prefix),
  )
  if (other === undefined) return undefined
  return refusal(
    `the prefix ${shown(prefix)} of collection "${name}" overlaps the prefix ` +
      `${shown(other.prefix)} of collection "${other.name}": a key belongs to one collection, so ` +
      'choose prefixes of which neither starts with the other',
  )
}

function limitRefusal(collection: Collection, others: readonly Collection[]): Refusal | undefined {
  const { name, indexes } = collection
  if (indexes.length > INDEXES_MAX) {
    return refusal(
      `collection "${name}" would have ${indexes.length} indexes, and the limit is ` +
        `${INDEXES_MAX}: defining never drops an index, so drop the unused ones first`,
    )
  }
  if (others.length >= COLLECTIONS_MAX) {
    return refusal(
      `a keyspace has at most ${COLLECTIONS_MAX} collections: drop one, or use another keyspace`,
    )
  }
  // Without ids and hashes, so that a restore fits wherever the original did.
  const json = JSON.stringify([...others, collection], (key, value: unknown) =>
    key === 'id' || key === 'superseded' ? undefined : value,
  )
  if (Buffer.byteLength(json, 'utf8') <= DEFINITIONS_BYTES_MAX) return undefined
  return refusal(
    `the definitions of a keyspace have at most ${DEFINITIONS_BYTES_MAX} bytes together: drop ` +
      'unused indexes and collections, or use another keyspace',
  )
}

/**
 * The keyspace with this collection in place of the one with its name; undefined removes that.
 * @param version above that of the map before the change, and not above the next one
 */
export function withCollection(
  { collections: former = [], ...keyspace }: Keyspace,
  name: string,
  collection: Collection | undefined,
  version: number,
): Keyspace {
  const collections = former.filter((each) => each.name !== name)
  if (collection !== undefined) collections.push(collection)
  collections.sort(byPrefix)
  const formerRules = collectionNamed({ collections: former }, name)?.merge ?? []
  return {
    ...keyspace,
    collectionsVersion: version,
    ...(!isSame(formerRules, collection?.merge ?? []) && { rulesVersion: version }),
    ...(collections.length > 0 && { collections }),
  }
}

export function unknownCollection(
  keyspace: HasCollections & { readonly name: string },
  name: string,
): string {
  const names = keyspace.collections?.map((each) => each.name) ?? []
  return `keyspace "${keyspace.name}" has no collection ${describeTyped(name)}: ${advice(names)}`
}

export function unknownIndex(collection: Collection, name: string): string {
  const names = collection.indexes.map((each) => each.name)
  return `collection "${collection.name}" has no index ${describeTyped(name)}: ${advice(names)}`
}

function advice(names: readonly string[]): string {
  return names.length === 0 ? 'define it first' : `define it, or use one of ${names.join(', ')}`
}

function refusal(message: string, error: ErrorCode = 'INVALID_ARGUMENT'): Refusal {
  return { error, message }
}

function isSame(a: unknown, b: unknown): boolean {
  return JSON.stringify(a) === JSON.stringify(b)
}

function shown(prefix: Key): string {
  return quoted(keyText(prefix))
}
