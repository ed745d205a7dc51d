/**
 * History rows that store a version of a long list or document as a delta against its successor
 * (see docs/internals/storage.md "List deltas"). A *chain* of such rows ends at a newer version
 * that is stored in full, in history or as the head. A version thus depends only on versions that
 * outlive it, and garbage collection needs no knowledge of chains.
 *
 * Both types are encoded as a tag, a varint and a *body*: the elements, or the text.
 *
 * Readers receive rebuilt rows from the server's engine wrapper, as for large values.
 */
import { ByteReader, ByteWriter, MalformedBytes } from '../../base/bytes.ts'
import type { Timestamp } from '../../base/ids.ts'
import { TAG_JSON } from '../../versions/types/json.ts'
import { Chunks, chunksOf, SHORT_LIST_BYTES } from '../../versions/types/list-chunks.ts'
import { diffChunks } from '../../versions/types/list-diff.ts'
import { isLongList, LIST } from '../../versions/types/list.ts'
import { valueBytes } from '../../versions/value-codec.ts'
import type { Value } from '../../versions/value.ts'
import { skipToValue, writeVersion } from '../../versions/version-codec.ts'
import type { Version } from '../../versions/version.ts'
import { readTimestamp } from './field-codecs.ts'

/** No encoded version starts with this byte (versions/version-codec.ts). */
const DELTA_MARK = 0x11
/**
 * A row costs a reader about as much as this many bytes of a list. A chain may cost as much as the
 * list itself, so this is also about each edit's share of the full copies.
 */
const ROW_COST_BYTES = 512
/** Above the largest value that the settings allow. */
const LIST_BYTES_MAX = 2 ** 27
const EMPTY_LIST: Value = { type: 'list', value: [] }
const EMPTY_TEXT: Value = { type: 'json', value: '' }
const BASE_TAGS = [...LIST.tags, TAG_JSON]

const writer = new ByteWriter(1024)
const startWriter = new ByteWriter()

/** How to store a superseded version as a delta. */
export interface PlannedDelta {
  /** The history row, as a Latin-1 string. */
  readonly row: string
  /** The `chainBytes` of the successor. */
  readonly chainBytes: number
  /** Bytes of the old value that the new one does not share. This differs between replicas. */
  readonly unsharedBytes: number
}

/** Undefined if `previous` is to be stored in full. All replicas decide alike. */
export function planDelta(
  previous: Version,
  next: Version,
  incarnation: string,
): PlannedDelta | undefined {
  const { value } = previous
  if (value === undefined || value.type !== next.value?.type) return undefined
  const [target, base] = [longBodyOf(value), longBodyOf(next.value)]
  if (target === undefined || base === undefined) return undefined
  const steps = diffChunks(target, base)
  const fixedBytes = (previous.chainBytes ?? 0) + ROW_COST_BYTES
  // Do not encode a row whose literals alone are too large.
  const literalBytes = steps.reduce((sum, { literal }) => sum + literal.length, 0)
  if (fixedBytes + literalBytes > valueBytes(value)) return undefined
  const empty = value.type === 'list' ? EMPTY_LIST : EMPTY_TEXT
  writeVersion(startWriter.reset(), { ...previous, value: empty }, incarnation)
  // Replace the empty value's count, which is the last byte.
  const start = startWriter.asLatin1(0, startWriter.size - 1)
  startWriter.reset().rawLatin1(start).varint(target.count)
  writer.reset().varint(next.timestamp).u8(DELTA_MARK).bytes(startWriter.view())
  for (const { literal, skip, copy } of steps) {
    writer.latin1(literal).varint(skip).varint(copy)
  }
  const row = writer.finish()
  const chainBytes = fixedBytes + row.length
  if (chainBytes > valueBytes(value)) return undefined
  return { row: row.toString('latin1'), chainBytes, unsharedBytes: target.bytesNotIn(base) }
}

/** Undefined for a short value or another type. The elements of a document are its bytes. */
function longBodyOf(value: Value): Chunks | undefined {
  if (value.type === 'list') return isLongList(value) ? chunksOf(value) : undefined
  if (value.type !== 'json' || value.value.length <= SHORT_LIST_BYTES) return undefined
  return new Chunks().add({ text: value.value, count: value.value.length })
}

