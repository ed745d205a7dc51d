/**
 * The decimal mark and the date order of a CSV file. Unless an option names them, a cell with
 * several meanings, such as 1.250 or 3/4/2026, is read like the other cells of its column, or else
 * of the file. If none decides, the load stops.
 *
 * Any row may have a typo, so a reading counts only if it is the same without any one row. Two
 * files that differ in one row then agree on all others, unless the load of one of them stops.
 */
import { usageError } from '../base/exit.ts'
import { counted, formatCount } from '../syntax/counted.ts'
import { checkAccepted, OptionNeeded, type AcceptOptions } from './ambiguity.ts'
import { withoutPaddedQuotes } from './csv-quotes.ts'
import {
  spelledNumber,
  spelledTime,
  type Convention,
  type DATE_ORDERS,
  type DECIMAL_MARKS,
  type Readings,
  type Spelled,
} from './spellings.ts'

export interface DialectOptions extends AcceptOptions {
  readonly decimal?: (typeof DECIMAL_MARKS)[number] | undefined
  readonly dateOrder?: (typeof DATE_ORDERS)[number] | undefined
  /** Words for a missing value in every column. */
  readonly missing?: readonly string[] | undefined
  readonly warn?: (text: string) => void
}

/** The cells of a `json` column may be numbers, but say nothing about the other columns. */
export type ColumnKind = 'number' | 'time' | 'json' | 'text'

/** The first of the cells of a column that fit the same conventions in the same way. */
interface Sample {
  readonly line: number
  readonly column: number
  readonly text: string
  readonly readings: Readings
  /** The number of rows with such a cell. */
  rows: number
  /** Whether another row has such a cell too. */
  isConfirmed: boolean
  /** What it has been taken for in rows that were passed on. */
  assumed?: string | undefined
}

/** Digits that identify something: with a leading zero or plus, a phone number, an IP address. */
const IDENTIFIER = /^(?:\+|-?0\d|[\d ]+$|\d{1,3}(?:\.\d{3}){3}$)/
/** 31/09/25 fits only the year 2031, but is more likely a day that September does not have. */
const MONTH_END = /^(?:29|3[01])\D/
const ORDER_NAMES = { dmy: 'day', mdy: 'month', ymd: 'year' }

export class Dialect {
  private readonly kinds: readonly ColumnKind[]
  private readonly options: DialectOptions
  /** By `signatureOf`, as are `choices`. */
  private readonly samples = new Map<string, Sample>()
  private readonly choices = new Map<string, Convention>()
  /** Whether the samples are those that `settle` last checked. */
  private isSettled = true
  private hasNewQuestion = false
  private rows = 0
  /** The columns and conventions of which `report` has warned. */
  private readonly reported = new Set<string>()

  constructor(kinds: readonly ColumnKind[], options: DialectOptions) {
    this.kinds = kinds
    this.options = options
  }

  /** Whether a row since the last `settle` should wait for later rows. */
  get needsMoreRows(): boolean {
    return this.hasNewQuestion
  }

  observe(line: number, cells: readonly string[]): void {
    if (this.kinds.every((kind) => kind === 'text')) return
    if (cells.some((cell) => cell.trim() !== '')) this.rows++
    // The cells of an invalid row may be in the wrong columns.
    if (cells.slice(this.kinds.length).some((cell) => cell.trim() !== '')) return
    for (const [column, kind] of this.kinds.entries()) {
      const cell = withoutPaddedQuotes(cells[column] ?? '')
      if (kind === 'text' || !/\d/.test(cell)) continue
      const text = cell.trim()
      const readings = kind === 'time' ? spelledTime(text) : spelledNumber(text)
      if (typeof readings !== 'object' || this.given(readings) !== undefined) continue
      if (this.options.missing?.includes(text) === true) continue
      if (kind === 'json' && isAmbiguous(readings) && readings.values.get('point') !== text)
        continue
      this.learn({ line, column, text, readings, rows: 1, isConfirmed: false })
    }
  }

  /**
   * Call before rows are read. Throws a usage error if one row decides how others are read, or if
   * earlier rows were misread.
   * @param isShort whether there are too few rows to confirm what one of them shows
   */
  settle(isShort: boolean): void {
    if (this.isSettled) return
    for (const sample of this.questions()) {
      const { line, text, readings, assumed } = sample
      const meaning = this.meaningOf(sample)
      const decisive = isShort ? undefined : this.decisiveFor(sample)
      if (assumed !== undefined && meaning !== assumed) {
        const latest = decisive ?? [...this.samples.values()].at(-1)!
        throw usageError(
          `line ${latest.line}: this row contradicts how earlier ones were read, so stored rows may be wrong; load the whole input again with ${optionOf(readings)}`,
        )
      }
      if (decisive !== undefined) {
        throw usageError(
          `line ${line}: how to read ${text} depends on ${decisive.text} in line ${decisive.line}, which may be a typo; specify ${choicesOf(readings)}`,
        )
      }
      sample.assumed = meaning
    }
    this.isSettled = !isShort
    this.hasNewQuestion = false
  }

  /** As JSON; undefined if the text is no number. Throws a usage error if it is ambiguous. */
  number(column: number, text: string): string | undefined {
    const spelled = spelledNumber(text)
    const number = this.read(column, spelled)
    const { decimal } = this.options
    const hasPoint = typeof spelled === 'object' && text.includes('.')
    if (hasPoint && decimal === undefined && number !== spelled.values.get('point'))
      this.report(column, spelled, 'comma')
    return number
  }

