/**
 * Where receipts live. A receipt says which offline edits of one key by one writer are stored
 * (docs/internals/versions.md "Offline edits").
 *
 * Each keyspace has a companion keyspace for its receipts, whose id has the highest bit set. It has
 * no name, so no request reaches it, and it follows the rules of its owner. A receipt is an
 * ordinary version there, under the writer followed by the key, with a TTL. It has the token of its
 * key (token.ts), so both are always in one shard.
 */
import { keyspaceId, type Key, type KeyspaceId } from '../base/ids.ts'

/** The length of a writer's id, in bytes. */
export const WRITER_BYTES = 16

/** For how long a receipt is kept, in microseconds: 90 days. Changing it changes the evaluation. */
export const RECEIPT_LIFETIME_MICROS = 90 * 24 * 3600 * 1e6

export const FIRST_COMPANION = 2 ** 31

/** The keyspace that holds the receipts of this one. */
export function companionOf(keyspace: KeyspaceId): KeyspaceId {
  return keyspaceId(keyspace + FIRST_COMPANION)
}

export function isCompanion(keyspace: KeyspaceId): boolean {
  return keyspace >= FIRST_COMPANION
}

/** The keyspace whose receipts a companion holds. Any other keyspace is its own owner. */
export function ownerOf(keyspace: KeyspaceId): KeyspaceId {
  return keyspace >= FIRST_COMPANION ? keyspaceId(keyspace - FIRST_COMPANION) : keyspace
}

/** The length limit of a row's key in this keyspace, given that of a user's key. */
export function keyBytesIn(keyspace: KeyspaceId, keyBytes: number): number {
  return keyspace >= FIRST_COMPANION ? keyBytes + WRITER_BYTES : keyBytes
}

/** @param writer its bytes as Latin-1 */
export function receiptKey(key: Key, writer: string): Key {
  return (writer + key) as Key
}
