/**
 * Tells placement of shards that have split here (docs/design/06-placement.md "Liveness and
 * routing"). Both halves go in one command, so that every token has an owner on every map. This
 * node's gateway learns of them at once. Until placement's map has them, every node with a replica
 * repeats the command, since the node that led the shard may be gone.
 */
import type { NodeId, ShardId } from '../../base/ids.ts'
import type { PlacementCommand } from '../../placement/command.ts'
import type { MapDelta } from '../../placement/view.ts'
import { epochSupersedes, replicaOn, type Descriptor } from '../../shard/descriptor.ts'
import type { ClusterState } from '../cluster/cluster-state.ts'

export interface DescriptorNewsOptions {
  readonly self: NodeId
  readonly cluster: ClusterState
  /** Rejects where placement cannot be reached. */
  readonly propose: (command: PlacementCommand) => Promise<unknown>
  /** The replicas here. */
  readonly replicas: () => Iterable<{ readonly descriptor: Descriptor }>
}

export class DescriptorNews {
  private readonly options: DescriptorNewsOptions
  /** Descriptors that placement's map does not have yet, as far as this node knows. */
  private readonly news = new Map<ShardId, Descriptor>()
  /** The halves that this node has put on its own map, in order. */
  private learnt: (readonly Descriptor[])[] = []
  private telling = false
  private compared = false

  constructor(options: DescriptorNewsOptions) {
    this.options = options
  }

  /**
   * A shard has split here. The leader is `urgent` and tells placement at once. A follower does so
   * at the next tick, unless the map has the halves by then.
   */
  split(halves: readonly Descriptor[], urgent: boolean): void {
    for (const half of halves) this.note(half)
    if (halves.some(({ shard }) => this.news.has(shard))) this.learnt.push(halves)
    this.options.cluster.learn(halves)
    if (urgent) this.tell()
  }

  /** The members of a shard have changed, or are settled. The leader is urgent, as in a split. */
  membersChanged(descriptor: Descriptor, urgent: boolean): void {
    this.note(descriptor)
    this.options.cluster.learn([descriptor])
    if (urgent) this.tell()
  }

  /** Placement's map has changed. */
  mapChanged({ version, full, descriptors, lostShards }: MapDelta): void {
    if (version === 0) return
    // A map that comes whole may be older than what the last one had: placement may have lost that.
    if (full) this.compared = false
    // The halves of a split may have moved apart since, so that no node has replicas of both.
    for (const descriptor of this.options.cluster.formerShards) this.compare(descriptor)
    for (const { shard, isReplaced } of lostShards ?? []) if (isReplaced) this.news.delete(shard)
    for (const { shard, epoch } of descriptors) {
      const told = this.news.get(shard)
      if (told !== undefined && !epochSupersedes(told.epoch, epoch)) this.news.delete(shard)
    }
  }

  /** Call once a second. */
  tick(): void {
    const { cluster, replicas } = this.options
    if (!this.compared && cluster.view.version > 0) {
      // An earlier life of this process may have ended before it told placement.
      this.compared = true
      for (const { descriptor } of replicas()) this.note(descriptor)
    }
    if (this.news.size === 0) return
    // A map that came whole has replaced the halves that were put on it here.
    this.learnt = this.learnt.filter((halves) => halves.some(({ shard }) => this.news.has(shard)))
    for (const halves of this.learnt) cluster.learn(halves)
    this.tell()
  }

  private note(descriptor: Descriptor): void {
    if (replicaOn(descriptor, this.options.self) !== undefined) this.compare(descriptor)
  }

  private compare(descriptor: Descriptor): void {
    const { cluster } = this.options
    if (cluster.view.lostShard(descriptor.shard)?.isReplaced === true) return
    const known = cluster.view.shards.byShard(descriptor.shard)?.epoch
    if (known === undefined || epochSupersedes(descriptor.epoch, known)) {
      this.news.set(descriptor.shard, descriptor)
    }
  }

  private tell(): void {
    if (this.telling || this.news.size === 0) return
    this.telling = true
    const descriptors = [...this.news.values()]
    this.options
      .propose({ kind: 'update-descriptor', descriptors })
      .catch(() => undefined)
      .finally(() => {
        this.telling = false
      })
  }
}
