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
import { WELL } from './peer-standings.ts'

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
    asleep: boolean,
  ): void {
    this.shards.push(shard)
    this.from.push(from)
    this.to.push(to)
    this.terms.push(term)
    this.commits.push(commit)
    this.rounds.push(round)
    this.asleep.push(asleep)
  }

  /** Sets the closed timestamp of the row that was added last. */
  addClosed(at: number, index: number): void {
    this.closed.push(at)
    this.closedIndexes.push(index)
  }
}

interface OpenBeat {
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

export class BeatOutbox {
  /** This node's health flags, sent with every heartbeat. */
  standing: HealthFlags = WELL
  private readonly transport: Pick<Transport, 'sendPeerHeartbeat'>
  private readonly bootId: string
  private readonly era: () => number
  private readonly open = new Map<NodeId, OpenBeat>()

  /** @param recoveryEpoch returns the recovery epoch of the placement group */
  constructor(transport: Pick<Transport, 'sendPeerHeartbeat'>, bootId: string, era: () => number) {
    this.transport = transport
    this.bootId = bootId
    this.era = era
  }

  /** The pending heartbeat for this peer. The next `flush` sends it, even if nothing is added. */
  to(peer: NodeId): OpenBeat {
    let beat = this.open.get(peer)
    if (beat === undefined) {
      const { bootId, standing } = this
      beat = {
        bootId,
        healthFlags: standing,
        heartbeats: new Columns(),
        heartbeatResponses: new Columns(),
        announcements: undefined,
        clock: undefined,
        recoveryEpoch: this.era(),
        pause: 0,
        close: false,
      }
      this.open.set(peer, beat)
    }
    return beat
  }

  flush(): void {
    if (this.open.size === 0) return
    for (const [peer, beat] of this.open) this.transport.sendPeerHeartbeat(peer, beat)
    this.open.clear()
  }
}
