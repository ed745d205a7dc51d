/**
 * Replays the log of a key on its stored version. Edits keep their identities and dates.
 *
 * | the edit | becomes |
 * | --- | --- |
 * | an increment, list edit or delete | itself |
 * | a patch | itself, with the indexes that its elements now have (offline-indexes.ts) |
 * | a patch that `needsDocument`, which is gone | a put of the whole document, with its TTL |
 * | a put | a put of its merge with the stored value, in which it wins what clashes |
 * | a put after a delete or an assumed expiry | itself, because it has not changed a value |
 * | a put whose TTL has passed | nothing, like the edits that expired with it |
 *
 * Each put is merged on its own, since an earlier commit may still store any prefix of the log.
 */
import { RingKvError } from '../../../base/errors.ts'
import { keyText } from '../../../base/ids.ts'
import { NEWEST_RULES } from '../../../migrations/shard-entries.ts'
import { hasPassed } from '../../../versions/expiry.ts'
import { parseRules, type PathRule } from '../../../versions/json/rules.ts'
import { mergeValues } from '../../../versions/merge.ts'
import type { Value } from '../../../versions/value.ts'
import { edited } from '../transactions/overlay.ts'
import { withMyElements } from './offline-elements.ts'
import { withStoredIndexes } from './offline-indexes.ts'
import {
  after,
  appended,
  digestText,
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
import type { RedoRules } from './offline-rules.ts'

/**
 * Throws as the server would if an edit does not apply.
 * @param head the version at `now`, which has none of the edits
 */
export function redone(
  state: KeyState,
  head: Base,
  now: number,
  given: RedoRules = { text: false, rules: [] },
): KeyState {
  const { key, base } = state
  if (state.log.length === 0) return unedited(state, head)
  const log = state.log.map((edit) => ({ ...edit, since: now }))
  const lastOverwrite = log.findLastIndex(isOverwrite)
  // Patches end with the TTL of the document that they restore. A later put must not inherit it.
  const keepsTtl =
    lastOverwrite < 0 && head.value === undefined && needsDocument(log[0]!, base.value)
  const dropped = expiredCount(log, keepsTtl ? base.expiry : 0, now)
  // A put that has expired ends only the version that it has seen, and not an equal one.
  const mayStay = dropped < log.length || head.timestamp === Math.max(base.timestamp, base.ownAt)
  const isUnchanged = mayStay && !base.digest && isSameValue(base.value, head.value)
  if (isUnchanged && base.expiry === head.expiry && startOf(base, log) !== 'expired')
    return { ...state, base: head, log }
  const paths = given.rules.flatMap((rules) => parseRules(Object.entries(rules)))
  const steps = withStoredIndexes(key, testsOf(state), { value: base.value }, head.value, paths)
  if (steps.length > 0) edited(keyText(key), head.value, { op: 'patch', steps })

  if (dropped === log.length && keepsTtl)
    throw new RingKvError('PATCH_FAILED', `key "${keyText(key)}": the patched document has expired`)
  if (dropped === log.length) return unedited(state, head)
  const inDoubt = Math.max(0, state.inDoubt - dropped)
  let next: KeyState = { ...state, base: head, local: head, log: [], inDoubt }
  let contents = replay(key, base, log.slice(0, dropped))
  let isNewValue = false
  for (const [at, logged] of log.entries()) {
    if (at < dropped) continue
    const before = contents
    contents = after(key, before, logged)
    isNewValue ||= logged.followsExpiry === true || logged.op === 'delete'
    const older = logged.older && { firstDate: logged.older.firstDate }
    const edit = { ...logged, followsExpiry: undefined, older }
    if (logged.followsExpiry && edit.op === 'put') {
      // It still creates a new value, into which no change of the stored one may merge.
      const { writer, sequence, date } = edit
      next = appended(next, { op: 'delete', writer, sequence, date, since: now, older })
    }
    const seen = logged.followsExpiry ? { value: undefined } : before
    const restores = next.local.value === undefined && needsDocument(edit, seen.value)
    const isReplayed = edit.op !== 'put' && !restores
    if (isReplayed && (edit.digest === undefined || next.local.digest === undefined)) {
      try {
        const moved = edit.op === 'patch' && {
          steps: withStoredIndexes(key, edit.steps, seen, next.local.value, paths),
        }
        next = appended(next, { ...edit, ...moved, digest: undefined })
        continue
      } catch (error) {
        // An edit that a put or delete has replaced must not block it, and goes on as a put.
        if (at > lastOverwrite || !(error instanceof RingKvError)) throw error
      }
    }
    if (contents.digest !== undefined) {
      next = appended(next, edit)
      continue
    }
    const mine = contents.value!
    const theirs = next.local.value
    const put = withValue(edit, mine)
    if (isNewValue || theirs === undefined) {
      next = appended(next, restores && keepsTtl ? { ...put, expiry: contents.expiry } : put)
      continue
    }
    const value = mergedPut(state, before, theirs, mine, { text: given.text, paths })
    // As in a merge, the stored TTL stays unless the put has changed it, or replaces the value that
    // another writer has created.
    const isOwnValue = before.value === undefined && value === mine
    const expiry = contents.expiry === before.expiry && !isOwnValue ? undefined : put.expiry
    next = appended(next, { ...put, value, expiry })
  }
  return next
}

/** The number of leading edits that have ended with `firstExpiry`, or the TTL of a put. */
function expiredCount(log: readonly LoggedEdit[], firstExpiry: number, now: number): number {
  let [count, expiry] = [0, firstExpiry]
  for (const [at, edit] of log.entries()) {
    if (edit.followsExpiry && expiry > 0) count = at
    if (edit.followsExpiry || edit.op === 'delete') expiry = 0
    if (edit.op === 'put') expiry = edit.expiry ?? expiry
  }
  return hasPassed(expiry, now) ? log.length : count
}

/** `theirs` with the change from `before` to `mine`. Where both have changed, `mine` wins. */
function mergedPut(
  { base }: KeyState,
  before: Contents,
  theirs: Value,
  mine: Value,
  { text, paths }: { readonly text: boolean; readonly paths: readonly PathRule[] },
): Value {
  // `theirs` has a part of the change, which must not count twice. Only fields can be told apart.
  const isPartlyStored = base.digest !== undefined && before.digest !== undefined
  if (isPartlyStored && (mine.type !== 'json' || digestText(theirs) === base.digest)) return mine
  if (isSameValue(before.value, theirs)) return mine
  const result = mergeValues(before.value, theirs, mine, {
    text,
    paths: isPartlyStored ? [] : paths,
    mineIsHigher: true,
    mineWinsFields: true,
    mergesCreations: base.context.length > 0 || mine.type === 'json',
    evaluation: NEWEST_RULES,
    valueByteLimit: Infinity,
  })
  if (result.kind === 'merged') return result.value!
  return withMyElements(before.value, theirs, mine, text) ?? mine
}
