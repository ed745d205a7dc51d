/**
 * Spreads the work of leaders over the nodes (docs/design/06-placement.md "Leaders are spread by
 * load"). Now and then the placement leader asks the leaders of a few shards to hand over. Who does
 * not answer, or cannot hand over now, is asked again later.
 */
import type { NodeId, ShardId } from '../../base/ids.ts'
import type { MembersAnswer, MembersRequest } from '../../net/peer/transport.ts'
import { Hosts } from '../../placement/decide/hosts.ts'
import { ableToLead, leaderMoves } from '../../placement/decide/leaders.ts'
import type { Observations } from '../../placement/decide/observations.ts'
import { SharedMachines } from '../../placement/decide/shared-machines.ts'
import type { PlacementMachine } from '../../placement/machine.ts'

/** Load changes all the time, and callers notice each move for some milliseconds. */
const EVERY_MS = 5_000
/** So long a shard lets others go first after its leader was asked. */
const ASKED_MS = 60_000

/** Asks a node, as the leader of a shard. Rejects when it does not answer. */
export type AskLeader = (node: NodeId, request: MembersRequest) => Promise<MembersAnswer>

export class LeaderSpread {
  private readonly ask: AskLeader
  /** Whether the last `tick` has looked, and found nothing to move. */
  isEven = false
  private lastMs: number | undefined
  /** When the leader of each shard was asked last. */
  private readonly asked = new Map<ShardId, number>()
  private readonly machines = new SharedMachines()
  private wasCrowded = false

  constructor(ask: AskLeader) {
    this.ask = ask
  }

  /** Call once a second where placement is led, while there is news. */
  tick(machine: PlacementMachine, observations: Observations, nowMs: number): void {
    const { cluster, view } = machine
    this.isEven = false
    this.lastMs ??= nowMs
    if (cluster === undefined) return
    const hosts = new Hosts(view.nodes(), observations, cluster.replicas)
    const crowded = this.machines.crowdedOut(ableToLead(hosts, observations), observations, nowMs)
    const isNews = crowded.size > 0 && !this.wasCrowded
    this.wasCrowded = crowded.size > 0
    if (!isNews && nowMs - this.lastMs < EVERY_MS) return
    this.lastMs = nowMs
    const { shards } = view
    const operators = machine.operators()
    for (const [shard, atMs] of this.asked) {
      if (isNews || atMs + ASKED_MS <= nowMs) this.asked.delete(shard)
    }
    const asked = new Set(this.asked.keys())
    const moves = leaderMoves({ shards, hosts, operators, observations, asked, crowded })
    this.isEven = moves.length === 0 && crowded.size === 0
    for (const { shard, from, replica } of moves) {
      this.asked.set(shard, nowMs)
      const { epoch } = shards.byShard(shard)!
      const step = { kind: 'lead', replica, forBalance: true } as const
      this.ask(from, { shard, epoch, step }).catch(() => undefined)
    }
  }
}
