/** Recognizes the format of a load's input from its first bytes, and opens the matching reader. */
import { quoted } from '../base/printable.ts'
import { describeValue } from '../base/describe-value.ts'
import { usageError } from '../base/exit.ts'
import { UTF8_ADVICE } from '../base/text-encoding.ts'
import { statesType } from '../syntax/values.ts'
import { CONSUL_EXPORT, mayBecomeConsulExport } from './consul.ts'
import { DELIMITERS, layoutByHeader, layoutWithoutHeader, type CsvLayout } from './csv-header.ts'
import { keylessHeader } from './csv-keyless.ts'
import { csvRecords, type CsvOptions } from './csv-records.ts'
import { collectionRecords, detectCollection } from './json-collections.ts'
import { elementRecords, lineRecords } from './json-records.ts'
import { FEW_ROWS, type InputRecord } from './record.ts'
import { describeKeyColumns } from './row-keys.ts'
import { lineEndsIn, peek, textChunks, withPauses } from './text-stream.ts'

export const INPUT_FORMATS = ['json', 'csv', 'tsv', 'consul', 'etcd', 'map'] as const

export interface InputOptions extends CsvOptions {
  /** Undefined detects the format from the content. */
  readonly format?: (typeof INPUT_FORMATS)[number] | undefined
  readonly delimiter?: string | undefined
  /** False means that the input is CSV with two unnamed columns, key and value. */
  readonly header?: boolean | undefined
  /** The name of the file, if the input is one. */
  readonly file?: string | undefined
}

export interface LoadInput {
  /** What the records are, for messages. */
  readonly unit: 'line' | 'element'
  /** Whether the values are text only because no option states their type. */
  readonly isUntyped?: boolean
  readonly records: AsyncIterable<InputRecord>
}

