/**
 * The Admin RPC for replica consistency checks. It is forwarded to the shard's leader, which runs
 * the check.
 */
import { RingKvError } from '../../../base/errors.ts'
import { shardId } from '../../../base/ids.ts'
import { encodeReport } from '../../../net/peer/check-codec.ts'
import { CallFailed } from '../../../net/peer/transport.ts'
import type { wire } from '../../../net/wire/protobuf.ts'
import type { Node } from '../../node/node.ts'

/**
 * Starts a check if `check` is 0, and otherwise reports the progress of the check with that id.
 * @throws RingKvError NOT_FOUND, NO_QUORUM
 */
export async function checkShard(
  node: Node,
  { shard: id, check }: wire.CheckShardRequest,
): Promise<wire.CheckShardResponse.$Properties> {
  const shard = shardId(id)
  if (node.cluster.view.shards.byShard(shard) === undefined) {
    throw new RingKvError('NOT_FOUND', `there is no shard ${shard}`)
  }
  const leader = node.requests.router.leaderOf(shard)?.node
  if (leader === undefined) throw new RingKvError('NO_QUORUM', `shard ${shard} has no leader`)
  const request = { shard, check }
  if (leader === node.self) return encodeReport(node.maintenance.checks.startOrPoll(request))
  try {
    return encodeReport(await node.transport.call(leader, 'checkReplicas', request))
  } catch (error) {
    if (error instanceof CallFailed) {
      const message = `node ${leader} failed to check shard ${shard}: ${error.message}`
      throw new RingKvError('INTERNAL', message)
    }
    throw new RingKvError(
      'NO_QUORUM',
      `node ${leader}, the leader of shard ${shard}, is not responding`,
    )
  }
}
