/**
 * Replays the log of a key on its stored version. Edits keep their identities and dates. The result
 * has every change that only the other side made, or else the redo is refused.
 *
 * | the edit | becomes |
 * | --- | --- |
 * | an increment, append or prepend | itself |
 * | a removal from a list | itself, unless the other side added one of its elements |
 * | a removal from a list that is gone | nothing |
 * | a patch | itself, adapted to the stored document (offline-indexes.ts), or else like a put |
 * | a put or merge patch | its merge with the stored value, where it wins scalars that clash |
 * | a delete, or a put after an assumed expiry | itself, unless a list or document has changed |
 * | a put whose TTL has passed | nothing, like the edits that expired with it |
 *
 * Each put is merged on its own, since an earlier commit may still store any prefix of the log.
 */
import { RingKvError } from '../../../base/errors.ts'
import { keyText } from '../../../base/ids.ts'
import { hasPassed } from '../../../versions/expiry.ts'
import type { Scalar, Value } from '../../../versions/value.ts'
import { edited } from '../transactions/overlay.ts'
import { withStoredIndexes } from './offline-indexes.ts'
import {
  after,
  appended,
  digestText,
  following,
  isOverwrite,
  isSameValue,
  replay,
  startOf,
  unedited,
  withValue,
  type Base,
  type Contents,
  type KeyState,
  type LoggedEdit,
} from './offline-log.ts'
import { needsDocument, testsOf } from './offline-patches.ts'
import { mergeLocally, Refusal, type RedoRules } from './offline-rules.ts'

/**
 * Throws a `Refusal`, or as the server would if an edit does not apply.
 * @param head the version at `now`, which has none of the edits
 */
