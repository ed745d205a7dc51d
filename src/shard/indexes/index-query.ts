/**
 * What a query asks of an index, and which documents match it.
 *
 * A document's *position* in an index is the encoding of its fields (field-values.ts), followed by
 * its escaped key. Positions compare as strings. They hold truncated values, so a range of them
 * only names candidates, and the whole values decide.
 */
import type { Key } from '../../base/ids.ts'
import type { Value } from '../../versions/value.ts'
import type { IndexQuery, ValueBound } from '../messages/request.ts'
import { escapeKey } from '../rows/keys.ts'
import { pathsOf, someValueAt, type FieldPath } from './document-fields.ts'
import {
  ABOVE_VALUES,
  BELOW_VALUES,
  encodeField,
  encodeStringPrefix,
  FIELD_BYTES_MAX,
} from './field-values.ts'

export function positionOf(fields: string, key: Key): Key {
  return (fields + escapeKey(key)) as Key
}

export class QueryFilter {
  /** All matches have positions in [start, end). */
  readonly start: string
  readonly end: string
  private readonly paths: readonly FieldPath[]
  /** Whole encodings. */
  private readonly equals: readonly string[]
  /** The truncated encodings of `equals`. */
  private readonly leading: string
  /** The whole encoding of the next field must be in [least, beyond). */
  private readonly least: string
  private readonly beyond: string

  constructor(query: IndexQuery, reverse: boolean) {
    const { equals, after } = query
    this.paths = pathsOf(query.fields)
    this.equals = equals.map((text) => encodeField(text))
    this.leading = equals.map((text) => encodeField(text, FIELD_BYTES_MAX)).join('')
    ;[this.least, this.beyond] = fieldRange(query, Infinity)
    const hasNext = equals.length < this.paths.length
    const [least, beyond] = fieldRange(query, FIELD_BYTES_MAX)
    this.start = hasNext ? this.leading + least : this.leading
    this.end = hasNext ? this.leading + beyond : successorOf(this.leading)
    if (after === undefined) return
    if (reverse) this.end = lesser(this.end, after)
    else this.start = greater(this.start, successorOf(after))
  }

  contains(position: string): boolean {
    return position >= this.start && position < this.end
  }

  /** The position of an index row, if it is in the range. */
  positionInRange(fields: string, key: Key): Key | undefined {
    if (!fields.startsWith(this.leading)) return undefined
    const position = positionOf(fields, key)
    return this.contains(position) ? position : undefined
  }

  /** The position of a document that matches; undefined for any other value. */
  positionOf(key: Key, value: Value | undefined): Key | undefined {
    if (value?.type !== 'json') return undefined
    const { equals, least, beyond } = this
    let fields = this.leading
    const matches = this.paths.every((path, at) =>
      someValueAt(value.value, path, (text) => {
        if (at < equals.length) return encodeField(text) === equals[at]
        const whole = at === equals.length ? encodeField(text) : least
        if (whole < least || whole >= beyond) return false
        fields += encodeField(text, FIELD_BYTES_MAX)
        return true
      }),
    )
    return matches ? positionOf(fields, key) : undefined
  }
}

/** The half-open range of encodings, truncated to `bytesMax`, that the next field may have. */
function fieldRange({ lower, upper, startsWith }: IndexQuery, bytesMax: number): [string, string] {
  // Values on both sides of a bound may share its truncated encoding.
  const includes = ({ value, inclusive }: ValueBound): boolean =>
    inclusive || value.length >= bytesMax
  let least: string = BELOW_VALUES
  let beyond = ABOVE_VALUES
  if (lower !== undefined) {
    const encoded = encodeField(lower.value, bytesMax)
    least = includes(lower) ? encoded : successorOf(encoded)
  }
  if (upper !== undefined) {
    const encoded = encodeField(upper.value, bytesMax)
    beyond = includes(upper) ? successorOf(encoded) : encoded
  }
  if (startsWith === undefined) return [least, beyond]
  const prefix = encodeStringPrefix(startsWith, bytesMax)
  return [greater(least, prefix), lesser(beyond, successorOf(prefix))]
}

/** The least string above all that start with `prefix`. */
export function successorOf(prefix: string): string {
  let last = prefix.length - 1
  while (prefix.charCodeAt(last) === 0xff) last--
  if (last < 0) return ABOVE_VALUES
  return prefix.slice(0, last) + String.fromCharCode(prefix.charCodeAt(last) + 1)
}

function lesser(a: string, b: string): string {
  return a < b ? a : b
}

function greater(a: string, b: string): string {
  return a > b ? a : b
}
