/** Reads the rows of a CSV or TSV file, yielding one record per line of the file. */
import { usageError } from '../base/exit.ts'
import { checkValueSize } from '../syntax/value-size.ts'
import { parseValue } from '../syntax/values.ts'
import { checkAccepted, OptionNeeded } from './ambiguity.ts'
import { CsvCells, type CellOptions } from './csv-cells.ts'
import type { CsvLayout, HeaderOptions } from './csv-header.ts'
import { checkedCell, inQuotes } from './csv-quotes.ts'
import { csvRows, type CsvRow, type QuoteOptions } from './csv-rows.ts'
import { isFooter, Totals } from './csv-totals.ts'
import type { Dialect } from './dialect.ts'
import { plainCell } from './extended-json.ts'
import { FEW_ROWS, type InputRecord } from './record.ts'
import {
  checkUnused,
  isIgnored,
  keyPartOfCell,
  OPTIONAL,
  rowOf,
  warnOfFraction,
  wholeRowOf,
  type Fields,
  type LoadRow,
} from './row.ts'
import { keyOfParts } from './row-keys.ts'
import type { Member } from './target-collection.ts'
import { PAUSE, type Chunks } from './text-stream.ts'

export interface CsvOptions extends HeaderOptions, CellOptions, QuoteOptions {
  /** Whether a producer may still be writing the input, so that no row waits for later ones. */
  readonly isPipe?: boolean
}

/** Bounds the input that is held back, and with it the memory. */
const LOOK_AHEAD_BYTES = 8 << 20
const CONTENT = /[^ \t\x1a]/
const QUOTE_ADVICE = 'put a cell that contains the delimiter in quotes'

/** @param chunks the input after the header */
export async function* csvRecords(
  chunks: Chunks,
  layout: CsvLayout,
  options: CsvOptions,
): AsyncGenerator<InputRecord> {
  for (let line = 1; line < layout.line; line++) yield skipped(line)
  const reader = new CsvCells(layout, options)
  const rows = withWidths(
    batches(csvRows(chunks, layout, options), reader.dialect, options),
    layout,
    options,
  )
  const totals = options.accept?.includes('totals') === true ? undefined : new Totals()
  let number = 0
  for await (const row of rows) {
    const isRow = hasContent(row) && !repeatsHeader(row.record, layout.header)
    if (isRow) number++
    const isTotal = isRow && totals?.add(row.record.slice(0, layout.fields.length)) === true
    const checks = { width: row.width, reader, number, isTotal }
    const parse: InputRecord['parse'] = (bytesMax) =>
      loadRowOf(row, layout, options, checks, bytesMax)
    yield { line: row.line, size: row.size, parse }
    for (let line = row.line + 1; line <= row.lastLine; line++) yield skipped(line)
  }
}

/**
 * Holds back the first rows of a file, and those from an ambiguous cell on, because later rows show
 * how to read them. Each row of a pipe is read as if the input ended with it.
 */
async function* batches(
  rows: AsyncIterable<CsvRow | typeof PAUSE>,
  dialect: Dialect,
  { isPipe = false }: CsvOptions,
): AsyncGenerator<CsvRow[]> {
  const held: CsvRow[] = []
  let bytes = 0
  let count = 0
  const release = (isShort: boolean): CsvRow[] => {
    const batch = held.splice(0)
    bytes = 0
    dialect.settle(isShort)
    return batch
  }
  try {
    for await (const row of rows) {
      if (row === PAUSE) continue
      dialect.observe(row.line, row.record)
      held.push(row)
      bytes += row.size
      if (hasContent(row)) count++
      const mustWait = count <= FEW_ROWS || dialect.needsMoreRows
      if (isPipe) yield release(count <= FEW_ROWS)
      else if (!mustWait || bytes >= LOOK_AHEAD_BYTES) yield release(false)
    }
  } catch (error) {
    if (held.length > 0) yield release(false)
    throw error
  }
  yield release(count <= FEW_ROWS)
}

/**
 * Adds the number of cells that a row may have. Some programs end each row, but not the header,
 * with a delimiter. The first rows of a file show that; a pipe needs an option.
 */
async function* withWidths(
  all: AsyncIterable<CsvRow[]>,
  { header }: CsvLayout,
  options: CsvOptions,
): AsyncGenerator<CsvRow & { readonly width: number }> {
  let widths: number[] = []
  let width = header.length
  while (isIgnored(String(width + 1), options)) width++
  const stated = width
  for await (const rows of all) {
    if (options.isPipe !== true && widths.length <= FEW_ROWS) {
      widths = widths.concat(rows.filter(hasContent).map(({ record }) => record.length))
      width = Math.max(stated, widths.toSorted((a, b) => a - b)[(widths.length - 1) >> 1] ?? 0)
    }
    for (const row of rows) yield Object.assign(row, { width })
  }
}

function hasContent({ record }: CsvRow): boolean {
  return record.some((cell) => CONTENT.test(cell))
}

