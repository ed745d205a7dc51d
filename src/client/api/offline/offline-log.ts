/**
 * The state of one key in an offline session: a base, and a log of the edits since. A device
 * fetches a counter of 10, adds 1 and commits, and adds 2 while the commit is under way:
 *
 * | step | base | log | local value |
 * | --- | --- | --- | --- |
 * | fetch | 10 | | 10 |
 * | two edits | 10 | +1, +2 | 13 |
 * | the first is settled | 11 | +2 | 13 |
 *
 * An edit is identified by its writer and sequence, for good. The store keeps a receipt with the
 * last sequence of each writer that it has stored. To settle is to move the edits that receipts
 * cover from the log into the base. The base then need not be a stored version, but it is still the
 * right base for a merge: the stored value has its edits, and the local value adds only the others.
 *
 * A copy of the session may have committed any prefix of the log, so a put or delete does not
 * remove the edits before it, and neither does a redo (offline-answers.ts).
 */
import { RingKvError } from '../../../base/errors.ts'
import { keyText, type Key } from '../../../base/ids.ts'
import { peekContext } from '../../../versions/context.ts'
import type { Edit } from '../../../versions/edit.ts'
import { hasPassed } from '../../../versions/expiry.ts'
import { DIGEST_BYTES, digestOf } from '../../../versions/offline-base.ts'
import { valueBytes, valuesEqual } from '../../../versions/value-codec.ts'
import type { Value } from '../../../versions/value.ts'
import { EMPTY_CLOCK } from '../../../versions/vector-clock.ts'
import type { Policy, VectorClock, WriteOutcome } from '../../../versions/version.ts'
import { untypedValue, type Value as ShownValue } from '../../wire/values.ts'
import type { MergeRules } from '../options/options.ts'
import { edited } from '../transactions/overlay.ts'
import type { KeyName } from '../transactions/wanted-keys.ts'
import { applyDelta, deltaOf, literalBytes, type Delta } from './offline-delta.ts'

/** The puts of a log may take this many bytes more than two values. */
const SPARE_PUT_BYTES = 16 << 10
/** A put of up to this many bytes is not worth a digest, and does not count. */
const SMALL_PUT_BYTES = 128

/** What a key holds at one point of its log. */
export interface Contents {
  /** `undefined` = no value. With `digest`, the last value before it that is known. */
  readonly value: Value | undefined
  /** Expiry timestamp; 0 = never, or no value. */
  readonly expiry: number
  /** Set if the session has kept only the digest of the value, in hexadecimal. */
  readonly digest?: string | undefined
}

/** The version that was read, with the edits that were settled since. */
export interface Base extends Contents {
  /** Of the version; 0 = the key had none. */
  readonly timestamp: number
  /** Of the version; empty = the key was not read. */
  readonly context: Uint8Array
  /** The timestamp of the last commit that was settled; 0 = none. */
  readonly ownAt: number
  /** The time by which the value had been created. */
  readonly createdBy: number
  /** Who wrote the version; undefined if that is not known. */
  readonly author?: string | undefined
  /** Another writer has set the expiry, and the program has not fetched the key since. */
  readonly isExpiryUnseen?: true | undefined
  /** When the value of a stored version was created, if the store has said so. Not exported. */
  readonly createdAt?: number | undefined
}

/** It has either `value`, or `delta` against the value before it, or the `digest` of its edit. */
export interface Put {
  readonly op: 'put'
  readonly value?: Value | undefined
  readonly delta?: Delta | undefined
  /** Undefined = that of the value before it. */
  readonly expiry?: number | undefined
  /** In microseconds. Set until the expiry has been checked against the cluster's time. */
  readonly ttl?: number | undefined
}

/** `keep` is the edit of an answer that changes nothing. */
export type Operation = Put | { readonly op: 'delete' } | { readonly op: 'keep' } | Edit

/** A moment in this process, in microseconds: by the wall clock, and by one that cannot be set. */
export interface Moment {
  readonly wall: number
  readonly elapsed: number
}

export type LoggedEdit = Operation & {
  /** In hexadecimal. */
  readonly writer: string
  readonly sequence: number
  /** When it was made. It only orders `lww`. */
  readonly date: number
  /** A cluster time at which it was certainly not stored; 0 = none is known. */
  readonly since: number
  /** Set from when this process made it until the next reading of cluster time. Not exported. */
  readonly made?: Moment | undefined
  /** The value before it seemed to have expired. */
  readonly followsExpiry?: true | undefined
  /** The digest of its result, if the log has dropped the value of this put or an earlier one. */
  readonly digest?: string | undefined
  /** Set if it comes from an export in format 1 (offline-older-exports.ts). */
  readonly older?: { readonly firstDate: number; readonly isInBase?: true | undefined } | undefined
}

export interface MergeOptions {
  readonly onConflict?: Policy | undefined
  readonly merge?: MergeRules | undefined
}

/** What applies to all edits in a log. */
interface LogOptions extends MergeOptions {
  /** An edit is in `default` only because neither it nor its session named a keyspace. */
  readonly lacksKeyspace?: true | undefined
}

