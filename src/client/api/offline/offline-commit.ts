/**
 * Commits the logs of some keys as one transaction, with one write for each key:
 *
 * 1. If an edit may be stored already, read its receipts and settle.
 * 2. Send the local values, each with its base and the ids of its edits.
 * 3. If a receipt covers one of the edits, the store writes nothing. Go back to step 1.
 * 4. Settle the edits that were sent.
 *
 * After a conflict, `questions` and `answer` replace the write of a key (offline-resolve.ts), and
 * the commit runs again.
 */
import { hasCode, RingKvError } from '../../../base/errors.ts'
import { hasFeature } from '../../../base/features.ts'
import { keyBytes, keyOfBytes } from '../../../base/ids.ts'
import { wire } from '../../../net/wire/protobuf.ts'
import { formatPatch, PATCH_STEPS_MAX } from '../../../versions/json/patch-steps.ts'
import { WHOLE_VALUE_RULES } from '../../../versions/json/rules.ts'
import { fromUtf8 } from '../../../versions/json/text.ts'
import { offlineBaseOf, spliceOf, type OfflineBase } from '../../../versions/offline-base.ts'
import type { Policy } from '../../../versions/version.ts'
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
import { conflictError, conflictOf, examine } from './offline-conflicts.ts'
import { beginSnapshot, type Call } from './offline-fetch.ts'
import {
  editsOf,
  hasValueOf,
  idOf,
  isOverwrite,
  isSameValue,
  optionsOf,
  sinceOf,
  startOf,
  type KeyState,
  type Receipts,
} from './offline-log.ts'
import { hasOlderEdits } from './offline-older-exports.ts'
import { findOrders, type FoundOrder } from './offline-order.ts'
import { commitTestsOf, withCounters } from './offline-patches.ts'
import { Question } from './offline-resolve.ts'
import { mergeLocally, readStoredRules, settingsOf } from './offline-rules.ts'
import {
  hasOutlivedReceipts,
  readEvidence,
  receiptExpired,
  settled,
  type OfflineKey,
  type ReceiptExpiredDetails,
} from './offline-settle.ts'