  /** In ISO 8601; undefined if the text is no time. Throws a usage error if it is ambiguous. */
  time(column: number, text: string): string | undefined {
    const spelled = spelledTime(text)
    const time = this.read(column, spelled)
    const { dateOrder } = this.options
    if (typeof spelled === 'object' && dateOrder === undefined) {
      const [order, another] = [...spelled.values].filter(([, value]) => value === time)
      if (another === undefined) this.report(column, spelled, order![0])
    }
    if (time !== undefined && time !== text && !text.includes(time.slice(0, 4))) {
      checkAccepted('short-years', this.options, 'its year has no century')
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
    const { decimal } = this.options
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
    if (!isAmbiguous(spelled)) return [...spelled.values.values()][0]
    const signature = signatureOf(column, spelled)
    const convention = this.choices.get(signature) ?? this.choose(column, spelled)
    if (convention === undefined) throw ambiguity(spelled)
    this.choices.set(signature, convention)
    return spelled.values.get(convention)
  }

  /** Warns of an inferred convention, with the evidence, which may be a few typos. */
  private report(column: number, readings: Readings, convention: Convention): void {
    if (this.reported.has(`${column} ${convention}`)) return
    this.reported.add(`${column} ${convention}`)
    const reading =
      convention === 'comma' || convention === 'point'
        ? `a point in column ${column + 1} is read as a thousands separator`
        : `dates in column ${column + 1} are read with the ${ORDER_NAMES[convention]} first`
    const evidence = this.evidenceFor(column, readings, convention)
    const [first] = evidence
    const rows = formatCount(evidence.reduce((sum, it) => sum + it.rows, 0))
    const reason =
      first === undefined
        ? ''
        : `; decided by ${rows} of ${counted(this.rows, 'row')} so far, first by ${first.text} in line ${first.line}`
    this.options.warn?.(`${reading}, as with ${optionOf(readings)} ${convention}${reason}`)
  }

  /** The samples that rule out other readings of a cell: of its column, or else of one other. */
  private evidenceFor(column: number, readings: Readings, convention: Convention): Sample[] {
    const rulesOut = ({ values }: Readings): boolean =>
      isAmbiguous(readings)
        ? conventionsOf(readings).some((it) => !values.has(it))
        : values.size === 1
    const all = [...this.samples.values()].filter(
      ({ readings: it }) => it.form === readings.form && it.values.has(convention) && rulesOut(it),
    )
    const first =
      all.find((it) => it.column === column) ?? all.find((it) => this.kinds[it.column] !== 'json')
    return all.filter((it) => it.column === first?.column)
  }

  private given({ form }: Readings): Convention | undefined {
    return form === 'number' ? this.options.decimal : this.options.dateOrder
  }

  private learn(cell: Sample): void {
    const { column, text, readings } = cell
    const signature = signatureOf(column, readings)
    const first = this.samples.get(signature)
    if (first === undefined) {
      this.samples.set(signature, cell)
      this.hasNewQuestion ||= isAmbiguous(readings)
    } else {
      first.rows++
      const mayBeTypo = conventionsOf(readings).join() === 'ymd' && MONTH_END.test(text)
      if (first.isConfirmed || mayBeTypo) return
      first.isConfirmed = true
    }
    this.isSettled = false
    this.choices.clear()
  }

  private questions(): Sample[] {
    return [...this.samples.values()].filter(({ readings }) => isAmbiguous(readings))
  }

  /** A cell without whose row the sample would be read in another way. */
  private decisiveFor(sample: Sample): Sample | undefined {
    const meaning = this.meaningOf(sample)
    return [...this.samples.values()].find(
      ({ isConfirmed, line, readings }) =>
        !isConfirmed &&
        readings.form === sample.readings.form &&
        this.meaningOf(sample, line) !== meaning,
    )
  }

  private meaningOf({ column, readings }: Sample, withoutLine?: number): string | undefined {
    const convention = this.choose(column, readings, withoutLine)
    return convention && readings.values.get(convention)
  }

  private choose(column: number, readings: Readings, withoutLine?: number): Convention | undefined {
    const evidence = [...this.samples.values()].filter(
      (it) => it.readings.form === readings.form && (it.isConfirmed || it.line !== withoutLine),
    )
    let left = conventionsOf(readings)
    for (const scope of [
      evidence.filter((it) => it.column === column),
      evidence.filter((it) => this.kinds[it.column] !== 'json'),
    ]) {
      left = left.filter((each) => scope.every((it) => it.readings.values.has(each)))
      if (!isAmbiguous(readings, left)) return left[0]
    }
    return undefined
  }
}

function conventionsOf({ values }: Readings): Convention[] {
  return [...values.keys()]
}

function isAmbiguous(readings: Readings, conventions = conventionsOf(readings)): boolean {
  return conventions.some((it) => readings.values.get(it) !== readings.values.get(conventions[0]!))
}

/** Cells with the same signature are the same evidence, and are read by the same convention. */
function signatureOf(column: number, readings: Readings): string {
  const meanings = [...readings.values.values()]
  const fits = conventionsOf(readings).map((it, at) => `${it}${meanings.indexOf(meanings[at]!)}`)
  return `${column} ${readings.form} ${fits.join()}`
}

function optionOf({ form }: Readings): string {
  return form === 'number' ? '--decimal' : '--date-order'
}

function choicesOf(readings: Readings): string {
  return [...readings.values]
    .map(([convention, value]) => `${optionOf(readings)} ${convention} for ${value}`)
    .join(', or ')
}

function ambiguity(readings: Readings): Error {
  return new OptionNeeded(`it is ambiguous; specify ${choicesOf(readings)}`)
}
