/** The pool of open requests. Large ones cannot keep small ones out of it. */
import { LARGE_BYTES } from '../../../flow/work-class.ts'
import { Pool } from './pool.ts'

/** Large requests fill the pool only up to this share. */
const LARGE_SHARE = 15 / 16

export class RequestPool extends Pool {
  /** The encoded size of the large requests. */
  private largeBytes = 0

  /**
   * Takes `bytes` for a new request, if they fit.
   * @param size of the encoded request, in bytes
   */
  admit(size: number, bytes: number): boolean {
    if (size <= LARGE_BYTES) return this.take(bytes) || this.takeBesideLarge(bytes)
    const leavesRoom = this.used + bytes <= this.bytesMax * LARGE_SHARE
    const isAdmitted = (leavesRoom || this.largeBytes === 0) && this.take(bytes)
    if (isAdmitted) this.largeBytes += size
    return isAdmitted
  }

  /** Releases all the bytes of a request that was admitted with this size. */
  finish(size: number, bytes: number): void {
    if (size > LARGE_BYTES) this.largeBytes -= size
    this.release(bytes)
  }

  /** The limit may have been lowered after the large requests were admitted. */
  private takeBesideLarge(bytes: number): boolean {
    const fits = this.fits(bytes - this.largeBytes) && this.used + bytes <= this.bytesMax
    if (fits) this.force(bytes)
    return fits
  }
}
