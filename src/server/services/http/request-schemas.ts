/**
 * The schemas of query parameters and request bodies. Their descriptions go into the OpenAPI file.
 */
import { z } from 'zod'
import { describeTyped } from '../../../base/describe-value.ts'
import { invalid } from '../../../base/errors.ts'
import { WRITE_TIMEOUT_MS_MAX } from '../../../base/operation-ids.ts'
import type { Sliced } from '../../../base/sliced.ts'
import { truncated } from '../../../base/text.ts'
import { collectionDefinition } from '../../../config/collection-definition.ts'
import { OPERATION_NAMES, OPERATIONS, RELATION_NAMES } from '../../../net/wire/operation-table.ts'
import { SCAN_ROWS_MAX } from '../../gateway/codec/read-codec.ts'
import { timeUnitProblem } from '../../../versions/expiry.ts'
import type { RawJson } from './json-writer.ts'

/** A hundred years, so that an expiry in microseconds stays an exact number. */
const TTL_MS_MAX = 100 * 365 * 86_400_000
const UINT32_MAX = 2 ** 32 - 1
/** Elements of an array that are validated in one slice. */
const ELEMENTS_PER_SLICE = 256

/** JSON that is passed on as text. */
export const rawJson = (description: string) =>
  z.custom<RawJson>((given) => given !== undefined, 'is required').describe(description)

export const value = rawJson(
  'A string, an integer, {"int": digits} or {"bytes": base64}; an array of those, which is a list; or a document, as {"json": …}. In a request, any other JSON is a document too.',
)
export const key = z
  .union(
    [z.string(), z.strictObject({ bytes: z.string() })],
    'expected a string or {"bytes": base64}',
  )
  .describe('A key: its text, or {"bytes": base64} if it is not UTF-8.')
export const timestamp = z.int().min(0).describe('Microseconds since 1970.')
export const context = z
  .string()
  .min(1)
  .describe('The opaque causal context of a version, in base64url.')
export const operationId = z.string().describe('An operation id: CLIENT.SEQUENCE.EXPIRY.')
export const policy = z.enum(['auto', 'lww', 'abort', 'text'])

/** A time in seconds or milliseconds would silently stand for one in the early 1970s. */
const inMicros = (schema: z.ZodNumber) =>
  schema.superRefine((time, parsing) => {
    const problem = timeUnitProblem('the time', time)
    if (problem !== undefined) parsing.addIssue(problem)
  })
const ttlMs = z.int().min(1).max(TTL_MS_MAX).describe('The time to live, in milliseconds.')
const actor = z.string().min(1).describe('The name that is recorded as the author.')
const keyspace = z.string().min(1).describe('Default: the keyspace of the URL.')

// ---- query parameters ---------------------------------------------------------------------------

/** The text of these parameters holds one byte in each character. */
export const KEY_PARAMETERS: ReadonlySet<string> = new Set([
  'key',
  'prefix',
  'start',
  'end',
  'after',
  'partitionOf',
  'partition',
])

const digits = (schema: z.ZodNumber) =>
  z
    .preprocess((text, parsing) => {
      if (/^\d+$/.test(String(text))) return Number(text)
      parsing.addIssue(`expected a whole number without a sign, not ${describeTyped(text)}`)
      return z.NEVER
    }, schema)
    .optional()
const flag = (description: string) =>
  z
    .preprocess(
      (text) => (/^(true|false)$/i.test(String(text)) ? /^t/i.test(String(text)) : text),
      z.boolean('expected true or false').describe(description),
    )
    .optional()
const text = (description: string, lengthMin = 0) =>
  z.string().min(lengthMin).describe(description).optional()
const time = (description: string) => digits(inMicros(z.int().min(1)).describe(description))
const limit = (most: number, description: string) =>
  digits(z.int().min(1).max(most).describe(description))

export const plainQuery = z.strictObject({
  timeoutMs: limit(
    WRITE_TIMEOUT_MS_MAX,
    "The time limit, in milliseconds. Default: the node's requestTimeout.",
  ),
})

export const keyQuery = plainQuery.extend({
  key: text('The key, instead of the rest of the path.', 1),
})

const readParameters = {
  at: time('Read as of this timestamp.'),
  consistency: z.enum(['strict', 'snapshot', 'stale']).describe('Default: strict.').optional(),
  maxStalenessMs: limit(
    UINT32_MAX,
    'For a stale read: the maximum age of the data. Default: 10000.',
  ),
  minTimestamp: digits(
    inMicros(timestamp).describe('Read a snapshot that includes the write with this timestamp.'),
  ),
}

const partition = text('Only the keys with this tag, such as ada for {ada}. Asks one shard.', 1)

const rangeParameters = {
  collection: text('In place of a prefix: only the keys of this collection.', 1),
  prefix: text('Only keys with this prefix.'),
  start: text('Only keys from this one on.'),
  end: text('Only keys below this one.'),
  partitionOf: text('Only the partition of this key.', 1),
  partition,
}

