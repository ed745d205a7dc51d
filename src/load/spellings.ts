/** The ways in which programs and locales write numbers and times, and what each may mean. */
import { numberText } from '../model/filter-reader.ts'
import { parseInstant } from '../base/instant.ts'

export const DECIMAL_MARKS = ['point', 'comma'] as const
export const DATE_ORDERS = ['dmy', 'mdy', 'ymd'] as const
export type Convention = (typeof DECIMAL_MARKS)[number] | (typeof DATE_ORDERS)[number]

/** A cell whose meaning depends on a convention. */
export interface Readings {
  /** Cells of one form share their convention: `number`, or the separator of a date. */
  readonly form: string
  /** The plain spelling under each convention that allows the cell; never empty. */
  readonly values: ReadonlyMap<Convention, string>
}

/** A string is the plain spelling under every convention. Undefined: none allows the cell. */
export type Spelled = string | Readings | undefined

/** In characters. Longer cells are read only in their plain spelling. */
const SPELLING_MAX = 64

/** Groups have three digits, except that India has two in all but the last. */
const numberPattern = (group: string, mark: string): RegExp =>
  new RegExp(
    `^(?<whole>[+-]?(?:\\d*|[1-9]\\d{0,2}(?<group>[${group}'’\\s])(?:\\d{3}\\k<group>)*\\d{3}` +
      `|[1-9]\\d?(?:,\\d\\d)+${group}\\d{3}(?<=,...)))(?:[${mark}](?<fraction>\\d+))?(?<exponent>e[+-]?\\d+)?$`,
    'i',
  )
const NUMBERS = { point: numberPattern(',', '.'), comma: numberPattern('.', ',') }

/** The plain spelling is JSON. */
export function spelledNumber(text: string): Spelled {
  if (text.length > SPELLING_MAX || /^[+-]?\d+\.?$/.test(text)) return numberText(text)
  const signed = text.replace(/^−/, '-')
  const read = (mark: keyof typeof NUMBERS): string | undefined => {
    const { whole, fraction = '', exponent = '' } = NUMBERS[mark].exec(signed)?.groups ?? {}
    return whole === undefined
      ? undefined
      : numberText(`${whole.replace(/[^\d-]/g, '')}.${fraction}${exponent}`)
  }
  return readingsOf('number', DECIMAL_MARKS, read) ?? numberText(text)
}

/** Whether a document would store a JSON number with other significant digits. */
export function isRounded(json: string): boolean {
  const digitsOf = (text: string): string =>
    text
      .replace(/e.*|\D/gi, '')
      .replace(/^0+/, '')
      .replace(/(?<!0)0+$/, '')
  const digits = digitsOf(json)
  // A double keeps 15 digits, and integers are stored exactly.
  if (digits.length <= 15 || /^-?\d+$/.test(json)) return false
  const number = Number(json)
  const spellings = [String(number), number.toPrecision(Math.min(digits.length, 100))]
  return !spellings.map(digitsOf).includes(digits)
}

const MONTHS =
  'january february march april may june july august september october november december'.split(' ')
const WEEKDAY = /^(?:mon|tue|wed|thu|fri|sat|sun)[a-z]*,? /i
const CLOCK =
  /(?:,? |T)(\d\d?)(:\d\d(?::\d\d(?:[.,]\d+)?)?)(?: ?([ap])\.?m\.?)?(?: ?(Z|UTC|GMT|[+-]\d\d(?::?\d\d)?))?$/i
const NUMERIC_DATE = /^(\d{1,4})([./-]) ?(\d\d?)\2 ?(\d{1,4})\.?$/
const DAY_FIRST = /^(?<day>\d\d?)\.?[ /-]?(?<name>[a-z]{3,})\.?,?[ /-]?(?<year>\d{4}|\d\d)$/i
const MONTH_FIRST = /^(?<name>[a-z]{3,})\.?[ /-](?<day>\d\d?),?[ /-](?<year>\d{4}|\d\d)$/i
/** As in POSIX, a year of two digits from this one on is in the 1900s. */
export const CENTURY_PIVOT = 69

/** The plain spelling is ISO 8601, with an offset only if the text has one. */
export function spelledTime(text: string): Spelled {
  if (parseInstant(text) !== undefined) return text
  if (text.length > SPELLING_MAX) return undefined
  const spaced = text.replace(/\s+/g, ' ').replace(WEEKDAY, '')
  const clock = CLOCK.exec(spaced)
  const time = clock === null ? '' : timeOfDay(clock)
  if (time === undefined) return undefined
  const iso = (year: string, month: string, day: string): string | undefined => {
    const century = year.length !== 2 ? '' : Number(year) < CENTURY_PIVOT ? '20' : '19'
    const whole = `${century}${year}-${month.padStart(2, '0')}-${day.padStart(2, '0')}${time}`
    return /^\d{4}-\d\d-\d\d(?!\d)/.test(whole) && parseInstant(whole) !== undefined
      ? whole
      : undefined
  }
  const date = spaced.slice(0, clock?.index)
  const { day, name, year } = (DAY_FIRST.exec(date) ?? MONTH_FIRST.exec(date))?.groups ?? {}
  if (name !== undefined) {
    const month = MONTHS.findIndex((each) => each.startsWith(name.toLowerCase())) + 1
    return iso(year!, String(month), day!)
  }
  const [, first = '', separator = '', second = '', third = ''] = NUMERIC_DATE.exec(date) ?? []
  if (first.length === 4) return iso(first, second, third)
  return readingsOf(separator, DATE_ORDERS, (order) => {
    if (order === 'ymd') return iso(first, second, third)
    return order === 'dmy' ? iso(third, second, first) : iso(third, first, second)
  })
}

function timeOfDay([, digits, rest, half, zone = '']: RegExpExecArray): string | undefined {
  let hour = Number(digits)
  if (half !== undefined) {
    if (hour > 12) return undefined
    hour = (hour % 12) + (half.toLowerCase() === 'p' ? 12 : 0)
  }
  return `T${String(hour).padStart(2, '0')}${rest}${/^[a-z]/i.test(zone) ? 'Z' : zone}`
}

function readingsOf<Name extends Convention>(
  form: string,
  conventions: readonly Name[],
  read: (convention: Name) => string | undefined,
): Readings | undefined {
  const values = new Map<Convention, string>()
  for (const convention of conventions) {
    const value = read(convention)
    if (value !== undefined) values.set(convention, value)
  }
  return values.size === 0 ? undefined : { form, values }
}

/** Sentences, numbers, dates, capitals, capitalized words, other words, and empty cells. */
const SHAPES = [/: |\s\S+\s/, /^[-+]?[\d.,]+$/, /^\d/, /^\p{Lu}{2}/u, /^\p{Lu}/u, /^\p{L}/u, /^$/]

/** A rough class of a cell, which most cells of a column share. */
export function shapeOf(cell: string): number {
  return SHAPES.findIndex((shape) => shape.test(cell.slice(0, SPELLING_MAX)))
}
