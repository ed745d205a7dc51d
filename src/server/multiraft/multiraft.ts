/**
 * The multi-Raft subsystem: runs all Raft groups of a node over one shared log, engine and
 * transport. Its interface is `RaftDriver`; this module configures the driver for a node.
 */
import type { ReplicaId, Segment, ShardId, NodeId } from '../../base/ids.ts'
import type { RaftEnvelope } from '../../net/peer/transport.ts'
import type { Message, Snapshot } from '../../raft/index.ts'
import type { NodeContext } from '../context/node-context.ts'
import { raftTicks } from '../context/raft-ticks.ts'
import type { Peers } from '../peers/peers.ts'
import { jitterByNode } from './jitter-by-node.ts'
import { RaftDriver } from './raft-driver.ts'
import type { Replica } from './replica.ts'

/** Backpressure: apply pauses while this many applied bytes wait for an engine write. */
const PENDING_BYTES_MAX = 24 * 2 ** 20
/**
 * Applied changes accumulate for this long before they are written to the engine. The Raft log has
 * made them durable already, and a larger batch writes a frequently updated key only once.
 */
const ENGINE_WRITE_DELAY_MS = 2_000

/** The subsystem that creates replicas and transfers their snapshots: the store. */
export interface ReplicaOwner {
  /** A message has arrived for a replica that this node does not have. */
  unknownReplica(envelope: RaftEnvelope): void
  /** A leader offers a snapshot. The owner fetches its rows, then calls `RaftDriver.step`. */
  snapshotOffered(from: NodeId, replica: Replica, message: Message): void
  /** The engine segment that holds the rows of a snapshot that the Raft core has accepted. */
  snapshotSegment(shard: ShardId, snapshot: Snapshot): Segment
  /** The snapshot's log record is durable. Returns a replica that has the snapshot's state. */
  installSnapshot(replica: Replica, snapshot: Snapshot): Promise<Replica>
  /** A local leader has offered a snapshot. The owner must report the outcome to its Raft core. */
  snapshotSent(replica: Replica, to: ReplicaId): void
}

/** @param owner resolved on use, because the store is built on top of the driver */
export function createRaftDriver(
  { self, config, environment, engine, transport, ticker, meters }: NodeContext,
  peers: Peers,
  owner: () => ReplicaOwner,
): RaftDriver {
  const { clock, scheduler, raftLog, fatal } = environment
  return new RaftDriver({
    ...{ self, engine, transport, ticker, clock, scheduler, raftLog, fatal },
    meters,
    peerHeartbeats: peers.heartbeats,
    electionTicks: raftTicks(config).electionTicks,
    hibernateAfterIntervals: Math.ceil(config.raftHibernateAfter / config.raftHeartbeat),
    maxPendingBytes: PENDING_BYTES_MAX,
    engineWriteDelayMs: ENGINE_WRITE_DELAY_MS,
    checkpointBytes: jitterByNode(config.checkpointBytes, config.nodeId),
    unknownReplica: (_from, envelope) => owner().unknownReplica(envelope),
    snapshotOffered: (from, replica, message) => owner().snapshotOffered(from, replica, message),
    snapshotSegment: (shard, snapshot) => owner().snapshotSegment(shard, snapshot),
    installSnapshot: (replica, snapshot) => owner().installSnapshot(replica, snapshot),
    snapshotSent: (replica, to) => owner().snapshotSent(replica, to),
  })
}