const IF_EXISTS = 'Fail with NOT_FOUND if the key has no value, instead of patching {}.'

export const getQuery = keyQuery.extend(readParameters)
export const writeQuery = keyQuery.extend({ actor: actor.optional() })
export const patchQuery = writeQuery.extend({ ifExists: flag(IF_EXISTS) })
export const putQuery = writeQuery.extend({ ttlMs: digits(ttlMs) })

export const scanQuery = plainQuery.extend({
  ...rangeParameters,
  after: text('Only keys that the scan visits after this one.', 1),
  reverse: flag('Descending key order.'),
  keysOnly: flag('Omit the values.'),
  limit: limit(SCAN_ROWS_MAX, 'The maximum number of rows. Default: 100.'),
  cursor: text('From the previous page. Repeat the range and the order of that page.'),
  ...readParameters,
})

const collection = z.string().min(1).describe('The name of a collection.')
const index = z.string().min(1).describe('The name of one of its indexes.')
const filterParameters = {
  equals: text('A JSON array with the values of the first fields, such as ["ada","open"].'),
  gt: text('As JSON, or as text if it has a type: the exclusive lower bound of the next field.'),
  gte: text('As JSON, or as text if it has a type: the inclusive lower bound of the next field.'),
  lt: text('As JSON, or as text if it has a type: the exclusive upper bound of the next field.'),
  lte: text('As JSON, or as text if it has a type: the inclusive upper bound of the next field.'),
  startsWith: text('As plain text: a prefix of the next field, which is a string.'),
  partition,
  minTimestamp: readParameters.minTimestamp,
}

export const indexQuery = plainQuery.extend({
  collection,
  index,
  ...filterParameters,
  reverse: flag('Descending order.'),
  keysOnly: scanQuery.shape.keysOnly,
  limit: scanQuery.shape.limit,
  at: readParameters.at,
  existingAt: time('Leave out the documents whose keys had no value at this timestamp.'),
  cursor: text(
    'From the previous page. Repeat the index, filter, partition and order of that page.',
  ),
})

export const countQuery = plainQuery.extend({
  prefix: text('Without a collection: only keys with this prefix.'),
  collection: collection.optional(),
  index: index.optional(),
  ...filterParameters,
  limit: limit(Number.MAX_SAFE_INTEGER, 'Stop counting at this number. Default: no limit.'),
  partial: flag(
    'Respond after half of the time limit, with a cursor if the count is not complete.',
  ),
  cursor: text('From the previous response. Repeat the other parameters of its request.'),
})

export const historyQuery = keyQuery.extend({
  limit: limit(100, 'The maximum number of versions. Default: 20.'),
  at: time('Only versions at or below this timestamp.'),
})

export const conflictsQuery = keyQuery.extend({
  limit: limit(1000, 'The maximum number of conflicts. Default: 20.'),
  at: time('Only the conflict with this timestamp, with whole values.'),
})

export const watchQuery = plainQuery.extend({
  key: text('Only this key.', 1),
  ...rangeParameters,
  initial: flag('First send the current rows as put events, and then a synced event.'),
  from: time('Start after this timestamp. Default: now.'),
  token: text('Resume after the event with this id.', 1),
  progressIntervalMs: digits(
    z
      .int()
      .min(1000)
      .max(30_000)
      .describe('How often idle shards advance `resolved`. Default: 30000.'),
  ),
})

// ---- bodies -------------------------------------------------------------------------------------

const onConflict = policy.describe('Default: the policy of the keyspace.').optional()
const merge = z
  .record(z.string(), z.string())
  .describe(
    'For a document: merge rules by JSON Pointer, such as {"/visits": "counter"}. For an integer whose changes add up: {"": "counter"}.',
  )
  .optional()

export const definitionBody = collectionDefinition.extend({ prefix: key.optional() })

export const mergeBody = z.strictObject({
  context,
  value,
  onConflict,
  merge,
  ttlMs: ttlMs.optional(),
})

const target = { key, keyspace: keyspace.optional() }
const position = z.int32().describe('From 0; a negative position counts from the end.').optional()

/** The members that an operation can have over HTTP. Others in the table are for the SDK only. */
const MEMBERS = {
  context: context.optional(),
  onConflict,
  value,
  merge,
  ttlMs: ttlMs.optional(),
  ifAbsent: z.boolean().optional(),
  ifExists: z.boolean().describe(IF_EXISTS).optional(),
  by: rawJson('An integer, or {"int": digits}.'),
  elements: rawJson('An array of strings, integers, {"int": digits} and {"bytes": base64}.'),
  omitValue: z.boolean().describe('Do not return the new value.').optional(),
  count: z.int().min(1).max(UINT32_MAX).optional(),
  from: z.enum(['front', 'back']).optional(),
  start: position,
  end: position,
  patch: rawJson(
    'A JSON Patch (RFC 6902) for patch, and a JSON Merge Patch (RFC 7396) for mergePatch.',
  ),
}
export type Members = Partial<z.output<z.ZodObject<typeof MEMBERS>>>

