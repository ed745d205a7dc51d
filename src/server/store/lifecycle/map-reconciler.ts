/**
 * Keeps the local replicas and the cluster map in step, in both directions. Splits and membership
 * changes that a local replica has applied are reported to the placement group. Replicas that the
 * map no longer lists are destroyed (replica GC), or seed the replacement of a lost shard.
 */
import type { HybridClock } from '../../../base/hybrid-clock.ts'
import { PLACEMENT_SHARD, type ShardId, type Timestamp } from '../../../base/ids.ts'
import type { PlacementCommand } from '../../../placement/commands/command.ts'
import type { MapDelta } from '../../../placement/map/cluster-view.ts'
import type { Descriptor } from '../../../shard/descriptor.ts'
import type { NodeContext } from '../../common/context/node-context.ts'
import type { PlacementReplica } from '../placement/placement-replica.ts'
import type { RaftDriver } from '../multiraft/raft-driver.ts'
import type { KvReplica } from '../replica/kv-replica.ts'
import { ReplicaGc } from './replica-gc.ts'
import { DescriptorReporter } from './descriptor-reporter.ts'
import { LostShards } from './lost-shards.ts'
import type { Replicas } from './replicas.ts'

/** The part of the store that the reconciler acts on. */
interface ReconciledStore extends Pick<Replicas, 'placement' | 'replica' | 'replicas'> {
  isBeingCreated(shard: ShardId): boolean
  remove(replica: KvReplica | PlacementReplica): boolean
  createReplacement(replica: KvReplica, replacement: Descriptor, at: Timestamp): boolean
}

export interface MapReconcilerOptions {
  readonly store: ReconciledStore
  readonly driver: Pick<RaftDriver, 'touch'>
  readonly clock: HybridClock
  /** Proposes a command to the placement group; rejects if the group is unreachable. */
  readonly propose: (command: PlacementCommand) => Promise<unknown>
}

export class MapReconciler {
  readonly descriptorReporter: DescriptorReporter
  readonly replicaGc: ReplicaGc
  private readonly lostShards: LostShards

  constructor({ self, cluster }: NodeContext, options: MapReconcilerOptions) {
    const { store, driver, clock, propose } = options
    const replicas = (): Iterable<KvReplica> => store.replicas()
    this.descriptorReporter = new DescriptorReporter({ self, cluster, propose, replicas })
    this.replicaGc = new ReplicaGc({
      self,
      cluster,
      replica: (shard) => (shard === PLACEMENT_SHARD ? store.placement : store.replica(shard)),
      isBeingCreated: (shard) => store.isBeingCreated(shard),
      remove: (replica) => store.remove(replica),
    })
    this.lostShards = new LostShards({
      self,
      clock,
      cluster,
      propose,
      replica: (shard: ShardId) => store.replica(shard),
      touch: (shard) => driver.touch(shard),
      createReplacement: (replica, replacement, at) =>
        store.createReplacement(replica, replacement, at),
      remove: (replica) => store.remove(replica),
    })
  }

  mapChanged(delta: MapDelta): void {
    this.descriptorReporter.mapChanged(delta)
    this.replicaGc.mapChanged(delta)
    this.lostShards.mapChanged(delta)
  }

  /** Retries what could not be done at once. Call once a second. */
  tick(): void {
    this.descriptorReporter.tick()
    this.replicaGc.tick()
    this.lostShards.tick()
  }
}
