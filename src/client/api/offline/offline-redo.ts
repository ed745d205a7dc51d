/**
 * Redoes the edits of a key on its stored version, as one three-way merge. A courier fetches
 * `{paid: false, note: ''}`, ticks and unticks `paid`, and writes a note, while the office sets
 * both fields. Only the net change counts, so the payment stays and the courier's note wins.
 *
 * The first matching row decides:
 *
 * | the edits | the result |
 * | --- | --- |
 * | have changed nothing | the stored value |
 * | were made on the stored value | their own, and the log stays as it is |
 * | have ended with the TTL of a put | the stored value, and the log goes |
 * | only add amounts, or add and remove elements | the same on the stored value, or on nothing |
 * | have ended the value, and nothing else has changed it | their own |
 * | were made on a record that is gone, or have started a new one | refused |
 * | anything else | the node's merge, in which they win a string or number that both changed |
 */
import { RingKvError } from '../../../base/errors.ts'
import { keyText } from '../../../base/ids.ts'
import { hasPassed } from '../../../versions/expiry.ts'
import type { Scalar, Value } from '../../../versions/value.ts'
import { greatestCounter } from '../../../versions/vector-clock.ts'
import { edited } from '../transactions/overlay.ts'
import { answered, type Seen } from './offline-answers.ts'
import {
  clockOf,
  following,
  hasValue,
  hasValueOf,
  isOverwrite,
  isSameValue,
  startOf,
  unedited,
  type Base,
  type Contents,
  type KeyState,
  type LoggedEdit,
  type Operation,
} from './offline-log.ts'
import { intentOf, onlyCounts, testsFor } from './offline-patches.ts'
import { mergeLocally, settingsOf, type Refusal, type Settings } from './offline-rules.ts'

/**
 * The state in which the result of the merge stands for the edits, or why there is none: an error
 * if a test fails or an addition does not apply. Edits that have ended with the TTL of a put go.
 * @param force take a record that has replaced the edited one for that one
 */
export function redone(
  state: KeyState,
  seen: Seen,
  force: boolean,
): KeyState | Refusal | RingKvError {
  try {
    return state.log.length === 0 ? unedited(state, seen.head) : decide(state, seen, force)
  } catch (error) {
    if (error instanceof RingKvError) return error
    throw error
  }
}

function decide(state: KeyState, seen: Seen, force: boolean): KeyState | Refusal {
  const { key, base, local } = state
  const { at, head, rules } = seen
  const start = startOf(base, state.log)
  const from = following(base, head)
  const log = state.log.map((edit) => ({ ...edit, since: at }))
  const answer = (operations: readonly Operation[], result?: Contents): KeyState =>
    answered({ ...state, log }, { ...seen, head: from }, operations, result)
  const settings = settingsOf(state, rules)
  const tests = testsFor(state, head.value, settings.declared)
  // Under `lww`, a field that was changed and changed back counts.
  const isKept = start === 'same' && rules.fields.length === 0 && hasValueOf(base, local.value)
  if (isKept && local.expiry === base.expiry && tests?.length === 0) return answer([])

  const isAnother = recreationOf(base, head) !== undefined
  const isSameRecord = force || !isAnother
  const isUnchanged = isSameRecord && hasValueOf(base, head.value)
  const expired = expiredCount(log, at)
  // A put that has expired ends only the version that it has seen, and not an equal one.
  const mayStay = expired === 0 || head.timestamp === Math.max(base.timestamp, base.ownAt)
  const stays = isUnchanged && !base.digest && base.expiry === head.expiry && start !== 'expired'
  if (stays && mayStay) return { ...state, base: from, log }
  if (expired === log.length) return unedited(state, from)

  // If the old value is gone on both sides, the edits from before its end have gone with it.
  const isGone = head.value === undefined || isAnother
  const ends = log.map((edit, index) =>
    edit.op === 'delete' ? index + 1 : edit.followsExpiry ? index : 0,
  )
  const live = log.slice(isGone ? ends.reduce((a, b) => Math.max(a, b)) : expired)
  const isContinued = start === 'same' && isSameRecord && hasValue(base) === hasValue(head)
  if ((isGone || start !== 'deleted') && onlyAdds(base, live, head, isContinued)) {
    const added = answer(live)
    // Removals must not bring a deleted list back, empty.
    return head.value || !isSameValue(added.local.value, { type: 'list', value: [] })
      ? added
      : answer([])
  }
  if (head.value === undefined && start !== 'same') return answer([], local)
  if (isUnchanged && start === 'deleted') return answer([{ op: 'delete' }], local)
  const endsBase = start === 'deleted' && local.value === undefined
  if (!isSameRecord || (start !== 'same' && !endsBase)) return { reason: 'INCOMPATIBLE' }
  if (tests === undefined) return { reason: 'OVERLAPPING_EDITS' }
  if (tests.length > 0) edited(keyText(key), head.value, { op: 'patch', steps: tests })
  if (head.value === undefined) return { reason: 'INCOMPATIBLE' }

  const intent = intentOf(state, head.value, settings.declared)
  const side = isUnchanged ? local : isKept ? head : merge(state, head, settings, intent.length > 0)
  if ('reason' in side) return side
  // As in a commit, the stored TTL stays unless a put sets one, or removes the one that it saw.
  const keeps = local.expiry === base.expiry || (local.expiry === 0 && head.expiry !== base.expiry)
  const expiry = side.value === undefined ? 0 : keeps ? head.expiry : local.expiry
  return answer(intent, { value: side.value, expiry })
}

