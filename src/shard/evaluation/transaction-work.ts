/**
 * Optimistic concurrency control at apply, shared by single-shard transactions (`transact`) and by
 * this shard's part of cross-shard transactions (`prepare`). Both validate the read set and then
 * evaluate the writes in order, each seeing the previous ones. Several operations on one key
 * produce one version. The state changes only after all of them have succeeded.
 *
 * The rejection messages in this file are stored in abort records and must not change (see
 * txn/stored-messages.ts).
 */
import { keyText, timestamp, type Key, type KeyspaceId, type Timestamp } from '../../base/ids.ts'
import { appended } from '../../base/short-list.ts'
import { describeValue } from '../../base/describe-value.ts'
import type { LockBlock } from '../../txn/locks.ts'
import { lesserExpiry } from '../../txn/participant.ts'
import type {
  Intent,
  RangeCheck,
  ReadCheck,
  Rejection,
  RejectedWrite,
  WriteResult,
} from '../../txn/types.ts'
import { storedBytes, whole } from '../../versions/outline.ts'
import { valueBytes } from '../../versions/value-codec.ts'
import type { Value } from '../../versions/value.ts'
import type { Version } from '../../versions/version.ts'
import { lockedReply, reject } from './replies.ts'
import type { CommandOf, Compare, TransactOperation, WriteOperation } from '../messages/command.ts'
import { evaluateCompare, isUnrelated } from './compare.ts'
import { rangeContains } from '../descriptor.ts'
import { makeRejection, unknownKeyspace, type EntryContext } from './entry-context.ts'
import { conflictRejection } from './conflict-rejection.ts'
import type { HeadEntry } from '../state/head-entry.ts'
import { readRowOf } from '../reads/read-rows.ts'
import type { CommandReply, ReadRow } from '../messages/request.ts'
import { ITEM_WORK, PAUSED, type Steps } from './apply-limits.ts'
import { editsEnd, loadFor, loadLive, workOf } from './operation-costs.ts'
import { writesOverQuota } from './quota.ts'
import { countRewrite, isEdit, rewriteLimitOf, rewritesTooMuch, voteLimitOf } from './rewrites.ts'
import type { HeadWrite } from './write-heads.ts'
import { RangeValidation, validateRead } from '../reads/validation.ts'
import { hasKeptExpiry } from './kept-expiry.ts'
import { WRITES, CODECS } from './operations.ts'

/** A merge parses its base, the stored document and the incoming one. */
const MERGED_SIDES = 3

/** Why a transaction cannot proceed: a key of another shard, a lock, or a rejection. */
export type Stop =
  | { readonly kind: 'stale-epoch' }
  | { readonly kind: 'locked'; readonly block: LockBlock }
  | { readonly kind: 'rejected'; readonly rejection: Rejection }

/** The result so far of a transaction's operations on one key. */
interface TentativeWrite {
  readonly entry: HeadEntry
  version: Version
  storeDot: boolean
  /** See `Intent.relativeExpiry`. */
  relativeExpiry: boolean
  /** What the key has counted toward the limit of rewritten bytes. */
  rewrittenBytes: number
}

/** A receipt's dot and lifetime start at the commit. */
const RECEIPT = { storeDot: true, relativeExpiry: true, rewrittenBytes: 0 }

/** The conditions no longer select the branch that the gateway has planned. */
export const OTHER_BRANCH: Stop = {
  kind: 'rejected',
  rejection: makeRejection('RETRY', 'the result of a condition of the transaction has changed'),
}

/** The reply for a transaction that cannot proceed. */
export function stopReply(
  context: EntryContext,
  command: CommandOf<'transact'> | CommandOf<'prepare'>,
  stop: Stop,
): CommandReply {
  switch (stop.kind) {
    case 'stale-epoch':
      context.takeConflicts()
      return stop
    case 'locked':
      context.takeConflicts()
      return lockedReply(stop.block)
    case 'rejected':
      context.dropResolved()
      return reject(context, command, stop.rejection)
  }
}

