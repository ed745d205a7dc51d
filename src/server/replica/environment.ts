/** What a node gives its replicas of key-value shards: one object, handed down to all of them. */
import type { Clock } from '../../base/clock.ts'
import { RingKvError } from '../../base/errors.ts'
import type { HybridClock } from '../../base/hybrid-clock.ts'
import type { NodeId, ShardId } from '../../base/ids.ts'
import { AssertionError } from '../../base/assert.ts'
import type { ShardMachine } from '../../shard/machine.ts'
import type { Engine } from '../../storage/engine.ts'
import type { CommitLine } from '../calls/commit-line.ts'
import type { LogKeeper } from '../multiraft/log-keeper.ts'
import type { Conditions } from './conditions.ts'
import type { ReplicaNews } from './news.ts'
import type { WatchedShards } from './watched-shards.ts'

export interface ReplicaEnvironment {
  readonly self: NodeId
  readonly engine: Engine
  readonly clock: HybridClock
  readonly monotonic: Pick<Clock, 'monotonicMs'>
  readonly readMode: 'lease' | 'read-index'
  readonly batchBytesMax: number
  /** The newest rules of evaluation that this software knows. */
  readonly newestEvaluation: number
  readonly conditions: Conditions
  readonly keeper: Pick<LogKeeper, 'durablyApplied'>
  readonly watched: WatchedShards
  readonly commits: CommitLine
  /** Asks for a turn of the driver for this shard. */
  wake(shard: ShardId): void
  tell(news: ReplicaNews): void
  /**
   * A shard has split, and `child` is the other half, as of the entry that was just applied.
   * Returns whether that begins here: then its first rows must go into the engine together with the
   * next ones of the parent.
   */
  splitOff(parent: ShardMachine, child: ShardMachine, isLed: boolean): boolean
  /** The environment of the node has failed: the process must end. */
  fatal(error: unknown): void
}

/** The engine refuses reads while the node stops; any other error ends the node. */
export function readFailed(environment: ReplicaEnvironment, error: unknown): void {
  if (error instanceof RingKvError && error.code === 'SHUTTING_DOWN') return
  environment.fatal(error)
}

/**
 * For an exception while a replica serves a request. A failed assertion puts the replica's state in
 * doubt, and ends the node. Anything else fails only that request.
 */
export function servingFailed(environment: ReplicaEnvironment, error: unknown): never {
  if (error instanceof AssertionError) environment.fatal(error)
  throw error
}
