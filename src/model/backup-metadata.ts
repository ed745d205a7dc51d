/**
 * The cluster metadata that a backup contains. Nodes send it as JSON and repositories store it, so
 * the field names are a stored format. Timestamps are microseconds since 1970.
 */
import { byPrefix, type CollectionSpec } from './collections.ts'
import type { PartitionRule } from './token.ts'

/** The hidden keyspaces that a cluster can have. A restore needs one for each keyspace. */
export const HIDDEN_KEYSPACES_MAX = 1024

/** The rules of a keyspace. */
export interface KeyspaceOptions {
  readonly partition: PartitionRule
  readonly policy: 'auto' | 'lww' | 'abort' | 'text'
  readonly retentionMs: number
  /** 0 = no quota. */
  readonly quotaBytes: number
}

export interface BackupKeyspace extends KeyspaceOptions {
  /** Identifies the keyspace across renames. */
  readonly id: number
  readonly name: string
  /** When the keyspace was created or, if a restore loaded it, published. */
  readonly createdAt: number
  /**
   * A restore loaded the keyspace. Its initial rows have older timestamps and are not changes, so a
   * backup must export them as a snapshot at `createdAt`.
   */
  readonly restored: boolean
  /** Sorted by prefix. Absent if there are none, and in an event. */
  readonly collections?: readonly CollectionSpec[]
}

/**
 * The creation, alteration, renaming or drop of a keyspace. Events of one swap share their `at`.
 */
export interface KeyspaceEvent {
  readonly at: number
  readonly id: number
  /** Absent if the event creates the keyspace. */
  readonly before?: BackupKeyspace
  /** Absent if the event drops the keyspace. */
  readonly after?: BackupKeyspace
  /** Only what changed, because all definitions of a keyspace can be large. */
  readonly collections?: {
    /** The names of the collections that the event creates, changes or drops. */
    readonly changed: readonly string[]
    /** The definitions that those had before. */
    readonly before: readonly CollectionSpec[]
  }
}

/** The collections that a keyspace had before the event, given those after it. */
export function collectionsBefore(
  { collections: change }: KeyspaceEvent,
  after: readonly CollectionSpec[] = [],
): readonly CollectionSpec[] {
  if (change === undefined) return after
  const unchanged = after.filter(({ name }) => !change.changed.includes(name))
  return [...unchanged, ...change.before].sort(byPrefix)
}

export interface BackupAccess {
  readonly users: readonly {
    readonly name: string
    readonly roles: readonly string[]
    /** A scrypt hash and its salt. Absent if the user authenticates only by certificate. */
    readonly password?: { readonly salt: string; readonly hash: string } | undefined
    /** Timestamp. Certificates from before it belong to an earlier user of this name. */
    readonly certificatesFrom?: number | undefined
  }[]
  readonly roles: readonly {
    readonly name: string
    /** `prefix` has one Latin-1 character per byte. */
    readonly grants: readonly { right: string; keyspace?: string; prefix?: string }[]
  }[]
  /** The timestamp of the last drop of each user name. */
  readonly dropped?: readonly { readonly name: string; readonly at: number }[] | undefined
  /** Absent if the backup does not record revocations. */
  readonly revoked?: readonly BackupRevocation[] | undefined
}

export interface BackupRevocation {
  readonly serial: string
  readonly fingerprint?: string | undefined
  readonly name: string
  /** Timestamp of the certificate's expiry. */
  readonly until: number
}

export interface BackupMetadata {
  /**
   * `ID@TIMESTAMP`: the cluster id and the time of the bootstrap. The id alone is a name that an
   * administrator may reuse for the successor of a lost cluster.
   */
  readonly clusterId: string
  /** The moment that `keyspaces` describes. No later keyspace event is dated at or before it. */
  readonly at: number
  /** The visible keyspaces at `at`, sorted by id. */
  readonly keyspaces: readonly BackupKeyspace[]
  /** The keyspace events in the requested interval, oldest first. */
  readonly events: readonly KeyspaceEvent[]
  /** The greatest keyspace id that the cluster has allocated. */
  readonly lastKeyspaceId: number
  /**
   * Changes whenever a shard or the placement group is recovered from a lost quorum. Changes can
   * continue a backup only if the metadata before and after them has the same lineage.
   */
  readonly lineage: string
  /** Added by the node that responds. A stored backup may lack it. */
  readonly clusterVersion?: number
  /** The cluster settings at the time of the call. */
  readonly settings: Readonly<Record<string, number>>
  /** Users and roles at the time of the call. Absent in an insecure cluster. */
  readonly access?: BackupAccess
}
