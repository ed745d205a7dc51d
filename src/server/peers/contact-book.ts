/**
 * Where this node believes the others to be, and who holds placement. It is kept in the data
 * directory, so that a restarted node finds its cluster without being told. Of two addresses of a
 * node the one of its newer life counts, from whomever it comes. So nodes may even swap addresses.
 */
import { type Contacts, type NodeAddress } from '../../base/contacts.ts'
import type { NodeId } from '../../base/ids.ts'

export interface ContactBookOptions {
  /** This node, as it is now. */
  readonly self: NodeAddress
  /** What was kept in an earlier life. */
  readonly stored: Contacts
  /** Keeps the contacts durably; rejects when the disk does not let it. */
  readonly keep: (contacts: Contacts) => Promise<void>
  /** A node is new, or has moved. */
  readonly found: (node: NodeId, address: string) => void
  /** Whether the node was removed for good, as far as is known: others may not have heard yet. */
  readonly isRemoved: (node: NodeId) => boolean
}

export class ContactBook {
  private readonly options: ContactBookOptions
  private readonly nodes = new Map<NodeId, NodeAddress>()
  private placement: readonly NodeId[]
  private currentAtMs: number | undefined
  private isWriting = false
  private isChanged = false

  constructor(options: ContactBookOptions) {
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

  /** Takes in what is newer. Where `placement` is empty, the sender does not know it. */
  learn({ placement, nodes }: Contacts): void {
    for (const each of nodes) this.learnNode(each)
    // Only the map says who holds placement. What other nodes say counts while there is no map.
    if (this.placement.length === 0 && placement.length > 0) this.placementIs(placement)
    this.save()
  }

  /** The map says who holds placement. */
  placementIs(nodes: readonly NodeId[]): void {
    if (nodes.join() === this.placement.join()) return
    this.placement = nodes
    this.isChanged = true
    this.save()
  }

  /** The node was removed for good. */
  forget(node: NodeId): void {
    if (!this.nodes.delete(node)) return
    this.isChanged = true
    this.save()
  }

  /** The map was current at this time, in milliseconds since 1970. */
  mapWasCurrent(atMs: number): void {
    this.currentAtMs = atMs
    this.isChanged = true
    this.save()
  }

  private learnNode(news: NodeAddress): void {
    const { self, found, isRemoved } = this.options
    if (isRemoved(news.node)) return
    const known = this.nodes.get(news.node)
    if (news.node === self.node || (known && known.bootCounter >= news.bootCounter)) return
    this.nodes.set(news.node, news)
    this.isChanged = true
    if (known?.address !== news.address) found(news.node, news.address)
  }

  private save(): void {
    if (this.isWriting || !this.isChanged) return
    this.isChanged = false
    this.isWriting = true
    const written = (): void => {
      this.isWriting = false
      this.save()
    }
    // A full disk is no reason to stop: the next change is another try, and contacts only help.
    this.options.keep(this.contacts).then(written, written)
  }
}
