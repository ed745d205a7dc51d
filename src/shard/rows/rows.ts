/**
 * The encoding of the values of head rows and prepare records; keys.ts defines their keys. A row
 * that does not decode means that the engine is corrupt: the decoders throw `MalformedBytes`, and
 * the server treats that as fatal.
 */
import { ByteReader, ByteWriter, MalformedBytes } from '../../base/bytes.ts'
import type { GatherList } from '../../base/gather-list.ts'
import { token, type Timestamp } from '../../base/ids.ts'
import type { Intent, PrepareRecord, WriteResult } from '../../txn/types.ts'
import { writePacked, type PackedVersion } from '../../versions/packed-version.ts'
import { valueBytes } from '../../versions/value-codec.ts'
import { readVersion, writeVersion } from '../../versions/version-codec.ts'
import type { Version } from '../../versions/version.ts'
import {
  readResultHead,
  writeResultHead,
  readBranch,
  readCoordinator,
  readKey,
  readKeyspace,
  readList,
  readOperationId,
  readOptionalValue,
  readRangeCheck,
  readReadCheck,
  readTimestamp,
  writeBranch,
  writeCoordinator,
  writeList,
  writeOperationId,
  writeOptionalValue,
  writeParticipant,
  writeRangeCheck,
  writeReadCheck,
} from './field-codecs.ts'
import { readParticipants } from './participant-lists.ts'
import { readDetectedConflict, writeDetectedConflict } from './conflict-codec.ts'

const rowWriter = new ByteWriter(4096)

/** Precedes a head's `chainBytes`. No encoded version starts with this byte. */
const CHAIN_MARK = 0x12

export function encodeHead(version: PackedVersion, incarnation: string): Buffer {
  return writeHeadRow(version, incarnation).finish()
}

/** Like `encodeHead`, but the result refers to a large value. */
export function encodeHeadInParts(
  version: PackedVersion,
  incarnation: string,
): Buffer | GatherList {
  return writeHeadRow(version, incarnation).finishInParts()
}

function writeHeadRow(version: PackedVersion, incarnation: string): ByteWriter {
  const writer = rowWriter.reset()
  if (typeof version !== 'string' && version.chainBytes !== undefined) {
    writer.u8(CHAIN_MARK).varint(version.chainBytes)
  }
  writePacked(writer, version, incarnation)
  return writer
}

export function decodeHead(bytes: Buffer, incarnation: string): Version {
  const reader = new ByteReader(bytes)
  const chainBytes = bytes[0] === CHAIN_MARK ? readChainBytes(reader) : undefined
  const version = readVersion(reader, incarnation)
  reader.expectEnd()
  return chainBytes === undefined ? version : { ...version, chainBytes }
}

/** The encoded version in a head row or large row. */
export function versionOfHead(bytes: Buffer): Buffer {
  if (bytes[0] !== CHAIN_MARK) return bytes
  const reader = new ByteReader(bytes)
  readChainBytes(reader)
  return bytes.subarray(reader.offset)
}

function readChainBytes(reader: ByteReader): number {
  reader.skip(1)
  return reader.varint()
}

/** A value that is stored apart from its prepare record (state/prepared-rows.ts). */
export interface RecordPart {
  readonly bytes: number
  readonly encode: () => Buffer
}

/** Smaller values stay in the record's row, in bytes. */
const PART_BYTES_MIN = 1024
/** No record starts with this byte, because no client id is empty. */
const PART_MARK = 0

export function isRecordPart(row: Buffer): boolean {
  return row[0] === PART_MARK
}

/** @param parts receives the large values, in order; by default the row has all */
export function encodePrepareRecord(
  record: PrepareRecord,
  incarnation: string,
  parts?: RecordPart[],
): Buffer {
  const writer = rowWriter.reset()
  writeOperationId(writer, record.id)
  writer.varint(record.age).varint(record.prepareTimestamp).varint(record.leastExpiry)
  writeCoordinator(writer, record.coordinator)
  writeBranch(writer, record)
  writeList(writer, record.participants, writeParticipant)
  writeList(writer, record.reads, writeReadCheck)
  writeList(writer, record.ranges, writeRangeCheck)
  writeList(writer, record.intents, (to, intent) => writeIntent(to, intent, incarnation, parts))
  writeList(writer, record.results, (to, result) =>
    writePreparedResult(to, result, record.intents, parts),
  )
  writeList(writer, record.conflicts, writeDetectedConflict)
  return writer.finish()
}

