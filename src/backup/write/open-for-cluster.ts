/** Opens or creates the repository of a backup, and checks that it fits the cluster. */
import type { BackupClient } from '../../client/api/admin/backup-client.ts'
import { BackupError } from '../errors.ts'
import type { EncryptionKey } from '../repository/encryption-key.ts'
import { DESCRIPTOR_PATH } from '../repository/paths.ts'
import { Repository } from '../repository/repository.ts'
import type { Store } from '../store/store.ts'
import { checkCluster } from '../repository/scope.ts'

export interface OpenOptions {
  readonly store: Store
  readonly key: EncryptionKey | undefined
  readonly client: BackupClient
  /** Whether an empty location becomes a new repository. */
  readonly mayCreate: boolean
  /** Undefined = what the repository holds, and all keyspaces for a new one. */
  readonly keyspaces: readonly string[] | undefined
}

export async function openForCluster(options: OpenOptions): Promise<Repository> {
  const { store, key, client, mayCreate } = options
  const wanted = options.keyspaces && [...new Set(options.keyspaces)].sort()
  const isNew = mayCreate && (await store.read(DESCRIPTOR_PATH)) === undefined
  const existing = isNew ? undefined : await Repository.open(store, key)
  const { clusterId, keyspaces } = await client.metadata()
  const unknown = wanted?.find((name) => !keyspaces.some((keyspace) => keyspace.name === name))
  if (isNew && unknown !== undefined) {
    throw new BackupError('not-found', `the cluster has no keyspace ${JSON.stringify(unknown)}`)
  }
  const repository =
    existing ?? (await Repository.create(store, key, { clusterId, keyspaces: wanted ?? null }))
  checkCluster(repository, clusterId)
  const held = repository.descriptor.keyspaces
  if (wanted !== undefined && wanted.join() !== held?.join()) {
    throw new BackupError(
      'invalid',
      `${store.location} holds ${held === null ? 'all keyspaces' : `the keyspaces ${held.join(', ')}`}; omit --keyspace, or use another repository`,
    )
  }
  return repository
}
