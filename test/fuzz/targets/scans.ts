/** Rows of indexes, and cursors of scans in key order. */
import { keyOfText, keyspaceId, segment, timestamp } from '../../../src/base/ids.ts'
import { KV_SERVICE } from '../../../src/net/grpc/services.ts'
import { UndecodableRequest } from '../../../src/net/wire/request-check.ts'
import { decodeSyncToken, encodeSyncToken } from '../../../src/net/wire/sync-token.ts'
import { decodeKeyCursor, encodeKeyCursor } from '../../../src/net/wire/key-cursor.ts'
import {
  blockRowOf,
  decodeBlock,
  encodeBlock,
} from '../../../src/server/store/scan-cache/block-rows.ts'
import { decodeCount, decodeQuery } from '../../../src/server/gateway/codec/query-codec.ts'
import { decodeIndexRow, IndexTable } from '../../../src/shard/rows/index-rows.ts'
import { CHECKSUM_START, checksumOf, sumBytes, sumU32 } from '../../../src/versions/checksum.ts'
import { TEST_CONTEXT } from '../../net/support.ts'
import { oneOf, type Target } from '../target.ts'

const KEYS = ['a', 'user:17', '\0', 'é\0\0z'].map(keyOfText)
const keyspace = keyspaceId(1)
const SCOPE = { kind: 'scan', clusterId: 'fuzz', keyspace, reverse: false, bounds: KEYS } as const
const SYNC_SCOPE = { clusterId: 'fuzz', selection: [Buffer.from('a')] }
const WORD = 4
/** A token and the length of the fields. */
const VALUE_BYTES = WORD + 1

const INDEX = { id: 1, name: 'mine', fields: ['/labels/*', '/owner', '/rank'] }
const ISSUES = { name: 'issues', prefix: keyOfText('issue:'), merge: [], indexes: [INDEX] }
const WITH_COLLECTION = {
  ...TEST_CONTEXT,
  keyspace: () => ({ ...TEST_CONTEXT.keyspace('default')!, collections: [ISSUES] }),
}
const VALUES = ['null', '-1.5e3', '"é\\u0000"', '[1,{"a":9007199254740993}]']

/** Random names would never get as far as the filter, so the samples fit the collection. */
function selection(method: 'Query' | 'Count'): Target {
  const decoder = method === 'Query' ? decodeQuery : decodeCount
  const { requestSerialize, requestDeserialize } = KV_SERVICE[method]
  return {
    name: decoder.name,
    covers: [decoder],
    form: 'bytes',
    sample: (random) => {
      const bound = oneOf(random, ['gt', 'gte', 'lt', 'lte'])
      const filter = { equals: [oneOf(random, VALUES)], [bound]: oneOf(random, VALUES) }
      const request = { collection: ISSUES.name, index: INDEX.name, filter, limit: 5 }
      return requestSerialize(request as never)
    },
    decode: (bytes) => {
      const request = requestDeserialize(bytes)
      if (request instanceof UndecodableRequest) throw request.error
      return method === 'Query'
        ? decodeQuery(WITH_COLLECTION, request, 'fuzz')
        : decodeCount(WITH_COLLECTION, request, '')
    },
  }
}

export const SCAN_TARGETS: readonly Target[] = [
  selection('Query'),
  selection('Count'),
  {
    name: 'an index row: its value, then its key',
    covers: [decodeIndexRow],
    form: 'bytes',
    sample: (random) => {
      const table = new IndexTable(oneOf(random, [undefined, 7]))
      const fields = table.bounds.gte.length > 1 ? '\x01\x03' : ''
      const entry = { keyspace, key: oneOf(random, KEYS), fields }
      const value = Buffer.alloc(VALUE_BYTES, random.integer(0, 255)).fill(fields.length, WORD)
      return Buffer.concat([value, table.keyOf(segment(random.integer(1, 99)), entry)])
    },
    decode: (bytes) =>
      decodeIndexRow({ value: bytes.subarray(0, VALUE_BYTES), key: bytes.subarray(VALUE_BYTES) }),
  },
  {
    name: decodeBlock.name,
    covers: [decodeBlock],
    form: 'bytes',
    sample: (random) => {
      const rows = KEYS.map((key) => {
        const stored = new IndexTable().keyOf(segment(1), { keyspace, key })
        return { ...blockRowOf({ key: stored, value: Buffer.alloc(WORD) }), head: key }
      })
      return encodeBlock(rows, random.integer(0, rows.length), { rows: 64, bytes: 1000 }).bytes
    },
    decode: (bytes) => decodeBlock(bytes, keyspace, () => true),
  },
  {
    name: decodeKeyCursor.name,
    covers: [decodeKeyCursor],
    form: 'bytes',
    sample: (random) => {
      const at = timestamp(random.integer(1, 2 ** 30) * 2 ** 20)
      return encodeKeyCursor(SCOPE, { key: oneOf(random, KEYS), at })
    },
    fixChecksum: (bytes) => {
      const end = bytes.length - WORD
      if (end > 0) bytes.writeUInt32BE(checksumOf(sumBytes(CHECKSUM_START, bytes, end)), end)
    },
    decode: (bytes) => decodeKeyCursor(SCOPE, bytes),
  },
  {
    name: decodeSyncToken.name,
    covers: [decodeSyncToken],
    form: 'bytes',
    sample: (random) => {
      const at = random.integer(1, 2 ** 30) * 2 ** 20
      const key = (): Buffer => Buffer.from(oneOf(random, KEYS), 'latin1')
      const token = encodeSyncToken(SYNC_SCOPE, {
        keyspaceId: 1,
        retentionMs: 3_600_000,
        at,
        after: key(),
        earlierUpTo: key(),
        nextAt: oneOf(random, [0, at]),
        hasAllRows: oneOf(random, [false, true]),
        changes: key(),
        resolved: at,
      })
      return Buffer.from(token)
    },
    fixChecksum: (bytes) => {
      const end = bytes.length - WORD
      if (end <= 0) return
      bytes.writeUInt32BE(checksumOf(sumBytes(sumU32(CHECKSUM_START, end), bytes, end)), end)
    },
    decode: (bytes) => decodeSyncToken(SYNC_SCOPE, bytes),
  },
]
