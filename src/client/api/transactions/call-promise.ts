/** The promise of a call on a transaction. It tells what the program has done with it. */
import { markHandled } from './unhandled-rejections.ts'

interface Attempt {
  readonly hasEnded: boolean
  /** A promise derived from the call is rejected. The runtime will not report it as unhandled. */
  chainRejected(promise: CallPromise<unknown>, call: Call, thrown: unknown): void
}

export interface Call {
  readonly attempt: Attempt
  /** The program has awaited the call's promise, or one derived from it. */
  isAwaited: boolean
  failure: { readonly thrown: unknown } | undefined
  /** The call's promise, and those derived from it. */
  readonly promises: CallPromise<unknown>[]
}

export function newCall(attempt: Attempt): Call {
  return { attempt, isAwaited: false, failure: undefined, promises: [] }
}

/** `await` calls `then` only on a subclass. */
export class CallPromise<Result> extends Promise<Result> {
  #call: Call | undefined
  #hasHandler = false

  get hasHandler(): boolean {
    return this.#hasHandler
  }

  belongTo(call: Call): this {
    this.#call = call
    call.promises.push(this)
    return this
  }

  /**
   * `await` passes both handlers, and what follows them no longer depends on the call's failure.
   * `catch` alone only derives a promise, which may be dropped.
   */
  override then<Value = Result, Recovered = never>(
    onValue?: ((value: Result) => Value | PromiseLike<Value>) | null,
    onError?: ((error: unknown) => Recovered | PromiseLike<Recovered>) | null,
  ): Promise<Value | Recovered> {
    const derived = super.then(onValue, onError)
    const call = this.#call
    this.#hasHandler = true
    if (call === undefined || !(derived instanceof CallPromise)) return derived
    if (onValue && onError) call.isAwaited = true
    void derived.belongTo(onValue && onError ? newCall(call.attempt) : call)
    if (!call.attempt.hasEnded) derived.#observe()
    return derived
  }

  /** The built-in method passes both handlers to `then`, but does not handle the failure. */
  override finally(onSettled?: (() => void) | null): Promise<Result> {
    const call = this.#call
    if (call === undefined) return super.finally(onSettled)
    const { isAwaited } = call
    const derived = super.finally(onSettled)
    call.isAwaited = isAwaited
    return derived instanceof CallPromise ? derived.belongTo(call) : derived
  }

  /** Keeps a rejection that the transaction reports from being reported as unhandled too. */
  silence(): void {
    if (!this.#hasHandler) markHandled(this)
  }

  #observe(): void {
    void super.then(undefined, (thrown: unknown) => {
      this.#call!.attempt.chainRejected(this, this.#call!, thrown)
    })
  }
}
