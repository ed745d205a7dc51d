/** Detects the header and the delimiter of a CSV file. */
import { parse, type Options } from 'csv-parse/sync'
import { quoted } from '../base/printable.ts'
import { usageError } from '../base/exit.ts'
import { pathOf } from '../versions/json/text.ts'
import { inQuotes, withoutPaddedQuotes } from './csv-quotes.ts'
import { rivalHeader } from './csv-titles.ts'
import { FEW_ROWS, RECORD_BYTES_MAX } from './record.ts'
import { keyChoicesOf } from './row-keys.ts'
import { fieldNamed, isAmong, isIgnored, type Field, type RowOptions } from './row.ts'
import { lineEndsIn } from './text-stream.ts'

export interface HeaderOptions extends RowOptions {
  /** Counted from 1. Undefined detects it. */
  readonly headerLine?: number | undefined
}

export interface CsvLayout {
  readonly delimiter: string
  /** Offset and line of the first row after the header. */
  readonly offset: number
  readonly line: number
  /** Empty for a file without a header. */
  readonly header: readonly string[]
  /** The field of each column; undefined if the column is unnamed or ignored. */
  readonly fields: readonly (Field | undefined)[]
  /** The columns that form the key, in its order. */
  readonly keyColumns: readonly number[]
  /** Whether the header names are padded with spaces, in which case cells are trimmed too. */
  readonly isPadded: boolean
  /** Whether the header has quotation marks. */
  readonly isQuoted: boolean
}

