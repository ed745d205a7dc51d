/**
 * Serializes an offline session as JSON, for a file or browser storage: the base and the log
 * of each key, and the clock. Values keep their types: `{"int": "5"}`, `{"string": "a"}`,
 * `{"bytes": "<base64>"}`, `{"list": […]}`, `{"json": "<text>"}`. Imports are validated, so that
 * a corrupt file cannot produce edits that were never made.
 */
import * as z from 'zod'
import { MalformedBytes } from '../../../base/bytes.ts'
import { invalid, RingKvError } from '../../../base/errors.ts'
import { keyBytes, keyOfBytes, keyText } from '../../../base/ids.ts'
import { messageOf } from '../../../base/message-of.ts'
import { quoted } from '../../../base/printable.ts'
import { actorProblem } from '../../../versions/actor.ts'
import { parseJson } from '../../../versions/json/canonicalize.ts'
import { formatPatch, parsePatch } from '../../../versions/json/patch-steps.ts'
import { fromUtf8 } from '../../../versions/json/text.ts'
import { DEFAULT_KEYSPACE_NAME, keyspaceName, shownKeyspace } from '../../wire/keys.ts'
import { encodeRules } from '../options/document-options.ts'
import type { MergeRules } from '../options/options.ts'
import type { Scalar, Value } from '../../../versions/value.ts'
import { isWellFormedValue } from '../../../versions/value-codec.ts'
import { POLICIES } from '../../../versions/version.ts'
import type { OfflineClockState } from './offline-clock.ts'
import { applyDelta, deltaOf } from './offline-delta.ts'
import { idOf, isSameEdit, replay, type KeyState, type LoggedEdit } from './offline-log.ts'
import { fromOlderKey } from './offline-older-exports.ts'
import { LIST_EDITS } from '../../../versions/edit.ts'

const FORMAT = 2

export interface OfflineState {
  readonly actor: string
  /** The default keyspace; empty if the session was given none. */
  readonly keyspace: string
  /** The cluster that the versions were read from; undefined = not known. */
  readonly clusterId?: string | undefined
  readonly clock: OfflineClockState
  readonly keys: readonly KeyState[]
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
  const relative = <Shape extends z.ZodRawShape>(shape: Shape) =>
    [
      z.strictObject({ op: z.literal('delete'), ...shape }),
      z.strictObject({
        op: z.literal('increment'),
        by: int.refine((by) => isWellFormedValue({ type: 'int', value: by })),
        ...shape,
      }),
      z.strictObject({ op: z.enum(LIST_EDITS), elements: z.array(scalar), ...shape }),
      z.strictObject({
        op: z.literal('patch'),
        steps: parsedBy((text) => parsePatch(text)),
        ...shape,
      }),
      z.strictObject({ op: z.literal('mergePatch'), patch: document, ...shape }),
    ] as const
  const flag = z.literal(true).optional()
  const digest = z.hex().length(16).optional()
  const onConflict = z
    .enum(POLICIES as [string, ...string[]])
    .nullish()
    .transform((policy) => POLICIES.find((known) => known === policy))
  const rules = z.custom<MergeRules>(areRules, 'invalid merge rules')
  const merge = rules.optional()
  const name = { keyspace: z.string(), key: base64.transform(keyOfBytes) }
  const version = { timestamp: count, value: absentOr, context: base64, expiry: count }
  const session = {
    actor: z.string().refine((actor) => actorProblem(actor) === undefined, 'invalid actor'),
    keyspace: z.string(),
    clusterId: z.string().min(1).optional(),
    clock: z.strictObject({ reading: count, wall: count, last: count }),
  }

