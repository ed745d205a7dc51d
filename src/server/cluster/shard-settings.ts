/**
 * The cluster's settings as a leader writes them into entries: apply may read nothing but the entry
 * (docs/design/01-architecture.md). They come from placement's state and change at run time. A
 * leader uses what its node knows at the moment when it closes a batch.
 */
import type { KeyspaceId } from '../../base/ids.ts'
import type { KeyspaceRules, Limits } from '../../shard/messages/command.ts'
import { droppedMessage } from '../../shard/evaluation/entry-context.ts'
import { refused, type Refused } from '../calls/calls.ts'

export interface ShardSettings {
  readonly limits: Limits
  /** The newest rules of evaluation that every node knows. */
  readonly evaluationVersion: number
  /** Values of so many bytes get rows of their own; undefined = some node could not read those. */
  readonly largeBytes?: number | undefined
  /** Rules of every keyspace, by id. */
  readonly keyspaces: ReadonlyMap<KeyspaceId, KeyspaceRules>
  /**
   * Whether the keyspace was dropped. If it has no rules and was not dropped, this node has not
   * heard of it yet.
   */
  wasDropped(keyspace: KeyspaceId): boolean
}

/**
 * The answer to a request for a keyspace without rules here. The gateway may have heard of the
 * keyspace sooner than this node: then it sends the request again in a moment.
 */
export function withoutRules(settings: ShardSettings, keyspace: KeyspaceId): Refused {
  return settings.wasDropped(keyspace)
    ? refused('KEYSPACE_UNKNOWN', droppedMessage(keyspace))
    : refused('STALE_EPOCH', `the shard's leader has not heard of keyspace ${keyspace} yet`)
}
