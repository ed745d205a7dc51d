/**
 * Reads ISO 8601 dates and times. Indexes store the results, so what this accepts is a stored
 * format. It depends on no clock, time zone or `Date.parse`.
 */

/** A year, and then a month and day, a day of the year, or a week and weekday. */
const DATE =
  /^(\d{4}|[+\-−]\d{6})(?:(-?)(?:(\d\d)\2(\d\d)|(\d{3})|[Ww](\d\d)(?:\2(\d))?)|-(\d\d))?(?=[Tt ]|$)/
/** The fraction belongs to the last unit. The rest is the offset. */
const TIME = /^[Tt ](\d\d)(?:(:?)(\d\d)(?:\2(\d\d))?)?(?:[.,](\d+))?/
/** Java and Temporal append the name of the zone in brackets (RFC 9557). */
const OFFSET = /^ ?(?:[Zz]|UTC|([+\-−])(\d\d)(?::?(\d\d))?)(?:\[[\w!/+:=-]+\]){0,4}$/

const SECOND_NS = 1_000_000_000n
const DAY_NS = 86_400n * SECOND_NS
/** Further digits are below a nanosecond, even in a fraction of an hour. */
const FRACTION_DIGITS_MAX = 18
const DAYS_BEFORE_MONTH = [0, 31, 59, 90, 120, 151, 181, 212, 243, 273, 304, 334, 365]

/**
 * The instant in nanoseconds since 1970, of magnitude below 2^75; undefined if the text is no time.
 * It takes calendar, ordinal and week dates, in the basic and the extended format. A period such as
 * `2026-03` means its start, a time without an offset is in UTC, and a leap second is the last
 * nanosecond of its minute.
 */
export function parseInstant(text: string): bigint | undefined {
  const date = DATE.exec(text)
  if (date === null) return undefined
  const day = dayOf(date)
  if (day === undefined) return undefined
  const rest = text.slice(date[0].length)
  if (rest === '') return BigInt(day) * DAY_NS
  const namesDay = (date[4] ?? date[5] ?? date[7]) !== undefined
  const time = namesDay ? timeOf(rest) : undefined
  return time === undefined ? undefined : BigInt(day) * DAY_NS + time
}

/** Days since 1970. */
function dayOf(date: RegExpExecArray): number | undefined {
  const [, yearText, , monthOfDay, day = '1', ordinal, week, weekday = '1', onlyMonth = '1'] = date
  const year = Number(yearText!.replace('−', '-'))
  if (ordinal !== undefined) return nthDay(Number(ordinal), yearStart(year), yearStart(year + 1))
  if (week !== undefined) {
    const monday = nthDay(Number(week) * 7 - 6, firstMonday(year), firstMonday(year + 1))
    return monday === undefined ? undefined : nthDay(Number(weekday), monday, monday + 7)
  }
  const month = Number(monthOfDay ?? onlyMonth)
  if (month < 1 || month > 12) return undefined
  return nthDay(Number(day), monthStart(year, month), monthStart(year, month + 1))
}

function nthDay(nth: number, start: number, end: number): number | undefined {
  return nth >= 1 && nth <= end - start ? start + nth - 1 : undefined
}

function yearStart(year: number): number {
  const since = (first: number, period: number): number => Math.floor((year - first) / period)
  return (year - 1970) * 365 + since(1969, 4) - since(1901, 100) + since(1601, 400)
}

/** Counts from the end of the year after February, which accounts for a leap day. */
function monthStart(year: number, month: number): number {
  return (month > 2 ? yearStart(year + 1) - 365 : yearStart(year)) + DAYS_BEFORE_MONTH[month - 1]!
}

/** Week 1 contains January 4, and day 0 is a Thursday. */
function firstMonday(year: number): number {
  return Math.floor((yearStart(year) + 6) / 7) * 7 - 3
}

/** Nanoseconds since midnight in UTC. */
function timeOf(text: string): bigint | undefined {
  const time = TIME.exec(text)
  if (time === null) return undefined
  const offset = offsetOf(text.slice(time[0].length))
  const [hour, minute, second] = [Number(time[1]), Number(time[3] ?? 0), Number(time[4] ?? 0)]
  if (offset === undefined || minute > 59 || second > 60) return undefined
  const digits = (time[5] ?? '').slice(0, FRACTION_DIGITS_MAX)
  const unit = time[4] !== undefined ? 1n : time[3] !== undefined ? 60n : 3600n
  const fraction = (BigInt(digits) * unit * SECOND_NS) / 10n ** BigInt(digits.length)
  const whole = BigInt(hour * 3600 + minute * 60 + second) * SECOND_NS
  const local = second === 60 ? whole - 1n : whole + fraction
  // 24:00 is the end of the day.
  return local > DAY_NS ? undefined : local - BigInt(offset) * SECOND_NS
}

/** Seconds ahead of UTC. */
function offsetOf(text: string): number | undefined {
  if (text === '') return 0
  const offset = OFFSET.exec(text)
  if (offset === null) return undefined
  const [hours, minutes] = [Number(offset[2] ?? 0), Number(offset[3] ?? 0)]
  if (hours > 23 || minutes > 59) return undefined
  return (hours * 60 + minutes) * (offset[1] === '+' ? 60 : -60)
}
