/**
 * Counts what placement has done about CPU load. Faults move leaders and split shards too, so only
 * completed transfers for balance and the scheduler's own splits count.
 */
import type { NodeId, ShardId } from '../../src/base/ids.ts'
import type { MembersRequest } from '../../src/net/peer/transport.ts'
import { MemberChanges } from '../../src/server/store/replica/member-changes.ts'
import type { RigCluster } from '../cluster/rig/rig-cluster.ts'
import type { RigNode } from '../cluster/rig/rig-node.ts'

export interface LoadRemedies {
  /** Leaders that went from a busy node to a less busy one. */
  spread: number
  /** Leaders that were on the same node again afterward, with all others of their replica set. */
  gathered: number
  split: number
}

/** The share of its CPU from which a node counts as busy. */
const BUSY_MIN = 0.8
/** A later change of the leader has another cause than the request. */
const TRANSFER_MS = 1_000

interface Transfer {
  readonly to: NodeId
  readonly atMs: number
  readonly relieves: boolean
}

// oxlint-disable-next-line typescript/unbound-method -- called with its object as `this`
const { executeStep } = MemberChanges.prototype

export class RemedyCounter {
  readonly counts: LoadRemedies = { spread: 0, gathered: 0, split: 0 }
  private readonly cluster: RigCluster
  private readonly transfers = new Map<ShardId, Transfer>()
  private readonly spreadShards = new Set<ShardId>()
  private readonly splitOperators = new Set<number>()

  /** Observes the requests to all leaders in this process until `close`. */
  constructor(cluster: RigCluster) {
    this.cluster = cluster
    const requested = (request: MembersRequest): void => this.requested(request)
    MemberChanges.prototype.executeStep = function (request) {
      requested(request)
      return executeStep.call(this, request)
    }
  }

  close(): void {
    MemberChanges.prototype.executeStep = executeStep
  }

  /** Call several times per second. */
  poll(): void {
    for (const [shard, { to, atMs, relieves }] of this.transfers) {
      const isDone = this.leaderOf(shard)?.id === to
      if (isDone || this.cluster.time.nowMs > atMs + TRANSFER_MS) this.transfers.delete(shard)
      if (isDone) this.transferred(shard, to, relieves)
    }
    for (const { node } of this.cluster.running) {
      // No simulated shard is large enough to split for its bytes.
      for (const { id, reason, state } of node.store.placement?.machine.operators() ?? [])
        if (reason === 'size' && state === 'done') this.splitOperators.add(id)
    }
    this.counts.split = this.splitOperators.size
  }

  private requested({ shard, step }: MembersRequest): void {
    const from = this.leaderOf(shard)
    if (step.kind !== 'lead' || !step.forBalance || from === undefined) return
    const { replicas } = from.node.store.replica(shard)!.descriptor
    const id = replicas.find(({ replica }) => replica === step.replica)?.node
    const to = this.cluster.running.find((node) => node.id === id)
    if (to === undefined || to === from) return
    const isBusy = (node: RigNode): boolean => (node.cpuLoad()?.busy ?? 0) >= BUSY_MIN
    const relieves = isBusy(from) && !isBusy(to)
    this.transfers.set(shard, { to: to.id, atMs: this.cluster.time.nowMs, relieves })
  }

  private transferred(shard: ShardId, to: NodeId, relieves: boolean): void {
    const { store } = this.cluster.node(to).node
    const nodesOf = (of: ShardId): string =>
      String(
        store
          .replica(of)!
          .descriptor.replicas.map(({ node }) => node)
          .sort(),
      )
    const set = [...store.replicas()].filter((each) => nodesOf(each.shard) === nodesOf(shard))
    if (set.length > 1 && set.every(({ serving }) => serving)) {
      for (const each of set) if (this.spreadShards.delete(each.shard)) this.counts.gathered++
    } else if (relieves) {
      this.spreadShards.add(shard)
      this.counts.spread++
    }
  }

  private leaderOf(shard: ShardId): RigNode | undefined {
    return this.cluster.running.find(({ node }) => node.store.replica(shard)?.serving)
  }
}
