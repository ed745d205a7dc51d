/**
 * Tracks the nodes whose status reports placement rejects, with the reasons, for `kvctl status`. A
 * rejection is logged when it first occurs or its reason changes, and is rate-limited after that.
 */
import type { NodeId } from '../../base/ids.ts'
import type { RejectedNode } from '../../net/peer/transport.ts'

const LOG_INTERVAL_MS = 600_000
/** A rejected node is dropped from the list after this long without a report. */
const EXPIRY_MS = 10_000
/** Time that a removed node has to shut down after its first rejection, before it is listed. */
const SHUTDOWN_GRACE_MS = 10_000
const NODES_MAX = 100

interface TrackedNode extends RejectedNode {
  readonly lastReportMs: number
  readonly loggedMs: number
  /** The node is listed only if it reports after this time. */
  readonly graceUntilMs: number
}

export class RejectedNodes {
  private readonly nodes = new Map<string, TrackedNode>()
  /** `isExpected`: the node was just removed, and this rejection tells it to stop. */
  private readonly log: (rejected: RejectedNode, isExpected: boolean) => void

  constructor(log: RejectedNodes['log']) {
    this.log = log
  }

  /**
   * Records that placement rejected a status report of this node.
   * @param isRemoved whether the node was removed; the rejection is then the normal signal for it
   *   to shut down
   */
  add(rejected: RejectedNode, nowMs: number, isRemoved = false): void {
    const key = keyOf(rejected)
    const known = this.nodes.get(key)
    if (known === undefined && this.nodes.size >= NODES_MAX) {
      this.expire(nowMs)
      if (this.nodes.size >= NODES_MAX) return
    }
    const shouldLog = known?.reason !== rejected.reason || nowMs - known.loggedMs >= LOG_INTERVAL_MS
    const graceUntilMs = known?.graceUntilMs ?? (isRemoved ? nowMs + SHUTDOWN_GRACE_MS : -Infinity)
    const loggedMs = shouldLog ? nowMs : known.loggedMs
    this.nodes.set(key, { ...rejected, lastReportMs: nowMs, loggedMs, graceUntilMs })
    if (shouldLog) this.log(rejected, nowMs < graceUntilMs)
  }

  /** Records that placement now accepts this node. */
  remove(node: NodeId, address: string): void {
    if (this.nodes.size > 0) this.nodes.delete(keyOf({ node, address }))
  }

  list(nowMs: number): RejectedNode[] {
    this.expire(nowMs)
    return [...this.nodes.values()]
      .filter(({ lastReportMs, graceUntilMs }) => lastReportMs > graceUntilMs)
      .map(({ node, address, reason }) => ({ node, address, reason }))
  }

  private expire(nowMs: number): void {
    for (const [key, { lastReportMs }] of this.nodes) {
      if (nowMs - lastReportMs > EXPIRY_MS) this.nodes.delete(key)
    }
  }
}

function keyOf({ node, address }: Pick<RejectedNode, 'node' | 'address'>): string {
  return `${node} ${address}`
}
