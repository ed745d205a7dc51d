/**
 * Destroys a local replica that has been removed from its shard.
 *
 * A replica may be destroyed only when the cluster map shows a finalized membership without it, at
 * least as new as the one that the replica has applied. A peer's claim or a long silence is never
 * enough: a member that still uses an older membership may need this replica's vote.
 *
 * First a tombstone is written to the Raft log, so that the replica can never return under its old
 * id. Then its rows are deleted. A crash in between leaves rows without a log, which the next start
 * deletes.
 */
import { PLACEMENT_SHARD, replicaId } from '../../../base/ids.ts'
import type { Descriptor } from '../../../shard/descriptor.ts'
import { metaKey, stagedMetaKey } from '../../../shard/rows/keys.ts'
import { replicaRanges } from '../../../shard/snapshot.ts'
import { decodeMeta } from '../../../shard/state/meta-row.ts'
import { WriteBatch } from '../../../storage/write-batch.ts'
import type { NodeContext } from '../../common/context/node-context.ts'
import type { PlacementReplica } from '../placement/placement-replica.ts'
import { PLACEMENT_ROW_KEY } from '../placement/placement-row.ts'
import type { RaftDriver } from '../multiraft/raft-driver.ts'
import type { KvReplica } from '../replica/kv-replica.ts'
import type { RangesDeleted } from '../snapshot/segment-garbage.ts'
import { snapshotBytes } from '../../../shard/state/snapshot-size.ts'
import type { Replicas } from './replicas.ts'

export interface ReplicaRemovalOptions extends Pick<NodeContext, 'engine' | 'raftLog' | 'log'> {
  readonly driver: RaftDriver
  readonly deleted: RangesDeleted
}

export class ReplicaRemoval {
  private readonly options: ReplicaRemovalOptions
  private readonly replicas: Replicas

  constructor(options: ReplicaRemovalOptions, replicas: Replicas) {
    this.options = options
    this.replicas = replicas
  }

  /**
   * Destroys the replica. The caller must check `mayDestroy`, and that neither a right-hand shard
   * nor an incoming snapshot still needs the replica.
   */
  remove(replica: KvReplica): Promise<void> {
    return this.destroy(replica, () => this.deleteRows(replica.machine.metaBytes()))
  }

  /** Destroys the placement replica. No snapshot may be incoming for it. */
  removePlacement(replica: PlacementReplica): Promise<void> {
    return this.destroy(replica, () => this.deletePlacementRows())
  }

  private async destroy(
    { shard, id }: Pick<KvReplica, 'shard' | 'id'>,
    deleteRows: () => Promise<void>,
  ): Promise<void> {
    const { driver, raftLog, log } = this.options
    log('info', 'destroying a replica that was removed from its shard', { shard, replica: id })
    driver.remove(shard)
    this.replicas.beginRemoval(shard)
    await raftLog.drop(shard, replicaId(id + 1))
    // An engine batch with some of its rows may be in flight.
    await driver.pump.caughtUp()
    await deleteRows()
    this.replicas.endRemoval(shard)
  }

  /** Deletes the rows of a destroyed replica, given its `meta` row. */
  async deleteRows(meta: Buffer): Promise<void> {
    const row = decodeMeta(meta)
    const { shard } = row.descriptor
    const batch = new WriteBatch().delete(metaKey(shard)).delete(stagedMetaKey(shard))
    const ranges = replicaRanges(row)
    for (const { gte, lt } of ranges) batch.deleteRange(gte, lt)
    await this.options.engine.write(batch)
    this.options.deleted(ranges, snapshotBytes(row.usage.values()))
  }

  async deletePlacementRows(): Promise<void> {
    const batch = new WriteBatch().delete(PLACEMENT_ROW_KEY)
    await this.options.engine.write(batch.delete(stagedMetaKey(PLACEMENT_SHARD)))
  }
}

/** Whether the map's descriptor proves that the replica has been removed permanently. */
export function mayDestroy(
  { id, descriptor }: Pick<KvReplica, 'id' | 'descriptor'>,
  onMap: Descriptor,
): boolean {
  return (
    onMap.settled &&
    onMap.incarnation === descriptor.incarnation &&
    onMap.epoch.config >= descriptor.epoch.config &&
    onMap.epoch.range >= descriptor.epoch.range &&
    !onMap.replicas.some((member) => member.replica === id)
  )
}
