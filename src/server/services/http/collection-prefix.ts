/** Lets a route take the name of a collection in place of a prefix, and that of a partition. */
import { invalid } from '../../../base/errors.ts'
import { keyBytes, type Key } from '../../../base/ids.ts'
import { keyOfPartition } from '../../../model/partition-name.ts'
import type { ApiRequest } from './route.ts'
import { bytesOfParameter } from './target.ts'

type Selection = Partial<Record<'collection' | 'prefix' | 'key', string | undefined>>

type Partition = Partial<Record<'partition' | 'partitionOf', string | undefined>>

/** A key of the partition that the request names, if any. @throws RingKvError INVALID_ARGUMENT */
export function partitionKeyOf(request: ApiRequest<Partition>): Uint8Array | null {
  const { exchange, keyspace, query } = request
  if (query.partition === undefined) return bytesOfParameter(query.partitionOf)
  if (query.partitionOf !== undefined) throw invalid('send partition or partitionOf, not both')
  const rule = exchange.options.cluster.view.keyspaceNamed(keyspace)?.partition
  return keyBytes(keyOfPartition(query.partition as Key, rule))
}

/** @throws RingKvError INVALID_ARGUMENT, NOT_FOUND, PERMISSION_DENIED */
export async function prefixOf(request: ApiRequest<Selection>): Promise<Uint8Array | null> {
  const { exchange, keyspace, query } = request
  if (query.collection === undefined) return bytesOfParameter(query.prefix)
  if ((query.prefix ?? query.key) !== undefined)
    throw invalid('a collection has its own prefix: send no prefix or key with it')
  const shown = { keyspace, name: query.collection, withoutProgress: true }
  return (await exchange.administer('ShowCollection', shown)).prefix
}
