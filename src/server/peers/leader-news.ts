/**
 * Tells every node which shards are led here, so that a gateway without a replica of a shard hears
 * of a new leader as soon as those with one (docs/design/06-placement.md "Liveness and routing").
 * A new leader says so itself, with its term, in the beats that go to all nodes anyway:
 * changes only, gathered for all shards of the node, and nothing where nothing has changed.
 *
 * Nothing is lost for good. News has numbers; a beat brings everything after what the other node
 * has acknowledged, and is repeated with the next beat until that acknowledges it. A process that
 * was never heard before has acknowledged nothing, so it gets all.
 */
import type { NodeId, ShardId } from '../../base/ids.ts'
import type { LeadershipNews, NodeBeat } from '../../net/peer/transport.ts'

/** Shards in one beat; the rest follows when they are acknowledged. */
const SHARDS_MAX = 4_096

interface Led {
  readonly term: number
  readonly number: number
}

/** Another node, in one life of its process. */
interface Peer {
  readonly bootId: string
  /** The last of our news that it has acknowledged. */
  heard: number
  /** The last of its news, where it does not know yet that it came. */
  owed: number
}

interface LeaderNewsOptions {
  /** Of this process. */
  readonly bootId: string
  /** That node leads these shards and serves, in these terms. */
  readonly told: (node: NodeId, shards: readonly ShardId[], terms: readonly number[]) => void
}

export class LeaderNews {
  private readonly options: LeaderNewsOptions
  /** What is led here, the oldest news first. */
  private readonly led = new Map<ShardId, Led>()
  private readonly peers = new Map<NodeId, Peer>()
  private last = 0
  /** The last that was told once. */
  private begun = 0

  constructor(options: LeaderNewsOptions) {
    this.options = options
  }

  /**
   * A replica here serves in this term; 0 = it does not serve any more, which its successor tells.
   */
  serves(shard: ShardId, term: number): void {
    if ((this.led.get(shard)?.term ?? 0) === term) return
    this.led.delete(shard)
    if (term !== 0) this.led.set(shard, { term, number: ++this.last })
  }

  /** Whether there is news that no node has been told. Ask once a tick, then tell all nodes. */
  takeFresh(): boolean {
    const isFresh = this.last > this.begun
    this.begun = this.last
    return isFresh
  }

  /** What the next beat brings to this node. */
  to(node: NodeId): LeadershipNews | undefined {
    const peer = this.peers.get(node)
    if (peer === undefined) return undefined
    const { bootId, owed } = peer
    const shards: ShardId[] = []
    const terms: number[] = []
    const upTo = this.gather(peer, shards, terms)
    if (upTo === 0 && owed === 0) return undefined
    peer.owed = 0
    return { shards, terms, upTo, heard: owed, heardOf: owed === 0 ? '' : bootId }
  }

  /** A beat came. Returns whether it is to be acknowledged. */
  received(from: NodeId, { bootId, news }: Pick<NodeBeat, 'bootId' | 'news'>): boolean {
    let peer = this.peers.get(from)
    if (peer?.bootId !== bootId) {
      peer = { bootId, heard: 0, owed: 0 }
      this.peers.set(from, peer)
    }
    if (news === undefined) return false
    const { shards, terms, upTo, heard, heardOf } = news
    if (heardOf === this.options.bootId) peer.heard = Math.max(peer.heard, heard)
    if (upTo === 0) return false
    peer.owed = Math.max(peer.owed, upTo)
    this.options.told(from, shards, terms)
    return true
  }

  /**
   * Number of the last that was put in; 0 = there is nothing that the peer has not acknowledged.
   */
  private gather(peer: Peer, shards: ShardId[], terms: number[]): number {
    if (peer.heard >= this.last) return 0
    for (const [shard, { term, number }] of this.led) {
      if (number <= peer.heard) continue
      shards.push(shard)
      terms.push(term)
      if (shards.length === SHARDS_MAX) return number
    }
    // What was between is led by others by now.
    if (shards.length === 0) peer.heard = this.last
    return shards.length === 0 ? 0 : this.last
  }
}
