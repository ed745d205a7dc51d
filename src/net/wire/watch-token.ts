/**
 * A resume token records a resolved timestamp for each range of the ring. It refers to ring
 * positions and not to shards, so it stays valid after splits and on every node.
 */
import { ByteReader, ByteWriter, MalformedBytes } from '../../base/bytes.ts'
import { invalid } from '../../base/errors.ts'
import { timestamp, TOKEN_END } from '../../base/ids.ts'
import {
  joined,
  MARK_RANGES,
  withMark,
  type ResolvedRange,
  type TokenMark,
} from './watch-token-mark.ts'
import { upTo } from './watch-positions.ts'

/** In this range, the changes at exactly `timestamp` have been delivered up to `key`. */
export interface KeyPosition {
  readonly start: number
  readonly end: number
  readonly timestamp: number
  readonly key: Uint8Array
}

export interface ResumeToken {
  /** Undefined in a token of the first version. */
  readonly keyspace: number | undefined
  readonly ranges: readonly ResolvedRange[]
}

/** The first version did not name the keyspace. */
const TOKEN_VERSION_BARE = 1
const TOKEN_VERSION = 2
const TOKEN_VERSION_KEYS = 3
/** Maximum ranges per token. Beyond it, adjacent ranges are merged, so more events are repeated. */
export const TOKEN_RANGES_MAX = 256

/** @param ranges the whole ring in order, or one ring position */
export function encodeResumeToken(
  keyspace: number,
  ranges: readonly ResolvedRange[],
  mark?: TokenMark,
): Buffer {
  const bounded = atMost(TOKEN_RANGES_MAX, ranges)
  const parts = mark === undefined ? bounded : withMark(withSpaceForMark(bounded), mark)
  const writer = new ByteWriter(64).u8(TOKEN_VERSION).varint(keyspace)
  writer.varint(parts[0]?.start ?? 0)
  writer.varint(parts.length)
  for (const { end, resolved } of parts) writer.varint(end).varint(resolved)
  return writer.finish()
}

function atMost(count: number, ranges: readonly ResolvedRange[]): readonly ResolvedRange[] {
  if (ranges.length <= count) return ranges
  const cut = (part: number): number => Math.floor((part * ranges.length) / count)
  return Array.from({ length: count }, (_, part) => joined(ranges.slice(cut(part), cut(part + 1))))
}

/** Merges the adjacent ranges whose timestamps are closest, which repeats the fewest events. */
function withSpaceForMark(ranges: readonly ResolvedRange[]): readonly ResolvedRange[] {
  const parts = [...ranges]
  while (parts.length > TOKEN_RANGES_MAX - MARK_RANGES) {
    const gaps = parts.slice(1).map(({ resolved }, i) => Math.abs(resolved - parts[i]!.resolved))
    const at = gaps.indexOf(Math.min(...gaps))
    parts.splice(at, 2, joined(parts.slice(at, at + 2)))
  }
  return parts
}

/** Moves the ranges of a node's token back to `limit`, if they are beyond it. */
export function tokenUpTo(token: Uint8Array, limit: number): Uint8Array {
  const { keyspace, ranges } = readToken(token)
  if (ranges.every(({ resolved }) => resolved <= limit)) return token
  const earlier = ranges.map((range) => upTo(range, limit))
  return new Uint8Array(encodeResumeToken(keyspace!, earlier))
}

/** A gateway ignores key positions: resumable-watch.ts adds and applies them. */
export function withKeyPositions(token: Uint8Array, positions: readonly KeyPosition[]): Uint8Array {
  if (positions.length === 0) return new Uint8Array(token)
  const writer = new ByteWriter(64).u8(TOKEN_VERSION_KEYS).varint(positions.length)
  for (const each of positions)
    writer.varint(each.start).varint(each.end).varint(each.timestamp).bytes(each.key)
  return new Uint8Array(writer.bytes(token).view())
}

/** The inverse of `withKeyPositions`. A damaged token is returned whole, for a node to reject. */
export function splitToken(bytes: Uint8Array): { token: Uint8Array; positions: KeyPosition[] } {
  if (bytes[0] !== TOKEN_VERSION_KEYS) return { token: bytes, positions: [] }
  try {
    const reader = new ByteReader(bytes, 1)
    const count = reader.varint()
    if (count > TOKEN_RANGES_MAX) throw new MalformedBytes(`${count} positions`)
    const positions = Array.from({ length: count }, () => ({
      start: reader.varint(),
      end: reader.varint(),
      timestamp: reader.varint(),
      key: reader.bytes(),
    }))
    const token = reader.bytes()
    reader.expectEnd()
    if (token[0] !== TOKEN_VERSION) throw new MalformedBytes('no token')
    return { token, positions }
  } catch (error) {
    if (!(error instanceof MalformedBytes)) throw error
    return { token: bytes, positions: [] }
  }
}

/** @throws RingKvError INVALID_ARGUMENT */
export function readToken(bytes: Uint8Array): ResumeToken {
  try {
    const reader = new ByteReader(splitToken(bytes).token)
    const version = reader.u8()
    if (version !== TOKEN_VERSION && version !== TOKEN_VERSION_BARE) {
      throw new MalformedBytes(`token version ${version}`)
    }
    const keyspace = version === TOKEN_VERSION ? reader.varint() : undefined
    let start = reader.varint()
    const count = reader.varint()
    if (count > TOKEN_RANGES_MAX) throw new MalformedBytes(`${count} ranges`)
    const ranges: ResolvedRange[] = []
    for (let i = 0; i < count; i++) {
      const end = reader.varint()
      if (end <= start || end > TOKEN_END) throw new MalformedBytes('ranges out of order')
      ranges.push({ start, end, resolved: timestamp(reader.varint()) })
      start = end
    }
    reader.expectEnd()
    return { keyspace, ranges }
  } catch (error) {
    if (!(error instanceof MalformedBytes)) throw error
    throw invalid('the token was not issued by a watch')
  }
}