/** When the value of `base` was replaced by another, after a deletion or expiry. */
export function recreationOf(base: Base, { value, createdAt = 0 }: Base): number | undefined {
  return hasValue(base) && value !== undefined && createdAt > base.createdBy ? createdAt : undefined
}

/** @param relative whether the edits of an integer mean their difference from the base */
function merge(
  state: KeyState,
  head: Base,
  settings: Settings,
  relative: boolean,
): Pick<Contents, 'value'> | Refusal {
  const { base, log, local } = state
  const mayWin = settings.policy !== 'lww' || log.at(-1)!.date > greatestCounter(clockOf(head))
  const mergesCreations = base.context.length > 0 || local.value?.type === 'json'
  const result = mergeLocally(state, head, settings, {
    mineWinsFields: mayWin,
    mergesCreations,
    relative,
  })
  if (result.kind === 'merged' || result.reason === 'OVERFLOW') return result
  const hasParts = (side: Value | undefined): boolean =>
    side?.type === 'string'
      ? settings.policy === 'text' && side.value.includes('\n')
      : side?.type === 'list' || side?.type === 'json'
  return mayWin && hasValue(base) && !hasParts(base.value) && !hasParts(head.value) ? local : result
}

/**
 * Whether the edits mean the same on any value. That includes the increments of a document that
 * holds only counts: whoever has deleted the counts may have added them up.
 * @param isContinued whether the stored value descends from the base
 */
function onlyAdds(
  base: Base,
  edits: readonly LoggedEdit[],
  head: Base,
  isContinued: boolean,
): boolean {
  const count = ({ value }: Base, element: Scalar): number =>
    value?.type === 'list' ? value.value.filter((each) => isSameValue(each, element)).length : 0
  const adds = (edit: LoggedEdit): boolean => {
    if (edit.op === 'patch') return !isContinued && onlyCounts(edit, base.value)
    if (edit.op !== 'remove') return edit.op !== 'mergePatch' && !isOverwrite(edit)
    // The base of an older export may lack the element. Otherwise the other side has added it.
    const isSeen = (each: Scalar) => count(head, each) <= count(base, each)
    return !head.value || (isContinued && (edit.older !== undefined || edit.elements.every(isSeen)))
  }
  return edits.length > 0 && edits.every(adds)
}

/** The number of leading edits that have ended with the TTL of a put. */
function expiredCount(log: readonly LoggedEdit[], now: number): number {
  let [count, expiry] = [0, 0]
  for (const [at, edit] of log.entries()) {
    if (edit.followsExpiry && expiry > 0) count = at
    if (edit.followsExpiry || edit.op === 'delete') expiry = 0
    if (edit.op === 'put') expiry = edit.expiry ?? expiry
  }
  return hasPassed(expiry, now) ? log.length : count
}
