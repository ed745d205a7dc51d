/** The model of a compare-and-swap register, initially empty. */
import { assert, unreachable } from '../../src/base/assert.ts'
import type { Model } from './model.ts'

/** `null`: never written. */
export type RegisterValue = number | string | null

export type RegisterCall =
  | { readonly f: 'read' }
  | { readonly f: 'write'; readonly value: RegisterValue }
  | { readonly f: 'cas'; readonly from: RegisterValue; readonly to: RegisterValue }

export type RegisterResponse =
  | { readonly f: 'read'; readonly value: RegisterValue }
  | { readonly f: 'write' }
  /** `swapped` is false if the register did not hold `from`. */
  | { readonly f: 'cas'; readonly swapped: boolean }

export const registerModel: Model<RegisterValue, RegisterCall, RegisterResponse> = {
  initial: null,

  step(state, call, seen) {
    const response = seen.type === 'ok' ? seen.response : undefined
    assert(
      response === undefined || response.f === call.f,
      `a ${call.f} has the response of another function`,
    )
    switch (call.f) {
      case 'read':
        return response?.f === 'read' && response.value !== state ? undefined : state
      case 'write':
        return call.value
      case 'cas': {
        const swapped = state === call.from
        if (response?.f === 'cas' && response.swapped !== swapped) return undefined
        return swapped ? call.to : state
      }
      default:
        return unreachable(call)
    }
  },

  fingerprint: (state) => (state === null ? 'nothing' : JSON.stringify(state)),

  isWithoutEffect(call, seen) {
    if (call.f === 'read') return true
    return seen.type === 'ok' && seen.response.f === 'cas' && !seen.response.swapped
  },

  isOverwrite: (call) => call.f === 'write',

  describe(call, seen) {
    const response = seen.type === 'ok' ? seen.response : undefined
    switch (call.f) {
      case 'read':
        return response?.f === 'read' ? `read ${shownValue(response.value)}` : 'read'
      case 'write':
        return `write ${shownValue(call.value)}`
      case 'cas': {
        const swap = `cas ${shownValue(call.from)} to ${shownValue(call.to)}`
        return response?.f === 'cas' && !response.swapped ? `${swap}, which did not match` : swap
      }
      default:
        return unreachable(call)
    }
  },

  describeState: shownValue,
}

function shownValue(value: RegisterValue): string {
  return value === null ? 'nothing' : JSON.stringify(value)
}
