/**
 * The definition of a collection as data: an HTTP body, or a file for kvctl. It includes the forms
 * in which RingKV prints a definition. The cluster validates the contents.
 */
import { z } from 'zod'
import { FIELD_TYPES, indexSpec, type IndexSpec } from '../model/collections.ts'

const type = z.enum(FIELD_TYPES).nullable()
export const fieldTypes = z
  .array(type)
  .describe('The type of each field, or null. Absent if no field has one.')
  .optional()
const fields = z.array(
  z.union([z.string(), z.strictObject({ path: z.string(), type: type.optional() })]),
)
const printed = z
  .strictObject({
    fields,
    types: fieldTypes,
    progress: z.number().describe('Has no effect.').optional(),
    building: z.array(z.unknown()).describe('Has no effect.').optional(),
  })
  .refine(
    (index) =>
      index.types === undefined ||
      (index.types.length === index.fields.length &&
        index.fields.every((field) => typeof field === 'string')),
    'types needs one entry for each field, and fields that are plain pointers',
  )
const EXPECTED = `expected the fields of an index, such as ["/state", {"path": "/at", "type": "time"}]; the types are ${FIELD_TYPES.join(', ')}`
const OVERRIDDEN = 'As in a printed definition. The one in the URL takes precedence.'

export const collectionDefinition = z.strictObject({
  name: z.string().describe(OVERRIDDEN).optional(),
  keyspace: z.string().describe(OVERRIDDEN).optional(),
  prefix: z
    .union(
      [z.string(), z.strictObject({ bytes: z.string() })],
      'expected a string or {"bytes": base64}',
    )
    .optional(),
  merge: z
    .record(z.string(), z.string())
    .describe('Merge rules by JSON Pointer. They replace the stored ones. Default: those stay.')
    .optional(),
  replaceMerge: z
    .boolean()
    .describe('Apply merge even if a later definition has superseded these rules.')
    .optional(),
  exactNames: z
    .boolean()
    .describe('Accept a new prefix or pointer that looks like a mistake, such as `user:*`.')
    .optional(),
  indexes: z
    .preprocess(
      byName,
      z.record(
        z.string(),
        z.union([fields, printed], EXPECTED),
        'expected indexes by name, each name once',
      ),
    )
    .describe(
      'The fields of each index, as JSON Pointers or with types. Other stored indexes stay.',
    )
    .optional(),
  warnings: z.array(z.string()).describe('Has no effect.').optional(),
})

export type DefinitionData = z.output<typeof collectionDefinition>

/** kvctl prints the indexes as a list. */
function byName(indexes: unknown): unknown {
  const list = z.array(z.looseObject({ name: z.string() })).safeParse(indexes).data
  const named = new Map(list?.map(({ name, ...index }) => [name, index]))
  return named.size === list?.length ? Object.fromEntries(named) : indexes
}

export function indexesOf({ indexes = {} }: DefinitionData): IndexSpec[] {
  return Object.entries(indexes).map(([name, given]) => {
    const index: z.output<typeof printed> = Array.isArray(given) ? { fields: given } : given
    const typed = index.fields.map((field, at) =>
      typeof field === 'string' ? { path: field, type: index.types?.[at] } : field,
    )
    return indexSpec({
      name,
      fields: typed.map(({ path }) => path),
      types: typed.map((field) => field.type ?? null),
    })
  })
}
