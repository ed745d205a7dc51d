/**
 * Checks on the placement leader that nodes can be dialed at the addresses they advertise. A status
 * report proves only the outbound direction. Raft messages travel on a stream that their receiver
 * dials, so a node that cannot be dialed can neither vote nor acknowledge an entry.
 *
 * An address is probed once per process run of a node, and then repeatedly while the probe fails or
 * no peer heartbeats arrive from that node.
 */
import { messageOf } from '../../base/message-of.ts'
import type { Clock } from '../../base/clock.ts'
import { PLACEMENT_SHARD, type NodeId } from '../../base/ids.ts'
import type { ReplicaAlarm } from '../../net/peer/check-codec.ts'
import type { StatusReport } from '../../net/peer/transport.ts'

const PROBE_INTERVAL_MS = 2_000
/** Consecutive failed probes that raise an alarm. */
const ALARM_FAILURES = 2
/**
 * No alarm is raised for a node that has sent no report for this long, in milliseconds. It has
 * probably stopped, which the failure detector reports.
 */
const REPORT_FRESH_MS = 5_000

export interface ReachabilityOptions {
  readonly clock: Pick<Clock, 'monotonicMs'>
  /** Whether peer heartbeats of the node arrive here. */
  readonly isConnected: (node: NodeId) => boolean
  /** Rejects unless the node with this id responds at the address. */
  readonly probe: (node: NodeId, address: string) => Promise<unknown>
}

type Report = Pick<StatusReport, 'node' | 'address' | 'bootId' | 'healthFlags'>

interface Target {
  readonly address: string
  readonly bootId: string
  /** Monotonic time of the node's last status report. */
  reportedMs: number
  /** Whether the last probe succeeded. */
  isVerified: boolean
  failures: number
  lastError: string
  /** Monotonic time before which no probe starts; Infinity while one is in flight. */
  nextProbeMs: number
}

export class Reachability {
  private readonly options: ReachabilityOptions
  private readonly targets = new Map<NodeId, Target>()

  constructor(options: ReachabilityOptions) {
    this.options = options
  }

  /**
   * Handles another node's status report, and calls `reachable` if that node can take part in
   * replication: immediately, or when a probe succeeds.
   */
  reported({ node, address, bootId, healthFlags }: Report, reachable: () => void): void {
    const { clock, isConnected } = this.options
    const nowMs = clock.monotonicMs()
    let target = this.targets.get(node)
    if (target?.address !== address || target.bootId !== bootId) {
      const unprobed = { isVerified: false, failures: 0, lastError: '', nextProbeMs: nowMs }
      target = { address, bootId, reportedMs: nowMs, ...unprobed }
      this.targets.set(node, target)
    }
    target.reportedMs = nowMs
    // A peer may still be connected through an earlier address of the node.
    const connected = isConnected(node)
    if (connected || target.isVerified) reachable()
    // A node that is stopping accepts no new connections.
    if ((connected && target.isVerified) || healthFlags.stopping) return
    if (nowMs >= target.nextProbeMs) void this.probe(node, target, reachable)
  }

  /** Stops tracking a removed node. */
  forget(node: NodeId): void {
    this.targets.delete(node)
  }

  alarmsOf(node: NodeId): readonly ReplicaAlarm[] {
    const target = this.targets.get(node)
    if (target === undefined || target.failures < ALARM_FAILURES) return []
    if (this.options.clock.monotonicMs() - target.reportedMs >= REPORT_FRESH_MS) return []
    const text = `node ${node} is running but unreachable at its advertised address ${target.address}: ${target.lastError}`
    return [{ shard: PLACEMENT_SHARD, node, kind: 'unreachable', text }]
  }

  private async probe(node: NodeId, target: Target, reachable: () => void): Promise<void> {
    const { clock, probe } = this.options
    target.nextProbeMs = Infinity
    try {
      await probe(node, target.address)
      target.failures = 0
    } catch (error) {
      target.failures++
      target.lastError = messageOf(error)
    }
    target.isVerified = target.failures === 0
    target.nextProbeMs = clock.monotonicMs() + PROBE_INTERVAL_MS
    if (target.isVerified) reachable()
  }
}
