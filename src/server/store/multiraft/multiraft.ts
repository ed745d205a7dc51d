/**
 * The multi-Raft subsystem: runs all Raft groups of a node over one shared log, engine and
 * transport. Its interface is `RaftDriver`; this module configures the driver for a node.
 */
import { gathersLeaders } from '../../../placement/state/replica-sets.ts'
import type { NodeContext } from '../../common/context/node-context.ts'
import { raftTicks } from '../../common/context/raft-ticks.ts'
import type { Peers } from '../../common/peers/peers.ts'
import { jitterByNode } from './jitter-by-node.ts'
import { RaftDriver } from './raft-driver.ts'
import type { ReplicaOwner } from './replica-owner.ts'

/** Backpressure: apply pauses while this many applied bytes wait for an engine write. */
const PENDING_BYTES_MAX = 24 * 2 ** 20
/**
 * Applied changes accumulate for this long before they are written to the engine. The Raft log has
 * made them durable already, and a larger batch writes a frequently updated key only once.
 */
const ENGINE_WRITE_DELAY_MS = 2_000

/** @param owner resolved on use, because the store is built on top of the driver */
export function createRaftDriver(
  context: NodeContext,
  peers: Peers,
  owner: () => ReplicaOwner,
): RaftDriver {
  const { config } = context
  return new RaftDriver({
    ...context,
    peerHeartbeats: peers.heartbeats,
    linkCheck: peers.linkCheck,
    electionTicks: raftTicks(config).electionTicks,
    hibernateAfterIntervals: Math.ceil(config.raftHibernateAfter / config.raftHeartbeat),
    maxPendingBytes: PENDING_BYTES_MAX,
    engineWriteDelayMs: ENGINE_WRITE_DELAY_MS,
    checkpointBytes: jitterByNode(config.checkpointBytes, config.nodeId),
    gathersLeaders: () => gathersLeaders(context.cluster.view),
    owner,
  })
}
