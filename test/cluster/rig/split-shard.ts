/**
 * Splits a shard of a rig cluster through a placement operator, and waits until every node's map
 * has both halves.
 */
import assert from 'node:assert/strict'
import type { ShardId } from '../../../src/base/ids.ts'
import type { RigCluster } from './rig-cluster.ts'

const TRIES = 60
const TRY_AGAIN_MS = 1_000

/** Splits in the middle by default. Returns the right-hand shard. */
export async function splitShard(
  cluster: RigCluster,
  shard: ShardId,
  token?: number,
): Promise<ShardId> {
  const child = await beginSplit(cluster, shard, token)
  await cluster.time.until(
    () =>
      cluster.running.every(({ node }) => node.cluster.view.shards.byShard(child) !== undefined),
    `shard ${child} on every map`,
  )
  return child
}

/** Creates the split operator without waiting for it. */
export async function beginSplit(
  cluster: RigCluster,
  shard: ShardId,
  token?: number,
): Promise<ShardId> {
  const [{ node }] = cluster.running as [(typeof cluster.running)[0]]
  const range = node.cluster.view.shards.byShard(shard)?.range
  assert(range !== undefined)
  const at = token ?? Math.floor((range.start + range.end) / 2)
  const propose = () =>
    cluster.waitFor(
      node.membership.placement.propose({
        kind: 'operator-add',
        at: node.clock.now(),
        shard,
        request: { kind: 'split', token: at },
        reason: 'asked',
        timeoutMs: 60_000,
      }),
    )
  let reply = await propose()
  // Balancing may be moving the shard.
  for (let tries = 0; reply.kind === 'error' && tries < TRIES; tries++) {
    await cluster.time.pass(TRY_AGAIN_MS)
    reply = await propose()
  }
  assert(reply.kind === 'operator' && reply.operator.action.kind === 'split', JSON.stringify(reply))
  return reply.operator.action.child
}
