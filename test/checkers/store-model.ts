/**
 * The model of one RingKV key: a value of any type, and the version (timestamp) of its newest
 * write. Versions only increase. After a write with an unknown outcome, the version is unknown
 * until a read reveals it.
 *
 * TTLs and merges are not modeled; a write with a context is modeled only under the policy `abort`.
 * A conflict response without a version is accepted whenever the current version is unknown.
 */
import { unreachable } from '../../src/base/assert.ts'
import { INT_MAX, INT_MIN } from '../../src/versions/value.ts'
import type { Model, Seen } from './model.ts'

export type StoreScalar = bigint | number | string
/** Both `number` and `bigint` stand for an int. The recorder passes bytes as text. */
export type StoreValue = StoreScalar | readonly StoreScalar[]

/**
 * `absent`: the key must have no value. A version: it must still be the newest (a context with the
 * policy `abort`).
 */
export type StoreCondition = 'absent' | number

export type StoreCall =
  | { readonly f: 'get' }
  | { readonly f: 'put'; readonly value: StoreValue; readonly condition?: StoreCondition }
  | { readonly f: 'delete'; readonly condition?: StoreCondition }
  | { readonly f: 'increment'; readonly by: bigint | number }
  | { readonly f: 'append'; readonly elements: readonly StoreScalar[] }

export type StoreResponse =
  /** Response to a get. `value` is `undefined` if absent; `version` is set if recorded. */
  | {
      readonly type: 'read'
      readonly value: StoreValue | undefined
      readonly version?: number | undefined
    }
  /**
   * Response to a write. `value` (after an increment or append) and `version` are set if recorded.
   */
  | {
      readonly type: 'written'
      readonly value?: StoreValue | undefined
      readonly version?: number | undefined
    }
  /** The condition failed. `version`, if recorded, is that of the newest write at the time. */
  | { readonly type: 'conflict'; readonly version?: number | undefined }
  /** The stored value has the wrong type for the operation, or an increment overflowed. */
  | { readonly type: 'refused' }

export interface StoreState {
  readonly value: StoreValue | undefined
  /** `undefined`: an unknown version above `lowerBound`. */
  readonly version: number | undefined
  readonly lowerBound: number
}

export const storeModel: Model<StoreState, StoreCall, StoreResponse> = {
  initial: { value: undefined, version: 0, lowerBound: 0 },

  step(state, call, seen) {
    const response = seen.type === 'ok' ? seen.response : undefined
    switch (response?.type) {
      case undefined:
      case 'written': {
        const before = satisfied(state, call)
        if (before === undefined) return undefined
        const value = valueAfter(before.value, call)
        return value === REJECTED ? undefined : written(before, value, call, response)
      }
      case 'read':
        if (call.f !== 'get' || !sameValue(state.value, response.value)) return undefined
        return withVersion(state, response.version)
      case 'conflict':
        return conflicts(state, call) ? withVersion(state, response.version) : undefined
      case 'refused':
        return valueAfter(state.value, call) === REJECTED ? state : undefined
      default:
        return unreachable(response)
    }
  },

  fingerprint: (state) =>
    `${state.version ?? `>${state.lowerBound}`} ${state.value === undefined ? '' : canonical(state.value)}`,

  isWithoutEffect: (call, seen) =>
    call.f === 'get' || (seen.type === 'ok' && seen.response.type !== 'written'),

  // The version in a write's response must exceed the earlier ones.
  isOverwrite: () => false,

  describe(call, seen) {
    return `${describeCall(call)}${describeResponse(call, seen)}`
  },

  describeState: (state) =>
    `${shownValue(state.value)} in ${state.version === undefined ? 'an unknown version' : `version ${state.version}`}`,
}

// ---- effects ------------------------------------------------------------------------------------

const REJECTED = Symbol('refused')

/**
 * The value after applying `call` to `value`, ignoring conditions; `REJECTED` on a type mismatch.
 */
