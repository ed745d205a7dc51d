/**
 * The input of the checkers: a history of requests, with their processes, times and responses.
 *
 * A recorded history is a sequence of events (`invoke`, then `ok`, `fail` or `info`), one JSON
 * object per line; see `read-history.ts`. The checkers work on *operations* and *transactions*,
 * which pair an invocation with its completion. A test that records in memory builds these directly
 * and needs no file.
 *
 * Times come from one clock that all recorders share, and only their order matters. A precedes B in
 * real time if and only if `A.end < B.start`, so equal times count as concurrent. An operation with
 * an unknown outcome may take effect at any later time or never, so its recorded end is ignored.
 */

/** Identifies a client that has at most one request in flight. */
export type Process = number | string

/**
 * The outcome of a request. `ok`: it took effect, with this response (a rejection that reveals the
 * state, such as a failed compare, is also a response). `fail`: it did not and never will take
 * effect, and reveals nothing about the state. `info`: unknown; it may take effect at any time
 * after its start, or never.
 */
export type Outcome<Response> =
  | { readonly type: 'ok'; readonly response: Response }
  | { readonly type: 'fail' }
  | { readonly type: 'info' }

/** One request to one key. */
export interface Operation<Call, Response> {
  /** Identifies the operation in explanations; unique within its history. */
  readonly id: number
  readonly process: Process
  readonly key: string
  readonly call: Call
  readonly outcome: Outcome<Response>
  readonly start: number
  /** At least `start`. Used only if the outcome is `ok`. */
  readonly end: number
}

/** A list element in a list-append history. Elements are compared strictly: 1 is not "1". */
export type Element = number | string

/** One step of a list-append transaction. */
export type ListStep =
  | { readonly f: 'append'; readonly key: string; readonly element: Element }
  /** `elements` is `undefined` if the result of the read is unknown. */
  | { readonly f: 'read'; readonly key: string; readonly elements: readonly Element[] | undefined }

/**
 * A transaction over lists. Each element is appended to a key at most once in the whole history,
 * regardless of outcome, so a read identifies the transactions whose appends it saw.
 */
export interface ListTransaction {
  /** Identifies the transaction in explanations; unique within its history. */
  readonly id: number
  readonly process: Process
  readonly status: Outcome<never>['type']
  readonly steps: readonly ListStep[]
  readonly start: number
  /** At least `start`. Used only if the status is `ok`. */
  readonly end: number
}

/** The result of a check. `unknown`: the search budget ran out before a proof either way. */
export type Verdict = 'valid' | 'invalid' | 'unknown'

/** A history that cannot be checked: it breaks the rules in this file, or cannot be parsed. */
export class HistoryError extends Error {
  override readonly name = 'HistoryError'
}
