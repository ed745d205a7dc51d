/**
 * The binary encoding of a version, used in head and history rows and in the intents of prepare
 * records:
 *
 * | part | when | form |
 * | --- | --- | --- |
 * | flags | always | 1 byte: 1 tombstone, 2 expiry, 4 author, 8 plain, and those below |
 * | timestamp | always | 8 bytes, big-endian |
 * | expiry | flag 2 | varint |
 * | author | flag 4 | varint length, UTF-8 |
 * | edited since | flag 32 | varint |
 * | created at | flag 64 | varint |
 * | pruned entries | flag 128 | see `writePruned` |
 * | clock | not flag 8 | see below |
 * | dot | not flag 8 | varint index in the clock + 1, or 0 and the actor; varint counter |
 * | value | not flag 1 | value-codec.ts |
 *
 * A clock is a varint count, then for each entry the actor (varint length, UTF-8; empty = the
 * store) and a varint counter, then `dropped` as a varint. *Plain* is the common case of a key that
 * has never had an offline edit: the clock has only the store's entry, which equals the timestamp,
 * so the clock and the dot take no bytes.
 *
 * Rows do not contain the name of the store's actor; the reader passes the shard's current
 * incarnation. After a restore or a quorum recovery, events of the earlier history therefore count
 * as events of the new one. A context from the earlier history is recognized by the incarnation
 * that it contains (context.ts).
 */
import { ByteReader, MalformedBytes, type ByteWriter } from '../base/bytes.ts'
import { NEVER, timestamp, type Timestamp } from '../base/ids.ts'
import { storeActor } from './actor.ts'
import { StoreEvent } from './store-event.ts'
import { readValue, writeValue } from './value-codec.ts'
import { clockProblem } from './vector-clock.ts'
import type { Dot, VectorClock, Version } from './version.ts'

export const FLAG_TOMBSTONE = 1
export const FLAG_EXPIRY = 2
export const FLAG_AUTHOR = 4
const FLAG_PLAIN = 8
/** 16 is not a flag, because rows that are not versions start with the bytes 0x10 to 0x12. */
const FLAG_EDITED_SINCE = 32
/** On a tombstone, the field is `emptySince`. */
export const FLAG_RECREATED = 64
const FLAG_PRUNED = 128
/** The fields that serve only writes with a context from before the version. */
export const FLAGS_OPTIONAL = FLAG_EDITED_SINCE | FLAG_RECREATED | FLAG_PRUNED
const FLAGS_ALL = 15 | FLAGS_OPTIONAL

type OptionalFields = {
  readonly [Name in 'editedSince' | 'recreatedAt' | 'emptySince' | 'pruned' | 'prunedDot']?:
    | Version[Name]
    | undefined
}

/** Offset of the first byte after the flags and the timestamp. */
export const TIMESTAMP_END = 9

/** Whether a version with these flags is plain, has a value and never expires. */
export function areSimpleFlags(flags: number): boolean {
  return (flags & ~(FLAG_AUTHOR | FLAG_RECREATED)) === FLAG_PLAIN
}

/** The first byte of the version. */
export function flagsOf(version: Version, incarnation: string): number {
  return (
    (version.value === undefined ? FLAG_TOMBSTONE : 0) |
    (version.expiry === 0 ? 0 : FLAG_EXPIRY) |
    (version.author === '' ? 0 : FLAG_AUTHOR) |
    (version.editedSince === undefined ? 0 : FLAG_EDITED_SINCE) |
    ((version.recreatedAt ?? version.emptySince) === undefined ? 0 : FLAG_RECREATED) |
    (version.pruned === undefined ? 0 : FLAG_PRUNED) |
    (isPlain(version, incarnation) ? FLAG_PLAIN : 0)
  )
}

/** Appends `version`. `incarnation` is that of the version's shard. */
export function writeVersion(writer: ByteWriter, version: Version, incarnation: string): void {
  const { clock, dot, author, expiry, value } = version
  const flags = flagsOf(version, incarnation)
  writer.u8(flags).u64be(version.timestamp)
  if (expiry !== 0) writer.varint(expiry)
  if (author !== '') writer.utf8(author)
  if (version.editedSince !== undefined) writer.varint(version.editedSince)
  if ((flags & FLAG_RECREATED) !== 0) writer.varint(version.recreatedAt ?? version.emptySince!)
  if (version.pruned !== undefined) writePruned(writer, version, incarnation)
  if ((flags & FLAG_PLAIN) === 0) {
    writeClock(writer, clock, incarnation)
    writeDot(writer, dot, clock, incarnation)
  }
  if (value !== undefined) writeValue(writer, value)
}

