/**
 * The model of a string value with get, put and append, initially empty, as in Porcupine's
 * key-value histories.
 */
import { assert, unreachable } from '../../src/base/assert.ts'
import type { Model } from './model.ts'

export type TextCall =
  | { readonly f: 'get' }
  | { readonly f: 'put'; readonly value: string }
  | { readonly f: 'append'; readonly value: string }

export type TextResponse =
  | { readonly f: 'get'; readonly value: string }
  | { readonly f: 'put' }
  | { readonly f: 'append' }

export const textModel: Model<string, TextCall, TextResponse> = {
  initial: '',

  step(state, call, seen) {
    const response = seen.type === 'ok' ? seen.response : undefined
    assert(
      response === undefined || response.f === call.f,
      `a ${call.f} has the response of another function`,
    )
    switch (call.f) {
      case 'get':
        return response?.f === 'get' && response.value !== state ? undefined : state
      case 'put':
        return call.value
      case 'append':
        return state + call.value
      default:
        return unreachable(call)
    }
  },

  fingerprint: (state) => state,

  isWithoutEffect: (call) => call.f === 'get',

  isOverwrite: (call) => call.f === 'put',

  describe(call, seen) {
    if (call.f !== 'get') return `${call.f} ${shownText(call.value)}`
    return seen.type === 'ok' && seen.response.f === 'get'
      ? `get ${shownText(seen.response.value)}`
      : 'get'
  },

  describeState: shownText,
}

/** Abbreviates a long text but keeps both ends, since appends differ at the end. */
function shownText(text: string): string {
  const whole = JSON.stringify(text)
  return whole.length <= 80 ? whole : `${whole.slice(0, 30)}…${whole.slice(-45)}`
}
