/**
 * Gets the cluster map from a peer when the usual source (map-feed.ts) does not deliver it, as when
 * one link is down. Every peer heartbeat has its sender's map version. If a peer is ahead and this
 * node's map stands still, the node watches that peer too, for as long as that brings news first.
 *
 * A healthy cluster opens no such watch, and a node has at most one. Two nodes may watch each
 * other, so nothing is passed on that is not new: neither known deltas nor leader hints.
 */
import type { Timer } from '../../../base/clock.ts'
import type { NodeId } from '../../../base/ids.ts'
import type { MapUpdate } from '../../../net/peer/transport.ts'
import { applyUpdate, type MapFeedOptions } from './map-feed.ts'

/** The time that the usual source has, in milliseconds. It serves more nodes in a large cluster. */
const PATIENCE = { baseMs: 200, perPeerMs: 2 }
/** Multiplies that time if the whole map must be sent: only placement members keep deltas. */
const FULL_MAP_FACTOR = 5
/** A watch that has delivered nothing is replaced after this many milliseconds. */
const RESPONSE_MS = 3_000
/** A watch ends when it has brought nothing new for this many milliseconds. */
const IDLE_MS = 60_000

export interface PeerMapFeedOptions extends Pick<
  MapFeedOptions,
  'cluster' | 'transport' | 'scheduler' | 'isMember'
> {
  readonly peers: {
    readonly nodes: ReadonlySet<NodeId>
    canSend(peer: NodeId, kind: 'call'): boolean
  }
}

export class PeerMapFeed {
  private readonly options: PeerMapFeedOptions
  /** The peers that have reported a newer map during the current wait, oldest report first. */
  private readonly ahead = new Map<NodeId, number>()
  private wait: Timer | undefined
  private watch: AbortController | undefined
  private expiry: Timer | undefined
  private isConnecting = false
  private isClosed = false

  constructor(options: PeerMapFeedOptions) {
    this.options = options
  }

  /** Call with the version in each peer heartbeat. */
  observe(peer: NodeId, version: number): void {
    const { cluster } = this.options
    if (version <= cluster.view.version || this.isClosed) return
    cluster.newestPeerVersion = Math.max(cluster.newestPeerVersion, version)
    this.ahead.delete(peer)
    this.ahead.set(peer, version)
    if (this.wait === undefined) this.awaitProgress(1)
  }

  close(): void {
    this.isClosed = true
    this.wait?.cancel()
    this.endWatch()
  }

  /** @param round counts the waits in which the map has stood still */
  private awaitProgress(round: number): void {
    const { cluster, scheduler, peers } = this.options
    const before = cluster.view.version
    this.wait = scheduler.after(PATIENCE.baseMs + PATIENCE.perPeerMs * peers.nodes.size, () => {
      const own = cluster.view.version
      this.wait = undefined
      for (const [peer, version] of this.ahead)
        if (version <= own || !peers.canSend(peer, 'call')) this.ahead.delete(peer)
      if (this.ahead.size === 0) return
      const source = own > before || this.isConnecting ? undefined : this.chooseSource(round)
      if (source === undefined) this.awaitProgress(own > before ? 1 : round + 1)
      else this.follow(source)
    })
  }

  /** Heartbeats are staggered, so the latest sender differs from node to node. */
  private chooseSource(round: number): NodeId | undefined {
    const { cluster, isMember } = this.options
    const peers = [...this.ahead.keys()]
    const member = peers.findLast(isMember)
    if (round >= FULL_MAP_FACTOR) return member ?? peers.at(-1)
    return cluster.view.version > 0 ? member : undefined
  }

  private follow(source: NodeId): void {
    const { cluster, transport } = this.options
    this.endWatch()
    this.ahead.clear()
    const watch = (this.watch = new AbortController())
    this.isConnecting = true
    this.expireAfter(RESPONSE_MS)
    const onUpdate = (update: MapUpdate): void => {
      if (this.watch !== watch) return
      this.isConnecting = false
      if (applyUpdate(cluster, update)) this.expireAfter(IDLE_MS)
    }
    const ended = (): void => {
      if (this.watch === watch) this.endWatch()
    }
    transport.watchMap(source, cluster.view.version, onUpdate, watch.signal).then(ended, ended)
  }

  private expireAfter(delayMs: number): void {
    this.expiry?.cancel()
    if (!this.isClosed) this.expiry = this.options.scheduler.after(delayMs, () => this.endWatch())
  }

  private endWatch(): void {
    this.expiry?.cancel()
    this.watch?.abort()
    this.watch = undefined
    this.isConnecting = false
  }
}
