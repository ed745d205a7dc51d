/**
 * Decodes reads and encodes rows and scan cursors. Scans are paged and stateless on the server: the
 * cursor that the client sends back contains the position and the snapshot timestamp, so all pages
 * read one snapshot.
 */
import { ByteReader, ByteWriter, MalformedBytes } from '../../../base/bytes.ts'
import { hasFeature } from '../../../base/features.ts'
import {
  keyBytes,
  timestamp,
  type Key,
  type KeyspaceId,
  type Timestamp,
  type Token,
} from '../../../base/ids.ts'
import {
  determinesPartition,
  partitionOf,
  tokenOf,
  type PartitionRule,
} from '../../../model/token.ts'
import { invalid, RingKvError } from '../../../base/errors.ts'
import type { Read, ReadRow } from '../../../shard/messages/request.ts'
import type { IndexQuery } from '../../../versions/indexes/types.ts'
import {
  decodeKeyCursor,
  KEY_CURSOR_VERSION,
  scanScope,
  type CursorScope,
} from '../../../net/wire/key-cursor.ts'
import type { wire } from '../../../net/wire/protobuf.ts'
import { BATCH_MAX } from '../../../net/wire/request-bounds.ts'
import {
  boundOf,
  bytesOf,
  keyOf,
  keyspaceOf,
  optionalKeyOf,
  type RequestContext,
} from '../../../net/wire/request-context.ts'
import { rangeAfterKey, scanBounds } from '../access/scan-bounds.ts'
import { encodeValue } from '../../../net/wire/value-codec.ts'

export type PointRead = Extract<Read, { readonly kind: 'get' }>

/** One page of a scan or query as the gateway runs it, over one or more shards. */
export interface ScanPage {
  readonly keyspace: KeyspaceId
  /** The keyspace's partition rule. */
  readonly rule: PartitionRule
  /** Only this partition's token; undefined = the whole ring. */
  readonly token: Token | undefined
  /** Whether a key belongs to that partition; another partition may have the same token. */
  readonly isOfPartition: (key: Key) => boolean
  readonly start: Key
  /** Exclusive; empty = unbounded. */
  readonly end: Key
  /** Set if key order was requested. Its cursors narrow `start` and `end`. */
  readonly cursorScope?: CursorScope | undefined
  /** Whether the request has a cursor. */
  readonly isResumed: boolean
  /** In ring order: continue after this position; undefined = from the start. */
  readonly after: ScanPosition | undefined
  /**
   * End of the part of the ring that is read, exclusive; undefined = the scan is not divided into
   * parts.
   */
  readonly until: number | undefined
  /** Snapshot timestamp; 0 = the first shard that is read chooses it. */
  readonly at: Timestamp
  /** Maximum rows of this page. */
  readonly limit: number
  readonly keysOnly: boolean
  /** Descending key order. */
  readonly reverse: boolean
  /** True if followers may serve the page. */
  readonly anyReplica: boolean
  /** Set if the page is in the order of an index. Its cursors set `query.after`. */
  readonly query?: IndexQuery | undefined
  /** Names that index in errors. */
  readonly indexTitle?: string
  /** For a query of one partition or at a given timestamp; see `OrderedRead`. */
  readonly mayWalk?: boolean
  /** The least timestamp that the first shard may choose. */
  readonly floor?: Timestamp
}

export interface ScanPosition {
  readonly token: number
  readonly key: Key
}

type RingCursor = Pick<ScanPage, 'at' | 'until'> & { readonly position: ScanPosition }

/** The default and maximum number of rows per page. */
export const SCAN_ROWS_DEFAULT = 1000
export const SCAN_ROWS_MAX = 10_000

/** The first version did not name the keyspace. */
const CURSOR_VERSION_BARE = 1
const CURSOR_VERSION = 2
/** The cursor of a scan part also contains the part's end. */
const CURSOR_VERSION_PART = 3
/** The cursor of a reverse scan has the fields of version 2. */
const CURSOR_VERSION_REVERSE = 4