export function hasReadSet({ reads, ranges }: CommandOf<'transact' | 'prepare'>): boolean {
  return reads.length > 0 || ranges.length > 0
}

/** The evaluation of one transaction: validates its reads and buffers its writes. */
export class TransactionWork {
  writeResults: WriteResult[] = []
  /**
   * Keys whose write was already applied, or whose pop found no element. They are not written, but
   * must not change before the commit.
   */
  readonly duplicates: ReadCheck[] = []
  leastExpiry: Timestamp = timestamp(0)
  private readonly context: EntryContext
  private readonly author: string
  private readonly tentative = new Map<HeadEntry, TentativeWrite>()
  private readonly isPrepare: boolean
  private readonly rewriteLimit: number
  private readonly resultLimit: number
  private rewrittenBytes = 0
  private readonly allResults: (WriteResult | ReadRow)[] = []
  /** Bytes of the values in the results. Those of a key that is read again count once. */
  private resultBytes = 0
  /** The keys that gets have read, with the row of the head. Each load of it would be a copy. */
  private readKeys: Map<HeadEntry, ReadRow | undefined> | undefined = undefined

  constructor(context: EntryContext, command: CommandOf<'transact' | 'prepare'>) {
    const { kind, author } = command
    this.context = context
    this.author = author
    this.isPrepare = kind === 'prepare'
    this.rewriteLimit = rewriteLimitOf(context.batch)
    this.resultLimit =
      command.kind === 'prepare' ? voteLimitOf(command.participants.length) : this.rewriteLimit
  }

  /**
   * One result per operation, in order. Rows of reads are omitted if no caller waits for the reply.
   * There are none if they are too large for any response.
   */
  get results(): readonly (WriteResult | ReadRow)[] {
    return this.areResultsTooLarge ? [] : this.allResults
  }

  private get areResultsTooLarge(): boolean {
    return this.resultBytes > this.resultLimit
  }

  checkParticipants(count: number): Stop | undefined {
    const limit = this.context.batch.limits.transactionParticipants
    return count <= limit ? undefined : tooLarge('participants', limit, count)
  }

  checkSize(count: number, operations: readonly TransactOperation[]): Stop | undefined {
    const { transactionOperations, transactionBytes } = this.context.batch.limits
    if (count > transactionOperations) return tooLarge('operations', transactionOperations, count)
    let bytes = 0
    for (const operation of operations) bytes += CODECS[operation.op].bytes(operation)
    return bytes <= transactionBytes ? undefined : tooLarge('bytes', transactionBytes, bytes)
  }

  /** Checks the read set for blocking locks, then validates that it is unchanged. */
  *read(reads: readonly ReadCheck[], ranges: readonly RangeCheck[]): Steps<Stop | undefined> {
    const { context } = this
    const { state, writeTimestamp, evaluation } = context
    context.work += reads.length * ITEM_WORK
    for (const check of ranges) {
      const stop = this.rangeStop(check)
      if (stop !== undefined) return stop
    }
    const entries: HeadEntry[] = []
    for (const check of reads) {
      const entry = this.readable(check.keyspace, check.key)
      if (isStop(entry)) return entry
      entries.push(entry)
    }
    for (let i = 0; i < reads.length; i++) {
      const check = reads[i]!
      const validity = validateRead(state, check, entries[i]!.version, writeTimestamp, evaluation)
      if (validity.kind === 'changed')
        return validationFailed(`key "${describeValue(keyText(check.key))}"`)
      this.leastExpiry = lesserExpiry(this.leastExpiry, validity.leastExpiry)
    }
    for (const check of ranges) {
      const rule = this.context.rules(check.keyspace)?.partition
      if (context.work >= context.stepWork) yield PAUSED
      const validation = new RangeValidation(state, check, writeTimestamp, rule, evaluation)
      yield* context.rows.visitRange(check, false, (key, head) => {
        context.work += ITEM_WORK
        return validation.visit(key, head)
      })
      const validity = validation.resultAt(writeTimestamp)
      if (validity.kind === 'changed') return validationFailed('a range')
      this.leastExpiry = lesserExpiry(this.leastExpiry, validity.leastExpiry)
    }
    return undefined
  }

