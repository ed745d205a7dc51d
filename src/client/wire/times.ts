/**
 * Reads the dates and durations that programs pass. The objects of Temporal are recognized and
 * typed by their members, because some runtimes, and some settings of `lib`, have no such global.
 */
import { types } from 'node:util'
import { describeTyped } from '../../base/describe-value.ts'
import { invalid } from '../../base/errors.ts'
import { tagOf } from './documents.ts'

/** A point in time: a `Date`, a `Temporal.Instant` or a `Temporal.ZonedDateTime`. */
export type DateInput = Date | { readonly epochNanoseconds: bigint }

/**
 * A number of milliseconds, or a `Temporal.Duration` without months and years. A duration is
 * rounded up to whole milliseconds, and its days have 24 hours.
 */
export type DurationInput = number | { readonly [Symbol.toStringTag]: 'Temporal.Duration' }

const UNIT_NS = {
  weeks: 604_800_000_000_000n,
  days: 86_400_000_000_000n,
  hours: 3_600_000_000_000n,
  minutes: 60_000_000_000n,
  seconds: 1_000_000_000n,
  milliseconds: 1_000_000n,
  microseconds: 1000n,
  nanoseconds: 1n,
}

export function isDateInput(given: unknown): given is DateInput {
  if (typeof given !== 'object' || given === null) return false
  if (types.isDate(given)) return true
  return 'epochNanoseconds' in given && typeof given.epochNanoseconds === 'bigint'
}

/** Microseconds since 1970, rounded down; NaN for an invalid `Date`. */
export function microsOf(time: DateInput): number {
  return types.isDate(time) ? time.getTime() * 1000 : floorOf(time.epochNanoseconds, 1000n)
}

/** The `Date` of the millisecond that contains the time. */
export function dateOf(time: DateInput): Date {
  if (types.isDate(time)) return time
  // oxlint-disable-next-line no-restricted-globals -- it does not read the clock
  return new Date(floorOf(time.epochNanoseconds, UNIT_NS.milliseconds))
}

/**
 * A `Date` as it is, and another time in the spelling of one, so that the two compare as text.
 * Temporal omits trailing zeros, and may have an offset.
 */
export function asDateJson(time: DateInput): Date | string {
  if (types.isDate(time)) return time
  const date = dateOf(time)
  const nanos = time.epochNanoseconds - BigInt(date.getTime()) * UNIT_NS.milliseconds
  return date.toISOString().replace('Z', nanos > 0n ? `${String(nanos).padStart(6, '0')}Z` : 'Z')
}

/**
 * The caller checks the range of the result.
 * @throws RingKvError INVALID_ARGUMENT for another type, and for a duration of no fixed length
 */
export function millisecondsOf(name: string, duration: DurationInput): number {
  if (typeof duration === 'number') return duration
  if (tagOf(duration) !== 'Temporal.Duration')
    throw invalid(`${name} must be a number or a Temporal.Duration, not ${describeTyped(duration)}`)
  const fields = duration as unknown as Record<string, number>
  if (fields.years !== 0 || fields.months !== 0)
    throw invalid(`${name} must not have months or years, whose length varies: use days`)
  let nanos = UNIT_NS.milliseconds - 1n
  for (const [unit, length] of Object.entries(UNIT_NS)) nanos += BigInt(fields[unit]!) * length
  return floorOf(nanos, UNIT_NS.milliseconds)
}

/** The division of bigints rounds toward zero. */
function floorOf(nanos: bigint, unit: bigint): number {
  return Number(nanos / unit - (nanos % unit < 0n ? 1n : 0n))
}