/** Operations that share their `members` in the table share a schema. */
const variants = [...new Set(OPERATION_NAMES.map((op) => OPERATIONS[op].members))].map((shared) => {
  const names = Object.keys(shared).filter((name): name is keyof Members => name in MEMBERS)
  const members: object = Object.fromEntries(names.map((name) => [name, MEMBERS[name]]))
  const op = z.literal(OPERATION_NAMES.filter((each) => OPERATIONS[each].members === shared))
  return z.strictObject({ op, ...target, ...members })
})

export const operation = z.discriminatedUnion('op', [variants[0]!, ...variants.slice(1)])

export const condition = z
  .strictObject({
    ...target,
    exists: z.boolean().optional(),
    value: value.optional(),
    timestamp: inMicros(timestamp).optional(),
    is: z.enum(RELATION_NAMES).describe('For a value or timestamp. Default: =.').optional(),
  })
  .refine(
    (given) =>
      [given.exists, given.value, given.timestamp].filter((it) => it !== undefined).length === 1,
    'expected exactly one of exists, value and timestamp',
  )
  .describe(
    'A condition on the newest version of a key: exactly one of exists, value and timestamp.',
  )

export const transactionBody = z.strictObject({
  if: z.array(condition).optional(),
  then: z.array(operation).describe('Runs if every condition is true.'),
  else: z.array(operation).optional(),
  lock: z
    .boolean()
    .describe('Reserve the keys first, if they span shards. Set it after RETRY.')
    .optional(),
  contexts: z.boolean().describe('Return the contexts of the writes.').optional(),
  actor: actor.optional(),
})

export const resolveBody = z.strictObject({
  operation: operationId,
  keys: z
    .array(z.union([key, z.strictObject(target)]))
    .describe('Every key that the operation names.'),
  user: z.string().describe('The user who sent the operation. Any other gets 403.').optional(),
})

export const loginBody = z.strictObject({ user: z.string(), password: z.string() })

/**
 * Validates the arrays among the members of a body one element at a time, after the other members.
 * Given a whole array, zod would describe every problem of every element in one step. A check on an
 * array itself would see it empty: `readEnvelope` limits the lengths.
 * @throws RingKvError INVALID_ARGUMENT, with the first problem
 */
export function* validatedBody<Schema extends z.ZodObject>(
  schema: Schema,
  body: unknown,
): Sliced<z.output<Schema>> {
  const arrays = Object.entries(schema.shape).flatMap(([name, member]) => {
    const array: unknown = member instanceof z.ZodOptional ? member.unwrap() : member
    const given = (body as Record<string, unknown> | null)?.[name]
    if (!(array instanceof z.ZodArray) || !Array.isArray(given)) return []
    return { name, element: array.element as z.ZodType, given }
  })
  const emptied = Object.fromEntries(arrays.map(({ name }) => [name, []]))
  const rest = arrays.length === 0 ? body : { ...(body as object), ...emptied }
  const output = validated(schema, rest, 'the body')
  for (const { name, element, given } of arrays) {
    const elements: unknown[] = []
    for (const each of given) {
      elements.push(validated(element, each, 'the body', [name, elements.length]))
      if (elements.length % ELEMENTS_PER_SLICE === 0) yield
    }
    Object.assign(output, { [name]: elements })
  }
  return output as z.output<Schema>
}

/**
 * @param what names the input in the error, such as "the query"
 * @param within the path to the input, if it is only a part of `what`
 * @throws RingKvError INVALID_ARGUMENT, with the first problem
 */
export function validated<Output>(
  schema: z.ZodType<Output>,
  input: unknown,
  what: string,
  within: readonly PropertyKey[] = [],
): Output {
  const result = schema.safeParse(input)
  if (result.success) return result.data
  const { issues } = result.error
  // A misspelled name also makes a required one missing.
  const issue = issues.find(({ code }) => code === 'unrecognized_keys') ?? issues[0]!
  const path = [...within, ...issue.path]
  const place = path.length === 0 ? what : `${truncated(z.core.toDotPath(path), 100)} in ${what}`
  if (isMissing(input, issue.path)) throw invalid(`${place} is required`)
  if (issue.code !== 'unrecognized_keys') throw invalid(`${place}: ${issue.message}`)
  throw invalid(`${place}: ${describeTyped(issue.keys[0])} is not known`)
}

function isMissing(input: unknown, path: readonly PropertyKey[]): boolean {
  let member = input
  for (const name of path) member = (member as Record<PropertyKey, unknown> | undefined)?.[name]
  return member === undefined
}
