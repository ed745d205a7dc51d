/**
 * A timeout-based failure detector for peer nodes. A hibernating shard receives no Raft heartbeats,
 * and relies on this detector to watch its leader's node, once for all shards.
 *
 * Silence is counted in local ticks, not in elapsed time, so that a node that was paused does not
 * declare all its peers failed when it resumes. A new boot id also counts as a failure, however
 * short the silence was.
 *
 * A peer is _live_ while its messages arrive. That does not prove that it receives ours, since a
 * partition can be asymmetric. Each heartbeat therefore echoes the last one that its sender
 * received. While that echo advances, both directions work, and the peer is _reachable_.
 */
import type { NodeId } from '../../../base/ids.ts'

interface Peer {
  bootId: string
  /** Ticks since the last message from the peer. */
  silentTicks: number
  alive: boolean
  /** Identifies the last heartbeat from this node that the peer has received. */
  echo: number
  /** Ticks since the echo last changed. */
  ticksSinceEcho: number
  /** Whether the peer has been asked for a heartbeat at every interval. */
  isMonitored: boolean
  /**
   * Additional ticks allowed while the peer is not monitored: for its heartbeat period, and for
   * ours.
   */
  extraTicks: number
  extraEchoTicks: number
}

const NO_NODES: readonly NodeId[] = []
/**
 * Election timeouts without a new echo after which a peer is unreachable. This is about as long as
 * the other nodes need to replace its leaders.
 */
const UNREACHABLE_ELECTIONS = 1.5
/**
 * Election timeouts of silence after which a peer is unresponsive. A node that is only busy is not
 * silent for this long.
 */
const UNRESPONSIVE_ELECTIONS = 4

export class FailureDetector {
  private readonly peers = new Map<NodeId, Peer>()
  private readonly failAfterTicks: number
  private readonly unreachableAfterTicks: number

  /** @param failAfterTicks the silence after which a known peer counts as failed */
  constructor(failAfterTicks: number) {
    this.failAfterTicks = failAfterTicks
    this.unreachableAfterTicks = Math.ceil(UNREACHABLE_ELECTIONS * failAfterTicks)
  }

  /**
   * Records a heartbeat. Returns whether the boot id has changed, which means that the peer has
   * restarted.
   */
  recordHeartbeat(peer: NodeId, bootId: string): boolean {
    const known = this.peers.get(peer)
    if (known === undefined) {
      this.peers.set(peer, {
        bootId,
        silentTicks: 0,
        alive: true,
        echo: 0,
        ticksSinceEcho: Infinity,
        isMonitored: false,
        extraTicks: 0,
        extraEchoTicks: 0,
      })
      return false
    }
    known.silentTicks = 0
    known.alive = true
    const restarted = known.bootId !== bootId
    known.bootId = bootId
    return restarted
  }

  /** Records a message that carries no boot id. */
  recordMessage(peer: NodeId): void {
    const known = this.peers.get(peer)
    if (known === undefined) return
    known.silentTicks = 0
    known.alive = true
  }

  /** Allows the peer more silence, because it has announced a longer heartbeat period. */
  allowSilence(peer: NodeId, extraTicks: number): void {
    const known = this.peers.get(peer)
    if (known !== undefined) known.extraTicks = extraTicks
  }

  /**
   * @param isMonitored whether the peer is asked for a heartbeat at every interval. When that
   *   starts, its earlier silence is not counted.
   * @param extraTicks additional ticks allowed for an echo, because of this node's own heartbeat
   *   period
   */
  setMonitored(peer: NodeId, isMonitored: boolean, extraTicks: number): void {
    const known = this.peers.get(peer)
    if (known === undefined) return
    if (isMonitored && !known.isMonitored && known.extraTicks + known.extraEchoTicks > 0) {
      if (known.alive) known.silentTicks = 0
      if (this.isReachable(peer)) known.ticksSinceEcho = 0
    }
    known.isMonitored = isMonitored
    known.extraEchoTicks = extraTicks
  }

  /** Records which heartbeat from this node the peer received last; 0 = none. */
  recordEcho(peer: NodeId, echo: number): void {
    const known = this.peers.get(peer)
    if (known === undefined || known.echo === echo) return
    known.echo = echo
    known.ticksSinceEcho = 0
  }

  /** Whether messages have recently passed in both directions. */
  isReachable(peer: NodeId): boolean {
    const known = this.peers.get(peer)
    if (known === undefined) return false
    const { ticksSinceEcho, isMonitored, extraTicks, extraEchoTicks } = known
    const extra = isMonitored ? 0 : extraTicks + extraEchoTicks
    return ticksSinceEcho < this.unreachableAfterTicks + extra
  }

  /** Whether a message from the peer has arrived within the timeout. */
  isLive(peer: NodeId): boolean {
    return this.peers.get(peer)?.alive ?? false
  }

  /** Whether the peer is in the second half of the silence after which it fails. */
  isFailing(peer: NodeId): boolean {
    const silentTicks = this.peers.get(peer)?.silentTicks ?? 0
    return silentTicks >= this.failAfterTicks / 2 && silentTicks < this.failAfterTicks
  }

  /** Whether every live peer has sent a message within the base timeout. */
  get areAllRecent(): boolean {
    for (const { alive, silentTicks } of this.peers.values()) {
      if (alive && silentTicks >= this.failAfterTicks) return false
    }
    return true
  }

  /** Whether a known peer has been silent for long enough to report it to administrators. */
  isUnresponsive(peer: NodeId): boolean {
    const known = this.peers.get(peer)
    if (known === undefined) return false
    return known.silentTicks >= UNRESPONSIVE_ELECTIONS * this.failAfterTicks + known.extraTicks
  }

  /** Advances by one tick. Returns the peers that have just failed. */
  tick(): readonly NodeId[] {
    let failed: NodeId[] | undefined
    for (const [node, peer] of this.peers) {
      peer.ticksSinceEcho++
      const extra = peer.isMonitored ? 0 : peer.extraTicks
      if (++peer.silentTicks < this.failAfterTicks + extra || !peer.alive) continue
      peer.alive = false
      failed ??= []
      failed.push(node)
    }
    return failed ?? NO_NODES
  }
}
