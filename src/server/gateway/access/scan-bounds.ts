/** The keys that a scan request selects. Authorization and reading use the same range. */
import { endOfPrefix, keyOfBytes, type Key } from '../../../base/ids.ts'
import type { wire } from '../../../net/wire/protobuf.ts'
import { bytesOf } from '../../../net/wire/request-context.ts'

export interface KeyRange {
  readonly start: Key
  /** Exclusive; empty = unbounded. */
  readonly end: Key
}

type Bounds = Pick<wire.ScanRequest.$Properties, 'prefix' | 'start' | 'end' | 'after' | 'reverse'>

/** The intersection of all bounds of the request. It is empty if `end` is not above `start`. */
export function scanBounds(request: Bounds): KeyRange {
  const keyOf = (bytes: Bounds['prefix']): Key => keyOfBytes(bytesOf(bytes))
  const [prefix, after] = [keyOf(request.prefix), keyOf(request.after)]
  const range = intersect(
    { start: prefix, end: endOfPrefix(prefix) },
    { start: keyOf(request.start), end: keyOf(request.end) },
  )
  return after === '' ? range : rangeAfterKey(range, after, request.reverse === true)
}

/** The part of the range that a scan in key order visits after `key`. */
export function rangeAfterKey(range: KeyRange, key: Key, reverse: boolean): KeyRange {
  const none = '' as Key
  return intersect(
    range,
    reverse ? { start: none, end: key } : { start: `${key}\0` as Key, end: none },
  )
}

function intersect(a: KeyRange, b: KeyRange): KeyRange {
  return {
    start: a.start > b.start ? a.start : b.start,
    end: a.end !== '' && (b.end === '' || a.end < b.end) ? a.end : b.end,
  }
}
