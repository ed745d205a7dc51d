/**
 * Remembers when each peer has stopped responding or restarted. That dates a failure, and reveals a
 * flapping node, which looks healthy most of the time.
 */
import type { NodeId } from '../../../base/ids.ts'

/** A node is flapping if it has had this many outages within `FLAPPING_PERIOD_MS`. */
const FLAPPING_OUTAGES = 3
export const FLAPPING_PERIOD_MS = 600_000
/** A restart that is noticed this soon after an outage belongs to it. */
const SAME_OUTAGE_MS = 5_000

export interface PeerState {
  readonly node: NodeId
  readonly isLive: boolean
  /** 0 = unknown. */
  readonly bootCounter: number
}

interface Observed {
  bootCounter: number
  /** Monotonic time of the first poll that found the peer silent; undefined while it is live. */
  silentSinceMs: number | undefined
  /** Whether the current silence is among `outagesMs`. */
  isCounted: boolean
  /** The last time at which the peer was in a counted outage. */
  downAtMs: number
  /** When its recent outages began, oldest first. */
  outagesMs: number[]
}

export class Outages {
  /** Only peers that have been live since this node started. */
  private peers = new Map<NodeId, Observed>()

  /** Call once a second with all other nodes. */
  poll(states: readonly PeerState[], nowMs: number): void {
    // A node that has lost contact with most others is probably the one that has the problem.
    const isConnected = 2 * (states.filter(({ isLive }) => isLive).length + 1) > states.length
    const peers = new Map<NodeId, Observed>()
    for (const state of states) {
      const peer = this.peers.get(state.node) ?? (state.isLive ? observed(state) : undefined)
      if (peer === undefined) continue
      update(peer, state, isConnected, nowMs)
      peers.set(state.node, peer)
    }
    this.peers = peers
  }

  /** The peers that are silent now. */
  silent(): { readonly node: NodeId; readonly sinceMs: number }[] {
    return [...this.peers].flatMap(([node, { silentSinceMs }]) =>
      silentSinceMs === undefined ? [] : { node, sinceMs: silentSinceMs },
    )
  }

  flapping(): { readonly node: NodeId; readonly sinceMs: number; readonly outages: number }[] {
    return [...this.peers].flatMap(([node, { outagesMs }]) =>
      outagesMs.length < FLAPPING_OUTAGES
        ? []
        : { node, sinceMs: outagesMs[0]!, outages: outagesMs.length },
    )
  }
}

function observed({ bootCounter }: PeerState): Observed {
  return {
    bootCounter,
    silentSinceMs: undefined,
    isCounted: false,
    downAtMs: -Infinity,
    outagesMs: [],
  }
}

function update(peer: Observed, state: PeerState, isConnected: boolean, nowMs: number): void {
  const { outagesMs, silentSinceMs } = peer
  if (state.isLive) {
    peer.silentSinceMs = undefined
    peer.isCounted = false
  } else if (silentSinceMs === undefined) peer.silentSinceMs = nowMs
  else if (!peer.isCounted && isConnected) {
    // Only the second poll counts a silence, because a busy node can miss a few heartbeats.
    outagesMs.push(silentSinceMs)
    peer.isCounted = true
  }
  if (peer.isCounted) peer.downAtMs = nowMs
  const hasRestarted = peer.bootCounter > 0 && state.bootCounter > peer.bootCounter
  if (hasRestarted && nowMs - peer.downAtMs > SAME_OUTAGE_MS) outagesMs.push(nowMs)
  peer.bootCounter = state.bootCounter
  while (outagesMs.length > 0 && nowMs - outagesMs[0]! > FLAPPING_PERIOD_MS) outagesMs.shift()
}
