/** Turns the cells of a CSV file into JSON: by their declared types, and in the file's dialect. */
import type { FieldType } from '../model/collections.ts'
import { describeTyped } from '../base/describe-value.ts'
import { usageError } from '../base/exit.ts'
import { isJson } from '../syntax/exact-json.ts'
import { statesType, type ValueFlags } from '../syntax/values.ts'
import { ColumnTypes } from './column-types.ts'
import type { CsvLayout } from './csv-header.ts'
import { Dialect, type ColumnKind, type DialectOptions } from './dialect.ts'
import { errorAt, OptionNeeded } from './ambiguity.ts'
import { isAmong, isIgnored, type RowOptions } from './row.ts'
import { spelledNumber } from './spellings.ts'
import type { DeclaredColumn } from './target-collection.ts'

export interface CellOptions extends RowOptions, ValueFlags, DialectOptions {
  /** The columns of a whole row whose cells are stored as they are. */
  readonly textColumn?: readonly string[] | undefined
}

/** The null of PostgreSQL and MySQL. Unlike the other words, it is hardly ever text. */
const DATABASE_NULL = '\\N'
/** A missing number, boolean or time. In text, NA may be Namibia and Null a surname. */
const MISSING = /^(?:|null|none|nil|na[nt]?|<na>|#?n\/a|#nv|#n\/d|\\N)$/i
const RARELY_TEXT = ['NULL', '#N/A', DATABASE_NULL]
/** Spreadsheets write booleans in the language of their user. */
const TRUE = /^(?:true|t|yes|y|1|wahr|vrai|verdadero|verdadeiro|vero|waar)$/i
const FALSE = /^(?:false|f|no|n|0|falsch|faux|falso|onwaar)$/i
const EXPECTED = {
  number: 'a number such as -1234.5',
  boolean: 'true or false',
  time: 'a time such as 2030-01-31T12:00Z',
}
/** An integer as data frames export it. Three zeros could be a group of thousands. */
const WHOLE_DECIMAL = /^(-?\d+)\.00?$/

interface Column extends Partial<DeclaredColumn> {
  readonly name: string
  readonly kind: ColumnKind
  readonly isKey: boolean
  /** Whether `--text-column` names it. */
  readonly isVerbatim?: boolean
}

export class CsvCells {
  readonly dialect: Dialect
  private readonly columns: readonly Column[]
  private readonly options: CellOptions
  private readonly types: ColumnTypes
  /** The words that have stood for a missing value. */
  private readonly missingWords = new Set(RARELY_TEXT)
  /** Such words that have been stored as text, each with its column. */
  private readonly textWords = new Map<string, string>()

  constructor({ header, fields }: CsvLayout, options: CellOptions) {
    const { wholeRow, target, json, document } = options
    const untyped = (json ?? document) === true ? 'json' : 'text'
    this.columns = fields.map((field, at): Column => {
      const name = (header[at] ?? 'value').trim()
      const isKey = field === 'key'
      if (wholeRow !== true) return { name, isKey, kind: field === 'value' ? untyped : 'text' }
      if (name === '' || isIgnored(name, options)) return { name, isKey, kind: 'text' }
      if (isAmong(name, options.textColumn)) return { name, isKey, kind: 'text', isVerbatim: true }
      const declared = target?.column(name)
      return { name, isKey, kind: kindOf(declared) ?? untyped, ...declared }
    })
    const kinds = this.columns.map(({ kind }) => kind)
    this.dialect = new Dialect(kinds, options)
    this.options = options
    this.types = new ColumnTypes(options)
  }

  /** The text of the value column, for `parseValue`. Throws a usage error if it is ambiguous. */
  value(at: number, cell: string): string {
    const { int, decimal } = this.options
    return this.inColumn(at, cell, () => {
      if (this.columns[at]!.kind === 'json') {
        const json = this.dialect.json(at, cell)
        // Other text is no value here, and makes its row invalid.
        if (/^\s*-?\d/.test(json) && isJson(json))
          this.types.check(at, json, true, '--text in place of --json stores text')
        return json
      }
      if (int !== true) {
        if (cell === DATABASE_NULL && !statesType(this.options))
          throw new OptionNeeded(
            'a value cannot be missing; remove the row, or store this text with --text',
          )
        return cell
      }
      if (decimal !== undefined)
        return this.dialect.number(at, cell.trim())?.replace(/\.0+$/, '') ?? cell
      const spelled = spelledNumber(cell.trim())
      const isGrouped =
        typeof spelled === 'object' && [...spelled.values.values()].some((it) => /^-?\d+$/.test(it))
      if (isGrouped)
        throw new OptionNeeded('to read groups of digits, specify --decimal point or comma')
      return cell.replace(WHOLE_DECIMAL, '$1')
    })
  }

  /**
   * The JSON of a cell of a whole row; undefined leaves its field out.
   * Throws a usage error if the cell does not fit.
   */
  member(at: number, cell: string, isQuoted: boolean): string | undefined {
    const { name, kind, type, isKey, isParent, isCounter, isVerbatim } = this.columns[at]!
    if (isVerbatim === true) return JSON.stringify(cell)
    const { missing = [], decimal } = this.options
    const text = cell.trim()
    // An increment counts from 0 in a missing field, but fails on null.
    const absent = isCounter === true ? undefined : 'null'
    if ((text === DATABASE_NULL && !isQuoted) || missing.includes(text)) return absent
    if (isParent === true) {
      if (text === '') return absent
      if (/^[[{]/.test(text) && isJson(text)) return text
      if (/[,;|]/.test(text) && (type !== 'number' || decimal === undefined)) {
        const other = type === 'number' ? 'specify --decimal' : keepsText(name)
        throw new OptionNeeded(
          `${describeTyped(cell)} in ${describeTyped(name)} may be several values: write those as a JSON array; for one, ${other}`,
        )
      }
    }
    if (type !== undefined && type !== 'string') {
      if (!MISSING.test(text)) return this.inColumn(at, cell, () => this.typed(at, type, text))
      this.missingWords.add(text)
      this.checkWord(text)
      return absent
    }
    const plain =
      kind === 'json' ? this.inColumn(at, cell, () => this.dialect.json(at, cell)) : cell
    const isValue = kind === 'json' && isJson(plain)
    if (!isValue && !isKey && MISSING.test(text) && text !== DATABASE_NULL) {
      this.textWords.set(text, name)
      this.checkWord(text)
    }
    const json = isValue ? plain : JSON.stringify(cell)
    if (kind === 'json')
      this.inColumn(at, cell, () => this.types.check(at, plain, isValue, keepsText(name)))
    return json
  }

  private typed(at: number, type: Exclude<FieldType, 'string'>, text: string): string {
    let json: string | undefined
    if (type === 'number') json = this.dialect.number(at, text)
    else if (type === 'time') json = JSON.stringify(this.dialect.time(at, text))
    else if (TRUE.test(text) || FALSE.test(text)) json = String(TRUE.test(text))
    if (json !== undefined) return json
    const advice = /[1-9]/.test(text) ? '' : '; if it stands for no value, name it with --missing'
    throw usageError(`expected ${EXPECTED[type]}${advice}`)
  }

  private checkWord(word: string): void {
    const name = this.textWords.get(word)
    if (word === '' || name === undefined || !this.missingWords.has(word)) return
    throw new OptionNeeded(
      `${word} in the column ${describeTyped(name)} is ambiguous: --missing '${word}' stores null, and ${keepsText(name)}`,
    )
  }

  private inColumn<Result>(at: number, cell: string, read: () => Result): Result {
    try {
      return read()
    } catch (error) {
      const name = describeTyped(this.columns[at]!.name)
      throw errorAt(`column ${at + 1} (${name}) is ${describeTyped(cell)}`, error)
    }
  }
}

function keepsText(name: string): string {
  return `--text-column ${describeTyped(name)} keeps the text`
}

function kindOf(declared: DeclaredColumn | undefined): ColumnKind | undefined {
  if (declared?.type === 'number') return declared.isParent ? 'json' : 'number'
  return declared?.type === 'time' ? 'time' : declared?.type && 'text'
}
