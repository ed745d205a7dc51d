/** The loop of `WorkQueue.process`. */
import { messageOf } from '../../base/message-of.ts'
import { onAbort } from '../api/abort.ts'
import { KnownKeys } from '../api/known-keys.ts'
import { checkCount, checkFunction, checkOptions } from './arguments.ts'
import type { Job } from './job.ts'
import { isLeaseLost } from './lease-lost.ts'
import type { Consumer } from './queue-consumer.ts'
import type { QueueContext } from './queue-keys.ts'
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
   * Receives the errors of the handler, and failures to record a job's result. If it throws,
   * `process` stops with that error. Default: a process warning.
   */
  readonly onError?: ((error: unknown, job: Job<unknown>) => void) | undefined
}

const PROCESS_KEYS = new KnownKeys<ProcessOptions>('the options of process', {
  concurrency: 1,
  signal: 1,
  onError: 1,
})

type Handler = (job: Job<unknown>) => unknown
type Report = NonNullable<ProcessOptions['onError']>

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
  const work = async (): Promise<void> => {
    try {
      for (;;)
        await handle(context, (await consumer.receive(Infinity, stop.signal))!, handler, onError)
    } catch (error) {
      if (!stop.signal.aborted || error !== stop.signal.reason) failures.push(error)
      stop.abort()
    }
  }
  await Promise.all(Array.from({ length: concurrency }, work))
  unsubscribe?.()
  if (failures.length > 0) throw failures[0]
}

async function handle(
  context: QueueContext,
  job: Job<unknown>,
  handler: Handler,
  report: Report,
): Promise<void> {
  const finished = new AbortController()
  keepExtending(context, job, finished.signal).catch(ignore)
  const errors: unknown[] = []
  try {
    await handler(job)
  } catch (error) {
    errors.push(error)
  }
  finished.abort()
  try {
    await (errors.length === 0 ? job.ack() : job.fail(messageOf(errors[0])))
  } catch (error) {
    // The handler may have acknowledged or failed the job itself.
    if (!isLeaseLost(error)) errors.push(error)
  }
  for (const error of errors) report(error, job)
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

function warn(error: unknown, { id, attempts }: Job<unknown>): void {
  process.emitWarning(`attempt ${attempts} of the job ${id} failed: ${messageOf(error)}`, {
    code: 'RINGKV_JOB_FAILED',
  })
}
