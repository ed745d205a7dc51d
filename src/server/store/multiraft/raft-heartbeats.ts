/**
 * Coalesced Raft heartbeats. The heartbeats and heartbeat responses of all groups that two nodes
 * share travel in one peer heartbeat, as parallel arrays (_columns_) with one row per group. A
 * ReadIndex round uses the same columns, and is sent at the end of its event loop turn.
 *
 * Heartbeats also carry the closed timestamp for follower reads, and the request to hibernate
 * (hibernation.ts).
 */
import type { Clock } from '../../../base/clock.ts'
import { PLACEMENT_SHARD, type NodeId, type ReplicaId, type ShardId } from '../../../base/ids.ts'
import type { HeartbeatColumns, PeerHeartbeat, RaftEnvelope } from '../../../net/peer/transport.ts'
import { message, type HeartbeatSink, type Message, type MessageType } from '../../../raft/index.ts'
import type { HeartbeatOutbox } from '../../common/peers/heartbeat-outbox.ts'
import type { PeerHeartbeats, RaftPayload } from '../../common/peers/peer-heartbeats.ts'
import type { HibernatingGroup, Hibernation } from './hibernation.ts'

/** Intervals without a new log entry after which the placement group lowers its heartbeat rate. */
const PLACEMENT_IDLE_INTERVALS = 50

export interface RaftHeartbeatsOptions<Group extends HibernatingGroup> {
  readonly clock: Clock
  readonly self: NodeId
  readonly groups: ReadonlyMap<ShardId, Group>
  readonly peerHeartbeats: Pick<PeerHeartbeats, 'outbox' | 'isIdleInterval'>
  readonly hibernation: Hibernation<Group>
  /** Called when a group's Raft core has work. */
  readonly ready: (group: Group) => void
  /** Called with a message for a replica that this node does not have. */
  readonly unknownReplica: (from: NodeId, envelope: RaftEnvelope) => void
  /** Called when a local replica turns out to have lost entries that it had acknowledged. */
  readonly entriesLost: (group: Group) => void
}

export class RaftHeartbeats<Group extends HibernatingGroup> implements HeartbeatSink, RaftPayload {
  private readonly options: RaftHeartbeatsOptions<Group>
  private readonly hibernation: Hibernation<Group>
  private readonly outbox: HeartbeatOutbox
  /** The local placement replica, its last log index, and the intervals since that changed. */
  private placement: { group: Group; lastIndex: number; idleIntervals: number } | undefined
  /** The group whose heartbeats are being collected, with its round and closed timestamp. */
  private collecting: Group | undefined
  private collectingRound = 0
  private collectingClosed = 0

  constructor(options: RaftHeartbeatsOptions<Group>) {
    this.options = options
    this.hibernation = options.hibernation
    this.outbox = options.peerHeartbeats.outbox
  }

  get isIdle(): boolean {
    for (const group of this.hibernation.awake) if (!this.isIdlePlacement(group)) return false
    return true
  }

  get leadsPlacement(): boolean {
    return this.options.groups.get(PLACEMENT_SHARD)?.replica.raft.isLeader === true
  }

  activeNodes(peerCount: number): ReadonlySet<NodeId> {
    const nodes = new Set<NodeId>()
    for (const group of this.hibernation.awake) {
      if (nodes.size > peerCount) break
      if (!this.isIdlePlacement(group)) addMembers(group, nodes)
    }
    return nodes
  }

  neighbors(): ReadonlySet<NodeId> {
    const nodes = new Set<NodeId>()
    for (const group of this.options.groups.values()) addMembers(group, nodes)
    return nodes
  }

  beginInterval(): void {
    const group = this.options.groups.get(PLACEMENT_SHARD)
    if (group === undefined) return
    if (this.placement?.group !== group) this.placement = { group, lastIndex: 0, idleIntervals: 0 }
    const { placement } = this
    const { lastIndex } = group.replica.raft
    placement.idleIntervals = lastIndex === placement.lastIndex ? placement.idleIntervals + 1 : 0
    placement.lastIndex = lastIndex
  }

  addHeartbeats(): void {
    const { clock, peerHeartbeats } = this.options
    const nowMs = clock.monotonicMs()
    for (const group of this.hibernation.awake) {
      const { raft } = group.replica
      if (!raft.isLeader || this.hibernation.tryHibernateLeader(group)) continue
      // On a busy node, a few long turns between heartbeats would outlast an election timeout.
      if (this.isIdlePlacement(group) && this.isIdle && !peerHeartbeats.isIdleInterval) continue
      raft.beginRound(nowMs)
      this.hibernation.roundStarted(group)
      this.collect(group)
    }
  }

  receive(
    from: NodeId,
    { heartbeats, heartbeatResponses }: PeerHeartbeat,
    hasRestarted: boolean,
  ): void {
    this.hibernation.failures.heartbeatReceived(from, hasRestarted)
    const nowMs = this.options.clock.monotonicMs()
    for (let at = 0; at < heartbeats.shards.length; at++) {
      this.receiveHeartbeat(from, heartbeats, at, nowMs)
    }
    for (let at = 0; at < heartbeatResponses.shards.length; at++) {
      this.receiveResponse(from, heartbeatResponses, at, nowMs)
    }
  }

