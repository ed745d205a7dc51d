/** What a query must return: documents, filtered and sorted without any code of the indexes. */
import { indexSpec, type FieldType } from '../../../src/model/collections.ts'
import { timestamp, type Key } from '../../../src/base/ids.ts'
import type { JsonData, QueryFilter } from '../../../src/client/index.ts'
import { isDocument, rootOf } from '../../../src/client/wire/documents.ts'
import type { PlacementCommand } from '../../../src/placement/commands/command.ts'
import type { RigNode } from './rig-node.ts'

/** Strings and objects that share this many bytes sort as equal, except in a `string` field. */
const SORTED_BYTES = 256
/** The spellings of a time that the model knows. */
const TIME = /^\d{4}-\d\d-\d\d(T[\d:.]+(Z|[+-]\d\d:\d\d))?$/

export type ModelField = string | { readonly path: string; readonly type: FieldType }
type FieldValue = JsonData | Date

export interface ModelQuery extends QueryFilter {
  readonly reverse?: boolean
}

/** A document that a query selects. */
export interface Match<Row> {
  readonly row: Row
  /** The values of the fields that follow those of `equals`. */
  readonly values: readonly FieldValue[]
  readonly types: readonly (FieldType | null)[]
}

interface Document {
  readonly key: string
  readonly value: unknown
}

/** The matching documents in the order of the query. Keys must be ASCII. */
export function modelQuery<Row extends Document>(
  rows: readonly Row[],
  fields: readonly ModelField[],
  query: ModelQuery,
): Match<Row>[] {
  const equals = (query.equals ?? []).map((value, at) => readAs(typeOf(fields[at]!), value))
  const types = fields.slice(equals.length).map(typeOf)
  const matches = rows.flatMap((row) => {
    if (!isDocument(row.value)) return []
    const root = rootOf(row.value)
    const found = fields.map((field) =>
      valuesAt(root, pathOf(field).split('/').slice(1)).map((value) =>
        readAs(typeOf(field), value),
      ),
    )
    const isEqual = equals.every((value, at) => found[at]!.some((it) => compare(it, value) === 0))
    const values = found.slice(equals.length).map(([value]) => value!)
    return isEqual && (values.length === 0 || isInRange(values[0]!, types[0]!, query))
      ? { row, values, types }
      : []
  })
  return matches.sort((a, b) => compareMatches(a, b, query))
}

export function compareMatches(a: Match<Document>, b: Match<Document>, query: ModelQuery): number {
  const orders = a.values.map((value, at) =>
    compare(value, b.values[at]!, a.types[at] === 'string' ? Infinity : SORTED_BYTES),
  )
  const order = orders.find((each) => each !== 0) ?? compare(a.row.key, b.row.key)
  return query.reverse === true ? -order : order
}

/** The nearest filter that is not refused: its bounds have one type, and do not exclude null. */
export function accepted(filter: QueryFilter): QueryFilter {
  const { gt, gte, lt, lte, ...rest } = filter
  const bounds = Object.entries({ gt, gte, lt, lte }).filter(([, bound]) => bound !== undefined)
  const kinds = bounds.map(([, bound]) => kindOf(bound as FieldValue))
  const kept = bounds
    .filter((_, at) => kinds[at] === kinds[0])
    .map(([name, bound]) => [bound === null ? `${name.slice(0, 2)}e` : name, bound] as const)
  return { ...rest, ...Object.fromEntries(kept) }
}

const pathOf = (field: ModelField): string => (typeof field === 'string' ? field : field.path)
const typeOf = (field: ModelField): FieldType | null =>
  typeof field === 'string' ? null : field.type

function readAs(type: FieldType | null, value: unknown): FieldValue {
  const isTime = type === 'time' && typeof value === 'string' && TIME.test(value)
  return isTime ? new Date(value) : (value as JsonData)
}

