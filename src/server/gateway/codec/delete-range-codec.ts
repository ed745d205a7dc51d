/** Decodes and validates range deletes. */
import { invalid } from '../../../base/errors.ts'
import { endOfPrefix, type Key, type KeyspaceId, type Token } from '../../../base/ids.ts'
import { partitionOf, tokenOf } from '../../../model/token.ts'
import type { wire } from '../../../net/wire/protobuf.ts'
import {
  boundOf,
  keyOf,
  keyspaceOf,
  type RequestContext,
} from '../../../net/wire/request-context.ts'

export interface DeleteRange {
  readonly keyspace: KeyspaceId
  /** The partition part of the keys. */
  readonly partition: Key
  readonly token: Token
  readonly start: Key
  /** Exclusive; empty = to the end of the partition. */
  readonly end: Key
}

/** @throws RingKvError KEYSPACE_UNKNOWN, KEY_INVALID, INVALID_ARGUMENT */
export function decodeDeleteRange(
  context: RequestContext,
  request: wire.DeleteRangeRequest.$Properties,
): DeleteRange {
  const { id, partition: rule } = keyspaceOf(context, request.keyspace)
  const partitionKey = keyOf(context, request.partitionOf)
  const prefix = boundOf(context, request.prefix)
  const start = boundOf(context, request.start)
  const end = boundOf(context, request.end)
  if (prefix !== '' && (start !== '' || end !== '')) {
    throw invalid('specify either a prefix or start and end, not both')
  }
  return {
    keyspace: id,
    partition: partitionOf(partitionKey, rule),
    token: tokenOf(id, partitionKey, rule),
    start: prefix === '' ? start : prefix,
    end: prefix === '' ? end : endOfPrefix(prefix),
  }
}
