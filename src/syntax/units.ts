/** Parses and formats counts, durations and sizes for the command line. */
import { quoted } from '../base/printable.ts'
import { durationOf, sizeOf } from '../base/quantities.ts'
import { usageError } from '../base/exit.ts'

/** Parses a decimal integer. Throws a usage error if it is invalid or less than `least`. */
export function parseCount(text: string, flag: string, least = 1): number {
  const count = Number(text)
  if (/^\d+$/.test(text) && Number.isSafeInteger(count) && count >= least) return count
  throw usageError(`${flag} must be an integer of at least ${least}, not ${quoted(text)}`)
}

/**
 * Parses `500ms`, `10s`, `5m`, `2h` or `7d` into milliseconds. A bare number is in units of
 * `bareMs`.
 */
export function parseDuration(text: string, bareMs = 1000): number {
  const milliseconds = durationOf(text, bareMs)
  if (milliseconds !== undefined) return milliseconds
  throw usageError(`${quoted(text)} is not a duration; use for example 500ms, 10s, 5m, 2h or 7d`)
}

/** For a duration that deletes data, where a number of days must not be taken for seconds. */
export function requireUnit(text: string, flag: string): void {
  const number = text.trim()
  if (/^-?[\d.\s]+$/.test(number))
    throw usageError(`${flag} needs a unit, as in ${number}s, ${number}h or ${number}d`)
}

/** Parses `500`, `64MiB` or `1.5GiB` into bytes. Throws a usage error for anything else. */
export function parseBytes(text: string): number {
  const bytes = sizeOf(text)
  if (bytes === undefined) {
    throw usageError(`${quoted(text)} is not a size; use for example 500KiB, 64MiB or 1.5GiB`)
  }
  if (!Number.isSafeInteger(bytes)) throw usageError(`${text} is too large`)
  return bytes
}

/** For example `1.2 MiB`. */
export function formatBytes(bytes: number): string {
  const units = ['B', 'KiB', 'MiB', 'GiB', 'TiB']
  let value = bytes
  let unit = 0
  while (value >= 1024 && unit < units.length - 1) {
    value /= 1024
    unit++
  }
  return `${unit === 0 ? value : value.toFixed(1)} ${units[unit]!}`
}

/** Formats the two largest units, for example `3d 4h` or `5m 6s`. */
export function formatSeconds(seconds: number): string {
  const whole = Math.max(0, Math.round(seconds))
  const parts: [number, string][] = [
    [Math.floor(whole / 86_400), 'd'],
    [Math.floor(whole / 3600) % 24, 'h'],
    [Math.floor(whole / 60) % 60, 'm'],
    [whole % 60, 's'],
  ]
  const first = parts.findIndex(([count]) => count > 0)
  const shown = first < 0 ? parts.slice(3) : parts.slice(first, first + 2)
  return shown.map(([count, unit]) => `${count}${unit}`).join(' ')
}