const { START_SAME: same, START_DELETED: deleted, START_EXPIRED: expired } = wire.OfflineWrite.Start
const STARTS = { same, deleted, expired, expiredPut: expired }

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
  /** The `idOf` each key, in the order of the results. */
  private readonly ids: readonly string[]
  /** The cluster time at the start of the commit. */
  private readonly startedAt: number
  private readonly onStored: (id: string, receipts: Receipts) => void
  /** The keys whose edits are not known to be stored, and the others, by `idOf`. */
  readonly open: Map<string, KeyState>
  private readonly stored = new Map<string, StoredEdits>()
  /** The keys that other writes have changed after this commit examined them, by `idOf`. */
  private readonly contended = new Set<string>()
  /** The answers that were put in `open`, by `idOf`. */
  private readonly answers = new Map<string, { question: Question; edits: KeyState }>()

  /** @param onStored is told about stored edits at once, also if the commit then fails */
  constructor(startedAt: number, states: readonly KeyState[], onStored: OfflineCommit['onStored']) {
    this.startedAt = startedAt
    this.open = new Map(states.map((state) => [idOf(state), state]))
    this.ids = [...this.open.keys()]
    this.onStored = onStored
  }

  /** Returns how each key was stored. */
  async run(call: Call): Promise<StoredEdits[]> {
    const { core, deadlineMs, signal } = call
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
        if (await this.attempt(call, doubtsAll, reservation))
          return this.ids.flatMap((id) => this.stored.get(id) ?? [])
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

  /** The questions that `error` of `run` raises; undefined if no answer could help. */
  async questions(call: Call, error: unknown): Promise<Question[] | undefined> {
    const conflicts = new Map(
      (isConflict(error) ? error.details.conflicts : []).map((each) => [idOfKey(each), each]),
    )
    const details = hasCode(error, 'RECEIPT_EXPIRED') ? error.details : undefined
    const unknown = (details as ReceiptExpiredDetails | undefined)?.keys ?? []
    const ids = [...conflicts.keys(), ...unknown.map(idOfKey)]
    if (ids.length === 0 || !ids.every((id) => this.open.has(id))) return undefined
    // A new question is about the edits, and not about the answer that has failed.
    const states = ids.map((id) => this.answers.get(id)?.question.state ?? this.open.get(id)!)
    const found = await examine(call, states, await beginSnapshot(call))
    return states.flatMap((before) => {
      const id = idOf(before)
      const seen = found.get(id)!
      // Below cluster version 17, only a conflict tells of a new record.
      const createdAt = seen.head.createdAt ?? conflicts.get(id)?.recreatedAt
      const examined = { ...seen, head: { ...seen.head, createdAt } }
      this.open.set(id, before)
      this.settle(id, examined.receipts, {})
      const state = this.open.get(id)
      if (state === undefined) return []
      const told = this.answers.delete(id) ? undefined : conflicts.get(id)
      const { head, rules } = examined
      const isCurrent = state === before && (told?.theirs?.timestamp ?? 0) === head.timestamp
      if (told !== undefined && isCurrent) return new Question(state, examined, told)
      const merge = mergeLocally(state, head, settingsOf(state, rules), {})
      const cause = merge.kind === 'rejected' ? merge : { reason: told?.reason ?? 'INCOMPATIBLE' }
      return new Question(state, examined, conflictOf(state, examined, cause, call.actor))
    })
  }

  /** The next run stores `edits` in place of those that the question is about. */
  answer(question: Question, edits: KeyState): void {
    this.answers.set(idOf(edits), { question, edits })
    this.open.set(idOf(edits), edits)
  }

  /** Returns false if a key has changed since it was examined. Nothing is then written. */
  private async attempt(
    call: Call,
    doubtsAll: boolean,
    reservation?: Reservation,
  ): Promise<boolean> {
    const { core, deadlineMs, signal } = call
    await this.settleDoubts(call, doubtsAll)
    await this.checkAnswers(call)
    const states = [...this.open.values()]
    if (states.length === 0) return true
    const clusterVersion = { number: core.dispatcher.routes.clusterVersion }
    const mayKeep = hasFeature({ clusterVersion }, 'receiptsOnlyWrites')
    const documents = states.filter(({ local }) => local.value?.type === 'json')
    const ruled = (await readStoredRules(call, documents)).map((stored, at) => {
      return { state: documents[at]!, stored, rules: withCounters(documents[at]!, stored) }
    })
    const orders = await findOrders(call, ruled)
    const rules = new Map(ruled.map((each) => [each.state, each.rules]))
    const then = states.map((state) => {
      // The store would lower a future date to its own time, after the session's next edit.
      const latest = this.answers.get(idOf(state))?.question.examined.at ?? this.startedAt
      const date = Math.min(state.log.at(-1)!.date, latest)
      return writeOf(state, date, mayKeep, rules.get(state), orders.get(idOf(state)))
    })
    const timeoutMs = deadlineMs - core.dispatcher.nowMs()
    if (timeoutMs < 1)
      throw new RingKvError('DEADLINE', 'the timeout ran out before the edits were sent')
    const options = { timeoutMs, contexts: true, ...(signal && { signal }) }
    try {
      this.settleSent(states, await transactOnce(core, { then }, options, undefined, reservation))
      return true
    } catch (error) {
      const outdated = outdatedKeys(error, orders)
      if (outdated.length === 0) throw error
      for (const id of outdated) this.contended.add(id)
      return false
    }
  }

  /**
   * Drops the answers whose edits have been stored or discarded since the question.
   * @throws RingKvError CONFLICT if a commit has stored some of them, or all with another result
   */
  private async checkAnswers(call: Call): Promise<void> {
    const lapsed = [...this.answers].filter(([id, { edits }]) => this.open.get(id) !== edits)
    if (lapsed.length === 0) return
    const states = lapsed.map(([, { question }]) => question.state)
    const found = await examine(call, states, await beginSnapshot(call))
    const overtaken = lapsed.flatMap(([id, { question, edits }]) => {
      this.answers.delete(id)
      const { receipts, head } = found.get(id)!
      const rest = settled(question.state, receipts)
      const isMet = rest.log.length === 0 && isSameValue(head.value, edits.local.value)
      return rest === question.state || isMet ? [] : question.conflict
    })
    if (overtaken.length > 0)
      throw conflictError(overtaken, 'were committed by another call, so the answer is not stored')
  }

  private async settleDoubts(call: Call, doubtsAll: boolean): Promise<void> {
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
  }

  private settleSent(states: readonly KeyState[], response: OneShotResult): void {
    states.forEach((state, at) => {
      const result = response.results?.[at]
      const written = result?.kind === 'written' ? result : undefined
      const { writer, sequence } = state.log.at(-1)!
      const { timestamp } = written ?? response
      // Edits that were made during a question continue from `mine`, and not from its answer.
      const mine = (this.answers.get(idOf(state))?.question.state ?? state).local.value
      const outcome = isSameValue(mine, state.local.value) ? written?.outcome : 'LOST'
      this.settle(idOf(state), new Map([[writer, { sequence, timestamp, outcome }]]), written ?? {})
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

function idOfKey({ keyspace, keyBytes: bytes }: OfflineKey): string {
  return idOf({ keyspace, key: keyOfBytes(bytes) })
}

/** The store's error does not name all keys. */
function isBareExpiry(error: unknown): error is RingKvError {
  return hasCode(error, 'RECEIPT_EXPIRED') && error.details === undefined
}

/** The `idOf` each key that failed only in its fields, and changed after their order was found. */
function outdatedKeys(error: unknown, orders: ReadonlyMap<string, FoundOrder>): string[] {
  return (isConflict(error) ? error.details.conflicts : []).flatMap((conflict) => {
    const id = idOfKey(conflict)
    const order = orders.get(id)
    const isNewer = order !== undefined && conflict.theirs?.timestamp !== order.timestamp
    return isNewer && conflict.reason === 'OVERLAPPING_EDITS' ? [id] : []
  })
}

/** @param mayKeep whether the cluster can store receipts alone */
function writeOf(
  state: KeyState,
  date: number,
  mayKeep: boolean,
  documentRules: MergeRules | undefined,
  order: FoundOrder | undefined,
): AnyOperation & OfflineFields {
  const { keyspace, key, base, log, local, replaced } = state
  const { value, expiry } = local
  const start = startOf(base, log)
  const tests = commitTestsOf(state)
  const ids = { edits: rangesOf(state), date, since: sinceOf(state) }
  const relative = !log.some(isOverwrite)
  const isKept = replaced && relative && start === 'same' && hasValueOf(base, value)
  if (isKept && mayKeep && tests.length === 0) {
    const offline = { ...ids, receiptsOnly: true }
    return { op: 'delete', keyspace, key: keyBytes(key), [OFFLINE_FIELDS]: { offline } }
  }
  const offline = {
    ...ids,
    start: STARTS[start],
    relative,
    ...addedAtEnds(state),
    ownAt: base.ownAt,
    createdBy: base.createdBy,
    baseAuthor: base.author ?? '',
    baseExpiry: base.expiry,
    tests: tests.length > 0 ? formatPatch(tests.slice(0, PATCH_STEPS_MAX)) : '',
    ...(start === 'expired' ? undefined : baseOf(state, start === 'same')),
  }
  // More tests than a write can have are left to `redo`, if another writer has changed the key.
  const onConflict = tests.length > PATCH_STEPS_MAX ? 'abort' : policyOf(state)
  const target = {
    keyspace,
    key: keyBytes(key),
    ...(base.context.length > 0 && { context: base.context }),
    ...(onConflict && { onConflict }),
  }
  if (value === undefined) return { op: 'delete', ...target, [OFFLINE_FIELDS]: { offline } }
  const fields = { offline, keepExpiry: start === 'same' && expiry === base.expiry }
  const put = { op: 'put', value: untypedValue(value), expiry, ...target } as const
  if (documentRules === undefined) {
    const rule = optionsOf(state).merge['']
    const fits = rule !== undefined && rule === WHOLE_VALUE_RULES[value.type]
    return { ...put, ...(fits && { merge: { '': rule } }), [OFFLINE_FIELDS]: fields }
  }
  const editTimes = {
    since: Math.min(editsOf(state)[0]!.date, date),
    fields: order?.fields.map((field) => ({ ...field, location: fromUtf8(field.location) })) ?? [],
  }
  const examinedAt = order?.timestamp ?? null
  return { ...put, merge: documentRules, [OFFLINE_FIELDS]: { ...fields, editTimes, examinedAt } }
}

/** An answer never wins by `lww`, and one that deletes conflicts with any later version. */
function policyOf(state: KeyState): Policy | undefined {
  const { onConflict = state.replaced?.policy } = optionsOf(state)
  if (state.replaced === undefined) return onConflict
  return state.local.value === undefined ? 'abort' : onConflict === 'lww' ? 'auto' : onConflict
}

/** Equal elements can hide from a diff where they were added, so the write says it. */
function addedAtEnds({ log }: KeyState): { prepended: number; appended: number } | undefined {
  const counts = { prepend: 0, append: 0 }
  for (const edit of log) {
    if (edit.op === 'keep') continue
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

function rangesOf(state: KeyState): wire.EditRange.$Properties[] {
  const ranges = new Map<string, { first: number; last: number }>()
  for (const { writer, sequence } of editsOf(state))
    ranges.set(writer, { first: ranges.get(writer)?.first ?? sequence, last: sequence })
  return [...ranges].map(([writer, range]) => ({ writer: Buffer.from(writer, 'hex'), ...range }))
}
