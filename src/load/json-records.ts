/**
 * Splits JSON input into records without parsing it, so that the size limit applies before the
 * parser runs and an invalid record does not affect the others.
 */
import { messageOf } from '../base/message-of.ts'
import { usageError } from '../base/exit.ts'
import { checkJson } from '../syntax/exact-json.ts'
import { RECORD_BYTES_MAX, recordTooLong, type InputRecord } from './record.ts'
import { rowOfJson, type LoadRow, type RowOptions } from './row.ts'
import type { Chunks } from './text-stream.ts'

/** Returns undefined for a blank line. Throws a usage error for an invalid line. */
export function parseLoadLine(
  line: string,
  options: RowOptions = {},
  bytesMax?: number,
  number = 1,
): LoadRow | undefined {
  const text = jsonTextOf(line)
  return text === '' ? undefined : rowOfJson(text, options, number, bytesMax)
}

/** Trims and validates a record. Throws a usage error unless it is JSON or blank. */
function jsonTextOf(line: string): string {
  // This also removes the byte order mark of a file that was appended to another.
  const text = line.trim()
  try {
    if (text !== '') checkJson(text)
  } catch (error) {
    throw usageError(`not JSON: ${messageOf(error)}`)
  }
  return text
}

/** A record whose JSON can also be read as something other than one row. */
export interface JsonRecord extends InputRecord {
  /** The valid JSON, or empty text for a blank line. Throws a usage error. */
  text(): string
}

/** JSON Lines: one record per line. */
export async function* lineRecords(
  chunks: Chunks,
  options: RowOptions,
): AsyncGenerator<JsonRecord> {
  const recordOf = recordMaker(options)
  let line = 1
  let begun = ''
  let endedWithCr = false
  for await (const chunk of chunks) {
    if (chunk === '') continue
    const parts = chunk.slice(endedWithCr && chunk.startsWith('\n') ? 1 : 0).split(/\r\n?|\n/)
    endedWithCr = chunk.endsWith('\r')
    for (const [index, part] of parts.entries()) {
      begun += part
      if (begun.length > RECORD_BYTES_MAX) throw recordTooLong(line)
      if (index === parts.length - 1) break
      yield recordOf(line++, begun)
      begun = ''
    }
  }
  if (begun !== '') yield recordOf(line, begun)
}

/** The elements of a JSON array, or a sequence of objects that span lines, as jq prints them. */
export async function* elementRecords(
  chunks: Chunks,
  options: RowOptions,
): AsyncGenerator<JsonRecord> {
  const recordOf = recordMaker(options)
  const splitter = new ElementSplitter()
  for await (const chunk of chunks) {
    for (const [line, text] of splitter.take(chunk)) yield recordOf(line, text)
  }
  splitter.end()
}

/** The returned function numbers the records that are not blank. */
function recordMaker(options: RowOptions): (line: number, text: string) => JsonRecord {
  let rows = 0
  return (line, text) => {
    const number = /\S/.test(text) ? ++rows : rows
    const parse: InputRecord['parse'] = (bytesMax) => parseLoadLine(text, options, bytesMax, number)
    return { line, size: Buffer.byteLength(text) + 1, parse, text: () => jsonTextOf(text) }
  }
}

class ElementSplitter {
  private line = 1
  private previous = ''
  private isInArray = false
  /** Number of open brackets in the current element; 0 between elements. */
  private depth = 0
  private isInString = false
  private isEscaped = false
  /** The part of the current element from earlier chunks, and its first line. */
  private begun = ''
  private beginLine = 1;

  /** The elements that end in this chunk, each with its first line. */
  *take(chunk: string): Generator<[line: number, text: string]> {
    let start = 0
    for (let at = 0; at < chunk.length; at++) {
      const char = chunk[at]!
      if (char === '\r' || (char === '\n' && this.previous !== '\r')) this.line++
      this.previous = char
      if (this.depth === 0) {
        start = at
        this.between(char)
      } else if (this.within(char)) {
        yield [this.beginLine, this.extend(chunk.slice(start, at + 1))]
        this.begun = ''
      }
    }
    if (this.depth > 0) this.extend(chunk.slice(start))
  }

  end(): void {
    if (this.depth > 0) throw usageError(`line ${this.beginLine}: this row is never closed`)
    if (this.isInArray) throw usageError(`line ${this.line}: the input ends inside the array`)
  }

  private between(char: string): void {
    if (char === '{' || (char === '[' && this.isInArray)) {
      this.depth = 1
      this.beginLine = this.line
    } else if (char === (this.isInArray ? ']' : '[')) this.isInArray = !this.isInArray
    else if (!' \t\r\n,'.includes(char)) {
      throw usageError(`line ${this.line}: expected a JSON object with "key" and "value"`)
    }
  }

  /** Whether the character ends the element. */
  private within(char: string): boolean {
    if (this.isEscaped) this.isEscaped = false
    else if (char === '"') this.isInString = !this.isInString
    else if (this.isInString) this.isEscaped = char === '\\'
    else if (char === '{' || char === '[') this.depth++
    else if (char === '}' || char === ']') this.depth--
    return this.depth === 0
  }

  private extend(part: string): string {
    this.begun += part
    if (this.begun.length > RECORD_BYTES_MAX) throw recordTooLong(this.beginLine)
    return this.begun
  }
}
