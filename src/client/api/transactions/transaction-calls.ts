/**
 * The asynchronous calls of one transaction attempt. The commit waits for all of them, and for the
 * calls and writes that follow from them, so that a missing `await` cannot commit half of a
 * transaction.
 *
 * A failed call fails the attempt, unless the body has awaited it and so had the chance to react.
 * A helper that the body forgot to await also awaits its calls, and must not count. A failure is
 * therefore held back until no read is in flight and all continuations have run. If the body
 * returns before that, it was not waiting for the failure.
 */
import type { Scheduler } from '../../../base/clock.ts'
import { afterMicrotasks } from '../../../base/real-time.ts'
import { failedCall } from '../caller-stack.ts'
import { markHandled, rethrown, withoutUnhandledRejections } from './unhandled-rejections.ts'

interface Call {
  /** The program has awaited the call's promise, or one derived from it. */
  isAwaited: boolean
  /** The call's promise, and those derived from it. */
  readonly promises: CallPromise<unknown>[]
}

export interface Failure {
  readonly thrown: unknown
}

interface FailedCall extends Failure {
  readonly call: Call
  readonly settle: (rejected: Promise<never>) => void
}

/** A promise that records whether it is awaited. `await` calls `then` only on a subclass. */
class CallPromise<Result> extends Promise<Result> {
  #call: Call | undefined
  #hasHandler = false

  belongTo(call: Call): this {
    this.#call = call
    call.promises.push(this)
    return this
  }

  /** `await` passes both handlers. `catch` alone only derives a promise, which may be dropped. */
  override then<Value = Result, Recovered = never>(
    onValue?: ((value: Result) => Value | PromiseLike<Value>) | null,
    onError?: ((error: unknown) => Recovered | PromiseLike<Recovered>) | null,
  ): Promise<Value | Recovered> {
    const derived = super.then(onValue, onError)
    this.#hasHandler = true
    if (this.#call === undefined || !(derived instanceof CallPromise)) return derived
    if (onValue && onError) this.#call.isAwaited = true
    else void derived.belongTo(this.#call)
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
}

export class TransactionCalls {
  /** The attempt accepts no more calls or writes. */
  hasEnded = false
  private readonly scheduler: Scheduler
  /** Calls in flight. A step waits for reads, so only reads delay the delivery of a failure. */
  private readonly open = { read: 0, step: 0 }
  private readonly delivered: FailedCall[] = []
  private readonly held: FailedCall[] = []
  /** Set once the body has returned. */
  private onDrained: (() => void) | undefined
  /** The first write that has thrown after the body has returned. */
  private failedWrite: Failure | undefined

  constructor(scheduler: Scheduler) {
    this.scheduler = scheduler
  }

  /** @param kind a `read` must not wait for other tracked calls; a `step` may */
  track<Result>(kind: 'read' | 'step', running: Promise<Result>): Promise<Result> {
    const call: Call = { isAwaited: false, promises: [] }
    this.open[kind]++
    return new CallPromise<Result>((settle) => {
      running.then(
        (result) => {
          settle(result)
          this.closed(kind)
        },
        (thrown: unknown) => {
          this.held.push({ thrown, call, settle })
          this.closed(kind)
        },
      )
    }).belongTo(call)
  }

  /** Runs a synchronous write. Once the body has returned, it cannot have caught the failure. */
  trackWrite<Result>(write: () => Result): Result {
    try {
      return write()
    } catch (thrown) {
      if (this.onDrained !== undefined) this.failedWrite ??= { thrown }
      throw thrown
    }
  }

  /**
   * Ends the attempt once all calls have finished. Call it when the body has returned. Returns the
   * first failure that the body has not awaited.
   */
  async drain(): Promise<Failure | undefined> {
    await new Promise<void>((resolve) => {
      this.onDrained = resolve
      this.review()
    })
    const missed = this.delivered.find(({ call }) => !call.isAwaited) ?? this.held[0]
    this.end()
    return missed ?? this.failedWrite
  }

  /** Ends the attempt at once. Calls that fail from now on have nothing left to fail. */
  end(): void {
    this.hasEnded = true
    const failures = this.held.splice(0)
    const reject = (): void => failures.forEach((each) => deliver(each, rethrown))
    const errors = failures.map(({ thrown }) => thrown)
    if (!failures.some(({ call }) => call.isAwaited)) reject()
    else withoutUnhandledRejections(this.scheduler, errors, reject)
  }

  private closed(kind: 'read' | 'step'): void {
    this.open[kind]--
    if (this.hasEnded) this.end()
    else if (this.held.length > 0 || this.onDrained !== undefined) this.review()
  }

  private review(): void {
    afterMicrotasks(() => {
      if (this.open.read > 0 || this.hasEnded) return
      if (this.onDrained === undefined) {
        this.delivered.push(...this.held)
        for (const failure of this.held.splice(0)) deliver(failure, failedCall)
      } else if (this.open.step === 0 || this.held.length > 0) {
        this.hasEnded = true
        this.onDrained()
      }
    })
  }
}

function deliver({ thrown, call, settle }: FailedCall, reject: typeof failedCall): void {
  for (const promise of call.promises) promise.silence()
  settle(reject(thrown))
}
