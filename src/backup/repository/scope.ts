/** The cluster and the keyspaces that a repository backs up. */
import type { BackupKeyspace } from '../../model/backup-metadata.ts'
import { BackupError } from '../errors.ts'
import type { Repository } from './repository.ts'

export function checkCluster({ descriptor, store }: Repository, clusterId: string): void {
  if (clusterId === descriptor.clusterId) return
  throw new BackupError(
    'wrong-cluster',
    `${store.location} belongs to cluster ${descriptor.clusterId}, not to ${clusterId}; use a new repository for this cluster`,
  )
}

export function isSelected({ descriptor }: Repository, { name }: BackupKeyspace): boolean {
  return descriptor.keyspaces?.includes(name) ?? true
}
