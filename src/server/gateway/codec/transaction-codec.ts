/**
 * Decodes one-shot transactions (`Transact`), commits of interactive ones (`Commit`), and outcome
 * queries (`Resolve`). Limits are checked while decoding, so an oversized transaction is rejected
 * before anything is prepared. The error states the limit and the actual value.
 */
import { invalid, RingKvError } from '../../../base/errors.ts'
import { requireFeature } from '../../../base/features.ts'
import { timestamp, type KeyRef, type OperationId, type Timestamp } from '../../../base/ids.ts'
import { tokenOf } from '../../../model/token.ts'
import type {
  Compare,
  Relation,
  TransactOperation,
  WriteOperation,
} from '../../../shard/messages/command.ts'
import type { ReadRow } from '../../../shard/messages/request.ts'
import type { RangeCheck, ReadCheck, WriteResult } from '../../../txn/types.ts'
import { listRange, type ListBounds } from '../../../versions/list-access.ts'
import { listOf } from '../../../versions/types/list-chunks.ts'
import { isOrdered, valueBytes } from '../../../versions/value-codec.ts'
import { encodeListRange } from './list-codec.ts'
import { encodeOperationId } from '../../../net/wire/operation-id-codec.ts'
import {
  RELATION_NAMES,
  RELATIONS,
  type ReadKind,
  type WriteKind,
} from '../../../net/wire/operation-table.ts'
import { encodeRow } from './read-codec.ts'
import { wire } from '../../../net/wire/protobuf.ts'
import {
  boundOf,
  keyOf,
  keyspaceOf,
  type RequestContext,
} from '../../../net/wire/request-context.ts'
import { decodeValueOf } from './document-codec.ts'
import { checkOfflineWrites } from './offline-codec.ts'
import { encodeWriteResult } from './write-codec.ts'
import { READS, WRITES } from './operations.ts'
import { kindOf } from '../../../net/wire/oneof.ts'
import { CODECS } from '../../../shard/evaluation/operations.ts'

export interface OneShot {
  readonly compares: readonly Compare[]
  readonly then: readonly TransactOperation[]
  readonly otherwise: readonly TransactOperation[]
  /** Start of the first attempt; 0 = now. */
  readonly age: Timestamp
}

export interface CommitSet {
  readonly reads: readonly ReadCheck[]
  readonly ranges: readonly RangeCheck[]
  readonly writes: readonly WriteOperation[]
  /** As in `OneShot`. */
  readonly age: Timestamp
  /**
   * Why the transaction can no longer commit. An earlier request with the same id may have
   * committed.
   */
  readonly outdated: RingKvError | undefined
}

/** Maximum rows in one range of a read set. */
const RANGE_ROWS_MAX = 1000

/** @throws RingKvError TXN_TOO_LARGE, and whatever a single operation's decoding throws */
export function decodeTransact(
  context: RequestContext,
  request: wire.TransactRequest.$Properties,
): OneShot {
  const compares = request.compare ?? []
  const then = request.then ?? []
  const otherwise = request.otherwise ?? []
  checkCount(context, compares.length + then.length + otherwise.length)
  const decoded = {
    compares: compares.map((compare) => decodeCompare(context, compare)),
    then: then.map((operation) => decodeOperation(context, operation)),
    otherwise: otherwise.map((operation) => decodeOperation(context, operation)),
    age: timestamp(request.age ?? 0),
  }
  let bytes = 0
  for (const compare of decoded.compares) bytes += compareBytes(compare)
  checkBytes(context, bytes, decoded.then.concat(decoded.otherwise))
  checkOfflineWrites(decoded.then)
  checkOfflineWrites(decoded.otherwise)
  return decoded
}

/**
 * @throws RingKvError TXN_TOO_LARGE, INVALID_ARGUMENT for a read among the writes, and as single
 * operations do
 */
export function decodeCommit(
  context: RequestContext,
  request: wire.CommitRequest.$Properties,
): CommitSet {
  const reads = request.reads ?? []
  const ranges = request.ranges ?? []
  const writes = request.writes ?? []
  checkCount(context, reads.length + ranges.length + writes.length)
  const decoded = {
    reads: reads.map((read) => decodeReadKey(context, read)),
    ranges: ranges.map((range) => decodeReadRange(context, range)),
    writes: writes.map((operation) => decodeWrite(context, operation)),
    age: timestamp(request.age ?? 0),
    outdated: replacedKeyspace(context, [...reads, ...ranges]),
  }
  let bytes = 0
  for (const read of decoded.reads) bytes += read.key.length
  for (const range of decoded.ranges) {
    bytes += range.start.length + range.end.length
    for (const row of range.rows) if (row.timestamp !== 0) bytes += row.key.length
  }
  checkBytes(context, bytes, decoded.writes)
  checkOfflineWrites(decoded.writes)
  return decoded
}

