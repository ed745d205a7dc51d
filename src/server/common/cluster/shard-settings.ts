/**
 * The cluster settings that a shard leader copies into its log entries, because deterministic apply
 * may read nothing but the entry. They come from placement and can change at run time. A leader
 * uses the values that its node has when it closes a batch.
 */
import type { KeyspaceId } from '../../../base/ids.ts'
import type { KeyspaceRules, Limits } from '../../../shard/messages/command.ts'
import type { LargeFormat } from '../../../shard/rows/large-rows.ts'
import { droppedMessage } from '../../../shard/evaluation/entry-context.ts'
import { rejected, type CallRejection } from '../calls/calls.ts'

export interface ShardSettings {
  /** True = leaders do not serve (src/migrations/cluster.ts). */
  readonly isMigrating?: boolean
  readonly limits: Limits
  /** The newest version of the command evaluation rules that every node supports. */
  readonly evaluationVersion: number
  /** The newest format of large values that every node can read; undefined = none. */
  readonly large?: LargeFormat | undefined
  /** How long a transaction can keep a key reserved, in milliseconds. */
  readonly reservationMaxMs: number
  /** Rules of every keyspace, by id. */
  readonly keyspaces: ReadonlyMap<KeyspaceId, KeyspaceRules>
  /**
   * Whether the keyspace was dropped. A keyspace that has no rules and was not dropped is not known
   * to this node yet.
   */
  wasDropped(keyspace: KeyspaceId): boolean
}

/**
 * The rejection for a request to a keyspace that has no rules here. The gateway may have learned of
 * the keyspace before this node did, in which case it retries shortly.
 */
export function unknownKeyspaceRejection(
  settings: ShardSettings,
  keyspace: KeyspaceId,
): CallRejection {
  return settings.wasDropped(keyspace)
    ? rejected('KEYSPACE_UNKNOWN', droppedMessage(keyspace))
    : rejected('STALE_EPOCH', `the shard's leader does not know keyspace ${keyspace} yet`)
}
