/**
 * Peer discovery: finds unreachable peers by exchanging address books with every known address in
 * turn. A node that changes its address tells the peers that it can reach, so discovery matters
 * only when several nodes move at once. It runs rarely while a majority is reachable.
 */
import type { Contacts } from '../../base/contacts.ts'
import { FatalError } from '../../base/errors.ts'
import type { NodeId } from '../../base/ids.ts'
import { RejectedByPeer, type Transport } from '../../net/peer/transport.ts'
import type { ContactBook } from './contact-book.ts'

/** Seconds between two exchanges while a majority is reachable. */
const RARELY_S = 30
/**
 * Seconds after the start during which discovery runs at the full rate: other nodes may have moved
 * too.
 */
const YOUNG_S = 30

export interface MeetingsOptions {
  /** This node's advertised address. */
  readonly address: string
  /** Seed addresses from the configuration. */
  readonly hints: readonly string[]
  /**
   * The address book of the previous process run. Another node may now have this node's old
   * address.
   */
  readonly stored: Contacts
  readonly book: ContactBook
  readonly transport: Pick<Transport, 'exchangeContacts'>
  readonly peers: { readonly nodes: ReadonlySet<NodeId>; isReachable(peer: NodeId): boolean }
  readonly fatal: (error: FatalError) => void
}

export class Meetings {
  private readonly options: MeetingsOptions
  private seconds = 0
  private position = 0
  private isAsking = false

  constructor(options: MeetingsOptions) {
    this.options = options
  }

  /** Call once a second. */
  tick(): void {
    const { peers } = this.options
    const all = [...peers.nodes]
    const answering = all.filter((peer) => peers.isReachable(peer)).length
    this.seconds++
    if (answering === all.length && all.length > 0) return
    const isAmongMost = (answering + 1) * 2 > all.length + 1
    if (this.seconds > YOUNG_S && isAmongMost && this.seconds % RARELY_S !== 0) return
    const addresses = this.addresses()
    const address = addresses[this.position++ % addresses.length]
    if (address !== undefined && !this.isAsking) void this.ask(address, answering === 0)
  }

  private addresses(): readonly string[] {
    const { address: own, hints, stored, book } = this.options
    const known = [...book.contacts.nodes, ...stored.nodes].map(({ address }) => address)
    return [...new Set([...hints, ...known])].filter((address) => address !== own)
  }

  private async ask(address: string, isAlone: boolean): Promise<void> {
    const { book, transport, hints, fatal } = this.options
    this.isAsking = true
    try {
      book.learn(await transport.exchangeContacts(address, book.contacts))
    } catch (error) {
      // Either no node is there, or a node of another cluster has taken over the address.
      const isForeign = error instanceof RejectedByPeer && !error.isRevoked
      if (isAlone && hints.includes(address) && isForeign) {
        const advice = 'correct the join setting, or use another data directory'
        fatal(new FatalError('cluster-foreign', `${address}: ${error.message}; ${advice}`))
      }
    }
    this.isAsking = false
  }
}