export const DELIMITERS = [',', ';', '\t', '|']
const COLUMNS_MAX = 16_384
const LINE = /([^\r\n]*)(?:\r\n?|\n|$)/g
/** A line, continued where a quoted name is wrapped. */
const WRAPPED_LINE = /^((?:[^"\r\n]|"[^"]{0,200}")*)(?:\r\n?|\n|$)/
/** The number of lines after a header that show whether it is one. */
export const SAMPLE_LINES = 20

/** Column counts are checked later, per row. */
export function parserOptions(delimiter: string, ltrim: boolean): Options {
  return {
    delimiter,
    ltrim,
    record_delimiter: ['\r\n', '\n', '\r'],
    relax_column_count: true,
    relax_quotes: true,
    max_record_size: RECORD_BYTES_MAX,
    ignore_last_delimiters: COLUMNS_MAX,
  }
}

/**
 * Derives the layout from the first line of `head` that names both the key and the value column, or
 * returns undefined. Throws a usage error for a header with duplicate columns, and if an earlier
 * line could be the header.
 */
export function layoutByHeader(
  head: string,
  delimiters: readonly string[],
  options: HeaderOptions,
): CsvLayout | undefined {
  const lines = [...head.matchAll(LINE)]
  for (const [at, { index, 0: single, 1: first = '' }] of lines.entries()) {
    const line = at + 1
    if (line !== (options.headerLine ?? line)) continue
    const isOpen = first.split('"').length % 2 === 0
    const wrapped = isOpen ? WRAPPED_LINE.exec(head.slice(index)) : null
    for (const delimiter of delimiters) {
      const [whole, text = ''] =
        wrapped && isWellQuoted(wrapped[1]!, delimiter) ? wrapped : [single, first]
      if (!text.includes(delimiter) && options.numberRows !== true) continue
      const names = cellsOf(text, delimiter, true).map(withoutPaddedQuotes)
      const keyColumns = keyChoicesOf(options)
        .map((parts) => parts.map((part) => columnOf(part, names)))
        .find((columns) => !columns.includes(-1))
      if (keyColumns === undefined) continue
      const keyColumn = keyColumns.map((column) => names[column]!)
      const fields = names.map((name) => fieldNamed(name, { ...options, keyColumn }))
      if (!(options.wholeRow ?? fields.includes('value'))) continue
      if (options.headerLine === undefined && at > 0) {
        const texts = lines.slice(0, line + SAMPLE_LINES).map((match) => match[1]!)
        checkTitles(texts.with(at, text), at, { delimiter, fields }, delimiters, options)
      }
      checkHeader(line, names, fields, options)
      const isPadded = cellsOf(text, delimiter, false).some((cell) => /^ | $/.test(cell))
      const named = fields.slice(0, names.findLastIndex((name) => name.trim() !== '') + 1)
      const place = { offset: index + whole.length, line: line + 1 + lineEndsIn(text) }
      return {
        delimiter,
        header: names,
        fields: named,
        keyColumns,
        isPadded,
        isQuoted: text.includes('"'),
        ...place,
      }
    }
  }
  return undefined
}

/** The column with this name or, failing that, `a.b` for the JSON Pointer `/a/b`; -1 for none. */
function columnOf(wanted: string, names: readonly string[]): number {
  const named = (spelling: string): number => names.findIndex((name) => isAmong(name, [spelling]))
  const column = named(wanted)
  return column >= 0 ? column : named(pathOf(wanted)?.join('.') ?? wanted)
}

/** The text of each line, with the following lines where a quoted cell continues on them. */
export function headerTexts(head: string, delimiters: readonly string[]): string[] {
  return [...head.matchAll(LINE)].map(({ index, 1: text = '' }) => {
    if (text.split('"').length % 2 === 1) return text
    const wrapped = WRAPPED_LINE.exec(head.slice(index))?.[1] ?? text
    return delimiters.some((each) => isWellQuoted(wrapped, each)) ? wrapped : text
  })
}

/** Whether the line breaks are in quoted cells, and not after a title's stray quotation mark. */
function isWellQuoted(text: string, delimiter: string): boolean {
  const wrapped = cellsOf(text, delimiter, true).filter((cell) => lineEndsIn(cell) > 0)
  return wrapped.length > 0 && wrapped.every((cell) => text.includes(inQuotes(cell)))
}

/** Reports the lines above the header. Throws a usage error unless they are titles. */
function checkTitles(
  lines: readonly string[],
  at: number,
  { delimiter, fields }: Pick<CsvLayout, 'delimiter' | 'fields'>,
  delimiters: readonly string[],
  options: RowOptions,
): void {
  const header = lines[at]!
  const titles = lines.slice(0, at).map((text) => (/^"?sep=."?$/.test(text) ? '' : text))
  const namesSeveral = fields.filter((it) => it === 'key' || it === 'value').length > 1
  // A row may also name the key column inside a cell, between other delimiters.
  for (const each of delimiters.filter((it) => header.includes(it))) {
    const isSpaced = (text: string): boolean =>
      text
        .split(each)
        .slice(1)
        .every((it) => it.startsWith(' '))
    const isProse = (text: string): boolean =>
      /^(?:#|\/\/|--) /.test(text) ||
      (each === delimiter
        ? isSpaced(text) && !header.replace(/"[^"]*"/g, '').includes(`${each} `)
        : isSpaced(text) || text.split(delimiter).length >= fields.length)
    const table = [
      ...titles.map((text) => (isProse(text) ? text.slice(0, 1) : text)),
      ...lines.slice(at),
    ].map((text) => cellsOf(text, each, true).map((cell) => cell.trim()))
    const keyColumn = each === delimiter ? fields.indexOf('key') : -1
    const rival = rivalHeader(table, at, keyColumn, namesSeveral)
    if (rival === undefined) continue
    const columns = options.wholeRow === true ? '--key-column' : '--key-column and --value-column'
    throw usageError(
      `line ${rival + 1} looks like the header, but only line ${at + 1} names the key column\n` +
        `name the columns of line ${rival + 1} with ${columns}, or skip to line ${at + 1} with --header-line ${at + 1}`,
    )
  }
  const isFilled = (text: string): boolean => text.replaceAll(delimiter, '').trim() !== ''
  const [first, last] = [titles.findIndex(isFilled) + 1, titles.findLastIndex(isFilled) + 1]
  if (first === 0) return
  const skipped = first === last ? `line ${first} is` : `lines ${first} to ${last} are`
  options.warn?.(`${skipped} skipped: the header is line ${at + 1}`)
}

/** For a file of two columns, key and value. Throws a usage error if the delimiter is ambiguous. */
export function layoutWithoutHeader(head: string, delimiters: readonly string[]): CsvLayout {
  const first = /[^\r\n]+/.exec(head)?.[0] ?? ''
  const fitting = delimiters.filter((each) => {
    const width = cellsOf(first, each, false).length
    const rows = rowsOf(head, { ...parserOptions(each, false), skip_empty_lines: true })
    if (rows.length <= FEW_ROWS) return width === 2
    return width > 1 && rows.filter((cells) => cells.length === 2).length > rows.length / 2
  })
  const [delimiter, another] =
    delimiters.length === 1 || first === '' ? delimiters.slice(0, 1) : fitting
  if (delimiter === undefined || another !== undefined) {
    throw usageError('--no-header requires two columns, key and value; specify their --delimiter')
  }
  return {
    delimiter,
    offset: 0,
    line: 1,
    header: [],
    fields: ['key', 'value'],
    keyColumns: [0],
    isPadded: false,
    isQuoted: false,
  }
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
    if (field === undefined && isIgnored(names[column]!, options)) continue
    if (options.wholeRow === true && names.indexOf(names[column]!) < column) {
      throw usageError(`line ${line}: the column ${quoted(names[column]!)} is given twice`)
    }
    if (field !== undefined && isAmong(names[column]!, names.slice(0, column))) {
      throw usageError(`line ${line}: the column ${quoted(field)} is given twice`)
    }
  }
}

export function cellsOf(line: string, delimiter: string, ltrim: boolean): string[] {
  return rowsOf(line, parserOptions(delimiter, ltrim))[0] ?? []
}

/** The first rows; none if the text ends inside of quotation marks, as a title may. */
function rowsOf(text: string, options: Options): string[][] {
  try {
    return parse(text, { ...options, to: FEW_ROWS + 1 })
  } catch {
    return []
  }
}
