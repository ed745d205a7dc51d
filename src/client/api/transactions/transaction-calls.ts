/**
 * The asynchronous calls of one transaction attempt. A missing `await` must not commit half of a
 * transaction. A read that ends after the body has returned therefore fails the attempt: the code
 * that gets its result could still throw, unseen. The steps of locks and queues need no result, so
 * the commit waits for them.
 *
 * A failed call fails the attempt, unless the body has awaited it and so had the chance to react.
 * A helper that the body forgot to await also awaits its calls, and must not count. A failure is
 * therefore held back until no read is in flight and all continuations have run. If the body
 * returns before that, it was not waiting for the failure.
 *
 * A callback of `then`, `catch` or `finally` on a call is part of the transaction too. If it throws
 * and nothing handles that, the attempt fails.
 */
import type { Scheduler } from '../../../base/clock.ts'
import { invalid } from '../../../base/errors.ts'
import { afterMicrotasks } from '../../../base/real-time.ts'
import { failedCall } from '../caller-stack.ts'
import { CallPromise, newCall, type Call } from './call-promise.ts'
import { rethrown, withoutUnhandledRejections } from './unhandled-rejections.ts'

const NOT_AWAITED =
  'the function of transact returned before one of its reads had ended, so nothing was written: ' +
  'await every read, and use await Promise.all(keys.map(…)) in place of keys.forEach(async …). ' +
  'If the function catches the error of Promise.all, which rejects while its other reads still ' +
  'run, use Promise.allSettled'

export interface Failure {
  readonly thrown: unknown
}

interface FailedCall extends Failure {
  readonly call: Call
  readonly settle: (rejected: Promise<never>) => void
}

interface FailedChain extends Failure {
  readonly promise: CallPromise<unknown>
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
  /** The derived promises that were rejected, other than by the failure of their own call. */
  private readonly failedChains: FailedChain[] = []
  /** The errors of the calls that failed after the end, or caused it. */
  private readonly lateErrors: unknown[] = []

  constructor(scheduler: Scheduler) {
    this.scheduler = scheduler
  }

  /**
   * @param kind a `read` must not wait for other tracked calls; a `step` may
   * @param mustBeAwaited the call fails unless it ends before the body returns
   */
  track<Result>(
    kind: 'read' | 'step',
    running: Promise<Result>,
    mustBeAwaited: boolean,
  ): Promise<Result> {
    const call = newCall(this)
    this.open[kind]++
    return new CallPromise<Result>((settle) => {
      const fail = (thrown: unknown): void => {
        call.failure = { thrown }
        this.held.push({ thrown, call, settle })
        this.closed(kind)
      }
      running.then((result) => {
        if (mustBeAwaited && this.onDrained !== undefined) fail(invalid(NOT_AWAITED))
        else {
          settle(result)
          this.closed(kind)
        }
      }, fail)
    }).belongTo(call)
  }

  /** After the end, an error that the transaction has not reported is the program's own. */
  chainRejected(promise: CallPromise<unknown>, { failure }: Call, thrown: unknown): void {
    if (!this.hasEnded) {
      const isOwn = failure === undefined || failure.thrown !== thrown
      if (isOwn) this.failedChains.push({ thrown, promise })
    } else if (failure === undefined && !this.lateErrors.includes(thrown)) {
      afterMicrotasks(() => void (promise.hasHandler || rethrown(thrown)))
    }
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
    return missed ?? this.failedWrite ?? this.failedChains.find((it) => !it.promise.hasHandler)
  }

  /** Ends the attempt at once. Calls that fail from now on have nothing left to fail. */
  end(): void {
    this.hasEnded = true
    const failures = this.held.splice(0)
    const reject = (): void => failures.forEach((each) => deliver(each, rethrown))
    const errors = failures.map(({ thrown }) => thrown)
    this.lateErrors.push(...errors)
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
