/**
 * The state of one key in an offline session: the version that was read, the edits since then, and
 * which of their dots may have reached the cluster. A dot is the counter of an event in the key's
 * version vector; here it is the edit's timestamp (`date`). The store recognizes an edit by its
 * dot, so resending is idempotent.
 *
 * All edits between two commits form one event with the timestamp of the last, since no other
 * client can have seen the intermediate states. Dots that were sent accompany every later edit
 * until the key is read again, so that the store can verify that the chain has no gap.
 */
import { RingKvError } from '../../base/errors.ts'
import { keyText, type Key } from '../../base/ids.ts'
import { counterOf, EMPTY_CLOCK, greatestCounter } from '../../versions/vector-clock.ts'
import { peekContext } from '../../versions/context.ts'
import type { Edit } from '../../versions/edit.ts'
import type { Value } from '../../versions/value.ts'
import type { Policy, VectorClock } from '../../versions/version.ts'
import { edited as editedValue } from '../api/overlay.ts'

/** The version of a key as it was read. */
export interface OfflineVersion {
  /** 0 = it had no version. */
  readonly timestamp: number
  /** `undefined` = it had no value. */
  readonly value: Value | undefined
  /** Empty = it had no version. */
  readonly context: Uint8Array
  /** Expiry timestamp; 0 = never. */
  readonly expiry: number
}

/** A change of the key's value, without the key. */
export type OfflineOperation =
  | { readonly op: 'put'; readonly value: Value; readonly expiry: number }
  | { readonly op: 'delete' }
  | Edit

export type DatedOperation = OfflineOperation & {
  readonly date: number
  /**
   * For an operation that was reapplied to a later version: its original timestamp, under which it
   * may still reach the store.
   */
  readonly firstDate?: number | undefined
}

/** The pending changes of a key. */
interface OfflineEdit {
  /**
   * The operations since the key was read or last committed. A put or delete replaces those before
   * it. There is at least one.
   */
  readonly operations: readonly DatedOperation[]
  readonly onConflict: Policy | undefined
}

export interface OfflineKeyState {
  readonly keyspace: string
  readonly key: Key
  readonly read: OfflineVersion
  /** The local value and expiry, including pending edits. */
  readonly value: Value | undefined
  readonly expiry: number
  readonly edit: OfflineEdit | undefined
  /** Dots that may have reached the cluster since `read`, in increasing order. */
  readonly sent: readonly number[]
}

export function freshKey(keyspace: string, key: Key, read: OfflineVersion): OfflineKeyState {
  const { value, expiry } = read
  return { keyspace, key, read, value, expiry, edit: undefined, sent: [] }
}

/** The counter that the key's next dot must exceed. */
export function greatestDot({ read, sent, edit }: OfflineKeyState): number {
  const seen = greatestCounter(clockOf(read))
  return Math.max(seen, sent.at(-1) ?? 0, edit === undefined ? 0 : dotOf(edit))
}

/** The dot of an edit: the timestamp of its last operation. */
function dotOf({ operations }: OfflineEdit): number {
  return operations.at(-1)!.date
}

/** Applies one more edit. Throws as the server would for a type mismatch or an integer overflow. */
export function edited(
  state: OfflineKeyState,
  operation: DatedOperation,
  onConflict: Policy | undefined,
): OfflineKeyState {
  const { key, edit, value } = state
  const begins = operation.op === 'put' || operation.op === 'delete'
  const operations = begins ? [operation] : [...(edit?.operations ?? []), operation]
  const policy = onConflict ?? edit?.onConflict
  const next = valueAfter(keyText(key), value, operation)
  const expiry = expiryAfter(state, operation)
  return { ...state, value: next, expiry, edit: { operations, onConflict: policy } }
}

function valueAfter(
  keyName: string,
  value: Value | undefined,
  operation: OfflineOperation,
): Value | undefined {
  if (operation.op === 'put') return operation.value
  return operation.op === 'delete' ? undefined : editedValue(keyName, value, operation)
}

