/** Decodes pops and encodes range reads of lists. */
import type { PopOperation } from '../../../shard/messages/command.ts'
import type { ReadRow } from '../../../shard/messages/request.ts'
import { asList, listRange, type ListBounds } from '../../../versions/list-access.ts'
import { listLength } from '../../../versions/types/list.ts'
import type { wire } from '../../../net/wire/protobuf.ts'
import { keyOf, keyspaceOf, type RequestContext } from '../../../net/wire/request-context.ts'
import { encodeValue } from '../../../net/wire/value-codec.ts'

export const LENGTH_ONLY: ListBounds = { start: 0, end: 0 }

/** @throws RingKvError KEYSPACE_UNKNOWN, KEY_INVALID */
export function decodePop(
  context: RequestContext,
  request: wire.ListPopRequest.$Properties,
): PopOperation {
  return {
    op: 'pop',
    keyspace: keyspaceOf(context, request.keyspace).id,
    key: keyOf(context, request.key),
    back: request.back ?? false,
    count: request.count || 1,
  }
}

export function decodeBounds({ start, end }: wire.ListRangeRequest.$Properties): ListBounds {
  return { start: start ?? 0, end: end ?? undefined }
}

/** The requested part of the row's list; undefined if the row holds another type. */
export function encodeListRange(
  { value, timestamp }: ReadRow,
  bounds: ListBounds,
): wire.ListRangeResponse.$Properties | undefined {
  const list = asList(value)
  if (list === undefined) return undefined
  const elements = encodeValue(listRange(list, bounds)).list?.elements ?? []
  return { length: listLength(list), elements, timestamp }
}
