/**
 * Which nodes are alive, as the placement leader judges by their heartbeats. Every call brings the
 * time (monotonic milliseconds). The result is the state changes that should be logged. They are
 * returned again until the registry has them, so a lost proposal is only late.
 *
 * A new leader starts from an empty memory: it counts silence from when it began to track, so after
 * a change of leader a dead node is declared down later, never a live one sooner. What
 * administrators want of a node does not count here: a draining node can die like any other.
 */
import { assert } from '../base/assert.ts'
import type { NodeId } from '../base/ids.ts'
import type { NodeLiveness } from './nodes.ts'

export interface LivenessOptions {
  /** Silence after which a node is suspect; several heartbeat intervals. */
  readonly suspectAfterMs: number
  /** Silence after which a node is down, and its replicas are made anew elsewhere. */
  readonly downAfterMs: number
}

export const DEFAULT_LIVENESS: LivenessOptions = Object.freeze({
  suspectAfterMs: 5000,
  downAfterMs: 300_000,
})

/** A change that is proposed; `from` makes the command void if another one came first. */
export interface LivenessChange {
  readonly node: NodeId
  readonly from: NodeLiveness
  readonly to: NodeLiveness
}

interface Tracked {
  liveness: NodeLiveness
  /** When the last heartbeat came; before the first, when tracking began. */
  lastHeardMs: number
  /** Whether one has come since tracking began, or since the node was declared down. */
  hasHeartbeat: boolean
}

export class Liveness {
  private readonly options: LivenessOptions
  private readonly nodes = new Map<NodeId, Tracked>()

  constructor(options: LivenessOptions = DEFAULT_LIVENESS) {
    assert(
      options.suspectAfterMs > 0 && options.suspectAfterMs < options.downAfterMs,
      `suspect after ${options.suspectAfterMs} ms, down after ${options.downAfterMs} ms`,
    )
    this.options = options
  }

  /** What the registry says of `node`. Silence of a node new to us counts from now. */
  track(node: NodeId, liveness: NodeLiveness, nowMs: number): void {
    const known = this.nodes.get(node)
    if (known === undefined) {
      this.nodes.set(node, { liveness, lastHeardMs: nowMs, hasHeartbeat: false })
      return
    }
    // Somebody may know that it is lost whom it was heard from a moment ago.
    if (liveness === 'down' && known.liveness !== 'down') known.hasHeartbeat = false
    known.liveness = liveness
  }

  /** The node was removed. */
  forget(node: NodeId): void {
    this.nodes.delete(node)
  }

  /**
   * A heartbeat arrived. It is ignored if the node is not tracked (removed, or not registered yet).
   */
  heartbeat(node: NodeId, nowMs: number): void {
    const known = this.nodes.get(node)
    if (known === undefined) return
    known.lastHeardMs = Math.max(known.lastHeardMs, nowMs)
    known.hasHeartbeat = true
  }

  /** The leader's own process did not run for `forMs`: that time is no silence of other nodes. */
  stalled(forMs: number, nowMs: number): void {
    for (const known of this.nodes.values()) {
      known.lastHeardMs = Math.min(nowMs, known.lastHeardMs + forMs)
    }
  }

  /** How long `node` has been silent; undefined if it is not tracked. */
  silentMs(node: NodeId, nowMs: number): number | undefined {
    const known = this.nodes.get(node)
    return known && Math.max(0, nowMs - known.lastHeardMs)
  }

  /** Whether the node is silent for so long that it is suspect. */
  isSilent(node: NodeId, nowMs: number): boolean {
    return (this.silentMs(node, nowMs) ?? 0) >= this.options.suspectAfterMs
  }

  /** Changes that the registry should have by now, in order of node id. */
  due(nowMs: number): readonly LivenessChange[] {
    const changes: LivenessChange[] = []
    for (const [node, tracked] of this.nodes) {
      const { liveness: from } = tracked
      const to = this.judge(tracked, nowMs - tracked.lastHeardMs)
      if (to !== from) changes.push({ node, from, to })
    }
    return changes.sort((a, b) => a.node - b.node)
  }

  private judge({ liveness, hasHeartbeat }: Tracked, silentMs: number): NodeLiveness {
    if (silentMs >= this.options.downAfterMs) return 'down'
    const isQuiet = silentMs >= this.options.suspectAfterMs
    if (liveness === 'up') return isQuiet ? 'suspect' : 'up'
    // A new leader's memory is empty, which does not mean that a node is alive: only a heartbeat
    // does.
    if (hasHeartbeat && !isQuiet) return 'up'
    return liveness === 'down' ? 'down' : 'suspect'
  }
}
