/**
 * The identities of the system, each a distinct type, so that a shard id cannot be passed where a
 * node id belongs.
 */
import { isUtf8 } from 'node:buffer'
import { escapedBytes, printable } from './printable.ts'

declare const brand: unique symbol
type Brand<T, Name extends string> = T & { readonly [brand]: Name }

/**
 * A node, positive, allotted by placement (or by the cluster's initial member list), never reused.
 */
export type NodeId = Brand<number, 'NodeId'>
/**
 * A shard and its Raft group. 0 is the placement group; key-value shards count from 1. Never
 * reused.
 */
export type ShardId = Brand<number, 'ShardId'>
/**
 * A member of one shard's Raft group, positive, unique in the shard, never reused
 * (docs/design/02-raft.md "Replica ids").
 */
export type ReplicaId = Brand<number, 'ReplicaId'>
/** A keyspace, positive; 1 is `default`. Never reused. */
export type KeyspaceId = Brand<number, 'KeyspaceId'>
/**
 * Store-local number that prefixes a replica's rows (docs/design/03-storage.md "segment"). Never
 * reused on a node.
 */
export type Segment = Brand<number, 'Segment'>
/** Position on the ring, 0 … 2^32 − 1. */
export type Token = Brand<number, 'Token'>
/** Hybrid clock reading: microseconds since 1970 as a safe integer. */
export type Timestamp = Brand<number, 'Timestamp'>

/**
 * A key's bytes as a string with one character (0 … 255) per byte. Such strings are immutable, hash
 * and compare fast, and JavaScript's string order on them *is* byte order. Convert with
 * `keyOfBytes`, `keyOfText`, `keyBytes`.
 */
export type Key = Brand<string, 'Key'>

export const nodeId = (value: number): NodeId => value as NodeId
export const shardId = (value: number): ShardId => value as ShardId
export const replicaId = (value: number): ReplicaId => value as ReplicaId
export const keyspaceId = (value: number): KeyspaceId => value as KeyspaceId
export const segment = (value: number): Segment => value as Segment
export const token = (value: number): Token => value as Token
export const timestamp = (value: number): Timestamp => value as Timestamp

export const PLACEMENT_SHARD = shardId(0)
export const DEFAULT_KEYSPACE = keyspaceId(1)
/** End of the token space: exclusive upper bound of the last shard's range. */
export const TOKEN_END = 2 ** 32

/** Pure ASCII is its own UTF-8, and nearly every key is. */
const ASCII = /^[\x00-\x7f]*$/

export function keyOfBytes(bytes: Uint8Array): Key {
  return asBuffer(bytes).toString('latin1') as Key
}

/** The key of a text: its UTF-8 bytes. */
export function keyOfText(text: string): Key {
  return (ASCII.test(text) ? text : Buffer.from(text, 'utf8').toString('latin1')) as Key
}

export function keyBytes(key: Key): Buffer {
  return Buffer.from(key, 'latin1')
}

/**
 * The pieces of a key: a backslash that would read as an escape, bytes shaped like a UTF-8
 * character, or any single byte.
 */
const PIECES =
  /(\\(?=x[\da-fA-F]{2}))|[\xc2-\xdf][\x80-\xbf]|[\xe0-\xef][\x80-\xbf]{2}|[\xf0-\xf4][\x80-\xbf]{3}|[^]/g
const ESCAPED_BYTE = /\\x([\da-fA-F]{2})/g

/**
 * The name of a key, as people read and type it: its text, with `\xHH` for each byte that is no
 * text or could steer a terminal. A backslash in the text that would begin such a `\xHH` is itself
 * written `\x5c`. So every key has a name and no two share one (docs/decisions/0031). `keyOfName`
 * finds the key again.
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

/** The key that a name means; see `keyText`. */
export function keyOfName(name: string): Key {
  return keyOfText(name).replace(ESCAPED_BYTE, (_, digits: string) =>
    String.fromCharCode(parseInt(digits, 16)),
  ) as Key
}

/** For programs: the text of the key, exactly, or its name if the bytes are no UTF-8. */
export function keyString(key: Key): string {
  if (ASCII.test(key)) return key
  const bytes = keyBytes(key)
  return isUtf8(bytes) ? bytes.toString('utf8') : keyText(key)
}

function asBuffer(bytes: Uint8Array): Buffer {
  return Buffer.isBuffer(bytes)
    ? bytes
    : Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength)
}

/**
 * Names one logical write or transaction over all its retries (docs/design/05-transactions.md "One
 * identity for every write"). Minted by the client only. `client` is 128 random bits as 32
 * hexadecimal digits, to which the gateway of a secure cluster appends `@` and the user;
 * `sequence` rises by one per operation.
 */
export interface OperationId {
  readonly client: string
  readonly sequence: number
  /** Past this stamp the operation can no longer take effect. */
  readonly expiry: Timestamp
}

/**
 * Map key of an operation id. The expiry belongs to the id but does not distinguish two of them.
 */
export function operationKey(id: OperationId): string {
  return `${id.client}/${id.sequence}`
}
