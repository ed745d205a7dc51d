/**
 * The maintenance subsystem: background work on the data of local replicas. It runs MVCC garbage
 * collection, compacts the ranges that collection has emptied, purges dropped keyspaces, estimates
 * shard sizes, builds the key index and checks that replicas are consistent. No request waits for
 * any of it.
 */
import type { ShardId } from '../../../base/ids.ts'
import { RangeDigests } from '../check/range-digests.ts'
import { ReplicaChecks } from '../check/replica-checks.ts'
import type { StoreContext } from '../store-context.ts'
import type { RaftDriver } from '../multiraft/raft-driver.ts'
import type { Peers } from '../../common/peers/peers.ts'
import type { KvReplica } from '../replica/kv-replica.ts'
import type { ShardRouter } from '../../common/routing/shard-router.ts'
import type { Store } from '../lifecycle/store.ts'
import { Compactions } from './compactions.ts'
import { GcWorker } from './gc-worker.ts'
import { IndexLag } from './index-lag.ts'
import { IndexWorker, type IndexedStore } from './index-worker.ts'
import { KeyspacePurge } from './keyspace-purge.ts'
import { ShardSizes } from './shard-sizes.ts'

export interface MaintenanceDependencies {
  readonly peers: Pick<Peers, 'clock' | 'time' | 'isReachable' | 'heartbeats'>
  readonly driver: Pick<RaftDriver, 'markDirty' | 'pump'>
  readonly store: IndexedStore & Pick<Store, 'deleteOrphanedLists'>
  readonly router: Pick<ShardRouter, 'leaderOf' | 'propose'>
}

export class Maintenance {
  readonly sizes: ShardSizes
  readonly gc: GcWorker
  /** Computes digests of local data for the consistency checks of any leader. */
  readonly digests: RangeDigests
  readonly checks: ReplicaChecks
  readonly index: IndexWorker
  readonly indexLag: IndexLag
  private readonly store: MaintenanceDependencies['store']
  private readonly compactions: Compactions
  private readonly purge: KeyspacePurge

  constructor(context: StoreContext, { peers, driver, store, router }: MaintenanceDependencies) {
    const { config, cluster, engine, log } = context
    const replicaOf = (shard: ShardId): KvReplica | undefined => store.replica(shard)
    const replicas = (): IterableIterator<KvReplica> => store.replicas()
    this.store = store
    this.sizes = new ShardSizes(engine, replicaOf)
    this.gc = new GcWorker({
      ...context,
      replicaOf,
      router,
      clock: peers.clock,
      monotonic: peers.time,
      settings: () => cluster.shardSettings,
      protectedTimestamps: () => cluster.view.protectedTimestamps,
      markDirty: (shard, isUrgent) => driver.markDirty(shard, isUrgent),
      deleteOrphanedLists: (segment, parents) => store.deleteOrphanedLists(segment, parents),
    })
    const isDiskFull = (): boolean => peers.heartbeats.localHealth.diskFull
    this.compactions = new Compactions({ ...context, replicas, isDiskFull })
    this.purge = new KeyspacePurge(cluster.view, replicas, () => peers.time.wallMicros())
    this.index = new IndexWorker(context, store, driver)
    const isDiskShort = (): boolean => this.index.isDiskShort()
    this.indexLag = new IndexLag({ ...context, store, peers, isDiskShort })
    this.digests = new RangeDigests({
      ...context,
      indexVerifier: (keyspace) => this.index.verifier(keyspace),
    })
    this.checks = new ReplicaChecks({
      ...context,
      replicas,
      replicaOf,
      now: () => peers.clock.peek(),
      everyMs: config.replicaCheckEvery,
      settings: () => cluster.shardSettings,
      digests: this.digests,
      leaderOf: (shard) => router.leaderOf(shard)?.node,
      alarm: (message, fields) => log('error', message, fields),
    })
  }

  /**
   * Call when the shard's changes are staged in an engine batch: it may have new garbage and a new
   * size.
   */
  shardStaged(shard: ShardId): void {
    const replica = this.store.replica(shard)
    if (replica === undefined) return
    this.gc.track(replica)
    if (replica.serving) this.sizes.enqueue(replica)
  }

  /** Call when the engine has written a batch of the shard, and garbage is due. */
  garbageDue(shard: ShardId): void {
    const replica = this.store.replica(shard)
    if (replica !== undefined) this.gc.enqueue(replica)
  }

  /** Call once a second. */
  everySecond(): void {
    this.gc.tick()
    this.compactions.tick()
    this.checks.tick()
    this.purge.tick()
    this.index.tick()
  }

  stop(): void {
    this.gc.close()
    this.compactions.close()
    this.index.close()
  }
}