export interface KeyState extends KeyName {
  readonly base: Base
  readonly log: readonly LoggedEdit[]
  /** The base after the whole log. It never has a digest while there are edits. */
  readonly local: Contents
  readonly options: LogOptions
  /** The number of leading edits that a commit may have stored. */
  readonly inDoubt: number
  /** The options of the last commit, which `redo` uses too. */
  readonly tried?: MergeOptions | undefined
  /** Set if the log begins with an answer: the edits that it stands for. */
  readonly replaced?: (KeyRules & { readonly state: KeyState }) | undefined
}

/** What the cluster applies to a key. */
export interface KeyRules {
  /** Those of its collection. */
  readonly stored: MergeRules
  /** That of its keyspace. */
  readonly policy: Policy
}

/** The last commit that stored edits of one key by one writer. */
export interface Receipt {
  readonly sequence: number
  readonly timestamp: number
  readonly outcome: WriteOutcome | undefined
}

/** By writer. */
export type Receipts = ReadonlyMap<string, Receipt>

const NO_CONTENTS: Contents = { value: undefined, expiry: 0 }

/** It matches no value. */
export const UNKNOWN_DIGEST = '00'.repeat(DIGEST_BYTES)

/** The base of a key that was not read. */
export const NO_BASE: Base = {
  ...NO_CONTENTS,
  timestamp: 0,
  context: new Uint8Array(0),
  ownAt: 0,
  createdBy: 0,
}

/** Identifies a key within a session. */
export function idOf({ keyspace, key }: KeyName): string {
  return `${keyspace}\0${key}`
}

export function unedited({ keyspace, key }: KeyName, base: Base): KeyState {
  return { keyspace, key, base, log: [], local: base, options: {}, inDoubt: 0 }
}

/** `head` as the base that follows `base` without a fetch. */
export function following(base: Base, head: Base): Base {
  const isUnseen = head.expiry > 0 && (head.expiry !== base.expiry || base.isExpiryUnseen === true)
  return { ...head, isExpiryUnseen: isUnseen || undefined }
}

/** Those of the edits, or else those of the last commit. */
export function optionsOf({ options, tried }: KeyState): MergeOptions & { merge: MergeRules } {
  const merge = options.merge ?? tried?.merge ?? {}
  return { onConflict: options.onConflict ?? tried?.onConflict, merge }
}

/** The edits that an answer stands for, followed by the log. */
export function editsOf({ log, replaced }: KeyState): readonly LoggedEdit[] {
  return replaced ? [...editsOf(replaced.state), ...log] : log
}

/** Drops the first `count` edits. The others were made on their result, which becomes the base. */
export function withoutFirst(state: KeyState, count: number): KeyState {
  const { key, base, log } = state
  const first = log.slice(0, count)
  const { value, expiry, digest } = count === log.length ? state.local : replay(key, base, first)
  const next = { ...base, value, expiry, digest }
  if (count === log.length) return unedited(state, next)
  const inDoubt = Math.max(0, state.inDoubt - count)
  return { ...state, base: next, log: log.slice(count), inDoubt, replaced: undefined }
}

/**
 * Adds an edit, whose `value` is whole if it is a put. Throws as the server would if it does not
 * apply.
 */
export function appended(state: KeyState, edit: LoggedEdit): KeyState {
  const local = after(state.key, state.local, edit)
  if (edit.op !== 'put' || edit.value === undefined)
    return { ...state, local, log: [...state.log, edit] }
  const put = asDelta(edit, state.local)
  const bytes = [...state.log, put].reduce((sum, each) => sum + excessBytes(each), 0)
  const fits = bytes <= 2 * valueBytes(edit.value) + SPARE_PUT_BYTES
  return { ...state, local, log: [...(fits ? state.log : withDigests(state)), put] }
}

/** The contents after one more edit. */
export function after(key: Key, given: Contents, edit: LoggedEdit): Contents {
  if (edit.op === 'delete') return NO_CONTENTS
  if (edit.op === 'keep') return given
  const before = edit.followsExpiry ? NO_CONTENTS : given
  const expiry = (edit.op === 'put' ? edit.expiry : undefined) ?? before.expiry
  if (edit.digest !== undefined || edit.older?.isInBase)
    return { value: before.value, expiry, digest: edit.digest }
  if (edit.op !== 'put') return { value: edited(keyText(key), before.value, edit), expiry }
  return { value: edit.value ?? applyDelta(edit.delta!, before.value), expiry }
}

export function replay(key: Key, base: Contents, edits: readonly LoggedEdit[]): Contents {
  return edits.reduce((contents, edit) => after(key, contents, edit), base)
}

/** Whether the edits continue from the value of the base, or else how that value has ended. */
export function startOf(
  base: Contents,
  edits: readonly LoggedEdit[],
): 'same' | 'deleted' | 'expired' | 'expiredPut' {
  let hasExpiryOfBase = hasValue(base)
  for (const edit of edits) {
    if (edit.followsExpiry) return hasExpiryOfBase ? 'expired' : 'expiredPut'
    if (edit.op === 'delete' && hasValue(base)) return 'deleted'
    if (isOverwrite(edit)) hasExpiryOfBase = false
  }
  return 'same'
}

