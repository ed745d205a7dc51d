/**
 * Decodes reads and encodes rows and scan cursors. Scans are paged and stateless on the server: the
 * cursor that the client sends back contains the position and the snapshot timestamp, so all pages
 * read one snapshot.
 */
import { ByteReader, ByteWriter, MalformedBytes } from '../../base/bytes.ts'
import {
  keyBytes,
  timestamp,
  type Key,
  type KeyspaceId,
  type Timestamp,
  type Token,
} from '../../base/ids.ts'
import { partitionOf, tokenOf, type PartitionRule } from '../../base/token.ts'
import { RingKvError } from '../../base/errors.ts'
import type { Read, ReadRow } from '../../shard/messages/request.ts'
import type { wire } from './protobuf.ts'
import {
  boundOf,
  invalid,
  keyOf,
  keyspaceOf,
  optionalKeyOf,
  type RequestContext,
} from './request-context.ts'
import { encodeValue } from './value-codec.ts'

export type PointRead = Extract<Read, { readonly kind: 'get' }>

/** One page of a scan as the gateway runs it, over one or more shards. */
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
  /** Continue after this position; undefined = from the start. */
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
  /** Descending key order; only with `token`. */
  readonly reverse: boolean
  /** True if followers may serve the page. */
  readonly anyReplica: boolean
}

export interface ScanPosition {
  readonly token: number
  readonly key: Key
}

/** The default and maximum number of rows per page. */
export const SCAN_ROWS_DEFAULT = 1000
const SCAN_ROWS_MAX = 10_000

/** Maximum keys per `BatchGet`. */
const BATCH_KEYS_MAX = 10_000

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
  if (wanted.length > BATCH_KEYS_MAX) {
    throw invalid(`${wanted.length} keys in one request, more than the limit of ${BATCH_KEYS_MAX}`)
  }
  const keyspace = keyspaceOf(context, request.keyspace).id
  const keys = wanted.map((key) => keyOf(context, key))
  return { kind: 'get', keyspace, keys, at: timestamp(request.at ?? 0), anyReplica: false }
}

/** @throws RingKvError KEYSPACE_UNKNOWN, KEY_INVALID, INVALID_ARGUMENT */
export function decodeScan(
  context: RequestContext,
  request: wire.ScanRequest.$Properties,
): ScanPage {
  const keyspace = keyspaceOf(context, request.keyspace)
  const prefix = boundOf(context, request.prefix)
  const start = boundOf(context, request.start)
  const end = boundOf(context, request.end)
  if (prefix !== '' && (start !== '' || end !== '')) {
    throw invalid('a scan takes a prefix, or start and end, not both')
  }
  const partition = optionalKeyOf(context, request.partitionOf)
  const reverse = request.reverse ?? false
  if (reverse && partition === '') {
    throw invalid('a reverse scan needs partition_of: keys are ordered only within a partition')
  }
  const cursor = decodeCursor(request.cursor, keyspace.id, reverse)
  const wanted = request.limit ?? 0
  const { partition: rule } = keyspace
  const partitionText = partition === '' ? undefined : partitionOf(partition, rule)
  return {
    keyspace: keyspace.id,
    rule,
    token: partition === '' ? undefined : tokenOf(keyspace.id, partition, rule),
    isOfPartition: (key) => partitionText === undefined || partitionOf(key, rule) === partitionText,
    start: prefix === '' ? start : prefix,
    end: prefix === '' ? end : endOfPrefix(prefix),
    after: cursor?.position,
    until: cursor?.until,
    at: cursor?.at ?? timestamp(request.at ?? 0),
    limit: Math.min(wanted === 0 ? SCAN_ROWS_DEFAULT : wanted, SCAN_ROWS_MAX),
    keysOnly: request.keysOnly ?? false,
    reverse,
    anyReplica: false,
  }
}

/** The least key above every key that starts with `prefix`; empty if there is none. */
export function endOfPrefix(prefix: Key): Key {
  let last = prefix.length - 1
  while (last >= 0 && prefix.charCodeAt(last) === 0xff) last--
  if (last < 0) return '' as Key
  return (prefix.slice(0, last) + String.fromCharCode(prefix.charCodeAt(last) + 1)) as Key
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
  bytes: Uint8Array | null | undefined,
  keyspace: KeyspaceId,
  reverse: boolean,
): (Pick<ScanPage, 'at' | 'until'> & { readonly position: ScanPosition }) | undefined {
  if (bytes === null || bytes === undefined || bytes.length === 0) return undefined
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
  }
}
