/** The error of a lock holder or a worker whose lease has ended. */
import { RingKvError } from '../../base/errors.ts'

export class LeaseLost extends RingKvError {
  constructor(message: string) {
    super('CONFLICT', message)
  }
}

/**
 * Whether `error` reports that a lock or a job no longer belongs to the caller. Its code is
 * `CONFLICT`, and the call that threw it has written nothing.
 */
export function isLeaseLost(error: unknown): error is RingKvError {
  return error instanceof LeaseLost
}
