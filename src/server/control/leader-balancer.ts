/**
 * Balances leaders across nodes by load. The placement leader periodically requests leadership
 * transfers for a few shards. The requests are best-effort: a transfer that fails or gets no
 * response is retried in a later round.
 */
import type { NodeId, ShardId } from '../../base/ids.ts'
import type { MembersResponse, MembersRequest } from '../../net/peer/transport.ts'
import { ReplicaHosts } from '../../placement/scheduler/replica-hosts.ts'
import { leaderMoves } from '../../placement/scheduler/leader-balance.ts'
import type { Observations } from '../../placement/scheduler/observations.ts'
import type { PlacementMachine } from '../../placement/machine.ts'

/**
 * Interval between rounds. Load fluctuates constantly, and each transfer delays clients by a few
 * milliseconds.
 */
const INTERVAL_MS = 5_000
/** How long other shards take precedence after a transfer was requested for a shard. */
const COOLDOWN_MS = 60_000

/** Sends a request to the node that leads a shard. Rejects if the node does not respond. */
export type SendMembershipStep = (node: NodeId, request: MembersRequest) => Promise<MembersResponse>

export class LeaderBalancer {
  private readonly sendStep: SendMembershipStep
  /** Whether the last `tick` ran a round and found nothing to move. */
  isBalanced = false
  private lastMs: number | undefined
  /** When a transfer was last requested for each shard, in monotonic milliseconds. */
  private readonly requestedAtMs = new Map<ShardId, number>()

  constructor(sendStep: SendMembershipStep) {
    this.sendStep = sendStep
  }

  /** Call once a second on the placement leader, unless scheduling is idle. */
  tick(machine: PlacementMachine, observations: Observations, nowMs: number): void {
    const { cluster, view } = machine
    this.isBalanced = false
    this.lastMs ??= nowMs
    if (cluster === undefined || nowMs - this.lastMs < INTERVAL_MS) return
    this.lastMs = nowMs
    const hosts = new ReplicaHosts(view.nodes(), observations, cluster.replicas, undefined)
    const { shards } = view
    const operators = machine.operators()
    for (const [shard, atMs] of this.requestedAtMs) {
      if (atMs + COOLDOWN_MS <= nowMs) this.requestedAtMs.delete(shard)
    }
    const recentlyRequested = new Set(this.requestedAtMs.keys())
    const moves = leaderMoves({ shards, hosts, operators, observations, asked: recentlyRequested })
    this.isBalanced = moves.length === 0
    for (const { shard, from, replica, mustLeave } of moves) {
      this.requestedAtMs.set(shard, nowMs)
      const { epoch } = shards.byShard(shard)!
      // A leader defers a move for balance during a catch-up, or if an administrator chose it.
      const step = { kind: 'lead', replica, forBalance: !mustLeave } as const
      this.sendStep(from, { shard, epoch, step }).catch(() => undefined)
    }
  }
}