/**
 * Reads what `writeVersion` wrote. Byte strings are views of the reader's buffer (value-codec.ts).
 * @throws MalformedBytes if the bytes are not a version
 */
export function readVersion(reader: ByteReader, incarnation: string): Version {
  const flags = reader.u8()
  if ((flags & ~FLAGS_ALL) !== 0) throw new MalformedBytes(`invalid version flags ${flags}`)
  const at = timestamp(reader.u64be())
  const expiry = (flags & FLAG_EXPIRY) === 0 ? NEVER : timestamp(reader.varint())
  const author = (flags & FLAG_AUTHOR) === 0 ? '' : reader.utf8()
  // Nearly every version has its creation time, and none of the other optional fields.
  const isUsual = (flags & (FLAGS_OPTIONAL | FLAG_TOMBSTONE)) === FLAG_RECREATED
  const recreatedAt = isUsual ? reader.varint() : 0
  const optional =
    isUsual || (flags & FLAGS_OPTIONAL) === 0
      ? undefined
      : readOptionalFields(reader, flags, incarnation)
  const plain = (flags & FLAG_PLAIN) !== 0
  const event = plain ? plainClock(at, incarnation) : undefined
  const clock = event ?? readClock(reader, incarnation)
  const dot = event ?? readDot(reader, clock, incarnation)
  const value = (flags & FLAG_TOMBSTONE) === 0 ? readValue(reader) : undefined
  if (isUsual) return { timestamp: at, clock, dot, author, expiry, value, recreatedAt }
  const version = { timestamp: at, clock, dot, author, expiry, value }
  return optional === undefined ? version : withOptionalFields(version, optional)
}

/** A version that has no optional fields, with its creation time. */
export function createdAt(version: Version, recreatedAt: number): Version {
  const { timestamp: at, clock, dot, author, expiry, value } = version
  return { timestamp: at, clock, dot, author, expiry, value, recreatedAt }
}

/** Adds only the fields that are set, so that all other versions keep one V8 hidden class. */
export function withOptionalFields(version: Version, fields: OptionalFields): Version {
  const { editedSince, recreatedAt, emptySince, pruned, prunedDot } = fields
  let result = version
  if (editedSince !== undefined) result = { ...result, editedSince }
  if (recreatedAt !== undefined) result = { ...result, recreatedAt }
  if (emptySince !== undefined) result = { ...result, emptySince }
  if (pruned !== undefined) result = { ...result, pruned }
  return prunedDot === undefined ? result : { ...result, prunedDot }
}

function readOptionalFields(
  reader: ByteReader,
  flags: number,
  incarnation: string,
): OptionalFields {
  const editedSince = (flags & FLAG_EDITED_SINCE) === 0 ? undefined : reader.varint()
  const since = (flags & FLAG_RECREATED) === 0 ? undefined : reader.varint()
  const pruned = (flags & FLAG_PRUNED) === 0 ? undefined : readPruned(reader, incarnation)
  return (flags & FLAG_TOMBSTONE) === 0
    ? { editedSince, recreatedAt: since, ...pruned }
    : { editedSince, emptySince: since, ...pruned }
}

/** A version that has a pruned dot also has a page, which contains that dot. */
function writePruned(writer: ByteWriter, version: Version, incarnation: string): void {
  const { timestamp: at, droppedBefore, previous, dots } = version.pruned!
  writer.varint(at).varint(droppedBefore).varint(previous).varint(dots.length)
  for (const dot of dots) {
    writeNamedDot(writer, dot, incarnation)
    writer.varint(dot.dropped - dot.counter)
  }
  writer.bool(version.prunedDot !== undefined)
  if (version.prunedDot !== undefined) writeNamedDot(writer, version.prunedDot, incarnation)
}

function readPruned(reader: ByteReader, incarnation: string): OptionalFields {
  const at = timestamp(reader.varint())
  const droppedBefore = reader.varint()
  const previous = timestamp(reader.varint())
  const dots = []
  for (let count = reader.varint(); count > 0; count--) {
    const { actor, counter } = readNamedDot(reader, incarnation)
    dots.push({ actor, counter, dropped: counter + reader.varint() })
  }
  const prunedDot = reader.bool() ? readNamedDot(reader, incarnation) : undefined
  return { pruned: { timestamp: at, droppedBefore, previous, dots }, prunedDot }
}

function writeNamedDot(writer: ByteWriter, { actor, counter }: Dot, incarnation: string): void {
  writer.utf8(actor === storeActor(incarnation) ? '' : actor).varint(counter)
}

