/**
 * A memory budget shared by many consumers. Each consumer reserves its estimated size in bytes,
 * which counts against the budget until it is released.
 */
export class ByteBudget {
  private readonly bytesMax: number
  private limit: number
  private used = 0

  constructor(bytesMax: number) {
    this.bytesMax = bytesMax
    this.limit = bytesMax
  }

  /**
   * Limits the budget to the fraction `share` of its maximum until the next call. Existing
   * reservations are unaffected.
   */
  limitTo(share: number): void {
    this.limit = this.bytesMax * share
  }

  get usedBytes(): number {
    return this.used
  }

  /**
   * Reserves `bytes`, or returns false and reserves nothing if they do not fit. While nothing is
   * reserved, any size is accepted: otherwise a request larger than the whole budget would be
   * rejected forever.
   */
  take(bytes: number): boolean {
    if (this.used > 0 && this.used + bytes > this.limit) return false
    this.used += bytes
    return true
  }

  /**
   * Reserves bytes unchecked, for a consumer that released them earlier in the same event-loop
   * turn.
   */
  force(bytes: number): void {
    this.used += bytes
  }

  release(bytes: number): void {
    this.used -= bytes
  }
}
