/**
 * The outgoing peer heartbeats under construction, one per peer. Several components add to them,
 * and `flush` sends them within the same event loop turn.
 */
import type { NodeId, ReplicaId, ShardId } from '../../base/ids.ts'
import type {
  ClockSample,
  HeartbeatColumns,
  LeaderAnnouncements,
  HealthFlags,
  Transport,
} from '../../net/peer/transport.ts'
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
  readonly heartbeats: Columns
  readonly heartbeatResponses: Columns
  announcements: LeaderAnnouncements | undefined
  clock: ClockSample | undefined
  readonly recoveryEpoch: number
  pause: number
  close: boolean
}

export class HeartbeatOutbox {
  /** This node's health flags, sent with every heartbeat. */
  healthFlags: HealthFlags = HEALTHY
  private readonly transport: Pick<Transport, 'sendPeerHeartbeat'>
  private readonly bootId: string
  private readonly recoveryEpoch: () => number
  private readonly pending = new Map<NodeId, PendingHeartbeat>()

  /** @param recoveryEpoch returns the recovery epoch of the placement group */
  constructor(
    transport: Pick<Transport, 'sendPeerHeartbeat'>,
    bootId: string,
    recoveryEpoch: () => number,
  ) {
    this.transport = transport
    this.bootId = bootId
    this.recoveryEpoch = recoveryEpoch
  }

  /** The pending heartbeat for this peer. The next `flush` sends it, even if nothing is added. */
  to(peer: NodeId): PendingHeartbeat {
    let heartbeat = this.pending.get(peer)
    if (heartbeat === undefined) {
      const { bootId, healthFlags } = this
      heartbeat = {
        bootId,
        healthFlags,
        heartbeats: new Columns(),
        heartbeatResponses: new Columns(),
        announcements: undefined,
        clock: undefined,
        recoveryEpoch: this.recoveryEpoch(),
        pause: 0,
        close: false,
      }
      this.pending.set(peer, heartbeat)
    }
    return heartbeat
  }

  flush(): void {
    if (this.pending.size === 0) return
    for (const [peer, heartbeat] of this.pending) this.transport.sendPeerHeartbeat(peer, heartbeat)
    this.pending.clear()
  }
}