  const logged = {
    writer: z.string().regex(/^[0-9a-f]{32}$/),
    sequence: count.min(1),
    date: count.min(1),
    since: count,
    followsExpiry: flag,
    digest,
    older: z.strictObject({ firstDate: count, isInBase: flag }).optional(),
  }
  const delta = z.array(z.union([z.base64(), z.tuple([count, count]).readonly()])).readonly()
  const put = z
    .strictObject({
      op: z.literal('put'),
      value: value.optional(),
      delta: delta.optional(),
      expiry: count.optional(),
      ttl: count.optional(),
      ...logged,
    })
    .refine((one) => [one.value, one.delta, one.digest].filter(Boolean).length === 1)
  const keep = z.strictObject({ op: z.literal('keep'), ...logged })
  const edits = {
    base: z.strictObject({
      ...version,
      digest,
      ownAt: count,
      createdBy: count,
      author: z.string().optional(),
      isExpiryUnseen: flag,
    }),
    log: z.array(z.discriminatedUnion('op', [put, keep, ...relative(logged)])),
  }
  // Its base's value may be a `delta` against that of the base before it in the export.
  const older = { ...edits, delta: delta.optional(), stored: rules, policy: z.enum(POLICIES) }
  const key = z.strictObject({
    ...name,
    ...edits,
    replaced: z.array(z.strictObject(older)).optional(),
    options: z.strictObject({ onConflict, merge, lacksKeyspace: flag }),
    tried: z.strictObject({ onConflict, merge }).optional(),
  })

  const dates = { date: count.min(1), firstDate: count.optional() }
  const olderOperation = z.discriminatedUnion('op', [
    z.strictObject({ op: z.literal('put'), value, expiry: count, ...dates }),
    z.strictObject({ op: z.literal('expire'), expiry: count, isFinal: flag, ...dates }),
    ...relative(dates),
  ])
  const olderEdit = z.object({ operations: z.array(olderOperation).min(1), onConflict, merge })
  const olderKey = z.strictObject({
    ...name,
    read: z.strictObject(version),
    value: absentOr,
    expiry: count,
    edit: olderEdit.nullable().transform((found) => found ?? undefined),
    sent: z.array(count),
  })
  return z.discriminatedUnion('format', [
    z.strictObject({ format: z.literal(FORMAT), ...session, keys: z.array(key) }),
    z.strictObject({ format: z.literal(1), ...session, keys: z.array(olderKey) }),
  ])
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
  return JSON.stringify({ format: FORMAT, ...rest, keys: keys.map(keyJson) })
}

/**
 * Throws `INVALID_ARGUMENT` for text that is not an export.
 * @param named the keyspace for an export that has none
 */
export function fromJson(text: string, named?: string): OfflineState {
  let json: unknown
  try {
    json = JSON.parse(text)
  } catch {
    throw damaged('it is not JSON')
  }
  schema ??= makeSchema()
  const { data, error } = schema.safeParse(json)
  if (data === undefined) throw damaged(z.prettifyError(error))
  const { actor, clusterId, clock } = data
  // An export in format 1 may have "default" for a session without a keyspace.
  const isOlderDefault = data.format === 1 && data.keyspace === DEFAULT_KEYSPACE_NAME
  const own = isOlderDefault && named !== undefined ? '' : data.keyspace
  const keyspace = named === undefined ? own : canonicalKeyspace(named)
  if (own !== '' && own !== keyspace)
    throw invalid(
      `the export is of a session in the keyspace ${quoted(own)}, not ${quoted(keyspace)}`,
    )
  const given =
    data.format === FORMAT
      ? data.keys
      : data.keys.map((older) => {
          const state = fromOlderKey(actor, older)
          if (state === undefined) throw damaged(`the edits of "${keyText(older.key)}" do not fit`)
          const lacksKeyspace = own === '' && older.edit && keyspaceName(older.keyspace) === ''
          return {
            ...state,
            replaced: undefined,
            options: { ...state.options, ...(lacksKeyspace && { lacksKeyspace }) },
          }
        })
  const keys = new Map<string, KeyState>()
  for (const each of given) {
    const moves = each.options.lacksKeyspace === true && keyspace !== ''
    const state = stateOf({
      ...each,
      keyspace: moves ? keyspace : canonicalKeyspace(each.keyspace),
      options: moves ? { ...each.options, lacksKeyspace: undefined } : each.options,
    })
    // One key can appear under two names of its keyspace.
    if (!keys.get(idOf(state))?.log.length) keys.set(idOf(state), state)
    else if (state.log.length > 0)
      throw invalid(`this session holds two edits of "${keyText(state.key)}" in one keyspace`)
  }
  return { actor, keyspace, clusterId, clock, keys: [...keys.values()] }
}

/** The canonical name of a keyspace in a session and its exports. */
export function canonicalKeyspace(keyspace: string): string {
  return shownKeyspace(keyspaceName(keyspace))
}

