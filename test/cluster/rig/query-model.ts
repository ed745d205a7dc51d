/** What a query must return: documents, filtered and sorted without any code of the indexes. */
import { timestamp, type Key } from '../../../src/base/ids.ts'
import type { JsonData, QueryFilter } from '../../../src/client/index.ts'
import { documentText, isDocument, rootOf } from '../../../src/client/wire/documents.ts'
import type { PlacementCommand } from '../../../src/placement/commands/command.ts'
import type { RigNode } from './rig-node.ts'

/** Values that share this many bytes sort as equal. */
const SORTED_BYTES = 256

export interface ModelQuery extends QueryFilter {
  readonly reverse?: boolean
}

/** A document that a query selects. */
export interface Match<Row> {
  readonly row: Row
  /** The values of the fields that follow those of `equals`. */
  readonly values: readonly JsonData[]
}

interface Document {
  readonly key: string
  readonly value: unknown
}

/** The matching documents in the order of the query. Keys must be ASCII. */
export function modelQuery<Row extends Document>(
  rows: readonly Row[],
  fields: readonly string[],
  query: ModelQuery,
): Match<Row>[] {
  const equals = (query.equals ?? []) as readonly JsonData[]
  const matches = rows.flatMap((row) => {
    if (!isDocument(row.value)) return []
    const root = rootOf(row.value)
    const found = fields.map((field) => valuesAt(root, field.split('/').slice(1)))
    const isEqual = equals.every((value, at) => found[at]!.some((it) => compare(it, value) === 0))
    const values = found.slice(equals.length).map(([value]) => value!)
    return isEqual && (values.length === 0 || isInRange(values[0]!, query)) ? { row, values } : []
  })
  return matches.sort((a, b) => compareMatches(a, b, query))
}

export function compareMatches(a: Match<Document>, b: Match<Document>, query: ModelQuery): number {
  const orders = a.values.map((value, at) => compare(value, b.values[at]!, SORTED_BYTES))
  const order = orders.find((each) => each !== 0) ?? compare(a.row.key, b.row.key)
  return query.reverse === true ? -order : order
}

function isInRange(value: JsonData, { gt, gte, lt, lte, startsWith }: QueryFilter): boolean {
  const order = (bound: unknown): number => compare(value, bound as JsonData)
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
  const children = typeof value === 'object' && value !== null ? Object.entries(value) : []
  const chosen = children.filter(([name]) => step === '*' || name === step)
  return chosen.length === 0 ? [null] : chosen.flatMap(([, child]) => valuesAt(child, rest))
}

function compare(a: JsonData, b: JsonData, bytesMax = Infinity): number {
  const [rank, other] = [rankOf(a), rankOf(b)]
  if (rank !== other) return rank - other
  if (typeof a === 'number' || typeof a === 'bigint')
    return a < (b as number) ? -1 : a > (b as number) ? 1 : 0
  const bytesOf = (value: JsonData): Buffer =>
    Buffer.from(typeof value === 'string' ? value : documentText(value, String))
  return Buffer.compare(bytesOf(a).subarray(0, bytesMax), bytesOf(b).subarray(0, bytesMax))
}

function rankOf(value: JsonData): number {
  if (value === null) return 0
  if (typeof value === 'boolean') return value ? 2 : 1
  if (typeof value === 'object') return 5
  return typeof value === 'string' ? 4 : 3
}

export interface ModelCollection {
  readonly keyspace: string
  readonly name: string
  readonly prefix: string
  readonly merge?: Readonly<Record<string, string>>
}

export function defineCommand(
  { keyspace, name, prefix, merge = {} }: ModelCollection,
  indexes: Readonly<Record<string, readonly string[]>>,
): Extract<PlacementCommand, { kind: 'define-collection' }> {
  const definition = {
    name,
    prefix: prefix as Key,
    merge: Object.entries(merge).map(([path, rule]) => ({ path, rule })),
    indexes: Object.entries(indexes).map(([index, fields]) => ({ name: index, fields })),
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
