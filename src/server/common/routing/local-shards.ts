/** The router's interface to the replicas on this node. */
import type { ShardId, Timestamp } from '../../../base/ids.ts'
import type { ShardMachine } from '../../../shard/machine.ts'
import type { CommandCall, ReadCall } from '../calls/calls.ts'
import type { KnownLeader } from '../cluster/leader-table.ts'

export interface LocalShards {
  /** Whether the local replica is the serving leader of this shard. */
  leads(shard: ShardId): boolean
  submit(shard: ShardId, call: CommandCall): void
  read(shard: ShardId, call: ReadCall): void
  /**
   * The timestamp up to which the local replica can serve follower reads; 0 = there is no local
   * replica.
   */
  closedUpTo(shard: ShardId): Timestamp
  /** The applied state of the local replica, if there is one. It may lag. */
  machineOf(shard: ShardId): Pick<ShardMachine, 'lastChangeBy' | 'lastTimestamp'> | undefined
  /** The leader according to the local replica, if there is one. */
  leaderOf(shard: ShardId): KnownLeader | undefined
  /**
   * Reports that the presumed leader did not respond as leader. A hibernating local replica wakes
   * up and checks.
   */
  suspectLeader(shard: ShardId): void
}
