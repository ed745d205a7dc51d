/** Decodes pops and encodes range reads of lists, and has the feature gate of both. */
import { RingKvError } from '../../base/errors.ts'
import type { PopOperation } from '../../shard/messages/command.ts'
import type { ReadRow } from '../../shard/messages/request.ts'
import { asList, listRange, type ListBounds } from '../../versions/list-access.ts'
import { listLength } from '../../versions/types/list.ts'
import type { wire } from './protobuf.ts'
import { keyOf, keyspaceOf, type RequestContext } from './request-context.ts'
import { encodeValue } from './value-codec.ts'

/** The first cluster version in which every replica can apply a pop or an edit without a result. */
const QUEUES_VERSION = 7

export const LENGTH_ONLY: ListBounds = { start: 0, end: 0 }

export interface VersionedContext extends RequestContext {
  readonly view: { readonly clusterVersion: { readonly number: number } }
}

export function supportsQueues({ view }: VersionedContext): boolean {
  return view.clusterVersion.number >= QUEUES_VERSION
}

/** @throws RingKvError UNIMPLEMENTED */
export function requireQueues(context: VersionedContext, what: string): void {
  if (supportsQueues(context)) return
  throw new RingKvError(
    'UNIMPLEMENTED',
    `${what} requires cluster version ${QUEUES_VERSION}, but the cluster is at version ${context.view.clusterVersion.number}: "kvctl cluster show" lists the nodes that run older software`,
  )
}

/** @throws RingKvError UNIMPLEMENTED, KEYSPACE_UNKNOWN, KEY_INVALID */
export function decodePop(
  context: VersionedContext,
  request: wire.ListPopRequest.$Properties,
): PopOperation {
  requireQueues(context, 'a pop')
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
