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
import type { Version } from '../../versions/version.ts'
import { lockedReply, reject } from './replies.ts'
import type { CommandOf, Compare, TransactOperation, WriteOperation } from '../messages/command.ts'
import { evaluateCompare } from './compare.ts'
import { rangeContains } from '../descriptor.ts'
import { makeRejection, unknownKeyspace, type EntryContext } from './entry-context.ts'
import { conflictRejection } from './conflict-rejection.ts'
import type { HeadEntry } from '../state/head-entry.ts'
import { readRowOf } from '../reads/read-rows.ts'
import type { CommandReply, ReadRow } from '../messages/request.ts'
import { writesOverQuota } from './quota.ts'
import { validateRange, validateRead } from '../reads/validation.ts'
import { WRITES, CODECS } from './operations.ts'

/** Why a transaction cannot proceed: a key of another shard, a lock, or a rejection. */
type Stop =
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

/** The evaluation of one transaction: validates its reads and buffers its writes. */
export class TransactionWork {
  /**
   * One result per operation, in order. Rows of reads are omitted if no caller waits for the reply.
   */
  readonly results: (WriteResult | ReadRow)[] = []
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

  constructor(context: EntryContext, author: string) {
    this.context = context
    this.author = author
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
  read(reads: readonly ReadCheck[], ranges: readonly RangeCheck[]): Stop | undefined {
    const { state, writeTimestamp, fetched, evaluation } = this.context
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
      const validity = validateRead(state, check, entries[i]!, writeTimestamp, evaluation)
      if (validity.kind === 'changed')
        return validationFailed(`key "${describeValue(keyText(check.key))}"`)
      this.leastExpiry = lesserExpiry(this.leastExpiry, validity.leastExpiry)
    }
    for (const check of ranges) {
      const rule = this.context.rules(check.keyspace)?.partition
      const validity = validateRange(state, check, fetched, writeTimestamp, rule, evaluation)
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

  /** Evaluates a condition. Call `lockCompares` first. */
  evaluateCondition(compare: Compare): boolean {
    const entry = this.readable(compare.keyspace, compare.key)
    const { context } = this
    return !isStop(entry) && evaluateCompare(compare, context.head(entry), context.evaluation)
  }

  /** Evaluates the operations in order. Each one sees the results of those before it. */
  run(operations: readonly TransactOperation[]): Stop | undefined {
    const conflicts: RejectedWrite[] = []
    const { parsedBytes: parsedBefore, batch } = this.context
    for (const operation of operations) {
      if (operation.op === 'get') {
        const entry = this.readable(operation.keyspace, operation.key)
        if (isStop(entry)) return entry
        if (this.context.needsReplies) this.results.push(this.rowOf(entry))
        continue
      }
      const outcome = this.write(operation)
      if (outcome?.kind === 'conflict') conflicts.push(outcome.rejected)
      else if (outcome !== undefined) return outcome
      const parsed = this.context.parsedBytes - parsedBefore
      if (parsed > batch.limits.transactionBytes)
        return parsesTooMuch(batch.limits.transactionBytes)
    }
    if (conflicts.length > 0) return { kind: 'rejected', rejection: conflictRejection(conflicts) }
    const full = writesOverQuota(this.context, this.tentative.values())
    return full && { kind: 'rejected', rejection: full }
  }

  writeHeads(): void {
    for (const { entry, version } of this.tentative.values()) {
      this.context.state.writeHead(entry, version)
    }
  }

  intents(): Intent[] {
    return [...this.tentative.values()].map(({ entry, version, storeDot, relativeExpiry }) => {
      const { keyspace, key, token } = entry
      const intent = { keyspace, key, token, version, storeDot }
      return relativeExpiry ? { ...intent, relativeExpiry } : intent
    })
  }

  private write(
    operation: WriteOperation,
  ): Stop | { kind: 'conflict'; rejected: RejectedWrite } | undefined {
    const { context } = this
    const entry = context.locate(operation.keyspace, operation.key)
    if (entry === 'elsewhere') return { kind: 'stale-epoch' }
    if ('code' in entry) return { kind: 'rejected', rejection: entry }
    const block = context.state.prepared.locks.writeBlocker(
      operation.keyspace,
      operation.key,
      entry.token,
    )
    if (block !== undefined) return { kind: 'locked', block }
    const evaluated = WRITES[operation.op].evaluate(
      context,
      operation,
      this.author,
      entry,
      this.tentativeVersion(entry),
    )
    switch (evaluated.kind) {
      case 'write': {
        const { version, outcome, storeDot } = evaluated
        const before = this.tentative.get(entry)
        const movingExpiry = before?.relativeExpiry === true ? before.version.expiry : undefined
        const relativeExpiry =
          operation.op === 'put' && operation.keepExpiry !== true && outcome !== 'LOST'
            ? operation.ttlMicros !== undefined && version.value !== undefined
            : version.expiry === movingExpiry || evaluated.startsTtl === true
        this.tentative.set(entry, { entry, version, storeDot, relativeExpiry })
        // An expiry that moves with the commit timestamp cannot pass before it. A merge may also
        // depend on its base.
        if (evaluated.builtOnExpiry !== movingExpiry || outcome === 'MERGED')
          this.leastExpiry = lesserExpiry(this.leastExpiry, evaluated.builtOnExpiry)
        this.push({ outcome, timestamp: context.writeTimestamp, value: evaluated.returned })
        return undefined
      }
      case 'unchanged': {
        const { keyspace, key } = operation
        const readAt = context.writeTimestamp
        const seen = context.head(entry)?.timestamp ?? timestamp(0)
        this.duplicates.push({ keyspace, key, timestamp: seen, readAt })
        this.push({ outcome: 'APPLIED', timestamp: readAt, value: evaluated.returned })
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

  private push(result: WriteResult): void {
    this.results.push(result)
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

  private rowOf(entry: HeadEntry): ReadRow {
    const { context } = this
    const version = this.tentative.get(entry)?.version ?? context.head(entry)
    return readRowOf(entry.keyspace, entry.key, version, context.state.incarnation)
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