  lockCompares(compares: readonly Compare[]): Stop | undefined {
    for (const { keyspace, key } of compares) {
      const entry = this.readable(keyspace, key)
      if (isStop(entry)) return entry
    }
    return undefined
  }

  /** Whether all conditions hold. Call `lockCompares` first. */
  *evaluateConditions(compares: readonly Compare[]): Steps<boolean> {
    const { context } = this
    const { rows } = context
    // Their order does not matter, and this one loads each value once.
    for (const compare of rows.mayLack ? compares.toSorted(byKey) : compares) {
      if (context.work >= context.stepWork) yield PAUSED
      const entry = this.readable(compare.keyspace, compare.key)
      if (isStop(entry)) return false
      context.work += ITEM_WORK
      if (compare.kind === 'value') {
        const head = context.head(entry)
        if (head?.value !== undefined && isUnrelated(compare, head.value.type, entry.valueBytes)) {
          if (compare.relation === '!=') continue
          return false
        }
        context.work += entry.valueBytes
        if (rows.mayLack) yield* loadLive(context, entry)
      }
      if (!evaluateCompare(compare, context.head(entry), context.evaluation)) return false
    }
    return true
  }

  /** Evaluates the operations in order. Each one sees the results of those before it. */
  *run(operations: readonly TransactOperation[]): Steps<Stop | undefined> {
    const { context, rewriteLimit } = this
    const { parsedBytes: parsedBefore, baseBytes: basesBefore, batch, evaluation, rows } = context
    if (evaluation.limitsRewrites && this.editedBytes(operations) > rewriteLimit)
      return { kind: 'rejected', rejection: rewritesTooMuch(rewriteLimit) }
    const conflicts: RejectedWrite[] = []
    for (const operation of operations) {
      if (context.work >= context.stepWork) yield PAUSED
      const { op, keyspace, key } = operation
      const entry = op === 'get' ? this.readable(keyspace, key) : this.writable(keyspace, key)
      if (isStop(entry)) return entry
      if (operation.op === 'get') {
        yield* this.get(entry)
        continue
      }
      if (rows.mayLack)
        yield* loadFor(context, operation, entry, this.tentative.get(entry)?.version)
      const outcome = this.write(operation, entry)
      if (outcome?.kind === 'conflict') conflicts.push(outcome.rejected)
      else if (outcome !== undefined) return outcome
      const parsed = context.parsedBytes - parsedBefore
      if (!evaluation.limitsRewrites) {
        if (parsed > batch.limits.transactionBytes)
          return parsesTooMuch(batch.limits.transactionBytes)
      } else if (this.rewrittenBytes > rewriteLimit || parsed > MERGED_SIDES * rewriteLimit)
        return { kind: 'rejected', rejection: rewritesTooMuch(rewriteLimit) }
      else if (conflicts.length > 0 && context.baseBytes - basesBefore > rewriteLimit) break
    }
    if (conflicts.length > 0) return { kind: 'rejected', rejection: conflictRejection(conflicts) }
    const full = writesOverQuota(context, this.tentative.values())
    return full && { kind: 'rejected', rejection: full }
  }

  writes(): Iterable<HeadWrite> {
    return this.tentative.values()
  }

  intents(): Intent[] {
    let intents: Intent[] = []
    for (const { entry, version, storeDot, relativeExpiry } of this.tentative.values()) {
      const { keyspace, key, token } = entry
      const intent = { keyspace, key, token, version, storeDot }
      intents = appended(intents, relativeExpiry ? { ...intent, relativeExpiry } : intent)
    }
    return intents
  }

  /** The stored bytes that the edits will rewrite, as far as is known without evaluating them. */
  private editedBytes(operations: readonly TransactOperation[]): number {
    if (!operations.some(isEdit)) return 0
    const { context } = this
    const written = new Set<HeadEntry>()
    let bytes = 0
    for (const operation of operations) {
      const entry = context.locate(operation.keyspace, operation.key)
      if (entry === 'elsewhere' || 'code' in entry) return 0
      if (operation.op === 'get' || written.has(entry)) continue
      written.add(entry)
      if (isEdit(operation)) bytes += context.liveBytes(entry)
    }
    return bytes
  }

