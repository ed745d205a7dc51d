/** The loop of `WorkQueue.process`. */
import { printable, printableLines } from '../../base/printable.ts'
import { onAbort } from '../api/abort.ts'
import { KnownKeys } from '../api/options/known-keys.ts'
import { isOutcomeUnknown, type UnresolvedOperation } from '../wire/errors.ts'
import { checkCount, checkFunction, checkOptions } from './arguments.ts'
import { failureText } from './failure-text.ts'
import type { Job } from './job.ts'
import { isLeaseLost } from './lease-lost.ts'
import type { Consumer } from './queue-consumer.ts'
import type { QueueContext } from './queue-keys.ts'
import { turnsOf } from './queue-turns.ts'
import { ignore } from './runtime.ts'

const CONCURRENCY_MAX = 1_000
/** The share of the visibility timeout after which it is extended. */
const EXTEND_SHARE = 1 / 3

/** Options of `queue.process`. */
export interface ProcessOptions {
  /** How many jobs to handle at once, at most 1,000. Default: 1. */
  readonly concurrency?: number | undefined
  /** Stops taking jobs. Default: none. */
  readonly signal?: AbortSignal | undefined
  /**
   * Receives what the handler throws, and the reason why a job's result was not recorded, such as
   * a lost lease. If it throws, `process` stops with that error. A promise that it returns is not
   * awaited, and its rejection becomes a process warning. Default: a process warning.
   */
  readonly onError?: ((error: unknown, job: Job<unknown>) => void) | undefined
}

const PROCESS_KEYS = new KnownKeys<ProcessOptions>('the options of process', {
  concurrency: 1,
  signal: 1,
  onError: 1,
})

type Handler = (job: Job<unknown>) => unknown
type Report = (error: unknown, job: Job<unknown>) => unknown

export async function processJobs(
  context: QueueContext,
  consumer: Consumer,
  handler: Handler,
  options: ProcessOptions,
): Promise<void> {
  checkFunction('the handler', handler)
  checkOptions(PROCESS_KEYS, options)
  const { signal, onError = warn } = options
  checkFunction('onError', onError)
  const concurrency = checkCount('concurrency', options.concurrency ?? 1, CONCURRENCY_MAX)
  if (signal?.aborted === true) return
  const stop = new AbortController()
  const unsubscribe = signal && onAbort(signal, () => stop.abort())
  const failures: unknown[] = []
  const turns = turnsOf(context.runtime)
  const work = async (): Promise<void> => {
    try {
      for (;;) {
        const { job, end } = (await consumer.receive(Infinity, stop.signal, turns))!
        const errors = await handle(context, job, handler, stop.signal).finally(end)
        for (const error of errors) report(onError, error, job)
      }
    } catch (error) {
      if (!stop.signal.aborted || error !== stop.signal.reason) failures.push(error)
      stop.abort()
    }
  }
  await Promise.all(Array.from({ length: concurrency }, work))
  unsubscribe?.()
  if (failures.length > 0) throw failures[0]
}

/** Runs the handler and records its result. Returns the errors to report. */
async function handle(
  context: QueueContext,
  job: Job<unknown>,
  handler: Handler,
  stop: AbortSignal,
): Promise<unknown[]> {
  const finished = new AbortController()
  // If the job is lost without extensions, recording its result fails.
  keepExtending(context, job, finished.signal).catch(ignore)
  const errors: unknown[] = []
  try {
    await handler(job)
  } catch (error) {
    errors.push(error)
  }
  finished.abort()
  const reason = errors.length === 0 ? undefined : failureText(errors[0])
  try {
    await record(context, () => (reason === undefined ? job.ack() : job.fail(reason)), stop)
  } catch (error) {
    // The handler may have finished the job itself, or may have thrown the same loss.
    const isKnown = isLeaseLost(error) && (job.isSettled || reason === error.message)
    if (!isKnown) errors.push(error)
  }
  return errors
}

/** Repeats an acknowledgment or a failure until it is stored, or until the worker stops. */
async function record(
  { kv, runtime }: QueueContext,
  write: () => Promise<void>,
  stop: AbortSignal,
): Promise<void> {
  const unknown: UnresolvedOperation[] = []
  for (let failures = 1; ; failures++) {
    try {
      await write()
      return
    } catch (error) {
      if (isOutcomeUnknown(error)) unknown.push(error.details)
      if (isLeaseLost(error)) {
        // The job is also gone if an earlier attempt has succeeded.
        const resolutions = await Promise.all(unknown.map((one) => kv.resolve(one).catch(ignore)))
        if (resolutions.some((one) => one?.outcome === 'committed')) return
      }
      // Over the quota, the worker must go on to other jobs, because that is what makes room.
      if (!runtime.isTransient(error) || error.code === 'QUOTA_EXCEEDED' || stop.aborted)
        throw error
    }
    // An abort or a closed client ends the pause, and the last attempt follows.
    await runtime.backOff(failures, Infinity, stop).catch(ignore)
  }
}

/** Ends by throwing, once the job is finished or lost. */
async function keepExtending(
  { runtime, visibilityMs }: QueueContext,
  job: Job<unknown>,
  signal: AbortSignal,
): Promise<never> {
  for (;;) {
    await runtime.pause(visibilityMs * EXTEND_SHARE, signal)
    await runtime.retrying(Infinity, signal, () => job.extend())
  }
}

function report(onError: Report, error: unknown, job: Job<unknown>): void {
  Promise.resolve(onError(error, job)).catch((rejection: unknown) => {
    warn(`${failureText(error)}; then onError failed: ${failureText(rejection)}`, job)
  })
}

function warn(error: unknown, { id, attempts }: Job<unknown>): void {
  const reason = printableLines(failureText(error))
  process.emitWarning(`attempt ${attempts} of the job ${printable(id)} failed: ${reason}`, {
    code: 'RINGKV_JOB_FAILED',
  })
}
