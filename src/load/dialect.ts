/**
 * The decimal mark and the date order of a CSV file. Unless an option names them, a cell with
 * several meanings, such as 1.250 or 3/4/2026, is read like the unambiguous cells of its column, or
 * else of the file. Those may come later, so rows are held back from the first such cell on: those
 * of a pipe only until a cell decides.
 */
import { usageError } from '../base/exit.ts'
import {
  CENTURY_PIVOT,
  spelledNumber,
  spelledTime,
  type Convention,
  type DATE_ORDERS,
  type DECIMAL_MARKS,
  type Readings,
  type Spelled,
} from './spellings.ts'

export interface DialectOptions {
  readonly decimal?: (typeof DECIMAL_MARKS)[number] | undefined
  readonly dateOrder?: (typeof DATE_ORDERS)[number] | undefined
  /** Whether no producer is still writing the input, so that rows can wait for a contradiction. */
  readonly isComplete?: boolean
  readonly warn?: (text: string) => void
}

/** The cells of a `json` column may be numbers, but say nothing about the other columns. */
export type ColumnKind = 'number' | 'time' | 'json' | 'text' | 'ignored'

/** Bounds the input that is held back, and with it the memory. */
const LOOK_AHEAD_BYTES = 8 << 20
const COMMA_PRICE = /^-?[\d.]{1,20},\d\d$/
const DOTTED_DATE = /^\d\d?\.\d\d?\.\d{4}\b/
/** Digits that identify something: with a leading zero or plus, a phone number, an IP address. */
const IDENTIFIER = /^(?:\+|-?0\d|[\d ]+$|\d{1,3}(?:\.\d{3}){3}$)/
const DOTTED_GROUPS = /^\d+(?:\.\d+){2,}$/

export class DialectChanged extends Error {}

export class Dialect {
  private readonly kinds: readonly ColumnKind[]
  private readonly delimiter: string
  private readonly options: DialectOptions
  /** The conventions that fit all cells so far: by form for the file, and by form and column. */
  private readonly fitting = new Map<string, readonly Convention[]>()
  /** The first ambiguous cell of each form and column. */
  private readonly ambiguous = new Map<string, readonly [column: number, readings: Readings]>()
  /** What those cells have been taken for in rows that were passed on. */
  private readonly assumed = new Map<string, string>()
  /** Signs of a decimal comma that do not prove it. */
  private readonly signs = new Set<'ambiguous comma' | 'comma in text' | 'dotted date'>()

  constructor(kinds: readonly ColumnKind[], delimiter: string, options: DialectOptions) {
    this.kinds = kinds
    this.delimiter = delimiter
    this.options = options
  }

  /** Passes the rows on. Throws `DialectChanged` if one shows that earlier rows were misread. */
  async *observed<Row extends { readonly record: readonly string[] }>(
    rows: AsyncIterable<Row>,
  ): AsyncGenerator<Row> {
    if (this.kinds.every((kind) => kind === 'text' || kind === 'ignored')) {
      yield* rows
      return
    }
    const held: Row[] = []
    let bytes = 0
    try {
      for await (const row of rows) {
        this.observe(row.record)
        this.checkUnchanged()
        held.push(row)
        if (this.ambiguous.size > 0) {
          if (
            bytes < LOOK_AHEAD_BYTES &&
            (this.options.isComplete === true || this.isUndecided())
          ) {
            bytes += row.record.reduce((sum, cell) => sum + cell.length + 1, 0)
            if (bytes < LOOK_AHEAD_BYTES) continue
          }
          this.assume()
        }
        yield* held.splice(0)
      }
    } catch (error) {
      yield* held
      throw error
    }
    yield* held
  }

  /** As JSON; undefined if the text is no number. Throws a usage error if it is ambiguous. */
  number(column: number, text: string): string | undefined {
    return this.read(column, spelledNumber(text))
  }

  /** In ISO 8601; undefined if the text is no time. Throws a usage error if it is ambiguous. */
  time(column: number, text: string): string | undefined {
    const time = this.read(column, spelledTime(text))
    if (time !== undefined && time !== text && !text.includes(time.slice(0, 4))) {
      this.options.warn?.(
        `a year of two digits is read as one from ${1900 + CENTURY_PIVOT} to ${1999 + CENTURY_PIVOT}`,
      )
    }
    return time
  }

  /**
   * For a cell without a declared type, where 1,5 may be a list: only `--decimal` rewrites it,
   * and only if it is a number with that mark. Throws a usage error if JSON would misread it.
   */
  json(column: number, cell: string): string {
    const text = cell.trim()
    const spelled = spelledNumber(text)
    if (typeof spelled !== 'object' || IDENTIFIER.test(text)) return cell
    const { decimal, warn } = this.options
    if (decimal === 'comma' && spelled.values.has(decimal) && DOTTED_GROUPS.test(text))
      warn?.('with --decimal comma, a cell such as 555.123.456 is read as a number')
    if (decimal !== undefined) return spelled.values.get(decimal) ?? cell
    const isMisread = spelled.values.get('point') === text && this.read(column, spelled) !== text
    if (isMisread) throw ambiguity(spelled)
    return cell
  }

