/** The persistent form of a node's address book, which lets it find its peers after a restart. */
import type { NodeId } from './ids.ts'

/** A node's address during one of its process runs. */
export interface NodeAddress {
  readonly node: NodeId
  /** `host:port` */
  readonly address: string
  /** The process run that had this address. A higher counter is newer. */
  readonly bootCounter: number
}

export interface Contacts {
  /** The nodes that host the placement group; empty if unknown. */
  readonly placement: readonly NodeId[]
  readonly nodes: readonly NodeAddress[]
  /**
   * When this node's shard map was last known to be current, in milliseconds since 1970 on its own
   * clock; undefined if unknown. Stored locally and never sent to peers.
   */
  readonly currentAtMs?: number | undefined
}

export const NO_CONTACTS: Contacts = Object.freeze({ placement: [], nodes: [] })
