/** Sends the pending edits of an offline session as one transaction. */
import { hasCode, RingKvError } from '../../../base/errors.ts'
import { keyBytes, keyOfBytes } from '../../../base/ids.ts'
import { fromUtf8 } from '../../../versions/json/text.ts'
import type { Policy } from '../../../versions/version.ts'
import type { ClientCore } from '../client-core.ts'
import { EDIT_TIMES, type EditTimesOption } from '../options/document-options.ts'
import type { AnyOperation } from '../writes/operations.ts'
import type { CallOptions, MergeRules } from '../options/options.ts'
import { Reservation } from '../transactions/reservation.ts'
import { pauseBeforeRetry, starvedOr } from '../transactions/transaction-retries.ts'
import { forUpdate, merged } from '../transactions/wanted-keys.ts'
import { transactOnce, type OneShotResult } from '../transactions/transact-once.ts'
import { isConflict } from '../../wire/errors.ts'
import { untypedValue } from '../../wire/values.ts'
import {
  baseOf,
  deletedAtOf,
  dotOf,
  expiryBefore,
  followsExpiry,
  idOf,
  isOverwrite,
  markSent,
  trailOf,
  type OfflineKeyState,
} from './offline-key.ts'
import { clusterHas } from './offline-fetch.ts'
import { findOrders, type FoundOrder } from './offline-order.ts'
import { readStoredRules } from './offline-rules.ts'
import { TieCheck, tieError, type Ties } from './offline-ties.ts'

/** The options for the edits that have none of their own. */
export interface CommitDefaults {
  readonly onConflict?: Policy
  readonly merge?: MergeRules
}

export interface SentEdits {
  readonly response: OneShotResult
  /** The edits that the response reports as applied, although they had no effect. */
  readonly ties: Ties
}

/** @param states the edits by `idOf`, before `markSent` */
export async function sendEdits(
  core: ClientCore,
  states: ReadonlyMap<string, OfflineKeyState>,
  defaults: CommitDefaults,
  options: CallOptions,
): Promise<SentEdits> {
  const deadlineMs = core.deadline(options)
  const remaining = (): CallOptions => {
    const timeoutMs = deadlineMs - core.dispatcher.nowMs()
    if (timeoutMs >= 1) return { ...options, timeoutMs }
    throw new RingKvError('DEADLINE', 'the timeout ran out before the edits were sent')
  }
  const check = new TieCheck(core, states, remaining)
  const ties = await check.beforeSending()
  if (ties.size > 0) throw tieError(ties, states)
  const edits = [...states.values()].map(markSent)
  const response = await transactEdits(core, edits, defaults, deadlineMs, remaining)
  return { response, ties: await check.after(response) }
}

async function transactEdits(
  core: ClientCore,
  states: readonly OfflineKeyState[],
  defaults: CommitDefaults,
  deadlineMs: number,
  remaining: () => CallOptions,
): Promise<OneShotResult> {
  const { signal } = remaining()
  // An older cluster ignores `deletedAt`, and would merge such an edit as a second creation.
  const mustAbort =
    states.some(recreatesExpired) && !(await clusterHas(core, 'actualDeletions', remaining()))
  const edits = mustAbort ? states.map(withoutMergeAfterExpiry) : states
  const documents = states.filter(({ value }) => value?.type === 'json')
  const age = core.dispatcher.clusterClock.now()
  const context = { core, age, deadlineMs, signal, returnsTimestamp: false }
  /** The keys that other writes have changed after their order was found, by `idOf`. */
  const contended = new Set<string>()
  let lost: RingKvError | undefined
  for (let attempt = 1; ; attempt++) {
    const sinceMs = core.dispatcher.nowMs()
    // A retry takes its turn, or all writers of a key would find their orders again in every round.
    const reservation = lost && new Reservation(context, () => false)
    let orders = new Map<string, FoundOrder>()
    try {
      const stored = await readStoredRules(core, documents, remaining())
      const ruled = documents.map((state, at) => ({
        state,
        rules: rulesOf(state, defaults) ?? {},
        stored: stored[at]!,
      }))
      const wanted = states.filter((state) => contended.has(idOf(state))).map(forUpdate)
      await reservation?.acquire(merged(wanted), 0)
      orders = await findOrders(core, ruled, remaining)
      const then = edits.map((state) => operationOf(state, defaults, orders.get(idOf(state)), age))
      return await transactOnce(core, { then }, remaining(), undefined, reservation)
    } catch (error) {
      const outdated = outdatedKeys(error, orders)
      const mayWaitAgain = lost && !reservation!.hasGivenUp && hasCode(error, 'RETRY')
      if (outdated.length === 0 && mayWaitAgain !== true) throw starvedOr(error, lost, attempt)
      for (const id of outdated) contended.add(id)
      lost = new RingKvError('RETRY', 'other writes kept changing fields that have the rule lww')
    } finally {
      reservation?.end()
    }
    await pauseBeforeRetry(core, attempt, sinceMs, lost, deadlineMs, signal)
  }
}