export interface Delta {
  /** The timestamp of the base. */
  readonly supersededAt: Timestamp
  /** The encoded version up to its body. */
  readonly start: Buffer
  /** Size of its body. */
  readonly bytes: number
  readonly pieces: readonly (Buffer | BaseRange)[]
}

/** A range of the base's body. */
interface BaseRange {
  readonly from: number
  readonly length: number
}

/** Whether a history row is a delta. */
export function isDelta(row: Buffer): boolean {
  // The mark follows one varint.
  let at = 0
  while (row[at]! >= 0x80) at++
  return row[at + 1] === DELTA_MARK
}

/** @throws MalformedBytes if the bytes are not a delta */
export function decodeDelta(row: Buffer): Delta {
  const reader = new ByteReader(row)
  const supersededAt = readTimestamp(reader)
  if (reader.u8() !== DELTA_MARK) throw new MalformedBytes('the history row is not a delta')
  const start = reader.bytes()
  const pieces: (Buffer | BaseRange)[] = []
  let bytes = 0
  for (let baseEnd = 0; !reader.done;) {
    const literal = reader.bytes()
    const range = { from: baseEnd + reader.varint(), length: reader.varint() }
    pieces.push(literal, range)
    baseEnd = range.from + range.length
    bytes += literal.length + range.length
  }
  if (bytes > LIST_BYTES_MAX) throw new MalformedBytes(`a delta yields ${bytes} bytes`)
  return { supersededAt, start, bytes, pieces }
}

/** A lower bound on the size of a delta's full row; 0 if the delta is corrupt. */
export function rebuiltBytes(row: Buffer): number {
  try {
    return decodeDelta(row).bytes
  } catch (error) {
    if (error instanceof MalformedBytes) return 0
    throw error
  }
}

/** A part of the rebuilt row that is still missing, and where it is in the current base. */
interface Gap extends BaseRange {
  readonly to: number
}

/**
 * Rebuilds the history row of a delta from its chain, oldest row first. It tracks only which bytes
 * are still missing, so the versions in between are never built.
 */
export class Rebuild {
  /** The full history row, once `isComplete`. */
  readonly row: Buffer
  /** The timestamp of the version to add next. */
  needs: Timestamp
  /** In ascending order, and disjoint. */
  private gaps: Gap[]

  constructor(delta: Delta) {
    const start = writer.reset().varint(delta.supersededAt).raw(delta.start).finish()
    this.row = Buffer.allocUnsafeSlow(start.length + delta.bytes)
    start.copy(this.row)
    this.gaps = [{ from: 0, length: delta.bytes, to: start.length }]
    this.needs = delta.supersededAt
    this.addDelta(delta)
  }

  get isComplete(): boolean {
    return this.gaps.length === 0
  }

  /** @throws MalformedBytes if the version is too short for its predecessor's delta */
  addDelta({ supersededAt, pieces }: Pick<Delta, 'supersededAt' | 'pieces'>): void {
    const gaps: Gap[] = []
    let index = 0
    let pieceStart = 0
    for (const gap of this.gaps) {
      for (let done = 0; done < gap.length;) {
        const piece = pieces[index]
        if (piece === undefined) throw new MalformedBytes('a delta reaches beyond its base')
        const offset = gap.from + done - pieceStart
        const length = Math.min(piece.length - offset, gap.length - done)
        if (length <= 0) {
          pieceStart += piece.length
          index++
          continue
        }
        if (Buffer.isBuffer(piece)) piece.copy(this.row, gap.to + done, offset, offset + length)
        else gaps.push({ from: piece.from + offset, length, to: gap.to + done })
        done += length
      }
    }
    this.gaps = gaps
    this.needs = supersededAt
  }

  /**
   * Completes the row from the encoded version that `bytes` start with.
   * @throws MalformedBytes if that is not a list or document, or is too short
   */
  addVersion(bytes: Buffer): void {
    const reader = new ByteReader(bytes)
    skipToValue(reader)
    if (!BASE_TAGS.includes(reader.u8())) {
      throw new MalformedBytes("a delta's base is not a list or document")
    }
    reader.varint()
    const elements = reader.raw(reader.remaining)
    this.addDelta({ supersededAt: this.needs, pieces: [elements] })
  }
}