function valueAfter(
  value: StoreValue | undefined,
  call: StoreCall,
): StoreValue | undefined | typeof REJECTED {
  switch (call.f) {
    case 'get':
      return value
    case 'put':
      return call.value
    case 'delete':
      return undefined
    case 'increment': {
      if (value !== undefined && typeof value !== 'bigint' && typeof value !== 'number') {
        return REJECTED
      }
      const sum = BigInt(value ?? 0) + BigInt(call.by)
      return sum < INT_MIN || sum > INT_MAX ? REJECTED : sum
    }
    case 'append':
      if (value !== undefined && !Array.isArray(value)) return REJECTED
      return [...((value as readonly StoreScalar[] | undefined) ?? []), ...call.elements]
    default:
      return unreachable(call)
  }
}

/** The state refined by assuming that the call's condition holds; `undefined` if it cannot hold. */
function satisfied(state: StoreState, call: StoreCall): StoreState | undefined {
  const condition = conditionOf(call)
  if (condition === undefined) return state
  if (condition === 'absent') return state.value === undefined ? state : undefined
  return withVersion(state, condition)
}

function conflicts(state: StoreState, call: StoreCall): boolean {
  const condition = conditionOf(call)
  if (condition === undefined) return false
  if (condition === 'absent') return state.value !== undefined
  return state.version !== condition
}

function conditionOf(call: StoreCall): StoreCondition | undefined {
  return call.f === 'put' || call.f === 'delete' ? call.condition : undefined
}

function withVersion(state: StoreState, version: number | undefined): StoreState | undefined {
  if (version === undefined || version === state.version) return state
  if (state.version !== undefined || version <= state.lowerBound) return undefined
  return { value: state.value, version, lowerBound: version }
}

function written(
  before: StoreState,
  value: StoreValue | undefined,
  call: StoreCall,
  response: Extract<StoreResponse, { type: 'written' }> | undefined,
): StoreState | undefined {
  if (call.f === 'get') return response === undefined ? before : undefined
  if (response?.value !== undefined && !sameValue(value, response.value)) return undefined
  const version = response?.version
  if (version === undefined) return { value, version: undefined, lowerBound: before.lowerBound }
  return version > before.lowerBound ? { value, version, lowerBound: version } : undefined
}

// ---- values -------------------------------------------------------------------------------------

function sameValue(one: StoreValue | undefined, other: StoreValue | undefined): boolean {
  if (one === undefined || other === undefined) return one === other
  return canonical(one) === canonical(other)
}

/** A distinct string for each value; both representations of an int give the same one. */
function canonical(value: StoreValue): string {
  if (typeof value === 'string') return JSON.stringify(value)
  if (typeof value === 'object') return `[${value.map(canonical).join()}]`
  return String(value)
}

function shownValue(value: StoreValue | undefined): string {
  if (value === undefined) return 'nothing'
  const whole = canonical(value)
  return whole.length <= 80 ? whole : `${whole.slice(0, 30)}…${whole.slice(-45)}`
}

function describeCall(call: StoreCall): string {
  switch (call.f) {
    case 'get':
      return 'get'
    case 'put':
      return `put ${shownValue(call.value)}${describeCondition(call)}`
    case 'delete':
      return `delete${describeCondition(call)}`
    case 'increment':
      return `increment by ${call.by}`
    case 'append':
      return `append ${shownValue(call.elements)}`
    default:
      return unreachable(call)
  }
}

function describeCondition(call: StoreCall): string {
  const condition = conditionOf(call)
  if (condition === undefined) return ''
  return condition === 'absent' ? ' if absent' : ` if still in version ${condition}`
}

function describeResponse(call: StoreCall, seen: Seen<StoreResponse>): string {
  if (seen.type === 'info') return ''
  const { response } = seen
  const version =
    response.type === 'refused' || response.version === undefined
      ? ''
      : ` (version ${response.version})`
  switch (response.type) {
    case 'read':
      return ` ${shownValue(response.value)}${version}`
    case 'written':
      return response.value !== undefined && (call.f === 'increment' || call.f === 'append')
        ? `, giving ${shownValue(response.value)}${version}`
        : version
    case 'conflict':
      return `, rejected as a conflict${version}`
    case 'refused':
      return ', rejected for the type of the value'
    default:
      return unreachable(response)
  }
}
