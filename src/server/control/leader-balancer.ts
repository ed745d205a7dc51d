/**
 * Runs leader balancing. The placement leader periodically requests leadership transfers for a few
 * shards. The requests are best-effort: a transfer that fails or gets no response is retried in a
 * later round.
 */
import type { NodeId, ShardId } from '../../base/ids.ts'
import type { MembersResponse, MembersRequest } from '../../net/peer/transport.ts'
import { ReplicaHosts } from '../../placement/scheduler/replica-hosts.ts'
import { leaderMoves } from '../../placement/scheduler/leader-balance.ts'
import { LeaderGathering } from '../../placement/scheduler/leader-gathering.ts'
import type { Observations } from '../../placement/scheduler/observations.ts'
import type { PlacementMachine } from '../../placement/machine.ts'
import { gathersLeaders } from '../../placement/state/replica-sets.ts'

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
  /** From which node, and at what monotonic time, a transfer was last requested for each shard. */
  private readonly asked = new Map<ShardId, { readonly from: NodeId; readonly atMs: number }>()
  private readonly gathering = new LeaderGathering()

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
    const { asked, gathering } = this
    for (const [shard, { atMs }] of asked) if (atMs + COOLDOWN_MS <= nowMs) asked.delete(shard)
    const moves = leaderMoves(
      { shards, hosts, operators, observations, asked },
      gathersLeaders(view) ? (round) => gathering.begin(round, nowMs, view.version) : undefined,
    )
    this.isBalanced = moves.length === 0
    for (const { shard, from, replica, mustLeave } of moves) {
      asked.set(shard, { from, atMs: nowMs })
      const { epoch } = shards.byShard(shard)!
      // A leader defers a move for balance during a catch-up, or if an administrator chose it.
      const step = { kind: 'lead', replica, forBalance: !mustLeave } as const
      this.sendStep(from, { shard, epoch, step }).catch(() => undefined)
    }
  }
}
