/** Lets a route take the name of a collection in place of a prefix, and that of a partition. */
import { invalid } from '../../../base/errors.ts'
import { keyBytes, keyOfBytes, type Key } from '../../../base/ids.ts'
import { findMisnaming, isUncheckable } from '../../../model/misnamed-partition.ts'
import { keyOfPartition } from '../../../model/partition-name.ts'
import { collectionNamed } from '../../../placement/state/collections.ts'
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

/**
 * Call it after an empty result.
 * @throws RingKvError INVALID_ARGUMENT if the keys spell the request's `partition` differently, and
 *   the error of a read if that cannot be found out in time
 */
export async function checkEmptyPartition(
  request: ApiRequest<Partition & Selection>,
): Promise<void> {
  const { exchange, keyspace, query } = request
  const stored = exchange.options.cluster.view.keyspaceNamed(keyspace)
  if (query.partition === undefined || stored === undefined) return
  const collection = collectionNamed(stored, query.collection ?? '')
  const prefix = collection?.prefix ?? keyOfBytes(bytesOfParameter(query.prefix) ?? Buffer.of())
  const name = query.partition as Key
  const hasKeys = (key: Key): Promise<boolean> => {
    const keys = { keyspace, prefix: keyBytes(prefix), partitionOf: keyBytes(key), limit: 1 }
    return exchange.ask('countPartition', keys, ({ count }) => Boolean(count!.count))
  }
  const named = { selected: name, given: name, prefix, rule: stored.partition }
  const problem = await findMisnaming(named, hasKeys).catch((error: unknown) => {
    if (isUncheckable(error)) return undefined
    throw error
  })
  if (problem !== undefined) throw invalid(problem)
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
