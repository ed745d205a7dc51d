/** Logs periods of overload: their start, a count once a minute, and their end. */
import type { NodeLog } from '../../base/node-log.ts'

const REPEAT_SECONDS = 60
/** Seconds without a rejection after which the overload has ended. */
const QUIET_SECONDS = 10

export class OverloadLog {
  private readonly log: NodeLog
  private total = 0
  /** The current period. Its times are in seconds since it began. */
  private period: { readonly totalBefore: number; age: number; lastRejection: number } | undefined

  constructor(log: NodeLog) {
    this.log = log
  }

  /** @param total the requests rejected with OVERLOADED since the node started */
  everySecond(total: number): void {
    const hasRejected = total > this.total
    if (hasRejected) this.period ??= { totalBefore: this.total, age: 0, lastRejection: 0 }
    this.total = total
    const { period } = this
    if (period === undefined) return
    if (hasRejected) period.lastRejection = period.age
    const fields = {
      rejected: total - period.totalBefore,
      forMs: 1000 * (period.lastRejection + 1),
    }
    if (period.age - period.lastRejection >= QUIET_SECONDS) {
      this.period = undefined
      this.log('info', 'requests are no longer rejected because of overload', fields)
    } else if (period.age++ % REPEAT_SECONDS === 0) {
      this.log('warn', 'requests are rejected because of overload', fields)
    }
  }
}
