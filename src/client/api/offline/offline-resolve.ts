/**
 * The option `resolve` of a commit: the question about a key that conflicts, and the write that an
 * answer becomes. That write is an edit of the version that the function saw, and is stored only on
 * that version. It has the identities of the edits that it replaces, so their receipts cover it.
 */
import { describeTyped } from '../../../base/describe-value.ts'
import { invalid } from '../../../base/errors.ts'
import { keyText } from '../../../base/ids.ts'
import { hasPassed } from '../../../versions/expiry.ts'
import { greatestCounter } from '../../../versions/vector-clock.ts'
import type { ConflictReason } from '../../../versions/version.ts'
import type { Conflict, ConflictField } from '../../wire/conflicts.ts'
import { checkTexts, typedValue, type AnyValue, type AnyValueInput } from '../../wire/values.ts'
import type { DurationInput } from '../../wire/times.ts'
import { expiryAfter } from '../writes/operations.ts'
import { tryRedo, type Examined } from './offline-conflicts.ts'
import {
  appended,
  clockOf,
  copyOf,
  following,
  ownValue,
  unedited,
  type KeyState,
  type Operation,
} from './offline-log.ts'
import { offlineKey, type OfflineKey } from './offline-settle.ts'

/** The `base` of an `OfflineConflict` if the session does not have it. */
export const UNKNOWN_BASE: unique symbol = Symbol('unknown base')

/** What the option `resolve` of a commit is asked. Values are whole; `undefined` = no value. */
export interface OfflineConflict<V = AnyValue> extends OfflineKey {
  /**
   * The value that the edits started from. It is `UNKNOWN_BASE` if the key was never fetched, or if
   * a copy of the session has stored a large put of which this one has kept only a digest.
   */
  readonly base: V | undefined | typeof UNKNOWN_BASE
  /** The stored value. */
  readonly theirs: V | undefined
  /** The value after the edits. */
  readonly mine: V | undefined
  /**
   * Why the edits were not stored. `RECEIPT_EXPIRED` means that `theirs` may contain them already.
   */
  readonly reason: ConflictReason | 'RECEIPT_EXPIRED'
  /** For a document: the first fields that clash, at most 16. */
  readonly fields: readonly ConflictField[]
  /** Set if the value was deleted or has expired, and another was created: when that happened. */
  readonly recreatedAt: number | undefined
  /** Whether the answer `redo` succeeds without `force`. */
  readonly canRedo: boolean
}

/**
 * What a key that conflicts should be.
 *
 * - `put`: this value, with the TTL `ttlMs`, or else that of a pending put, or else the stored one.
 * - `delete`: no value.
 * - `theirs`: the stored value.
 * - `redo`: the result of `session.redo`, with its option `force`. If that fails, like `later`.
 * - `later`: undecided. The commit throws, and all edits stay pending.
 */
export type OfflineAnswer =
  | {
      readonly action: 'put'
      readonly value: AnyValueInput
      readonly ttlMs?: DurationInput | undefined
    }
  | { readonly action: 'redo'; readonly force?: boolean }
  | { readonly action: 'delete' | 'theirs' | 'later' }

const ANSWER_MEMBERS = new Map<unknown, readonly string[]>([
  ['put', ['value', 'ttlMs']],
  ['redo', ['force']],
  ['delete', []],
  ['theirs', []],
  ['later', []],
])

/** The edits of one key that wait for an answer. */
export class Question {
  readonly state: KeyState
  readonly examined: Examined
  readonly conflict: Conflict
  private readonly redone: KeyState | undefined

  constructor(state: KeyState, examined: Examined, conflict: Conflict) {
    this.state = state
    this.examined = examined
    this.conflict = conflict
    const redone = tryRedo(state, examined)
    this.redone = redone instanceof Error ? undefined : redone
  }

  /** The argument of the function, which may modify it. */
  shown(): OfflineConflict {
    const { base, local } = this.state
    const { head, mayBeStored } = this.examined
    const isKnown = base.digest === undefined && (base.context.length > 0 || base.ownAt > 0)
    return {
      ...offlineKey(this.state),
      base: isKnown ? ownValue(base.value) : UNKNOWN_BASE,
      theirs: ownValue(head.value),
      mine: ownValue(local.value),
      reason: mayBeStored ? 'RECEIPT_EXPIRED' : this.conflict.reason,
      fields: this.conflict.fields ?? [],
      recreatedAt: this.conflict.recreatedAt,
      canRedo: this.redone !== undefined && !this.needsForce,
    }
  }

  /** A redo may count the edits twice, or apply them to a document about something else. */
  private get needsForce(): boolean {
    const isAnother = this.conflict.recreatedAt !== undefined && this.state.base.value !== undefined
    return this.examined.mayBeStored || (isAnother && this.examined.head.value?.type === 'json')
  }

  /**
   * The answer as edits of the stored version; undefined if the key stays undecided.
   * @throws RingKvError INVALID_ARGUMENT
   */
  editsFor(answer: OfflineAnswer, now: number): KeyState | undefined {
    const { state, redone } = this
    const { head } = this.examined
    checkAnswer(answer, state)
    if (answer.action === 'later') return undefined
    if (answer.action === 'redo') {
      if (redone === undefined || (this.needsForce && answer.force !== true)) return undefined
      // Puts whose TTL has passed, before the question or during it, leave the stored value.
      const { expiry } = redone.local
      if (redone.log.length > 0 && (expiry === head.expiry || !hasPassed(expiry, now)))
        return redone
    }
    if (answer.action !== 'put') {
      const value = answer.action === 'delete' ? undefined : head.value
      return this.withEdit(value ? { op: 'put', value } : { op: 'delete' })
    }
    const { value, ttlMs } = answer
    checkTexts(value, state.key)
    const expiry = ttlMs === undefined ? pendingExpiry(state, now) : expiryAfter(ttlMs, now)
    return this.withEdit({ op: 'put', value: copyOf(typedValue(value)), expiry })
  }

  private withEdit(operation: Operation): KeyState {
    const { state } = this
    const { head, at } = this.examined
    const { writer, sequence, date: own } = state.log.at(-1)!
    // Just after both sides, so that under `lww` an edit made during the question is later.
    const date = Math.max(own, greatestCounter(clockOf(head)) + 1)
    const start = unedited(state, following(state.base, head))
    return appended(start, { ...operation, writer, sequence, date, since: at })
  }
}

/** The expiry that a pending put has set. If it has passed, its TTL starts again. */
function pendingExpiry({ local: { expiry }, log }: KeyState, now: number): number | undefined {
  const put = log.findLast((edit) => edit.op === 'put' && edit.expiry === expiry)
  if (expiry === 0 || put === undefined) return undefined
  return hasPassed(expiry, now) ? now + Math.max(1, expiry - put.date) : expiry
}

/** A bare value is no answer, or a stored document could be taken for one. */
function checkAnswer(answer: unknown, { key }: KeyState): void {
  const { action, ...rest } = Object(answer) as Record<string, unknown>
  const members = ANSWER_MEMBERS.get(action)
  const isValid =
    members !== undefined &&
    Object.keys(rest).every((name) => members.includes(name)) &&
    (action !== 'put' || rest.value !== undefined) &&
    typeof (rest.force ?? false) === 'boolean'
  if (isValid) return
  throw invalid(
    `the answer of resolve for "${keyText(key)}" must be { action: 'put', value }, or have only ` +
      `the action 'delete', 'theirs', 'redo' or 'later', not ${describeTyped(answer)}`,
  )
}