/** Increments and list edits keep the value's expiry. */
function expiryAfter({ value, expiry }: OfflineKeyState, operation: OfflineOperation): number {
  if (operation.op === 'put') return operation.expiry
  return operation.op === 'delete' || value === undefined ? 0 : expiry
}

/**
 * Marks the key's edit as sent. The edit keeps its timestamps: the program may have exported them,
 * and a later run must identify the edit by them.
 */
export function markSent(state: OfflineKeyState): OfflineKeyState {
  const { edit, sent } = state
  if (edit === undefined || sent.includes(dotOf(edit))) return state
  return { ...state, sent: [...sent, dotOf(edit)] }
}

/** Whether all or part of the edit was sent in a commit whose outcome is unknown. */
export function isInDoubt({ edit, sent }: OfflineKeyState): boolean {
  const newest = sent.at(-1) ?? 0
  return edit !== undefined && edit.operations.some(({ date }) => date <= newest)
}

/**
 * The state after the edit in `sent` was committed with the result `value`. Edits made since then
 * remain pending.
 */
export function afterCommit(
  now: OfflineKeyState,
  sent: OfflineKeyState,
  value: Value | undefined,
): OfflineKeyState {
  const dot = dotOf(sent.edit!)
  const later = now.edit!.operations.filter(({ date }) => date > dot)
  return later.length === 0
    ? { ...now, value, edit: undefined }
    : { ...now, edit: { ...now.edit!, operations: later } }
}

/**
 * Clamps an edit's timestamps to `now`, the cluster time, after the device's clock ran ahead. Only
 * for an edit that was not sent, or that certainly had no effect.
 */
export function withClampedDates(state: OfflineKeyState, now: number): OfflineKeyState {
  const { edit, sent } = state
  if (edit === undefined || sent.includes(dotOf(edit))) return state
  const minTimestamp = greatestDot({ ...state, edit: undefined })
  const dot = Math.max(minTimestamp + 1, Math.min(dotOf(edit), now))
  const operations = edit.operations.map((each) => ({
    ...each,
    date: Math.min(each.date, dot),
    firstDate: Math.min(firstDateOf(each), dot),
  }))
  return { ...state, edit: { ...edit, operations } }
}

/**
 * Returns the pending operations that `read`, a later version of the key, does not contain. Throws
 * if the version's vector clock was pruned too far to determine that for an edit that was sent.
 */
export function missingIn(
  read: OfflineVersion,
  actor: string,
  { key, edit, sent }: OfflineKeyState,
): readonly DatedOperation[] {
  const clock = clockOf(read)
  const known = counterOf(clock, actor)
  if (sent.some((dot) => dot > known && dot <= clock.dropped)) {
    throw new RingKvError(
      'CONFLICT',
      `it can no longer be determined whether the edit of "${keyText(key)}" was stored: ` +
        'check its value, then drop the edit',
    )
  }
  return (edit?.operations ?? []).filter((operation) => firstDateOf(operation) > known)
}

/**
 * The store has the operation if it has the actor's event with this timestamp or a later one,
 * because each event includes all that were sent before it.
 */
function firstDateOf({ date, firstDate }: DatedOperation): number {
  return firstDate ?? date
}

/**
 * Rebases operations onto `read`; `date` issues a new timestamp for each. An earlier commit of them
 * may still arrive after `read`, which their original timestamps will then reveal.
 */
export function rebased(
  { keyspace, key, edit }: OfflineKeyState,
  read: OfflineVersion,
  operations: readonly DatedOperation[],
  date: (minTimestamp: number) => number,
): OfflineKeyState {
  let state = freshKey(keyspace, key, read)
  for (const operation of operations) {
    const again = {
      ...operation,
      date: date(greatestDot(state)),
      firstDate: firstDateOf(operation),
    }
    state = edited(state, again, edit?.onConflict)
  }
  return state
}

function clockOf({ context }: OfflineVersion): VectorClock {
  return peekContext(context)?.clock ?? EMPTY_CLOCK
}
