/** The options that locks and queues share, and the checks of their arguments. */
import { describeTyped } from '../../base/describe-value.ts'
import { invalid } from '../../base/errors.ts'
import { KnownKeys } from '../api/options/known-keys.ts'
import { checkTransactionOption } from '../api/options/transaction-option.ts'
import { millisecondsOf, type DurationInput } from '../wire/times.ts'

/** The longest lease, in milliseconds: one day. */
export const LEASE_MS_MAX = 86_400_000

/** Options of a call that waits without a time limit. */
export interface SignalOptions {
  /** Ends the call. Default: none. */
  readonly signal?: AbortSignal | undefined
}

/** Options of a call that can wait for a lock or a job. */
export interface WaitOptions extends SignalOptions {
  /** How long to wait, in milliseconds; `Infinity` for no limit. Default: 0. */
  readonly waitMs?: DurationInput | undefined
}

export const SIGNAL_KEYS = new KnownKeys<SignalOptions>('the options of this call', { signal: 1 })
export const WAIT_KEYS = new KnownKeys<WaitOptions>('the options of this call', {
  signal: 1,
  waitMs: 1,
})

/** @throws `INVALID_ARGUMENT` unless `options` is an object that has only known keys. */
export function checkOptions<Options>(keys: KnownKeys<Options>, options: unknown): void {
  keys.require(options)
  const { signal } = options as { signal?: unknown }
  if (signal !== undefined && !(signal instanceof AbortSignal)) {
    throw invalid(`signal must be an AbortSignal, not ${describeTyped(signal)}`)
  }
}

/** @throws `INVALID_ARGUMENT` unless the option is a number from `min` to `max`. */
function checkRange(name: string, value: unknown, min: number, max: number): number {
  if (typeof value === 'number' && value >= min && value <= max) return value
  const range = max === Infinity ? `of at least ${min}` : `from ${min} to ${max}`
  throw invalid(`${name} must be a number ${range}, not ${describeTyped(value)}`)
}

/** Like `checkRange`, in milliseconds. */
export function checkDuration(
  name: string,
  duration: DurationInput,
  min: number,
  max: number,
): number {
  return checkRange(name, millisecondsOf(name, duration), min, max)
}

/** Like `checkRange` from 1, for a whole number. */
export function checkCount(name: string, value: unknown, max: number): number {
  const count = checkRange(name, value, 1, max)
  if (Math.floor(count) === count) return count
  throw invalid(`${name} must be a whole number, not ${count}`)
}

export function checkFlag(name: string, value: unknown): void {
  if (value === undefined || typeof value === 'boolean') return
  throw invalid(`${name} must be true or false, not ${describeTyped(value)}`)
}

export function checkFunction(what: string, value: unknown): void {
  if (typeof value === 'function') return
  throw invalid(`${what} must be a function, not ${describeTyped(value)}`)
}

/** Like `checkOptions`, for options with a `tx`. */
export function checkStepOptions<Options>(keys: KnownKeys<Options>, options: unknown): void {
  checkTransactionOption(options)
  checkOptions(keys, options)
}

/** An option that is left out when it is undefined. */
export function optional<Name extends string, Value>(
  name: Name,
  value: Value | undefined,
): { [Key in Name]?: Value } {
  return value === undefined ? {} : ({ [name]: value } as Record<Name, Value>)
}
