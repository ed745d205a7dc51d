/**
 * The sequential specification of one key: its state, the effect of each operation, and the
 * permitted responses. Keys are checked separately, because a history of independent keys is
 * linearizable if and only if each key's subhistory is (Herlihy and Wing, 1990, "locality").
 */
import type { Outcome } from './history.ts'

/** The observed response of an operation, or none, in which case any response is acceptable. */
export type Seen<Response> = Exclude<Outcome<Response>, { readonly type: 'fail' }>

export interface Model<State, Call, Response> {
  /** The state before the first operation. */
  readonly initial: State
  /**
   * The state after `call`, or `undefined` if this response is impossible in `state`. With an
   * unknown outcome, a call that is a no-op in `state` may return either `state` or `undefined`,
   * since the search always also tries omitting it. States are immutable.
   */
  step(state: State, call: Call, seen: Seen<Response>): State | undefined
  /** Equal only for states that no later operation can distinguish. */
  fingerprint(state: State): string | number
  /**
   * Whether the call, with this response, never changes a state (it may refine an unknown part).
   */
  isWithoutEffect(call: Call, seen: Seen<Response>): boolean
  /**
   * Whether the call, with this response, is possible in every state and always leads to the same
   * one. Returning `false` is always safe, but slows the search.
   */
  isOverwrite(call: Call, seen: Seen<Response>): boolean
  /** Describes the call and its response for explanations, such as `read 3`. */
  describe(call: Call, seen: Seen<Response>): string
  /** Describes a state, to follow "the key holds" in explanations. */
  describeState(state: State): string
}
