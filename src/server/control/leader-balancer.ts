/**
 * Runs the load policy. The placement leader periodically requests leadership transfers for a few
 * shards. The requests are best-effort: a transfer that fails or gets no response is retried in a
 * later round.
 */
import type { NodeId, ShardId } from '../../base/ids.ts'
import type { MembersResponse, MembersRequest } from '../../net/peer/transport.ts'
import { ReplicaHosts } from '../../placement/scheduler/replica-hosts.ts'
import type { LeaderMove } from '../../placement/scheduler/leader-round.ts'
import { LoadPolicy } from '../../placement/scheduler/load-policy.ts'
import { ReplicaSetIndex } from '../../placement/scheduler/replica-set-index.ts'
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
  readonly policy = new LoadPolicy()
  /** Each shard's last transfer, while it is pending or its target leads. */
  readonly moved = new Map<ShardId, LeaderMove>()
  private readonly sendStep: SendMembershipStep
  /** Whether the last `tick` ran a round and found no shortage and nothing to move. */
  isBalanced = false
  private lastMs: number | undefined
  /** From which node, and at what monotonic time, a transfer was last requested for each shard. */
  private readonly asked = new Map<ShardId, { readonly from: NodeId; readonly atMs: number }>()
  private sets: { readonly version: number; readonly index: ReplicaSetIndex } | undefined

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
    const { shards, version } = view
    const operators = machine.operators()
    const { asked, moved, policy } = this
    for (const [shard, { atMs }] of asked) if (atMs + COOLDOWN_MS <= nowMs) asked.delete(shard)
    for (const [shard, { to }] of moved)
      if (!asked.has(shard) && observations.shards.get(shard)?.leader !== to) moved.delete(shard)
    if (this.sets?.version !== version)
      this.sets = gathersLeaders(view) ? { version, index: new ReplicaSetIndex(shards) } : undefined
    const input = { shards, hosts, operators, observations, asked }
    const moves = policy.round(input, nowMs, this.sets?.index)
    this.isBalanced = moves.length === 0 && policy.history.shortages.size === 0
    for (const move of moves) {
      const { shard, from, replica, cause } = move
      moved.set(shard, move)
      asked.set(shard, { from, atMs: nowMs })
      const { epoch } = shards.byShard(shard)!
      // A leader defers a move for balance during a catch-up, or if an administrator chose it.
      const step = { kind: 'lead', replica, forBalance: cause !== 'evict' } as const
      this.sendStep(from, { shard, epoch, step }).catch(() => undefined)
    }
  }
}
