/**
 * An answer is a few edits of a stored version, which stand for a whole log. They all have the id
 * of its last edit. The log is kept behind them, because a copy of the session may still store a
 * prefix of it. A device fetches `{n: 10, note: 'a'}`, and the office makes that `{n: 15, note:
 * 'b'}`:
 *
 * | | base | log |
 * | --- | --- | --- |
 * | the edits | `{n: 10, note: 'a'}` | 1: add 1 to `n`; 2: set `note` to `c` |
 * | their redo | `{n: 15, note: 'b'}` | 2: add 1 to `n`; 2: put `{n: 16, note: 'c'}` |
 *
 * An answer repeats the tests, increments and appends of the log, so that it merges with later
 * changes as the log would have.
 */
import {
  appended,
  isSameEdit,
  isSameValue,
  unedited,
  type Base,
  type Contents,
  type KeyState,
  type LoggedEdit,
  type Operation,
} from './offline-log.ts'
import type { RedoRules } from './offline-rules.ts'

/** The stored version at the time `at`, which has none of the edits. */
export interface Seen {
  readonly at: number
  readonly head: Base
  readonly rules: RedoRules
}

/**
 * The state in which `operations` stand for the edits of `state`.
 * @param result what a further put or delete leaves, unless the operations already do
 */
export function answered(
  state: KeyState,
  { at, head, rules: { stored, policy } }: Seen,
  operations: readonly Operation[],
  result?: Contents,
): KeyState {
  const { options, tried, log, replaced } = state
  const { writer, sequence, date } = log.at(-1)!
  const id = { writer, sequence, date, since: at }
  const plain = { made: undefined, followsExpiry: undefined, digest: undefined, older: undefined }
  const withEdit = (next: KeyState, operation: Operation): KeyState =>
    appended(next, { ...operation, ...plain, ...id })
  let next = operations.reduce(withEdit, unedited(state, head))
  if (result !== undefined) next = operationsTo(next.local, result).reduce(withEdit, next)
  if (next.log.length === 0) next = withEdit(next, { op: 'keep' })
  // An earlier answer has no edits of its own that a copy could store.
  const edits = replaced && editsAfterAnswer(state).length === 0 ? replaced.state : state
  const inDoubt = state.inDoubt > 0 ? next.log.length : 0
  return { ...next, options, tried, inDoubt, replaced: { state: edits, stored, policy } }
}

/** The edits that the program has made on the result of the answer. */
export function editsAfterAnswer({ log }: KeyState): readonly LoggedEdit[] {
  return log.filter((edit) => !isSameEdit(edit, log[0]!))
}

function operationsTo(from: Contents, { value, expiry }: Contents): Operation[] {
  if (isSameValue(from.value, value) && from.expiry === expiry) return []
  if (value === undefined) return [{ op: 'delete' }]
  // An expiry that is only kept must not pass for the TTL of a put.
  return [{ op: 'put', value, expiry: expiry === from.expiry ? undefined : expiry }]
}
