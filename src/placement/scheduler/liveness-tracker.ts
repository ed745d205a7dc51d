/**
 * The placement leader's timeout-based failure detector, driven by node status reports
 * (heartbeats). Callers pass the time in monotonic milliseconds. It outputs the liveness changes to
 * propose, and repeats each until the registry reflects it, so a lost proposal only causes a delay.
 *
 * A new leader measures silence from the moment it starts tracking. A leader change can therefore
 * delay declaring a dead node down, but never causes a live node to be declared down early. A
 * node's intent is ignored here: a draining node can fail like any other.
 */
import { assert } from '../../base/assert.ts'
import type { NodeId } from '../../base/ids.ts'
import type { NodeLiveness } from '../state/nodes.ts'

export interface LivenessOptions {
  /** Milliseconds without a report after which a node is suspect; several report intervals. */
  readonly suspectAfterMs: number
  /**
   * Milliseconds without a report after which a node is down and its replicas are rebuilt
   * elsewhere.
   */
  readonly downAfterMs: number
}

export const DEFAULT_LIVENESS: LivenessOptions = Object.freeze({
  suspectAfterMs: 5000,
  downAfterMs: 300_000,
})

/** A liveness change to propose. `from` makes it a compare-and-swap. */
export interface LivenessChange {
  readonly node: NodeId
  readonly from: NodeLiveness
  readonly to: NodeLiveness
}

interface Tracked {
  liveness: NodeLiveness
  /** Time of the last status report, or of the start of tracking if there was none. */
  lastReportMs: number
  /** Whether the node has reported since tracking began, or since it was declared down. */
  hasReported: boolean
}

export class LivenessTracker {
  private readonly options: LivenessOptions
  private readonly nodes = new Map<NodeId, Tracked>()

  constructor(options: LivenessOptions = DEFAULT_LIVENESS) {
    assert(
      options.suspectAfterMs > 0 && options.suspectAfterMs < options.downAfterMs,
      `suspect after ${options.suspectAfterMs} ms, down after ${options.downAfterMs} ms`,
    )
    this.options = options
  }

  /**
   * Records the node's liveness in the registry. For a node not tracked yet, silence is measured
   * from now.
   */
  track(node: NodeId, liveness: NodeLiveness, nowMs: number): void {
    const known = this.nodes.get(node)
    if (known === undefined) {
      this.nodes.set(node, { liveness, lastReportMs: nowMs, hasReported: false })
      return
    }
    // An administrator can declare a node down right after a report. Only a later report brings it
    // back up.
    if (liveness === 'down' && known.liveness !== 'down') known.hasReported = false
    known.liveness = liveness
  }

  /** Stops tracking a removed node. */
  forget(node: NodeId): void {
    this.nodes.delete(node)
  }

  /**
   * Records a status report. Ignored if the node is not tracked (removed, or not registered yet).
   */
  heartbeat(node: NodeId, nowMs: number): void {
    const known = this.nodes.get(node)
    if (known === undefined) return
    known.lastReportMs = Math.max(known.lastReportMs, nowMs)
    known.hasReported = true
  }

  /**
   * The leader's own process was paused for `forMs`. That time does not count as silence of other
   * nodes.
   */
  stalled(forMs: number, nowMs: number): void {
    for (const known of this.nodes.values()) {
      known.lastReportMs = Math.min(nowMs, known.lastReportMs + forMs)
    }
  }

  /** Milliseconds since the node's last report; undefined if it is not tracked. */
  silentMs(node: NodeId, nowMs: number): number | undefined {
    const known = this.nodes.get(node)
    return known && Math.max(0, nowMs - known.lastReportMs)
  }

  /** Whether the node has been silent long enough to be suspect. */
  isSilent(node: NodeId, nowMs: number): boolean {
    return (this.silentMs(node, nowMs) ?? 0) >= this.options.suspectAfterMs
  }

  /** The changes that the registry does not reflect yet, sorted by node id. */
  due(nowMs: number): readonly LivenessChange[] {
    const changes: LivenessChange[] = []
    for (const [node, tracked] of this.nodes) {
      const { liveness: from } = tracked
      const to = this.evaluate(tracked, nowMs - tracked.lastReportMs)
      if (to !== from) changes.push({ node, from, to })
    }
    return changes.sort((a, b) => a.node - b.node)
  }

  private evaluate({ liveness, hasReported }: Tracked, silentMs: number): NodeLiveness {
    if (silentMs >= this.options.downAfterMs) return 'down'
    const isQuiet = silentMs >= this.options.suspectAfterMs
    if (liveness === 'up') return isQuiet ? 'suspect' : 'up'
    // A new leader's fresh timer is no evidence that the node is alive; only a report is.
    if (hasReported && !isQuiet) return 'up'
    return liveness === 'down' ? 'down' : 'suspect'
  }
}
