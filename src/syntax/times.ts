/**
 * Parses and formats times. A printed time identifies a version exactly and can be used as input.
 */
import { describeTime } from '../versions/describe.ts'
import { usageError } from '../base/exit.ts'
import { parseInstant } from '../base/instant.ts'
import { parseDuration } from './units.ts'

/**
 * An ISO 8601 date with an offset. Without one, it would mean different times on different
 * machines.
 */
const DATE =
  /^\d{4}-\d\d-\d\d[Tt ](\d\d):\d\d(?::(\d\d)(?:[.,]\d+)?)? ?(?:[Zz]|UTC|[+-]\d\d(?::?\d\d)?)$/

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
  const [, hour, second] = match
  const nanos = parseInstant(text)
  if (nanos === undefined || hour === '24' || second === '60') {
    throw usageError(
      `"${text}" is not a time: the day, hour, minute, second or offset is out of range`,
    )
  }
  // Versions have whole microseconds, so finer digits are dropped.
  return checkRange(text, Number(nanos / 1000n))
}

function checkRange(text: string, micros: number): number {
  if (micros > 0 && Number.isSafeInteger(micros)) return micros
  throw usageError(
    `"${text}" is not a time that RingKV supports: it must be after 1970 and before 2255`,
  )
}
