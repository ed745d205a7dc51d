/** Logs that a peer cannot be dialed, at a limited rate, and that it can be dialed again. */
import type { Clock } from '../../base/clock.ts'
import type { NodeId } from '../../base/ids.ts'
import type { NetLog } from '../grpc/net-log.ts'

/** Shorter outages are not logged: nodes restart, and do not all start at the same moment. */
const GRACE_MS = 2_000
const REPEAT_MS = 60_000

export class DialFailures {
  private readonly node: NodeId
  private readonly clock: Pick<Clock, 'monotonicMs'>
  private readonly log: NetLog
  /** Monotonic time of the first failure of this outage; undefined = there is no outage. */
  private sinceMs: number | undefined
  /** When each address was last logged in this outage: a peer's addresses are tried in turn. */
  private readonly loggedMs = new Map<string, number>()
  private isMuted = false

  constructor(node: NodeId, clock: Pick<Clock, 'monotonicMs'>, log: NetLog) {
    this.node = node
    this.clock = clock
    this.log = log
  }

  failed(address: string, reason: string): void {
    const nowMs = this.clock.monotonicMs()
    const forMs = Math.round(nowMs - (this.sinceMs ??= nowMs))
    if (this.isMuted || forMs < GRACE_MS) return
    if (nowMs - (this.loggedMs.get(address) ?? -Infinity) < REPEAT_MS) return
    this.loggedMs.set(address, nowMs)
    this.log({ kind: 'peer-unreachable', node: this.node, address, reason, forMs })
  }

  succeeded(address: string): void {
    if (this.loggedMs.size > 0) this.log({ kind: 'peer-reachable', node: this.node, address })
    this.loggedMs.clear()
    this.sinceMs = undefined
  }

  /** The peer was removed from the cluster, so failures are expected. */
  mute(): void {
    this.isMuted = true
  }
}
