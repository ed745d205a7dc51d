/** Finds the limit that has refused the most requests in the last minute. */
import type { Limits } from '../../../flow/limits.ts'

const PERIOD_SECONDS = 60

export interface RefusingLimit {
  readonly limit: string
  readonly refusals: number
  readonly periodSeconds: number
}

export class RecentRefusals {
  private readonly limits: Limits
  /** The totals of all limits in each second of the period, oldest first. */
  private readonly totals: number[][]

  constructor(limits: Limits) {
    this.limits = limits
    this.totals = [this.current()]
  }

  everySecond(): void {
    if (this.totals.push(this.current()) > PERIOD_SECONDS) this.totals.shift()
  }

  /** Undefined if no limit has refused a request. */
  most(): RefusingLimit | undefined {
    const counts = this.current().map((total, at) => total - this.totals[0]![at]!)
    const refusals = Math.max(...counts)
    const limit = Object.keys(this.limits)[counts.indexOf(refusals)]!
    return refusals === 0 ? undefined : { limit, refusals, periodSeconds: PERIOD_SECONDS }
  }

  private current(): number[] {
    return Object.values(this.limits).map(({ refusals }) => refusals)
  }
}
