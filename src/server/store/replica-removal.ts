/**
 * How a replica leaves this node (docs/design/06-placement.md "Replacing a replica"). It is gone
 * from its shard's membership, and others have taken its place.
 *
 * It may go only when the map shows a settled membership without it, which is at least as new as
 * what the replica has applied itself. Never because a peer says so, and never because of silence:
 * an earlier membership that somebody still believes in may need its vote.
 *
 * The log first records that the replica is gone, so that it never comes back under its old id. Its
 * rows are deleted after that. A crash in between leaves rows without a log, and the next start
 * deletes them.
 */
import { PLACEMENT_SHARD, replicaId } from '../../base/ids.ts'
import type { Descriptor } from '../../shard/descriptor.ts'
import { metaKey, stagedMetaKey } from '../../shard/rows/keys.ts'
import { replicaRanges } from '../../shard/snapshot.ts'
import { decodeMeta } from '../../shard/state/meta-row.ts'
import type { Engine } from '../../storage/engine.ts'
import type { RaftLog } from '../../storage/raft-log.ts'
import { WriteBatch } from '../../storage/write-batch.ts'
import type { PlacementReplica } from '../control/placement-replica.ts'
import { PLACEMENT_ROW_KEY } from '../control/placement-row.ts'
import type { RaftDriver } from '../multiraft/raft-driver.ts'
import type { KvReplica } from '../replica/kv-replica.ts'
import type { Replicas } from './replicas.ts'

export interface ReplicaRemovalOptions {
  readonly engine: Engine
  readonly raftLog: RaftLog
  readonly driver: RaftDriver
  readonly log: (message: string, fields: Record<string, unknown>) => void
}

export class ReplicaRemoval {
  private readonly options: ReplicaRemovalOptions
  private readonly replicas: Replicas

  constructor(options: ReplicaRemovalOptions, replicas: Replicas) {
    this.options = options
    this.replicas = replicas
  }

  /**
   * Destroys the replica. Nothing may be owed to a shard that was split off from it, and nothing
   * may come in for it: see `mayGo`.
   */
  remove(replica: KvReplica): Promise<void> {
    return this.destroy(replica, () => this.deleteRows(replica.machine.metaBytes()))
  }

  /** Destroys the replica of the placement group, when nothing comes in for it. */
  removePlacement(replica: PlacementReplica): Promise<void> {
    return this.destroy(replica, () => this.deletePlacementRows())
  }

  private async destroy(
    { shard, replica }: Pick<KvReplica, 'shard' | 'replica'>,
    deleteRows: () => Promise<void>,
  ): Promise<void> {
    const { driver, raftLog, log } = this.options
    log('a replica leaves this node', { shard, replica })
    driver.remove(shard)
    this.replicas.beginLeaving(shard)
    await raftLog.drop(shard, replicaId(replica + 1))
    // A batch with some of its rows may be under way.
    await driver.pump.caughtUp()
    await deleteRows()
    this.replicas.left(shard)
  }

  /** Deletes the rows of a replica that is gone. `meta`: what the engine has of it. */
  async deleteRows(meta: Buffer): Promise<void> {
    const row = decodeMeta(meta)
    const { shard } = row.descriptor
    const batch = new WriteBatch().delete(metaKey(shard)).delete(stagedMetaKey(shard))
    for (const { gte, lt } of replicaRanges(row)) batch.deleteRange(gte, lt)
    await this.options.engine.write(batch)
  }

  async deletePlacementRows(): Promise<void> {
    const batch = new WriteBatch().delete(PLACEMENT_ROW_KEY)
    await this.options.engine.write(batch.delete(stagedMetaKey(PLACEMENT_SHARD)))
  }
}

/** Whether the map allows that a replica goes which it does not name. */
export function mayGo(
  { replica, descriptor }: Pick<KvReplica, 'replica' | 'descriptor'>,
  onMap: Descriptor,
): boolean {
  return (
    onMap.settled &&
    onMap.incarnation === descriptor.incarnation &&
    onMap.epoch.config >= descriptor.epoch.config &&
    onMap.epoch.range >= descriptor.epoch.range &&
    !onMap.replicas.some((place) => place.replica === replica)
  )
}