/**
 * Detects a keyspace that was dropped and recreated since it was read: the new one has other
 * partitions and rows.
 */
function replacedKeyspace(
  context: RequestContext,
  read: readonly (wire.ReadKey.$Properties | wire.ReadRange.$Properties)[],
): RingKvError | undefined {
  for (const { keyspace, keyspaceId } of read) {
    if (!keyspaceId || keyspaceOf(context, keyspace).id === keyspaceId) continue
    const message = `the keyspace "${keyspace ?? ''}" was dropped and recreated during the transaction`
    return new RingKvError('RETRY', message)
  }
  return undefined
}

/**
 * The keys of a `Resolve`. @throws RingKvError TXN_TOO_LARGE, KEYSPACE_UNKNOWN, KEY_INVALID,
 * INVALID_ARGUMENT
 */
export function decodeResolveKeys(
  context: RequestContext,
  request: wire.ResolveRequest.$Properties,
): readonly KeyRef[] {
  const keys = request.keys ?? []
  if (keys.length === 0) throw invalid('a resolve must name the keys of the operation')
  checkCount(context, keys.length)
  return keys.map((named) => ({
    keyspace: keyspaceOf(context, named.keyspace).id,
    key: keyOf(context, named.key),
  }))
}

function decodeOperation(
  context: RequestContext,
  operation: wire.Operation.$Properties,
): TransactOperation {
  const kind = operation.kind ?? kindOf(operation)
  if (kind === undefined || !(kind in READS)) return decodeWrite(context, operation)
  // A length or range is read as a get, whose result `encodeTransactOutcome` cuts down.
  const get = operation[kind as ReadKind]!
  if ((get.at ?? 0) !== 0) throw invalid('a get inside a transaction cannot specify a read time')
  const keyspace = keyspaceOf(context, get.keyspace).id
  return { op: 'get', keyspace, key: keyOf(context, get.key) }
}

function decodeWrite(
  context: RequestContext,
  operation: wire.Operation.$Properties,
): WriteOperation {
  const kind = operation.kind ?? kindOf(operation)
  if (kind !== undefined && kind in WRITES)
    return WRITES[kind as WriteKind](context, operation[kind]!)
  throw invalid(
    kind !== undefined && kind in READS
      ? 'a commit accepts only writes; reads belong in its read set'
      : 'an operation is missing, or of a kind that this server does not know',
  )
}

function decodeCompare(context: RequestContext, compare: wire.Compare.$Properties): Compare {
  const keyspace = keyspaceOf(context, compare.keyspace).id
  const key = keyOf(context, compare.key)
  const { exists, value, timestamp: at } = compare
  if (value !== null && value !== undefined) {
    const relation = decodeRelation(context, compare)
    const target = decodeValueOf(context, key, value)
    if (!isOrdered(target) && relation !== '=' && relation !== '!=') {
      throw invalid(
        `${target.type === 'json' ? 'document' : target.type}s can be compared as equal or not equal only`,
      )
    }
    return { kind: 'value', keyspace, key, relation, value: target }
  }
  if (at !== null && at !== undefined) {
    const relation = decodeRelation(context, compare)
    return { kind: 'timestamp', keyspace, key, relation, timestamp: timestamp(at) }
  }
  if (exists !== null && exists !== undefined) {
    const relation = decodeRelation(context, compare)
    if (relation !== '=' && relation !== '!=') {
      throw invalid('whether a key exists can be compared as equal or not equal only')
    }
    return { kind: (relation === '=') === exists ? 'exists' : 'absent', keyspace, key }
  }
  throw invalid('a compare has no target')
}

function decodeRelation({ view }: RequestContext, compare: wire.Compare.$Properties): Relation {
  const relation = RELATION_NAMES.find((name) => RELATIONS[name] === compare.relation)
  if (relation === undefined)
    throw invalid(`relation ${compare.relation ?? 0} of a compare is missing or not known`)
  if (relation === '<=' || relation === '>=')
    requireFeature(view, 'inclusiveRelations', `the relation ${relation}`)
  return relation
}

function decodeReadKey(context: RequestContext, read: wire.ReadKey.$Properties): ReadCheck {
  return {
    keyspace: keyspaceOf(context, read.keyspace).id,
    key: keyOf(context, read.key),
    timestamp: timestamp(read.timestamp ?? 0),
    readAt: timestamp(read.readAt ?? 0),
  }
}