/**
 * Revokes the expiries that a fast clock has invented: those that `now`, the cluster's time, has
 * not reached. One that a put follows stays, because that put was made from an empty view.
 */
export function withoutEarlyExpiries(state: KeyState, now: number): KeyState {
  const { key, base, log } = state
  const lastPut = log.findLastIndex(({ op }) => op === 'put')
  if (!log.slice(lastPut + 1).some((edit) => edit.followsExpiry)) return state
  let local: Contents = base
  try {
    const revised = log.map((edit, at) => {
      const isEarly = at > lastPut && edit.followsExpiry && !hasPassed(local.expiry, now)
      const next = isEarly ? { ...edit, followsExpiry: undefined } : edit
      local = after(key, local, next)
      return next
    })
    return { ...state, log: revised, local }
  } catch (error) {
    // The edits do not apply to the value, so their commit conflicts.
    if (error instanceof RingKvError) return state
    throw error
  }
}

/** The earliest known time at which an edit of the log was not stored; 0 = none is known. */
export function sinceOf({ log }: KeyState): number {
  return log.reduce(
    (least, { since }) => (least && since ? Math.min(least, since) : least || since),
    0,
  )
}

export function valueAt({ value, expiry }: Contents, now: number): Value | undefined {
  return hasPassed(expiry, now) ? undefined : value
}

export function isOverwrite({ op }: Operation): boolean {
  return op === 'put' || op === 'delete'
}

export function isSameEdit(a: LoggedEdit, b: LoggedEdit): boolean {
  return a.writer === b.writer && a.sequence === b.sequence
}

export function isSameValue(a: Value | undefined, b: Value | undefined): boolean {
  return a && b ? valuesEqual(a, b) : a === b
}

export function hasValueOf({ value, digest }: Contents, other: Value | undefined): boolean {
  return digest ? other !== undefined && digestText(other) === digest : isSameValue(value, other)
}

export function clockOf({ context }: Base): VectorClock {
  return peekContext(context)?.clock ?? EMPTY_CLOCK
}

export function digestText(value: Value): string {
  return digestOf(value).toString('hex')
}

/** A copy that the program may modify. */
export function ownValue(value: Value | undefined): ShownValue | undefined {
  return untypedValue(value && copyOf(value))
}

/** Shares no bytes with `value`, which the program may hold and modify. */
export function copyOf<Typed extends Value>(value: Typed): Typed {
  if (value.type === 'list')
    return { type: 'list', value: value.value.map(copyOf) } as unknown as Typed
  return value.type === 'bytes' ? { ...value, value: new Uint8Array(value.value) } : value
}

export function hasValue({ value, digest }: Contents): boolean {
  return value !== undefined || digest !== undefined
}

// ---- keeping the log small ----------------------------------------------------------------------

function asDelta(put: LoggedEdit & Put, before: Contents): LoggedEdit {
  const value = put.value!
  const source = put.followsExpiry ? undefined : before.value
  if (source === undefined || valueBytes(value) <= SMALL_PUT_BYTES) return put
  const delta = deltaOf(source, value)
  return 2 * literalBytes(delta) > valueBytes(value) ? put : { ...put, value: undefined, delta }
}

function excessBytes(edit: LoggedEdit): number {
  if (edit.op !== 'put') return 0
  const bytes = edit.value ? valueBytes(edit.value) : literalBytes(edit.delta ?? [])
  return Math.max(0, bytes - SMALL_PUT_BYTES)
}

/**
 * The log with digests for the values of all puts but the last. If a commit turns out to have
 * stored just such a prefix, the digest still shows whether anyone has changed the value since.
 */
function withDigests({ key, base, log }: KeyState): readonly LoggedEdit[] {
  const first = log.findIndex(({ op }) => op === 'put')
  const last = log.findLastIndex(({ op }) => op === 'put')
  if (first === last) return log
  let whole = replay(key, base, log.slice(0, first))
  let kept = whole
  return log.map((edit, at) => {
    if (at < first || at > last) return edit
    whole = after(key, whole, edit)
    if (at === last) return asDelta(withValue(edit, whole.value), kept)
    const digest = whole.digest ?? (whole.value && digestText(whole.value))
    const next = edit.op === 'put' ? { ...withValue(edit, undefined), digest } : { ...edit, digest }
    kept = after(key, kept, next)
    return next
  })
}

/** A put of the whole `value`, with the identity and the dates of `edit`. */
function withValue(edit: LoggedEdit, value: Value | undefined): LoggedEdit & Put {
  const { writer, sequence, date, since, made, followsExpiry, older } = edit
  const { expiry, ttl } = edit.op === 'put' ? edit : ({} as Partial<Put>)
  const id = { writer, sequence, date, since, made }
  return { op: 'put', value, expiry, ttl, ...id, followsExpiry, older }
}
