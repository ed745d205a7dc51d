/**
 * What the console's server reports about the cluster. Times are microseconds since 1970, and all
 * text is already escaped for display (base/printable.ts).
 */

/**
 * `unavailable` = some shard has no leader. `unknown` = the responding node cannot tell.
 */
export type Health = 'healthy' | 'degraded' | 'unavailable' | 'unknown'

export interface Summary {
  readonly clusterId: string
  readonly health: Health
  readonly reportedBy: number
}

/** A result of `kvctl doctor`. */
export interface Finding {
  readonly severity: 'error' | 'warning' | 'note'
  readonly problem: string
  /** Why it matters. */
  readonly impact: string
  readonly advice: string
  /** The command to run next. */
  readonly next: string
  /** 0 = unknown. */
  readonly since: number
}

/** How many further failures leave every shard and the placement group with a quorum. */
export interface Tolerance {
  /** Negative = a quorum is already lost. */
  readonly nodes: number
  /** The same for each failure-domain label that all nodes have. */
  readonly domains: readonly { readonly label: string; readonly count: number }[]
}

export interface Task {
  readonly id: number
  readonly text: string
  readonly done: number
  readonly left: number
  readonly bytesLeft: number
  /** From 0 to 1. It includes the copied part of unfinished replicas. */
  readonly progress: number
  /** 0 = unknown. */
  readonly secondsLeft: number
  /** Why some shards are not progressing. */
  readonly waiting: readonly string[]
}

export interface ClusterEvent {
  readonly at: number
  readonly tone: 'good' | 'bad' | 'neutral'
  readonly text: string
  readonly detail: string
}

export interface Overview {
  readonly health: Health
  readonly problems: readonly string[]
  readonly nodes: number
  readonly nodesUp: number
  readonly shards: number
  readonly shardsWithLeader: number
  readonly underReplicated: number
  /** These three are null if unknown. */
  readonly replicationFactor: number | null
  readonly bytes: number | null
  readonly tolerance: Tolerance | null
}

/** A running change to one shard: a replica move or a split. */
export interface Move {
  readonly id: number
  readonly shard: number
  readonly text: string
  readonly step: string
  readonly reason: string
  /** The size of the new replica; 0 = none, or unknown. */
  readonly bytes: number
  readonly bytesCopied: number
}

export interface Work {
  /** The command that resumes rebalancing; absent = it is not paused. */
  readonly resumeCommand?: string
  readonly tasks: readonly Task[]
  /** The first moves, and the number of all. */
  readonly moves: readonly Move[]
  readonly moveCount: number
  /** Newest first. */
  readonly events: readonly ClusterEvent[]
}

/** Samples, oldest first; null = none. */
export type Series = readonly (number | null)[]

export interface Traffic {
  /** Seconds since 1970. */
  readonly times: readonly number[]
  /** These five are per second. `errors` counts only those that are the cluster's fault. */
  readonly requests: Series
  readonly reads: Series
  readonly writes: Series
  readonly errors: Series
  readonly conflicts: Series
  /** Latencies of reads and writes, in milliseconds. */
  readonly p50: Series
  readonly p99: Series
  /** Nodes whose history is not included. */
  readonly missing: readonly number[]
}

/** Number of tokens on the hash ring. */
export const RING_TOKENS = 2 ** 32

/** `leaderless` ends with an election. `unavailable` = too few voters are up to hold one. */
export type ShardState =
  | 'healthy'
  | 'moving'
  | 'under-replicated'
  | 'unknown'
  | 'leaderless'
  | 'unavailable'

export interface Replica {
  readonly node: number
  readonly isLearner: boolean
}

/**
 * One shard or, in a crowded view, a run of neighboring shards. A run has the worst state, load and
 * size of its shards, and is otherwise represented by the one that needs the most attention.
 */
