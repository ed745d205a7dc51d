/** Looks up definitions for the commands that read and write keys. */
import { collectionOfKey, type CollectionSpec } from '../../../model/collections.ts'
import { hasCode } from '../../../base/errors.ts'
import { usageError } from '../../../base/exit.ts'
import { keyBytes } from '../../../base/ids.ts'
import { looksLikeObject, objectTextProblem } from '../../../model/object-text.ts'
import { toKeyBound, type KeyInput } from '../../../client/wire/keys.ts'
import { decodeCollection } from '../../../net/wire/index-definitions.ts'
import type { CliSession } from '../common/session.ts'

/** None if the cluster refuses to tell, since the command's own request has the better error. */
export async function storedCollections(
  session: CliSession,
  keyspace = session.keyspace,
): Promise<CollectionSpec[]> {
  const request = { keyspace, withoutProgress: true }
  try {
    return (await session.admin().call('ListCollections', request)).collections.map(
      decodeCollection,
    )
  } catch (error) {
    if (hasCode(error, 'PERMISSION_DENIED', 'KEYSPACE_UNKNOWN')) return []
    throw error
  }
}

/** @throws RingKvError NOT_FOUND */
export async function storedCollection(session: CliSession, name: string): Promise<CollectionSpec> {
  const request = { keyspace: session.keyspace, name, withoutProgress: true }
  return decodeCollection(await session.admin().call('ShowCollection', request))
}

/** The option that selects the keys of a collection, if one is named in place of `other`. */
export async function keysOfCollection(
  session: CliSession,
  name: string | undefined,
  other?: string,
): Promise<{ readonly prefix?: Uint8Array }> {
  if (name === undefined) return {}
  if (other !== undefined)
    throw usageError('a collection has its own prefix: specify no prefix or key with it')
  return { prefix: keyBytes((await storedCollection(session, name)).prefix) }
}

/**
 * Returns a check for values whose type was not stated. It throws a usage error for the text of a
 * JSON object in a collection.
 */
export function objectTextCheck(session: CliSession) {
  const byKeyspace = new Map<string, Promise<CollectionSpec[]>>()
  return async (key: KeyInput, value: unknown, keyspace = session.keyspace): Promise<void> => {
    if (!looksLikeObject(value)) return
    if (!byKeyspace.has(keyspace)) byKeyspace.set(keyspace, storedCollections(session, keyspace))
    const collection = collectionOfKey(await byKeyspace.get(keyspace)!, toKeyBound(key, 'the key'))
    if (collection === undefined) return
    const remedy = 'add --json to store a document, or --text to store a string'
    throw usageError(objectTextProblem(collection.name, remedy))
  }
}