  private read(column: number, spelled: Spelled): string | undefined {
    if (typeof spelled !== 'object') return spelled
    const given = this.given(spelled)
    if (given !== undefined) {
      const value = spelled.values.get(given)
      if (value === undefined) throw usageError(`it does not fit ${optionOf(spelled)} ${given}`)
      return value
    }
    const { value, doubt } = this.choose(column, spelled)
    if (value === undefined) throw ambiguity(spelled)
    if (doubt !== undefined) this.options.warn?.(doubt)
    return value
  }

  private given({ form }: Readings): Convention | undefined {
    return form === 'number' ? this.options.decimal : this.options.dateOrder
  }

  private choose(column: number, readings: Readings): { value?: string; doubt?: string } {
    const { form, values } = readings
    let left = [...values.keys()]
    for (const scope of [`${form} ${column}`, form]) {
      if (meaningsOf(readings, left) > 1) left = this.narrowed(scope, left)
    }
    if (left.length === 0) return {}
    if (meaningsOf(readings, left) === 1) return { value: values.get(left[0]!)! }
    if (form === '.' && !left.includes('ymd')) {
      const doubt =
        'a date such as 01.02.2026 is read with the day first; --date-order sets the order'
      return { value: values.get('dmy')!, doubt }
    }
    // Programs write 1.250 for a fraction, so a point needs no proof unless there is doubt.
    const value = values.get('point')
    const { signs } = this
    const isForeign = this.delimiter !== ','
    if (value?.includes('.') !== true || signs.has('ambiguous comma')) return {}
    if (!isForeign && signs.size === 0) return { value }
    const doubt =
      'a point as in 1.234 is read as a decimal point; if it separates thousands, use --decimal comma'
    return { value, doubt }
  }

  private narrowed(scope: string, conventions: readonly Convention[]): Convention[] {
    const fitting = this.fitting.get(scope)
    return conventions.filter((each) => fitting?.includes(each) ?? true)
  }

  /** @param cells one character per byte */
  private observe(cells: readonly string[]): void {
    // The cells of an invalid row may be in the wrong columns.
    if (cells.slice(this.kinds.length).some((cell) => cell.trim() !== '')) return
    for (const [column, kind] of this.kinds.entries()) {
      const cell = cells[column] ?? ''
      if (kind === 'ignored' || !/\d/.test(cell)) continue
      if (COMMA_PRICE.test(cell)) this.signs.add('comma in text')
      if (DOTTED_DATE.test(cell)) this.signs.add('dotted date')
      if (kind === 'text') continue
      const text = (/[\x80-\xff]/.test(cell) ? Buffer.from(cell, 'latin1').toString() : cell).trim()
      const spelled = kind === 'time' ? spelledTime(text) : spelledNumber(text)
      if (typeof spelled === 'object' && this.given(spelled) === undefined)
        this.learn(column, text, spelled)
    }
  }

  private learn(column: number, text: string, readings: Readings): void {
    const { form, values } = readings
    const conventions = [...values.keys()]
    const own = `${form} ${column}`
    const isDeclared = this.kinds[column] !== 'json'
    for (const scope of isDeclared ? [own, form] : [own])
      this.fitting.set(scope, this.narrowed(scope, conventions))
    if (meaningsOf(readings, conventions) === 1) return
    if (form === 'number' && text.includes(',')) {
      if (!isDeclared) return
      this.signs.add('ambiguous comma')
    }
    if (!this.ambiguous.has(own)) this.ambiguous.set(own, [column, readings])
  }

  /** Whether a column has an ambiguous cell that neither it nor the file has decided. */
  private isUndecided(): boolean {
    return [...this.ambiguous].some(([scope, [, { form, values }]]) => {
      const left = this.narrowed(scope, [...values.keys()])
      return left.length > 1 && this.narrowed(form, left).length !== 1
    })
  }

  private assume(): void {
    for (const [scope, [column, readings]] of this.ambiguous) {
      const { value } = this.choose(column, readings)
      if (value !== undefined) this.assumed.set(scope, value)
    }
  }

  private checkUnchanged(): void {
    for (const [scope, value] of this.assumed) {
      const [column, readings] = this.ambiguous.get(scope)!
      if (this.choose(column, readings).value !== value) {
        throw new DialectChanged(
          `this row contradicts how earlier ones were read, so stored rows may be wrong; load the whole input again with ${optionOf(readings)}`,
        )
      }
    }
  }
}

function meaningsOf({ values }: Readings, conventions: readonly Convention[]): number {
  return new Set(conventions.map((each) => values.get(each))).size
}

function optionOf({ form }: Readings): string {
  return form === 'number' ? '--decimal' : '--date-order'
}

function ambiguity(readings: Readings): Error {
  const choices = [...readings.values].map(
    ([convention, value]) => `${optionOf(readings)} ${convention} for ${value}`,
  )
  return usageError(`it is ambiguous; specify ${choices.join(', or ')}`)
}
