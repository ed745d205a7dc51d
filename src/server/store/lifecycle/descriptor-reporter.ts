/**
 * Reports the splits and membership changes that local replicas have applied to the placement
 * group. Both halves of a split go in one command, so that every token has an owner in every
 * version of the map. The local map is updated at once, for this node's gateway. Every node with a
 * replica retries the command until placement's map has the change, because the shard's leader may
 * have failed.
 */
import type { NodeId, ShardId } from '../../../base/ids.ts'
import type { PlacementCommand } from '../../../placement/commands/command.ts'
import type { MapDelta } from '../../../placement/map/cluster-view.ts'
import { epochSupersedes, replicaOn, type Descriptor } from '../../../shard/descriptor.ts'
import type { ClusterState } from '../../common/cluster/cluster-state.ts'

export interface DescriptorReporterOptions {
  readonly self: NodeId
  readonly cluster: ClusterState
  /** Proposes a command to the placement group; rejects if the group is unreachable. */
  readonly propose: (command: PlacementCommand) => Promise<unknown>
  /** The local replicas. */
  readonly replicas: () => Iterable<{ readonly descriptor: Descriptor }>
}

export class DescriptorReporter {
  private readonly options: DescriptorReporterOptions
  /** Descriptors that placement's map does not have yet, as far as this node knows. */
  private readonly pending = new Map<ShardId, Descriptor>()
  /** The splits that this node has applied to its local map, in order. */
  private localSplits: (readonly Descriptor[])[] = []
  private isReporting = false
  private compared = false

  constructor(options: DescriptorReporterOptions) {
    this.options = options
  }

  /**
   * Records a local split. The leader passes `urgent` and reports at once. A follower reports at
   * the next tick, unless the map has both halves by then.
   */
  split(halves: readonly Descriptor[], urgent: boolean): void {
    for (const half of halves) this.compareIfMember(half)
    if (halves.some(({ shard }) => this.pending.has(shard))) this.localSplits.push(halves)
    this.options.cluster.applyLocalDescriptors(halves)
    if (urgent) this.report()
  }

  /**
   * Records that a shard's membership has changed or been finalized. `urgent` is as for `split`.
   */
  membersChanged(descriptor: Descriptor, urgent: boolean): void {
    this.compareIfMember(descriptor)
    this.options.cluster.applyLocalDescriptors([descriptor])
    if (urgent) this.report()
  }

  /** Drops the pending descriptors that placement's map now has. */
  mapChanged({ version, full, descriptors, lostShards }: MapDelta): void {
    if (version === 0) return
    // A full map may lack changes that the previous one had, if placement has lost state.
    if (full) this.compared = false
    // The halves of a split may since have moved apart, so that no node has replicas of both.
    for (const descriptor of this.options.cluster.formerShards) this.compare(descriptor)
    for (const { shard, isReplaced } of lostShards ?? []) if (isReplaced) this.pending.delete(shard)
    for (const { shard, epoch } of descriptors) {
      const unreported = this.pending.get(shard)
      if (unreported !== undefined && !epochSupersedes(unreported.epoch, epoch))
        this.pending.delete(shard)
    }
  }

  /** Call once a second. */
  tick(): void {
    const { cluster, replicas } = this.options
    if (!this.compared && cluster.view.version > 0) {
      // An earlier process run may have ended before it reported a change.
      this.compared = true
      for (const { descriptor } of replicas()) this.compareIfMember(descriptor)
    }
    if (this.pending.size === 0) return
    // A full map overwrites the splits that were applied locally, so apply them again.
    this.localSplits = this.localSplits.filter((halves) =>
      halves.some(({ shard }) => this.pending.has(shard)),
    )
    for (const halves of this.localSplits) cluster.applyLocalDescriptors(halves)
    this.report()
  }

  private compareIfMember(descriptor: Descriptor): void {
    if (replicaOn(descriptor, this.options.self) !== undefined) this.compare(descriptor)
  }

  private compare(descriptor: Descriptor): void {
    const { cluster } = this.options
    if (cluster.view.lostShard(descriptor.shard)?.isReplaced === true) return
    const known = cluster.view.shards.byShard(descriptor.shard)?.epoch
    if (known === undefined || epochSupersedes(descriptor.epoch, known)) {
      this.pending.set(descriptor.shard, descriptor)
    }
  }

  private report(): void {
    if (this.isReporting || this.pending.size === 0) return
    this.isReporting = true
    const descriptors = [...this.pending.values()]
    this.options
      .propose({ kind: 'update-descriptor', descriptors })
      .catch(() => undefined)
      .finally(() => {
        this.isReporting = false
      })
  }
}