/** The format and the CSV header must be recognizable within this number of bytes. */
const HEAD_BYTES = 1 << 16
const JSON_ARRAY = /^\s*\[\s*(?:[{[\]]|$)/
const MULTILINE_OBJECT = /^\s*\{(?:[^\r\n]*[,{])?[ \t]*[\r\n]\s*"/
const JSON_LINE = /^\s*\{\s*["}]/
const JSON_LINES_FILE = /\.(?:jsonl|ndjson)$/i
const SOME_JSON_LINE = /^[ \t]*\{/m
const CSV_FLAGS = [
  ['quotes', '--quotes'],
  ['headerLine', '--header-line'],
  ['decimal', '--decimal'],
  ['dateOrder', '--date-order'],
  ['missing', '--missing'],
  ['text', '--text'],
  ['textColumn', '--text-column'],
] as const
const NO_DOCUMENTS = '--document does not apply to the values of etcd and Consul, which are bytes'

/** Throws a usage error if the format is not recognized or does not fit the options. */
export async function openInput(
  bytes: AsyncIterable<Buffer>,
  options: InputOptions,
): Promise<LoadInput> {
  const { format, header = true, delimiter } = options
  checkOptions(options)
  const mayBeCsv = format === undefined || format === 'csv' || format === 'tsv'
  const isCsv = format === undefined ? !header || delimiter !== undefined : mayBeCsv
  const isJson = (text: string): boolean =>
    !isCsv && (JSON_LINE.test(text) || (JSON_ARRAY.test(text) && /\[\s*\S/.test(text)))
  const layoutOf = (text: string, reading: InputOptions): CsvLayout | undefined => {
    const delimiters = delimitersOf(options)
    if (!header) return layoutWithoutHeader(text, delimiters)
    if (options.numberRows !== true) return layoutByHeader(text, delimiters, reading)
    const { headerLine, delimiter } = keylessHeader(text, delimiters, reading)
    return layoutByHeader(text, [delimiter], { ...reading, headerLine })
  }
  const showsLayout = (text: string): boolean => {
    // Without a key column, only the lines that follow tell the header from a title.
    if (options.numberRows === true && lineEndsIn(text) < (options.headerLine ?? FEW_ROWS))
      return false
    try {
      return mayBeCsv && text.trim() !== '' && !!layoutOf(text, { ...options, warn: () => {} })
    } catch {
      // More rows may tell the header from the titles.
      return false
    }
  }
  // The rows of a slow pipe are loaded as they arrive.
  const { head, isWhole, all } = await peek(
    options.isPipe === true ? withPauses(textChunks(bytes)) : textChunks(bytes),
    (text, isPaused) =>
      text.length >= HEAD_BYTES ||
      (isJson(text) ? !mayBecomeConsulExport(text) : isPaused && showsLayout(wholeLinesOf(text))),
  )
  // Zero bytes are valid UTF-8, but no format begins with one.
  if (head.slice(0, 2).includes('\0'))
    throw usageError(`the input is not UTF-8 text; ${UTF8_ADVICE}`)
  if (mayBeCsv && !isJson(head) && head.trim() !== '') {
    // The last line of the head may be truncated.
    const layout = layoutOf(isWhole || !header ? head : wholeLinesOf(head), options)
    const isUntyped = !statesType(options)
    if (layout)
      return { unit: 'line', isUntyped, records: csvRecords(all(layout.offset), layout, options) }
    if (isCsv || !SOME_JSON_LINE.test(head)) throw noHeader(head, options)
  }
  if (!isCsv && (options.int ?? options.bytes ?? options.json) && head.trim() !== '') {
    throw usageError('--int, --bytes and --json are for CSV only: JSON values have their own types')
  }
  for (const [name, flag] of CSV_FLAGS) {
    if (options[name] !== undefined && head.trim() !== '')
      throw usageError(`${flag} is for CSV and TSV only`)
  }
  if (format === 'map' || format === 'etcd') {
    if (/^\s*\[/.test(head))
      throw usageError(`--format ${format} takes a JSON object, not an array`)
    const objects = elementRecords(all(0), options)
    return { unit: 'element', records: collectionRecords(format, objects, options) }
  }
  const isExport =
    (format ?? options.valueColumn ?? options.wholeRow) === undefined && CONSUL_EXPORT.test(head)
  if (isExport && options.document === true) throw usageError(NO_DOCUMENTS)
  if (isExport) options.warn?.('decoding the base64 of a Consul export; --format json keeps it')
  const reading = { ...options, isConsul: isExport || format === 'consul' }
  if (JSON_ARRAY.test(head)) return { unit: 'element', records: elementRecords(all(0), reading) }
  const unit = MULTILINE_OBJECT.test(head) ? 'element' : 'line'
  const objects = (unit === 'line' ? lineRecords : elementRecords)(all(0), reading)
  if (format !== undefined || !/^\s*\{/.test(head)) return { unit, records: objects }
  const isLines = JSON_LINES_FILE.test(options.file ?? '')
  const { collection, records } = await detectCollection(objects, isLines, options)
  if (collection === 'etcd' && options.document === true) throw usageError(NO_DOCUMENTS)
  if (collection === undefined) return { unit, records }
  return { unit: 'element', records: collectionRecords(collection, records, options) }
}

/** Throws a usage error for options that the others would leave without effect. */
function checkOptions(options: InputOptions): void {
  const { format, wholeRow, keyColumn, valueColumn, ignoreColumn, int, bytes, header } = options
  const { target, json, document, numberRows } = options
  const isMapOfDocuments = format === 'map' && target !== undefined
  const columns =
    keyColumn ??
    numberRows ??
    valueColumn ??
    (isMapOfDocuments ? undefined : (wholeRow ?? ignoreColumn))
  if ((format === 'map' || format === 'etcd') && columns !== undefined) {
    throw usageError(`--format ${format} has no columns`)
  }
  if (numberRows === true && keyColumn !== undefined)
    throw usageError('specify --key-column or --number-rows, not both')
  if (numberRows === true && wholeRow !== true)
    throw usageError('--number-rows needs --collection or --whole-row')
  if (options.append !== undefined && numberRows !== true)
    throw usageError('--append needs --number-rows: other rows have keys of their own')
  if (options.append?.trim() === '') throw usageError('--append needs a name that is not empty')
  if (options.decimal !== undefined && (target ?? int ?? json ?? document) === undefined)
    throw usageError(
      '--decimal needs --collection, --int, --json or --document: other cells are text',
    )
  if (options.dateOrder !== undefined && target === undefined)
    throw usageError('--date-order needs --collection, whose indexes declare the times')
  if (options.missing !== undefined && wholeRow !== true)
    throw usageError('--missing needs --collection or --whole-row')
  if (options.textColumn !== undefined && wholeRow !== true)
    throw usageError('--text-column needs --collection or --whole-row')
  if (options.headerLine !== undefined && header === false)
    throw usageError('specify --header-line or --no-header, not both')
  if (options.document === true) {
    if (format === 'etcd' || format === 'consul') throw usageError(NO_DOCUMENTS)
    if ((wholeRow ?? int ?? bytes ?? options.json) !== undefined) {
      throw usageError('--document cannot be combined with --whole-row, --int, --bytes or --json')
    }
  }
  const isSingleValue =
    (valueColumn ?? options.text ?? int ?? bytes) !== undefined || format === 'consul'
  if (wholeRow === true && (isSingleValue || header === false)) {
    throw usageError(
      `${options.target ? '--collection' : '--whole-row'} cannot be combined with --value-column, --text, --int, --bytes, --no-header or --format consul`,
    )
  }
}

function delimitersOf({ delimiter, format }: InputOptions): readonly string[] {
  if (delimiter === undefined) return format === 'tsv' ? ['\t'] : DELIMITERS
  if (delimiter === '\\t') return ['\t']
  if (/^[\t !#-~]$/.test(delimiter)) return [delimiter]
  throw usageError(`--delimiter must be one ASCII character or \\t, not ${quoted(delimiter)}`)
}

/** A CR at the end may be half of a CR LF, so it does not count. */
function wholeLinesOf(head: string): string {
  const text = head.slice(0, HEAD_BYTES)
  return text.slice(
    0,
    Math.max(text.lastIndexOf('\n'), text.lastIndexOf('\r', text.length - 2)) + 1,
  )
}

function noHeader(head: string, options: InputOptions): Error {
  const { valueColumn = 'value', wholeRow, target } = options
  const columns =
    wholeRow === true
      ? `column ${describeKeyColumns(options)}`
      : `columns ${describeKeyColumns(options)} and ${quoted(valueColumn)}`
  const advice =
    wholeRow === true
      ? `name the column of the ${target ? 'id' : 'key'} with --key-column, or use --number-rows`
      : 'name its columns with --key-column and --value-column, or use --no-header; --whole-row stores each row as a document'
  if (options.headerLine !== undefined)
    return usageError(`line ${options.headerLine} is no header with the ${columns}\n${advice}`)
  const first = /\S[^\r\n]*/.exec(head)![0]
  return usageError(
    `the input is neither JSON objects nor CSV with the ${columns}; it begins with ${quoted(describeValue(first))}\n${advice}`,
  )
}
