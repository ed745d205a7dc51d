/**
 * Looks for nodes that do not answer, by asking all addresses that this node knows where the others
 * are. Nodes that have moved tell this to all that they find themselves. So meetings only matter
 * when several have moved at once. They are rare while most nodes answer.
 */
import type { Contacts } from '../../base/contacts.ts'
import { FatalError } from '../../base/errors.ts'
import type { NodeId } from '../../base/ids.ts'
import { RefusedByPeer, type Transport } from '../../net/peer/transport.ts'
import type { ContactBook } from './contact-book.ts'

/** Seconds between two meetings while most nodes answer. */
const RARELY_S = 30
/** So long after its start a node looks for every other one: many may have moved with it. */
const YOUNG_S = 30

export interface MeetingsOptions {
  /** Where others reach this node. */
  readonly address: string
  /** More addresses to try, from the configuration. */
  readonly hints: readonly string[]
  /** What was kept in an earlier life: another node may be where this one was. */
  readonly stored: Contacts
  readonly book: ContactBook
  readonly transport: Pick<Transport, 'meet'>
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

  /** Once a second. */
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
      book.learn(await transport.meet(address, book.contacts))
    } catch (error) {
      // Nobody is there, or a node of another cluster came to an address that ours have left.
      const isForeign = error instanceof RefusedByPeer && !error.isRevoked
      if (isAlone && hints.includes(address) && isForeign) {
        const advice = 'correct join, or choose another data directory'
        fatal(new FatalError('cluster-foreign', `${address}: ${error.message}; ${advice}`))
      }
    }
    this.isAsking = false
  }
}
