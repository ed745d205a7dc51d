/** Converts versions to the rows that reads return. */
import { NEVER, type Key, type KeyspaceId } from '../../base/ids.ts'
import { encodeContext } from '../../versions/context.ts'
import type { Version } from '../../versions/version.ts'
import type { ReadRow } from '../messages/request.ts'

const NO_CONTEXT = new Uint8Array(0)

/** The row for a key. `version` is as the reader sees it, so an expired version is a tombstone. */
export function readRowOf(
  keyspace: KeyspaceId,
  key: Key,
  version: Version | undefined,
  incarnation: string,
): ReadRow {
  if (version === undefined) return keyRowOf(key)
  const { timestamp: at, clock, value, expiry, author, editedSince, prunedDot } = version
  const context = encodeContext(keyspace, key, { incarnation, timestamp: at, clock })
  const row = { key, timestamp: at, value, expiry, author, context }
  const dated = editedSince === undefined ? row : { ...row, editedSince }
  return prunedDot === undefined ? dated : { ...dated, prunedDot }
}

export function keyRowOf(key: Key): ReadRow {
  return { key, timestamp: NEVER, value: undefined, expiry: NEVER, author: '', context: NO_CONTEXT }
}
