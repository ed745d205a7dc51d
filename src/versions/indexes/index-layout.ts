/**
 * The rows that a document has in an index, whose size is bounded in two ways. A row with long
 * values is *truncated*: it tells only how the document's position starts. A document with very
 * many elements has overflow rows (overflow-rows.ts).
 */
import type { Key } from '../../base/ids.ts'
import type { Value } from '../value.ts'
import type { IndexShape } from './types.ts'
import { pathsOf, someValueAt, WILDCARD, type FieldPath } from './document-fields.ts'
import { encodeField, endOfEncoding, sortedBytesOf } from './field-values.ts'
import { BUCKETS, overflowRowsOf } from './overflow-rows.ts'

/** A row holds this many bytes of its fields. One more byte marks it as truncated. */
export const ROW_FIELD_BYTES = 1024
/** A document whose rows in one index would have more bytes gets overflow rows. */
const DOCUMENT_BYTES_MAX = 256 << 10
/** The bytes of a row besides its fields and the document's key. */
const ROW_OVERHEAD_BYTES = 20
const NO_ROWS: readonly string[] = []

export class IndexLayout {
  readonly paths: readonly FieldPath[]
  /** The field with `*`; -1 if there is none. */
  private readonly starred: number
  private readonly types: IndexShape['types']

  constructor({ fields, types }: IndexShape) {
    this.paths = pathsOf(fields)
    this.starred = this.paths.findIndex((path) => path.includes(WILDCARD))
    this.types = types
  }

  /** The encoding by which a value of this field is compared with those of a filter. */
  whole(text: string, field: number): string {
    return encodeField(text, this.types?.[field])
  }

  /** The encoding by which a value of this field sorts. */
  sorted(text: string, field: number): string {
    const type = this.types?.[field]
    return encodeField(text, type, sortedBytesOf(type))
  }

  /** How the positions start whose first fields have these values. */
  leading(values: readonly string[]): string {
    return values.map((text, field) => this.sorted(text, field)).join('')
  }

  /** The encoded fields of each row. Only documents have rows. */
  rowsOf(key: Key, value: Value | undefined): readonly string[] {
    if (value?.type !== 'json') return NO_ROWS
    const { starred } = this
    const elements = new Set<string>()
    let [before, after] = ['', '']
    this.paths.forEach((path, field) => {
      someValueAt(value.value, path, (text) => {
        const encoded = this.sorted(text, field)
        if (field < starred) before += encoded
        else if (field > starred) after += encoded
        else elements.add(encoded)
        return false
      })
    })
    if (starred < 0) return [truncated(after)]
    const [first, last] = [truncated(before), truncated(after)]
    const rows = new Set<string>()
    let bytes = 0
    for (const element of elements) {
      const row = truncated(first + element + last)
      bytes += row.length + key.length + ROW_OVERHEAD_BYTES
      if (bytes > DOCUMENT_BYTES_MAX && elements.size > BUCKETS)
        return overflowRowsOf(before, elements)
      rows.add(row)
    }
    return [...rows]
  }

  /** The overflow row of a document that has only these values in its first fields. */
  overflowRowOf(values: readonly string[]): string {
    return overflowRowsOf('', [this.leading(values.slice(0, this.starred + 1))])[0]!
  }

  /**
   * The bytes that a truncated row keeps of this position, or of these fields; undefined if the row
   * has the whole position.
   */
  truncatedPartOf(position: string): string | undefined {
    if (position.length <= ROW_FIELD_BYTES) return undefined
    const part = position.slice(0, ROW_FIELD_BYTES)
    const end = this.paths.reduce((start) => endOfEncoding(part, start), 0)
    return end === Infinity ? part : undefined
  }
}

function truncated(fields: string): string {
  if (fields.length <= ROW_FIELD_BYTES) return fields
  // A copy, because a slice would keep the whole string in memory.
  return Buffer.from(`${fields.slice(0, ROW_FIELD_BYTES)}\x00`, 'latin1').toString('latin1')
}
