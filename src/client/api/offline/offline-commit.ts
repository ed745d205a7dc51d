/** Sends the pending edits of an offline session as one transaction. */
import { RingKvError } from '../../../base/errors.ts'
import { keyBytes, keyOfBytes } from '../../../base/ids.ts'
import { fromUtf8 } from '../../../versions/json/text.ts'
import type { Policy } from '../../../versions/version.ts'
import type { ClientCore } from '../client-core.ts'
import { EDIT_TIMES, type EditTimesOption } from '../options/document-options.ts'
import type { AnyOperation } from '../writes/operations.ts'
import type { CallOptions, MergeRules } from '../options/options.ts'
import { transactOnce, type OneShotResult } from '../transactions/transact-once.ts'
import { isConflict } from '../../wire/errors.ts'
import { untypedValue } from '../../wire/values.ts'
import { dotOf, idOf, keepsExpiry, trailOf, type OfflineKeyState } from './offline-key.ts'
import { findOrders, type FoundOrder } from './offline-order.ts'
import { readStoredRules } from './offline-rules.ts'

/** Attempts of a commit, if other writes keep changing the fields whose order it has found. */
const ATTEMPTS_MAX = 5

/** The options for the edits that have none of their own. */
interface Defaults {
  readonly onConflict?: Policy
  readonly merge?: MergeRules
}

export async function sendEdits(
  core: ClientCore,
  states: readonly OfflineKeyState[],
  defaults: Defaults,
  options: CallOptions,
): Promise<OneShotResult> {
  const deadlineMs = core.deadline(options)
  const remaining = (): CallOptions => {
    const timeoutMs = deadlineMs - core.dispatcher.nowMs()
    if (timeoutMs >= 1) return { ...options, timeoutMs }
    throw new RingKvError('DEADLINE', 'the timeout ran out before the edits were sent')
  }
  const documents = states.filter(({ value }) => value?.type === 'json')
  for (let attempt = 1; ; attempt++) {
    const stored = await readStoredRules(core, documents, remaining())
    const ruled = documents.map((state, at) => ({
      state,
      rules: rulesOf(state, defaults) ?? {},
      stored: stored[at]!,
    }))
    const orders = await findOrders(core, ruled, remaining)
    const then = states.map((state) => operationOf(state, defaults, orders.get(idOf(state))))
    try {
      return await transactOnce(core, { then }, remaining())
    } catch (error) {
      if (attempt === ATTEMPTS_MAX || !isOutdated(error, orders)) throw error
    }
  }
}

/** Whether the commit failed only in fields of keys that changed after their order was found. */
function isOutdated(error: unknown, orders: ReadonlyMap<string, FoundOrder>): boolean {
  const conflicts = isConflict(error) ? error.details.conflicts : []
  if (conflicts.length === 0) return false
  return conflicts.every((conflict) => {
    const order = orders.get(
      idOf({ keyspace: conflict.keyspace, key: keyOfBytes(conflict.keyBytes) }),
    )
    const isNewer = order !== undefined && conflict.theirs?.timestamp !== order.timestamp
    return isNewer && conflict.reason === 'OVERLAPPING_EDITS'
  })
}

function rulesOf({ value, edit }: OfflineKeyState, defaults: Defaults): MergeRules | undefined {
  return value?.type === 'json' ? (edit!.merge ?? defaults.merge) : undefined
}

/** A write of the current local value with its dots, which the store checks for conflicts. */
function operationOf(
  state: OfflineKeyState,
  defaults: Defaults,
  order: FoundOrder | undefined,
): AnyOperation & EditTimesOption {
  const { keyspace, key, read, value, expiry, sent } = state
  const edit = state.edit!
  const onConflict = edit.onConflict ?? defaults.onConflict
  const compared = {
    keyspace,
    key: keyBytes(key),
    ownDots: sent,
    ...(read.context.length === 0 ? {} : { context: read.context }),
    ...(onConflict === undefined ? {} : { onConflict }),
  }
  if (value === undefined) return { op: 'delete', ...compared }
  const keepExpiry = keepsExpiry(edit)
  const put = { op: 'put', value: untypedValue(value), expiry, keepExpiry, ...compared } as const
  if (value.type !== 'json') return put
  const merge = order?.rules ?? rulesOf(state, defaults)
  const editTimes = {
    since: Math.min(trailOf(edit).since, dotOf(edit)),
    fields: order?.fields.map((field) => ({ ...field, location: fromUtf8(field.location) })) ?? [],
  }
  return { ...put, [EDIT_TIMES]: editTimes, ...(merge && { merge }) }
}