function readNamedDot(reader: ByteReader, incarnation: string): Dot {
  return { actor: reader.utf8() || storeActor(incarnation), counter: reader.varint() }
}

/**
 * Where the optional fields of an encoded version start and end.
 * @throws MalformedBytes
 */
export function optionalFieldsIn(version: Uint8Array): [start: number, end: number] {
  const reader = new ByteReader(version)
  const flags = skipToOptionalFields(reader)
  const start = reader.offset
  readOptionalFields(reader, flags, '')
  return [start, reader.offset]
}

/** Returns the flags. */
function skipToOptionalFields(reader: ByteReader): number {
  const flags = reader.u8()
  reader.skip(TIMESTAMP_END - 1)
  if ((flags & FLAG_EXPIRY) !== 0) reader.varint()
  if ((flags & FLAG_AUTHOR) !== 0) reader.skip(reader.varint())
  return flags
}

/**
 * Moves the reader from the start of a version to its value.
 * @throws MalformedBytes
 */
export function skipToValue(reader: ByteReader): void {
  const flags = skipToOptionalFields(reader)
  if ((flags & FLAGS_OPTIONAL) !== 0) readOptionalFields(reader, flags, '')
  if ((flags & FLAG_PLAIN) === 0) readDot(reader, readClock(reader, ''), '')
}

/**
 * Whether the clock and the dot are a single event of the store, so that the timestamp alone
 * determines them.
 */
function isPlain(version: Version, incarnation: string): boolean {
  const { clock, dot, timestamp: at } = version
  return (
    isPlainClock(clock, at, incarnation) &&
    dot.counter === at &&
    dot.actor === storeActor(incarnation)
  )
}

/** Whether `clock` is one event of the store, at `at`. */
export function isPlainClock(clock: VectorClock, at: Timestamp, incarnation: string): boolean {
  if (clock instanceof StoreEvent) {
    return clock.counter === at && clock.actor === storeActor(incarnation)
  }
  return (
    clock.actors.length === 1 &&
    clock.counters[0] === at &&
    clock.dropped === 0 &&
    clock.actors[0] === storeActor(incarnation)
  )
}

/** The clock of one event of the store, at `at`. */
export function plainClock(at: Timestamp, incarnation: string): StoreEvent {
  return new StoreEvent(storeActor(incarnation), at)
}

export function writeClock(writer: ByteWriter, clock: VectorClock, incarnation: string): void {
  const { actors, counters, dropped } = clock
  const store = storeActor(incarnation)
  writer.varint(actors.length)
  for (let i = 0; i < actors.length; i++) {
    const actor = actors[i]!
    writer.utf8(actor === store ? '' : actor).varint(counters[i]!)
  }
  writer.varint(dropped)
}

/** @throws MalformedBytes if the bytes are not a clock, or the clock violates an invariant */
export function readClock(reader: ByteReader, incarnation: string): VectorClock {
  const count = reader.varint()
  if (count > reader.remaining)
    throw new MalformedBytes(`a clock of ${count} actors does not fit in the remaining bytes`)
  const actors: string[] = []
  const counters: number[] = []
  for (let i = 0; i < count; i++) {
    actors.push(reader.utf8() || storeActor(incarnation))
    counters.push(reader.varint())
  }
  const clock = { actors, counters, dropped: reader.varint() }
  const problem = clockProblem(clock)
  if (problem !== undefined) throw new MalformedBytes(`clock: ${problem}`)
  const store = storeActor(incarnation)
  const isStoreOnly = count === 1 && actors[0] === store && clock.dropped === 0
  return isStoreOnly ? new StoreEvent(store, counters[0]!) : clock
}

function writeDot(writer: ByteWriter, dot: Dot, clock: VectorClock, incarnation: string): void {
  // The clock may lack the dot, because pruning may have removed it immediately.
  const place = clock.actors.indexOf(dot.actor) + 1
  writer.varint(place)
  if (place === 0) writeNamedDot(writer, dot, incarnation)
  else writer.varint(dot.counter)
}

function readDot(reader: ByteReader, clock: VectorClock, incarnation: string): Dot {
  const place = reader.varint()
  if (place > clock.actors.length)
    throw new MalformedBytes(`the dot refers to actor ${place}, which is not in the clock`)
  if (place === 0) return readNamedDot(reader, incarnation)
  const actor = clock.actors[place - 1]!
  const counter = reader.varint()
  const isClock = clock instanceof StoreEvent && clock.actor === actor && clock.counter === counter
  return isClock ? clock : { actor, counter }
}
