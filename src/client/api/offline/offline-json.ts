/**
 * Serializes an offline session as JSON, for a file or browser storage: the versions read, the
 * uncommitted edits, and the clock. Values keep their types: `{"int": "5"}`, `{"string": "a"}`,
 * `{"bytes": "<base64>"}`, `{"list": […]}`, `{"json": "<text>"}`. Imports are validated, so that
 * a corrupt file cannot produce edits that were never made.
 */
import * as z from 'zod'
import { unreachable } from '../../../base/assert.ts'
import { invalid, RingKvError } from '../../../base/errors.ts'
import { keyBytes, keyOfBytes } from '../../../base/ids.ts'
import { messageOf } from '../../../base/message-of.ts'
import { actorProblem } from '../../../versions/actor.ts'
import { parseJson } from '../../../versions/json/canonicalize.ts'
import { formatPatch, parsePatch } from '../../../versions/json/patch-steps.ts'
import { fromUtf8 } from '../../../versions/json/text.ts'
import { encodeRules } from '../options/document-options.ts'
import type { MergeRules } from '../options/options.ts'
import type { Scalar, Value } from '../../../versions/value.ts'
import { isWellFormedValue } from '../../../versions/value-codec.ts'
import { POLICIES } from '../../../versions/version.ts'
import type { OfflineClockState } from './offline-clock.ts'
import type { OfflineKeyState } from './offline-key.ts'
import { LIST_EDITS } from '../../../versions/edit.ts'

const FORMAT = 1

export interface OfflineState {
  readonly actor: string
  /** The default keyspace; empty if the session was given none. */
  readonly keyspace: string
  /** The cluster that the versions were read from; undefined = not known. */
  readonly clusterId?: string | undefined
  readonly clock: OfflineClockState
  readonly keys: readonly OfflineKeyState[]
}

/** Built at first use, because few programs need it. */
function makeSchema() {
  const count = z.number().int().min(0).max(Number.MAX_SAFE_INTEGER)
  const base64 = z.base64().transform((text) => Uint8Array.from(Buffer.from(text, 'base64')))
  const int = z
    .string()
    .regex(/^-?\d{1,19}$/)
    .transform(BigInt)
  const scalars: Record<Scalar['type'], z.ZodType<Scalar>> = {
    int: z.strictObject({ int }).transform((one): Scalar => ({ type: 'int', value: one.int })),
    string: z
      .strictObject({ string: z.string() })
      .transform((one): Scalar => ({ type: 'string', value: one.string })),
    bytes: z
      .strictObject({ bytes: base64 })
      .transform((one): Scalar => ({ type: 'bytes', value: one.bytes })),
  }
  const scalar = z.union(Object.values(scalars)).refine(isWellFormedValue)
  const document = parsedBy((text) => parseJson(text))
  const others: Record<Exclude<Value, Scalar>['type'], z.ZodType<Value>> = {
    list: z
      .strictObject({ list: z.array(scalar) })
      .transform((one): Value => ({ type: 'list', value: one.list })),
    json: z.strictObject({ json: document }).transform((one): Value => one.json),
  }
  const value = z.union([scalar, ...Object.values(others)])
  const absentOr = value.nullable().transform((found) => found ?? undefined)
  const dates = { date: count, firstDate: count.optional() }
  const operation = z.discriminatedUnion('op', [
    z.strictObject({ op: z.literal('put'), value, expiry: count, ...dates }),
    z.strictObject({ op: z.literal('delete'), ...dates }),
    z.strictObject({
      op: z.literal('expire'),
      expiry: count,
      isFinal: z.literal(true).optional(),
      ...dates,
    }),
    z.strictObject({
      op: z.literal('increment'),
      by: int.refine((by) => isWellFormedValue({ type: 'int', value: by })),
      ...dates,
    }),
    z.strictObject({ op: z.enum(LIST_EDITS), elements: z.array(scalar), ...dates }),
    z.strictObject({
      op: z.literal('patch'),
      steps: parsedBy((text) => parsePatch(text)),
      ...dates,
    }),
    z.strictObject({ op: z.literal('mergePatch'), patch: document, ...dates }),
  ])
  const rising = z
    .array(count)
    .refine(
      (dots) => dots.every((dot, at) => at === 0 || dot > dots[at - 1]!),
      'dots must be increasing',
    )
  const undo = z.strictObject({ date: count, start: count, end: count, text: z.string() })
  const edit = z.strictObject({
    operations: z.array(operation).min(1),
    onConflict: z
      .enum(POLICIES as [string, ...string[]])
      .nullable()
      .transform((policy) => POLICIES.find((known) => known === policy)),
    merge: z.custom<MergeRules>(areRules, 'invalid merge rules').optional(),
    trail: z.strictObject({ since: count, steps: z.array(undo) }).optional(),
  })
  const key = z.strictObject({
    keyspace: z.string(),
    key: base64.transform(keyOfBytes),
    read: z.strictObject({ timestamp: count, value: absentOr, context: base64, expiry: count }),
    value: absentOr,
    expiry: count,
    edit: edit.nullable().transform((found) => found ?? undefined),
    sent: rising,
  })
  return z.strictObject({
    format: z.literal(FORMAT),
    actor: z.string().refine((actor) => actorProblem(actor) === undefined, 'invalid actor'),
    keyspace: z.string(),
    clusterId: z.string().min(1).optional(),
    clock: z.strictObject({ reading: count, wall: count, last: count }),
    keys: z.array(key),
  })
}

