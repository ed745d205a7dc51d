/**
 * Tracks the nodes whose status reports placement rejects, with the reasons, for `kvctl status`. A
 * rejection is logged when it first occurs or its reason changes, and is rate-limited after that.
 */
import type { NodeId } from '../../base/ids.ts'
import type { RejectedNode } from '../../net/peer/transport.ts'

const SAID_AGAIN_MS = 600_000
/** A rejected node is dropped from the list after this long without a report. */
const FORGOTTEN_MS = 10_000
/** Time that a removed node has to shut down after its first rejection, before it is listed. */
const LEAVES_WITHIN_MS = 10_000
const NODES_MAX = 100

interface Known extends RejectedNode {
  readonly heardMs: number
  readonly saidMs: number
  /** The node is listed only if it reports after this time. */
  readonly excusedMs: number
}

export class RefusedNodes {
  private readonly nodes = new Map<string, Known>()
  private readonly said: (refused: RejectedNode) => void

  constructor(said: (refused: RejectedNode) => void) {
    this.said = said
  }

  /**
   * Records that placement rejected a status report of this node.
   * @param isRemoved whether the node was removed; the rejection is then the normal signal for it
   *   to shut down
   */
  add(refused: RejectedNode, nowMs: number, isRemoved = false): void {
    const key = keyOf(refused)
    const known = this.nodes.get(key)
    if (known === undefined && this.nodes.size >= NODES_MAX) {
      this.forgetSilent(nowMs)
      if (this.nodes.size >= NODES_MAX) return
    }
    const isNews = known?.reason !== refused.reason || nowMs - known.saidMs >= SAID_AGAIN_MS
    const excusedMs = known?.excusedMs ?? (isRemoved ? nowMs + LEAVES_WITHIN_MS : -Infinity)
    const saidMs = isNews ? nowMs : known.saidMs
    this.nodes.set(key, { ...refused, heardMs: nowMs, saidMs, excusedMs })
    if (isNews) this.said(refused)
  }

  /** Records that placement now accepts this node. */
  remove(node: NodeId, address: string): void {
    if (this.nodes.size > 0) this.nodes.delete(keyOf({ node, address }))
  }

  list(nowMs: number): RejectedNode[] {
    this.forgetSilent(nowMs)
    return [...this.nodes.values()]
      .filter(({ heardMs, excusedMs }) => heardMs > excusedMs)
      .map(({ node, address, reason }) => ({ node, address, reason }))
  }

  private forgetSilent(nowMs: number): void {
    for (const [key, { heardMs }] of this.nodes) {
      if (nowMs - heardMs > FORGOTTEN_MS) this.nodes.delete(key)
    }
  }
}

function keyOf({ node, address }: Pick<RejectedNode, 'node' | 'address'>): string {
  return `${node} ${address}`
}
