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
  readonly node: NodeId
  bootId: string
  /** The tick of the last message from the peer. */
  messageTick: number
  alive: boolean
  /** Identifies the last heartbeat from this node that the peer has received. */
  echo: number
  /** The tick at which the echo last changed. */
  echoTick: number
  /** Only a new echo sets this again, not the longer timeout of a peer that becomes idle. */
  isReachable: boolean
  /** Whether the peer has been asked for a heartbeat at every interval. */
  isMonitored: boolean
  /** Whether the start of monitoring has restarted the timeouts since the last message, or echo. */
  isSilenceExcused: boolean
  isEchoExcused: boolean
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
  /** The number of peers that are reachable. */
  reachableCount = 0
  private ticks = 0
  /** No peer times out before this tick, so the ticks until then need not visit the peers. */
  private nextTimeout = Infinity
  private readonly peers = new Map<NodeId, Peer>()
  private readonly unreachable: NodeId[] = []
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
        node: peer,
        bootId,
        messageTick: this.ticks,
        alive: true,
        echo: 0,
        echoTick: 0,
        isReachable: false,
        isMonitored: false,
        isSilenceExcused: false,
        isEchoExcused: false,
        extraTicks: 0,
        extraEchoTicks: 0,
      })
      this.nextTimeout = Math.min(this.nextTimeout, this.ticks + this.failAfterTicks)
      return false
    }
    this.heardFrom(known)
    const restarted = known.bootId !== bootId
    known.bootId = bootId
    return restarted
  }

  /** Records a message that carries no boot id. */
  recordMessage(peer: NodeId): void {
    const known = this.peers.get(peer)
    if (known !== undefined) this.heardFrom(known)
  }

  /** Allows the peer more silence, because it has announced a longer heartbeat period. */
  allowSilence(peer: NodeId, extraTicks: number): void {
    const known = this.peers.get(peer)
    if (known === undefined) return
    known.extraTicks = extraTicks
    this.noteTimeouts(known)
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
      // Only once, or a series of short requests would keep a silent peer alive.
      if (known.alive && !known.isSilenceExcused) known.messageTick = this.ticks
      if (!known.isEchoExcused) known.echoTick = this.ticks
      known.isSilenceExcused = known.isEchoExcused = true
    }
    known.isMonitored = isMonitored
    known.extraEchoTicks = extraTicks
    this.noteTimeouts(known)
  }

  /** Records which heartbeat from this node the peer received last; 0 = none. */
  recordEcho(peer: NodeId, echo: number): void {
    const known = this.peers.get(peer)
    if (known === undefined || known.echo === echo) return
    known.echo = echo
    known.isEchoExcused = false
    known.echoTick = this.ticks
    if (!known.isReachable) this.reachableCount++
    known.isReachable = true
    this.noteTimeouts(known)
  }

  /** The last echo from the peer. Only a peer that runs can change it. */
  echoOf(peer: NodeId): number {
    return this.peers.get(peer)?.echo ?? 0
  }

  /** Whether messages have recently passed in both directions. */
  isReachable(peer: NodeId): boolean {
    return this.peers.get(peer)?.isReachable ?? false
  }

  /** The peers that have become unreachable since the last call. */
  takeUnreachable(): readonly NodeId[] {
    return this.unreachable.splice(0)
  }

  /** Whether a message from the peer has arrived within the timeout. */
  isLive(peer: NodeId): boolean {
    return this.peers.get(peer)?.alive ?? false
  }

  /** Whether the peer is in the second half of the silence after which it fails. */
  isFailing(peer: NodeId): boolean {
    const silentTicks = this.ticks - (this.peers.get(peer)?.messageTick ?? this.ticks)
    return silentTicks >= this.failAfterTicks / 2 && silentTicks < this.failAfterTicks
  }

  /** Whether every live peer has sent a message within the base timeout. */
  get areAllRecent(): boolean {
    for (const { alive, messageTick } of this.peers.values()) {
      if (alive && this.ticks - messageTick >= this.failAfterTicks) return false
    }
    return true
  }

  /** Whether a known peer has been silent for long enough to report it to administrators. */
  isUnresponsive(peer: NodeId): boolean {
    const known = this.peers.get(peer)
    if (known === undefined) return false
    const silentTicks = this.ticks - known.messageTick
    return silentTicks >= UNRESPONSIVE_ELECTIONS * this.failAfterTicks + known.extraTicks
  }

  /** The ticks since the peer's last message, or since the start if it has sent none. */
  silentTicks(peer: NodeId): number {
    return this.ticks - (this.peers.get(peer)?.messageTick ?? 0)
  }

  /** Whether the peer has sent a heartbeat since the start. */
  isKnown(peer: NodeId): boolean {
    return this.peers.has(peer)
  }

  /** Advances by one tick. Returns the peers that have just failed. */
  tick(): readonly NodeId[] {
    if (++this.ticks < this.nextTimeout) return NO_NODES
    this.nextTimeout = Infinity
    const failed: NodeId[] = []
    for (const peer of this.peers.values()) {
      if (peer.isReachable && this.unreachableAt(peer) <= this.ticks) {
        peer.isReachable = false
        this.reachableCount--
        this.unreachable.push(peer.node)
      }
      if (peer.alive && this.failsAt(peer) <= this.ticks) {
        peer.alive = false
        failed.push(peer.node)
      }
      this.noteTimeouts(peer)
    }
    return failed
  }

  private heardFrom(peer: Peer): void {
    peer.messageTick = this.ticks
    peer.isSilenceExcused = false
    if (peer.alive) return
    peer.alive = true
    this.noteTimeouts(peer)
  }

  /** Call after any change that may have moved a timeout of the peer to an earlier tick. */
  private noteTimeouts(peer: Peer): void {
    if (peer.alive) this.nextTimeout = Math.min(this.nextTimeout, this.failsAt(peer))
    if (peer.isReachable) this.nextTimeout = Math.min(this.nextTimeout, this.unreachableAt(peer))
  }

  private failsAt({ messageTick, isMonitored, extraTicks }: Peer): number {
    return messageTick + this.failAfterTicks + (isMonitored ? 0 : extraTicks)
  }

  private unreachableAt({ echoTick, isMonitored, extraTicks, extraEchoTicks }: Peer): number {
    return echoTick + this.unreachableAfterTicks + (isMonitored ? 0 : extraTicks + extraEchoTicks)
  }
}