/** @throws RingKvError KEYSPACE_UNKNOWN, KEY_INVALID */
export function decodeGet(
  context: RequestContext,
  request: wire.GetRequest.$Properties,
): PointRead {
  const keyspace = keyspaceOf(context, request.keyspace).id
  const keys = [keyOf(context, request.key)]
  return { kind: 'get', keyspace, keys, at: timestamp(request.at ?? 0), anyReplica: false }
}

/** @throws RingKvError KEYSPACE_UNKNOWN, KEY_INVALID, INVALID_ARGUMENT */
export function decodeBatchGet(
  context: RequestContext,
  request: wire.BatchGetRequest.$Properties,
): PointRead {
  const wanted = request.keys ?? []
  if (wanted.length > BATCH_MAX) {
    throw invalid(`${wanted.length} keys in one request, more than the limit of ${BATCH_MAX}`)
  }
  const keyspace = keyspaceOf(context, request.keyspace).id
  const keys = wanted.map((key) => keyOf(context, key))
  const at = timestamp(request.at ?? 0)
  const read = { kind: 'get', keyspace, keys, at, anyReplica: false } as const
  const isAsked = request.withCreation === true && request.inTransaction !== true
  return isAsked && hasFeature(context.view, 'creationTimes')
    ? { ...read, withCreation: true }
    : read
}

/** @throws RingKvError KEYSPACE_UNKNOWN, KEY_INVALID, INVALID_ARGUMENT */
export function decodeScan(
  context: RequestContext,
  request: wire.ScanRequest.$Properties,
  clusterId = '',
): ScanPage {
  const { id: keyspace, partition: rule } = keyspaceOf(context, request.keyspace)
  const bounds = [request.prefix, request.start, request.end].map((each) => boundOf(context, each))
  const named = optionalKeyOf(context, request.partitionOf)
  const reverse = request.reverse ?? false
  const hasAfter = optionalKeyOf(context, request.after) !== ''
  const isKeyOrder = request.keyOrder === true || hasAfter || (reverse && named === '')
  if (isKeyOrder && request.ringOrder === true)
    throw invalid('ring_order excludes key_order, after, and reverse across partitions')
  const cursorScope = scanScope({ clusterId, keyspace, reverse }, bounds, named)
  const cursor = bytesOf(request.cursor)
  const keyCursor =
    isKeyOrder && cursor.length > 0 ? decodeKeyCursor(cursorScope, cursor) : undefined
  const ringCursor = isKeyOrder ? undefined : decodeCursor(cursor, keyspace, reverse)
  const at = timestamp(request.at ?? 0)
  if (keyCursor !== undefined && at !== 0 && at !== keyCursor.at) {
    throw invalid(`the cursor continues the snapshot at ${keyCursor.at}: omit the read timestamp`)
  }
  const partition = named === '' ? impliedPartition(bounds[0]!, keyspace, rule, ringCursor) : named
  const range = scanBounds(request)
  const wanted = request.limit ?? 0
  return {
    keyspace,
    rule,
    reverse,
    ...partitionFields(keyspace, rule, partition),
    ...(keyCursor === undefined ? range : rangeAfterKey(range, keyCursor.key, reverse)),
    cursorScope: isKeyOrder ? cursorScope : undefined,
    isResumed: cursor.length > 0,
    after: ringCursor?.position,
    until: ringCursor?.until,
    at: (keyCursor ?? ringCursor)?.at ?? at,
    limit: Math.min(wanted === 0 ? SCAN_ROWS_DEFAULT : wanted, SCAN_ROWS_MAX),
    keysOnly: request.keysOnly ?? false,
    anyReplica: false,
  }
}

