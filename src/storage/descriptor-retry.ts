/** Repeats a call that has failed because the process or the system had no free file descriptor. */
import type { Scheduler } from '../base/clock.ts'
import { errorCodeOf } from './file-system.ts'

const RETRY_MS = 100
/** A shortage that lasts longer is not transient, and the caller gets the error. */
export const RETRY_FOR_MS = 60_000

/** `call` must have no effect when it fails in this way. `waiting` runs before each pause. */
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
      await new Promise<void>((resolve) => scheduler.after(RETRY_MS, resolve))
    }
  }
}

/** RocksDB gives only the system's text, and its binding may put that into the cause. */
function isOutOfDescriptors(error: unknown): boolean {
  if (!(error instanceof Error)) return false
  const code = errorCodeOf(error)
  if (code === 'EMFILE' || code === 'ENFILE') return true
  return /too many open files/i.test(error.message) || isOutOfDescriptors(error.cause)
}