export function redone(state: KeyState, head: Base, now: number, rules: RedoRules): KeyState {
  const { key, base } = state
  if (state.log.length === 0) return unedited(state, head)
  const log = state.log.map((edit) => ({ ...edit, since: now }))
  const dropped = expiredCount(log, now)
  // A put that has expired ends only the version that it has seen, and not an equal one.
  const mayStay = dropped < log.length || head.timestamp === Math.max(base.timestamp, base.ownAt)
  const isUnchanged = mayStay && !base.digest && isSameValue(base.value, head.value)
  const start = following(base, head)
  if (isUnchanged && base.expiry === head.expiry && startOf(base, log) !== 'expired')
    return { ...state, base: start, log }
  const steps = withStoredIndexes(testsOf(state), { value: base.value }, head.value, rules)
  if (steps.length > 0) edited(keyText(key), head.value, { op: 'patch', steps })
  if (dropped === log.length) return unedited(state, start)

  const replacedAt = replacementIndex(log, dropped)
  if (replacedAt >= 0) checkReplacement(base, head, log[replacedAt]!, rules)
  const lastOverwrite = log.findLastIndex(isOverwrite)
  const inDoubt = Math.max(0, state.inDoubt - dropped)
  let next: KeyState = { ...state, base: start, local: start, log: [], inDoubt }
  let contents = replay(key, base, log.slice(0, dropped))
  for (const [at, logged] of log.entries()) {
    if (at < dropped) continue
    const before = contents
    contents = after(key, before, logged)
    const older = logged.older && { firstDate: logged.older.firstDate }
    const edit = { ...logged, followsExpiry: undefined, older }
    if (logged.followsExpiry && edit.op === 'put') {
      // It still creates a new value, into which no change of the stored one may merge.
      const { writer, sequence, date } = edit
      next = appended(next, { op: 'delete', writer, sequence, date, since: now, older })
    }
    const seen = logged.followsExpiry ? { value: undefined, expiry: 0 } : before
    // It would bring the deleted list back, empty.
    if (edit.op === 'remove' && seen.value && next.local.value === undefined) continue
    const merge = (): Value => mergedPut(state, seen, next.local.value, contents.value!, rules)
    if (edit.op !== 'put' && (edit.digest === undefined || next.local.digest === undefined)) {
      try {
        const own = appended(next, { ...adapted(edit, seen, next.local, rules), digest: undefined })
        // A merge patch replaces arrays whole, so only a merge shows what it would overwrite.
        const isChecked = edit.op === 'mergePatch' && next.local.value && !(older && seen.digest)
        if (isChecked && contents.digest !== undefined) throw new Refusal('BASE_GONE')
        if (!isChecked || isSameValue(own.local.value, merge())) {
          next = own
          continue
        }
      } catch (error) {
        if (!(error instanceof RingKvError || error instanceof Refusal)) throw error
        // An edit that a put or delete has replaced must not block it, and goes on as a put.
        if (at > lastOverwrite && !(error instanceof Refusal && onlyAssigns(edit))) throw error
      }
    }
    if (contents.digest !== undefined) {
      next = appended(next, edit)
      continue
    }
    const put = withValue(edit, contents.value)
    if (replacedAt >= 0) {
      next = appended(next, put)
      continue
    }
    const value = merge()
    // As in a merge, the stored TTL stays unless the put sets one, or removes the one that it saw.
    const isKept =
      contents.expiry === seen.expiry || (put.expiry === 0 && next.local.expiry !== seen.expiry)
    const expiry = isKept && next.local.value !== undefined ? undefined : put.expiry
    next = appended(next, { ...put, value, expiry })
  }
  if (next.log.length === 0) return unedited(state, start)
  return { ...next, inDoubt: Math.min(inDoubt, next.log.length) }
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

/** The first edit from `from` on that does away with the stored value; -1 if none does. */
function replacementIndex(log: readonly LoggedEdit[], from: number): number {
  let isEmpty = false
  return log.findIndex(({ op, followsExpiry }, at) => {
    if (at < from) return false
    isEmpty ||= followsExpiry === true
    return op === 'delete' || (op === 'put' && isEmpty)
  })
}

function checkReplacement(base: Base, head: Base, edit: LoggedEdit, rules: RedoRules): void {
  if (head.value === undefined) return
  const isSeen = edit.op === 'delete' && !edit.followsExpiry && hasValueOf(base, head.value)
  if (!isSeen && (hasParts(head.value, rules) || !rules.mayWin)) throw new Refusal('INCOMPATIBLE')
}

/** An edit other than a put, as it applies to `stored`. It was made on `seen`. */
function adapted(edit: LoggedEdit, seen: Contents, stored: Contents, rules: RedoRules): LoggedEdit {
  if (stored.value === undefined && needsDocument(edit, seen.value))
    throw new Refusal('INCOMPATIBLE')
  if (edit.op === 'patch')
    return { ...edit, steps: withStoredIndexes(edit.steps, seen, stored.value, rules) }
  if (edit.op !== 'remove' || seen.digest !== undefined || edit.older) return edit
  const countIn = ({ value }: Contents, element: Scalar): number =>
    value?.type === 'list' ? value.value.filter((each) => isSameValue(each, element)).length : 0
  if (edit.elements.some((element) => countIn(stored, element) > countIn(seen, element)))
    throw new Refusal('OVERLAPPING_EDITS')
  return edit
}

/** Whether a put of its result means the same. Later commits need its increments and tests. */
function onlyAssigns(edit: LoggedEdit): boolean {
  if (edit.op !== 'patch' || edit.older !== undefined) return false
  return edit.steps.every(({ op }) => op !== 'increment' && op !== 'test')
}

/** `theirs` with the change from `before` to `mine`. */
function mergedPut(
  { base, log }: KeyState,
  before: Contents,
  theirs: Value | undefined,
  mine: Value,
  rules: RedoRules,
): Value {
  // `theirs` has a part of the change that cannot be told from the changes of others.
  const isPartlyStored = base.digest !== undefined && before.digest !== undefined
  if (isPartlyStored ? theirs && hasValueOf(base, theirs) : isSameValue(before.value, theirs))
    return mine
  if (theirs === undefined) throw new Refusal('INCOMPATIBLE')
  const result = mergeLocally(isPartlyStored ? 'gone' : before.value, theirs, mine, rules, {
    mineWinsFields: rules.mayWin,
    mergesCreations: base.context.length > 0 || mine.type === 'json',
  })
  if (result.kind === 'merged') return result.value!
  // A counter that both sides have started holds the increments of each.
  const isCount = before.value === undefined && log.some(({ op }) => op === 'increment')
  const isWhole = !hasParts(theirs, rules) && !(before.value && hasParts(before.value, rules))
  if (isWhole && rules.mayWin && !isCount && result.reason !== 'OVERFLOW') return mine
  throw new Refusal(result.reason, result.detail)
}

/** Whether two sides can change different parts of it. */
function hasParts({ type, value }: Value, { text }: RedoRules): boolean {
  return type === 'list' || type === 'json' || (type === 'string' && text && value.includes('\n'))
}

function hasValueOf({ value, digest }: Contents, stored: Value): boolean {
  return digest === undefined ? isSameValue(value, stored) : digestText(stored) === digest
}
