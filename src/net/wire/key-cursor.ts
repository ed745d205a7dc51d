/**
 * The cursor of a scan in key order, a query or a count. It names no shard, so it survives splits
 * and works on any node. Applications hand it to their own users, so every part of it is checked.
 *
 * The checksum detects damage, not forgery. A forged key can only narrow the range of the request,
 * and a forged timestamp reads history that the request's user may read anyway.
 */
import { ByteReader, ByteWriter, MalformedBytes } from '../../base/bytes.ts'
import { invalid, RingKvError } from '../../base/errors.ts'
import { keyOfText, timestamp, type Key, type KeyspaceId, type Timestamp } from '../../base/ids.ts'
import { CHECKSUM_START, checksumOf, sumBytes, sumLatin1, sumU32 } from '../../versions/checksum.ts'
import { IndexLayout, ROW_FIELD_BYTES } from '../../versions/indexes/index-layout.ts'
import type { IndexQuery } from '../../versions/indexes/types.ts'

/** Cursors of ring-order scans have the versions 1 to 4, and 6 is reserved. */
export const KEY_CURSOR_VERSION = 5
const KINDS = {
  scan: {
    version: KEY_CURSOR_VERSION,
    issuer: 'a scan in key order',
    other: "a scan of other keys: repeat that scan's prefix, start, end and partition",
  },
  query: {
    version: 7,
    issuer: 'a query',
    other: "another query: repeat that query's collection, index, filter and partition",
  },
  count: {
    version: 8,
    issuer: 'a count',
    other: "another count: repeat that count's prefix or index, filter and partition",
  },
}
const CHECKSUM_BYTES = 4
/** A longer position is shortened for the cursor, which should fit a URL. */
const CURSOR_POSITION_BYTES = 2 * ROW_FIELD_BYTES
const RESTART = 'start again without a cursor'

/** What a cursor is valid for. */
export interface CursorScope {
  readonly kind: keyof typeof KINDS
  readonly clusterId: string
  /** Undefined = a cursor of any keyspace is decoded. */
  readonly keyspace: KeyspaceId | undefined
  readonly reverse: boolean
  /** A scan's prefix, start, end and partition, or a query's index, filter and partition. */
  readonly bounds: readonly string[]
}

export interface KeyCursor {
  /** The last key that earlier pages cover, or for a query the last position. */
  readonly key: Key
  /** The next page of a scan reads at this timestamp, and that of a query not below it. */
  readonly at: Timestamp
}

type Origin = Pick<CursorScope, 'clusterId' | 'keyspace' | 'reverse'>

/**
 * @param bounds the prefix, start and end
 * @param partitionOf as in the request; empty = none
 */
export function scanScope(origin: Origin, bounds: readonly Key[], partitionOf: Key): CursorScope {
  return { kind: 'scan', ...origin, bounds: [...bounds, partitionOf] }
}

/** Names the partition of a collection that has only one. A query of it is a query of all. */
export function impliedPartitionKey(prefix: Key): Key {
  return `${prefix}\0` as Key
}

export function queryScope(origin: Origin, query: IndexQuery, partitionOf: Key): CursorScope {
  const isOfAll = partitionOf === '' || partitionOf === impliedPartitionKey(query.prefix)
  const partition = isOfAll ? [] : ['', partitionOf]
  return { kind: 'query', ...origin, bounds: [...partition, ...identityOf(query)] }
}

/** What a cursor must agree on. No value is empty, so different queries have different lists. */
function identityOf({
  prefix,
  fields,
  types,
  equals,
  lower,
  upper,
  startsWith,
}: IndexQuery): string[] {
  const bounds = [lower, upper].map((bound) => (bound ? `${+bound.inclusive}${bound.value}` : ''))
  const typed = fields.map((field, at) => keyOfText((types?.[at] ?? '') + field))
  return [prefix, ...typed, '', ...equals, ...bounds, startsWith ?? '']
}

export function isLong(query: IndexQuery, position = ''): boolean {
  if (position.length <= CURSOR_POSITION_BYTES) return false
  return new IndexLayout(query).truncatedPartOf(position) !== undefined
}

/** A start of `position` that `next` does not have. A query resumes beyond all that start so. */
export function shortened(position: Key, next: Key): Key {
  let shared = 0
  while (shared < position.length && position[shared] === next[shared]) shared++
  return position.slice(0, Math.max(shared + 1, CURSOR_POSITION_BYTES)) as Key
}

export function encodeKeyCursor(scope: CursorScope, { key, at }: KeyCursor): Buffer {
  const writer = new ByteWriter(64).u8(KINDS[scope.kind].version)
  writer.u32be(hashOf([keyOfText(scope.clusterId)])).varint(scope.keyspace!)
  writer.bool(scope.reverse).u32be(hashOf(scope.bounds)).varint(at).rawLatin1(key)
  return writer.u32be(checksumOfBytes(writer.view())).finish()
}

/** @throws RingKvError INVALID_ARGUMENT, KEYSPACE_UNKNOWN */
export function decodeKeyCursor(scope: CursorScope, bytes: Uint8Array): KeyCursor {
  try {
    const body = bytes.subarray(0, Math.max(bytes.length - CHECKSUM_BYTES, 0))
    const isIntact = new ByteReader(bytes, body.length).u32be() === checksumOfBytes(body)
    const reader = new ByteReader(body)
    const version = reader.u8()
    if (!isIntact || version !== KINDS[scope.kind].version) throw new MalformedBytes('checksum')
    checkScope(scope, reader)
    const at = timestamp(reader.varint())
    const key = reader.rawLatin1(reader.remaining) as Key
    if (at === 0 || key === '') throw new MalformedBytes('no position')
    return { key, at }
  } catch (error) {
    if (!(error instanceof MalformedBytes)) throw error
    throw invalid(
      `the cursor is damaged, or was not issued by ${KINDS[scope.kind].issuer}: pass it unchanged, or ${RESTART}`,
    )
  }
}

function checkScope(scope: CursorScope, reader: ByteReader): void {
  if (reader.u32be() !== hashOf([keyOfText(scope.clusterId)]))
    throw invalid(`the cursor was issued by another cluster: ${RESTART}`)
  const keyspace = reader.varint()
  if (keyspace !== (scope.keyspace ?? keyspace)) {
    throw new RingKvError(
      'KEYSPACE_UNKNOWN',
      `the cursor belongs to another keyspace, or to one that has been replaced since: ${RESTART}`,
    )
  }
  if (reader.bool() !== scope.reverse)
    throw invalid(`the cursor was issued by a ${scope.kind} in the opposite direction: ${RESTART}`)
  if (reader.u32be() !== hashOf(scope.bounds)) {
    throw invalid(`the cursor was issued by ${KINDS[scope.kind].other}, or ${RESTART}`)
  }
}

function hashOf(parts: readonly string[]): number {
  const add = (sum: number, part: string): number => sumLatin1(sumU32(sum, part.length), part)
  return checksumOf(parts.reduce(add, CHECKSUM_START))
}

function checksumOfBytes(bytes: Uint8Array): number {
  return checksumOf(sumBytes(CHECKSUM_START, bytes, bytes.length))
}
