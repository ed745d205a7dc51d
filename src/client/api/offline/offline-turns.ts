/** Runs the calls that change what a session's edits are based on, one at a time and in order. */
import { RingKvError } from '../../../base/errors.ts'
import { onAbort, reasonOf } from '../abort.ts'
import type { ClientCore } from '../client-core.ts'
import type { CallOptions } from '../options/options.ts'

export class OfflineTurns {
  /** Settles when all calls so far have ended. */
  private last: Promise<unknown> = Promise.resolve()
  private calls = 0

  /** Starts `call` synchronously if no other runs. A wait counts toward its timeout. */
  async run<Result>(
    core: ClientCore,
    options: CallOptions,
    call: (options: CallOptions) => Promise<Result>,
  ): Promise<Result> {
    const previous = this.last
    try {
      const result = this.calls++ > 0 ? waitFor(previous, core, options).then(call) : call(options)
      this.last = Promise.allSettled([previous, result]).then(() => undefined)
      return await result
    } finally {
      this.calls--
    }
  }
}

/** Returns the options with the time that is left. */
async function waitFor(
  previous: Promise<unknown>,
  core: ClientCore,
  options: CallOptions,
): Promise<CallOptions> {
  const { signal } = options
  const deadlineMs = core.deadline(options)
  const waiting = new AbortController()
  const stop = signal && onAbort(signal, () => waiting.abort(reasonOf(signal)))
  if (signal?.aborted === true) waiting.abort(reasonOf(signal))
  try {
    await Promise.race([previous, core.pause(core.timeoutMs(options), waiting.signal)])
  } finally {
    stop?.()
    waiting.abort()
  }
  const timeoutMs = deadlineMs - core.dispatcher.nowMs()
  if (timeoutMs >= 1) return { ...options, timeoutMs }
  throw new RingKvError('DEADLINE', 'the timeout ran out behind another call of the session')
}
