/** Reads the rows of a CSV or TSV file, yielding one record per line of the file. */
import { usageError } from '../base/exit.ts'
import { textOfBytes } from '../syntax/strict-text.ts'
import { checkValueSize } from '../syntax/value-size.ts'
import { parseValue } from '../syntax/values.ts'
import { CsvCells, type CellOptions } from './csv-cells.ts'
import type { CsvLayout, HeaderOptions } from './csv-header.ts'
import { checkedCell, inQuotes } from './csv-quotes.ts'
import { csvRows, neededColumns, type CsvRow, type QuoteOptions } from './csv-rows.ts'
import { isFooter, Totals } from './csv-totals.ts'
import type { Dialect } from './dialect.ts'
import { plainCell } from './extended-json.ts'
import { FEW_ROWS, type InputRecord } from './record.ts'
import { isIgnored, rowOf, warnOfFraction, wholeRowOf, type Fields, type LoadRow } from './row.ts'
import type { Member } from './target-collection.ts'
import { PAUSE, type Chunks } from './text-stream.ts'

export interface CsvOptions extends HeaderOptions, CellOptions, QuoteOptions {}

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
  let widths: number[] = []
  let width = 0
  const reader = new CsvCells(layout, options)
  const totals = new Totals(options.warn)
  let firstShortLine: number | undefined
  const onShortRow = (line: number): void => {
    firstShortLine ??= line
    options.warn?.(
      `line ${firstShortLine} is the first with fewer cells than the header; the last cells of such rows are read as empty`,
    )
  }
  const parsed = csvRows(chunks, layout, options)
  for await (const rows of batches(parsed, layout, reader.dialect, options)) {
    if (widths.length <= FEW_ROWS) {
      widths = widths.concat(rows.filter(hasContent).map(({ record }) => record.length))
      width = Math.max(usualWidth(widths) ?? 0, layout.header.length)
    }
    const checks = { width, reader, onShortRow }
    for (const row of rows) {
      const parse: InputRecord['parse'] = (bytesMax) => {
        const loaded = loadRowOf(row, layout, options, checks, bytesMax)
        const cells = layout.fields.map((_, column) => row.record[column] ?? '')
        if (loaded !== undefined) totals.add(row.line, cells)
        return loaded
      }
      yield { line: row.line, size: row.size, parse }
      for (let line = row.line + 1; line <= row.lastLine; line++) yield skipped(line)
    }
  }
  totals.end()
}

/**
 * Holds back the first rows, and those from an ambiguous cell on, because later rows show how to
 * read them. When a pipe pauses, it passes on the rows before the first that could be read in two
 * ways. Those after it wait too, because the last row of a key wins and a checkpoint is a line.
 */
async function* batches(
  rows: AsyncIterable<CsvRow | typeof PAUSE>,
  { header, fields }: CsvLayout,
  dialect: Dialect,
  { warn }: CsvOptions,
): AsyncGenerator<CsvRow[]> {
  const held: CsvRow[] = []
  let bytes = 0
  let count = 0
  const release = (isShort: boolean, endLine = Infinity): CsvRow[] => {
    const end = held.findIndex(({ line }) => line >= endLine)
    const batch = held.splice(0, end === -1 ? held.length : end)
    for (const { size } of batch) bytes -= size
    try {
      dialect.settle(isShort, endLine)
    } catch (error) {
      held.length = 0
      throw error
    }
    return batch
  }
  // The first rows show whether an extra cell is a usual last delimiter, or a fault.
  const isWide = (row: CsvRow): boolean =>
    fields.length > 2 &&
    row.record.length > header.length &&
    hasContent(row) &&
    !row.record.slice(fields.length).some((cell) => CONTENT.test(cell))
  try {
    for await (const row of rows) {
      if (row === PAUSE) {
        const open = dialect.firstOpen()
        const wide = count <= FEW_ROWS ? held.find(isWide) : undefined
        if (open !== undefined) {
          warn?.(
            `rows wait from line ${open.line} until later ones show how to read ${open.text}; to avoid that, specify ${open.choices}`,
          )
        } else if (wide !== undefined) {
          warn?.(
            `rows wait from line ${wide.line} until ${FEW_ROWS + 1} show whether its last delimiter is spare, or one of its cells lacks quotes; to avoid that, end the header with as many delimiters as the rows`,
          )
        }
        yield release(false, Math.min(open?.line ?? Infinity, wide?.line ?? Infinity))
        continue
      }
      dialect.observe(row.line, row.record)
      held.push(row)
      bytes += row.size
      if (hasContent(row)) count++
      const mustWait = count <= FEW_ROWS || dialect.needsMoreRows
      if (!mustWait || bytes >= LOOK_AHEAD_BYTES) yield release(false)
    }
  } catch (error) {
    if (held.length > 0) yield release(false)
    throw error
  }
  yield release(count <= FEW_ROWS)
}

