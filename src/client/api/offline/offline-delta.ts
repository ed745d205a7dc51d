/**
 * A value in terms of an earlier one, so that the log of a key does not hold a whole value for each
 * put. It refers to the binary encodings of both.
 */
import { ByteReader, MalformedBytes } from '../../../base/bytes.ts'
import { encodingOf } from '../../../versions/offline-base.ts'
import { isWellFormedValue, readValue } from '../../../versions/value-codec.ts'
import type { Value } from '../../../versions/value.ts'

/** A part is a range of the earlier encoding, or new bytes in Base64. */
export type Delta = readonly (string | readonly [start: number, end: number])[]

/** The length of the shortest range that is looked for. */
const PROBE_BYTES = 24
/** Each search can visit the whole earlier value, so their number is limited. */
const SEARCHES_MAX = 1_000

export function deltaOf(earlier: Value, value: Value): Delta {
  const [source, target] = [encodingOf(earlier), encodingOf(value)]
  const parts: Delta[number][] = []
  /** The parts cover the target up to `done`, and their last range ends at `used`. */
  let [done, used] = [0, 0]
  let at = 0
  for (let left = SEARCHES_MAX; left > 0 && at + PROBE_BYTES <= target.length; left--) {
    let start = source.indexOf(target.subarray(at, at + PROBE_BYTES), used)
    if (start < 0) {
      // The steps grow within new bytes. A match is extended backward over what they skip.
      at += Math.max(PROBE_BYTES / 2, (at - done) >> 2)
      continue
    }
    for (; at > done && start > 0 && source[start - 1] === target[at - 1]; at--) start--
    if (at > done) parts.push(target.toString('base64', done, at))
    for (used = start; at < target.length && source[used] === target[at]; at++) used++
    parts.push([start, used])
    done = at
  }
  return done < target.length ? [...parts, target.toString('base64', done)] : parts
}

/** @throws MalformedBytes if the delta does not make a value of `earlier` */
export function applyDelta(delta: Delta, earlier: Value | undefined): Value {
  if (earlier === undefined) throw new MalformedBytes('a put refers to a missing value')
  const source = encodingOf(earlier)
  const parts = delta.map((part) =>
    typeof part === 'string' ? Buffer.from(part, 'base64') : source.subarray(...part),
  )
  const reader = new ByteReader(Buffer.concat(parts))
  const value = readValue(reader)
  reader.expectEnd()
  if (!isWellFormedValue(value)) throw new MalformedBytes('a put has a malformed value')
  return value
}

/** About the number of new bytes. */
export function literalBytes(delta: Delta): number {
  return delta.reduce((sum, part) => sum + (typeof part === 'string' ? 0.75 * part.length : 0), 0)
}
