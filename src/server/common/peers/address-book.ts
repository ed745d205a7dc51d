/**
 * The address book: the addresses of all nodes, and which nodes hold the placement group. It is
 * persisted in the data directory, so that a restarted node finds its cluster without
 * configuration. Of two addresses for a node, the one with the higher boot counter wins, whatever
 * its source. Nodes can therefore change, and even swap, their addresses.
 */
import { type Contacts, type NodeAddress } from '../../../base/contacts.ts'
import type { NodeId } from '../../../base/ids.ts'

export interface AddressBookOptions {
  /** This node's current address. */
  readonly self: NodeAddress
  /** The address book that an earlier process run persisted. */
  readonly stored: Contacts
  /** Persists the address book; rejects on a disk error. */
  readonly persist: (contacts: Contacts) => Promise<void>
  /** Called when a node is new or has a new address. */
  readonly onAddress: (node: NodeId, address: string) => void
  /** Whether the node is known to have been removed. Peers may still list it. */
  readonly isRemoved: (node: NodeId) => boolean
}

/**
 * Entries that may be written in one second before further changes wait for the next. Every node
 * that starts changes the book, and each write stores all of it.
 */
const ENTRIES_PER_SECOND = 200

export class AddressBook {
  private readonly options: AddressBookOptions
  private readonly nodes = new Map<NodeId, NodeAddress>()
  private placement: readonly NodeId[]
  private currentAtMs: number | undefined
  private isWriting = false
  private isChanged = false
  private writtenEntries = 0

  constructor(options: AddressBookOptions) {
    this.options = options
    this.placement = options.stored.placement
    this.currentAtMs = options.stored.currentAtMs
    for (const each of options.stored.nodes) this.nodes.set(each.node, each)
    const { self } = options
    this.nodes.set(self.node, self)
  }

  get contacts(): Contacts {
    const { placement, currentAtMs } = this
    return { placement, nodes: [...this.nodes.values()], currentAtMs }
  }

  /** The nodes of the placement group; empty if unknown. */
  get placementNodes(): readonly NodeId[] {
    return this.placement
  }

  addressOf(node: NodeId): string | undefined {
    return this.nodes.get(node)?.address
  }

  /** The node's latest start that is known here; 0 = none. */
  bootCounterOf(node: NodeId): number {
    return this.nodes.get(node)?.bootCounter ?? 0
  }

  everySecond(): void {
    this.writtenEntries = 0
    this.save()
  }

  /** Merges the newer entries. An empty `placement` means that the sender does not know it. */
  learn({ placement, nodes }: Contacts): void {
    for (const each of nodes) this.learnNode(each)
    // The cluster map is the authority on placement's nodes. A peer's list only fills an empty one.
    if (this.placement.length === 0 && placement.length > 0) this.setPlacementNodes(placement)
    this.save()
  }

  /** Sets the nodes of the placement group, from the cluster map. */
  setPlacementNodes(nodes: readonly NodeId[]): void {
    if (nodes.join() === this.placement.join()) return
    this.placement = nodes
    this.isChanged = true
    this.save()
  }

  /** Drops a node that has been removed from the cluster. */
  forget(node: NodeId): void {
    if (!this.nodes.delete(node)) return
    this.isChanged = true
    this.save()
  }

  /** Records when the cluster map was last known to be current, in Unix milliseconds. */
  setMapCurrentAt(atMs: number): void {
    this.currentAtMs = atMs
    this.isChanged = true
    this.save()
  }

  private learnNode(entry: NodeAddress): void {
    const { self, onAddress, isRemoved } = this.options
    if (isRemoved(entry.node)) return
    const known = this.nodes.get(entry.node)
    if (entry.node === self.node || (known && known.bootCounter >= entry.bootCounter)) return
    this.nodes.set(entry.node, entry)
    this.isChanged = true
    if (known?.address !== entry.address) onAddress(entry.node, entry.address)
  }

  private save(): void {
    if (this.isWriting || !this.isChanged || this.writtenEntries >= ENTRIES_PER_SECOND) return
    this.writtenEntries += this.nodes.size
    this.isChanged = false
    this.isWriting = true
    const written = (): void => {
      this.isWriting = false
      this.save()
    }
    // A failed write is not fatal: the addresses are only hints, and the next change writes them
    // again.
    this.options.persist(this.contacts).then(written, written)
  }
}
