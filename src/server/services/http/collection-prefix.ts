/** Lets a route take the name of a collection in place of a prefix. */
import { invalid } from '../../../base/errors.ts'
import type { ApiRequest } from './route.ts'
import { bytesOfParameter } from './target.ts'

type Selection = Partial<Record<'collection' | 'prefix' | 'key', string | undefined>>

/** @throws RingKvError INVALID_ARGUMENT, NOT_FOUND, PERMISSION_DENIED */
export async function prefixOf(request: ApiRequest<Selection>): Promise<Uint8Array | null> {
  const { exchange, keyspace, query } = request
  if (query.collection === undefined) return bytesOfParameter(query.prefix)
  if ((query.prefix ?? query.key) !== undefined)
    throw invalid('a collection has its own prefix: send no prefix or key with it')
  const shown = { keyspace, name: query.collection, withoutProgress: true }
  return (await exchange.administer('ShowCollection', shown)).prefix
}
