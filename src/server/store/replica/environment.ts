/** The services that a node provides to its key-value replicas. All replicas share one instance. */
import type { Clock } from '../../../base/clock.ts'
import { hasCode } from '../../../base/errors.ts'
import type { HybridClock } from '../../../base/hybrid-clock.ts'
import type { ReplicaId, ShardId } from '../../../base/ids.ts'
import { AssertionError } from '../../../base/assert.ts'
import type { Transport } from '../../../net/peer/transport.ts'
import type { ShardMachine } from '../../../shard/machine.ts'
import type { OpenCounts } from '../../../shard/reads/known-positions.ts'
import type { CommitBacklog } from '../../common/calls/commit-backlog.ts'
import type { StoreContext } from '../store-context.ts'
import type { LogTruncator } from '../multiraft/log-truncator.ts'
import type { HeadLoads } from './read/head-loads.ts'
import type { HotKeys } from './hot-keys.ts'
import type { IntentMemory } from './limits/intent-memory.ts'
import type { NodeConditions } from './node-conditions.ts'
import type { ExportSearches } from './read/export-searches.ts'
import type { ReceivedHeadsBudget } from './received-heads.ts'
import type { ReplicaEvent } from './replica-event.ts'
import type { WatchedShards } from './watch/watched-shards.ts'

/** The progress of a follower that is catching up by snapshot. */
export interface SnapshotProgress {
  /** The bytes of the snapshot that have been sent. */
  readonly sentBytes: number
  /** The estimated size of the snapshot; at least `sentBytes`. */
  readonly totalBytes: number
}

export interface OutgoingSnapshots {
  /** Whether a follower is receiving a snapshot, or the entries that were written meanwhile. */
  hasCatchUp(shard: ShardId): boolean
  progressOf(shard: ShardId, to: ReplicaId): SnapshotProgress | undefined
  /** Why the follower cannot get the snapshot that it is offered; empty if nothing prevents it. */
  refusalOf(shard: ShardId, to: ReplicaId): string
}

export interface ReplicaEnvironment extends Pick<
  StoreContext,
  'self' | 'engines' | 'keyIndex' | 'scheduler' | 'pools' | 'meters' | 'applyLimits'
> {
  /** Its reads are scheduled as pages. */
  readonly engine: StoreContext['engine']
  readonly scanCache: Pick<StoreContext['scanCache'], 'open'>
  readonly transport: Pick<Transport, 'sendStoredHeads'>
  readonly clock: HybridClock
  readonly monotonic: Pick<Clock, 'monotonicMs'>
  readonly readMode: 'lease' | 'read-index'
  readonly batchBytesMax: number
  /** The stored bytes that a transaction may rewrite. */
  readonly rewriteBytes: number
  /** The newest version of the command evaluation rules that this release supports. */
  readonly newestEvaluation: number
  readonly conditions: NodeConditions
  readonly logTruncator: Pick<LogTruncator, 'durablyApplied'>
  /** Slows writes while a snapshot transfer holds back too much of the node's log. */
  readonly transferLog: { admits(bytes: number): boolean }
  readonly snapshots: OutgoingSnapshots
  readonly watched: WatchedShards
  readonly exportSearches: ExportSearches
  readonly openCounts: OpenCounts
  readonly receivedHeads: ReceivedHeadsBudget
  readonly commitBacklog: CommitBacklog
  readonly headLoads: HeadLoads
  readonly intents: IntentMemory
  readonly hotKeys: HotKeys
  /** Schedules a turn of the Raft driver for this shard. */
  wake(shard: ShardId): void
  emit(event: ReplicaEvent): void
  /**
   * Reports a split. `child` is the right-hand shard as of the entry that was just applied. Returns
   * whether a replica of it is created on this node; its initial rows must then be written in the
   * same engine batch as the parent's next rows.
   */
  splitOff(parent: ShardMachine, child: ShardMachine, isLeader: boolean): boolean
  /** Reports an unrecoverable failure. The process must exit. */
  fatal(error: unknown): void
}

/**
 * Handles a failed engine read. The engine rejects reads during shutdown; any other error is fatal.
 */
export function readFailed(environment: ReplicaEnvironment, error: unknown): void {
  if (hasCode(error, 'SHUTTING_DOWN')) return
  environment.fatal(error)
}

/**
 * Handles an exception thrown while a replica serves a request. A failed assertion puts the
 * replica's state in doubt and is fatal. Anything else fails only that request.
 */
export function servingFailed(environment: ReplicaEnvironment, error: unknown): never {
  if (error instanceof AssertionError) environment.fatal(error)
  throw error
}
