/**
 * Identifiers, keys and timestamps as branded types, so that the compiler rejects a shard id where
 * a node id is expected.
 */
import { isUtf8 } from 'node:buffer'
import { escapedBytes, printable } from './printable.ts'

declare const brand: unique symbol
type Brand<T, Name extends string> = T & { readonly [brand]: Name }

/**
 * Identifies a node. Positive, assigned by placement or by the initial member list, and never
 * reused.
 */
export type NodeId = Brand<number, 'NodeId'>
/**
 * Identifies a shard and its Raft group. 0 is the placement group; key-value shards start at 1.
 * Never reused.
 */
export type ShardId = Brand<number, 'ShardId'>
/**
 * Identifies a member of one shard's Raft group. Positive, unique within the shard, and never
 * reused.
 */
export type ReplicaId = Brand<number, 'ReplicaId'>
/** Identifies a keyspace. Positive and never reused. */
export type KeyspaceId = Brand<number, 'KeyspaceId'>
/** A node-local number that prefixes a replica's rows in the engine. Never reused on a node. */
export type Segment = Brand<number, 'Segment'>
/** Position on the ring, 0 … 2^32 − 1. */
export type Token = Brand<number, 'Token'>
/** A hybrid logical clock timestamp: microseconds since 1970 as a safe integer. */
export type Timestamp = Brand<number, 'Timestamp'>

/**
 * A key's bytes as a string with one character (0 … 255) per byte. Such strings are immutable, hash
 * and compare fast, and JavaScript's string order on them *is* byte order. Convert with
 * `keyOfBytes`, `keyOfText`, `keyBytes`.
 */
export type Key = Brand<string, 'Key'>

/** A number from a peer, which the compiler accepts as any kind of numeric id. */
export type UncheckedId = Brand<number, never>

export const nodeId = (value: number): NodeId => value as NodeId
export const shardId = (value: number): ShardId => value as ShardId
export const replicaId = (value: number): ReplicaId => value as ReplicaId
export const keyspaceId = (value: number): KeyspaceId => value as KeyspaceId
export const segment = (value: number): Segment => value as Segment
export const token = (value: number): Token => value as Token
export const timestamp = (value: number): Timestamp => value as Timestamp

export const PLACEMENT_SHARD = shardId(0)
/** The id of `default` until a restore replaces that keyspace. */
export const DEFAULT_KEYSPACE = keyspaceId(1)
/** End of the token space: exclusive upper bound of the last shard's range. */
export const TOKEN_END = 2 ** 32
export const NEVER = timestamp(0)

/** Pure ASCII is its own UTF-8, and nearly every key is. */
const ASCII = /^[\x00-\x7f]*$/

export function keyOfBytes(bytes: Uint8Array): Key {
  return asBuffer(bytes).toString('latin1') as Key
}

/** Converts text to a key by encoding it as UTF-8. */
export function keyOfText(text: string): Key {
  return (ASCII.test(text) ? text : Buffer.from(text, 'utf8').toString('latin1')) as Key
}

export function keyBytes(key: Key): Buffer {
  return Buffer.from(key, 'latin1')
}

/**
 * Splits a key into pieces: a backslash that would be read as an escape, a sequence shaped like a
 * UTF-8 character, or any single byte.
 */
const PIECES =
  /(\\(?=x[\da-fA-F]{2}))|[\xc2-\xdf][\x80-\xbf]|[\xe0-\xef][\x80-\xbf]{2}|[\xf0-\xf4][\x80-\xbf]{3}|[^]/g
const ESCAPED_BYTE = /\\x([\da-fA-F]{2})/g

/**
 * Returns a key's printable name: its text, with `\xHH` for each byte that is invalid UTF-8 or
 * unsafe on a terminal. A literal backslash that would start such an escape is written as `\x5c`.
 * Every key therefore has a unique name, which `keyOfName` converts back.
 */
export function keyText(key: Key): string {
  // Nearly every key is plain ASCII without a backslash.
  if (/^[\x20-\x5b\x5d-\x7e]*$/.test(key)) return key
  return key.replace(PIECES, (piece, backslash?: string) => {
    const bytes = keyBytes(piece as Key)
    if (backslash !== undefined || !isUtf8(bytes)) return escapedBytes(bytes)
    return printable(bytes.toString('utf8'))
  })
}

/** The inverse of `keyText`. */
export function keyOfName(name: string): Key {
  return keyOfText(name).replace(ESCAPED_BYTE, (_, digits: string) =>
    String.fromCharCode(parseInt(digits, 16)),
  ) as Key
}

/** Returns the key's exact text, for programs, or its printable name if it is not valid UTF-8. */
export function keyString(key: Key): string {
  if (ASCII.test(key)) return key
  const bytes = keyBytes(key)
  return isUtf8(bytes) ? bytes.toString('utf8') : keyText(key)
}

/** The least key above every key that starts with `prefix`; empty if there is none. */
export function endOfPrefix(prefix: Key): Key {
  let last = prefix.length - 1
  while (last >= 0 && prefix.charCodeAt(last) === 0xff) last--
  if (last < 0) return '' as Key
  return (prefix.slice(0, last) + String.fromCharCode(prefix.charCodeAt(last) + 1)) as Key
}

/** A key together with its keyspace. */
export interface KeyRef {
  readonly keyspace: KeyspaceId
  readonly key: Key
}

export interface Position {
  readonly token: number
  readonly key: Key
}

/** The order of the engine's rows: by token, then by key. */
export function byPosition(a: Position, b: Position): number {
  if (a.token !== b.token) return a.token - b.token
  if (a.key === b.key) return 0
  return a.key < b.key ? -1 : 1
}

function asBuffer(bytes: Uint8Array): Buffer {
  return Buffer.isBuffer(bytes)
    ? bytes
    : Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength)
}

/**
 * Identifies one logical write or transaction across all its retries, so that servers can
 * deduplicate it. Only clients generate operation ids. `client` is 128 random bits as 32
 * hexadecimal digits; in a secure cluster the gateway appends `@` and the user name. `sequence`
 * increases by one per operation.
 */
export interface OperationId {
  readonly client: string
  readonly sequence: number
  /**
   * The timestamp, in microseconds since 1970, after which the operation can no longer take effect.
   */
  readonly expiry: Timestamp
}

/**
 * Returns the map key of an operation id. The expiry is not part of it: it does not distinguish two
 * ids.
 */
export function operationKey(id: OperationId): string {
  return `${id.client}/${id.sequence}`
}
