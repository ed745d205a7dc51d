/** The request, the target and the plan of a restore. */
import type { BackupClient } from '../../client/api/admin/backup-client.ts'
import type { KeyspaceSource, Moment } from './moment.ts'

export interface RestoreRequest {
  /** Undefined = the moment of an interrupted restore, or else the newest one. */
  readonly at: number | undefined
  /** Undefined = all. */
  readonly keyspaces: readonly string[] | undefined
  /** The new name of the only keyspace. */
  readonly into: string | undefined
  readonly replace: boolean
  readonly withUsers: boolean
  readonly withSettings: boolean
}

/** The cluster that receives the data. */
export interface Target {
  readonly client: BackupClient
  /** Whether the keyspace `default` is known to have no keys. */
  readonly isDefaultEmpty: () => Promise<boolean>
  /** Undefined if the caller may not read them. */
  readonly settings: () => Promise<Readonly<Record<string, number>> | undefined>
  /** Why the cluster would reject these settings; empty if it would not. */
  readonly settingsObstacles: (settings: Readonly<Record<string, number>>) => Promise<string[]>
  readonly changeSettings: (settings: Readonly<Record<string, number>>) => Promise<void>
}

export interface PlannedKeyspace {
  readonly source: KeyspaceSource
  readonly name: string
  /** The name that the live keyspace gets; undefined if there is none. */
  readonly replacedName: string | undefined
  /** Identifies the hidden keyspace. */
  readonly label: string
  readonly isResumed: boolean
  /** The rows to read, including superseded versions, and their stored and encoded sizes. */
  readonly rows: number
  readonly storedBytes: number
  readonly rowBytes: number
}

export interface RestorePlan {
  readonly moment: Moment
  readonly keyspaces: readonly PlannedKeyspace[]
  /** The backed-up settings that differ from the cluster's. */
  readonly settings: Readonly<Record<string, number>>
  /** The target's transaction lifetime, to which a shorter retention is raised; 0 = unknown. */
  readonly retentionMsMin: number
  /** An estimate for all replicas, and the free space of all nodes. */
  readonly diskBytes: number
  readonly diskFreeBytes: number
  readonly obstacles: readonly string[]
  readonly warnings: readonly string[]
  /** The target cluster's time. */
  readonly now: number
}
