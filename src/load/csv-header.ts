/**
 * Detects the header and the delimiter of a CSV file. Rows above the header are treated as titles.
 */
import { parse, type Options } from 'csv-parse/sync'
import { quoted } from '../base/printable.ts'
import { usageError } from '../base/exit.ts'
import { withoutPaddedQuotes } from './csv-quotes.ts'
import { RECORD_BYTES_MAX } from './record.ts'
import { fieldNamed, keyColumnsOf, warnUnused, type Field, type RowOptions } from './row.ts'

export interface CsvLayout {
  readonly delimiter: string
  /** Offset and line of the first row after the header. */
  readonly offset: number
  readonly line: number
  /** Empty for a file without a header. */
  readonly header: readonly string[]
  /** The field of each column; undefined if the column is unnamed or ignored. */
  readonly fields: readonly (Field | undefined)[]
  /** Whether the header names are padded with spaces, in which case cells are trimmed too. */
  readonly isPadded: boolean
}

export const DELIMITERS = [',', ';', '\t', '|']
const COLUMNS_MAX = 16_384
const LINE = /([^\r\n]*)(?:\r\n?|\n|$)/g

/**
 * Cells have one character per byte, as in text-stream.ts, but pass through the parser as UTF-8: in
 * Latin-1 it truncates Unicode spaces to their low byte, and so trims `(`, `)`, `/` and `_`. Column
 * counts are checked later, per row.
 */
export function parserOptions(delimiter: string, ltrim: boolean): Options {
  return {
    delimiter,
    ltrim,
    encoding: 'utf8',
    record_delimiter: ['\r\n', '\n', '\r'],
    relax_column_count: true,
    relax_quotes: true,
    max_record_size: RECORD_BYTES_MAX,
    ignore_last_delimiters: COLUMNS_MAX,
  }
}

/**
 * Derives the layout from the first line of `head` that names both the key and the value column, or
 * returns undefined. Throws a usage error for a header with duplicate columns.
 */
export function layoutByHeader(
  head: string,
  delimiters: readonly string[],
  options: RowOptions,
): CsvLayout | undefined {
  let line = 1
  for (const { 0: whole, 1: text = '', index } of head.matchAll(LINE)) {
    for (const delimiter of delimiters.filter((each) => text.includes(each))) {
      const header = cellsOf(text, delimiter, true).map(withoutPaddedQuotes)
      const names = header.map((cell) => Buffer.from(cell, 'latin1').toString())
      const fields = keyColumnsOf(options)
        .map((keyColumn) => names.map((name) => fieldNamed(name, { ...options, keyColumn })))
        .find((candidate) => candidate.includes('key'))
      if (fields === undefined || !(options.wholeRow ?? fields.includes('value'))) continue
      checkHeader(line, names, fields, options)
      const isPadded = cellsOf(text, delimiter, false).some((cell) => /^ | $/.test(cell))
      const named = fields.slice(0, names.findLastIndex((name) => name.trim() !== '') + 1)
      const place = { offset: index + whole.length, line: line + 1 }
      return { delimiter, header, fields: named, isPadded, ...place }
    }
    line++
  }
  return undefined
}

/** For a file of two columns, key and value. Throws a usage error if the delimiter is ambiguous. */
export function layoutWithoutHeader(head: string, delimiters: readonly string[]): CsvLayout {
  const first = /[^\r\n]+/.exec(head)?.[0] ?? ''
  const fitting = delimiters.filter((each) => cellsOf(first, each, false).length === 2)
  const [delimiter, another] =
    delimiters.length === 1 || first === '' ? delimiters.slice(0, 1) : fitting
  if (delimiter === undefined || another !== undefined) {
    throw usageError('--no-header requires two columns, key and value; specify their --delimiter')
  }
  return { delimiter, offset: 0, line: 1, header: [], fields: ['key', 'value'], isPadded: false }
}

function checkHeader(
  line: number,
  names: readonly string[],
  fields: readonly (Field | undefined)[],
  options: RowOptions,
): void {
  for (const [column, field] of fields.entries()) {
    // Unnamed columns are checked per row, because spreadsheets export empty columns.
    if (names[column]!.trim() === '') continue
    if (options.wholeRow === true && names.indexOf(names[column]!) < column) {
      throw usageError(`line ${line}: the column ${quoted(names[column]!)} is given twice`)
    }
    if (field === undefined) warnUnused(names[column]!, options)
    else if (fields.indexOf(field) < column) {
      throw usageError(`line ${line}: the column ${quoted(field)} is given twice`)
    }
  }
}

function cellsOf(line: string, delimiter: string, ltrim: boolean): string[] {
  try {
    return parse(line, parserOptions(delimiter, ltrim))[0] ?? []
  } catch {
    // A title line may contain unbalanced quotes.
    return []
  }
}
