/** Retries a call that failed because the process or the system ran out of file descriptors. */
import type { Scheduler } from '../base/clock.ts'
import { sleep } from '../base/sleep.ts'
import { errorCodeOf } from './file-system.ts'

const RETRY_MS = 100
/** A shortage that lasts longer is not transient, and the caller gets the error. */
export const RETRY_FOR_MS = 60_000

/** `call` must have no effect when it fails this way. `waiting` is called before each pause. */
export async function withDescriptorRetry<Result>(
  call: () => Promise<Result>,
  scheduler: Pick<Scheduler, 'after'>,
  waiting?: (error: unknown) => void,
): Promise<Result> {
  for (let waitedMs = 0; ; waitedMs += RETRY_MS) {
    try {
      return await call()
    } catch (error) {
      if (!isOutOfDescriptors(error) || waitedMs >= RETRY_FOR_MS) throw error
      waiting?.(error)
      await sleep(scheduler, RETRY_MS)
    }
  }
}

/** RocksDB reports only the system's error text, which its binding may put in the cause. */
function isOutOfDescriptors(error: unknown): boolean {
  if (!(error instanceof Error)) return false
  const code = errorCodeOf(error)
  if (code === 'EMFILE' || code === 'ENFILE') return true
  return /too many open files/i.test(error.message) || isOutOfDescriptors(error.cause)
}
