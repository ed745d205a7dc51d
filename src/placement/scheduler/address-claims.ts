/**
 * Detects address conflicts from the status reports that the placement leader receives. Nodes can
 * move and even swap addresses, so the registry may be outdated. A node is registered at a new
 * address once the node previously registered there has reported another address or has become
 * unresponsive. There is a conflict only if both nodes keep reporting the same address.
 */
import type { NodeId } from '../../base/ids.ts'
import type { NodeRecord } from '../state/nodes.ts'

interface Claim {
  readonly address: string
  readonly sinceMs: number
  readonly lastReportMs: number
}

/** A node that is registered at an address that another node claims. */
interface Holder {
  readonly node: NodeId
  /**
   * True if the holder still claims the address; false if it has not reported since the other claim
   * began.
   */
  readonly isConfirmed: boolean
}

export class AddressClaims {
  private readonly claims = new Map<NodeId, Claim>()

  /** Records the address that the node advertises in a status report. */
  record(node: NodeId, address: string, nowMs: number): void {
    const known = this.claims.get(node)
    const sinceMs = known?.address === address ? known.sinceMs : nowMs
    this.claims.set(node, { address, sinceMs, lastReportMs: nowMs })
  }

  /**
   * Returns the node that prevents `node` from registering at its claimed address. `others` are the
   * registered nodes that are responsive. Call `record` first.
   */
  holder(node: NodeId, others: readonly NodeRecord[]): Holder | undefined {
    const { address, sinceMs } = this.claims.get(node)!
    const holders: Holder[] = []
    for (const { id, addresses } of others) {
      if (id === node || addresses.rpc !== address) continue
      const claim = this.claims.get(id)
      if (claim === undefined) holders.push({ node: id, isConfirmed: false })
      else if (claim.address === address) {
        holders.push({ node: id, isConfirmed: claim.lastReportMs > sinceMs })
      }
    }
    return holders.find(({ isConfirmed }) => isConfirmed) ?? holders[0]
  }
}
