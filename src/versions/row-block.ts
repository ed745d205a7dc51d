/**
 * The logical encoding of rows, which nodes export and import and a backup repository stores. A
 * *row* is a key and one of its versions, each preceded by its length as a varint. A *block* is a
 * concatenation of rows, so blocks can be joined, filtered and regrouped by copying byte ranges.
 *
 * The version is encoded as in version-codec.ts. It does not name the store's actor, and a row has
 * neither a keyspace nor a token, so the same bytes are valid in any cluster and keyspace.
 */
import { xxh64 } from '@node-rs/xxhash'
import { ByteReader, ByteWriter, MalformedBytes } from '../base/bytes.ts'
import { timestamp, type Key, type Timestamp } from '../base/ids.ts'
import { TAG_JSON } from './types/json.ts'
import {
  FLAG_EXPIRY,
  FLAG_TOMBSTONE,
  FLAGS_OPTIONAL,
  optionalFieldsIn,
  readVersion,
  skipToValue,
  writeVersion,
} from './version-codec.ts'
import type { Version } from './version.ts'

/** Version of the encoding. Blocks do not contain it: requests and manifests name it. */
export const ROW_FORMAT = 1

/** Maximum size of an imported block, in bytes: what fits in one request to a node. */
export const BLOCK_BYTES_MAX = (16 << 20) - 4096

const scratch = new ByteWriter(4096)

/**
 * Appends a row. `incarnation` names the store's actor in the version's clock. Rows omit the
 * fields that serve only contexts from before the version, which a restore invalidates.
 */
export function writeRow(writer: ByteWriter, key: Key, version: Version, incarnation = ''): void {
  const { timestamp: at, clock, dot, author, expiry, value } = version
  writeVersion(scratch.reset(), { timestamp: at, clock, dot, author, expiry, value }, incarnation)
  writer.latin1(key).bytes(scratch.view())
}

/** As `writeRow`, for an encoded version. */
export function writeEncodedRow(writer: ByteWriter, key: Key, version: Buffer): void {
  const [start, end] = optionalFieldsIn(version)
  writer.latin1(key).varint(version.length - (end - start))
  writer
    .u8(version[0]! & ~FLAGS_OPTIONAL)
    .raw(version.subarray(1, start))
    .raw(version.subarray(end))
}

/** The leading fields of an encoded version. */
interface Outline {
  readonly timestamp: Timestamp
  /** 0 = never. */
  readonly expiry: Timestamp
  readonly isTombstone: boolean
}

/** @throws MalformedBytes */
export function outlineOf(version: Uint8Array): Outline {
  return readOutline(new ByteReader(version))
}

function readOutline(reader: ByteReader): Outline {
  const flags = reader.u8()
  return {
    timestamp: timestamp(reader.u64be()),
    expiry: timestamp((flags & FLAG_EXPIRY) === 0 ? 0 : reader.varint()),
    isTombstone: (flags & FLAG_TOMBSTONE) !== 0,
  }
}

/** Whether a version has a value that has not expired at `at`. */
export function isLiveAt({ isTombstone, expiry }: Omit<Outline, 'timestamp'>, at: number): boolean {
  return !isTombstone && (expiry === 0 || expiry > at)
}

/**
 * Iterates over the rows of a block without decoding their clocks or values. The fields describe
 * the row that the last `next` found.
 */
export class RowCursor {
  readonly block: Buffer
  /** The row is `block[start, end)`. */
  start = 0
  end = 0
  /** The encoded version is `block[versionStart, end)`. */
  versionStart = 0
  timestamp: Timestamp = timestamp(0)
  /** 0 = never. */
  expiry: Timestamp = timestamp(0)
  isTombstone = false
  private keyStart = 0
  private keyEnd = 0
  private readonly reader: ByteReader

  constructor(block: Uint8Array) {
    this.block = Buffer.from(block.buffer, block.byteOffset, block.byteLength)
    this.reader = new ByteReader(this.block)
  }

  /**
   * Moves to the next row. Returns false at the end of the block.
   * @throws MalformedBytes if the remaining bytes do not start with a row
   */
  next(): boolean {
    const { reader } = this
    if (reader.done) return false
    this.start = reader.offset
    this.keyStart = reader.skip(reader.varint())
    this.keyEnd = reader.offset
    if (this.keyEnd === this.keyStart) {
      throw new MalformedBytes(`the row at offset ${this.start} has an empty key`)
    }
    const size = reader.varint()
    this.versionStart = reader.offset
    this.end = this.versionStart + size
    const outline = readOutline(reader)
    this.isTombstone = outline.isTombstone
    this.timestamp = outline.timestamp
    this.expiry = outline.expiry
    reader.skip(this.end - reader.offset)
    return true
  }

  get key(): Key {
    return this.block.toString('latin1', this.keyStart, this.keyEnd) as Key
  }

  /** The whole row, as a view of the block. */
  get row(): Buffer {
    return this.block.subarray(this.start, this.end)
  }

  /** Whether the row has a value that has not expired at `at`. */
  isLiveAt(at: number): boolean {
    return isLiveAt(this, at)
  }

  get keyBytes(): number {
    return this.keyEnd - this.keyStart
  }

  /**
   * The encoded size of the value.
   * @throws MalformedBytes
   */
  valueBytes(): number {
    const reader = new ByteReader(this.block, this.versionStart, this.end)
    skipToValue(reader)
    return reader.remaining
  }

  /**
   * Decodes the version. Its byte strings are views of the block.
   * @throws MalformedBytes
   */
  version(incarnation = ''): Version {
    const reader = new ByteReader(this.block, this.versionStart, this.end)
    const version = readVersion(reader, incarnation)
    reader.expectEnd()
    return version
  }
}

/**
 * Whether a row of the block holds a JSON document.
 * @throws MalformedBytes
 */
export function hasDocument(block: Uint8Array): boolean {
  for (const row = new RowCursor(block); row.next();) {
    if (!row.isTombstone && row.block[row.end - row.valueBytes()] === TAG_JSON) return true
  }
  return false
}

/** The count, size and checksum of a set of rows. */
export interface RowTotals {
  readonly rows: number
  /** Encoded bytes of the rows. */
  readonly bytes: number
  /** The sum modulo 2^64 of the XXH64 of each row, as 16 hexadecimal digits. */
  readonly checksum: string
}

/** Accumulates `RowTotals`. The result does not depend on the order or grouping of the rows. */
export class RowTally {
  private rows = 0
  private bytes = 0
  private sum = 0n

  addRow(row: Uint8Array): this {
    this.rows += 1
    this.bytes += row.length
    this.sum += xxh64(row)
    return this
  }

  /** @throws MalformedBytes */
  addBlock(block: Uint8Array): this {
    for (const cursor = new RowCursor(block); cursor.next();) this.addRow(cursor.row)
    return this
  }

  addTotals({ rows, bytes, checksum }: RowTotals): this {
    this.rows += rows
    this.bytes += bytes
    this.sum += BigInt(`0x${checksum}`)
    return this
  }

  get totals(): RowTotals {
    const checksum = BigInt.asUintN(64, this.sum).toString(16).padStart(16, '0')
    return { rows: this.rows, bytes: this.bytes, checksum }
  }
}
