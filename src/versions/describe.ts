/**
 * Formats values, clocks and times for display, each on one line of bounded length. Text is quoted
 * because other users wrote it, and characters that could control a terminal or change the text
 * direction are escaped.
 */
import { quoted } from '../base/printable.ts'
import { isStoreActor } from './actor.ts'
import { typeOf } from './types/index.ts'
import type { Value } from './value.ts'
import type { VectorClock } from './version.ts'

/**
 * Formats `value` in at most about `maxBytes` bytes of text and indicates what was omitted: `42`,
 * `"Ada"`, `0x00ff`, `[1, "a"]`. `undefined` is a tombstone. `isWhole` is false if `value` is only
 * a prefix of the stored value.
 */
export function describeValue(value: Value | undefined, maxBytes: number, isWhole = true): string {
  if (value === undefined) return '(deleted)'
  return typeOf(value).describe(value, maxBytes, isWhole)
}

/**
 * Describes how `side` differs from `base`, one line per change: `- "milk"` and `+ "oat milk"` for
 * list elements and text lines, and the difference for an int. The result is empty if it would add
 * nothing to the two values themselves.
 */
export function describeChange(
  base: Value | undefined,
  side: Value | undefined,
): readonly string[] {
  if (base === undefined || side === undefined || base.type !== side.type) return []
  return typeOf(base).describeChange(base, side)
}

/** Formats a clock, newest event first: `store 2026-07-04T12:00:00.000000Z, "tablet-7" 2026-…`. */
export function describeClock(clock: VectorClock): string {
  const { actors, counters, dropped } = clock
  const order = actors.map((_, at) => at).sort((a, b) => counters[b]! - counters[a]!)
  const entries = order.map((at) => `${describeActor(actors[at]!)} ${describeTime(counters[at]!)}`)
  if (dropped > 0) entries.push(`pruned up to ${describeTime(dropped)}`)
  return entries.length === 0 ? '(no events)' : entries.join(', ')
}

export function describeActor(actor: string): string {
  return isStoreActor(actor) ? 'store' : quoted(actor)
}

const MICROS_PER_SECOND = 1_000_000
const SECONDS_PER_DAY = 86_400

/** Formats a hybrid timestamp (microseconds since 1970) as ISO 8601 in UTC. */
export function describeTime(micros: number): string {
  const seconds = Math.floor(micros / MICROS_PER_SECOND)
  const days = Math.floor(seconds / SECONDS_PER_DAY)
  const second = seconds - days * SECONDS_PER_DAY
  const time = [Math.floor(second / 3600), Math.floor(second / 60) % 60, second % 60]
  const fraction = padded(micros - seconds * MICROS_PER_SECOND, 6)
  return `${civilDate(days)}T${time.map((part) => padded(part, 2)).join(':')}.${fraction}Z`
}

/**
 * The Gregorian date of a day count since 1970 (H. Hinnant, "chrono-Compatible Low-Level Date
 * Algorithms", `civil_from_days`; an `era` is 400 years). Deterministic code must not use `Date`.
 * The calculation starts years in March, so that the leap day comes last.
 */
function civilDate(days: number): string {
  const shifted = days + 719_468
  const era = Math.floor(shifted / 146_097)
  const dayOfEra = shifted - era * 146_097
  const yearOfEra = Math.floor(
    (dayOfEra -
      Math.floor(dayOfEra / 1460) +
      Math.floor(dayOfEra / 36_524) -
      Math.floor(dayOfEra / 146_096)) /
      365,
  )
  const dayOfYear =
    dayOfEra - (365 * yearOfEra + Math.floor(yearOfEra / 4) - Math.floor(yearOfEra / 100))
  const shiftedMonth = Math.floor((5 * dayOfYear + 2) / 153)
  const day = dayOfYear - Math.floor((153 * shiftedMonth + 2) / 5) + 1
  const month = shiftedMonth < 10 ? shiftedMonth + 3 : shiftedMonth - 9
  const year = yearOfEra + era * 400 + (month <= 2 ? 1 : 0)
  return `${padded(year, 4)}-${padded(month, 2)}-${padded(day, 2)}`
}

function padded(value: number, digits: number): string {
  return value.toString().padStart(digits, '0')
}
