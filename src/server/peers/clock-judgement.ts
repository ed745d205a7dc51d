/**
 * What follows when this node learns the time, or learns that its own wall clock is wrong
 * (docs/decisions/0029). The replicas begin to serve when the time is known. A wrong clock is
 * logged here; leader-fitness.ts gives away what the node leads.
 */
import type { HybridClock } from '../../base/hybrid-clock.ts'
import { timestamp, type NodeId, type Timestamp } from '../../base/ids.ts'
import type { AgreedClock } from './agreed-clock.ts'
import type { NodeLog } from '../context/environment.ts'

export interface ClockJudgementOptions {
  readonly self: NodeId
  readonly time: AgreedClock
  readonly clock: HybridClock
  readonly listener: { timeKnown(): void; timeChanged(): void }
  readonly log: NodeLog
}

export class ClockJudgement {
  private readonly options: ClockJudgementOptions
  /** What `time` said at the last change. */
  private wasKnown = false
  private wasWrong = false

  constructor(options: ClockJudgementOptions) {
    this.options = options
  }

  /**
   * The hybrid clock, for every frame that leaves. It is 0 while this node does not know the time:
   * then its clock must not set another.
   */
  get reading(): Timestamp {
    const { time, clock } = this.options
    return time.known ? clock.peek() : timestamp(0)
  }

  /** The time became known or leapt, or the own wall clock became wrong or right. */
  changed(): void {
    const { time, listener, log } = this.options
    const { wasKnown, wasWrong } = this
    this.wasKnown = time.known
    this.wasWrong = time.wrong
    if (!wasKnown) listener.timeKnown()
    if (time.wrong && !wasWrong) this.warn()
    else if (wasWrong && !time.wrong) log('info', "this node's wall clock is right again", {})
    listener.timeChanged()
  }

  private warn(): void {
    const { time, self, log } = this.options
    const aheadMs = Math.round((time.aheadOf(self) ?? 0) / 1000)
    const off = `${Math.abs(aheadMs) / 1000} s ${aheadMs < 0 ? 'behind' : 'ahead of'}`
    const message = !time.guessed
      ? `the wall clock of this node is ${off} the time that most nodes agree on: set it right; until then the node goes by the others' time, and gives away what it leads`
      : `the wall clock of this node is ${off} the time that it goes by, and no majority of nodes agrees on one: compare the clocks of all nodes`
    log('warn', message, { aheadMs })
  }
}
