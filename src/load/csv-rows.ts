/** Splits the text of a CSV or TSV file into rows of cells. */
import { finished } from 'node:stream/promises'
import { CsvError, Parser } from 'csv-parse'
import { messageOf } from '../base/message-of.ts'
import { usageError } from '../base/exit.ts'
import { cellsOf, parserOptions, type CsvLayout } from './csv-header.ts'
import { checkedCell, enclosedRows, inQuotes, isQuotedRow, type QUOTE_MODES } from './csv-quotes.ts'
import { RECORD_BYTES_MAX, recordTooLong } from './record.ts'
import type { RowOptions } from './row.ts'
import { lineEndsIn, PAUSE, type Chunks } from './text-stream.ts'

export interface QuoteOptions extends RowOptions {
  /** Undefined means `csv`, except in the TSV rows that `enclosedRows` finds. */
  readonly quotes?: (typeof QUOTE_MODES)[number] | undefined
}

interface ParsedRow {
  readonly record: readonly string[]
  /** The text of the row; undefined if its quotation marks were not interpreted. */
  readonly raw?: string | undefined
  /** Whether the input ends in this row, without a line end. */
  readonly isUnended?: boolean | undefined
}

export interface CsvRow extends ParsedRow {
  readonly line: number
  readonly lastLine: number
  /** In bytes. */
  readonly size: number
}

type Rows<Row> = AsyncGenerator<Row | typeof PAUSE>

class RowTooLong extends Error {}
class UnclearQuotes extends Error {}

const NEVER_CLOSED = 'a quotation mark is never closed; if it is text, use --quotes literal'
const QUOTES_MIXED =
  'a quotation mark is not closed, but other cells seem quoted; close it, or use --quotes literal'
const QUOTES_KEPT = 'quotation marks that enclose no TSV cell are read as text'
const QUOTES_UNCLEAR =
  'quotation marks in TSV are ambiguous; specify --quotes csv if they enclose cells, or --quotes literal if they are text'
