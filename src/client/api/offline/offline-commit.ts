/**
 * Commits the logs of some keys as one transaction, with one write for each key:
 *
 * 1. If an edit may be stored already, read its receipts and settle.
 * 2. Send the local values, each with its base and the ids of its edits.
 * 3. If a receipt covers one of the edits, the store writes nothing. Go back to step 1.
 * 4. Settle the edits that were sent.
 */
import { hasCode, RingKvError } from '../../../base/errors.ts'
import { keyBytes, keyOfBytes } from '../../../base/ids.ts'
import { wire } from '../../../net/wire/protobuf.ts'
import { formatPatch, PATCH_STEPS_MAX } from '../../../versions/json/patch-steps.ts'
import { fromUtf8 } from '../../../versions/json/text.ts'
import { offlineBaseOf, spliceOf, type OfflineBase } from '../../../versions/offline-base.ts'
import type { WriteResult } from '../../wire/entries.ts'
import { isConflict } from '../../wire/errors.ts'
import { untypedValue } from '../../wire/values.ts'
import { OFFLINE_FIELDS, type OfflineFields } from '../options/document-options.ts'
import type { MergeRules } from '../options/options.ts'
import { Reservation } from '../transactions/reservation.ts'
import { transactOnce, type OneShotResult } from '../transactions/transact-once.ts'
import { pauseBeforeRetry, starvedOr } from '../transactions/transaction-retries.ts'
import { forUpdate, merged } from '../transactions/wanted-keys.ts'
import type { AnyOperation } from '../writes/operations.ts'
import { beginSnapshot, type Call } from './offline-fetch.ts'
import {
  idOf,
  isOverwrite,
  settled,
  startOf,
  type KeyState,
  type MergeOptions,
  type Receipts,
} from './offline-log.ts'
import { hasOlderEdits } from './offline-older-exports.ts'
import { findOrders, type FoundOrder } from './offline-order.ts'
import { commitTestsOf, withCounters } from './offline-patches.ts'
import { readStoredRules } from './offline-rules.ts'
import { hasOutlivedReceipts, readEvidence, receiptExpired, sinceOf } from './offline-settle.ts'

const { START_SAME, START_DELETED, START_EXPIRED } = wire.OfflineWrite.Start
const STARTS = {
  same: START_SAME,
  deleted: START_DELETED,
  expired: START_EXPIRED,
  expiredPut: START_EXPIRED,
}

/** How the edits of one key were stored. */
export interface StoredEdits {
  /** With all of them settled. */
  readonly state: KeyState
  /** An earlier commit may have left only an outcome, or nothing. */
  readonly result: Partial<WriteResult>
  /** The new version is known to have the value and the expiry that were sent. */
  readonly isAsSent: boolean
}

export class OfflineCommit {
  private readonly call: Call
  private readonly defaults: MergeOptions
  /** The cluster time at the start of the commit. */
  private readonly startedAt: number
  private readonly onStored: (id: string, receipts: Receipts) => void
  /** The keys whose edits are not known to be stored, and the others, by `idOf`. */
  private readonly open: Map<string, KeyState>
  private readonly stored = new Map<string, StoredEdits>()
  /** The keys that other writes have changed after this commit examined them, by `idOf`. */
  private readonly contended = new Set<string>()

  /**
   * @param defaults the options for the edits that have none of their own
   * @param onStored is told about stored edits at once, also if the commit then fails
   */
  constructor(
    call: Call,
    states: readonly KeyState[],
    defaults: MergeOptions,
    onStored: OfflineCommit['onStored'],
  ) {
    this.call = call
    this.startedAt = call.core.dispatcher.clusterClock.now()
    this.open = new Map(states.map((state) => [idOf(state), state]))
    this.defaults = defaults
    this.onStored = onStored
  }

  /** Returns how each key was stored, by `idOf`. */
  async run(): Promise<ReadonlyMap<string, StoredEdits>> {
    const { core, deadlineMs, signal } = this.call
    const context = { core, age: this.startedAt, deadlineMs, signal, returnsTimestamp: false }
    let lost: RingKvError | undefined
    let doubtsAll = false
    for (let attempt = 1; ; attempt++) {
      const sinceMs = core.dispatcher.nowMs()
      const wanted = [...this.open.values()].filter((state) => this.contended.has(idOf(state)))
      // A retry takes its turn, or all writers of a key would examine it again in every round.
      const reservation = wanted.length > 0 ? new Reservation(context, () => false) : undefined
      try {
        await reservation?.acquire(merged(wanted.map(forUpdate)), 0)
        if (await this.attempt(doubtsAll, reservation)) return this.stored
        lost = new RingKvError('RETRY', 'other writes kept changing the keys of the commit')
      } catch (error) {
        const mayWaitAgain = reservation?.hasGivenUp === false && hasCode(error, 'RETRY')
        // The store's clock may pass the end of the receipts' lifetime before the client's does.
        const isRefused = hasCode(error, 'ALREADY_STORED') || isBareExpiry(error)
        if (!isRefused && !mayWaitAgain) throw starvedOr(error, lost, attempt)
        doubtsAll ||= isRefused
        lost = new RingKvError('RETRY', error.message)
      } finally {
        reservation?.end()
      }
      await pauseBeforeRetry(core, attempt, sinceMs, lost, deadlineMs, signal)
    }
  }

