/**
 * The timestamps at which the rows of a read are valid under every leader. The read has waited
 * for the proposals and locks of its keys up to its timestamp, and this leader writes only above
 * that. A later leader, which may exist already, writes only above the read-timestamp bound.
 */
import { timestamp } from '../../../../base/ids.ts'
import type { ShardMachine } from '../../../../shard/machine.ts'
import type { KeyspaceRules } from '../../../../shard/messages/command.ts'
import type { ReadRow, ValidInterval } from '../../../../shard/messages/request.ts'
import { lastChangeOf } from '../../../../versions/expiry.ts'
import type { ReplicaContext } from '../replica-context.ts'

/**
 * Whether the leader may return an interval that ends before the read timestamp. One that is cut
 * off while it hibernates never steps down, and would serve outdated rows indefinitely.
 */
export function hasLiveMajority(replica: ReplicaContext): boolean {
  const { self, conditions } = replica.environment
  const { voters } = replica.raft.confState
  let live = 0
  for (const voter of voters) {
    const node = replica.nodeOf(voter)
    if (node !== undefined && (node === self || conditions.isLive(node))) live++
  }
  return live > voters.length / 2
}

/** The interval is empty if a row has expired, or its keyspace was restored, above the bound. */
export function validInterval(
  machine: Pick<ShardMachine, 'readBound' | 'gcPoint'>,
  rules: Pick<KeyspaceRules, 'id' | 'readableFrom'>,
  rows: readonly ReadRow[],
  at: number,
): ValidInterval {
  let from: number = rules.readableFrom ?? 0
  for (const row of rows) {
    // A key without a version may have had one that was deleted and collected.
    from = Math.max(from, row.timestamp === 0 ? machine.gcPoint(rules.id) : lastChangeOf(row))
  }
  return { from: timestamp(from), until: timestamp(Math.min(at, machine.readBound)) }
}
