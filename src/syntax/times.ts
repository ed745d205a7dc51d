/**
 * Parses and formats times. A printed time identifies a version exactly and can be used as input.
 */
import { describeTime } from '../versions/describe.ts'
import { usageError } from '../base/exit.ts'
import { parseDuration } from './units.ts'

/**
 * An ISO 8601 date with an offset. Without one, it would mean different times on different
 * machines.
 */
const DATE =
  /^(\d{4}-\d{2}-\d{2})[Tt ](\d{2}:\d{2})(?::(\d{2})(?:[.,](\d+))?)? ?(?:[Zz]|UTC|([+-])(\d{2})(?::?(\d{2}))?)$/

/** A hybrid timestamp as date and time in UTC with microseconds; empty for 0. */
export function formatTimestamp(micros: number): string {
  return micros === 0 ? '' : describeTime(micros)
}

/** Parses a time, or a duration before `now` such as `-5m`, into microseconds since 1970. */
export function parseTime(text: string, now: number): number {
  if (!/^-\d/.test(text)) return parseMoment(text)
  return checkRange(text, Math.floor(now - parseDuration(text.slice(1)) * 1000))
}

/** Parses a date with an offset, or a version timestamp, into microseconds since 1970. */
export function parseMoment(text: string): number {
  if (/^\d+$/.test(text)) return checkRange(text, Number(text))
  const match = DATE.exec(text)
  if (match === null) {
    throw usageError(
      `"${text}" is not a time; use -5m, 2026-01-31T12:00:00Z, or a version timestamp in microseconds`,
    )
  }
  const [, date, minute, second = '00', fraction = '', sign, hours = '0', minutes = '0'] = match
  const time = `${minute}:${second}`
  const millis = Date.parse(`${date}T${time}Z`)
  // Date.parse accepts February 30 as March 2, and 24:00 as the next day.
  const exists = !isNaN(millis) && new Date(millis).toISOString() === `${date}T${time}.000Z`
  if (!exists || Number(hours) > 23 || Number(minutes) > 59) {
    throw usageError(
      `"${text}" is not a time: the day, hour, minute, second or offset is out of range`,
    )
  }
  const offset = (Number(hours) * 60 + Number(minutes)) * (sign === '-' ? -60_000 : 60_000)
  // Versions have whole microseconds, so finer digits are dropped.
  return checkRange(text, (millis - offset) * 1000 + Number(fraction.slice(0, 6).padEnd(6, '0')))
}

function checkRange(text: string, micros: number): number {
  if (micros > 0 && Number.isSafeInteger(micros)) return micros
  throw usageError(
    `"${text}" is not a time that RingKV supports: it must be after 1970 and before 2255`,
  )
}
