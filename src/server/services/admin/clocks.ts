/**
 * Clock diagnostics in the Admin service: which nodes have skewed clocks, and which shard logs
 * contain future timestamps. `adoptClock` advances cluster time to such logs, because values with a
 * TTL would otherwise not expire until real time caught up.
 */
import { RingKvError } from '../../../base/errors.ts'
import type { NodeId } from '../../../base/ids.ts'
import type { wire } from '../../../net/wire/protobuf.ts'
import type { ClusterClock } from '../../common/peers/cluster-clock.ts'
import type { Node } from '../../node/node.ts'
import { maxSkewMicros } from '../../../base/clock-skew.ts'

export function skewedClocks(time: ClusterClock): wire.ClockFinding.$Properties[] {
  return [...time.skewedNodes()].map((node) => ({
    node,
    aheadMs: microsToMs(time.aheadOf(node) ?? 0),
  }))
}

export function clockOf(
  time: ClusterClock,
  node: NodeId,
): Pick<wire.NodeInfo.$Properties, 'clockKnown' | 'clockAheadMs' | 'clockWrong'> {
  const ahead = time.aheadOf(node)
  return {
    clockKnown: ahead !== undefined,
    clockAheadMs: microsToMs(ahead ?? 0),
    clockWrong: time.isNodeSkewed(node),
  }
}

/**
 * The local shard whose log is furthest ahead of cluster time, if tolerated clock skew cannot
 * explain it.
 */
export function furthestLogAhead(node: Node): {
  readonly shardAhead: number
  readonly shardAheadMs: number
} {
  const furthest = node.stats.replicaFurthestAhead()
  const tolerated = maxSkewMicros(node.cluster.limits) + READ_BOUND_LEAD_MICROS
  if (furthest === undefined || furthest.aheadMicros <= tolerated)
    return { shardAhead: 0, shardAheadMs: 0 }
  return { shardAhead: furthest.shard, shardAheadMs: microsToMs(furthest.aheadMicros) }
}

/**
 * Advances cluster time to the furthest log; it then continues at the normal rate. The shift is
 * permanent, because timestamps must never decrease.
 * @throws RingKvError NO_QUORUM, INVALID_ARGUMENT
 */
export async function adoptClock(
  node: Node,
  { apply }: wire.AdoptClockRequest,
): Promise<wire.AdoptClockResponse.$Properties> {
  if (!node.peers.time.confirmed) {
    const message = 'no majority of nodes agrees on the time: synchronize their clocks first'
    throw new RingKvError('NO_QUORUM', message)
  }
  const shiftMs = node.cluster.view.settings.clockShiftMs
  const { shardAhead: shard, shardAheadMs: aheadMs } = furthestLogAhead(node)
  if (shard === 0) return { shard, aheadMs: 0, shiftMs, newShiftMs: shiftMs, applied: false }
  const newShiftMs = shiftMs + aheadMs
  if (apply) {
    const changes = { clockShiftMs: newShiftMs }
    const reply = await node.membership.placement.propose({ kind: 'set-settings', changes })
    if (reply.kind === 'error') throw new RingKvError(reply.error, reply.message)
  }
  return { shard, aheadMs, shiftMs, newShiftMs, applied: apply }
}

/**
 * How far a leader sets its read-timestamp bound ahead of its current timestamp, in microseconds.
 */
const READ_BOUND_LEAD_MICROS = 100_000

function microsToMs(micros: number): number {
  return Math.round(micros / 1000)
}
