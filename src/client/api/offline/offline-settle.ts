/** Finds out which edits of a session an earlier commit has stored, and settles them. */
import { rejectionError, RingKvError } from '../../../base/errors.ts'
import { keyBytes, keyString, keyText } from '../../../base/ids.ts'
import { RECEIPT_LIFETIME_MICROS } from '../../../model/receipts.ts'
import { answered, editsAfterAnswer } from './offline-answers.ts'
import { readReceipts, readVersions, type Call, type Evidence } from './offline-fetch.ts'
import {
  editsOf,
  hasValue,
  idOf,
  replay,
  sinceOf,
  startOf,
  UNKNOWN_DIGEST,
  withoutFirst,
  type Base,
  type KeyState,
  type LoggedEdit,
  type Receipt,
  type Receipts,
} from './offline-log.ts'
import { hasOlderEdits, storedByOlderSdk } from './offline-older-exports.ts'
import { intentOf } from './offline-patches.ts'
import { redone } from './offline-redo.ts'
import { settingsOf } from './offline-rules.ts'

/** A key of an offline session. The calls of a session that take `keys` accept it. */
export interface OfflineKey {
  /** Name of the key's keyspace. */
  readonly keyspace: string
  /** The key as text. Use it for display: bytes that are not UTF-8 are escaped. */
  readonly key: string
  /** The bytes of the key. */
  readonly keyBytes: Uint8Array
}

/** `details` of an error with code `RECEIPT_EXPIRED` from an offline session. */
export interface ReceiptExpiredDetails {
  /** The keys with edits that an earlier commit may or may not have stored. */
  readonly keys: readonly OfflineKey[]
}

/** `details` of an error of `redo` for edits that no longer apply. */
export interface RedoFailedDetails {
  /** The keys with such edits. The error's code and message are those of the first. */
  readonly keys: readonly OfflineKey[]
}

/** Other errors list keys too. `INVALID_ARGUMENT` is for a document that would be too deep. */
const EDIT_FAILURES = ['PATCH_FAILED', 'TYPE_MISMATCH', 'OVERFLOW', 'INVALID_ARGUMENT']

/** Whether `redo` threw `error` because the edits of `error.details.keys` no longer apply. */
export function isRedoFailed(
  error: unknown,
): error is RingKvError<RedoFailedDetails> & { readonly details: RedoFailedDetails } {
  if (!(error instanceof RingKvError) || !EDIT_FAILURES.includes(error.code)) return false
  return Array.isArray((error.details as Partial<RedoFailedDetails> | undefined)?.keys)
}

/** Moves the edits that the receipts cover into the base. Returns `state` if there are none. */
export function settled(state: KeyState, receipts: Receipts): KeyState {
  const { base, log, replaced } = state
  const covering = editsOf(state).flatMap((edit) => receiptOf(edit, receipts) ?? [])
  if (covering.length === 0) return state
  const last = covering.reduce((one, other) => (other.timestamp > one.timestamp ? other : one))
  const prefix = coveredPart(state, receipts)
  const isNew = !hasValue(base) || startOf(base, prefix.log) !== 'same'
  // A value that has lost was never created, so any stored one is another record. The outcome of a
  // later commit says nothing about these edits.
  const hasLost = last.outcome === 'LOST' && last.sequence === prefix.log.at(-1)!.sequence
  const createdBy = isNew ? (hasLost ? 1 : last.timestamp || 1) : base.createdBy
  const next = {
    ...state,
    base: { ...base, ownAt: Math.max(base.ownAt, last.timestamp), createdBy },
  }
  if (prefix.log[0] === log[0]) return withoutFirst(next, prefix.log.length)
  return lapsed(next, prefix, settled(replaced!.state, receipts))
}

function receiptOf({ writer, sequence }: LoggedEdit, receipts: Receipts): Receipt | undefined {
  const receipt = receipts.get(writer)
  return receipt !== undefined && receipt.sequence >= sequence ? receipt : undefined
}

