/**
 * Peer discovery: finds unreachable peers by exchanging address books with every known address in
 * turn. A node that changes its address tells the peers that it can reach, so discovery matters
 * only when several nodes move at once. It runs rarely while a majority is reachable.
 */
import type { Contacts } from '../../../base/contacts.ts'
import type { NodeId } from '../../../base/ids.ts'
import { RejectedByPeer, type Transport } from '../../../net/peer/transport.ts'
import type { NodeEnvironment } from '../context/environment.ts'
import type { AddressBook } from './address-book.ts'

/** Seconds between two exchanges while a majority is reachable. */
const SLOW_INTERVAL_S = 30
/**
 * Seconds after the start during which discovery runs at the full rate: other nodes may have moved
 * too.
 */
const STARTUP_S = 30

export interface PeerDiscoveryOptions extends Pick<NodeEnvironment, 'log'> {
  /** This node's advertised address. */
  readonly address: string
  /** Seed addresses from the configuration. */
  readonly seeds: readonly string[]
  /**
   * The address book of the previous process run. Another node may now have this node's old
   * address.
   */
  readonly stored: Contacts
  readonly addressBook: AddressBook
  readonly transport: Pick<Transport, 'exchangeContacts'>
  readonly peers: { readonly nodes: ReadonlySet<NodeId>; isReachable(peer: NodeId): boolean }
}

export class PeerDiscovery {
  private readonly options: PeerDiscoveryOptions
  private seconds = 0
  private position = 0
  private isInFlight = false
  /** The seeds at which a node of another cluster has been reported. */
  private readonly foreignSeeds = new Set<string>()

  constructor(options: PeerDiscoveryOptions) {
    this.options = options
  }

  /** Call once a second. */
  tick(): void {
    const { peers } = this.options
    const all = [...peers.nodes]
    const reachableCount = all.filter((peer) => peers.isReachable(peer)).length
    this.seconds++
    if (reachableCount === all.length && all.length > 0) return
    const hasMajority = (reachableCount + 1) * 2 > all.length + 1
    if (this.seconds > STARTUP_S && hasMajority && this.seconds % SLOW_INTERVAL_S !== 0) return
    const addresses = this.addresses()
    const address = addresses[this.position++ % addresses.length]
    if (address !== undefined && !this.isInFlight) void this.exchange(address)
  }

  private addresses(): readonly string[] {
    const { address: own, seeds, stored, addressBook } = this.options
    const known = [...addressBook.contacts.nodes, ...stored.nodes].map(({ address }) => address)
    // Each node starts after its own address, or all would call the same one at once.
    const first = known.indexOf(own)
    return [...new Set([...seeds, ...known.slice(first), ...known])].filter(
      (address) => address !== own,
    )
  }

  private async exchange(address: string): Promise<void> {
    const { addressBook, transport, seeds, log } = this.options
    this.isInFlight = true
    try {
      addressBook.learn(await transport.exchangeContacts(address, addressBook.contacts))
      this.foreignSeeds.delete(address)
    } catch (error) {
      // Either no node is there, or a node of another cluster has taken over the address. The peers
      // may still return at any address, so the search goes on.
      const isForeign = error instanceof RejectedByPeer && !error.isRevoked
      if (isForeign && seeds.includes(address) && !this.foreignSeeds.has(address)) {
        this.foreignSeeds.add(address)
        const fields = { address, reason: error.message }
        log(
          'warn',
          'a seed rejects this node: check the join setting and the data directory',
          fields,
        )
      }
    }
    this.isInFlight = false
  }
}
