/** Converts the gateway's responses to the JSON of response-schemas.ts. */
import type { z } from 'zod'
import { decodePolicy } from '../../../net/wire/policy-codec.ts'
import type { wire } from '../../../net/wire/protobuf.ts'
import { RawJson } from './json-writer.ts'
import { jsonOfKey, jsonOfList, jsonOfValue, opaqueText } from './notation.ts'
import type * as schemas from './response-schemas.ts'

export type Row = z.infer<typeof schemas.row>
export type Written = z.infer<typeof schemas.written>
export type Conflict = z.infer<typeof schemas.conflict>
type Side = z.infer<typeof schemas.side>

/** Index = number of the enum on the wire, less one. */
const OUTCOMES = ['APPLIED', 'MERGED', 'WON', 'LOST'] as const

export function rowOf(row: wire.Row.$Properties): Row {
  return {
    key: jsonOfKey(row.key),
    value: jsonOfValue(row.value),
    timestamp: row.timestamp ?? 0,
    expiry: row.expiry || undefined,
    author: row.author || undefined,
    context: opaqueText(row.context),
  }
}

export function historyOf({
  rows,
  complete,
}: wire.HistoryResponse.$Properties): z.infer<typeof schemas.history> {
  return {
    rows: (rows ?? []).map((row) => ({ ...rowOf(row), ...(row.clock && clockOf(row.clock)) })),
    complete: complete === true,
  }
}

export function writtenOf(written: wire.WriteResponse.$Properties): Written {
  const value = jsonOfValue(written.value)
  const context = opaqueText(written.valueContext)
  return {
    outcome: OUTCOMES[written.outcome! - 1]!,
    timestamp: written.timestamp!,
    value,
    context: opaqueText(written.context),
    stored: context === undefined ? undefined : { value, context },
  }
}

export function transactedOf(
  response: wire.TransactResponse.$Properties,
): z.infer<typeof schemas.transacted> {
  const isKnown = response.resultsForgotten !== true && response.resultsTooLarge !== true
  const results = (response.results ?? []).map(({ written, listRange: part, row }) => {
    if (!part) return written ? writtenOf(written) : rowOf(row!)
    return {
      length: part.length ?? 0,
      elements: jsonOfList(part.elements),
      timestamp: part.timestamp ?? 0,
    }
  })
  return {
    succeeded: response.succeeded === true,
    timestamp: response.timestamp ?? 0,
    results: isKnown ? results : null,
  }
}

export function conflictOf(conflict: wire.Conflict.$Properties): Conflict {
  const { overlap, fields } = conflict
  return {
    keyspace: conflict.keyspace ?? '',
    key: jsonOfKey(conflict.key),
    relation: conflict.relation ?? '',
    reason: conflict.reason ?? '',
    cause: conflict.cause || undefined,
    base: sideOf(conflict.base),
    theirs: sideOf(conflict.theirs),
    mine: sideOf(conflict.mine),
    overlap: overlap ? { start: overlap.start ?? 0, end: overlap.end ?? 0 } : undefined,
    fields: fields?.map((field) => ({
      path: field.path ?? '',
      ...fieldValuesOf(field),
      truncated: field.truncated === true,
      preview: field.preview ? fieldValuesOf(field.preview) : undefined,
    })),
    fieldCount: conflict.fieldCount ?? undefined,
    recreatedAt: conflict.recreatedAt || undefined,
    newestContext: opaqueText(conflict.newestContext),
  }
}

export function conflictLogOf({
  conflicts,
  since,
}: wire.ConflictsResponse.$Properties): z.infer<typeof schemas.conflictLog> {
  return {
    conflicts: (conflicts ?? []).map(({ at, conflict, outcome, policy, merged }) => ({
      at: at ?? 0,
      outcome: OUTCOMES[(outcome ?? 0) - 1] ?? 'REJECTED',
      policy: decodePolicy(policy),
      ...conflictOf(conflict!),
      merged: sideOf(merged),
    })),
    since: since ?? 0,
  }
}

function fieldValuesOf({
  base,
  theirs,
  mine,
}: wire.FieldPreview.$Properties): z.infer<typeof schemas.fieldValues> {
  const raw = (text: string | null | undefined) => (text ? new RawJson(text) : undefined)
  return { base: raw(base), theirs: raw(theirs), mine: raw(mine) }
}

function sideOf(side: wire.ConflictSide.$Properties | null | undefined): Conflict['base'] {
  if (!side) return undefined
  return {
    timestamp: side.timestamp ?? 0,
    value: jsonOfValue(side.value),
    preview: jsonOfValue(side.preview),
    expiredAt: side.expiredAt || undefined,
    author: side.author || undefined,
    ...clockOf(side.clock ?? {}),
    truncated: side.truncated === true,
  }
}

function clockOf(clock: wire.VectorClock.$Properties): Pick<Side, 'clock' | 'clockDropped'> {
  return { clock: clock.counters ?? {}, clockDropped: clock.dropped || undefined }
}
