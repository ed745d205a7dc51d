/**
 * The encoding of a causal context, which is opaque to clients:
 *
 * | part | form |
 * | --- | --- |
 * | format | 1 byte: 1 = plain clock, 2 = any clock; plus 4 if absent, plus 8 if unseen |
 * | timestamp | 8 bytes, big-endian |
 * | incarnation | varint length, UTF-8; the varint has a needless last byte 0 if `hidesExpiry` |
 * | clock | format 2 only, as in version-codec.ts; format 1 means one event of the store |
 * | checksum | CRC-32 of keyspace id (4 bytes), key, and all of the above; big-endian |
 *
 * `hidesExpiry` is no flag of the format, because an SDK of 0.16 rejects a flag that it does not
 * know. It and the nodes of that release read the longer varint, and ignore the mark.
 *
 * The checksum covers the key, so the context of another key is rejected. It detects accidents:
 * bytes that were truncated, mixed up or converted as text. It does not prevent forgery and does
 * not need to, because a client that may write a key may also write it without a context.
 */
import { ByteReader, ByteWriter, MalformedBytes, varintBytes } from '../base/bytes.ts'
import { timestamp, type Key, type KeyspaceId } from '../base/ids.ts'
import { CHECKSUM_START, checksumOf, sumBytes, sumLatin1, sumU32 } from './checksum.ts'
import { isPlainClock, plainClock, readClock, writeClock } from './version-codec.ts'
import { EMPTY_CLOCK } from './vector-clock.ts'
import type { Context } from './version.ts'

const FORMAT_PLAIN = 1
const FORMAT_ANY = 2
const FLAG_ABSENT = 4
const FLAG_UNSEEN = 8
const CHECKSUM_BYTES = 4
/** The bit of a varint's byte that announces another. */
const VARINT_CONTINUES = 0x80

/**
 * The context of a key without a version. It holds no event, so it is valid in every incarnation.
 */
export const CONTEXT_OF_NOTHING: Context = {
  incarnation: '',
  timestamp: timestamp(0),
  clock: EMPTY_CLOCK,
}

/** Scratch buffer, reused for every context. */
const scratch = new ByteWriter(1024)

/**
 * The plain context that was last encoded in full. Nearly every read and write needs one that
 * differs only in its timestamp and checksum.
 */
let template: { readonly incarnation: string; readonly bytes: Buffer } | undefined

/** Encodes the context for a reader of `key`. The caller owns the returned buffer. */
export function encodeContext(keyspace: KeyspaceId, key: Key, context: Context): Buffer {
  const { incarnation, timestamp: at, clock } = context
  const plain = isPlainClock(clock, at, incarnation)
  let bytes: Buffer
  if (plain && !context.isAbsent && !context.isUnseen && !context.hidesExpiry) {
    if (template?.incarnation !== incarnation) {
      template = { incarnation, bytes: Buffer.from(encodeFields(context, plain)) }
    }
    bytes = Buffer.from(template.bytes)
    bytes.writeUInt32BE(Math.floor(at / 2 ** 32), 1)
    bytes.writeUInt32BE(at % 2 ** 32, 5)
  } else bytes = encodeFields(context, plain)
  const end = bytes.length - CHECKSUM_BYTES
  bytes.writeUInt32BE(checksum(keyspace, key, bytes, end), end)
  return bytes
}

/** Leaves the checksum 0. */
function encodeFields(context: Context, plain: boolean): Buffer {
  const { incarnation, timestamp: at, clock, isAbsent, isUnseen, hidesExpiry } = context
  const flags = (isAbsent ? FLAG_ABSENT : 0) | (isUnseen ? FLAG_UNSEEN : 0)
  scratch
    .reset()
    .u8((plain ? FORMAT_PLAIN : FORMAT_ANY) | flags)
    .u64be(at)
  if (hidesExpiry) writePadded(incarnation)
  else scratch.utf8(incarnation)
  if (!plain) writeClock(scratch, clock, incarnation)
  return scratch.u32be(0).finish()
}

