/** The schemas of response bodies. They type the encoders, and go into the OpenAPI file. */
import { z } from 'zod'
import { fieldTypes } from '../../../config/collection-definition.ts'
import { context, key, operationId, policy, rawJson, timestamp, value } from './request-schemas.ts'

const outcome = z.enum(['APPLIED', 'MERGED', 'WON', 'LOST'])
const count = z.int().min(0)

const clock = z
  .record(z.string(), count)
  .describe("The vector clock: the time of each actor's newest write. The store's starts with @.")

const clockDropped = count
  .describe('Clock entries up to this counter have been pruned. Absent if the clock is complete.')
  .optional()

export const row = z
  .object({
    key,
    value: value.optional(),
    timestamp,
    expiry: timestamp.optional(),
    expired: z.literal(true).describe('Only in a watch: the deletion is an expiry.').optional(),
    author: z.string().optional(),
    context: context.optional(),
    clock: clock.describe('Only in a history: the vector clock, as in a conflict.').optional(),
    clockDropped,
  })
  .describe('A version of a key. It has no value if the key is deleted, expired or unknown.')

const warnings = z
  .array(z.string())
  .describe('The parts of a definition that were not applied. Absent if there are none.')
  .optional()

export const written = z.object({
  outcome,
  timestamp,
  value: value.optional(),
  context: context
    .describe(
      'For a next write that is based on what was sent. It conflicts unless that was stored.',
    )
    .optional(),
  stored: z
    .object({ value: value.optional(), context })
    .describe("The key's new value, with the context for a next write that is based on it.")
    .optional(),
})

export const collection = z.object({
  name: z.string(),
  prefix: key,
  merge: z.record(z.string(), z.string()),
  indexes: z.record(
    z.string(),
    z.object({
      fields: z.array(z.string()),
      types: fieldTypes,
      progress: z.number().describe('The build on the slowest node that is up; 1 = finished.'),
    }),
  ),
  warnings,
})

export const collections = z.object({ collections: z.array(collection) })

export const dropped = z.object({})

const listPart = z.object({ length: count, elements: value, timestamp })

export const transacted = z.object({
  succeeded: z.boolean().describe('Whether every condition was true.'),
  timestamp,
  results: z
    .array(z.union([written, row, listPart]))
    .nullable()
    .describe(
      'One for each operation of the branch; null if they are too large, or a retry no longer finds them.',
    ),
})

export const page = z.object({
  rows: z.array(row),
  cursor: z
    .string()
    .nullable()
    .describe('Continues the scan in the same snapshot; null at its end.'),
  readAt: timestamp,
})

export const queryPage = page.extend({
  cursor: z
    .string()
    .nullable()
    .describe('Continues the query at a new timestamp; null at its end.'),
})

export const counted = z.object({
  count,
  readAt: timestamp,
  cursor: z
    .string()
    .describe('Only with partial: the count is not complete, and continues from here.')
    .optional(),
})

export const history = z.object({
  rows: z.array(row).describe('Newest first.'),
  complete: z.boolean().describe('Whether no older version is retained.'),
})

export const side = z
  .object({
    timestamp,
    value: value.optional(),
    preview: value.optional(),
    expiredAt: timestamp.optional(),
    author: z.string().optional(),
    clock,
    clockDropped,
    truncated: z.boolean(),
  })
  .describe(
    'A truncated side has a `preview` of up to 4 KiB in place of `value`. A deletion has neither, and nor has an expired value, which has `expiredAt`.',
  )

const field = rawJson('The JSON of the field, if it is present.').optional()
export const fieldValues = z.object({ base: field, theirs: field, mine: field })

export const conflict = z.object({
  keyspace: z.string(),
  key,
  relation: z.string(),
  reason: z.string(),
  cause: z.string().optional(),
  base: side.optional(),
  theirs: side.optional(),
  mine: side.optional(),
  overlap: z.object({ start: count, end: count }).optional(),
  fields: z
    .array(
      z.object({
        path: z.string(),
        ...fieldValues.shape,
        truncated: z.boolean(),
        preview: fieldValues
          .describe('In place of the three values if truncated: up to 256 bytes of each.')
          .optional(),
      }),
    )
    .optional(),
  fieldCount: count.optional(),
  recreatedAt: timestamp.optional(),
  newestContext: context.optional(),
})

export const conflictLog = z.object({
  conflicts: z
    .array(
      conflict.extend({
        at: timestamp,
        outcome: z.enum([...outcome.options, 'REJECTED']),
        policy: policy.optional(),
        merged: side.optional(),
      }),
    )
    .describe('Newest first.'),
  since: timestamp.describe("The start of the shard's conflict log; 0 if it is empty."),
})

export const resolution = z.object({
  outcome: z.enum(['committed', 'aborted', 'expired']),
  timestamp: timestamp.optional(),
  succeeded: z
    .boolean()
    .optional()
    .describe('False if the else branch of a transaction committed.'),
})

export const newOperation = z.object({ operation: operationId, expiry: timestamp })

export const accessToken = z.object({ token: z.string(), expiresInMs: count })

export const progress = z.object({
  resolved: timestamp.describe(
    'Every change up to this timestamp has been delivered; 0 until it is known.',
  ),
  uncovered: count.describe('The number of ranges whose shard has no reachable leader.').optional(),
})

export const synced = z.object({
  timestamp: timestamp.describe('The events so far include every write up to this timestamp.'),
})

export const problem = z.object({
  title: z.string(),
  status: z.int(),
  detail: z.string(),
  code: z.string().describe('The stable error code.'),
  retry: z.enum(['no', 'route', 'same-id', 'new-id', 'resolve']),
  retryAfterMs: count.optional(),
  conflicts: z.array(conflict).optional(),
  operation: operationId.optional(),
})