/** Replays the log, and those that its answers stand for. */
function stateOf(given: Imported): KeyState {
  const { key, base, log, replaced: [inner, ...others] = [] } = given
  try {
    const local = replay(key, base, log)
    const state = { ...given, local, inDoubt: log.length, replaced: undefined }
    if (local.digest !== undefined) throw new MalformedBytes('the last put has no value')
    if (inner === undefined) return state
    const { stored, policy, delta, log: edits } = inner
    const value = delta ? applyDelta(delta, base.value) : inner.base.value
    const before = stateOf({
      ...given,
      base: { ...inner.base, value },
      log: edits,
      replaced: others,
    })
    if (log[0] && edits.length > 0 && isSameEdit(log[0], edits.at(-1)!))
      return { ...state, replaced: { state: before, stored, policy } }
  } catch (error) {
    if (!(error instanceof RingKvError || error instanceof MalformedBytes)) throw error
  }
  throw damaged(`the edits of "${keyText(key)}" do not fit`)
}

function damaged(why: string): RingKvError {
  return invalid(`not a valid offline session export: ${why}`)
}

type Imported = Omit<KeyState, 'local' | 'inDoubt' | 'replaced'> &
  Pick<Parsed['keys'][number], 'replaced'>
type Parsed = Extract<z.output<ReturnType<typeof makeSchema>>, { format: typeof FORMAT }>
/** Only what the schema can import may be exported. */
type Exported = Extract<z.input<ReturnType<typeof makeSchema>>, { format: typeof FORMAT }>
type KeyJson = Exported['keys'][number]

/** Members have a fixed order, so that an import exports the same text. */
function keyJson(state: KeyState): KeyJson {
  const { keyspace, key, options, tried } = state
  const { onConflict, merge, lacksKeyspace } = options
  const replaced: NonNullable<KeyJson['replaced']> = []
  for (let outer = state; outer.replaced !== undefined; outer = outer.replaced.state) {
    const { state: inner, stored, policy } = outer.replaced
    const delta =
      outer.base.value && inner.base.value && deltaOf(outer.base.value, inner.base.value)
    const base = delta ? { ...inner.base, value: undefined } : inner.base
    replaced.push({ ...editsJson({ ...inner, base }), delta, stored, policy })
  }
  return {
    keyspace,
    key: base64Of(keyBytes(key)),
    ...editsJson(state),
    ...(replaced.length > 0 && { replaced }),
    options: { onConflict, merge, lacksKeyspace },
    tried: (tried?.onConflict ?? tried?.merge) && {
      onConflict: tried.onConflict,
      merge: tried.merge,
    },
  }
}

function editsJson({ base, log }: KeyState): Pick<KeyJson, 'base' | 'log'> {
  const { timestamp, expiry, digest, ownAt, createdBy, author, isExpiryUnseen } = base
  const [value, context] = [base.value ? valueJson(base.value) : null, base64Of(base.context)]
  return {
    base: { timestamp, context, value, digest, expiry, ownAt, createdBy, author, isExpiryUnseen },
    log: log.map(editJson),
  }
}

function editJson(edit: LoggedEdit): KeyJson['log'][number] {
  const { writer, sequence, date, since, followsExpiry, digest, older } = edit
  const id = { writer, sequence, date, since, followsExpiry, digest, older }
  switch (edit.op) {
    case 'put': {
      const { op, value, delta, expiry, ttl } = edit
      return { op, value: value && valueJson(value), delta, expiry, ttl, ...id }
    }
    case 'delete':
    case 'keep':
      return { op: edit.op, ...id }
    case 'increment':
      return { op: edit.op, by: edit.by.toString(), ...id }
    case 'patch':
      return { op: edit.op, steps: formatPatch(edit.steps), ...id }
    case 'mergePatch':
      return { op: edit.op, patch: fromUtf8(edit.patch.value), ...id }
    default:
      return { op: edit.op, elements: edit.elements.map(valueJson), ...id }
  }
}

function valueJson(found: Value): object {
  if (found.type === 'json') return { json: fromUtf8(found.value) }
  if (found.type === 'list') return { list: found.value.map(valueJson) }
  if (found.type === 'bytes') return { bytes: base64Of(found.value) }
  return { [found.type]: String(found.value satisfies bigint | string) }
}

function base64Of(bytes: Uint8Array): string {
  return Buffer.from(bytes).toString('base64')
}
