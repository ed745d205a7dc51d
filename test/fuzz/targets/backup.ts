/** Fuzz targets for row blocks and for the cursors of exports and imports. */
import assert from 'node:assert/strict'
import { ByteWriter } from '../../../src/base/bytes.ts'
import { timestamp, type Key } from '../../../src/base/ids.ts'
import { checkBlock } from '../../../src/server/services/backup/check-block.ts'
import {
  decodeCountCursor,
  decodeExportCursor,
  encodeCountCursor,
  encodeExportCursor,
} from '../../../src/server/services/backup/cursors.ts'
import { tableBounds } from '../../../src/shard/rows/keys.ts'
import { versionOfHead } from '../../../src/shard/rows/rows.ts'
import { KeyspaceUsage } from '../../../src/shard/state/usage.ts'
import { CHECKSUM_START, checksumOf, sumBytes } from '../../../src/versions/checksum.ts'
import { blindVersion } from '../../../src/versions/evaluate.ts'
import { outlineOf, RowCursor, RowTally, writeRow } from '../../../src/versions/row-block.ts'
import { valueBytes } from '../../../src/versions/value-codec.ts'
import { T0 } from '../../shard/replica.ts'
import { oneOf, type Target } from '../target.ts'
import { sampleRows } from './shard-rows.ts'

const AS_OF = timestamp(T0 + 7_200_000_000)
const POSITION = { token: 77, key: 'key' as Key, since: timestamp(T0) }

function sampleBlock(random: Parameters<Target['sample']>[0]): Buffer {
  const heads = sampleRows(tableBounds('heads'))
    .map(({ value }) => versionOfHead(value))
    .filter((version) => !outlineOf(version).isTombstone)
  const writer = new ByteWriter().latin1('stored').bytes(oneOf(random, heads))
  const at = timestamp(T0)
  writeRow(writer, 'edited' as Key, {
    timestamp: at,
    clock: { actors: ['@', 'ada'], counters: [at - 1, at], dropped: 3 },
    dot: { actor: 'ada', counter: at },
    author: 'ada',
    expiry: timestamp(T0 * 2),
    value: { type: 'list', value: [{ type: 'string', value: 'ü' }] },
  })
  return writer.finish()
}

/** A block that passes the check must be safe to store, read and overwrite. */
function importBlock(block: Buffer): void {
  new RowTally().addBlock(block)
  checkBlock(block, AS_OF)
  for (const row = new RowCursor(block); row.next();) {
    const version = row.version('cluster')
    assert.equal(row.valueBytes(), valueBytes(version.value!))
    const next = blindVersion(version, undefined, timestamp(0), timestamp(AS_OF + 1), 'cluster', '')
    writeRow(new ByteWriter(), row.key, next, 'cluster')
  }
}

function fixChecksum(bytes: Buffer): void {
  const end = bytes.length - 4
  if (end > 0) bytes.writeUInt32BE(checksumOf(sumBytes(CHECKSUM_START, bytes, end)), end)
}

export const BACKUP_TARGETS: readonly Target[] = [
  {
    name: 'row block',
    covers: [checkBlock],
    form: 'bytes',
    sample: sampleBlock,
    decode: importBlock,
  },
  {
    name: 'export cursor',
    covers: [decodeExportCursor],
    form: 'bytes',
    sample: () => encodeExportCursor('', POSITION),
    fixChecksum,
    decode: (bytes) => decodeExportCursor('', bytes),
  },
  {
    name: 'import count cursor',
    covers: [decodeCountCursor],
    form: 'bytes',
    sample: (random) => {
      const usage = new KeyspaceUsage()
      usage.valueWritten(10, timestamp(T0), timestamp(0))
      const tally = new RowTally().addBlock(sampleBlock(random))
      const range = { start: 5, end: 500 }
      return encodeCountCursor('', { range, closedAt: T0, tally, usage, next: POSITION })
    },
    fixChecksum,
    decode: (bytes) => decodeCountCursor('', bytes),
  },
]