/** @param nextPart returns the row of the record's next part, given its prepare timestamp */
export function decodePrepareRecord(
  bytes: Buffer,
  incarnation: string,
  nextPart: (preparedAt: Timestamp) => Buffer = noPart,
): PrepareRecord {
  const reader = new ByteReader(bytes)
  const id = readOperationId(reader)
  const age = readTimestamp(reader)
  const prepareTimestamp = readTimestamp(reader)
  const leastExpiry = readTimestamp(reader)
  const coordinator = readCoordinator(reader)
  const branch = readBranch(reader)
  const participants = readParticipants(reader)
  const reads = readList(reader, readReadCheck)
  const ranges = readList(reader, readRangeCheck)
  const readPart: PartReader = (read) => {
    const part = new ByteReader(nextPart(prepareTimestamp), 1)
    const content = read(part)
    part.expectEnd()
    return content
  }
  const intents = readList(reader, (from) => readIntent(from, incarnation, readPart))
  const results = readList(reader, (from) => readPreparedResult(from, intents, readPart))
  const conflicts = readList(reader, readDetectedConflict)
  reader.expectEnd()
  return {
    id,
    age,
    ...(coordinator && { coordinator }),
    participants,
    ...branch,
    prepareTimestamp,
    leastExpiry,
    reads,
    ranges,
    intents,
    results,
    conflicts,
  }
}

type PartReader = <Content>(read: (part: ByteReader) => Content) => Content

function noPart(): never {
  throw new MalformedBytes('a prepare record has parts')
}

/** Adds a part for the value if it should have one, and returns whether it did. */
function addPart(
  parts: RecordPart[] | undefined,
  value: Version['value'],
  write: (part: ByteWriter) => void,
): boolean {
  if (parts === undefined || value === undefined) return false
  const bytes = valueBytes(value)
  if (bytes < PART_BYTES_MIN) return false
  const encode = (): Buffer => {
    write(rowWriter.reset().u8(PART_MARK))
    return rowWriter.finish()
  }
  parts.push({ bytes, encode })
  return true
}

/** Flags of an intent. */
const STORE_DOT = 1
const RELATIVE_EXPIRY = 2
const IN_PART = 4

function writeIntent(
  writer: ByteWriter,
  intent: Intent,
  incarnation: string,
  parts: RecordPart[] | undefined,
): void {
  const write = (to: ByteWriter): void => writeVersion(to, intent.version, incarnation)
  const isInPart = addPart(parts, intent.version.value, write)
  writer.varint(intent.keyspace).latin1(intent.key).u32be(intent.token)
  writer.u8(
    (intent.storeDot ? STORE_DOT : 0) |
      (intent.relativeExpiry ? RELATIVE_EXPIRY : 0) |
      (isInPart ? IN_PART : 0),
  )
  if (!isInPart) write(writer)
}

function readIntent(reader: ByteReader, incarnation: string, readPart: PartReader): Intent {
  const keyspace = readKeyspace(reader)
  const key = readKey(reader)
  const keyToken = token(reader.u32be())
  const flags = reader.u8()
  if (flags > (STORE_DOT | RELATIVE_EXPIRY | IN_PART))
    throw new MalformedBytes(`invalid intent flags ${flags}`)
  const storeDot = (flags & STORE_DOT) !== 0
  const read = (from: ByteReader): Version => readVersion(from, incarnation)
  const version = (flags & IN_PART) === 0 ? read(reader) : readPart(read)
  const intent = { keyspace, key, token: keyToken, storeDot, version }
  return (flags & RELATIVE_EXPIRY) === 0 ? intent : { ...intent, relativeExpiry: true }
}

/**
 * How a result's value is stored: not at all, as a reference to an intent (whose index follows),
 * inline, or in a part.
 */
const VALUE_NONE = 0
const VALUE_OF_INTENT = 1
const VALUE_OWN = 2
const VALUE_IN_PART = 3

function writePreparedResult(
  writer: ByteWriter,
  result: WriteResult,
  intents: readonly Intent[],
  parts: RecordPart[] | undefined,
): void {
  writeResultHead(writer, result)
  if (result.value === undefined) {
    writer.u8(VALUE_NONE)
    return
  }
  const intent = intents.findIndex(({ version }) => version.value === result.value)
  if (intent >= 0) writer.u8(VALUE_OF_INTENT).varint(intent)
  else if (addPart(parts, result.value, (to) => writeOptionalValue(to, result.value)))
    writer.u8(VALUE_IN_PART)
  else writeOptionalValue(writer.u8(VALUE_OWN), result.value)
}

function readPreparedResult(
  reader: ByteReader,
  intents: readonly Intent[],
  readPart: PartReader,
): WriteResult {
  const head = readResultHead(reader)
  const where = reader.u8()
  if (where === VALUE_NONE) return { ...head, value: undefined }
  if (where === VALUE_OWN) return { ...head, value: readOptionalValue(reader) }
  if (where === VALUE_IN_PART) return { ...head, value: readPart(readOptionalValue) }
  const intent = where === VALUE_OF_INTENT ? intents[reader.varint()] : undefined
  if (intent === undefined)
    throw new MalformedBytes(`invalid value reference of kind ${where} in a prepared result`)
  return { ...head, value: intent.version.value }
}
