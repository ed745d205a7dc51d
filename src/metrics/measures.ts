/** The values that a node computes when they are asked for, so that they cost requests nothing. */
import type { Meters } from './meters.ts'

export type NodeState = 'up' | 'suspect' | 'down' | 'draining'

/** The values that take a visit to every shard. */
export interface ShardMeasures {
  readonly replicas: number
  readonly leaders: number
  readonly shards: number
  readonly shardsWithoutLeader: number
  readonly shardsUnderReplicated: number
  readonly locksHeld: number
  readonly outcomeBytes: number
  readonly applyLagEntries: number
  readonly closedLagSeconds: number
}

export interface NodeMeasures extends ShardMeasures {
  readonly version: string
  readonly clusterVersion: number
  readonly nodes: Readonly<Record<NodeState, number>>
  readonly tasks: Readonly<Record<'running' | 'blocked', number>>
  readonly sessions: number
  readonly watches: number
  readonly watchLagSeconds: number
  readonly logBytes: number
  readonly cacheBytes: number
  readonly scanCacheBytes: { readonly memory: number; readonly disk: number }
  readonly keyIndexRatio: number
  /** Of the indexes of collections: how many are unfinished, and their mean progress. */
  readonly indexesBuilding: number
  readonly indexBuiltRatio: number
  readonly indexRowsWritten: number
  readonly diskFreeBytes: number
  readonly diskTotalBytes: number
  readonly diskReserveBytes: number
  /** Shares from 0 to 1; both are 0 until the first measurement. */
  readonly cpuBusy: number
  readonly cpuSpare: number
  readonly isShortOfCpu: boolean
  readonly memoryBytes: number
  readonly memoryLimitBytes: number
  /** By pool, the bytes in use as a share of its maximum. */
  readonly poolRatios: Readonly<Record<string, number>>
  /** From 0, idle, to 3, overloaded. */
  readonly loadLevel: number
  readonly clockOffsetSeconds: number
  readonly peersUnreachable: number
  readonly roundTripSeconds: Readonly<Record<'min' | 'median' | 'max', number>>
  readonly backupAgeSeconds: number
  readonly backupsBroken: number
  readonly backupProtectionRatio: number
  readonly protectedAgeSeconds: number
  readonly gcLagSeconds: number
}

/** A keyspace's usage in the shards that this node leads. */
export interface KeyspaceMeasures {
  readonly id: number
  readonly name: string
  readonly keys: number
  readonly bytes: number
  readonly historyBytes: number
  readonly receiptBytes: number
}

export interface EngineMeasures {
  readonly stallSeconds: number
  readonly compactionDebtBytes: number
}

/** Totals since the start of the process. */
export interface ProcessCounters {
  readonly logLinesDropped: number
  readonly auditLinesDropped: number
  readonly connectionsRejected: number
}

/** The remaining validity of a certificate in use. */
export interface CertificateValidity {
  /** `certificate`, or `ca: NAME`. */
  readonly of: string
  /** Negative when it has expired. */
  readonly secondsLeft: number
}

/** Everything that one scrape reports. */
export interface Measurement {
  readonly meters: Meters
  readonly node: NodeMeasures
  readonly isReady: boolean
  /** Oldest keyspace first. */
  readonly keyspaces: readonly KeyspaceMeasures[]
  readonly engine: EngineMeasures
  readonly process: ProcessCounters
  readonly certificates: readonly CertificateValidity[]
}