  /** Queues a heartbeat response that the Raft core produced on its slow path, through `step`. */
  addResponse({ replica }: Group, { to, term, context }: Message): void {
    const peer = replica.nodeOf(to)
    if (peer === undefined) return
    this.outbox
      .to(peer)
      .heartbeatResponses.add(replica.shard, replica.id, to, term, 0, context, false)
  }

  /** Queues the heartbeats of a ReadIndex round that reads of this group have started, if any. */
  addReadRound(group: Group): void {
    if (group.replica.raft.queuedRound !== 0) this.collect(group)
  }

  /** `HeartbeatSink`: queues one heartbeat of the group that is being collected. */
  heartbeat(to: ReplicaId, commit: number): void {
    const { replica, hibernation } = this.collecting!
    const peer = replica.nodeOf(to)
    if (peer === undefined || peer === this.options.self) return
    const { raft, shard } = replica
    const { heartbeats } = this.outbox.to(peer)
    const { collectingRound: round, collectingClosed: closed } = this
    // A follower that seems to be down may still receive this. It must not hibernate while it lags.
    const shouldHibernate = hibernation.requestedRound !== 0 && commit === raft.lastIndex
    heartbeats.add(shard, raft.id, to, raft.term, commit, round, shouldHibernate)
    heartbeats.addClosed(closed, closed === 0 ? 0 : raft.lastIndex)
  }

  private isIdlePlacement(group: Group): boolean {
    const { placement } = this
    return placement?.group === group && placement.idleIntervals > PLACEMENT_IDLE_INTERVALS
  }

  private collect(group: Group): void {
    const { raft } = group.replica
    this.collecting = group
    this.collectingRound = raft.queuedRound
    this.collectingClosed = group.replica.closeTimestamp()
    raft.takeHeartbeats(this)
    this.collecting = undefined
  }

  private receiveHeartbeat(
    from: NodeId,
    columns: HeartbeatColumns,
    at: number,
    nowMs: number,
  ): void {
    const group = this.groupOf(from, 'MsgHeartbeat', columns, at)
    if (group === undefined) return
    const { raft } = group.replica
    const leader = columns.from[at]!
    const commit = columns.commits[at]!
    // A leader never sends a commit index beyond what this replica has acknowledged.
    if (commit > raft.lastIndex) {
      this.options.entriesLost(group)
      return
    }
    const isAccepted = raft.receiveHeartbeat(leader, columns.terms[at]!, commit, nowMs)
    const closed = columns.closed[at] ?? 0
    if (isAccepted && closed !== 0)
      group.replica.receiveClosedTimestamp(closed, columns.closedIndexes[at]!)
    const hibernates =
      isAccepted && columns.asleep[at]! && raft.canFollowerHibernate(leader, commit)
    if (hibernates) this.hibernation.hibernate(group)
    else this.hibernation.wake(group, leader)
    if (isAccepted) {
      const { shard, id } = group.replica
      const round = columns.rounds[at]!
      this.outbox
        .to(from)
        .heartbeatResponses.add(shard, id, leader, raft.term, 0, round, hibernates)
    } else raft.step(messageOf('MsgHeartbeat', columns, at), nowMs)
    if (raft.hasReady()) this.options.ready(group)
  }

  private receiveResponse(
    from: NodeId,
    columns: HeartbeatColumns,
    at: number,
    nowMs: number,
  ): void {
    const group = this.groupOf(from, 'MsgHeartbeatResp', columns, at)
    if (group === undefined) return
    const { isHibernating } = group.hibernation
    const { raft } = group.replica
    const follower = columns.from[at]!
    const term = columns.terms[at]!
    const round = columns.rounds[at]!
    const hibernates = columns.asleep[at]!
    // A confirmation of hibernation may be duplicated or late, and must not wake the leader.
    if (isHibernating && hibernates && term <= raft.term) return
    if (isHibernating) this.hibernation.wake(group, follower)
    if (!raft.receiveHeartbeatResponse(follower, term, round, nowMs)) {
      raft.step(messageOf('MsgHeartbeatResp', columns, at), nowMs)
    } else this.hibernation.followerResponded(group, follower, round, hibernates)
    if (raft.hasReady()) this.options.ready(group)
  }

  /** The local group that row `at` addresses. A row without one goes to `unknownReplica`. */
  private groupOf(
    from: NodeId,
    type: MessageType,
    columns: HeartbeatColumns,
    at: number,
  ): Group | undefined {
    const shard = columns.shards[at]!
    const group = this.options.groups.get(shard)
    if (group?.replica.id === columns.to[at]) return group
    this.options.unknownReplica(from, { shard, message: messageOf(type, columns, at) })
    return undefined
  }
}

function addMembers({ replica }: HibernatingGroup, nodes: Set<NodeId>): void {
  const { voters, votersOutgoing, learners } = replica.raft.confState
  for (const ids of [voters, votersOutgoing, learners]) {
    for (const id of ids) {
      const node = replica.nodeOf(id)
      if (node !== undefined) nodes.add(node)
    }
  }
}

/** Expands row `at` into an ordinary Raft message. */
function messageOf(type: MessageType, columns: HeartbeatColumns, at: number): Message {
  return message(type, {
    from: columns.from[at]!,
    to: columns.to[at]!,
    term: columns.terms[at]!,
    commit: columns.commits[at]!,
    context: columns.rounds[at]!,
  })
}