/** A string that `parse` accepts. */
function parsedBy<Parsed>(parse: (text: string) => Parsed) {
  return z.string().transform((input, { issues }) => {
    try {
      return parse(input)
    } catch (error) {
      issues.push({ code: 'custom', message: messageOf(error), input })
      return z.NEVER
    }
  })
}

function areRules(rules: unknown): boolean {
  try {
    encodeRules(rules as MergeRules)
    return true
  } catch {
    return false
  }
}

let schema: ReturnType<typeof makeSchema> | undefined

export function toJson({ keys, ...rest }: OfflineState): string {
  return JSON.stringify({ format: FORMAT, ...rest, keys: keys.map(keyJson) }, undefined, 1)
}

/** Throws `INVALID_ARGUMENT` for text that `toJson` did not produce. */
export function fromJson(text: string): OfflineState {
  let json: unknown
  try {
    json = JSON.parse(text)
  } catch {
    throw damaged('it is not JSON')
  }
  schema ??= makeSchema()
  const parsed = schema.safeParse(json)
  if (!parsed.success) throw damaged(z.prettifyError(parsed.error))
  const { actor, keyspace, clusterId, clock, keys } = parsed.data
  return { actor, keyspace, clusterId, clock, keys }
}

function damaged(why: string): RingKvError {
  return invalid(`not a valid offline session export: ${why}`)
}

function keyJson(state: OfflineKeyState): object {
  const { keyspace, key: name, read, edit: pending, sent } = state
  return {
    keyspace,
    key: base64Of(keyBytes(name)),
    read: { ...read, value: valueJson(read.value), context: base64Of(read.context) },
    value: valueJson(state.value),
    expiry: state.expiry,
    edit:
      pending === undefined
        ? null
        : {
            operations: pending.operations.map(operationJson),
            onConflict: pending.onConflict ?? null,
            merge: pending.merge,
            trail: pending.trail,
          },
    sent,
  }
}

/** Only an operation that the schema can import may be exported. */
type OperationJson = NonNullable<ExportedKey['edit']>['operations'][number]
type ExportedKey = z.input<ReturnType<typeof makeSchema>>['keys'][number]

function operationJson(
  each: NonNullable<OfflineKeyState['edit']>['operations'][number],
): OperationJson {
  switch (each.op) {
    case 'put':
      return { ...each, value: valueJson(each.value) }
    case 'increment':
      return { ...each, by: each.by.toString() }
    case 'patch':
      return { ...each, steps: formatPatch(each.steps) }
    case 'mergePatch':
      return { ...each, patch: fromUtf8(each.patch.value) }
    case 'delete':
    case 'expire':
      return each
    default:
      return { ...each, elements: each.elements.map(scalarJson) }
  }
}

function valueJson(found: Value | undefined): object | null {
  if (found === undefined) return null
  if (found.type === 'json') return { json: fromUtf8(found.value) }
  return found.type === 'list' ? { list: found.value.map(scalarJson) } : scalarJson(found)
}

function scalarJson(found: Scalar): object {
  switch (found.type) {
    case 'int':
      return { int: found.value.toString() }
    case 'string':
      return { string: found.value }
    case 'bytes':
      return { bytes: base64Of(found.value) }
    default:
      return unreachable(found)
  }
}

function base64Of(bytes: Uint8Array): string {
  return Buffer.from(bytes).toString('base64')
}
