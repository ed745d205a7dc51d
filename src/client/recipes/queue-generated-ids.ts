/**
 * Generated ids: 32 hexadecimal digits, which are the job's first due time, a fixed marker and a
 * random part. Stored jobs may also have ids without the marker, or ids that are all random.
 *
 * A job with such an id can only be found by a search once it has left its first key. An id of the
 * caller's can have the same form, such as an MD5 digest, and adding it must not cost a search.
 */
import type { Runtime } from './runtime.ts'

export const GENERATED_ID_LENGTH = 32
const DUE_DIGITS = 13
const MARKER = 'e0e'
const FORM = /^[0-9a-f]{32}$/
const DAY_MICROS = 86_400_000_000
/** An id without the marker counts as generated if its time is this recent. */
const RECENT_MICROS = 30 * DAY_MICROS

export function generatedId(due: number, runtime: Runtime): string {
  const time = due.toString(16).padStart(DUE_DIGITS, '0').slice(-DUE_DIGITS)
  return (time + MARKER + runtime.uniqueId()).slice(0, GENERATED_ID_LENGTH)
}

/** In microseconds; undefined = the id does not have the form of a generated one. */
export function firstDueOf(id: string): number | undefined {
  return FORM.test(id) ? Number.parseInt(id.slice(0, DUE_DIGITS), 16) : undefined
}

/** Whether the id looks generated, with a time at which a worker can have received its job. */
export function mayHaveMoved(id: string, runtime: Runtime): boolean {
  const age = runtime.clusterTime() - (firstDueOf(id) ?? Infinity)
  return age > -DAY_MICROS && (age < RECENT_MICROS || id.startsWith(MARKER, DUE_DIGITS))
}
