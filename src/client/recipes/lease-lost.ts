/** The error of a lock holder or a worker whose lease has ended. */
import { RingKvError } from '../../base/errors.ts'

export class LeaseLost extends RingKvError {
  readonly #lease: object | undefined

  constructor(message: string, lease?: object) {
    super('CONFLICT', message)
    this.#lease = lease
  }

  isOf(lease: object): boolean {
    return this.#lease === lease
  }
}

/**
 * Whether `error` reports that a lock or a job no longer belongs to the caller. Its code is
 * `CONFLICT`, and the call that threw it has written nothing.
 */
export function isLeaseLost(error: unknown): error is RingKvError {
  return error instanceof LeaseLost
}
