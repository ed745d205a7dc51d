/**
 * Which other nodes live, as this node hears them (docs/design/02-raft.md "Hibernation"). A
 * sleeping shard hears nothing of its leader: it trusts that the leader's process lives, which is
 * watched here once for all shards.
 *
 * Silence is counted in this node's own ticks, not in time: a node that was stopped itself must not
 * take all others for dead when it goes on. A new boot id is death, too, however short the silence
 * was.
 *
 * A peer that is heard need not hear this node: a way may be open in one direction only. Each beat
 * names the last one that its sender has had from here, so as long as that moves on, both
 * directions are open: the peer _answers_.
 */
import type { NodeId } from '../../base/ids.ts'

interface Peer {
  bootId: string
  /** Ticks since anything was heard. */
  silentTicks: number
  alive: boolean
  /** The last beat of this node that it has had. */
  echo: number
  /** Ticks since that was another one. */
  unansweredTicks: number
  /** It is to beat at every interval. */
  isWatched: boolean
  /** Otherwise: how much longer it may be silent, by its word and by that of this node. */
  extraTicks: number
  extraForAnswer: number
}

const NOBODY: readonly NodeId[] = []
/** As long as others need to elect a leader in its place, a peer need not answer. */
const UNANSWERED_ELECTIONS = 1.5
/** Long enough that a busy node is not taken for a missing one. */
const MISSED_ELECTIONS = 4

export class PeerLiveness {
  private readonly peers = new Map<NodeId, Peer>()
  private readonly deadAfterTicks: number
  private readonly unansweredMax: number

  /** A peer that has been heard once is dead after so many silent ticks. */
  constructor(deadAfterTicks: number) {
    this.deadAfterTicks = deadAfterTicks
    this.unansweredMax = Math.ceil(UNANSWERED_ELECTIONS * deadAfterTicks)
  }

  /**
   * Something came from this process of the peer. Returns whether an earlier one was heard before:
   * that one is dead.
   */
  beat(peer: NodeId, bootId: string): boolean {
    const known = this.peers.get(peer)
    if (known === undefined) {
      this.peers.set(peer, {
        bootId,
        silentTicks: 0,
        alive: true,
        echo: 0,
        unansweredTicks: Infinity,
        isWatched: false,
        extraTicks: 0,
        extraForAnswer: 0,
      })
      return false
    }
    known.silentTicks = 0
    known.alive = true
    const restarted = known.bootId !== bootId
    known.bootId = bootId
    return restarted
  }

  /** Something came that names no boot id. */
  heard(peer: NodeId): void {
    const known = this.peers.get(peer)
    if (known === undefined) return
    known.silentTicks = 0
    known.alive = true
  }

  /** The peer says that it beats more rarely than others, and so may be silent for longer. */
  pauses(peer: NodeId, extraTicks: number): void {
    const known = this.peers.get(peer)
    if (known !== undefined) known.extraTicks = extraTicks
  }

  /**
   * @param isClosely whether the peer was told to beat at every interval. When that begins, its
   *   silence so far does not count.
   * @param extraTicks how much longer than others this node may be silent to it
   */
  watch(peer: NodeId, isClosely: boolean, extraTicks: number): void {
    const known = this.peers.get(peer)
    if (known === undefined) return
    if (isClosely && !known.isWatched && known.extraTicks + known.extraForAnswer > 0) {
      if (known.alive) known.silentTicks = 0
      if (this.answers(peer)) known.unansweredTicks = 0
    }
    known.isWatched = isClosely
    known.extraForAnswer = extraTicks
  }

  /** The peer, which was heard, names the last beat that it has had from here; 0 = none. */
  echoed(peer: NodeId, echo: number): void {
    const known = this.peers.get(peer)
    if (known === undefined || known.echo === echo) return
    known.echo = echo
    known.unansweredTicks = 0
  }

  /** Whether what is sent to it arrives and what it says comes back, lately enough. */
  answers(peer: NodeId): boolean {
    const known = this.peers.get(peer)
    if (known === undefined) return false
    const { unansweredTicks, isWatched, extraTicks, extraForAnswer } = known
    const extra = isWatched ? 0 : extraTicks + extraForAnswer
    return unansweredTicks < this.unansweredMax + extra
  }

  /** Whether it has been heard, lately enough. */
  isAlive(peer: NodeId): boolean {
    return this.peers.get(peer)?.alive ?? false
  }

  /** Whether everybody who lives was heard just now. */
  get isCalm(): boolean {
    for (const { alive, silentTicks } of this.peers.values()) {
      if (alive && silentTicks >= this.deadAfterTicks) return false
    }
    return true
  }

  /** Whether it was heard once and has been silent for so long that people should know. */
  misses(peer: NodeId): boolean {
    const known = this.peers.get(peer)
    if (known === undefined) return false
    return known.silentTicks >= MISSED_ELECTIONS * this.deadAfterTicks + known.extraTicks
  }

  /** One tick has passed. Returns the nodes that count as dead from now on. */
  tick(): readonly NodeId[] {
    let dead: NodeId[] | undefined
    for (const [node, peer] of this.peers) {
      peer.unansweredTicks++
      const extra = peer.isWatched ? 0 : peer.extraTicks
      if (++peer.silentTicks < this.deadAfterTicks + extra || !peer.alive) continue
      peer.alive = false
      dead ??= []
      dead.push(node)
    }
    return dead ?? NOBODY
  }
}
