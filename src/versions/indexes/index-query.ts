/**
 * What a query asks of an index, and which documents match it.
 *
 * A document's *position* in an index is the encoding of its fields (field-values.ts), followed by
 * its escaped key. Positions compare as strings. They may lack the end of a value, so a range of
 * them only names candidates, and the whole values decide.
 */
import { endOfPrefix, type Key } from '../../base/ids.ts'
import type { Value } from '../value.ts'
import type { IndexQuery, ValueBound } from './types.ts'
import { escapeKey } from '../../base/escape-key.ts'
import { someValueAt } from './document-fields.ts'
import {
  ABOVE_VALUES,
  BELOW_VALUES,
  encodeStringPrefix,
  sortedBytesOf,
  TYPE_RANGES,
} from './field-values.ts'
import { IndexLayout } from './index-layout.ts'
import { hasHashOf, OVERFLOW } from './overflow-rows.ts'

export function positionOf(fields: string, key: Key): Key {
  return (fields + escapeKey(key)) as Key
}

export class QueryFilter {
  /** All matches have positions in [start, end). */
  readonly start: string
  readonly end: string
  /** The same range for index rows, which may be truncated. */
  readonly rowStart: string
  readonly rowEnd: string
  readonly layout: IndexLayout
  private readonly values: readonly string[]
  private overflow: string | undefined
  /** Whole encodings. */
  private readonly equals: readonly string[]
  /** How the positions of all matches start. */
  private readonly leading: string
  /** The whole encoding of the next field must be in [least, beyond). */
  private readonly least: string
  private readonly beyond: string

  constructor(query: IndexQuery, reverse: boolean) {
    const { equals, after } = query
    const layout = (this.layout = new IndexLayout(query))
    this.values = equals
    this.equals = equals.map((text, at) => layout.whole(text, at))
    this.leading = layout.leading(equals)
    ;[this.least, this.beyond] = wholeRange(query, layout)
    const hasNext = equals.length < layout.paths.length
    const [least, beyond] = sortedRange(query, layout)
    this.start = hasNext ? this.leading + least : this.leading
    this.end = hasNext ? this.leading + beyond : successorOf(this.leading)
    if (after !== undefined && reverse) this.end = lesser(this.end, after)
    else if (after !== undefined) this.start = greater(this.start, successorOf(after))
    this.rowStart = layout.truncatedPartOf(this.start) ?? this.start
    const lastPart = layout.truncatedPartOf(this.end)
    this.rowEnd = lastPart === undefined ? this.end : successorOf(lastPart)
  }

  /** The overflow row that a document would have for the wanted element alone. */
  get overflowRow(): string {
    return (this.overflow ??= this.layout.overflowRowOf(this.values))
  }

  /** Whether this is an overflow row or a truncated one, and its document may match. */
  needsDocument(fields: string): boolean {
    if (fields.startsWith(OVERFLOW)) return hasHashOf(fields, this.overflowRow)
    const part = this.layout.truncatedPartOf(fields)
    return part !== undefined && part >= this.rowStart && part < this.rowEnd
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
    const { equals, least, beyond, layout } = this
    let fields = this.leading
    const matches = layout.paths.every((path, at) =>
      someValueAt(value.value, path, (text) => {
        if (at < equals.length) return layout.whole(text, at) === equals[at]
        const whole = at === equals.length ? layout.whole(text, at) : least
        if (whole < least || whole >= beyond) return false
        fields += layout.sorted(text, at)
        return true
      }),
    )
    return matches ? positionOf(fields, key) : undefined
  }
}

/** Half-open. */
type Range = readonly [string, string]

/** The whole encodings that the field after those of `equals` may have. */
function wholeRange(query: IndexQuery, layout: IndexLayout): Range {
  return fieldRange(query, Infinity, ({ value, inclusive }) => {
    return { value: layout.whole(value, query.equals.length), inclusive }
  })
}

/** The encodings by which those values sort. */
function sortedRange(query: IndexQuery, layout: IndexLayout): Range {
  const field = query.equals.length
  const bytesMax = sortedBytesOf(query.types?.[field])
  return fieldRange(query, bytesMax, ({ value, inclusive }) => {
    // Values on both sides of a bound may share its first bytes.
    const sorted = layout.sorted(value, field)
    return { value: sorted, inclusive: inclusive || sorted.length >= bytesMax }
  })
}

function fieldRange(
  { types, equals, lower, upper, startsWith }: IndexQuery,
  bytesMax: number,
  encode: (bound: ValueBound) => ValueBound,
): Range {
  const type = (lower ?? upper) && types?.[equals.length]
  let [least, beyond]: Range = type ? TYPE_RANGES[type] : [BELOW_VALUES, ABOVE_VALUES]
  if (lower !== undefined) {
    const { value, inclusive } = encode(lower)
    least = inclusive ? value : successorOf(value)
  }
  if (upper !== undefined) {
    const { value, inclusive } = encode(upper)
    beyond = inclusive ? successorOf(value) : value
  }
  if (startsWith === undefined) return [least, beyond]
  const prefix = encodeStringPrefix(startsWith, bytesMax)
  return [greater(least, prefix), lesser(beyond, successorOf(prefix))]
}

/** The least string above all that start with `prefix`. */
export function successorOf(prefix: string): string {
  return endOfPrefix(prefix as Key) || ABOVE_VALUES
}

function lesser(a: string, b: string): string {
  return a < b ? a : b
}

function greater(a: string, b: string): string {
  return a > b ? a : b
}