/** Some programs end each row, but not the header, with a delimiter. */
function usualWidth(widths: readonly number[]): number | undefined {
  return widths.length <= FEW_ROWS
    ? widths[0]
    : widths.toSorted((a, b) => a - b)[widths.length >> 1]
}

function hasContent({ record }: CsvRow): boolean {
  return record.some((cell) => CONTENT.test(cell))
}

interface RowChecks {
  /** Maximum number of cells in a row, including empty ones. */
  readonly width: number
  readonly reader: CsvCells
  readonly onShortRow: (line: number) => void
}

function loadRowOf(
  row: CsvRow,
  layout: CsvLayout,
  options: CsvOptions,
  { width, reader, onShortRow }: RowChecks,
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
    onShortRow(row.line)
  }
  // Part of a cell has moved into a column that would otherwise be empty.
  if (cells.length > width && fields.length > 2) {
    throw usageError(`expected ${width} columns, found ${cells.length}: ${QUOTE_ADVICE}`)
  }
  const textAt = (column: number, what: string): string => {
    const cell = cells[column] ?? ''
    const text = textOfBytes(
      Buffer.from(options.target ? plainCell(cell) : cell, 'latin1'),
      what,
      'save the file as UTF-8',
    )
    return isPadded && raw?.includes(inQuotes(cell)) !== true ? text.trimEnd() : text
  }
  const texts: Fields = {}
  for (const [column, field] of fields.entries()) {
    if (field === undefined) {
      const isUnnamed = !CONTENT.test(header[column]!) && CONTENT.test(cells[column] ?? '')
      if (isUnnamed && options.valueColumn === undefined) {
        options.warn?.(`column ${column + 1} is ignored: it has no name`)
      }
      continue
    }
    texts[field] = textAt(column, `the ${field}`)
  }
  if (options.wholeRow === true) {
    const members = header.flatMap((cell, column): Member[] => {
      const name = textOfBytes(
        Buffer.from(cell, 'latin1'),
        'the header',
        'save the file as UTF-8',
      ).trim()
      if (name === '' || isIgnored(name, options)) return []
      const text = textAt(column, `column ${column + 1}`)
      return [[name, reader.member(column, text, raw?.includes(inQuotes(text)) === true)]]
    })
    return wholeRowOf(members, texts.key!, true, options, bytesMax)
  }
  const text = reader.value(fields.indexOf('value'), texts.value!)
  if (options.json === true || options.document === true) checkValueSize(text, bytesMax)
  const value = parseValue(text, options)
  if (options.json === true) warnOfFraction(text.trim(), value, options)
  return rowOf(texts.key!, value, (field) => texts[field] ?? '', options)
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
  const bare = (cell = ''): string => cell.replace(/^\xef\xbb\xbf(?:"(.*)"$)?/, '$1')
  return header.length > 0 && header.every((name, column) => name === bare(cells[column]))
}

function skipped(line: number): InputRecord {
  return { line, size: 0, parse: () => undefined }
}