  private *get(entry: HeadEntry): Steps<void> {
    const { context } = this
    const tentative = this.tentative.get(entry)?.version
    context.work += ITEM_WORK
    this.readKeys ??= new Map()
    const isRepeated = this.readKeys.has(entry)
    if (!isRepeated) this.readKeys.set(entry, undefined)
    if (!isRepeated && !this.areResultsTooLarge) {
      const bytes = tentative === undefined ? context.liveBytes(entry) : storedBytes(tentative)
      this.resultBytes += bytes
      context.producedBytes += bytes
    }
    if (!context.needsReplies || this.areResultsTooLarge) return
    let row = tentative === undefined ? this.readKeys.get(entry) : undefined
    if (row === undefined) {
      if (tentative === undefined && context.rows.mayLack) yield* loadLive(context, entry)
      const version = tentative ?? whole(context.head(entry))
      row = readRowOf(entry.keyspace, entry.key, version, context.state.incarnation)
      this.readKeys.set(entry, row)
    }
    this.allResults.push(row)
  }

  private write(
    operation: WriteOperation,
    entry: HeadEntry,
  ): Stop | { kind: 'conflict'; rejected: RejectedWrite } | undefined {
    const { context } = this
    const tentative = this.tentativeVersion(entry)
    const stored = tentative ? storedBytes(tentative) : entry.valueBytes
    context.work += stored > ITEM_WORK ? workOf(operation, stored) : ITEM_WORK
    const evaluated = WRITES[operation.op].evaluate(
      context,
      operation,
      this.author,
      entry,
      tentative,
    )
    switch (evaluated.kind) {
      case 'write': {
        const { version, outcome, storeDot } = evaluated
        const before = this.tentative.get(entry)
        const movingExpiry = before?.relativeExpiry === true ? before.version.expiry : undefined
        const keptExpiry = hasKeptExpiry(operation, outcome, version, context.evaluation)
        const relativeExpiry =
          operation.op === 'put' &&
          operation.keepExpiry !== true &&
          outcome !== 'LOST' &&
          !keptExpiry
            ? operation.ttlMicros !== undefined && version.value !== undefined
            : version.expiry === movingExpiry || evaluated.startsTtl === true
        const isPlainPut = operation.op === 'put' && outcome === 'APPLIED'
        const bytes = isPlainPut ? 0 : countRewrite(context, operation, entry, evaluated, tentative)
        if (bytes > 0 && editsEnd(operation)) context.rows.keepShared(entry)
        const counted = before?.rewrittenBytes ?? 0
        // Only the last version of a key stays in memory.
        const addsUp = version.value?.type === 'json' && !context.evaluation.countsDocumentsOnce
        const rewrittenBytes = addsUp ? counted + bytes : Math.max(counted, bytes)
        this.rewrittenBytes += rewrittenBytes - counted
        this.tentative.set(entry, { entry, version, storeDot, relativeExpiry, rewrittenBytes })
        this.keepReceipts(evaluated.receipts)
        // An expiry that moves with the commit timestamp cannot pass before it. A merge may also
        // depend on its base.
        if (evaluated.builtOnExpiry !== movingExpiry || outcome === 'MERGED')
          this.leastExpiry = lesserExpiry(this.leastExpiry, evaluated.builtOnExpiry)
        const value = evaluated.returned && this.kept(operation, evaluated.returned)
        const result = { outcome, timestamp: context.writeTimestamp, value }
        this.push(keptExpiry ? { ...result, keptExpiry } : result)
        return undefined
      }
      case 'unchanged': {
        const { keyspace, key } = operation
        const readAt = context.writeTimestamp
        const seen = context.head(entry)?.timestamp ?? timestamp(0)
        this.duplicates.push({ keyspace, key, timestamp: seen, readAt })
        this.keepReceipts(evaluated.receipts)
        this.push({ outcome: evaluated.outcome, timestamp: readAt, value: evaluated.returned })
        return undefined
      }
      case 'duplicate': {
        const { keyspace, key } = operation
        const at = evaluated.version.timestamp
        this.duplicates.push({ keyspace, key, timestamp: at, readAt: context.writeTimestamp })
        this.push({ outcome: 'APPLIED', timestamp: at, value: undefined })
        return undefined
      }
      case 'conflict':
      case 'rejected':
        return evaluated
    }
  }