export interface Arc {
  readonly start: number
  readonly end: number
  readonly count: number
  readonly shard: number
  /** 0 = none, or unknown. */
  readonly leader: number
  readonly replicas: readonly Replica[]
  readonly state: ShardState
  /** Requests per second. */
  readonly load: number
  /** Null = unknown. */
  readonly bytes: number | null
}

export interface RingNode {
  readonly id: number
  readonly isUp: boolean
  readonly leaders: number
  readonly replicas: number
}

export interface Ring {
  /** The range of tokens that the arcs cover. */
  readonly from: number
  readonly to: number
  readonly arcs: readonly Arc[]
  readonly shards: number
  readonly shardsInView: number
  readonly nodes: readonly RingNode[]
  /** Recent changes of leaders, replicas and nodes, newest first. */
  readonly changes: readonly ClusterEvent[]
}

export interface ShardReplica {
  readonly node: number
  /** The Raft role, or why it is unknown. */
  readonly role: string
  /** This and `lag` are in log entries, and null if the node did not report. */
  readonly applied: number | null
  readonly lag: number | null
}

export interface ShardLock {
  readonly transaction: string
  readonly since: number
  /** The first locked key; null if there is none that the user may read. */
  readonly key: string | null
  readonly keys: number
}

export interface ShardDetail {
  readonly arc: Arc
  readonly replicas: readonly ShardReplica[]
  readonly locks: readonly ShardLock[]
  /** Number of transactions that hold locks; null = unknown. */
  readonly lockHolders: number | null
}

export interface HeldData {
  readonly bytes: number
  /** For example `+4%`: the distance from the node's share. Empty if it should hold nothing. */
  readonly deviation: string
}

export interface NodeRow extends RingNode {
  readonly address: string
  readonly zone: string
  readonly host: string
  /** The other labels, as `name=value`. */
  readonly labels: readonly string[]
  readonly state: string
  readonly isPlacementLeader: boolean
  readonly version: string
  /** This and the following figures are null if unknown. */
  readonly uptimeSeconds: number | null
  /** The size of its replicas. */
  readonly data: HeldData | null
  readonly diskFreeBytes: number | null
  readonly diskTotalBytes: number | null
  readonly memoryBytes: number | null
  readonly memoryLimitBytes: number | null
  readonly cpuCores: number | null
  readonly requestsPerSecond: number | null
  readonly clockAheadMs: number | null
  readonly isClockWrong: boolean
}

/** The worst that `kvctl doctor` finds; `pending` = nothing, but no backup has completed. */
export type BackupState = 'broken' | 'lapsed' | 'stale' | 'aging' | 'pending' | 'current'

export interface Backup {
  readonly name: string
  readonly state: BackupState
  /** The latest moment that can be restored; 0 = none. */
  readonly backedUpTo: number
  /** The time since then, by the cluster's clock. */
  readonly ageSeconds: number
  /** The cluster keeps all history from `protectedFrom`, until `lapsesAt`. */
  readonly protectedFrom: number
  readonly lapsesAt: number
  /** As reported by the repository's writer; empty = none. */
  readonly problem: string
}

export interface Backups {
  readonly backups: readonly Backup[]
  /** The command that takes a first backup. */
  readonly command: string
}

export interface PlannedMove {
  readonly shard: number
  /** If the shard splits first: the part that moves, counted from 1 in ring order. */
  readonly part: { readonly number: number; readonly of: number } | null
  readonly from: number
  readonly to: number
  readonly bytes: number
}

export interface RebalancePlan {
  /** Why there is nothing to do; empty = there are moves. */
  readonly nothing: string
  /** The number of splits that precede the moves. */
  readonly splitCount: number
  readonly shardsBefore: number
  readonly moveCount: number
  /** The first moves. */
  readonly moves: readonly PlannedMove[]
  /** The first nodes; none while sizes are unknown. */
  readonly nodes: readonly {
    readonly id: number
    readonly before: HeldData
    readonly after: HeldData
  }[]
  readonly bytes: number
  readonly seconds: number
  readonly warnings: readonly string[]
  /** The command that applies the plan. */
  readonly command: string
}
