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
import { keyText, type Key } from '../../../base/ids.ts'
import { coversPointer } from '../../../model/rule-order.ts'
import { EMPTY_CLOCK, greatestCounter } from '../../../versions/vector-clock.ts'
import { markedAbsent, peekContext } from '../../../versions/context.ts'
import type { Edit } from '../../../versions/edit.ts'
import type { Value } from '../../../versions/value.ts'
import type { Policy, VectorClock } from '../../../versions/version.ts'
import type { MergeRules } from '../options/options.ts'
import { edited as editedValue } from '../transactions/overlay.ts'
import { extended, textOf, type Trail } from './offline-trail.ts'

/** Under no setting does the store accept a dot that is this far ahead, in microseconds. */
const REFUSED_AHEAD_MICROS = 300_000_000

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

type Ending =
  | { readonly op: 'delete' }
  /**
   * The value seemed to have expired when the next operation was made. A put makes that final: it
   * creates the key, and must not remove what a renewed value holds.
   */
  | { readonly op: 'expire'; readonly expiry: number; readonly isFinal?: true | undefined }

/** A change of the key's value, without the key. */
export type OfflineOperation =
  { readonly op: 'put'; readonly value: Value; readonly expiry: number } | Ending | Edit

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
   * it, except for those that tell how the stored value ended. There is at least one.
   */
  readonly operations: readonly DatedOperation[]
  readonly onConflict: Policy | undefined
  readonly merge?: MergeRules | undefined
  /** For a document that was edited more than once. */
  readonly trail?: Trail | undefined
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
  /**
   * Operations first dated up to this may have been sent although `sent` lacks their dot: before a
   * rebase, or by the run that exported the session. It is not exported.
   */
  readonly maybeSentThrough?: number
  /** Operations first dated up to this are in an export, which an import may have committed. */
  readonly exportedThrough?: number
}

