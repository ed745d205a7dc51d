/** The rows of a CSV or TSV file, as one record for each line of the file. */
import { finished } from 'node:stream/promises'
import { CsvError, parse } from 'csv-parse'
import { usageError } from '../exit.ts'
import { textOfBytes } from '../strict-text.ts'
import { parseValue, type ValueFlags } from '../values.ts'
import { parserOptions, type CsvLayout } from './csv-header.ts'
import { RECORD_BYTES_MAX, recordTooLong, type InputRecord } from './record.ts'
import { rowOf, type Field, type LoadRow, type RowOptions } from './row.ts'
import { lineEndsIn, type Chunks } from './text-stream.ts'

type CsvOptions = RowOptions & ValueFlags

class RowTooLong extends Error {}

/** @param chunks the input after the header */
export async function* csvRecords(
  chunks: Chunks,
  layout: CsvLayout,
  options: CsvOptions,
): AsyncGenerator<InputRecord> {
  let line = 1
  while (line < layout.line) yield skipped(line++)
  try {
    for await (const cells of parsedRows(chunks, layout)) {
      const text = cells.join(',')
      const next = line + 1 + lineEndsIn(text)
      yield { line: line++, size: text.length + 1, parse: () => rowOfCells(cells, layout, options) }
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
async function* parsedRows(chunks: Chunks, layout: CsvLayout): AsyncGenerator<string[]> {
  const rows: string[][] = []
  const parser = parse({
    ...parserOptions(layout.delimiter, layout.isPadded),
    on_record: (cells) => void rows.push(cells),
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

function rowOfCells(
  cells: readonly string[],
  { fields, header, isPadded }: CsvLayout,
  options: CsvOptions,
): LoadRow | undefined {
  const used = cells.findLastIndex((cell) => /[^ \t\x1a]/.test(cell)) + 1
  if (used === 0 || repeatsHeader(cells, header)) return undefined
  const needed = Math.max(fields.indexOf('key'), fields.indexOf('value')) + 1
  if (used > fields.length || cells.length < needed) {
    const advice = used > fields.length ? ': put a cell that contains the delimiter in quotes' : ''
    throw usageError(`expected ${fields.length} columns, found ${used}${advice}`)
  }
  const texts: Partial<Record<Field, string>> = {}
  for (const [column, field] of fields.entries()) {
    if (field === undefined) continue
    const bytes = Buffer.from(cells[column] ?? '', 'latin1')
    const text = textOfBytes(bytes, `the ${field}`, 'save the file as UTF-8')
    texts[field] = isPadded ? text.trimEnd() : text
  }
  return rowOf(texts.key!, parseValue(texts.value!, options), texts, options)
}

/** Files that were joined have their header, and perhaps a byte order mark, in the middle. */
function repeatsHeader(cells: readonly string[], header: readonly string[]): boolean {
  const bare = (cell = ''): string => cell.replace(/^\xef\xbb\xbf/, '')
  return header.length > 0 && header.every((name, column) => name === bare(cells[column]))
}

function skipped(line: number): InputRecord {
  return { line, size: 0, parse: () => undefined }
}