/** Like `utf8`, with a needless last byte in the length. */
function writePadded(text: string): void {
  const bytes = Buffer.from(text, 'utf8')
  for (const byte of new ByteWriter(8).varint(bytes.length).finish())
    scratch.u8(byte | VARINT_CONTINUES)
  scratch.u8(0).rawLatin1(bytes.toString('latin1'))
}

/** Sets `hidesExpiry` in the context of a version that has a value. */
export function withHiddenExpiry(keyspace: KeyspaceId, key: Key, bytes: Uint8Array): Uint8Array {
  const context = decodeContext(keyspace, key, bytes)
  return context ? encodeContext(keyspace, key, { ...context, hidesExpiry: true }) : bytes
}

/**
 * The context for a reader that found no value.
 * @param ofVersion the context of the tombstone or expired version; empty if there is none
 */
export function absentContext(keyspace: KeyspaceId, key: Key, ofVersion: Uint8Array): Buffer {
  const context = decodeContext(keyspace, key, ofVersion) ?? CONTEXT_OF_NOTHING
  return encodeContext(keyspace, key, { ...context, isAbsent: true })
}

/**
 * Marks a valid context for a holder that does not know its version's value. A CRC is linear, so
 * its change does not depend on the bytes that precede the context.
 */
export function markedUnseen(context: Uint8Array): Uint8Array {
  const end = context.length - CHECKSUM_BYTES
  if (end < 1) return context
  const marked = Buffer.from(context)
  marked[0]! |= FLAG_UNSEEN
  const change = sumBytes(CHECKSUM_START, context, end) ^ sumBytes(CHECKSUM_START, marked, end)
  marked.writeInt32BE(marked.readInt32BE(end) ^ change, end)
  return marked
}

/**
 * Decodes a context. Returns undefined if the bytes are truncated, corrupt or belong to another
 * key. Never throws.
 */
export function decodeContext(
  keyspace: KeyspaceId,
  key: Key,
  bytes: Uint8Array,
): Context | undefined {
  const end = bytes.length - CHECKSUM_BYTES
  if (end < 1) return undefined
  const sum = new ByteReader(bytes, end).u32be()
  if (sum !== checksum(keyspace, key, bytes, end)) return undefined
  try {
    return readContext(new ByteReader(bytes, 0, end))
  } catch (error) {
    if (error instanceof MalformedBytes) return undefined
    throw error
  }
}

/**
 * Decodes a context for display, without verifying its checksum or key. Returns undefined if the
 * bytes are not a context.
 */
export function peekContext(bytes: Uint8Array): Context | undefined {
  try {
    return readContext(new ByteReader(bytes, 0, Math.max(0, bytes.length - CHECKSUM_BYTES)))
  } catch (error) {
    if (error instanceof MalformedBytes) return undefined
    throw error
  }
}

function readContext(reader: ByteReader): Context {
  const first = reader.u8()
  const format = first & ~(FLAG_ABSENT | FLAG_UNSEEN)
  if (format !== FORMAT_PLAIN && format !== FORMAT_ANY) {
    throw new MalformedBytes(`unknown context format ${first}`)
  }
  const at = timestamp(reader.u64be())
  const { remaining } = reader
  const incarnation = reader.utf8()
  const size = Buffer.byteLength(incarnation, 'utf8')
  const hidesExpiry = remaining - reader.remaining > varintBytes(size) + size
  const clock =
    format === FORMAT_PLAIN ? plainClock(at, incarnation) : readClock(reader, incarnation)
  reader.expectEnd()
  const context = { incarnation, timestamp: at, clock }
  if (first === format && !hidesExpiry) return context
  return {
    ...context,
    ...(hidesExpiry && { hidesExpiry }),
    ...((first & FLAG_ABSENT) !== 0 && { isAbsent: true }),
    ...((first & FLAG_UNSEEN) !== 0 && { isUnseen: true }),
  }
}

function checksum(keyspace: KeyspaceId, key: Key, content: Uint8Array, end: number): number {
  return checksumOf(sumBytes(sumLatin1(sumU32(CHECKSUM_START, keyspace), key), content, end))
}
