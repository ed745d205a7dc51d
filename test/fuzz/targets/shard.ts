/** Fuzz targets for a shard's formats: commands, replies, engine rows and snapshot chunks. */
import { crc32 } from '@node-rs/crc32'
import * as fc from 'fast-check'
import { keyOfText, segment } from '../../../src/base/ids.ts'
import { decodeConfChange, encodeConfChange } from '../../../src/raft/conf-change.ts'
import type { ConfChange } from '../../../src/raft/conf-change.ts'
import { replicaId } from '../../../src/base/ids.ts'
import {
  decodeBatch,
  decodeCommand,
  encodeBatch,
  encodeCommand,
} from '../../../src/shard/entries/command-codec.ts'
import {
  decodeCommandReply,
  decodeReadReply,
  encodeCommandReply,
  encodeReadReply,
} from '../../../src/shard/messages/reply-codec.ts'
import { decodeRead, encodeRead } from '../../../src/shard/messages/request-codec.ts'
import { decodeConflict } from '../../../src/shard/rows/conflict-codec.ts'
import { decodeDelta, isDelta, Rebuild } from '../../../src/shard/rows/delta-rows.ts'
import { decodeHistoryRow } from '../../../src/shard/rows/history-rows.ts'
import {
  decodeConflictKey,
  decodeGarbageKey,
  decodeHeadKey,
  decodeHistoryKey,
  decodeMarkKey,
  decodeOutcomeKey,
  TABLE,
  tableBounds,
} from '../../../src/shard/rows/keys.ts'
import { ByteWriter } from '../../../src/base/bytes.ts'
import { decodeStoredHeads } from '../../../src/shard/entries/stored-heads.ts'
import { targetOf } from '../../../src/shard/rows/large-rows.ts'
import { decodeHead, decodePrepareRecord } from '../../../src/shard/rows/rows.ts'
import { decodeChunk, encodeChunk } from '../../../src/shard/snapshot.ts'
import { decodeGarbageList } from '../../../src/shard/state/garbage-lists.ts'
import { decodeMeta } from '../../../src/shard/state/meta-row.ts'
import { decodeMark, decodeOutcomes } from '../../../src/shard/state/outcome-rows.ts'
import { decodeContext, peekContext } from '../../../src/versions/context.ts'
import type { Row } from '../../../src/storage/engine.ts'
import { aBatch, aCommand, aRead, aReadReply, aReply } from '../../shard/arbitraries.ts'
import { KEYSPACE } from '../../shard/replica.ts'
import { oneOf, samplesOf, type Decoder, type Target } from '../target.ts'
import { sampleContexts, sampleRows } from './shard-rows.ts'
import {
  decodeHeadOrOutline,
  decodeOutline,
  decodeValueRow,
  encodeOutlineRow,
  packHead,
  valueBytesIn,
} from '../../../src/shard/rows/outlines.ts'

const aConfChange: fc.Arbitrary<ConfChange> = fc.record({
  transition: fc.constantFrom('auto', 'implicit', 'explicit'),
  changes: fc.array(
    fc.record({
      kind: fc.constantFrom('add-voter', 'remove', 'update', 'add-learner'),
      id: fc.nat(9).map(replicaId),
    }),
    { maxLength: 3 },
  ),
  context: fc.uint8Array({ maxLength: 9 }),
})

function headsWithValues() {
  return sampleRows(tableBounds('heads'))
    .filter(({ key, value }) => !targetOf(key, value) && valueBytesIn(value) > 0)
    .map(({ value }) => value)
}

function coded<T>(
  arbitrary: fc.Arbitrary<T>,
  encode: (value: T) => Uint8Array,
  decode: (bytes: Buffer) => unknown,
): Target {
  const sample = samplesOf(arbitrary, encode)
  return { name: decode.name, covers: [decode], form: 'bytes', sample, decode }
}

/** Keys or values of one table, as a shard has written them. */
function rows(
  table: keyof typeof TABLE,
  part: keyof Row,
  decoder: Decoder,
  decode: (bytes: Buffer) => unknown,
): Target {
  let samples: readonly Buffer[] | undefined
  return {
    name: `${table}: ${decoder.name}`,
    covers: [decoder],
    form: 'bytes',
    sample: (random) => {
      samples ??= sampleRows(tableBounds(table)).map((row) => row[part])
      return oneOf(random, samples)
    },
    decode,
  }
}

const INCARNATION = 'first'
const NO_KEY = keyOfText('a')