/** A bound or a limit implies key order. A scan that has begun keeps the order of its cursor. */
export function withDefaultOrder(
  request: wire.ScanRequest.$Properties,
): wire.ScanRequest.$Properties {
  if (request.keyOrder === true || request.ringOrder === true) return request
  const { prefix, start, end, limit } = request
  const isBounded = Boolean(limit) || [prefix, start, end].some((bound) => bound?.length)
  const [version] = bytesOf(request.cursor)
  return {
    ...request,
    keyOrder: version === undefined ? isBounded : version === KEY_CURSOR_VERSION,
  }
}

/** @param member a key of the partition; undefined = all partitions */
export function partitionFields(
  keyspace: KeyspaceId,
  rule: PartitionRule,
  member: Key | undefined,
): Pick<ScanPage, 'token' | 'isOfPartition'> {
  if (member === undefined) return { token: undefined, isOfPartition: () => true }
  const partition = partitionOf(member, rule)
  return {
    token: tokenOf(keyspace, member, rule),
    isOfPartition: (key) => partitionOf(key, rule) === partition,
  }
}

/** The prefix, if all keys that start with it are in its partition. */
function impliedPartition(
  prefix: Key,
  keyspace: KeyspaceId,
  rule: PartitionRule,
  cursor: RingCursor | undefined,
): Key | undefined {
  if (!determinesPartition(prefix, rule)) return undefined
  if (cursor === undefined) return prefix
  // A scan whose cursor is elsewhere on the ring continues across partitions.
  const isThere = cursor.position.token === tokenOf(keyspace, prefix, rule)
  return isThere && cursor.until === undefined ? prefix : undefined
}

/**
 * Encodes an opaque cursor: the keyspace, the position of the next page, and the snapshot
 * timestamp.
 * @param until as in `ScanPage`
 */
export function encodeCursor(
  { keyspace, reverse }: Pick<ScanPage, 'keyspace' | 'reverse'>,
  position: ScanPosition,
  at: Timestamp,
  until?: number,
): Buffer {
  const forwardVersion = until === undefined ? CURSOR_VERSION : CURSOR_VERSION_PART
  const writer = new ByteWriter(32)
    .u8(reverse ? CURSOR_VERSION_REVERSE : forwardVersion)
    .varint(keyspace)
    .u32be(position.token)
    .varint(at)
  if (until !== undefined) writer.varint(until)
  return writer.rawLatin1(position.key).finish()
}

function decodeCursor(
  bytes: Uint8Array,
  keyspace: KeyspaceId,
  reverse: boolean,
): RingCursor | undefined {
  if (bytes.length === 0) return undefined
  if (bytes[0] === KEY_CURSOR_VERSION)
    throw invalid('the cursor was issued by a scan in key order: request that order again')
  try {
    const reader = new ByteReader(bytes)
    const version = reader.u8()
    if (version < CURSOR_VERSION_BARE || version > CURSOR_VERSION_REVERSE) {
      throw new MalformedBytes(`cursor version ${version}`)
    }
    if (reverse !== (version === CURSOR_VERSION_REVERSE)) {
      throw invalid('the cursor was issued by a scan in the opposite direction')
    }
    if (version !== CURSOR_VERSION_BARE && reader.varint() !== keyspace) {
      throw new RingKvError(
        'KEYSPACE_UNKNOWN',
        'the keyspace was dropped and recreated during the scan: restart the scan',
      )
    }
    const token = reader.u32be()
    const at = timestamp(reader.varint())
    const until = version === CURSOR_VERSION_PART ? reader.varint() : undefined
    const key = reader.rawLatin1(reader.remaining) as Key
    return { position: { token, key }, at, until }
  } catch (error) {
    if (!(error instanceof MalformedBytes)) throw error
    throw invalid('the cursor was not issued by a scan')
  }
}

export function encodeRow(row: ReadRow): wire.Row.$Properties {
  return {
    key: keyBytes(row.key),
    timestamp: row.timestamp,
    value: row.value === undefined ? null : encodeValue(row.value),
    expiry: row.expiry,
    author: row.author,
    context: row.context,
    editedSince: row.editedSince ?? null,
    prunedDot: row.prunedDot ?? null,
    createdAt: row.createdAt ?? null,
  }
}
