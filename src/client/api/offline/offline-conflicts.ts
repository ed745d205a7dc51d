/**
 * What `redo` and the option `resolve` of a commit have in common: they examine the stored version
 * of a key and its receipts in one snapshot, and explain why the edits do not merge with it.
 */
import { rejectionError, type RingKvError } from '../../../base/errors.ts'
import { keyOfBytes, keyText } from '../../../base/ids.ts'
import { fromUtf8 } from '../../../versions/json/text.ts'
import type { ConflictingField } from '../../../versions/version.ts'
import {
  decodeField,
  type Conflict,
  type ConflictField,
  type ConflictSide,
} from '../../wire/conflicts.ts'
import type { ConflictDetails } from '../../wire/errors.ts'
import type { Seen } from './offline-answers.ts'
import { readVersions, type Call } from './offline-fetch.ts'
import {
  clockOf,
  idOf,
  NO_BASE,
  ownValue,
  type Base,
  type KeyState,
  type Receipts,
} from './offline-log.ts'
import { findOrder } from './offline-order.ts'
import { recreationOf } from './offline-redo.ts'
import { readKeyRules, settingsOf, type Refusal } from './offline-rules.ts'
import { offlineKey, readEvidence, settled } from './offline-settle.ts'

/** What the store has of one key at the snapshot `at`. */
export interface Examined extends Seen {
  readonly receipts: Receipts
  /** The edits that the receipts do not cover may be stored all the same. */
  readonly mayBeStored: boolean
}

/** Returns an entry for each key, by `idOf`. */
export async function examine(
  call: Call,
  states: readonly KeyState[],
  at: number,
): Promise<Map<string, Examined>> {
  const heads = await readVersions(call, states, at, true)
  const evidence = await readEvidence(call, states, at, heads)
  const rest = states.map((state) => settled(state, evidence.get(idOf(state))!.receipts))
  const allRules = await readKeyRules(call, states)
  const found = rest.map(async (state, index): Promise<[string, Examined]> => {
    const id = idOf(state)
    const { receipts, isIncomplete } = evidence.get(id)!
    const [head, given] = [heads.get(id)!, allRules[index]!]
    const { paths } = settingsOf(state, { ...given, fields: [] })
    const { fields } = await findOrder(call, state, paths, head, at)
    const mayBeStored = isIncomplete && state.log.length > 0
    return [id, { at, head, receipts, mayBeStored, rules: { ...given, fields } }]
  })
  return new Map(await Promise.all(found))
}

/** The explanation of a conflict that the session has found itself. */
export function conflictOf(
  state: KeyState,
  { head, at }: Examined,
  { reason, detail }: Refusal,
  actor: string,
): Conflict {
  const { base, local } = state
  const recreatedAt = recreationOf(base, head)
  return {
    ...offlineKey(state),
    relation: 'CONCURRENT',
    reason,
    detail: detail?.kind === 'fields' ? undefined : detail,
    ...(detail?.kind === 'fields' && {
      fields: detail.fields.map(fieldOf),
      fieldCount: detail.count,
    }),
    base: base.value === undefined || base.digest !== undefined ? undefined : sideOf(base),
    theirs: head.timestamp === 0 ? undefined : sideOf(head),
    mine: sideOf({ ...NO_BASE, value: local.value, timestamp: at, author: actor }),
    ...(recreatedAt && { recreatedAt }),
    newestContext: new Uint8Array(head.context),
  }
}

/** @param problem what is wrong with the edits of the first key */
export function conflictError(
  conflicts: readonly Conflict[],
  problem: string,
): RingKvError<ConflictDetails> {
  const others = conflicts.length > 1 ? ` and ${conflicts.length - 1} more` : ''
  const message = `the edits of "${keyText(keyOfBytes(conflicts[0]!.keyBytes))}"${others} ${problem}`
  return rejectionError('CONFLICT', message, { conflicts })
}

function sideOf(version: Base): ConflictSide {
  const { timestamp, value, author = '' } = version
  const { actors, counters, dropped } = clockOf(version)
  const clock = Object.fromEntries(actors.map((actor, at) => [actor, counters[at]!]))
  const whole = { value: ownValue(value), truncated: false }
  return { timestamp, ...whole, author, clock, clockDropped: dropped }
}

function fieldOf(field: ConflictingField): ConflictField {
  const [base, theirs, mine] = [field.base, field.theirs, field.mine].map(
    (side) => side && fromUtf8(side.value),
  )
  return decodeField({ ...field, base: base ?? null, theirs: theirs ?? null, mine: mine ?? null })
}