  /** Returns false if a key has changed since it was examined. Nothing is then written. */
  private async attempt(doubtsAll: boolean, reservation?: Reservation): Promise<boolean> {
    const examinedAt = await this.settleDoubts(doubtsAll)
    const states = [...this.open.values()]
    if (states.length === 0) return true
    const documents = states.filter(({ local }) => local.value?.type === 'json')
    const storedRules = await readStoredRules(this.call, documents)
    const ruled = documents.map((state, at) => {
      const stored = storedRules[at]!
      const given = state.options.merge ?? this.defaults.merge ?? {}
      return { state, stored, rules: withCounters(state, given, stored) }
    })
    const orders = await findOrders(this.call, ruled)
    const rules = new Map(ruled.map((each) => [idOf(each.state), each.rules]))
    const then = states.map((state) =>
      writeOf(
        state,
        this.startedAt,
        this.defaults,
        rules.get(idOf(state)),
        orders.get(idOf(state)),
      ),
    )
    // A request from before the export in format 1 can still arrive, and would leave no receipt.
    const older = states.filter(hasOlderEdits)
    const compare = older.map(({ keyspace, key }) => {
      return { keyspace, key: keyBytes(key), is: '<', timestamp: examinedAt + 1 } as const
    })
    const { core, deadlineMs, signal } = this.call
    const timeoutMs = deadlineMs - core.dispatcher.nowMs()
    if (timeoutMs < 1)
      throw new RingKvError('DEADLINE', 'the timeout ran out before the edits were sent')
    const options = { timeoutMs, contexts: true, ...(signal && { signal }) }
    let outdated = older.map(idOf)
    try {
      const response = await transactOnce(core, { compare, then }, options, undefined, reservation)
      if (response.succeeded) {
        this.settleSent(states, response)
        return true
      }
    } catch (error) {
      outdated = outdatedKeys(error, orders)
      if (outdated.length === 0) throw error
    }
    for (const id of outdated) this.contended.add(id)
    return false
  }

  /** Returns the timestamp of the snapshot that it has read, if it needed one. */
  private async settleDoubts(doubtsAll: boolean): Promise<number> {
    const { call } = this
    const doubted = [...this.open.values()].filter(
      (state) =>
        doubtsAll || state.inDoubt > 0 || hasOlderEdits(state) || hasOutlivedReceipts(call, state),
    )
    const at = doubted.some(hasOlderEdits) ? await beginSnapshot(call) : 0
    const unknown: KeyState[] = []
    for (const [id, { receipts, isIncomplete }] of await readEvidence(call, doubted, at)) {
      const last = this.open.get(id)!.log.at(-1)!
      const receipt = receipts.get(last.writer)
      // The outcome of a later commit says nothing about these edits.
      const outcome = receipt?.sequence === last.sequence ? receipt.outcome : undefined
      this.settle(id, receipts, outcome ? { outcome } : {})
      if (isIncomplete && this.open.has(id)) unknown.push(this.open.get(id)!)
    }
    if (unknown.length > 0) throw receiptExpired(unknown)
    return at
  }

  private settleSent(states: readonly KeyState[], response: OneShotResult): void {
    states.forEach((state, at) => {
      const result = response.results?.[at]
      const written = result?.kind === 'written' ? result : undefined
      const { writer, sequence } = state.log.at(-1)!
      const { timestamp } = written ?? response
      const receipt = { sequence, timestamp, outcome: written?.outcome }
      this.settle(idOf(state), new Map([[writer, receipt]]), written ?? {})
    })
  }

  private settle(id: string, receipts: Receipts, result: StoredEdits['result']): void {
    const before = this.open.get(id)!
    const state = settled(before, receipts)
    this.onStored(id, receipts)
    if (state.log.length > 0) this.open.set(id, state)
    else {
      this.open.delete(id)
      // The merge of an earlier commit may have given the value another expiry than its base has.
      const isAsSent = result.outcome === 'APPLIED' && before.base.ownAt === 0
      this.stored.set(id, { state, result, isAsSent })
    }
  }
}

