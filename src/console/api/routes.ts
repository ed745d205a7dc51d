/** The console's HTTP API, `GET api/NAME?PARAMETERS`. It is private to the console. */
import type * as cluster from './cluster.ts'
import type * as data from './data.ts'
import type * as node from './node.ts'

/** A step of the introduction to a local cluster. */
export interface TourStep {
  readonly title: string
  readonly text: string
  readonly command: string
  /** The page on which to watch the effect. */
  readonly page: 'overview' | 'ring' | 'conflicts'
}

/** What is known without asking the cluster. */
export interface Setup {
  readonly version: string
  /** Commands that empty pages suggest. */
  readonly commands: Readonly<Record<'status' | 'put' | 'conflict' | 'collection', string>>
  /** Empty unless `kvctl dev` runs the console. */
  readonly tour: readonly TourStep[]
}

export interface Identity {
  /** Empty = the cluster is insecure. */
  readonly user: string
  readonly mayObserve: boolean
  readonly mayOperate: boolean
  /** Null without the permission `observe`. */
  readonly summary: cluster.Summary | null
}

export interface Routes {
  readonly setup: Setup
  readonly identity: Identity
  readonly overview: cluster.Overview
  readonly findings: readonly cluster.Finding[]
  readonly work: cluster.Work
  readonly traffic: cluster.Traffic
  readonly ring: cluster.Ring
  readonly shard: cluster.ShardDetail
  readonly nodes: readonly cluster.NodeRow[]
  readonly node: node.NodeDetail
  readonly nodeHistory: node.NodeHistory
  readonly slowRequests: readonly node.SlowRequest[]
  readonly backups: cluster.Backups
  readonly rebalance: cluster.RebalancePlan
  readonly keyspaces: readonly data.KeyspaceRow[]
  readonly keys: data.KeyList
  readonly key: data.KeyDetail
  readonly value: data.ShownValue
  readonly collections: readonly data.CollectionRow[]
  readonly query: data.QueryResult
  readonly hotKeys: data.HotKeys
  readonly conflictedKeys: data.ConflictedKeys
  readonly conflicts: readonly data.ConflictRow[]
  readonly conflict: data.ConflictDetail
}

export interface Failure {
  /** A RingKV error code. */
  readonly code: string
  readonly message: string
}

/** With both `data` and `failure`, the data is the last that the cluster reported. */
export interface Reply<Data> {
  readonly data?: Data
  readonly failure?: Failure
  /** When cached data was read, in microseconds since 1970. */
  readonly readAt?: number
}
