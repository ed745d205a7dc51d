/**
 * Decodes single-key writes and encodes their results. Every decoder throws a `RingKvError`
 * (KEYSPACE_UNKNOWN, KEY_INVALID, VALUE_TOO_LARGE or INVALID_ARGUMENT) for input that no shard
 * would accept.
 */
import { invalid } from '../../../base/errors.ts'
import { timestamp, type OperationId } from '../../../base/ids.ts'
import type { RequestContext } from '../../../net/wire/request-context.ts'
import type { WriteOperation } from '../../../shard/messages/command.ts'
import type { WriteResult } from '../../../txn/types.ts'
import type { ListEdit } from '../../../versions/edit.ts'
import { expiryProblem } from '../../../versions/expiry.ts'
import { listOf } from '../../../versions/types/list-chunks.ts'
import { valueBytes } from '../../../versions/value-codec.ts'
import { encodeOutcome } from '../../../net/wire/conflict-codec.ts'
import { withStoredRules } from '../../common/cluster/stored-rules.ts'
import { decodeEditTimes, decodeRules, decodeValueOf } from './document-codec.ts'
import { withOffline } from './offline-codec.ts'
import { encodeOperationId } from '../../../net/wire/operation-id-codec.ts'
import { decodePolicy } from '../../../net/wire/policy-codec.ts'
import { wire } from '../../../net/wire/protobuf.ts'
import {
  bytesOf,
  checkValueSize,
  keyOf,
  keyspaceOf,
  writtenKeyOf,
} from '../../../net/wire/request-context.ts'
import { decodeScalars, encodeValue } from '../../../net/wire/value-codec.ts'

type Put = Extract<WriteOperation, { op: 'put' }>

const NO_DOTS: readonly number[] = []

/** @throws RingKvError */
export function decodePut(
  context: RequestContext,
  request: wire.PutRequest.$Properties,
): WriteOperation {
  refuseOwnDots(request)
  const { id: keyspace, collections } = keyspaceOf(context, request.keyspace)
  const key = writtenKeyOf(context, request.key)
  const value = decodeValueOf(context, key, request.value)
  checkValueSize(context, key, valueBytes(value))
  let put: Put = {
    op: 'put',
    keyspace,
    key,
    value,
    expiry: timestamp(request.expiry ?? 0),
    context: bytesOf(request.context),
    ownDots: NO_DOTS,
    policy: decodePolicy(request.onConflict),
    ifAbsent: request.ifAbsent ?? false,
  }
  if (request.offline) put = withOffline(context, put, request.offline)
  if (request.merge?.length) put = { ...put, mergeRules: decodeRules(value, request.merge) }
  if (collections !== undefined) put = withStoredRules(put, collections, context.view)
  if (request.editTimes) put = { ...put, editTimes: decodeEditTimes(put, request.editTimes) }
  if ((request.examinedAt || request.keepExpiry) && !put.offline)
    throw invalid('only a write of an offline session can have examined_at or keep_expiry')
  if (request.examinedAt) put = { ...put, examinedAt: request.examinedAt }
  if (request.keepExpiry) put = { ...put, keepExpiry: true }
  const problem = expiryProblem(put.expiry)
  if (problem !== undefined) throw invalid(problem)
  return request.ttlMicros ? withTtl(put, request.ttlMicros) : put
}

/** The TTL takes precedence over an expiry that the client has also sent. */
function withTtl(put: Put, ttlMicros: number): Put {
  if (put.offline) throw invalid('an offline write has an expiry instead of a TTL')
  return { ...put, expiry: timestamp(0), ttlMicros }
}

/** @throws RingKvError */
export function decodeDelete(
  context: RequestContext,
  request: wire.DeleteRequest.$Properties,
): WriteOperation {
  refuseOwnDots(request)
  const write = {
    op: 'delete',
    keyspace: keyspaceOf(context, request.keyspace).id,
    key: keyOf(context, request.key),
    context: bytesOf(request.context),
    ownDots: NO_DOTS,
    policy: decodePolicy(request.onConflict),
  } as const
  return request.offline ? withOffline(context, write, request.offline) : write
}

/** @throws RingKvError */
export function decodeIncrement(
  context: RequestContext,
  request: wire.IncrementRequest.$Properties,
): WriteOperation {
  const increment = {
    op: 'increment',
    keyspace: keyspaceOf(context, request.keyspace).id,
    key: writtenKeyOf(context, request.key),
    // Zero is not on the wire, and the generated default is a number.
    by: BigInt(request.by ?? 0),
  } as const
  return request.ttlMicros ? { ...increment, ttlMicros: request.ttlMicros } : increment
}

/** @throws RingKvError */
export function decodeListEdit(
  context: RequestContext,
  op: ListEdit['op'],
  request: wire.ListRequest.$Properties,
): WriteOperation {
  const keyspace = keyspaceOf(context, request.keyspace).id
  const addsData = op !== 'remove'
  const key = (addsData ? writtenKeyOf : keyOf)(context, request.key)
  const elements = decodeScalars(request.elements)
  if (addsData) checkValueSize(context, key, valueBytes(listOf(elements)))
  const edit = { op, keyspace, key, elements }
  return request.omitValue === true ? { ...edit, omitValue: true } : edit
}

/** SDKs before 0.16.0 send these fields. Ignoring them could apply an offline edit twice. */
function refuseOwnDots({ ownDots, deletedAt }: wire.PutRequest.$Properties): void {
  if (!ownDots?.length && !deletedAt) return
  throw invalid(
    'own_dots and deleted_at are no longer supported: commit offline edits with an offline ' +
      'session of SDK 0.16.0 or newer, which imports older exports, or set the field "offline"',
  )
}

/** A write's result with the contexts of `WriteResponse`, if the writer may have them. */
export interface Written extends WriteResult {
  readonly context?: Uint8Array | undefined
  readonly valueContext?: Uint8Array | undefined
}

/** `generatedId` is the id that the gateway generated because the request had none. */
export function encodeWriteResult(
  result: Written,
  generatedId?: OperationId,
): wire.WriteResponse.$Properties {
  return {
    outcome: encodeOutcome(result.outcome),
    timestamp: result.timestamp,
    value: result.value === undefined ? null : encodeValue(result.value),
    id: generatedId === undefined ? null : encodeOperationId(generatedId),
    context: result.context ?? null,
    valueContext: result.valueContext ?? null,
  }
}
