/**
 * The option `resolve` of a commit: the question about a key that conflicts, and the write that an
 * answer becomes: an edit of the version that the function saw (offline-answers.ts).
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
import { checkObject, KnownKeys } from '../options/known-keys.ts'
import { flagOf } from '../options/options.ts'
import { expiryAfter } from '../writes/operations.ts'
import { answered } from './offline-answers.ts'
import type { Examined } from './offline-conflicts.ts'
import {
  clockOf,
  copyOf,
  digestText,
  following,
  NO_BASE,
  ownValue,
  type Base,
  type KeyState,
  type Operation,
} from './offline-log.ts'
import { recreationOf, redone } from './offline-redo.ts'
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
 * - `theirs`: whatever is stored. The key gets no new version.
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

const MEMBERS = {
  put: { value: 1, ttlMs: 1 },
  redo: { force: 1 },
  delete: {},
  theirs: {},
  later: {},
}

/** The edits of one key that wait for an answer. */
export class Question {
  readonly state: KeyState
  readonly examined: Examined
  readonly conflict: Conflict

  constructor(state: KeyState, examined: Examined, conflict: Conflict) {
    this.state = state
    this.examined = examined
    this.conflict = conflict
  }

  /** The argument of the function, which may modify it. */
  shown(): OfflineConflict {
    const { base, local } = this.state
    const { at, head, mayBeStored } = this.examined
    const isKnown = base.digest === undefined && (base.context.length > 0 || base.ownAt > 0)
    return {
      ...offlineKey(this.state),
      base: isKnown ? ownValue(base.value) : UNKNOWN_BASE,
      theirs: ownValue(head.value),
      mine: ownValue(local.value),
      reason: mayBeStored ? 'RECEIPT_EXPIRED' : this.conflict.reason,
      fields: this.conflict.fields ?? [],
      recreatedAt: recreationOf(base, head),
      canRedo: this.redo(at, false) !== undefined,
    }
  }

  /**
   * The answer as edits of the stored version; undefined if the key stays undecided.
   * @throws RingKvError INVALID_ARGUMENT
   */
  editsFor(answer: OfflineAnswer, now: number): KeyState | undefined {
    const { state, examined } = this
    checkAnswer(answer, state)
    switch (answer.action) {
      case 'later':
        return undefined
      case 'theirs':
        return this.withEdit({ op: 'keep' })
      case 'delete':
        return this.withEdit({ op: 'delete' }, asDigest(examined.head))
      case 'put': {
        const { value, ttlMs } = answer
        checkTexts(value, state.key)
        const expiry = ttlMs === undefined ? pendingExpiry(state, now) : expiryAfter(ttlMs, now)
        return this.withEdit({ op: 'put', value: copyOf(typedValue(value)), expiry })
      }
      case 'redo': {
        // Puts whose TTL has passed, before the question or during it, leave the stored value.
        const edits = this.redo(now, flagOf('force', answer.force))
        if (edits?.log.length === 0) return this.withEdit({ op: 'keep' })
        return edits && { ...edits, replaced: { ...examined.rules, state } }
      }
    }
  }

  private redo(at: number, force: boolean): KeyState | undefined {
    if (this.examined.mayBeStored && !force) return undefined
    const result = redone(this.state, { ...this.examined, at }, force)
    return 'log' in result ? result : undefined
  }

  private withEdit(
    operation: Operation,
    head = following(this.state.base, this.examined.head),
  ): KeyState {
    const next = answered(this.state, { ...this.examined, head }, [operation])
    // Just after both sides, so that under `lww` an edit made during the question is later.
    const date = Math.max(next.log[0]!.date, greatestCounter(clockOf(this.examined.head)) + 1)
    return { ...next, log: [{ ...next.log[0]!, date }] }
  }
}

/**
 * A base that names `head` only by its timestamp and digest, so that a delete is never larger than
 * the write that it replaces.
 */
function asDigest({ value, timestamp }: Base): Base {
  return { ...NO_BASE, digest: value && digestText(value), ownAt: timestamp, createdBy: timestamp }
}

/** The expiry that a pending put has set. If it has passed, its TTL starts again. */
function pendingExpiry({ local: { expiry }, log }: KeyState, now: number): number | undefined {
  const put = log.findLast((edit) => edit.op === 'put' && edit.expiry === expiry)
  if (expiry === 0 || put === undefined) return undefined
  return hasPassed(expiry, now) ? now + Math.max(1, expiry - put.date) : expiry
}

/** A bare value is no answer, or a stored document could be taken for one. */
function checkAnswer(answer: OfflineAnswer, { key }: KeyState): void {
  const what = `the answer of resolve for "${keyText(key)}"`
  const advice =
    "return { action: 'put', value }, or the action 'delete', 'theirs', 'redo' or 'later'"
  checkObject(what, answer)
  const { action } = answer
  if (!Object.hasOwn(MEMBERS, action))
    throw invalid(`${what} has the action ${describeTyped(action)}: ${advice}`)
  new KnownKeys<object>(what, { action, ...MEMBERS[action] }).require(answer)
  if (action === 'put' && (answer.value as unknown) === undefined)
    throw invalid(`${what} has no value: ${advice}`)
}
