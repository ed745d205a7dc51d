/**
 * Times as people read and write them. What is printed names a version exactly, and can be given
 * back.
 */
import { describeTime } from '../../versions/describe.ts'
import { usageError } from './exit.ts'
import { parseDuration } from './units.ts'

/**
 * A date with an offset, as ISO 8601 writes it. Without one it would mean different times on
 * different machines.
 */
const DATE =
  /^(\d{4}-\d{2}-\d{2})[Tt ](\d{2}:\d{2})(?::(\d{2})(?:[.,](\d+))?)? ?(?:[Zz]|UTC|([+-])(\d{2})(?::?(\d{2}))?)$/

/** A hybrid timestamp as date and time in UTC with microseconds; empty for 0. */
export function formatTimestamp(micros: number): string {
  return micros === 0 ? '' : describeTime(micros)
}

/** Microseconds since 1970, of a time or of a span before `now`: `-5m`. */
export function parseTime(text: string, now: number): number {
  if (!/^-\d/.test(text)) return parseMoment(text)
  return checkRange(text, Math.floor(now - parseDuration(text.slice(1)) * 1000))
}

/** Microseconds since 1970, of a date with its offset or of a version timestamp. */
export function parseMoment(text: string): number {
  if (/^\d+$/.test(text)) return checkRange(text, Number(text))
  const match = DATE.exec(text)
  if (match === null) {
    throw usageError(
      `"${text}" is no time; write -5m, 2026-01-31T12:00:00Z, or a version timestamp in microseconds`,
    )
  }
  const [, date, minute, second = '00', fraction = '', sign, hours = '0', minutes = '0'] = match
  const time = `${minute}:${second}`
  const millis = Date.parse(`${date}T${time}Z`)
  // Date.parse takes the 30th of February for the 2nd of March, and 24:00 for the next day.
  const exists = !isNaN(millis) && new Date(millis).toISOString() === `${date}T${time}.000Z`
  if (!exists || Number(hours) > 23 || Number(minutes) > 59) {
    throw usageError(`"${text}" is no time: there is no such day, hour, minute, second or offset`)
  }
  const offset = (Number(hours) * 60 + Number(minutes)) * (sign === '-' ? -60_000 : 60_000)
  // Versions have whole microseconds, so finer digits are dropped.
  return checkRange(text, (millis - offset) * 1000 + Number(fraction.slice(0, 6).padEnd(6, '0')))
}

function checkRange(text: string, micros: number): number {
  if (micros > 0 && Number.isSafeInteger(micros)) return micros
  throw usageError(
    `"${text}" is no time that RingKV can keep: it must be after 1970 and before 2255`,
  )
}
