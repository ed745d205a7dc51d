/** Formats figures for display. Times are microseconds since 1970, shown in UTC as by kvctl. */
import type { HeldData } from '../../api/cluster.ts'

/** Stands for an unknown figure. */
export const UNKNOWN = '–'

const WHOLE = new Intl.NumberFormat('en-US')
const ROUNDED = new Intl.NumberFormat('en-US', { maximumSignificantDigits: 3 })
const COMPACT = new Intl.NumberFormat('en-US', { notation: 'compact', maximumSignificantDigits: 3 })

export function count(value: number): string {
  return WHOLE.format(value)
}

export function counted(value: number, noun: string): string {
  return `${count(value)} ${noun}${value === 1 ? '' : 's'}`
}

export function rate(value: number | null | undefined): string {
  return value === null || value === undefined ? UNKNOWN : COMPACT.format(Number(value.toFixed(2)))
}

export function bytes(value: number | null | undefined): string {
  if (value === null || value === undefined) return UNKNOWN
  const units = ['B', 'KiB', 'MiB', 'GiB', 'TiB', 'PiB']
  const power = Math.min(units.length - 1, Math.floor(Math.log2(Math.max(1, value)) / 10))
  return `${ROUNDED.format(value / 1024 ** power)} ${units[power]!}`
}

/** For example `12 MiB (+4%)`. */
export function heldData(data: HeldData): string {
  return `${bytes(data.bytes)}${data.deviation && ` (${data.deviation})`}`
}

export function latency(ms: number | null | undefined): string {
  if (ms === null || ms === undefined) return UNKNOWN
  const [value, unit] = Math.abs(ms) < 1000 ? [Number(ms.toFixed(2)), 'ms'] : [ms / 1000, 's']
  return `${ROUNDED.format(value + 0)} ${unit}`
}

export function duration(seconds: number): string {
  if (seconds < 60) return `${Math.round(seconds)} s`
  if (seconds < 3600) return `${Math.floor(seconds / 60)} min`
  if (seconds < 172_800) return `${Math.floor(seconds / 3600)} h`
  return `${Math.floor(seconds / 86_400)} days`
}

/** The time of day, with the date unless it is today. */
export function time(micros: number, fraction = ''): string {
  const [day, clock] = new Date(Math.floor(micros / 1000)).toISOString().split(/[T.]/)
  const isToday = new Date().toISOString().startsWith(day!)
  return `${isToday ? '' : `${day!} `}${clock!}${fraction} UTC`
}

export function exactTime(micros: number): string {
  return time(micros, `.${String(micros % 1e6).padStart(6, '0')}`)
}

export function token(value: number): string {
  return `0x${value.toString(16).padStart(8, '0')}`
}

export function capitalized(text: string): string {
  return text.charAt(0).toUpperCase() + text.slice(1)
}