function recreatesExpired(state: OfflineKeyState): boolean {
  const { value, edit } = state
  return value !== undefined && followsExpiry(edit!) && deletedAtOf(state) !== undefined
}

function withoutMergeAfterExpiry(state: OfflineKeyState): OfflineKeyState {
  return recreatesExpired(state)
    ? { ...state, edit: { ...state.edit!, onConflict: 'abort' } }
    : state
}

/** The `idOf` each key that failed only in its fields, and changed after their order was found. */
function outdatedKeys(error: unknown, orders: ReadonlyMap<string, FoundOrder>): string[] {
  return (isConflict(error) ? error.details.conflicts : []).flatMap((conflict) => {
    const id = idOf({ keyspace: conflict.keyspace, key: keyOfBytes(conflict.keyBytes) })
    const order = orders.get(id)
    const isNewer = order !== undefined && conflict.theirs?.timestamp !== order.timestamp
    return isNewer && conflict.reason === 'OVERLAPPING_EDITS' ? [id] : []
  })
}

function rulesOf(
  { value, edit }: OfflineKeyState,
  defaults: CommitDefaults,
): MergeRules | undefined {
  return value?.type === 'json' ? (edit!.merge ?? defaults.merge) : undefined
}

/** A write of the current local value with its dots, which the store checks for conflicts. */
function operationOf(
  state: OfflineKeyState,
  defaults: CommitDefaults,
  order: FoundOrder | undefined,
  now: number,
): AnyOperation & EditTimesOption {
  const { keyspace, key, value, expiry, sent } = state
  const { context } = baseOf(state)
  const edit = state.edit!
  const onConflict = edit.onConflict ?? defaults.onConflict
  const compared = {
    keyspace,
    key: keyBytes(key),
    ownDots: sent,
    ...(context.length === 0 ? {} : { context }),
    ...(onConflict === undefined ? {} : { onConflict }),
  }
  if (value === undefined) return { op: 'delete', ...compared }
  const keepExpiry = !edit.operations.some(isOverwrite)
  // A clock that was ahead has taken the stored value for expired.
  const ifAbsent = (expiryBefore(edit) ?? 0) > now
  const put = {
    op: 'put',
    value: untypedValue(value),
    expiry,
    keepExpiry,
    ifAbsent,
    ...compared,
  } as const
  const deletedAt = deletedAtOf(state) ?? null
  if (value.type !== 'json') return { ...put, [EDIT_TIMES]: { deletedAt } }
  const merge = order?.rules ?? rulesOf(state, defaults)
  const editTimes = {
    since: Math.min(trailOf(edit).since, dotOf(edit)),
    fields: order?.fields.map((field) => ({ ...field, location: fromUtf8(field.location) })) ?? [],
  }
  const times = { editTimes, deletedAt, examinedAt: order?.timestamp ?? null }
  return { ...put, [EDIT_TIMES]: times, ...(merge && { merge }) }
}
