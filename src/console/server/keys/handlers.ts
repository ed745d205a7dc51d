/** The routes that read keys. Values are never cached, so RBAC applies to every read. */
import type { KeyRef } from '../../api/data.ts'
import type { Routes } from '../../api/routes.ts'
import { Cached } from '../cached.ts'
import type { Handler } from '../http/console-server.ts'
import { integerParameter, textParameter } from '../http/parameters.ts'
import type { Source } from '../source.ts'
import { readCollections, runQuery } from './collections.ts'
import { listConflicts, readConflict } from './conflicts.ts'
import { readKey, readKeyspaces, readValue } from './keys.ts'
import { listKeys } from './listing.ts'

const KEYS_MAX = 1000
/** Cache lifetime of the lists of keyspaces and collections, in milliseconds. */
const KEYSPACES_MS = 1000

export function dataHandlers(source: Source) {
  const { admin, kv, hints } = source
  const keyspaces = new Cached(
    () => KEYSPACES_MS,
    async () => readKeyspaces(admin, await admin.call('WhoAmI')),
  )
  const collections = new Cached(
    () => KEYSPACES_MS,
    () => readCollections(admin),
  )
  return {
    keyspaces: () => keyspaces.get(),
    collections: () => collections.get(),
    query: async (query) => ({ data: await runQuery(await kv(), admin, query) }),
    keys: async (query) => {
      const request = {
        keyspace: textParameter(query, 'keyspace'),
        prefix: textParameter(query, 'prefix'),
        limit: integerParameter(query, 'limit', 1, KEYS_MAX),
        after: query.get('after') ?? '',
        before: query.get('before') ?? '',
      }
      return { data: await listKeys(await kv(), request) }
    },
    key: async (query) => {
      const key = keyOf(query)
      return { data: await readKey(await kv(), hints, key) }
    },
    value: async (query) => {
      const key = keyOf(query)
      const timestamp = integerParameter(query, 'timestamp', 1, Number.MAX_SAFE_INTEGER)
      const readAt = integerParameter(query, 'readAt', 0, Number.MAX_SAFE_INTEGER)
      return { data: await readValue(await kv(), key, { timestamp, readAt }) }
    },
    conflicts: async (query) => {
      const key = keyOf(query)
      return { data: await listConflicts(await kv(), key) }
    },
    conflict: async (query) => {
      const at = integerParameter(query, 'at', 1, Number.MAX_SAFE_INTEGER)
      return { data: await readConflict(source, keyOf(query), at) }
    },
  } satisfies { readonly [Name in keyof Routes]?: Handler<Routes[Name]> }
}

function keyOf(query: URLSearchParams): KeyRef {
  return { keyspace: textParameter(query, 'keyspace'), key: textParameter(query, 'key') }
}
