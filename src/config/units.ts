/**
 * Parses and formats sizes and durations such as `64MiB` and `500ms`. A plain number is in bytes or
 * milliseconds.
 */
import { z } from 'zod'
import { durationOf, sizeOf } from '../base/quantities.ts'

const BYTE_UNITS: Readonly<Record<string, number>> = {
  B: 1,
  KiB: 2 ** 10,
  MiB: 2 ** 20,
  GiB: 2 ** 30,
  TiB: 2 ** 40,
}

const TIME_UNITS: Readonly<Record<string, number>> = {
  ms: 1,
  s: 1000,
  min: 60_000,
  h: 3_600_000,
  d: 86_400_000,
}

/** A size in bytes: `8MiB`, or a number of bytes. */
export const bytes = quantity(sizeOf, 'a size such as 64MiB')
/** A duration in milliseconds: `500ms`, `5min`, or a number of milliseconds. */
export const duration = quantity((text) => durationOf(text, 1), 'a time such as 500ms')

function quantity(parse: (text: string) => number | undefined, expected: string) {
  return z.union([z.number(), z.string()], `expected ${expected}`).transform((input, context) => {
    const value = typeof input === 'number' ? input : parse(input)
    if (value !== undefined && Number.isFinite(value) && value >= 0) return Math.round(value)
    context.addIssue({
      code: 'custom',
      message: `expected ${expected}, got ${JSON.stringify(input)}`,
    })
    return z.NEVER
  })
}

/** Formats a size exactly, in the largest unit that divides it. */
export function shownBytes(value: number): string {
  return shown(value, BYTE_UNITS)
}

/** Formats a duration in milliseconds exactly, in the largest unit that divides it. */
export function shownDuration(value: number): string {
  return shown(value, TIME_UNITS)
}

function shown(value: number, units: Readonly<Record<string, number>>): string {
  let [name, size] = Object.entries(units)[0]!
  for (const [larger, factor] of Object.entries(units)) {
    if (value > 0 && value % factor === 0) [name, size] = [larger, factor]
  }
  return `${value / size}${name}`
}
