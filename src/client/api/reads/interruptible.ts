/**
 * Async generators that can be ended while they wait. A plain generator queues `return()` and
 * `throw()` behind a pending `next()`, which never resolves in an idle watch.
 */
import { onAbort, reasonOf } from '../abort.ts'

type Generator<Item> = AsyncGenerator<Item, void, undefined>

const CLOSED_BY_CONSUMER = new Error('the iterator was ended')

/** Cancellation of one iterator, by its caller's signal or by `return()` and `throw()`. */
export class Interruption {
  private readonly controller = new AbortController()
  /** Pass this to everything that the iterator waits for. */
  readonly signal: AbortSignal = this.controller.signal
  /** The same as `signal.aborted`, whose getter is too slow to call for every row. */
  private isAborted = false
  private unsubscribe: (() => void) | undefined

  /** Call when the work starts, so that a generator that never runs leaves no listener. */
  follow(signal: AbortSignal | undefined): void {
    if (signal === undefined) return
    const abort = (): void => this.abort(signal.reason)
    if (signal.aborted) abort()
    else this.unsubscribe = onAbort(signal, abort)
  }

  /** Throws if the iterator was aborted or closed. */
  check(): void {
    if (this.isAborted) throw reasonOf(this.signal)
  }

  /**
   * Whether `error` only signals that the consumer closed the iterator, which then ends normally.
   */
  isClosedByConsumer(error: unknown): boolean {
    return error === CLOSED_BY_CONSUMER
  }

  /** Cancels whatever is still in flight. */
  end(): void {
    this.unsubscribe?.()
    this.abort(CLOSED_BY_CONSUMER)
  }

  private abort(reason: unknown): void {
    this.isAborted = true
    this.controller.abort(reason)
  }
}

/**
 * `return()` and `throw()` of the result complete immediately; a pending `next()` resolves as done.
 */
export function interruptible<Item>(
  create: (interruption: Interruption) => Generator<Item>,
): Generator<Item> {
  const interruption = new Interruption()
  const generator = create(interruption)
  const finish = generator.return.bind(generator)
  const raise = generator.throw.bind(generator)
  // Overridden on the generator itself: a wrapper would add a promise to every item.
  generator.return = (value) => {
    interruption.end()
    return finish(value)
  }
  generator.throw = (error: unknown) => {
    interruption.end()
    return raise(error)
  }
  return generator
}
