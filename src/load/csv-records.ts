/** Reads the rows of a CSV or TSV file, yielding one record per line of the file. */
import { finished } from 'node:stream/promises'
import { CsvError, parse } from 'csv-parse'
import { usageError } from '../base/exit.ts'
import { textOfBytes } from '../syntax/strict-text.ts'
import { checkValueSize } from '../syntax/value-size.ts'
import { parseValue } from '../syntax/values.ts'
import { CsvCells, type CellOptions } from './csv-cells.ts'
import { parserOptions, type CsvLayout, type HeaderOptions } from './csv-header.ts'
import { checkedCell, enclosedRows, inQuotes, isQuotedRow, type QUOTE_MODES } from './csv-quotes.ts'
import { Totals } from './csv-totals.ts'
import { DialectChanged } from './dialect.ts'
import { plainCell } from './extended-json.ts'
import { RECORD_BYTES_MAX, recordTooLong, type InputRecord } from './record.ts'
import { isIgnored, rowOf, warnOfFraction, wholeRowOf, type Fields, type LoadRow } from './row.ts'
import type { Member } from './target-collection.ts'
import { lineEndsIn, type Chunks } from './text-stream.ts'

export interface CsvOptions extends HeaderOptions, CellOptions {
  /** Undefined means `csv`, except in the TSV rows that `enclosedRows` finds. */
  readonly quotes?: (typeof QUOTE_MODES)[number] | undefined
}

interface ParsedRow {
  readonly record: readonly string[]
  /** The text of the row; undefined if its quotation marks were not interpreted. */
  readonly raw?: string
}

class RowTooLong extends Error {}

const CONTENT = /[^ \t\x1a]/
const QUOTE_ADVICE = 'put a cell that contains the delimiter in quotes'
const NEVER_CLOSED = 'a quotation mark is never closed; if it is text, use --quotes literal'
const QUOTES_KEPT =
  'quotation marks that would join several TSV rows are read as text; --quotes csv joins the rows'
const LINES_JOINED =
  'a quoted TSV cell contains tabs and line breaks; if those lines are rows, use --quotes literal'
const QUOTES_REMOVED =
  'quotation marks around TSV cells are removed; --quotes literal reads them as text'

/** @param chunks the input after the header */
export async function* csvRecords(
  chunks: Chunks,
  layout: CsvLayout,
  options: CsvOptions,
): AsyncGenerator<InputRecord> {
  let line = 1
  while (line < layout.line) yield skipped(line++)
  let width = 0
  const reader = new CsvCells(layout, options)
  const totals = new Totals(options.warn)
  const parsed = parsedRows(chunks, layout, options.quotes === 'literal')
  const isAmbiguous = layout.delimiter === '\t' && options.quotes === undefined
  const rows = isAmbiguous ? tsvRows(parsed, layout, options) : parsed
  try {
    for await (const row of reader.dialect.observed(rows)) {
      const cells = row.record
      // Some programs end each row, but not the header, with a delimiter.
      if (width === 0 && cells.some((cell) => CONTENT.test(cell))) {
        width = Math.max(cells.length, layout.header.length)
      }
      const text = cells.join(',')
      const next = line + 1 + lineEndsIn(text)
      const start = line++
      const parse: InputRecord['parse'] = (bytesMax) => {
        const loaded = loadRowOf(row, layout, options, { width, reader, bytesMax })
        if (loaded !== undefined) totals.add(start, cells.slice(0, layout.fields.length))
        return loaded
      }
      yield { line: start, size: text.length + 1, parse }
      while (line < next) yield skipped(line++)
    }
    totals.end()
  } catch (error) {
    if (error instanceof RowTooLong) throw recordTooLong(line)
    if (error instanceof DialectChanged) throw usageError(`line ${line}: ${error.message}`)
    if (!(error instanceof CsvError)) throw error
    if (error.code === 'CSV_MAX_RECORD_SIZE') throw recordTooLong(line)
    const isOpen = error.code === 'CSV_QUOTE_NOT_CLOSED'
    throw usageError(`line ${line}: ${isOpen ? NEVER_CLOSED : error.message}`)
  }
}

