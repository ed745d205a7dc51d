/** Converts the cluster's metadata into the parts of a manifest. */
import type { BackupMetadata } from '../../model/backup-metadata.ts'
import type { CollectionSpec } from '../../model/collections.ts'
import { ROW_FORMAT } from '../../versions/row-block.ts'
import type { Keyspace, Manifest } from '../repository/manifest.ts'
import type { Repository } from '../repository/repository.ts'
import type { WriteContext } from './export-rows.ts'
import { checkCluster, isSelected } from '../repository/scope.ts'

/** The cluster no longer has the history that would continue a snapshot or the repository. */
export class HistoryLost extends Error {
  override readonly name = 'HistoryLost'
}

/** Throws `HistoryLost` if a lost quorum was recovered since `lineage` was read. */
export async function checkLineage(
  { client, repository }: WriteContext,
  lineage: string,
): Promise<void> {
  const metadata = await client.metadata()
  // A running backup can outlive its cluster, and reach the successor at the same addresses.
  checkCluster(repository, metadata.clusterId)
  if (metadata.lineage === lineage) return
  throw new HistoryLost('the cluster was recovered from a lost quorum, which can lose writes')
}

export function keyspaceOf(
  keyspace: Keyspace,
  collections: readonly CollectionSpec[] = [],
): Keyspace {
  const { id, name, partition, policy, retentionMs, quotaBytes } = keyspace
  const rules = { partition, policy, retentionMs, quotaBytes }
  return { id, name, ...rules, ...(collections.length > 0 && { collections }) }
}

/** The manifest of a snapshot at the time of `metadata`, without its rows. */
export function manifestOf(repository: Repository, metadata: BackupMetadata): Manifest {
  checkCluster(repository, metadata.clusterId)
  const { at, lineage, lastKeyspaceId, clusterVersion, settings, access } = metadata
  const list = metadata.keyspaces
    .filter((it) => isSelected(repository, it))
    .map((it) => keyspaceOf(it, it.collections))
  const accessCopy = access && {
    ...access,
    users: [...access.users],
    roles: [...access.roles],
  }
  return {
    from: at,
    to: at,
    rowFormat: ROW_FORMAT,
    level: 0,
    lineage,
    lastKeyspaceId,
    ...(clusterVersion !== undefined && { clusterVersion }),
    keyspaces: [{ at, list }],
    cluster: [{ at, settings, access: accessCopy }],
    copies: [],
    changes: [],
  }
}