export const SHARD_TARGETS: readonly Target[] = [
  coded(aCommand, encodeCommand, decodeCommand),
  coded(
    aBatch,
    ({ commands, ...header }) => encodeBatch(header, commands.map(encodeCommand)),
    decodeBatch,
  ),
  coded(aRead, encodeRead, decodeRead),
  coded(aReply, encodeCommandReply, decodeCommandReply),
  coded(aReadReply, encodeReadReply, decodeReadReply),
  coded(aConfChange, encodeConfChange, decodeConfChange),
  rows('heads', 'key', decodeHeadKey, decodeHeadKey),
  rows('history', 'key', decodeHistoryKey, decodeHistoryKey),
  rows('outcomes', 'key', decodeOutcomeKey, decodeOutcomeKey),
  rows('marks', 'key', decodeMarkKey, decodeMarkKey),
  rows('conflicts', 'key', decodeConflictKey, decodeConflictKey),
  rows('garbage', 'key', decodeGarbageKey, decodeGarbageKey),
  rows('meta', 'value', decodeMeta, decodeMeta),
  rows('heads', 'value', decodeHead, (bytes) => decodeHead(bytes, INCARNATION)),
  rows('heads', 'value', packHead, (bytes) => packHead(bytes, INCARNATION, true)),
  rows('heads', 'value', decodeOutline, (bytes) =>
    valueBytesIn(bytes) > 0 ? decodeOutline(bytes, INCARNATION).timestamp : undefined,
  ),
  {
    name: 'a head row with an outline',
    covers: [decodeHeadOrOutline],
    form: 'bytes',
    sample: (random) => {
      const row = oneOf(random, headsWithValues())
      return encodeOutlineRow(decodeHead(row, INCARNATION), valueBytesIn(row), INCARNATION)
    },
    decode: (bytes) => decodeHeadOrOutline(bytes, INCARNATION),
  },
  {
    name: 'the row with the value of an outline',
    covers: [decodeValueRow],
    form: 'bytes',
    sample: () => headsWithValues()[0],
    decode: (bytes) => {
      const at = decodeHead(headsWithValues()[0], INCARNATION).timestamp
      return decodeValueRow(bytes, at, INCARNATION)
    },
  },
  {
    name: 'stored heads',
    covers: [decodeStoredHeads],
    form: 'bytes',
    sample: (random) => {
      const { value } = oneOf(
        random,
        sampleRows(tableBounds('heads')).filter(({ key, value }) => !targetOf(key, value)),
      )
      return new ByteWriter().varint(KEYSPACE).u32be(7).latin1('key').bytes(value).finish()
    },
    decode: (bytes) => decodeStoredHeads(bytes, INCARNATION),
  },
  rows('history', 'value', decodeHistoryRow, (bytes) =>
    decodeHistoryRow(bytes, INCARNATION, Infinity),
  ),
  {
    name: 'a list delta',
    covers: [decodeDelta],
    form: 'bytes',
    sample: () => sampleRows(tableBounds('history')).find(({ value }) => isDelta(value))!.value,
    decode: (bytes) => {
      const delta = decodeDelta(bytes)
      // The delta also serves as its own base.
      if (delta.bytes < 1 << 20)
        new Rebuild(delta).addDelta({ ...delta, pieces: [...delta.pieces, Buffer.alloc(200)] })
    },
  },
  rows('prepared', 'value', decodePrepareRecord, (bytes) =>
    decodePrepareRecord(bytes, INCARNATION),
  ),
  rows('outcomes', 'value', decodeOutcomes, decodeOutcomes),
  rows('marks', 'value', decodeMark, decodeMark),
  rows('conflicts', 'value', decodeConflict, (bytes) => {
    const [row] = sampleRows(tableBounds('conflicts'))
    return decodeConflict(row!.key, bytes)
  }),
  rows('garbage', 'value', decodeGarbageList, decodeGarbageList),
  {
    name: 'a chunk of a snapshot',
    covers: [decodeChunk],
    form: 'bytes',
    sample: (random) => encodeChunk(sampleRows(tableBounds('heads')).slice(random.integer(0, 9))),
    fixChecksum: (bytes) => {
      const end = bytes.length - 4
      if (end >= 0) bytes.writeUInt32BE(crc32(bytes.subarray(0, end)), end)
    },
    decode: (bytes) => decodeChunk(bytes, segment(5)),
  },
  {
    name: 'a causal context',
    covers: [decodeContext],
    form: 'bytes',
    sample: (random) => oneOf(random, sampleContexts()),
    decode: (bytes) => [decodeContext(KEYSPACE, NO_KEY, bytes), peekContext(bytes)],
  },
]
