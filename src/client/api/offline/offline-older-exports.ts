/**
 * Exports in format 1. Their edits have no ids, and their commits left
 * no receipts. Each edit gets a writer of its own, a hash on which all exports agree. Whether the
 * exporting SDK has stored it shows only in the actor's counter in the key's clock:
 *
 * | the counter | the exporting SDK stored |
 * | --- | --- |
 * | is the date of an edit, in the head or (for the last) in history | the edits up to that one |
 * | has not moved since the fetch | nothing |
 * | is below the first edit, and there is no put | nothing |
 * | anything else, or the fetched value was collected | unknown |
 */
import { createHash } from 'node:crypto'
import { RingKvError } from '../../../base/errors.ts'
import { WRITER_BYTES } from '../../../model/receipts.ts'
import { valueBytes } from '../../../versions/value-codec.ts'
import { counterOf } from '../../../versions/vector-clock.ts'
import type { KeyName } from '../transactions/wanted-keys.ts'
import type { Call } from './offline-fetch.ts'
import { HistoryReader } from './offline-history.ts'
import {
  clockOf,
  isSameValue,
  replay,
  UNKNOWN_DIGEST,
  type Base,
  type Contents,
  type KeyState,
  type LoggedEdit,
  type MergeOptions,
  type Operation,
  type Receipts,
} from './offline-log.ts'

/** The search of a key's history ends after this many versions, or bytes of values. */
const VERSIONS_MAX = 1_000
const HISTORY_BYTES_MAX = 16 << 20

type OlderOperation = (Operation | { readonly op: 'expire' }) & {
  readonly date: number
  /** Its date before a `redo`. */
  readonly firstDate?: number | undefined
}

/** With the local value and expiry. */
interface OlderKey extends KeyName, Contents {
  readonly read: Omit<Base, 'ownAt' | 'createdBy'>
  readonly edit?: (MergeOptions & { readonly operations: readonly OlderOperation[] }) | undefined
  /** The dates under which it was sent since `read`. */
  readonly sent: readonly number[]
}

/** Undefined if the edits do not lead to the local value. */
export function fromOlderKey(
  actor: string,
  older: OlderKey,
): Omit<KeyState, 'local' | 'inDoubt'> | undefined {
  const { keyspace, key, read, value, expiry, edit, sent } = older
  const operations = edit?.operations ?? []
  const log = operations.flatMap(({ firstDate, ...operation }, at): LoggedEdit[] => {
    if (operation.op === 'expire') return []
    const first = firstDate ?? operation.date
    const writer = writerOf(actor, first, operation)
    const followsExpiry = operations[at - 1]?.op === 'expire' || undefined
    return [
      { ...operation, writer, sequence: 1, since: 0, followsExpiry, older: { firstDate: first } },
    ]
  })
  const options = { onConflict: edit?.onConflict, merge: edit?.merge }
  const fetched = { ...read, ownAt: 0, createdBy: read.timestamp }
  const base = { ...fetched, expiry: read.value === undefined ? 0 : read.expiry }
  if (leadsTo(older, base, log)) return { keyspace, key, base, log, options }
  // The read after a commit failed, so `read` lacks edits that the log no longer has.
  if (sent.length === 0 || log.some(({ op }) => op === 'put')) return undefined
  const digest = log.length > 0 ? UNKNOWN_DIGEST : undefined
  const inBase = log.map((each, at): LoggedEdit => {
    const made = { ...each, followsExpiry: undefined }
    if (at < log.length - 1) return { ...made, digest }
    return { ...made, older: { ...each.older!, isInBase: true } }
  })
  return { keyspace, key, base: { ...base, value, expiry, digest }, log: inBase, options }
}

function leadsTo({ key, value }: OlderKey, base: Base, log: readonly LoggedEdit[]): boolean {
  try {
    return isSameValue(replay(key, base, log).value, value)
  } catch (error) {
    if (error instanceof RingKvError) return false
    throw error
  }
}

/** A `redo` may have changed the date and the expiry of an operation. */
function writerOf(actor: string, firstDate: number, operation: Operation): string {
  const content =
    operation.op === 'put'
      ? [operation.value?.type, operation.value?.value]
      : { ...operation, date: 0 }
  const text = JSON.stringify([actor, firstDate, content], (_, each: unknown) =>
    typeof each === 'bigint' ? String(each) : each,
  )
  return createHash('sha256').update(text).digest().toString('hex', 0, WRITER_BYTES)
}

export function hasOlderEdits({ log }: KeyState): boolean {
  return log[0]?.older !== undefined
}

/**
 * Receipts for the edits that the exporting SDK has stored; undefined if that is unknown.
 * @param followsReceipt whether this SDK has stored the edits before the log, which shows that the
 *   older one had not stored the log, and no longer can
 */
export async function storedByOlderSdk(
  call: Call,
  state: KeyState,
  head: Base,
  followsReceipt: boolean,
): Promise<Receipts | undefined> {
  const { base } = state
  const edits = state.log.filter(({ older }) => older !== undefined)
  const last = edits.at(-1)!
  const upTo = ({ writer }: LoggedEdit): Receipts =>
    new Map([[writer, { sequence: 1, timestamp: head.timestamp, outcome: undefined }]])
  const isDateOf = ({ date, older }: LoggedEdit, counter: number | undefined): boolean =>
    counter === date || counter === older!.firstDate
  const unknown = followsReceipt ? new Map() : undefined
  if (head.timestamp === 0 && base.value !== undefined) return unknown
  const counters = countersOf(call, state, head)
  const { value: counter } = await counters.next()
  if (counter === undefined) return unknown
  const stored = edits.findLast((edit) => isDateOf(edit, counter))
  if (stored !== undefined) return upTo(stored)
  if (counter === counterOf(clockOf(base), call.actor)) return new Map()
  // A put has dropped the edits before it, and a future date was lowered before a commit.
  const { firstDate } = edits[0]!.older!
  const isComplete = edits.every(({ op }) => op !== 'put')
  if (isComplete && counter < firstDate && firstDate <= call.core.dispatcher.clusterClock.now())
    return new Map()
  for await (const earlier of counters) {
    if (isDateOf(last, earlier)) return upTo(last)
    if (earlier < last.older!.firstDate) break
  }
  return unknown
}

/** The actor's counters in the key's clock, from the head back to the base. Skips pruned ones. */
async function* countersOf(
  call: Call,
  state: KeyState,
  head: Base,
): AsyncGenerator<number, undefined> {
  const { actor } = call
  const [known, newest] = [clockOf(state.base), clockOf(head)]
  const counter = counterOf(newest, actor)
  if (counter > 0 || newest.dropped <= known.dropped) yield counter
  let [count, bytes] = [0, 0]
  let mayBePruned = false
  for await (const version of new HistoryReader(call, state).versionsFrom(head.timestamp)) {
    const { clock, prunedDot, value } = version
    const own = counterOf(clock, actor) || (prunedDot?.actor === actor ? prunedDot.counter : 0)
    const isBase = version.timestamp <= state.base.timestamp
    // A version without `prunedDot` shows only here that its write pruned its own counter.
    mayBePruned ||= state.log.some(({ date }) => date === clock.dropped)
    if (isBase ? !mayBePruned : own > 0) yield own
    bytes += value === undefined ? 0 : valueBytes(value)
    if (isBase || ++count > VERSIONS_MAX || bytes > HISTORY_BYTES_MAX) return
  }
}