/** The covered edits of the log, or else those of a log that its answer stands for. */
function coveredPart(state: KeyState, receipts: Receipts): KeyState {
  // Whoever stored an edit had stored or discarded those before it.
  const count = state.log.findLastIndex((edit) => receiptOf(edit, receipts)) + 1
  if (count === 0) return coveredPart(state.replaced!.state, receipts)
  return { ...state, log: state.log.slice(0, count) }
}

/**
 * An answer lapses once a copy has stored `prefix`, a part of its edits, and leaves the `others`.
 * But later edits may depend on its result. The prefix is then merged into the answer's base, or
 * else that base is unknown.
 */
function lapsed(state: KeyState, prefix: KeyState, others: KeyState): KeyState {
  const { key, base, log, local, options, tried, replaced } = state
  const rest = { ...others, options, tried, inDoubt: others.log.length }
  const later = editsAfterAnswer(state)
  if (later.length === 0) return rest
  const seen = { at: log[0]!.since, head: base, rules: { ...replaced!, fields: [] } }
  const part = { ...prefix, options, tried, local: replay(key, prefix.base, prefix.log) }
  const shown = replay(key, base, log.slice(0, -later.length))
  const stored = (part.local.digest ?? shown.digest) ? undefined : redone(part, seen, true)
  if (stored === undefined || !('log' in stored)) {
    const unknown = { ...base, digest: UNKNOWN_DIGEST }
    return { ...state, base: unknown, replaced: { ...replaced!, state: rest } }
  }
  const head = { ...base, value: stored.local.value, expiry: stored.local.expiry }
  const intent = intentOf(rest, head.value, settingsOf(rest, seen.rules).declared)
  const answer = answered(rest, { ...seen, head }, intent, shown)
  return { ...answer, log: [...answer.log, ...later], local }
}

/**
 * Returns the evidence for each key, by `idOf`.
 * @param at a snapshot; it may be 0, for the newest receipts, unless a log `hasOlderEdits`
 * @param heads the versions at that snapshot, if the caller has them
 */
export async function readEvidence(
  call: Call,
  states: readonly KeyState[],
  at: number,
  heads?: ReadonlyMap<string, Base>,
): Promise<Map<string, Evidence>> {
  const [found, versions] = await Promise.all([
    readReceipts(call, states, at),
    heads ?? readVersions(call, states.filter(hasOlderEdits), at),
  ])
  const evidence = new Map<string, Evidence>()
  for (const state of states) {
    const id = idOf(state)
    const { receipts, isIncomplete: isElsewhere } = found.get(id)!
    const rest = settled(state, receipts)
    const more =
      hasOlderEdits(state) && hasOlderEdits(rest)
        ? await storedByOlderSdk(call, rest, versions.get(id)!, rest !== state)
        : new Map()
    const isIncomplete = isElsewhere || more === undefined || hasOutlivedReceipts(call, rest)
    evidence.set(id, { receipts: new Map([...receipts, ...(more ?? [])]), isIncomplete })
  }
  return evidence
}

/** Whether the receipt of a commit of one of the edits could have expired by now. */
export function hasOutlivedReceipts({ core }: Call, state: KeyState): boolean {
  const since = sinceOf(state)
  return since > 0 && since + RECEIPT_LIFETIME_MICROS < core.dispatcher.clusterClock.now()
}

export function receiptExpired(states: readonly KeyState[]): RingKvError<ReceiptExpiredDetails> {
  const others = states.length > 1 ? ` and ${states.length - 1} more` : ''
  const cause = hasOlderEdits(states[0]!)
    ? 'they come from an export of a release before 0.16.0, which left no receipts'
    : 'they are older than the 90 days for which receipts are kept, or their keyspace was replaced'
  const message =
    `an earlier commit may have stored the edits of "${keyText(states[0]!.key)}"${others}: ${cause}. ` +
    'Check the stored values in the option resolve of commit, or call takeTheirs, or redo with force: true'
  return rejectionError('RECEIPT_EXPIRED', message, { keys: states.map(offlineKey) })
}

export function offlineKey({ keyspace, key }: KeyState): OfflineKey {
  return { keyspace, key: keyString(key), keyBytes: new Uint8Array(keyBytes(key)) }
}
