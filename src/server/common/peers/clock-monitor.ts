/**
 * Reacts to changes of the cluster clock. It tells the node when cluster time becomes known, so
 * that replicas start to serve, and logs when the local wall clock becomes skewed or correct.
 * node/leader-fitness.ts evicts the leaders of a node with a skewed clock.
 */
import type { HybridClock } from '../../../base/hybrid-clock.ts'
import { timestamp, type NodeId, type Timestamp } from '../../../base/ids.ts'
import type { ClusterClock } from './cluster-clock.ts'
import type { NodeLog } from '../../../base/node-log.ts'

export interface ClockMonitorOptions {
  readonly self: NodeId
  readonly time: ClusterClock
  readonly clock: HybridClock
  readonly listener: { timeKnown(): void; timeChanged(): void }
  readonly log: NodeLog
}

export class ClockMonitor {
  private readonly options: ClockMonitorOptions
  /** The state of `time` at the last change. */
  private wasKnown = false
  private wasSkewed = false

  constructor(options: ClockMonitorOptions) {
    this.options = options
  }

  /**
   * The hybrid clock reading for outgoing frames. It is 0 while cluster time is unknown, so that an
   * unverified clock cannot advance those of other nodes.
   */
  get reading(): Timestamp {
    const { time, clock } = this.options
    return time.known ? clock.peek() : timestamp(0)
  }

  /**
   * Call when cluster time becomes known or jumps, or the local clock becomes skewed or correct.
   */
  changed(): void {
    const { time, listener, log } = this.options
    const { wasKnown, wasSkewed } = this
    this.wasKnown = time.known
    this.wasSkewed = time.isSkewed
    if (!wasKnown) listener.timeKnown()
    if (time.isSkewed && !wasSkewed) this.warn()
    else if (wasSkewed && !time.isSkewed) log('info', "this node's wall clock is in sync again", {})
    listener.timeChanged()
  }

  private warn(): void {
    const { time, self, log } = this.options
    const aheadMs = Math.round((time.aheadOf(self) ?? 0) / 1000)
    const off = `${Math.abs(aheadMs) / 1000} s ${aheadMs < 0 ? 'behind' : 'ahead of'}`
    const message = !time.guessed
      ? `the wall clock of this node is ${off} the time that most nodes agree on: synchronize it; until then the node uses cluster time and transfers its leaderships`
      : `the wall clock of this node is ${off} the cluster time that it uses, and no majority of nodes agrees on the time: compare the clocks of all nodes`
    log('warn', message, { aheadMs })
  }
}