  private keepReceipts(receipts: readonly HeadWrite[] | undefined): void {
    receipts?.forEach((each) => this.tentative.set(each.entry, { ...each, ...RECEIPT }))
  }

  /** The value for the result of a write. An edit has none once the results are too large. */
  private kept(operation: WriteOperation, value: Value): Value | undefined {
    if (!isEdit(operation)) return value
    this.resultBytes += valueBytes(value)
    const isStoredWhole = this.isPrepare && !this.context.evaluation.boundsPrepares
    return this.areResultsTooLarge && !isStoredWhole ? undefined : value
  }

  private push(result: WriteResult): void {
    if (!this.isPrepare) this.allResults.push(result)
    this.writeResults = appended(this.writeResults, result)
  }

  /**
   * The transaction's own tentative version of the key, if any. It is dated just below the write
   * timestamp, so that the next version at the same timestamp can replace it.
   */
  private tentativeVersion(entry: HeadEntry): Version | undefined {
    const tentative = this.tentative.get(entry)
    if (tentative === undefined) return undefined
    return { ...tentative.version, timestamp: timestamp(this.context.writeTimestamp - 1) }
  }

  private writable(keyspace: KeyspaceId, key: Key): HeadEntry | Stop {
    const { context } = this
    const entry = context.locate(keyspace, key)
    if (entry === 'elsewhere') return { kind: 'stale-epoch' }
    if ('code' in entry) return { kind: 'rejected', rejection: entry }
    const block = context.state.prepared.locks.writeBlocker(keyspace, key, entry.token)
    return block === undefined ? entry : { kind: 'locked', block }
  }

  private readable(keyspace: KeyspaceId, key: Key): HeadEntry | Stop {
    const { context } = this
    const entry = context.locate(keyspace, key)
    if (entry === 'elsewhere') return { kind: 'stale-epoch' }
    if ('code' in entry) return { kind: 'rejected', rejection: entry }
    const block = context.state.prepared.locks.readBlocker(keyspace, key, Infinity)
    return block === undefined ? entry : { kind: 'locked', block }
  }

  private rangeStop(check: RangeCheck): Stop | undefined {
    const { context } = this
    const { descriptor, prepared } = context.state
    if (context.rules(check.keyspace) === undefined) {
      return { kind: 'rejected', rejection: unknownKeyspace(check.keyspace) }
    }
    if (!rangeContains(descriptor.range, check.token)) return { kind: 'stale-epoch' }
    const block = prepared.locks.rangeBlocker(check, Infinity)
    return block === undefined ? undefined : { kind: 'locked', block }
  }
}

function byKey(a: Compare, b: Compare): number {
  return a.keyspace - b.keyspace || (a.key < b.key ? -1 : Number(a.key > b.key))
}

function isStop(found: HeadEntry | Stop): found is Stop {
  return 'kind' in found
}

function validationFailed(what: string): Stop {
  const message = `${what} that the transaction read has changed`
  return { kind: 'rejected', rejection: makeRejection('RETRY', message) }
}

function tooLarge(what: string, limit: number, value: number): Stop {
  const message = `a transaction has at most ${limit} ${what}, this one has ${value}`
  return { kind: 'rejected', rejection: makeRejection('TXN_TOO_LARGE', message) }
}

function parsesTooMuch(limit: number): Stop {
  const message = `the transaction patches or merges more than ${limit} bytes of documents`
  return { kind: 'rejected', rejection: makeRejection('TXN_TOO_LARGE', message) }
}
