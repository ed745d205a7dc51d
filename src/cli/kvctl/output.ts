/**
 * How results are printed. One description of a result serves all formats: `table` and `wide` for
 * people, `json` and `yaml` for programs (with everything), `name` for pipes. Colours only on a
 * terminal.
 *
 * Data of other users may have characters that control a terminal. Tables, fields and data escape
 * them. Text for `line` must be harmless already.
 */
import { createRequire } from 'node:module'
import type * as tables from 'console-table-printer'
import pc from 'picocolors'
import type * as yaml from 'yaml'
import type { Hints } from '../../base/hints.ts'
import { printable, printableJson, printableLines } from '../../base/printable.ts'
import { usageError } from './exit.ts'
import { kvctlHints } from './hints.ts'

/** For what only some formats need: most commands print a line or two, and shall start fast. */
const load = createRequire(import.meta.url)

export const FORMATS = ['table', 'wide', 'json', 'yaml', 'name'] as const
export type Format = (typeof FORMATS)[number]

/** Throws a usage error for an unknown format. */
export function parseFormat(text: string): Format {
  const format = FORMATS.find((known) => known === text)
  if (format === undefined) {
    throw usageError(`unknown output format "${text}"; use one of ${FORMATS.join(', ')}`)
  }
  return format
}

/**
 * A column of a table: its title, its text for a row, whether numbers are lined up, and whether
 * only `wide` has it.
 */
export interface Column<Row> {
  readonly title: string
  readonly text: (row: Row) => string
  readonly right?: boolean
  readonly wide?: boolean
}

/** A kind of things, and how each format shows them. */
export interface Kind<Row> {
  readonly columns: readonly Column<Row>[]
  /** Everything, as plain JSON. */
  readonly data: (row: Row) => unknown
  readonly name: (row: Row) => string
  /** What to say instead of an empty table. */
  readonly empty: string
}

export interface Listing<Row> extends Kind<Row> {
  readonly rows: readonly Row[]
}

/** A list that belongs to one thing, and the name that it has in its data. */
export interface Part<Row> extends Listing<Row> {
  readonly field: string
}

/** Where output goes: text, or bytes as they are. */
export type Write = (content: string | Uint8Array) => void

export type Paint = 'bold' | 'dim' | 'red' | 'green' | 'yellow' | 'cyan'

export class Output {
  readonly format: Format
  /** Whether a person reads it. */
  readonly isTerminal: boolean
  /** Builds the commands that are printed for copying. */
  readonly hints: Hints
  private readonly write: Write
  private readonly isColored: boolean
  /** Whether data comes again and again, so that each time is one line. */
  private readonly isRepeated: boolean

  constructor(
    format: Format,
    isTerminal: boolean,
    write: Write,
    isColored = isTerminal,
    hints = kvctlHints(),
    isRepeated = false,
  ) {
    this.format = format
    this.isTerminal = isTerminal
    this.write = write
    this.isColored = isColored
    this.hints = hints
    this.isRepeated = isRepeated
  }

  /** Text as it is, with a line end. */
  line(text: string): void {
    this.write(`${text}\n`)
  }

  /** Text as it is and nothing else. */
  text(text: string): void {
    this.write(text)
  }

  /**
   * What `print` writes, as text. In a pipe its data takes one line, as more of it follows.
   */
  rendered(print: (output: Output) => void): string {
    const { format, isTerminal, isColored, hints } = this
    let text = ''
    const write: Write = (content) => (text += String(content))
    print(new Output(format, isTerminal, write, isColored, hints, !isTerminal))
    return text
  }

  /** Bytes as they are and nothing else. */
  raw(bytes: Uint8Array): void {
    this.write(bytes)
  }

  /** A value alone: as it is for a script, harmless on a terminal. */
  plain(text: string): void {
    this.line(this.isTerminal ? printableLines(text) : text)
  }

  /** Names and texts of one thing, a line each; empty ones are left out. */
  fields(fields: readonly (readonly [name: string, text: string])[]): void {
    const width = Math.max(...fields.map(([name]) => name.length))
    for (const [name, text] of fields) {
      if (text !== '') this.line(`${this.paint('dim', name.padEnd(width))}  ${printable(text)}`)
    }
  }

  /** Text for people: coloured on a terminal. */
  paint(paint: Paint, text: string): string {
    return pc.createColors(this.isColored)[paint](text)
  }

  /** Whether the format is one for programs. */
  get structured(): boolean {
    return this.format === 'json' || this.format === 'yaml'
  }

  /** One thing, in a format for programs. */
  data(data: unknown): void {
    if (this.isRepeated) this.dataLine(data)
    else if (this.format === 'yaml') this.write(yamlOf(data))
    else this.line(printableJson(JSON.stringify(data, undefined, 2)))
  }

  /** One of many things, in a format for programs: a line of JSON, or an item of a YAML list. */
  dataLine(data: unknown): void {
    if (this.format === 'yaml') this.write(yamlOf([data]))
    else this.line(printableJson(JSON.stringify(data)))
  }

  list<Row>(listing: Listing<Row>): void {
    if (this.structured) this.data(listing.rows.map(listing.data))
    else if (this.format === 'name') for (const row of listing.rows) this.line(listing.name(row))
    else if (listing.rows.length === 0) this.line(this.paint('dim', listing.empty))
    else this.line(this.table(listing))
  }

  /** One thing: its columns, a line each, and below them the list that belongs to it. */
  show<Row, PartRow>(kind: Kind<Row>, row: Row, part: Part<PartRow>): void {
    if (this.structured) {
      this.data({ ...(kind.data(row) as object), [part.field]: part.rows.map(part.data) })
    } else if (this.format === 'name') this.line(kind.name(row))
    else {
      this.fields(kind.columns.map(({ title, text }) => [title, text(row)]))
      this.list(part)
    }
  }

  private table<Row>({ rows, columns }: Listing<Row>): string {
    const shown = columns.filter((column) => this.format === 'wide' || column.wide !== true)
    const { Table } = load('console-table-printer') as typeof tables
    const table = new Table({
      shouldDisableColors: !this.isColored,
      columns: shown.map(({ title, right }) => ({
        name: title,
        alignment: right === true ? 'right' : 'left',
      })),
    })
    for (const row of rows) {
      table.addRow(
        Object.fromEntries(shown.map(({ title, text }) => [title, printable(text(row))])),
      )
    }
    return table.render()
  }
}

function yamlOf(data: unknown): string {
  const { Document, visit } = load('yaml') as typeof yaml
  const document = new Document(data)
  // Only double quotes allow escapes. The library leaves C1 and bidirectional controls as they are.
  visit(document, {
    Scalar(_key, scalar) {
      const { value } = scalar
      const isUnsafe = typeof value === 'string' && printableJson(value) !== value
      if (isUnsafe) scalar.type = 'QUOTE_DOUBLE'
    },
  })
  return printableJson(document.toString())
}
