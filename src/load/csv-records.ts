/** Reads the rows of a CSV or TSV file, yielding one record per line of the file. */
import { usageError } from '../base/exit.ts'
import { checkValueSize } from '../syntax/value-size.ts'
import { parseValue } from '../syntax/values.ts'
import { checkAccepted, OptionNeeded } from './ambiguity.ts'
import { CsvCells, type CellOptions } from './csv-cells.ts'
import type { CsvLayout, HeaderOptions } from './csv-header.ts'
import { checkedCell, inQuotes } from './csv-quotes.ts'
import { csvRows, neededColumns, type CsvRow, type QuoteOptions } from './csv-rows.ts'
import { isFooter, withTotals } from './csv-totals.ts'
import type { Dialect } from './dialect.ts'
import { plainCell } from './extended-json.ts'
import { FEW_ROWS, type InputRecord } from './record.ts'
import {
  checkUnused,
  isIgnored,
  rowOf,
  warnOfFraction,
  wholeRowOf,
  type Fields,
  type LoadRow,
} from './row.ts'
import { ColumnKinds } from './short-rows.ts'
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
  let firstShortLine: number | undefined
  const kinds = new ColumnKinds(layout.fields.length)
  const onShortRow = ({ line, record }: CsvRow): void => {
    const column = kinds.misplacedIn(record) + 1
    if (column > 0) {
      const problem = `the row is short, and cell ${column} fits only a later column, so add the missing cell`
      checkAccepted('short-rows', options, problem)
    }
    firstShortLine ??= line
    options.warn?.(
      `line ${firstShortLine} is the first with fewer cells than the header; the last cells of such rows are read as empty`,
    )
  }
  const rows = withWidths(
    batches(csvRows(chunks, layout, options), reader.dialect, kinds, options),
    layout,
    options,
  )
  const cellsOf = (row: CsvRow): string[] | undefined =>
    hasContent(row) &&
    !repeatsHeader(row.record, layout.header) &&
    options.accept?.includes('totals') !== true
      ? layout.fields.map((_, column) => row.record[column] ?? '')
      : undefined
  for await (const [row, isTotal] of withTotals(rows, cellsOf, options.isPipe === true)) {
    const parse: InputRecord['parse'] = (bytesMax) => {
      const checks = { width: row.width, reader, onShortRow, isTotal }
      return loadRowOf(row, layout, options, checks, bytesMax)
    }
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
  kinds: ColumnKinds,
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
      kinds.observe(row.record)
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
  readonly onShortRow: (row: CsvRow) => void
  readonly isTotal: boolean
}

function loadRowOf(
  row: CsvRow,
  layout: CsvLayout,
  options: CsvOptions,
  { width, reader, onShortRow, isTotal }: RowChecks,
  bytesMax: number | undefined,
): LoadRow | undefined {
  const { record, raw } = row
  const { fields, header, isPadded, delimiter } = layout
  const cells = raw === undefined ? record : record.map((cell) => checkedCell(cell, raw, delimiter))
  const used = cells.findLastIndex((cell) => CONTENT.test(cell)) + 1
  if (used === 0 || repeatsHeader(cells, header)) return undefined
  if (used > fields.length)
    throw usageError(`expected ${fields.length} columns, found ${used}: ${QUOTE_ADVICE}`)
  if (cells.length < neededColumns(fields, options)) {
    checkShortRow(row, layout, options)
    onShortRow(row)
  }
  // Part of a cell has moved into a column that would otherwise be empty.
  if (cells.length > width && fields.length > 2) {
    const problem = `expected ${width} columns, found ${cells.length}: ${QUOTE_ADVICE}`
    if (options.isPipe !== true) throw usageError(problem)
    throw new OptionNeeded(
      `${problem}; if rows end with a spare delimiter, specify --ignore-column ${width + 1}`,
    )
  }
  if (isTotal) checkAccepted('totals', options, 'this looks like a total or a footer, so remove it')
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
    const members: Member[] = []
    for (const [column, cell] of header.entries()) {
      const name = cell.trim()
      if (name === '' || isIgnored(name, options)) continue
      const text = textAt(column)
      members.push([name, reader.member(column, text, isQuoted(text))])
    }
    return wholeRowOf(members, texts.key!, true, options, bytesMax)
  }
  const text = reader.value(fields.indexOf('value'), texts.value!)
  if (options.json === true || options.document === true) checkValueSize(text, bytesMax)
  const value = parseValue(text, options)
  if (options.json === true) warnOfFraction(text.trim(), value, options)
  return rowOf(texts.key!, value, (field) => texts[field] ?? '', options)
}

function checkUnnamed(column: number, options: CsvOptions): void {
  if (options.valueColumn !== undefined || isIgnored(String(column), options)) return
  throw new OptionNeeded(
    `column ${column} has no name, and would be lost: name it, or drop it with --ignore-column ${column}`,
  )
}

/** Spreadsheets omit empty last cells. Throws a usage error if a row has lost others. */
function checkShortRow(
  { record, isUnended }: CsvRow,
  { fields }: CsvLayout,
  { wholeRow }: CsvOptions,
): void {
  const problem = `expected ${fields.length} columns, found ${record.length}`
  if (isUnended === true)
    throw usageError(
      `${problem}: the input seems cut off; if it is whole, end it with a line break`,
    )
  const isText = record.length === 1 && (wholeRow !== true || isFooter(record[0]!))
  if (isText || record.length <= fields.indexOf('key')) throw usageError(problem)
}

/** Concatenated files repeat their header, possibly with a byte order mark, in the middle. */
function repeatsHeader(cells: readonly string[], header: readonly string[]): boolean {
  const bare = (cell = ''): string => cell.replace(/^\ufeff(?:"(.*)"$)?/, '$1')
  return header.length > 0 && header.every((name, column) => name === bare(cells[column]))
}

function skipped(line: number): InputRecord {
  return { line, size: 0, parse: () => undefined }
}