/** The store's error does not name all keys. */
function isBareExpiry(error: unknown): error is RingKvError {
  return hasCode(error, 'RECEIPT_EXPIRED') && error.details === undefined
}

/** The `idOf` each key that failed only in its fields, and changed after their order was found. */
function outdatedKeys(error: unknown, orders: ReadonlyMap<string, FoundOrder>): string[] {
  return (isConflict(error) ? error.details.conflicts : []).flatMap((conflict) => {
    const id = idOf({ keyspace: conflict.keyspace, key: keyOfBytes(conflict.keyBytes) })
    const order = orders.get(id)
    const isNewer = order !== undefined && conflict.theirs?.timestamp !== order.timestamp
    return isNewer && conflict.reason === 'OVERLAPPING_EDITS' ? [id] : []
  })
}

function writeOf(
  state: KeyState,
  startedAt: number,
  defaults: MergeOptions,
  documentRules: MergeRules | undefined,
  order: FoundOrder | undefined,
): AnyOperation & OfflineFields {
  const { keyspace, key, base, log, local, options } = state
  const { value, expiry } = local
  const start = startOf(base, log)
  const tests = commitTestsOf(state)
  // The store would lower a future date to its own time, which is after the session's next edit.
  const date = Math.min(log.at(-1)!.date, startedAt)
  const offline = {
    edits: rangesOf(state),
    date,
    since: sinceOf(state),
    start: STARTS[start],
    relative: !log.some(isOverwrite),
    ...addedAtEnds(state),
    ownAt: base.ownAt,
    createdBy: base.createdBy,
    tests: tests.length > 0 ? formatPatch(tests.slice(0, PATCH_STEPS_MAX)) : '',
    ...(start === 'expired' ? undefined : baseOf(state, start === 'same')),
  }
  // More tests than a write can have are left to `redo`, if another writer has changed the key.
  const onConflict =
    tests.length > PATCH_STEPS_MAX ? 'abort' : (options.onConflict ?? defaults.onConflict)
  const target = {
    keyspace,
    key: keyBytes(key),
    ...(base.context.length > 0 && { context: base.context }),
    ...(onConflict && { onConflict }),
  }
  if (value === undefined) return { op: 'delete', ...target, [OFFLINE_FIELDS]: { offline } }
  const keepExpiry = start === 'same' && expiry === base.expiry
  const put = { op: 'put', value: untypedValue(value), expiry, keepExpiry, ...target } as const
  if (documentRules === undefined) {
    const isCounter = value.type === 'int' && (options.merge ?? defaults.merge)?.[''] === 'counter'
    return { ...put, ...(isCounter && { merge: { '': 'counter' } }), [OFFLINE_FIELDS]: { offline } }
  }
  const editTimes = {
    since: Math.min(log[0]!.date, date),
    fields: order?.fields.map((field) => ({ ...field, location: fromUtf8(field.location) })) ?? [],
  }
  const examinedAt = order?.timestamp ?? null
  return { ...put, merge: documentRules, [OFFLINE_FIELDS]: { offline, editTimes, examinedAt } }
}

/** Equal elements can hide from a diff where they were added, so the write says it. */
function addedAtEnds({ log }: KeyState): { prepended: number; appended: number } | undefined {
  const counts = { prepend: 0, append: 0 }
  for (const edit of log) {
    if ((edit.op !== 'prepend' && edit.op !== 'append') || edit.followsExpiry) return undefined
    if (!edit.older?.isInBase) counts[edit.op] += edit.elements.length
  }
  return { prepended: counts.prepend, appended: counts.append }
}

function baseOf({ base, local }: KeyState, isContinued: boolean): OfflineBase {
  if (base.digest === undefined) return offlineBaseOf(base.value, local.value, isContinued)
  // Beside a digest, the splice is only the start of the base, for a conflict to show.
  const baseSplice = spliceOf({ type: 'string', value: '' }, undefined)
  return { baseSplice, baseDigest: Buffer.from(base.digest, 'hex') }
}

function rangesOf({ log }: KeyState): wire.EditRange.$Properties[] {
  const ranges = new Map<string, { first: number; last: number }>()
  for (const { writer, sequence } of log)
    ranges.set(writer, { first: ranges.get(writer)?.first ?? sequence, last: sequence })
  return [...ranges].map(([writer, range]) => ({ writer: Buffer.from(writer, 'hex'), ...range }))
}
