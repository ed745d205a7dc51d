/**
 * The outgoing peer heartbeats under construction, one per peer. Several components add to them,
 * and `flush` sends them within the same event loop turn.
 */
import type { NodeId, ReplicaId, ShardId } from '../../../base/ids.ts'
import type {
  ClockSample,
  HeartbeatColumns,
  LeaderAnnouncements,
  HealthFlags,
  Latencies,
  Transport,
} from '../../../net/peer/transport.ts'
import { HEALTHY } from './peer-health.ts'

class Columns implements HeartbeatColumns {
  readonly shards: ShardId[] = []
  readonly from: ReplicaId[] = []
  readonly to: ReplicaId[] = []
  readonly terms: number[] = []
  readonly commits: number[] = []
  readonly rounds: number[] = []
  readonly asleep: boolean[] = []
  readonly closed: number[] = []
  readonly closedIndexes: number[] = []

  add(
    shard: ShardId,
    from: ReplicaId,
    to: ReplicaId,
    term: number,
    commit: number,
    round: number,
    hibernates: boolean,
  ): void {
    this.shards.push(shard)
    this.from.push(from)
    this.to.push(to)
    this.terms.push(term)
    this.commits.push(commit)
    this.rounds.push(round)
    this.asleep.push(hibernates)
  }

  /** Sets the closed timestamp of the row that was added last. */
  addClosed(at: number, index: number): void {
    this.closed.push(at)
    this.closedIndexes.push(index)
  }
}

interface PendingHeartbeat {
  readonly bootId: string
  readonly healthFlags: HealthFlags
  readonly latencies: Latencies | undefined
  readonly heartbeats: Columns
  readonly heartbeatResponses: Columns
  announcements: LeaderAnnouncements | undefined
  clock: ClockSample | undefined
  readonly recoveryEpoch: number
  readonly mapVersion: number
  pause: number
  close: boolean
}

export interface HeartbeatOutboxOptions {
  readonly transport: Pick<Transport, 'sendPeerHeartbeat'>
  readonly bootId: string
  /** The recovery epoch of the placement group, as this node knows it. */
  readonly recoveryEpoch: () => number
  /** The version of this node's cluster map. */
  readonly mapVersion: () => number
}

export class HeartbeatOutbox {
  /** This node's health flags, sent with every heartbeat. */
  healthFlags: HealthFlags = HEALTHY
  /** This node's latencies, sent likewise. */
  latencies: Latencies | undefined
  private readonly options: HeartbeatOutboxOptions
  private readonly pending = new Map<NodeId, PendingHeartbeat>()

  constructor(options: HeartbeatOutboxOptions) {
    this.options = options
  }

  /** The pending heartbeat for this peer. The next `flush` sends it, even if nothing is added. */
  to(peer: NodeId): PendingHeartbeat {
    let heartbeat = this.pending.get(peer)
    if (heartbeat === undefined) {
      const { bootId, recoveryEpoch, mapVersion } = this.options
      heartbeat = {
        bootId,
        healthFlags: this.healthFlags,
        latencies: this.latencies,
        heartbeats: new Columns(),
        heartbeatResponses: new Columns(),
        announcements: undefined,
        clock: undefined,
        recoveryEpoch: recoveryEpoch(),
        mapVersion: mapVersion(),
        pause: 0,
        close: false,
      }
      this.pending.set(peer, heartbeat)
    }
    return heartbeat
  }

  flush(): void {
    if (this.pending.size === 0) return
    for (const [peer, heartbeat] of this.pending)
      this.options.transport.sendPeerHeartbeat(peer, heartbeat)
    this.pending.clear()
  }
}