/** A cell that no writer has a reason to put in quotation marks. */
const PLAIN_CELL = /^(?! )[^\t\r\n,;"]+(?<! )$/
const LINES_JOINED =
  'a quoted cell contains delimiters and line breaks; if those lines are rows, use --quotes literal'
const QUOTES_REMOVED =
  'quotation marks around TSV cells are removed; --quotes literal reads them as text'

/**
 * Throws a usage error where it cannot tell at which line the next row begins.
 * @param chunks the input after the header
 */
export async function* csvRows(
  chunks: Chunks,
  layout: CsvLayout,
  options: QuoteOptions,
): Rows<CsvRow> {
  const { delimiter, fields } = layout
  const parsed = parsedRows(chunks, layout, options.quotes === 'literal')
  const isAmbiguous = delimiter === '\t' && options.quotes === undefined
  let { line } = layout
  const checkJoined = ({ record, raw = '' }: ParsedRow): void => {
    try {
      for (const cell of record) if (lineEndsIn(cell) > 0) checkedCell(cell, raw, delimiter)
    } catch (error) {
      throw new UnclearQuotes(messageOf(error))
    }
    const lines = raw.trimEnd().split(/[\r\n]+/)
    const mayBeRows = lines.every((text) => text.split(delimiter).length === fields.length)
    if (mayBeRows && options.quotes === undefined) options.warn?.(LINES_JOINED)
  }
  try {
    for await (const row of isAmbiguous ? tsvRows(parsed, layout, options) : parsed) {
      if (row === PAUSE) {
        yield row
        continue
      }
      const text = row.record.join(',')
      const lastLine = line + lineEndsIn(text)
      if (lastLine > line) checkJoined(row)
      const { record, raw, isUnended } = row
      yield { record, raw, isUnended, line, lastLine, size: Buffer.byteLength(text) + 1 }
      line = lastLine + 1
    }
  } catch (error) {
    if (error instanceof RowTooLong) throw recordTooLong(line)
    if (error instanceof UnclearQuotes) throw usageError(`line ${line}: ${error.message}`)
    if (!(error instanceof CsvError)) throw error
    if (error.code === 'CSV_MAX_RECORD_SIZE') throw recordTooLong(line)
    throw usageError(`line ${line}: ${openRowOf(error) ? NEVER_CLOSED : error.message}`)
  }
}

/** The number of cells up to the last one that a row stores. */
function neededColumns(fields: CsvLayout['fields'], { wholeRow }: RowOptions): number {
  if (wholeRow === true) return fields.length
  return Math.max(fields.lastIndexOf('key'), fields.indexOf('value')) + 1
}

/** Separates the rows that a quotation mark has joined, and reports how quotes were read. */
async function* tsvRows(
  rows: Rows<ParsedRow>,
  { fields, isPadded, isQuoted: hasQuotedHeader }: CsvLayout,
  options: RowOptions,
): Rows<ParsedRow> {
  const { warn } = options
  const needed = neededColumns(fields, options)
  const literal = (lines: readonly string[]): ParsedRow[] => {
    const unpadded = (cell: string): string => (isPadded ? cell.replace(/^ +/, '') : cell)
    // Without the open quotation mark before it, such a line would lose its own.
    const isQuoted = (line: string): boolean =>
      line.includes('"') && cellsOf(line, '\t', isPadded).some((it) => line.includes(inQuotes(it)))
    if (lines.slice(1).some(isQuoted)) throw new UnclearQuotes(QUOTES_MIXED)
    warn?.(QUOTES_KEPT)
    return lines.map((line) => ({ record: line.split('\t').map(unpadded) }))
  }
  /** Whether the last line was read as text although it may begin a cell of several lines. */
  let mayContinue = false
  try {
    for await (const row of rows) {
      if (row === PAUSE) {
        yield row
        continue
      }
      const { record, raw = '' } = row
      if (mayContinue && record.length < needed && raw.trim() !== '')
        throw new UnclearQuotes(QUOTES_MIXED)
      mayContinue = false
      // Rows may omit their optional columns, but those of a spreadsheet never do.
      const columns = record.length < fields.length ? needed : fields.length
      const lines = raw.includes('"') ? enclosedRows(raw, columns) : undefined
      if (lines !== undefined && lines.length > 1 && !isQuotedRow(record, raw, fields)) {
        const mayBeCells = record.every((it) => lineEndsIn(it) === 0 || raw.includes(inQuotes(it)))
        if (mayBeCells) throw new UnclearQuotes(QUOTES_UNCLEAR)
        yield* literal(lines)
        mayContinue = cellsOf(lines.at(-1)!, '\t', isPadded).length === 0
      } else {
        // A writer that quotes all text also quotes the header or the key.
        const isBare = (cell = ''): boolean => !raw.includes(inQuotes(cell))
        const isNeedless = (cell: string): boolean =>
          PLAIN_CELL.test(cell) && raw.split(/[\t\r\n]/).includes(inQuotes(cell))
        if (
          !hasQuotedHeader &&
          isBare(record[fields.indexOf('key')]) &&
          raw.includes('"') &&
          record.some(isNeedless)
        )
          throw new UnclearQuotes(QUOTES_UNCLEAR)
        if (record.some((cell) => cell.includes('\t') && /[\r\n]/.test(cell))) warn?.(LINES_JOINED)
        if (record.join('').split('"').length < raw.split('"').length) warn?.(QUOTES_REMOVED)
        yield row
      }
    }
  } catch (error) {
    const raw = openRowOf(error)
    const lines = raw === undefined ? undefined : enclosedRows(raw, needed)
    if (lines === undefined) throw error
    yield* literal(lines)
  }
}

/**
 * Adds its rows to an array. The stream's buffer would drop them when a later row fails, and the
 * option `on_record` builds a report for each.
 */
class RowParser extends Parser {
  private readonly rows: ParsedRow[]

  constructor({ delimiter, isPadded }: CsvLayout, isLiteral: boolean, rows: ParsedRow[]) {
    super({
      ...parserOptions(delimiter, isPadded),
      ...(isLiteral ? { quote: false } : { raw: true }),
    })
    this.rows = rows
  }

  override push(row: ParsedRow | string[] | null): boolean {
    if (row === null) return super.push(null)
    this.rows.push(Array.isArray(row) ? { record: row } : row)
    return true
  }
}

async function* parsedRows(chunks: Chunks, layout: CsvLayout, isLiteral: boolean): Rows<ParsedRow> {
  const rows: ParsedRow[] = []
  const start = () => {
    const parser = new RowParser(layout, isLiteral, rows)
    return { parser, ended: finished(parser.resume()).catch((error: unknown) => error as Error) }
  }
  let { parser, ended } = start()
  let unparsed = ''
  let lastCharacter = ''
  for await (const chunk of chunks) {
    // Parsing is slow enough to delay the rejection of a huge line by seconds.
    unparsed += chunk
    lastCharacter = chunk.at(-1) ?? lastCharacter
    if (unparsed.length > RECORD_BYTES_MAX) throw new RowTooLong()
    let failure: Error | null | undefined
    if (/[\r\n]/.test(chunk)) {
      failure = await new Promise((resolve) => parser.write(unparsed, 'utf8', resolve))
      unparsed = ''
    } else if (chunk === PAUSE && lastCharacter === '\n') {
      // The parser keeps its last row until it sees more input, or the end.
      parser.end(unparsed, 'utf8')
      failure = (await ended) ?? undefined
      ;({ parser, ended } = start())
      unparsed = openRowOf(failure) ?? ''
      if (unparsed !== '') failure = undefined
    }
    yield* rows.splice(0)
    if (failure) throw failure
    if (chunk === PAUSE) yield PAUSE
  }
  parser.end(unparsed, 'utf8')
  const failure = await ended
  const last = !failure && !/[\r\n]/.test(lastCharacter) ? rows.pop() : undefined
  yield* rows
  if (last !== undefined) yield { ...last, isUnended: true }
  if (failure) throw failure
}

/** The text of the row, if the error is that the input ends inside of quotation marks. */
function openRowOf(error: unknown): string | undefined {
  const isOpen = error instanceof CsvError && error.code === 'CSV_QUOTE_NOT_CLOSED'
  return isOpen ? (error['raw'] as string) : undefined
}