/** Identifies a key within a session. */
export function idOf({ keyspace, key }: Pick<OfflineKeyState, 'keyspace' | 'key'>): string {
  return `${keyspace}\0${key}`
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
export function dotOf({ operations }: OfflineEdit): number {
  return operations.at(-1)!.date
}

export function trailOf({ trail, operations }: OfflineEdit): Trail {
  return trail ?? { since: operations[0]!.date, steps: [] }
}

/** Applies one more edit. Throws as the server would for a type mismatch or an integer overflow. */
export function edited(
  state: OfflineKeyState,
  operation: DatedOperation,
  { onConflict, merge }: Partial<Omit<OfflineEdit, 'operations'>>,
): OfflineKeyState {
  const { key, edit, value } = state
  const earlier = edit?.operations ?? []
  const operations = [
    ...(isOverwrite(operation) ? endingsBefore(operation, earlier) : earlier),
    operation,
  ]
  const policy = onConflict ?? edit?.onConflict
  const next = valueAfter(keyText(key), value, operation)
  const expiry = expiryAfter(state, operation)
  const hasTrail =
    edit !== undefined &&
    (next?.type === 'json' || value?.type === 'json' || edit.trail !== undefined)
  const trail = hasTrail
    ? extended(trailOf(edit), dotOf(edit), textOf(value), textOf(next))
    : undefined
  return {
    ...state,
    value: next,
    expiry,
    edit: {
      operations,
      onConflict: policy,
      merge: combinedRules(merge, edit?.merge),
      ...(trail && { trail }),
    },
  }
}

/** What must remain of the operations before a put or delete: how the value that was read ended. */
function endingsBefore(
  { op }: OfflineOperation,
  earlier: readonly DatedOperation[],
): DatedOperation[] {
  const replaced = earlier.findIndex(isOverwrite)
  const ofStored = earlier
    .slice(0, replaced < 0 ? undefined : replaced)
    .find(({ op }) => op === 'expire')
  const last = earlier.findLast((each) => each !== ofStored && endsValue(each))
  const kept: DatedOperation[] = []
  if (ofStored?.op === 'expire')
    kept.push(op === 'put' && !last ? { ...ofStored, isFinal: true } : ofStored)
  if (op !== 'put' || last === undefined) return kept
  kept.push({ op: 'delete', date: last.date, firstDate: last.firstDate })
  // The stored value has ended with the TTL of a pending put, and not by an explicit delete.
  if (last.op === 'expire') kept.push({ ...last, isFinal: true })
  return kept
}

export function isOverwrite({ op }: OfflineOperation): boolean {
  return op === 'put' || op === 'delete'
}

export function endsValue(operation: OfflineOperation): operation is Ending {
  return operation.op === 'delete' || operation.op === 'expire'
}

/** The expiry of the stored value, if the edit was made after it. */
export function expiryBefore({ operations: [first] }: OfflineEdit): number | undefined {
  return first?.op === 'expire' ? first.expiry : undefined
}

/** Whether a part of the edit was made after the stored value or a pending put seemed to expire. */
export function followsExpiry({ operations }: OfflineEdit): boolean {
  return operations.some(({ op }) => op === 'expire')
}

/** The version that the edit is based on. After an expiry, that is the absence of a value. */
export function baseOf({ read, edit }: OfflineKeyState): OfflineVersion {
  if (edit === undefined || !followsExpiry(edit)) return read
  return { ...read, value: undefined, context: markedAbsent(read.context) }
}

/**
 * If a value that the store may have was deleted or has expired, and the edit has created another:
 * when. The store then never merges the two. An expired pending put counts as such a value.
 */
export function deletedAtOf(state: OfflineKeyState): number | undefined {
  const mayBeStored = state.read.value !== undefined || state.sent.length > 1
  const edit = state.edit!
  return mayBeStored || followsExpiry(edit) ? edit.operations.findLast(endsValue)?.date : undefined
}

/** The first match applies, so the later rules come first. They replace those that they hide. */
function combinedRules(later?: MergeRules, earlier?: MergeRules): MergeRules | undefined {
  if (later === undefined) return earlier
  const kept = Object.entries(earlier ?? {}).filter(
    ([path]) => !Object.keys(later).some((each) => coversPointer(each, path)),
  )
  return { ...later, ...Object.fromEntries(kept) }
}

function valueAfter(
  keyName: string,
  value: Value | undefined,
  operation: OfflineOperation,
): Value | undefined {
  if (operation.op === 'put') return operation.value
  return endsValue(operation) ? undefined : editedValue(keyName, value, operation)
}

/** Increments, list edits and patches keep the value's expiry. */
function expiryAfter({ value, expiry }: OfflineKeyState, operation: OfflineOperation): number {
  if (operation.op === 'put') return operation.expiry
  return endsValue(operation) || value === undefined ? 0 : expiry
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
 * for an edit that was not sent, or that certainly had no effect. An import of the edit may have
 * clamped it earlier, to an unknown time, so its first date becomes the earliest possible one.
 */
export function withClampedDates(before: OfflineKeyState, now: number): OfflineKeyState {
  const state = withoutRefusedDots(before, now)
  const { edit, sent } = state
  if (edit === undefined || sent.includes(dotOf(edit))) return state
  const minTimestamp = greatestDot({ ...state, edit: undefined })
  const dot = Math.max(minTimestamp + 1, Math.min(dotOf(edit), now))
  const { maybeSentThrough = 0, exportedThrough = 0 } = state
  const copied = Math.max(maybeSentThrough, exportedThrough)
  let earliest = minTimestamp + 1
  const operations = edit.operations.map((each) => {
    const first = firstDateOf(each)
    if (first > maybeSentThrough) earliest = Math.min(Math.max(earliest, maybeSentThrough + 1), dot)
    const firstDate = first <= dot ? first : first <= copied ? earliest : dot
    // The next operation was made after this one, and after any redo that gave it a valid date.
    if (first <= dot) earliest = Math.min((each.date <= dot ? each.date : first) + 1, dot)
    return { ...each, date: Math.min(each.date, dot), firstDate }
  })
  return { ...state, edit: { ...edit, operations } }
}

/** A dot that is in doubt would keep every later one ahead, although the store has refused it. */
function withoutRefusedDots(state: OfflineKeyState, now: number): OfflineKeyState {
  const sent = state.sent.filter((dot) => dot <= now + REFUSED_AHEAD_MICROS)
  if (sent.length === state.sent.length) return state
  return { ...state, sent, maybeSentThrough: newestMaybeSent(state) }
}

/**
 * The state after an import. A program exports before it commits, so any edit may have been sent.
 */
export function imported(state: OfflineKeyState): OfflineKeyState {
  return state.edit === undefined ? state : { ...state, maybeSentThrough: dotOf(state.edit) }
}

/** The state after an export. */
export function exported(state: OfflineKeyState): OfflineKeyState {
  if (state.edit === undefined) return state
  return { ...state, exportedThrough: Math.max(state.exportedThrough ?? 0, dotOf(state.edit)) }
}

export function newestMaybeSent({ sent, maybeSentThrough = 0 }: OfflineKeyState): number {
  return Math.max(maybeSentThrough, sent.at(-1) ?? 0)
}

/** The known dots under which the session, or an import of it, may have committed the key. */
export function possibleDots(state: OfflineKeyState): readonly number[] {
  const { edit, sent, maybeSentThrough = 0, exportedThrough = 0 } = state
  const copied = Math.max(maybeSentThrough, exportedThrough)
  const dates = (edit?.operations ?? [])
    .flatMap((operation) => [firstDateOf(operation), operation.date])
    .filter((date) => date <= copied)
  return [...sent, ...dates, maybeSentThrough].filter((dot) => dot > 0)
}

/** Whether the edit has only increments, list edits and patches, which keep the expiry. */
export function keepsExpiry({ operations }: OfflineEdit): boolean {
  return operations.every((each) => each.op !== 'put' && !endsValue(each))
}

/** The pending operations that a version lacks if its newest dot of this session is `known`. */
export function missingAfter(known: number, { edit }: OfflineKeyState): readonly DatedOperation[] {
  const missing = (edit?.operations ?? []).filter((operation) => firstDateOf(operation) > known)
  // The version itself tells whether a stored value has expired.
  return missing[0]?.op === 'expire' ? missing.slice(1) : missing
}

/**
 * The store has the operation if it has an event of this session with this timestamp or a later
 * one, because each event includes all that were sent before it.
 */
export function firstDateOf({ date, firstDate }: DatedOperation): number {
  return firstDate ?? date
}

/**
 * Rebases operations onto `read`; `date` issues a new timestamp for each. An earlier commit of them
 * may still arrive after `read`, which their original timestamps will then reveal.
 */
export function rebased(
  before: OfflineKeyState,
  read: OfflineVersion,
  operations: readonly DatedOperation[],
  date: (minTimestamp: number, operation: DatedOperation) => number,
): OfflineKeyState {
  const { keyspace, key, edit } = before
  let state = freshKey(keyspace, key, read)
  for (const operation of operations) {
    const again = {
      ...operation,
      date: date(greatestDot(state), operation),
      firstDate: firstDateOf(operation),
    }
    state = edited(state, again, edit ?? {})
  }
  const { exportedThrough = 0 } = before
  return { ...state, maybeSentThrough: newestMaybeSent(before), exportedThrough }
}

export function clockOf({ context }: OfflineVersion): VectorClock {
  return peekContext(context)?.clock ?? EMPTY_CLOCK
}