function isInRange(
  value: FieldValue,
  type: FieldType | null,
  { gt, gte, lt, lte, startsWith }: QueryFilter,
): boolean {
  const order = (bound: unknown): number => compare(value, readAs(type, bound))
  const bounds = [gt, gte, lt, lte].filter((bound) => bound !== undefined)
  if (bounds.some((bound) => kindOf(readAs(type, bound)) !== kindOf(value))) return false
  return (
    (gt === undefined || order(gt) > 0) &&
    (gte === undefined || order(gte) >= 0) &&
    (lt === undefined || order(lt) < 0) &&
    (lte === undefined || order(lte) <= 0) &&
    (startsWith === undefined || (typeof value === 'string' && value.startsWith(startsWith)))
  )
}

function valuesAt(value: JsonData, [step, ...rest]: readonly string[]): JsonData[] {
  if (step === undefined) return [value]
  if (step === '*' && typeof value !== 'object') return valuesAt(value, rest)
  const children = typeof value === 'object' && value !== null ? Object.entries(value) : []
  const chosen = children.filter(([name]) => step === '*' || name === step)
  return chosen.length === 0 ? [null] : chosen.flatMap(([, child]) => valuesAt(child, rest))
}

function compare(a: FieldValue, b: FieldValue, bytesMax = Infinity): number {
  const [rank, other] = [KINDS.indexOf(kindOf(a)), KINDS.indexOf(kindOf(b))]
  if (rank !== other) return rank - other
  if (Array.isArray(a) && Array.isArray(b)) {
    const orders = a.slice(0, b.length).map((element, at) => compare(element, b[at]!))
    return orders.find((order) => order !== 0) ?? a.length - b.length
  }
  if (a instanceof Date || typeof a === 'boolean') return Number(a) - Number(b)
  if (typeof a === 'number' || typeof a === 'bigint')
    return a < (b as number) ? -1 : a > (b as number) ? 1 : 0
  const bytesOf = (value: FieldValue): Buffer =>
    Buffer.from(typeof value === 'string' ? value : JSON.stringify(value))
  return Buffer.compare(bytesOf(a).subarray(0, bytesMax), bytesOf(b).subarray(0, bytesMax))
}

const KINDS = ['null', 'boolean', 'number', 'string', 'array', 'object', 'time']

function kindOf(value: FieldValue): string {
  if (value === null) return 'null'
  if (value instanceof Date) return 'time'
  if (Array.isArray(value)) return 'array'
  return typeof value === 'bigint' ? 'number' : typeof value
}

export interface ModelCollection {
  readonly keyspace: string
  readonly name: string
  readonly prefix: string
  readonly merge?: Readonly<Record<string, string>>
}

export function defineCommand(
  { keyspace, name, prefix, merge = {} }: ModelCollection,
  indexes: Readonly<Record<string, readonly ModelField[]>>,
): Extract<PlacementCommand, { kind: 'define-collection' }> {
  const definition = {
    name,
    prefix: prefix as Key,
    merge: Object.entries(merge).map(([path, rule]) => ({ path, rule })),
    indexes: Object.entries(indexes).map(([index, fields]) =>
      indexSpec({ name: index, fields: fields.map(pathOf), types: fields.map(typeOf) }),
    ),
  }
  return { kind: 'define-collection', at: timestamp(0), keyspace, definition }
}

/** @param index undefined = the whole collection */
export function dropCommand({ keyspace, name }: ModelCollection, index?: string): PlacementCommand {
  return { kind: 'drop-collection', at: timestamp(0), keyspace, name, index }
}

/** Whether placement has accepted the command. False also if the node goes down meanwhile. */
export async function isAccepted(node: RigNode, command: PlacementCommand): Promise<boolean> {
  if (!node.isUp) return false
  const gone = new Promise<undefined>((resolve) => node.onDown(() => resolve(undefined)))
  const proposed = node.node.membership.placement.propose(command).catch(() => undefined)
  const reply = await Promise.race([gone, proposed])
  return reply !== undefined && reply.kind !== 'error'
}
