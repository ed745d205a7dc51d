/** Counts, durations and sizes on the command line, as they are given and shown. */
import { quoted } from '../../base/printable.ts'
import { durationOf, sizeOf } from '../../base/quantities.ts'
import { usageError } from './exit.ts'

/**
 * The whole number after a flag, written in digits. Throws a usage error for anything else, or less
 * than `least`.
 */
export function parseCount(text: string, flag: string, least = 1): number {
  const count = Number(text)
  if (/^\d+$/.test(text) && Number.isSafeInteger(count) && count >= least) return count
  throw usageError(`${flag} must be a whole number from ${least} on, not ${quoted(text)}`)
}

/** Milliseconds of `500ms`, `10s`, `5m`, `2h`, `7d`; a bare number counts `bareMs`. */
export function parseDuration(text: string, bareMs = 1000): number {
  const milliseconds = durationOf(text, bareMs)
  if (milliseconds !== undefined) return milliseconds
  throw usageError(`${quoted(text)} is not a duration; write for example 500ms, 10s, 5m, 2h or 7d`)
}

/** Bytes of `500`, `64MiB`, `1.5GiB`. Throws a usage error for anything else. */
export function parseBytes(text: string): number {
  const bytes = sizeOf(text)
  if (bytes === undefined) {
    throw usageError(`${quoted(text)} is not a size; write for example 500KiB, 64MiB or 1.5GiB`)
  }
  if (!Number.isSafeInteger(bytes)) throw usageError(`${text} is more than can be counted`)
  return bytes
}

/** `1.2 MiB` and the like. */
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

/** `3d 4h`, `5m 6s`: the two largest units. */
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
