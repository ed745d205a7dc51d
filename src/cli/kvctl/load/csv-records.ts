/** Reads the rows of a CSV or TSV file, yielding one record per line of the file. */
import { finished } from 'node:stream/promises'
import { CsvError, parse } from 'csv-parse'
import { usageError } from '../common/exit.ts'
import { textOfBytes } from '../syntax/strict-text.ts'
import { parseValue, type ValueFlags } from '../syntax/values.ts'
import { parserOptions, type CsvLayout } from './csv-header.ts'
import { checkedCell } from './csv-quotes.ts'
import { RECORD_BYTES_MAX, recordTooLong, type InputRecord } from './record.ts'
import { rowOf, type Field, type LoadRow, type RowOptions } from './row.ts'
import { lineEndsIn, type Chunks } from './text-stream.ts'

type CsvOptions = RowOptions & ValueFlags

interface ParsedRow {
  readonly record: readonly string[]
  readonly raw: string
}

class RowTooLong extends Error {}

const CONTENT = /[^ \t\x1a]/
const QUOTE_ADVICE = 'put a cell that contains the delimiter in quotes'

/** @param chunks the input after the header */
export async function* csvRecords(
  chunks: Chunks,
  layout: CsvLayout,
  options: CsvOptions,
): AsyncGenerator<InputRecord> {
  let line = 1
  while (line < layout.line) yield skipped(line++)
  let width = 0
  try {
    for await (const row of parsedRows(chunks, layout)) {
      const cells = row.record
      // Some programs end each row, but not the header, with a delimiter.
      if (width === 0 && cells.some((cell) => CONTENT.test(cell))) {
        width = Math.max(cells.length, layout.header.length)
      }
      const text = cells.join(',')
      const next = line + 1 + lineEndsIn(text)
      yield {
        line: line++,
        size: text.length + 1,
        parse: () => loadRowOf(row, width, layout, options),
      }
      while (line < next) yield skipped(line++)
    }
  } catch (error) {
    if (error instanceof RowTooLong) throw recordTooLong(line)
    if (!(error instanceof CsvError)) throw error
    if (error.code === 'CSV_MAX_RECORD_SIZE') throw recordTooLong(line)
    const isOpen = error.code === 'CSV_QUOTE_NOT_CLOSED'
    throw usageError(`line ${line}: ${isOpen ? 'a quotation mark is never closed' : error.message}`)
  }
}

/** Rows bypass the parser's stream buffer, which would drop them when a later row fails. */
async function* parsedRows(chunks: Chunks, layout: CsvLayout): AsyncGenerator<ParsedRow> {
  const rows: ParsedRow[] = []
  const parser = parse({
    ...parserOptions(layout.delimiter, layout.isPadded),
    raw: true,
    // The library's types do not reflect how `raw` changes a record.
    on_record: (row: unknown) => void rows.push(row as ParsedRow),
  })
  const ended = finished(parser.resume()).catch((error: unknown) => error as Error)
  let unparsed = ''
  for await (const chunk of chunks) {
    // Parsing is slow enough to delay the rejection of a huge line by seconds.
    unparsed += chunk
    if (unparsed.length > RECORD_BYTES_MAX) throw new RowTooLong()
    if (!/[\r\n]/.test(chunk)) continue
    const failure = await new Promise<Error | null | undefined>((resolve) => {
      parser.write(unparsed, 'latin1', resolve)
    })
    unparsed = ''
    yield* rows.splice(0)
    if (failure) throw failure
  }
  parser.end(unparsed, 'latin1')
  const failure = await ended
  yield* rows.splice(0)
  if (failure) throw failure
}

/** @param width maximum number of cells in a row, including empty ones */
function loadRowOf(
  { record, raw }: ParsedRow,
  width: number,
  { fields, header, isPadded, delimiter }: CsvLayout,
  options: CsvOptions,
): LoadRow | undefined {
  const cells = record.map((cell) => checkedCell(cell, raw, delimiter))
  const used = cells.findLastIndex((cell) => CONTENT.test(cell)) + 1
  if (used === 0 || repeatsHeader(cells, header)) return undefined
  const needed = Math.max(fields.indexOf('key'), fields.indexOf('value')) + 1
  if (used > fields.length || cells.length < needed) {
    const advice = used > fields.length ? `: ${QUOTE_ADVICE}` : ''
    throw usageError(`expected ${fields.length} columns, found ${used}${advice}`)
  }
  // Part of a cell has moved into a column that would otherwise be empty.
  if (cells.length > width && fields.length > 2) {
    throw usageError(`expected ${width} columns, found ${cells.length}: ${QUOTE_ADVICE}`)
  }
  const texts: Partial<Record<Field, string>> = {}
  for (const [column, field] of fields.entries()) {
    if (field === undefined) {
      if (options.valueColumn !== undefined || !CONTENT.test(cells[column] ?? '')) continue
      throw usageError(
        `column ${column + 1} has no name; use --value-column to ignore other columns`,
      )
    }
    const bytes = Buffer.from(cells[column] ?? '', 'latin1')
    const text = textOfBytes(bytes, `the ${field}`, 'save the file as UTF-8')
    texts[field] = isPadded ? text.trimEnd() : text
  }
  return rowOf(texts.key!, parseValue(texts.value!, options), texts, options)
}

/** Concatenated files repeat their header, possibly with a byte order mark, in the middle. */
function repeatsHeader(cells: readonly string[], header: readonly string[]): boolean {
  const bare = (cell = ''): string => cell.replace(/^\xef\xbb\xbf(?:"(.*)"$)?/, '$1')
  return header.length > 0 && header.every((name, column) => name === bare(cells[column]))
}

function skipped(line: number): InputRecord {
  return { line, size: 0, parse: () => undefined }
}
