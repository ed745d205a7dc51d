/**
 * Wire encoding of conflicts, in errors and from the conflict log. If a response has several
 * explanations, they are truncated to keep it small.
 */
import { keyBytes, timestamp, type KeyspaceId } from '../../base/ids.ts'
import type { ConflictRecord } from '../../shard/rows/conflict-codec.ts'
import type { Read } from '../../shard/messages/request.ts'
import type { RejectedWrite } from '../../txn/types.ts'
import { hasExpired } from '../../versions/expiry.ts'
import { fromUtf8 } from '../../versions/json/text.ts'
import { truncateExplanation, sideBoundsOf } from '../../versions/truncate-explanation.ts'
import {
  type ConflictExplanation,
  type ConflictingField,
  type ConflictSide,
  type VectorClock,
  type WriteOutcome,
} from '../../versions/version.ts'
import { encodeOperationId } from './operation-id-codec.ts'
import { encodePolicy } from './policy-codec.ts'
import { wire } from './protobuf.ts'
import { keyOf, keyspaceOf, type RequestContext } from './request-context.ts'
import { encodeValue } from './value-codec.ts'

/** Returns the display name of a keyspace. */
export type KeyspaceNames = (keyspace: KeyspaceId) => string

type ConflictsRead = Extract<Read, { readonly kind: 'conflicts' }>

/** The default and maximum number of conflicts per response. */
const CONFLICTS_DEFAULT = 20
const CONFLICTS_MAX = 1000

export function encodeRejectedWrites(
  rejected: readonly RejectedWrite[],
  keyspaceName: KeyspaceNames,
): wire.Conflict.$Properties[] {
  const bounds = sideBoundsOf(rejected.length)
  return rejected.map(({ keyspace, key, conflict, newest }) => ({
    ...encodeExplanation(truncateExplanation(conflict, bounds)),
    keyspace: keyspaceName(keyspace),
    key: keyBytes(key),
    newestContext: newest,
  }))
}

/** @throws RingKvError KEYSPACE_UNKNOWN, KEY_INVALID */
export function decodeConflictsRead(
  context: RequestContext,
  request: wire.ConflictsRequest.$Properties,
): ConflictsRead {
  const wanted = request.limit ?? 0
  return {
    kind: 'conflicts',
    keyspace: keyspaceOf(context, request.keyspace).id,
    key: keyOf(context, request.key),
    at: timestamp(request.at ?? 0),
    limit: Math.min(wanted === 0 ? CONFLICTS_DEFAULT : wanted, CONFLICTS_MAX),
  }
}

export function encodeLoggedConflict(
  record: ConflictRecord,
  keyspaceName: KeyspaceNames,
): wire.LoggedConflict.$Properties {
  const { at, id, keyspace, key, policy, outcome, explanation, merged } = record
  return {
    at,
    conflict: {
      ...encodeExplanation(explanation),
      keyspace: keyspaceName(keyspace),
      key: keyBytes(key),
    },
    outcome:
      outcome === undefined ? wire.WriteOutcome.WRITE_OUTCOME_UNSPECIFIED : encodeOutcome(outcome),
    policy: encodePolicy(policy),
    merged: merged === undefined ? null : encodeSide(merged),
    id: encodeOperationId(id),
  }
}

function encodeExplanation(explanation: ConflictExplanation): wire.Conflict.$Properties {
  const { relation, reason, base, theirs, mine, detail } = explanation
  return {
    relation,
    reason,
    base: base === undefined ? null : encodeSide(base),
    theirs: theirs === undefined ? null : encodeSide(theirs),
    mine: encodeSide(mine),
    recreatedAt: explanation.recreatedAt ?? null,
    cause: detail?.kind === 'unknown' ? detail.cause : '',
    overlap: detail?.kind === 'overlap' ? { start: detail.start, end: detail.end } : null,
    ...(detail?.kind === 'fields'
      ? { fields: detail.fields.map(encodeField), fieldCount: detail.count }
      : undefined),
  }
}

/** Moves an error's conflicts to `document_conflicts` if one has a document. */
export function withDocumentsApart(error: wire.Error.$Properties): wire.Error.$Properties {
  const { conflicts } = error
  const hasDocument = conflicts?.some(({ base, theirs, mine }) =>
    [base, theirs, mine].some((side) => typeof (side?.value ?? side?.preview)?.json === 'string'),
  )
  return hasDocument === true ? { ...error, conflicts: [], documentConflicts: conflicts! } : error
}

function encodeField(field: ConflictingField): wire.ConflictField.$Properties {
  const text = (side: 'base' | 'theirs' | 'mine'): string => fromUtf8(field[side]?.value ?? '')
  const { path, truncated } = field
  const values = { base: text('base'), theirs: text('theirs'), mine: text('mine') }
  return truncated ? { path, truncated, preview: values } : { path, truncated, ...values }
}

function encodeSide(side: ConflictSide): wire.ConflictSide.$Properties {
  const { timestamp: at, clock, value, author, truncated } = side
  return {
    timestamp: at,
    clock: encodeClock(clock),
    [truncated === true ? 'preview' : 'value']: value === undefined ? null : encodeValue(value),
    author,
    truncated: truncated === true,
    expiredAt: hasExpired(side) ? side.expiry! : null,
  }
}

export function encodeClock({
  actors,
  counters,
  dropped,
}: VectorClock): wire.VectorClock.$Properties {
  // No prototype, so that every actor name is a safe key.
  const byActor = Object.create(null) as Record<string, number>
  actors.forEach((actor, at) => (byActor[actor] = counters[at]!))
  return { counters: byActor, dropped }
}

export function encodeOutcome(outcome: WriteOutcome): wire.WriteOutcome {
  return wire.WriteOutcome[`WRITE_OUTCOME_${outcome}`]
}
