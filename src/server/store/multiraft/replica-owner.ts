import type { ReplicaId, Segment, ShardId, NodeId } from '../../../base/ids.ts'
import type { RaftEnvelope } from '../../../net/peer/transport.ts'
import type { Message, Snapshot } from '../../../raft/index.ts'
import type { Replica } from './replica.ts'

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