interface RowChecks {
  /** Maximum number of cells in a row, including empty ones. */
  readonly width: number
  readonly reader: CsvCells
  /** Counts the rows from 1. */
  readonly number: number
  readonly isTotal: boolean
}

function loadRowOf(
  row: CsvRow,
  layout: CsvLayout,
  options: CsvOptions,
  { width, reader, number, isTotal }: RowChecks,
  bytesMax: number | undefined,
): LoadRow | undefined {
  const { record, raw } = row
  const { fields, header, keyColumns, isPadded, delimiter } = layout
  const cells = raw === undefined ? record : record.map((cell) => checkedCell(cell, raw, delimiter))
  const used = cells.findLastIndex((cell) => CONTENT.test(cell)) + 1
  if (used === 0 || repeatsHeader(cells, header)) return undefined
  if (used > fields.length)
    throw usageError(`expected ${fields.length} columns, found ${used}: ${QUOTE_ADVICE}`)
  if (cells.length < fields.length) checkShortRow(row, layout, options)
  // Part of a cell has moved into a column that would otherwise be empty.
  if (cells.length > width && fields.length > 2) {
    const problem = `expected ${width} columns, found ${cells.length}: ${QUOTE_ADVICE}`
    if (options.isPipe !== true) throw usageError(problem)
    throw new OptionNeeded(
      `${problem}; if rows end with a spare delimiter, specify --ignore-column ${width + 1}`,
    )
  }
  if (isTotal)
    checkAccepted('totals', options, 'this row is a total of the rows above, so remove it')
  const hasQuotes = raw?.includes('"') === true
  const isQuoted = (cell: string): boolean => hasQuotes && raw.includes(inQuotes(cell))
  const textAt = (column: number): string => {
    const cell = cells[column] ?? ''
    const text = options.target ? plainCell(cell) : cell
    return isPadded && !isQuoted(cell) ? text.trimEnd() : text
  }
  const texts: Fields = {}
  for (const [column, field] of fields.entries()) {
    const name = header[column]?.trim() ?? ''
    if (field !== undefined) texts[field] = textAt(column)
    else if (!CONTENT.test(cells[column] ?? '')) continue
    else if (name === '') checkUnnamed(column + 1, options)
    else if (options.wholeRow !== true) checkUnused(name, options)
  }
  if (options.wholeRow === true) {
    const members = new Map<number, Member>()
    for (const [column, cell] of header.entries()) {
      const name = cell.trim()
      if (!keyColumns.includes(column) && (name === '' || isIgnored(name, options))) continue
      const text = textAt(column)
      members.set(column, [name, reader.member(column, text, isQuoted(text))])
    }
    const parts = keyColumns.map((column) => {
      const [name, json] = members.get(column)!
      return keyPartOfCell(textAt(column), json, name, options)
    })
    const key = keyOfParts(parts, number, options)
    return wholeRowOf([...members.values()], key, true, options, bytesMax)
  }
  const key = keyOfParts(keyColumns.map(textAt), number, options)
  const text = reader.value(fields.indexOf('value'), texts.value!)
  if (options.json === true || options.document === true) checkValueSize(text, bytesMax)
  const value = parseValue(text, options)
  if (options.json === true) warnOfFraction(text.trim(), value, options)
  return rowOf(key, value, (field) => texts[field] ?? '', options)
}

function checkUnnamed(column: number, options: CsvOptions): void {
  if (options.valueColumn !== undefined || isIgnored(String(column), options)) return
  throw new OptionNeeded(
    `column ${column} has no name, and would be lost: name it, or drop it with --ignore-column ${column}`,
  )
}

/**
 * Some spreadsheets omit empty last cells. But a short row may also have lost a cell in its middle,
 * which moves the later ones to other columns, and nothing in the file tells which has happened.
 */
function checkShortRow(
  { record, isUnended }: CsvRow,
  { fields }: CsvLayout,
  options: CsvOptions,
): void {
  const omitsOptional = fields.slice(record.length).every((it) => it && OPTIONAL.includes(it))
  if (omitsOptional && !fields.includes(undefined)) return
  const problem = `expected ${fields.length} columns, found ${record.length}`
  if (isUnended === true)
    throw usageError(
      `${problem}: the input seems cut off; if it is whole, end it with a line break`,
    )
  const isText = record.length === 1 && (options.wholeRow !== true || isFooter(record[0]!))
  if (isText || record.length <= fields.lastIndexOf('key')) throw usageError(problem)
  checkAccepted('short-rows', options, `${problem}, so cells may be in the wrong column`)
}

/** Concatenated files repeat their header, possibly with a byte order mark, in the middle. */
function repeatsHeader(cells: readonly string[], header: readonly string[]): boolean {
  const bare = (cell = ''): string => cell.replace(/^\ufeff(?:"(.*)"$)?/, '$1')
  return header.length > 0 && header.every((name, column) => name === bare(cells[column]))
}

function skipped(line: number): InputRecord {
  return { line, size: 0, parse: () => undefined }
}