function decodeReadRange(context: RequestContext, range: wire.ReadRange.$Properties): RangeCheck {
  const keyspace = keyspaceOf(context, range.keyspace)
  const partition = keyOf(context, range.partitionOf)
  const rows = range.rows ?? []
  if (rows.length > RANGE_ROWS_MAX) {
    throw new RingKvError(
      'TXN_TOO_LARGE',
      `a scanned range of ${rows.length} rows, more than the limit of ${RANGE_ROWS_MAX}; read less, or outside the transaction`,
    )
  }
  const namesPartition = rows.length === 0
  return {
    keyspace: keyspace.id,
    token: tokenOf(keyspace.id, partition, keyspace.partition),
    start: boundOf(context, range.start),
    end: boundOf(context, range.end),
    rows: namesPartition
      ? [{ key: partition, timestamp: timestamp(0) }]
      : rows.map((row) => ({
          key: keyOf(context, row.key),
          timestamp: timestamp(row.timestamp ?? 0),
        })),
    readAt: timestamp(range.readAt ?? 0),
  }
}

function checkCount(context: RequestContext, count: number): void {
  const limit = context.limits.transactionOperations
  if (count > limit) {
    throw new RingKvError(
      'TXN_TOO_LARGE',
      `${count} reads, compares and writes in one transaction, more than the limit of ${limit}; split it`,
    )
  }
}

function checkBytes(
  context: RequestContext,
  readBytes: number,
  operations: readonly TransactOperation[],
): void {
  let bytes = readBytes
  for (const each of operations) {
    // Unlike a shard, the gateway counts a list's header with the elements of a list edit.
    if ('elements' in each) bytes += each.key.length + valueBytes(listOf(each.elements))
    else bytes += CODECS[each.op].bytes(each)
  }
  const limit = context.limits.transactionBytes
  if (bytes > limit) {
    throw new RingKvError(
      'TXN_TOO_LARGE',
      `${bytes} bytes of keys and values in one transaction, more than the limit of ${limit}; split it`,
    )
  }
}

function compareBytes(compare: Compare): number {
  return compare.key.length + (compare.kind === 'value' ? valueBytes(compare.value) : 0)
}

/** The outcome of a transaction at the gateway. */
export interface TransactOutcome {
  readonly succeeded: boolean
  /** One per operation of the branch, in order. */
  readonly results: readonly (WriteResult | ReadRow)[]
  readonly timestamp: Timestamp
  /**
   * True in the response to a retry if the results are no longer known exactly, and are omitted.
   */
  readonly resultsForgotten?: boolean
  /** True if the transaction committed but its results exceed the response size limit. */
  readonly resultsTooLarge?: boolean
}

/** @param request the one-shot transaction that was executed, if it was one */
export function encodeTransactOutcome(
  outcome: TransactOutcome,
  generatedId?: OperationId,
  request?: wire.TransactRequest.$Properties | null,
): wire.TransactResponse.$Properties {
  const branch = outcome.succeeded ? request?.then : request?.otherwise
  return {
    succeeded: outcome.succeeded,
    results: outcome.results.map((result, i) =>
      'outcome' in result
        ? { written: encodeWriteResult(result) }
        : encodeRead(result, branch?.[i]),
    ),
    timestamp: outcome.timestamp,
    resultsForgotten: outcome.resultsForgotten ?? false,
    resultsTooLarge: outcome.resultsTooLarge ?? false,
    id: generatedId === undefined ? null : encodeOperationId(generatedId),
  }
}

/** The results, with each list cut down to the part that its `length` or `range` returns. */
export function returnedResults(
  outcome: TransactOutcome,
  request: wire.TransactRequest.$Properties | null | undefined,
): TransactOutcome['results'] {
  const branch = outcome.succeeded ? request?.then : request?.otherwise
  return outcome.results.map((result, i) => {
    const bounds = listBoundsOf(branch?.[i])
    if (bounds === undefined || result.value?.type !== 'list') return result
    return { ...result, value: listRange(result.value, bounds) }
  })
}

function listBoundsOf(operation: wire.Operation.$Properties = {}): ListBounds | undefined {
  const kind = operation.kind ?? kindOf(operation)
  return kind !== undefined && kind in READS ? READS[kind as ReadKind](operation[kind]!) : undefined
}

function encodeRead(
  row: ReadRow,
  operation: wire.Operation.$Properties | undefined,
): wire.OperationResult.$Properties {
  const bounds = listBoundsOf(operation)
  const range = bounds && encodeListRange(row, bounds)
  return range ? { listRange: range } : { row: encodeRow(row) }
}
