/**
 * Hibernation of idle Raft groups, as in TiKV's hibernate regions and CockroachDB's quiescence. A
 * hibernating group is not ticked and sends no heartbeats; the node-level failure detector watches
 * its leader instead.
 *
 * **Hibernating.** A leader whose shard has been idle for a while sets a flag on its heartbeats. A
 * follower that has the whole log, and knows that it is committed, hibernates and confirms it. Once
 * all have confirmed, the leader gives up its lease and hibernates too. Because the leader is last,
 * a lost flag or confirmation is simply repeated. It does not wait for a minority on failed nodes.
 *
 * **Waking.** Any request or message for a shard wakes its local replica. The leader's next
 * heartbeat wakes the followers; a follower that wakes first notifies the leader. The failure and
 * the return of a node also wake groups (peer-failure-handler.ts).
 *
 * The placement group never hibernates: its leader serves the whole cluster and must notice by
 * itself when it is deposed. While its log does not grow, it only lowers its heartbeat rate.
 *
 * Invariants: a group outside `awake` costs nothing per tick; a follower hibernates only when the
 * leader of its term asks it to; time in hibernation never counts toward an election timeout.
 */
import type { NodeId, ReplicaId, ShardId } from '../../../base/ids.ts'
import { NONE } from '../../../raft/index.ts'
import type { Ticker } from '../../common/context/ticker.ts'
import { isHealthy } from '../../common/peers/peer-health.ts'
import type { PeerHeartbeats } from '../../common/peers/peer-heartbeats.ts'
import { PeerFailureHandler } from './peer-failure-handler.ts'
import type { Replica } from './replica.ts'

/** The hibernation state of one group. */
export class HibernationState {
  isHibernating = false
  /** On a leader: heartbeat intervals since the last activity. */
  idleIntervals = 0
  /** The heartbeat round in which the leader first asked followers to hibernate; 0 = not asking. */
  requestedRound = 0
  /** Followers that have confirmed since that round. */
  readonly confirmed: ReplicaId[] = []

  /** Records activity: the idle period starts again. */
  reset(): void {
    this.idleIntervals = 0
    this.requestedRound = 0
    this.confirmed.length = 0
  }
}

export interface HibernatingGroup {
  readonly replica: Replica
  readonly hibernation: HibernationState
  /** Whether the group has no work in flight outside its Raft core. */
  readonly isDrained: boolean
}

export interface HibernationOptions<Group> {
  readonly self: NodeId
  readonly groups: ReadonlyMap<ShardId, Group>
  readonly peerHeartbeats: Pick<
    PeerHeartbeats,
    'failureDetector' | 'outbox' | 'health' | 'localHealth'
  >
  readonly ticker: Pick<Ticker, 'expedite'>
  /** Idle heartbeat intervals after which a shard hibernates; 0 = never. */
  readonly hibernateAfterIntervals: number
  /** Whether the shards of a replica set should have one leader. */
  readonly gathersLeaders: () => boolean
  /** Called for a local leader when the nodes of a quorum are no longer live. */
  readonly quorumLost: (group: Group) => void
}

export class Hibernation<Group extends HibernatingGroup> {
  /** Wakes groups when nodes fail and return. */
  readonly failures: PeerFailureHandler<Group>
  private readonly options: HibernationOptions<Group>
  private readonly awakeGroups = new Set<Group>()

  constructor(options: HibernationOptions<Group>) {
    const { self, peerHeartbeats } = options
    this.options = options
    this.failures = new PeerFailureHandler({
      ...options,
      failureDetector: peerHeartbeats.failureDetector,
      isHealthy: (node) =>
        isHealthy(node === self ? peerHeartbeats.localHealth : peerHeartbeats.health.of(node)),
      wake: (group) => this.wake(group, NONE),
    })
  }

  get awake(): ReadonlySet<Group> {
    return this.awakeGroups
  }

  add(group: Group): void {
    this.awakeGroups.add(group)
    this.options.ticker.expedite()
  }

  remove(group: Group): void {
    this.awakeGroups.delete(group)
  }

  /**
   * Records a request or message for the group. Call this before its Raft core sees it.
   * @param by the replica that caused it; `NONE` for this node
   */
  recordActivity(group: Group, by: ReplicaId = NONE): void {
    this.wake(group, by)
    this.options.ticker.expedite()
  }

  /** Restarts the group's idle period, and wakes the group if it hibernates. */
  wake(group: Group, by: ReplicaId): void {
    const { hibernation, replica } = group
    hibernation.reset()
    if (!hibernation.isHibernating) return
    hibernation.isHibernating = false
    this.add(group)
    const { raft } = replica
    raft.wakeUp()
    if (raft.isLeader || raft.leader === NONE || raft.leader === by) return
    const peer = replica.nodeOf(raft.leader)
    if (peer === undefined) return
    // A heartbeat response of round 0 tells the leader that this follower is awake.
    const { heartbeatResponses } = this.options.peerHeartbeats.outbox.to(peer)
    heartbeatResponses.add(replica.shard, replica.id, raft.leader, raft.term, 0, 0, false)
  }

  hibernate(group: Group): void {
    group.hibernation.reset()
    group.hibernation.isHibernating = true
    this.awakeGroups.delete(group)
  }

  /**
   * Counts an idle interval of a local leader, and lets it hibernate once its followers do. Returns
   * whether it now hibernates.
   */
  tryHibernateLeader(group: Group): boolean {
    const { replica, hibernation } = group
    const absent =
      replica.canHibernate() && group.isDrained ? this.failures.absentMembers(replica) : undefined
    if (absent === undefined || !replica.raft.canLeaderHibernate(absent)) {
      hibernation.reset()
      return false
    }
    hibernation.idleIntervals++
    if (hibernation.requestedRound === 0) return false
    const { confirmed } = hibernation
    for (const id of replica.raft.progress.keys()) {
      if (id !== replica.id && !confirmed.includes(id) && !absent.includes(id)) return false
    }
    this.failures.hibernatesWithout(replica, absent)
    replica.raft.hibernate()
    this.hibernate(group)
    return true
  }

  /** The leader has started a heartbeat round, which asks for hibernation if that is due. */
  roundStarted({ hibernation, replica }: Group): void {
    const { hibernateAfterIntervals } = this.options
    const isDue = hibernateAfterIntervals > 0 && hibernation.idleIntervals > hibernateAfterIntervals
    if (isDue && hibernation.requestedRound === 0) {
      hibernation.requestedRound = replica.raft.queuedRound
    }
  }

  /** Records a follower's heartbeat response on the leader. */
  followerResponded(group: Group, follower: ReplicaId, round: number, hibernates: boolean): void {
    const { hibernation } = group
    const { requestedRound, confirmed } = hibernation
    if (requestedRound === 0) return
    // Round 0 means that the follower has woken since its last response.
    if (!hibernates && (round === 0 || round >= requestedRound)) hibernation.reset()
    else if (hibernates && round >= requestedRound && !confirmed.includes(follower)) {
      confirmed.push(follower)
    }
  }
}
