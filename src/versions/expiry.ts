/** The rules for the expiry of a put that clients, gateways and shards share. */
import { timestamp, type Timestamp } from '../base/ids.ts'
import type { AnyVersion } from './outline.ts'
import type { ConflictSide } from './version.ts'

/**
 * The range of Unix times since 2001 in seconds or milliseconds. As microseconds, they are all
 * before March 1973.
 */
const WRONG_UNIT_FROM = 1e9
const WRONG_UNIT_BELOW = 1e14

/** Why an absolute expiry is invalid, or undefined. Other past times expire the value at once. */
export function expiryProblem(expiry: number): string | undefined {
  return timeUnitProblem('expiry', expiry)
}

/** Why a timestamp is evidently not in microseconds, or undefined. `what` names it. */
export function timeUnitProblem(what: string, micros: number): string | undefined {
  if (!(micros >= WRONG_UNIT_FROM && micros < WRONG_UNIT_BELOW)) return undefined
  return `${what} ${micros} looks like seconds or milliseconds, but must be in microseconds since 1970`
}

/**
 * When a key last changed, as a reader sees its newest version. An expiry counts as a deletion, so
 * an expired version has changed at its expiry.
 */
export function lastChangeOf(seen: Pick<AnyVersion, 'timestamp' | 'value' | 'expiry'>): Timestamp {
  return seen.value === undefined && seen.expiry > seen.timestamp ? seen.expiry : seen.timestamp
}

/** Whether an expiry, which is 0 for never, has passed at `at`. */
export function hasPassed(expiry: number, at: number): boolean {
  return expiry !== 0 && expiry <= at
}

/** Whether a side of a conflict has no value because that has expired. */
export function hasExpired(side: ConflictSide | undefined): boolean {
  return side?.expiry !== undefined && side.value === undefined
}

/** The expiry of a value written at `at`, or the greatest timestamp if that is earlier. */
export function endOfTtl(at: Timestamp, ttlMicros: number): Timestamp {
  return timestamp(Math.min(at + ttlMicros, Number.MAX_SAFE_INTEGER))
}