/** Separates the rows that a quotation mark has joined, and reports how quotes were read. */
async function* tsvRows(
  rows: AsyncIterable<ParsedRow>,
  { fields, isPadded }: CsvLayout,
  options: CsvOptions,
): AsyncGenerator<ParsedRow> {
  const { warn } = options
  const needed = neededColumns(fields, options)
  const literal = (lines: readonly string[]): ParsedRow[] => {
    warn?.(QUOTES_KEPT)
    const unpadded = (cell: string): string => (isPadded ? cell.replace(/^ +/, '') : cell)
    return lines.map((line) => ({ record: line.split('\t').map(unpadded) }))
  }
  try {
    for await (const row of rows) {
      const { record, raw = '' } = row
      // Rows may omit their optional columns, but those of a spreadsheet never do.
      const columns = record.length < fields.length ? needed : fields.length
      const lines = raw.includes('"') ? enclosedRows(raw, columns) : undefined
      if (lines !== undefined && lines.length > 1 && !isQuotedRow(record, raw, fields)) {
        yield* literal(lines)
      } else {
        if (record.some((cell) => cell.includes('\t') && /[\r\n]/.test(cell))) warn?.(LINES_JOINED)
        if (record.join('').split('"').length < raw.split('"').length) warn?.(QUOTES_REMOVED)
        yield row
      }
    }
  } catch (error) {
    const isOpen = error instanceof CsvError && error.code === 'CSV_QUOTE_NOT_CLOSED'
    const lines = isOpen ? enclosedRows(error['raw'] as string, needed) : undefined
    if (lines === undefined) throw error
    yield* literal(lines)
  }
}

/** Rows bypass the parser's stream buffer, which would drop them when a later row fails. */
async function* parsedRows(
  chunks: Chunks,
  layout: CsvLayout,
  isLiteral: boolean,
): AsyncGenerator<ParsedRow> {
  const rows: ParsedRow[] = []
  const parser = parse({
    ...parserOptions(layout.delimiter, layout.isPadded),
    ...(isLiteral ? { quote: false } : { raw: true }),
    // The library's types do not reflect how `raw` changes a record.
    on_record: (row: unknown) =>
      void rows.push(isLiteral ? { record: row as string[] } : (row as ParsedRow)),
  })
  const ended = finished(parser.resume()).catch((error: unknown) => error as Error)
  let unparsed = ''
  for await (const chunk of chunks) {
    // Parsing is slow enough to delay the rejection of a huge line by seconds.
    unparsed += chunk
    if (unparsed.length > RECORD_BYTES_MAX) throw new RowTooLong()
    if (!/[\r\n]/.test(chunk)) continue
    const failure = await new Promise<Error | null | undefined>((resolve) => {
      parser.write(unparsed, 'utf8', resolve)
    })
    unparsed = ''
    yield* rows.splice(0)
    if (failure) throw failure
  }
  parser.end(unparsed, 'utf8')
  const failure = await ended
  yield* rows.splice(0)
  if (failure) throw failure
}

interface RowChecks {
  /** Maximum number of cells in a row, including empty ones. */
  readonly width: number
  readonly reader: CsvCells
  readonly bytesMax: number | undefined
}

function loadRowOf(
  { record, raw }: ParsedRow,
  { fields, header, isPadded, delimiter }: CsvLayout,
  options: CsvOptions,
  { width, reader, bytesMax }: RowChecks,
): LoadRow | undefined {
  const cells = raw === undefined ? record : record.map((cell) => checkedCell(cell, raw, delimiter))
  const used = cells.findLastIndex((cell) => CONTENT.test(cell)) + 1
  if (used === 0 || repeatsHeader(cells, header)) return undefined
  const needed = neededColumns(fields, options)
  if (used > fields.length || cells.length < needed) {
    const advice = used > fields.length ? `: ${QUOTE_ADVICE}` : ''
    throw usageError(`expected ${fields.length} columns, found ${used}${advice}`)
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

function neededColumns(fields: CsvLayout['fields'], { wholeRow }: CsvOptions): number {
  if (wholeRow === true) return fields.length
  return Math.max(fields.indexOf('key'), fields.indexOf('value')) + 1
}

/** Concatenated files repeat their header, possibly with a byte order mark, in the middle. */
function repeatsHeader(cells: readonly string[], header: readonly string[]): boolean {
  const bare = (cell = ''): string => cell.replace(/^\xef\xbb\xbf(?:"(.*)"$)?/, '$1')
  return header.length > 0 && header.every((name, column) => name === bare(cells[column]))
}

function skipped(line: number): InputRecord {
  return { line, size: 0, parse: () => undefined }
}
